/** Lists mistakes that are easy to make in a Raft implementation, with their regression tests. */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';

const pitfalls: readonly { pitfall: string; file: string; titles: readonly string[] }[] = [
  {
    pitfall: 'A single voter serves reads before it has committed in its term',
    file: 'properties/raft/scenarios.test.ts',
    titles: ['on a single voter wait until an entry of the current term is committed'],
  },
  {
    pitfall: 'A removed leader mistakes itself for the only remaining voter',
    file: 'properties/raft/scenarios.test.ts',
    titles: ['on a removed leader need confirmation from the remaining voter'],
  },
  {
    pitfall: 'Removing the leader deadlocks a small cluster',
    file: 'properties/raft/scenarios.test.ts',
    titles: ['the leader rejects its own removal by default'],
  },
  {
    pitfall: 'A removed follower stops before the last voter has persisted the removal',
    file: 'src/reference/member/membership/membershipChanges.test.ts',
    titles: ['keeps a member removed from a two-voter cluster running, as its vote may be needed'],
  },
  {
    pitfall: 'A removed follower has a longer log than the last voter',
    file: 'properties/raft/pitfalls.test.ts',
    titles: ['the last remaining voter learns the commit index from the removed voter'],
  },
  {
    pitfall: 'A voter that missed a change has a higher term than the only viable candidate',
    file: 'properties/raft/pitfalls.test.ts',
    titles: ['an unknown candidate learns the current term only if there is no leader'],
  },
  {
    pitfall: 'Changes from before a snapshot are applied after it',
    file: 'properties/raft/scenarios.test.ts',
    titles: ['a change that precedes a restored snapshot does not alter the active configuration'],
  },
  {
    pitfall: 'Commands from before a snapshot are applied after it',
    file: 'src/reference/kv/stateMachine.test.ts',
    titles: ['ignores a command whose log index is already applied'],
  },
  {
    pitfall: "A snapshot's index and membership are from different moments",
    file: 'src/reference/member/membership/membershipChanges.test.ts',
    titles: ['is sent to a new member in a snapshot when the log has been compacted'],
  },
  {
    pitfall: 'A new member keeps rejecting a snapshot that predates it',
    file: 'properties/raft/scenarios.test.ts',
    titles: ['a snapshot from before a member was added is not sent to it'],
  },
  {
    pitfall: 'After a restart, the snapshot is newer than the commit index',
    file: 'properties/raft/scenarios.test.ts',
    titles: ['allow a restart even if they are newer than the persisted commit index'],
  },
  {
    pitfall: 'An unreported snapshot pauses its follower forever',
    file: 'properties/raft/scenarios.test.ts',
    titles: ['are sent again after a reported loss'],
  },
  {
    pitfall: 'A stalled transfer is never reported',
    file: 'src/reference/server/snapshotTransfer.test.ts',
    titles: [
      'gives up on a stalled receiver, and allows log compaction again',
      'reports a failure if the snapshot no longer exists',
    ],
  },
  {
    pitfall: 'A disk acknowledgement is lost after a change of term, or loops forever',
    file: 'properties/raft/pitfalls.test.ts',
    titles: [
      'covers the whole log, including entries from an earlier write and term',
      'creates no new Ready by itself',
      'for an overwritten entry does not mark its replacement as stable',
    ],
  },
  {
    pitfall: 'One sync for each write lets the backlog grow',
    file: 'src/reference/member/persistLane.test.ts',
    titles: ['batches work that arrives during a sync into one following sync'],
  },
  {
    pitfall: 'The backlog of entries to apply is unbounded',
    file: 'src/reference/raft/parts.test.ts',
    titles: ['limits the committed entries being applied to maxApplyingBytes'],
  },
  {
    pitfall: 'Entries of earlier terms reduce the count of uncommitted bytes',
    file: 'properties/raft/scenarios.test.ts',
    titles: ['do not subtract entries of earlier terms from the uncommitted bytes'],
  },
  {
    pitfall: 'A lease that counts ticks outlives a pause of its process',
    file: 'properties/raft/scenarios.test.ts',
    titles: [
      'are served without a round trip until the lease expires, even without ticks',
      'need a round trip again after a leadership transfer has started',
      'stay safe after a voter restarts, because it delays voting',
    ],
  },
  {
    pitfall: 'Liveness is checked during an election',
    file: 'src/simulator/simulate.long.test.ts',
    titles: ['fails the liveness check if the cluster does not converge in time'],
  },
  {
    pitfall: 'The ticks of a stall make a healthy member campaign',
    file: 'src/reference/member/driverStall.test.ts',
    titles: ['keep their leader and term, because they read queued messages before campaigning'],
  },
  {
    pitfall: 'The order of messages is not deterministic',
    file: 'properties/raft/pitfalls.test.ts',
    titles: ['are ordered by node id, regardless of the order in the configuration'],
  },
  {
    pitfall: 'A candidate requests votes before a sync, restarts, and wins with a shorter log',
    file: 'properties/raft/pitfalls.test.ts',
    titles: ['a candidate requests votes only after its term and log are persisted'],
  },
  {
    pitfall: 'A stale pre-vote response starts an election',
    file: 'properties/raft/pitfalls.test.ts',
    titles: ['a late response to an earlier pre-vote does not start an election'],
  },
];

test.each(pitfalls)('a regression test exists for the pitfall: $pitfall', ({ file, titles }) => {
  const text = readFileSync(resolve(__dirname, '../..', file), 'utf8');
  for (const title of titles) expect(text).toContain(`'${title}'`);
});
