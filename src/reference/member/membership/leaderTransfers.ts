/**
 * Transfers leadership to a voter, and reports when that voter has become the leader. The core
 * gives up silently after one election timeout, so the transfer is retried until it times out.
 */
import type { RaftNode } from '../../raft';
import type { NodeId } from '../../raft/types';
import type { Runtime } from '../../../base/runtime/runtime';
import type { ResolvedDriverOptions } from '../driverOptions';
import { NotServed } from '../notServed';

/** The error of a failed leader transfer, or undefined if it succeeded. */
type TransferResult = NotServed | undefined;

interface PendingTransfer {
  readonly to: NodeId;
  readonly deadlineMs: number;
  readonly done: (outcome: TransferResult) => void;
}

export class LeaderTransfers {
  private waiting: PendingTransfer[] = [];

  constructor(
    private readonly node: RaftNode,
    private readonly runtime: Runtime,
    private readonly options: ResolvedDriverOptions,
  ) {}

  start(to: NodeId, done: (outcome: TransferResult) => void): void {
    const now = this.runtime.nowMs();
    this.waiting.push({ to, deadlineMs: now + this.options.requestTimeoutMs, done });
    this.tick(now);
  }

  tick(nowMs: number): void {
    const { waiting } = this;
    if (waiting.length === 0) return;
    this.waiting = [];
    for (const transfer of waiting) {
      const { to, deadlineMs, done } = transfer;
      if (this.node.leader === to) done(undefined);
      else if (nowMs >= deadlineMs) done(this.timeoutError(to));
      else {
        if (this.node.role === 'leader' && this.node.transferee === 0) this.node.transferLeader(to);
        this.waiting.push(transfer);
      }
    }
  }

  stop(reason: NotServed): void {
    for (const { done } of this.waiting.splice(0)) done(reason);
  }

  private timeoutError(to: NodeId): NotServed {
    const { requestTimeoutMs } = this.options;
    const text = `member ${to} did not become the leader within ${requestTimeoutMs} ms`;
    return new NotServed('transferTimeout', false, text);
  }
}
