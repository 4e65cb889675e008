/** Resource faults: memory, CPU and clock. */
import { TargetError, type RunningCluster } from '../targets/target';
import { clockAheadMs } from '../targets/processes/fakeClock';
import { WaitTimeout, waitUntil } from '../../time/wait';
import {
  each,
  faultsIn,
  forEachMember,
  membersInState,
  untilAllFollowOneLeader,
  type Aim,
  type Fault,
  type HealedOptions,
} from './fault';
import { correctClocks, inOrder, liftLimits, startStopped } from './healing';

const resourceFault = faultsIn('#5b6c8f');

/** Gets the members OOM-killed once they grow by `memoryBytes`, by default 24 MiB. */
export function outOfMemory(aim: Aim = 'leader', memoryBytes = 24 * 2 ** 20): Fault {
  return resourceFault('memory limit', aim, {
    needs: ['memory'],
    inject: each(async (cluster, name) => {
      cluster.allowExit(name);
      await cluster.limit(name, { memoryBytes });
    }),
    // The fault counts only if a member was OOM-killed; an idle member never hits the limit.
    hasStruck: (cluster, members) => membersInState(cluster, members, 'down').length > 0,
    heal: inOrder(liftLimits, startStopped),
  });
}

/** Limits the members to a fraction of a CPU, by default 5%. */
export function slowProcessor(aim: Aim = 'leader', cpus = 0.05): Fault {
  return resourceFault('slow processor', aim, {
    needs: ['cpu'],
    inject: each((cluster, name) => cluster.limit(name, { cpus })),
    heal: liftLimits,
  });
}

/** Members report their time in whole seconds, and may update it only once a second. */
const CLOCK_TOLERANCE_MS = 2_500;
const CLOCK_LIMIT_MS = 5_000;

/** Shifts the members' wall clocks, by default by an hour. */
export function clockJump(aim: Aim = 'leader', offsetMs = 3_600_000): Fault {
  return resourceFault(offsetMs < 0 ? 'clock back' : 'clock ahead', aim, {
    needs: ['clock'],
    inject: async (cluster, members) => {
      await forEachMember(members, (name) => cluster.setClock(name, offsetMs));
      try {
        await untilClockOffset(cluster, members, offsetMs, { limitMs: CLOCK_LIMIT_MS });
      } catch (error) {
        await correctClocks(cluster, members);
        if (!(error instanceof WaitTimeout)) throw error;
        throw new TargetError('notCapable', 'the clock jump has no effect on the members');
      }
    },
    heal: correctClocks,
    verifyHealed: async (cluster, members, options) => {
      await untilClockOffset(cluster, members, 0, options);
      await untilAllFollowOneLeader(cluster, options);
    },
  });
}

/** Waits until the members' clocks are off by `offsetMs`. Skips members that report no time. */
async function untilClockOffset(
  cluster: RunningCluster,
  members: readonly string[],
  offsetMs: number,
  { limitMs, signal }: HealedOptions,
): Promise<void> {
  const targets = cluster.members().filter(({ name }) => members.includes(name));
  const waits = targets.map(({ clientUrl: url }) => {
    const isOff = async (): Promise<boolean> =>
      Math.abs(((await clockAheadMs(url)) ?? offsetMs) - offsetMs) < CLOCK_TOLERANCE_MS;
    return waitUntil(`the clock of ${url} to be ${offsetMs} ms ahead`, limitMs, isOff, { signal });
  });
  await Promise.all(waits);
}
