/**
 * Raft thesis, sections 3.10 and 4.2: leadership goes only to a voter. A transfer to anyone else
 * cannot succeed, and blocks all writes until it times out. While a transfer runs, the leader
 * appends nothing, not even a membership change, because its target would fall behind again.
 */
import type { ConfState, Index, NodeId, Term } from '../../reference/raft/types';
import { NOBODY } from '../../reference/raft/types';
import type { Invariant, Report } from './invariant';

/** The parts of a Raft node that matter to a leadership transfer. */
export interface TransferringNode {
  readonly id: NodeId;
  readonly role: string;
  readonly term: Term;
  readonly lastIndex: Index;
  readonly transferee: NodeId;
  readonly conf: ConfState;
}

/**
 * `timer` may time a transfer out and start another. `request` is a message or a call, which may
 * redirect a transfer. `work` is anything else, such as applying entries.
 */
export type TransferEvent = 'timer' | 'request' | 'work';

type RunningTransfer = Pick<TransferringNode, 'term' | 'lastIndex' | 'transferee'>;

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
