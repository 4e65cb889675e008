/** Steers an election: only the chosen candidates can campaign, and other traffic is dropped. */
import { listed } from '../../../../src/base/helpers/words';
import { resumePaused } from '../../../cluster/faults/healing';
import type { RaftMessage } from '../../../cluster/targets/intercepted';
import type { Testbed } from '../testbed';
import type { MessageAction, Network } from './network';

export interface Ballot {
  readonly candidates: readonly string[];
  /** Whether the candidates cannot reach each other, and their requests are delivered in turn. */
  readonly areRivals: boolean;
  /** A member that takes no part. */
  readonly excluded: string | undefined;
}

/** Several election timeouts, and less than the 5 s after which etcd closes a silent stream. */
const ELECTION_LIMIT_MS = 3_000;
const RESPONSE_LIMIT_MS = 250;
const RESTART_LIMIT_MS = 4_000;

export class SteeredElection {
  private readonly oldTerm: number;
  /** Vote requests up to this term are too old to be granted. */
  private staleTerm: number;
  private requestedTerm = 0;
  private rejectionCount = 0;
  private readonly responses = new Set<string>();
  /** The voters that are paused until the candidates are ready. */
  private readonly sleepers: string[] = [];
  private pausing: Promise<unknown> = Promise.resolve();
  private hasWoken = false;

  constructor(
    private readonly testbed: Testbed,
    private readonly network: Network,
    private readonly ballot: Ballot,
  ) {
    this.oldTerm = network.wire.leader?.term ?? 0;
    this.staleTerm = this.oldTerm;
  }

  /** Ends when there is a new leader, or it is clear that there will be none. */
  async run(): Promise<void> {
    const { testbed, network } = this;
    const { stage } = testbed;
    const { candidates, areRivals, excluded } = this.ballot;
    stage.note(`only ${listed(candidates)} may campaign${excluded ? `, without ${excluded}` : ''}`);
    network.rule = (message) => this.decide(message);
    const isReady = (): boolean =>
      areRivals ? this.contestedTerm() !== undefined : this.requestedTerm > this.staleTerm;
    await stage.becomesTrue(ELECTION_LIMIT_MS, () => isReady() || this.isDecided());
    this.hasWoken = true;
    await this.pausing;
    await resumePaused(stage.cluster, this.sleepers);
    if (areRivals) await this.deliverInTurn();
    else if (isReady()) await stage.becomesTrue(ELECTION_LIMIT_MS / 2, () => this.isDecided());
    await network.settled();
  }

  private isDecided(): boolean {
    const isRejected = this.ballot.candidates.length === 1 && this.rejectionCount > 1;
    return isRejected || (this.network.wire.leader?.term ?? 0) > this.oldTerm;
  }

  private decide(message: RaftMessage): MessageAction {
    const { kind, from, to, term, isRejection } = message;
    const { candidates, areRivals, excluded } = this.ballot;
    if (!/vote/i.test(kind) || from === excluded || to === excluded) return 'drop';
    if (kind === 'voteResponse') this.responses.add(`${from}>${to}@${term}`);
    if (isRejection) this.rejectionCount += 1;
    if ((kind === 'vote' || kind === 'preVote') && !candidates.includes(from)) {
      if (kind === 'vote') this.holdBack(from, term);
      return 'drop';
    }
    if (kind === 'vote') this.requestedTerm = Math.max(this.requestedTerm, term);
    if (!areRivals) return 'pass';
    if (candidates.includes(from) && candidates.includes(to)) return 'drop';
    return kind === 'vote' ? 'hold' : 'pass';
  }

  /** Without pre-vote, a voter raises its term as fast as the candidates, unless it is paused. */
  private holdBack(voter: string, term: number): void {
    const { stage } = this.testbed;
    this.staleTerm = Math.max(this.staleTerm, term);
    if (this.hasWoken || !stage.running.includes(voter)) return;
    this.sleepers.push(voter);
    this.pausing = Promise.all([this.pausing, stage.cluster.pause(voter)]);
    // An error is thrown by `run`.
    this.pausing.catch(() => undefined);
  }

  /** Returns a term in which both rivals have asked for votes. */
  private contestedTerm(): number | undefined {
    const requests = this.network.held.filter(
      ({ kind, term }) => kind === 'vote' && term > this.staleTerm,
    );
    return requests.find((a) => requests.some((b) => b.term === a.term && b.from !== a.from))?.term;
  }

  private async deliverInTurn(): Promise<void> {
    const { testbed, network } = this;
    const term = this.contestedTerm();
    const { trigger } = network;
    for (const request of network.take((one) => one.kind === 'vote' && one.term === term)) {
      const { from, to } = request;
      testbed.stage.note(`${to} gets the vote request of ${from} for term ${term}`);
      const limitMs = network.trigger === trigger ? RESPONSE_LIMIT_MS : RESTART_LIMIT_MS;
      network.deliver(request);
      await testbed.stage.becomesTrue(limitMs, () => this.responses.has(`${to}>${from}@${term}`));
      await network.settled();
    }
  }
}
