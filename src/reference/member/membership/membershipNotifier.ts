/**
 * Publishes membership changes, and shuts this member down after its removal.
 *
 * When a cluster of two, four or six voters loses one, its quorum shrinks. Until enough remaining
 * voters have durably recorded the commit, they may still need the removed member's vote, for
 * example if the last voter loses power, or if one of three never comes back. The removed member
 * therefore keeps running until they reject it, which each does only once the removal is durable
 * (see transport/removalQuorum.ts). A member removed from three or five voters stops at once.
 */
import type { StateMachine } from '../../kv';
import type { ConfState, NodeId } from '../../raft/types';
import type { Runtime } from '../../../base/runtime/runtime';
import type { DriverHooks } from '../driverParts';

export interface MembershipNotifierParts {
  readonly id: NodeId;
  readonly machine: StateMachine;
  readonly runtime: Runtime;
  readonly hooks: DriverHooks;
  /** Calls `run` once the current log and commit index are durable. */
  readonly whenStable: (run: () => void) => void;
  /** Stops this member if it is still running. */
  readonly end: () => void;
}

export class MembershipNotifier {
  /** `conf` is the Raft configuration as of the last applied entry. */
  constructor(
    private readonly parts: MembershipNotifierParts,
    private conf: ConfState,
  ) {}

  /** Call after a membership change was applied or installed from a snapshot. */
  changed(conf: ConfState): void {
    const { id, machine, runtime, hooks, whenStable, end } = this.parts;
    const { voters } = this.conf;
    this.conf = conf;
    const quorumShrank = quorumOf(conf) < quorumOf({ voters });
    const isRemoved = machine.cluster.removed.includes(id);
    const notify = (): void => hooks.membershipChanged?.(machine.cluster);
    if (quorumShrank && !isRemoved) whenStable(notify);
    else notify();
    if (!isRemoved) return;
    if (quorumShrank && voters.includes(id)) hooks.removalPending?.();
    // Stop on the next event loop turn, so that the removal request is answered first.
    else runtime.defer(end);
  }
}

function quorumOf({ voters }: Pick<ConfState, 'voters'>): number {
  return Math.floor(voters.length / 2) + 1;
}
