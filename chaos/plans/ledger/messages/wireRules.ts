/**
 * Checks Raft's safety rules on the messages between members, which shows a bug long before it
 * costs a client any data. It must see every message before its receiver does, dropped ones too.
 *
 * The rules assume a fixed membership. Where an unseen message could justify a member, as before
 * the observation began, they give it the benefit of the doubt.
 */
import { findingOf, type FindingKind } from '../../../../models';
import type { MessageFields } from '../../../cluster/targets/intercepted';
import type { ProvenFinding } from '../../../stage';

function safetyRule(kind: string, failureTitle: string): FindingKind {
  const effect = 'With unlucky timing, the store loses or overwrites acknowledged writes.';
  return { kind, failureTitle, category: 'data', effect };
}

const rules = {
  twoVotes: safetyRule('two-votes', 'A member voted for two candidates in one term'),
  twoLeaders: safetyRule('two-leaders', 'Two members acted as the leader of one term'),
  shortLog: safetyRule(
    'vote-for-short-log',
    'A member voted for a log that lacks a committed entry',
  ),
  oldTerm: safetyRule(
    'old-term-commit',
    'A leader committed an entry of an earlier term by counting its replicas',
  ),
  noQuorum: safetyRule('commit-without-quorum', 'A leader committed an entry without a quorum'),
};

/** What the messages have shown about one term. */
interface Term {
  /** A message of the leader: the one with the highest commit index. */
  lead?: MessageFields;
  /** The vote requests of each candidate. They differ only if it crashed and campaigned again. */
  readonly requests: Map<string, MessageFields[]>;
  /** The vote that each member granted. */
  readonly votes: Map<string, MessageFields>;
  /** Each follower's confirmation with the highest index. */
  readonly confirmations: Map<string, MessageFields>;
}

export function describeMessage(message: MessageFields): string {
  const { kind, from, to, term, index, logTerm, commit, isRejection } = message;
  const details: Partial<Record<MessageFields['kind'], string>> = {
    vote: `, last entry ${index} of term ${logTerm}`,
    voteResponse: isRejection ? ', rejected' : ', granted',
    append: `, commit index ${commit}`,
    heartbeat: `, commit index ${commit}`,
    appendResponse: isRejection ? ', rejected' : `, has the entries up to ${index}`,
  };
  return `${kind} from ${from} to ${to} in term ${term}${details[kind] ?? ''}`;
}

export class WireRules {
  /** The first violation. */
  violation: ProvenFinding | undefined;
  /** The leader of the highest term that has one. */
  leader: { readonly name: string; readonly term: number } | undefined;
  private readonly terms = new Map<number, Term>();
  /** The highest index that Raft has allowed any leader to commit. */
  private committable = Infinity;

  constructor(private readonly memberCount: number) {}

  /** Starts to check commit indexes. Call it after a write that was sent under observation. */
  startCheckingCommits(): void {
    const confirmations = [...this.terms.values()].flatMap((term) => [
      ...term.confirmations.values(),
    ]);
    this.committable = Math.max(0, ...confirmations.map(({ index }) => index));
  }

  observe(message: MessageFields): void {
    const { kind, from, isRejection } = message;
    const term = this.termOf(message.term);
    if (kind === 'vote') term.requests.set(from, [...(term.requests.get(from) ?? []), message]);
    else if (kind === 'voteResponse' && !isRejection) this.onVote(message, term);
    else if (kind === 'appendResponse' && !isRejection) this.onConfirmation(message, term);
    else if (kind === 'append' || kind === 'heartbeat') this.onLeaderMessage(message, term);
  }

  private termOf(number: number): Term {
    const term = this.terms.get(number) ?? {
      requests: new Map(),
      votes: new Map(),
      confirmations: new Map(),
    };
    this.terms.set(number, term);
    return term;
  }

  private report(rule: FindingKind, observed: string, proof: readonly MessageFields[]): void {
    const lines = ['the messages that prove it:', ...proof.map(describeMessage)];
    this.violation ??= { finding: findingOf(rule, { observed }), lines };
  }

  private onVote(vote: MessageFields, term: Term): void {
    const { from, to } = vote;
    const earlier = term.votes.get(from) ?? vote;
    term.votes.set(from, earlier);
    if (earlier.to !== to) {
      const observed = `${from} voted for ${earlier.to} and for ${to} in term ${vote.term}`;
      this.report(rules.twoVotes, observed, [earlier, vote]);
    }
    const requests = term.requests.get(to) ?? [];
    for (const [number, { lead, confirmations, ...past }] of this.terms) {
      const confirmation = confirmations.get(from);
      if (number >= vote.term || lead === undefined || confirmation === undefined) continue;
      // The voter holds this entry for ever. Its term is known if the leader appended it itself.
      const index = Math.min(confirmation.index, lead.commit);
      const elections = past.requests.get(lead.from) ?? [];
      if (elections.length === 0 || elections.some((request) => request.index >= index)) continue;
      const isBehind = (request: MessageFields): boolean =>
        request.logTerm < number || (request.logTerm === number && request.index < index);
      if (requests.length === 0 || !requests.every(isBehind)) continue;
      const observed =
        `${from} had the committed entry ${index} of term ${number}, and voted for ${to}, ` +
        `whose log ended at entry ${requests[0]!.index} of term ${requests[0]!.logTerm}`;
      this.report(rules.shortLog, observed, [confirmation, lead, requests[0]!, vote]);
    }
  }

  private onConfirmation(message: MessageFields, term: Term): void {
    const { from, to, index } = message;
    if (index > (term.confirmations.get(from)?.index ?? 0)) term.confirmations.set(from, message);
    const quorumIndex = this.quorumIndex(term);
    if (quorumIndex > lastIndexAtElection(term, to))
      this.committable = Math.max(this.committable, quorumIndex);
  }

  private onLeaderMessage(message: MessageFields, term: Term): void {
    const { from, commit } = message;
    const earlier = term.lead ?? message;
    term.lead = commit >= earlier.commit ? message : earlier;
    if (message.term >= (this.leader?.term ?? 0)) this.leader = { name: from, term: message.term };
    if (earlier.from !== from) {
      const observed = `${earlier.from} and ${from} both led in term ${message.term}`;
      this.report(rules.twoLeaders, observed, [earlier, message]);
    }
    if (commit <= this.committable) return;
    const proof = [...(term.requests.get(from) ?? []), ...term.confirmations.values(), message];
    const announced = `${from} announced the commit index ${commit} in term ${message.term}`;
    if (commit > this.quorumIndex(term)) {
      const observed = `${announced}, but a quorum had confirmed only ${this.committable}`;
      return this.report(rules.noQuorum, observed, proof);
    }
    const firstOwn = lastIndexAtElection(term, from) + 1;
    const observed = `${announced}, before a quorum had confirmed its first own entry, ${firstOwn}`;
    this.report(rules.oldTerm, observed, proof);
  }

  /** The highest index that a quorum has confirmed, if the leader has all of its entries. */
  private quorumIndex({ confirmations }: Term): number {
    const indexes = [...confirmations.values()].map(({ index }) => index).sort((a, b) => b - a);
    return indexes[Math.floor(this.memberCount / 2) - 1] ?? 0;
  }
}

/** The index after which a leader's own entries begin; 0 if its election was not observed. */
function lastIndexAtElection({ requests }: Term, leader: string): number {
  const indexes = requests.get(leader)?.map(({ index }) => index);
  return indexes === undefined ? 0 : Math.min(...indexes);
}
