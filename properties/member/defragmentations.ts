/**
 * Members repeatedly defragment their durable state during writes, membership changes and restarts.
 * No entry may be lost or applied twice, and all members must agree on the membership.
 */
import fc from 'fast-check';
import { DurableMembers } from '../../src/reference/server/testing/durableMembers';
import { testMemberRecord } from '../../src/reference/server/testing/driverCluster';
import { assertTrue, assertSame } from '../checks/assertions';
import { listOf, weighted } from '../arbitraries/lists';
import { propertyCheck, type ValueOf } from '../checks/check';
import { assertAuditPasses } from '../kv/stateAudit';

const claim = {
  check: 'defragmentations',
  sentence: 'Defragmentation preserves the state, and the member keeps applying entries.',
};
const RUNS = 1;
const ids = [1, 2, 3] as const;
const FIRST_LEARNER_ID = 4;
/** Small limits, so that snapshots are taken during the run. */
const options = { snapshotEntries: 6, catchUpEntries: 3 };

const member = fc.constantFrom(...ids);
const actions = fc.oneof(
  weighted(6, 'put', { key: fc.nat(20), bytes: fc.nat(900) }),
  weighted(3, 'defragment', { member }),
  weighted(2, 'restart', { member }),
  weighted(1, 'add'),
  weighted(1, 'pass', { ms: fc.nat(60) }),
);

type Action = ValueOf<typeof actions>;

const inputs = listOf(actions, 10, 40);

export const checkDefragmentations = propertyCheck(claim, inputs, run, RUNS);

function run(list: readonly Action[]): void {
  const harness = new DefragmentationHarness();
  for (const action of list) harness.act(action);
  harness.end();
}

class DefragmentationHarness {
  private readonly cluster = new DurableMembers(ids, options).cluster;
  private readonly writtenKeys = new Set<string>();
  private addedCount = 0;

  act(action: Action): void {
    const { cluster } = this;
    switch (action.do) {
      case 'put':
        return this.put(`${action.key}`, action.bytes);
      case 'defragment':
        return cluster.driver(action.member).defragment(() => undefined);
      case 'restart':
        return this.restart(action.member);
      case 'add':
        return this.add();
      case 'pass':
        return cluster.runtime.advance(action.ms);
    }
  }

  end(): void {
    const { cluster } = this;
    const leader = cluster.driver(cluster.leader());
    const isCaughtUp = (): boolean => {
      const { lastIndex } = leader.node;
      return ids.every((id) => cluster.driver(id).machine.appliedIndex === lastIndex);
    };
    cluster.until(isCaughtUp, 'all members have applied every entry');
    for (const id of ids) {
      const { machine, node } = cluster.driver(id);
      assertAuditPasses(machine);
      assertSame(`the membership on n${id}`, node.conf, leader.node.conf);
      assertSame(`the hash of n${id}`, machine.hash(), leader.machine.hash());
      assertSame(`the key count of n${id}`, machine.keyCount, this.writtenKeys.size);
    }
  }

  private put(key: string, bytes: number): void {
    const { cluster } = this;
    const outcome = cluster.put(cluster.leader(), key, new Uint8Array(bytes));
    assertTrue('revision' in outcome, 'a write was rejected');
    this.writtenKeys.add(key);
  }

  private add(): void {
    const { cluster } = this;
    // Change the membership by replacing the previous learner with a new one, which never starts.
    const id = FIRST_LEARNER_ID + this.addedCount++;
    const leader = cluster.leader();
    if (this.addedCount > 1) cluster.change(leader, { kind: 'remove', id: id - 1 });
    cluster.change(leader, { kind: 'add', member: testMemberRecord(id, { isLearner: true }) });
  }

  private restart(id: number): void {
    const { cluster } = this;
    const { appliedIndex } = cluster.driver(id).machine;
    cluster.stop(id);
    cluster.start(id);
    const hasRecovered = (): boolean => cluster.driver(id).machine.appliedIndex >= appliedIndex;
    cluster.until(hasRecovered, `n${id} has reached its previous applied index`);
  }
}
