/**
 * Helpers that partition a follower until it needs a snapshot. etcd keeps 5,000 log entries in
 * memory for slow followers, and old versions have no flag for that. After a restart it keeps only
 * the entries since its newest snapshot, so the other members are restarted, and a few hundred
 * entries are enough.
 */
import { faults } from '../../../cluster/faults/faults';
import { waitForService } from '../../../time/service';
import { Undecided, type Stage } from '../../../stage';

const ENTRIES_MISSED = 160;
const LIMIT_MS = 20_000;

/** Returns the endpoints of the followers, or of all members if the store has no leader. */
export async function nonLeaders(stage: Stage): Promise<readonly number[]> {
  const hasLeader = stage.cluster.capabilities.has('leader');
  return hasLeader ? (await stage.roles()).followers : [...stage.names.keys()];
}

export function cutOff(stage: Stage, endpoint: number): Promise<void> {
  return faults.isolate().inject(stage.cluster, [stage.names[endpoint]!]);
}

/** Cuts a member off while the others write and compact entries. Returns their revision. */
export async function leaveBehind(stage: Stage, endpoint: number): Promise<number> {
  const others = stage.names.toSpliced(endpoint, 1);
  const first = stage.names.indexOf(others[0]!);
  await cutOff(stage, endpoint);
  await untilServes(stage, first);
  await stage.write({ count: ENTRIES_MISSED, valueBytes: 4, members: others.slice(0, 1) });
  await stage.restart(others);
  await untilServes(stage, first);
  // Discard in-flight data, which could otherwise let the follower catch up without a snapshot.
  await stage.cluster.breakConnections(stage.names[endpoint]!);
  return stage.writer.revision;
}

/** Waits until a member serves a linearizable read, which proves that a quorum is up. */
export async function untilServes(stage: Stage, endpoint: number): Promise<void> {
  const name = stage.names[endpoint]!;
  const probe = async (_: number, timeoutMs: number): Promise<string | undefined> => {
    stage.assertNotDisabled();
    const hasExited = stage.unexpectedExits.some(({ member }) => member === name);
    if (hasExited && !stage.running.includes(name)) throw new Undecided(`${name} has crashed`);
    const read = await stage.client.range({ key: stage.client.healthKey }, { endpoint, timeoutMs });
    return read.type === 'ok' ? undefined : `${name} serves no read: ${read.code}: ${read.error}`;
  };
  const options = { limitMs: LIMIT_MS, firstTimeoutMs: 1_000, signal: stage.signal };
  const [problem] = await waitForService([endpoint], probe, { ...options, intervalMs: 100 });
  if (problem !== undefined) throw new Undecided(problem);
}
