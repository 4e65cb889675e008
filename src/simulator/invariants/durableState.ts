/**
 * A log that starts after a snapshot is useless without the state at that snapshot. So whenever a
 * member records a snapshot, compacts its log, deletes a snapshot file or switches to another state
 * store, a copy of that state must already be durable. Checking at those moments finds a missing
 * sync at once, whereas a power failure would have to come within a millisecond.
 */
import type { Index, NodeId } from '../../reference/raft/types';
import type { Invariant, Report } from './invariant';

/** A log can be replayed onto a state whose applied index is in [from, to]. */
export interface ReplayRange {
  readonly from: Index;
  readonly to: Index;
}

/** What a member would find if it lost power now. */
export interface RestartView {
  /** The applied indexes of the states that are sure to survive: store and snapshot files. */
  readonly states: readonly Index[];
  /** The log if all of its unsynced writes survive, and if none does. */
  readonly writtenLog: ReplayRange;
  readonly syncedLog: ReplayRange;
}

export class DurableState implements Invariant {
  readonly name = 'durableState';
  readonly sentence = 'A member relies on a snapshot or a state store only once it is durable.';

  constructor(private readonly report: Report) {}

  /** Called as a member takes a step that needs a durable state. `step` describes that step. */
  relying(member: NodeId, step: string, { states, writtenLog, syncedLog }: RestartView): void {
    for (const log of [writtenLog, syncedLog]) {
      if (states.some((index) => index >= log.from && index <= log.to)) continue;
      const which = log === writtenLog ? 'written' : 'synced';
      this.report(
        this,
        `n${member} ${step}, but a power failure could now leave no usable state: its ${which} ` +
          `log needs one at an index from ${log.from} to ${log.to}, and the durable states are ` +
          `at ${states.join(', ') || 'no index'}`,
      );
      return;
    }
  }
}
