/** A new commit index is written to disk with the next log write, or within two ticks. */
import fc from 'fast-check';
import type { PersistWork } from '../../src/reference/raft/types';
import type { SyncDone } from '../../src/reference/storage/disk';
import type { LogStore, LogWork } from '../../src/reference/storage/logStore';
import { PersistLane } from '../../src/reference/member/persistLane';
import { assertSame } from '../checks/assertions';
import { listOf } from '../arbitraries/lists';
import { propertyCheck, type ValueOf } from '../checks/check';

const claim = {
  check: 'writtenCommits',
  sentence: 'Every log write includes the commit index that was current at that time.',
};
const RUNS = 30;

const inputs = listOf(
  fc.oneof(
    fc.record({
      do: fc.constant('push' as const),
      /** Whether the batch advances the commit index; `writes` is whether it has an entry. */
      commits: fc.boolean(),
      writes: fc.boolean(),
      sync: fc.boolean(),
    }),
    fc.record({ do: fc.constantFrom('synced' as const, 'tick' as const) }),
  ),
  5,
  40,
);

export const checkWrittenCommits = propertyCheck(claim, inputs, run, RUNS);

function run(list: ValueOf<typeof inputs>): void {
  let writtenCommit = 0;
  const syncs: SyncDone[] = [];
  const log = {
    append: ({ hard, entries = [] }: LogWork) => {
      writtenCommit = hard?.commit ?? writtenCommit;
      // Each entry's data holds the commit index at the time the entry was queued.
      for (const { data } of entries) assertSame('the commit index', writtenCommit, data[0]);
    },
    sync: (done: SyncDone) => void syncs.push(done),
  };
  const ignore = (): void => undefined;
  const lane = new PersistLane(log as unknown as LogStore, {
    install: ignore,
    installed: ignore,
    acknowledge: ignore,
    synced: ignore,
    nowMs: () => 0,
    failed: (error) => {
      throw error;
    },
  });
  let commit = 0;
  const completeSyncs = (): void => {
    while (syncs.length > 0) syncs.shift()!(undefined);
  };
  for (const step of list) {
    if (step.do === 'synced') completeSyncs();
    else if (step.do === 'tick') lane.tick();
    else if ('commits' in step) {
      const hard = step.commits ? { term: 1, vote: 1, commit: ++commit } : undefined;
      lane.push(workOf(hard, step.writes ? commit : undefined, step.sync));
      lane.run();
    }
  }
  completeSyncs();
  for (let i = 0; i < 2; i++) lane.tick();
  assertSame('the commit index on disk after two ticks', writtenCommit, commit);
}

function workOf(hard: PersistWork['hard'], commit: number | undefined, sync: boolean): PersistWork {
  const data = Uint8Array.of(commit ?? 0);
  const entries =
    commit === undefined ? [] : [{ index: 1, term: 1, type: 'normal' as const, data }];
  return { hard, entries, snapshot: undefined, sync: sync && commit !== undefined, acks: [] };
}
