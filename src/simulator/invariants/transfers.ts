/** Invariants about leadership transfers. */
import type { RaftNode } from '../../reference/raft';
import {
  NOBODY,
  type ConfState,
  type NodeId,
  type Term,
  type Message,
} from '../../reference/raft/types';
import type { Invariant, Report } from './invariant';

/** The parts of a Raft node that matter to a leadership transfer. */
type TransferringNode = Pick<
  RaftNode,
  'id' | 'role' | 'term' | 'lastIndex' | 'transferee' | 'conf'
>;

/**
 * `timer` may time a transfer out and start another. `request` is a message or a call, which may
 * redirect a transfer. `work` is anything else, such as applying entries.
 */
export type TransferEvent = 'timer' | 'request' | 'work';

type RunningTransfer = Pick<TransferringNode, 'term' | 'lastIndex' | 'transferee'>;

/**
 * Raft thesis, sections 3.10 and 4.2: leadership goes only to a voter. A transfer to anyone else
 * cannot succeed, and blocks all writes until it times out. While a transfer runs, the leader
 * appends nothing, not even a membership change, because its target would fall behind again.
 */
export class TransferTarget implements Invariant {
  readonly name = 'transferTarget';
  readonly sentence =
    'Leadership is transferred only to a voter, and the log does not grow during a transfer.';
  private readonly transfers: (RunningTransfer | undefined)[] = [];

  /** `onTargetLost` is called when a membership change has aborted a transfer. */
  constructor(
    private readonly report: Report,
    private readonly onTargetLost: () => void,
  ) {}

  /** Called after each event of a member. */
  observe(node: TransferringNode, event: TransferEvent): void {
    const { id, transferee } = node;
    const before = this.transfers[id];
    if (transferee === NOBODY && before === undefined) return;
    const { term, lastIndex, conf } = node;
    this.transfers[id] = transferee === NOBODY ? undefined : { term, lastIndex, transferee };
    if (transferee !== NOBODY && node.role !== 'leader') {
      this.report(this, `n${id} is no longer the leader, but still transfers to n${transferee}`);
    } else if (transferee !== NOBODY && !isVoter(conf, transferee)) {
      this.report(this, `n${id} transfers leadership to n${transferee}, which is not a voter`);
    } else if (before?.term === term && node.role === 'leader' && event !== 'timer') {
      this.checkStep(node, before, event);
    }
  }

  /** Checks the member that `id` would pick to succeed the leader, if that were removed now. */
  checkSuccessor(id: NodeId, conf: ConfState, successor: NodeId | undefined): void {
    if (successor === undefined || isVoter(conf, successor)) return;
    this.report(this, `n${id} picks n${successor} as the next leader, which is not a voter`);
  }

  private checkStep(node: TransferringNode, before: RunningTransfer, event: TransferEvent): void {
    const { id, transferee, lastIndex, conf } = node;
    const transfer = `its transfer to n${before.transferee}`;
    if (transferee === before.transferee) {
      if (lastIndex === before.lastIndex) return;
      this.report(this, `n${id} appends entry ${lastIndex} during ${transfer}`);
    } else if (event === 'work') {
      if (!isVoter(conf, before.transferee)) this.onTargetLost();
      else this.report(this, `n${id} abandons ${transfer}, a voter, before the timeout`);
    }
  }
}

function isVoter({ voters, votersOutgoing }: ConfState, id: NodeId): boolean {
  return voters.includes(id) || votersOutgoing.includes(id);
}

/** Most TimeoutNow messages allowed within one election timeout. */
const SENDS_MAX = 5;

interface SentTimeoutNow {
  readonly to: NodeId;
  readonly term: Term;
  readonly atMs: number;
}

/**
 * Raft thesis, section 3.10: the leader sends TimeoutNow once the transferee has caught up, and
 * abandons the transfer after an election timeout. The message overrides a healthy leader, so each
 * extra one starts a needless term, possibly much later.
 *
 * A few messages may be close together: one transfer can follow another, and an unreachable
 * transferee gets a retry. Many within one timeout mean that the leader sent one per response.
 */
export class OneTransfer implements Invariant {
  readonly name = 'oneTransfer';
  readonly sentence = 'A leadership transfer does not send TimeoutNow repeatedly.';
  readonly sentTypes = ['timeoutNow'] as const;
  /** For each leader, its recent TimeoutNow messages to one transferee in one term. */
  private readonly recentSends: (readonly SentTimeoutNow[] | undefined)[] = [];

  /** `electionMs` is the shortest election timeout on any member's clock. */
  constructor(
    private readonly report: Report,
    private readonly electionMs: number,
    private readonly nowMs: () => number,
  ) {}

  sent(member: NodeId, { type, to, term }: Message): void {
    if (type !== 'timeoutNow') return;
    const atMs = this.nowMs();
    const sends = (this.recentSends[member] ?? []).filter((send) => {
      return send.to === to && send.term === term && atMs - send.atMs < this.electionMs;
    });
    this.recentSends[member] = [...sends, { to, term, atMs }];
    if (sends.length < SENDS_MAX) return;
    const times = `${sends.length + 1} times in ${Math.round(atMs - sends[0]!.atMs)} ms`;
    this.report(this, `n${member} sends n${to} TimeoutNow ${times} in term ${term}`);
  }
}
