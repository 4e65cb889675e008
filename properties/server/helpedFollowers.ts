/**
 * In a cluster with durable state, a follower falls so far behind that it needs a snapshot. After
 * it catches up, no member may keep a snapshot file, or more log than a short outage needs.
 */
import fc from 'fast-check';
import { DurableMembers } from '../../src/reference/server/testing/durableMembers';
import { assertTrue, assertSame } from '../checks/assertions';
import { propertyCheck, type ValueOf } from '../checks/check';

const claim = {
  check: 'helpedFollowers',
  sentence: 'A follower that needs a snapshot gets it, and the file is deleted afterwards.',
};
const ids = [1, 2, 3];
const options = { snapshotEntries: 30, catchUpEntries: 10, snapshotStallMs: 1_000 };

const inputs = fc.record({
  /** Number of writes while the follower is partitioned. `later` counts those after it returns. */
  missed: fc.integer({ min: 50, max: 120 }),
  later: fc.nat(20),
  valueBytes: fc.constantFrom(1, 500),
});

export const checkSnapshotCatchUp = propertyCheck(claim, inputs, run, 1);

function run({ missed, later, valueBytes }: ValueOf<typeof inputs>): void {
  const { cluster } = new DurableMembers(ids, options);
  const leader = cluster.leader();
  const laggard = ids.find((id) => id !== leader)!;
  const write = (count: number): void => {
    for (let i = 0; i < count; i++) cluster.put(leader, `k${i % 7}`, new Uint8Array(valueBytes));
  };
  cluster.isolatedIds.add(laggard);
  write(missed);
  cluster.isolatedIds.delete(laggard);
  write(later);
  const { node } = cluster.driver(leader);
  cluster.until(
    () => cluster.driver(laggard).machine.appliedIndex >= node.commitIndex,
    'the partitioned follower has caught up',
  );
  cluster.runtime.advance(3 * options.snapshotStallMs);
  for (const [id, { disk }] of cluster.members) {
    assertSame(`the snapshot list of member ${id}`, disk.list('snapshots'), []);
    const log = cluster.log(id);
    const retained = log.lastIndex() - log.firstIndex();
    const limit = options.snapshotEntries + options.catchUpEntries;
    assertTrue(retained <= limit, `member ${id} keeps ${retained} entries, limit ${limit}`);
  }
}
