/** Disk faults. Only a power failure tests durability, since unsynced writes survive a kill. */
import { checkOptions } from '../targets/checkOptions';
import {
  diskModels,
  drawLosses,
  everything,
  type DiskModel,
  type Unsynced,
} from '../../../src/base/disk/crashState';
import { each, faultsIn, forEachMember, type Aim, type Fault } from './fault';
import { assertCanLosePower, crashMember } from './fileCallTrap';
import { freeDiskSpace, inOrder, liftLimits, startStopped, thawDisks } from './healing';

const diskFault = faultsIn('#a0522d');

/** Fills the members' disks. Healing restarts any member that exited as a result. */
export function diskFull(aim: Aim = 'minority'): Fault {
  return diskFault('disk full', aim, {
    needs: ['disk'],
    inject: each(async (cluster, name) => {
      cluster.allowExit(name);
      await cluster.disk(name).fill();
    }),
    heal: inOrder(freeDiskSpace, startStopped),
  });
}

/** Blocks disk writes. Cached data can still be read. */
export function diskHangs(aim: Aim = 'leader'): Fault {
  return diskFault('disk hangs', aim, {
    needs: ['disk'],
    inject: each((cluster, name) => cluster.disk(name).freeze()),
    heal: inOrder(thawDisks, startStopped),
  });
}

/** Throttles disk writes, by default to 1 MB/s. */
export function slowDisk(aim: Aim = 'leader', bytesPerSecond = 1_000_000): Fault {
  return diskFault('slow disk', aim, {
    needs: ['slowDisk'],
    inject: each((cluster, name) => cluster.limit(name, { diskBytesPerSecond: bytesPerSecond })),
    heal: liftLimits,
  });
}

/**
 * Makes every write and sync fail. A member may exit, or keep running without acknowledging
 * anything. Healing kills it, repairs the disk and restarts it.
 */
export function diskFails(aim: Aim = 'follower'): Fault {
  const replug = each((cluster, name) => cluster.disk(name).replug());
  return diskFault('disk fails', aim, {
    needs: ['disk'],
    inject: each((cluster, name) => cluster.disk(name).fail()),
    heal: inOrder(replug, startStopped),
  });
}

/** Simulates a power cut, which discards unsynced writes. All targeted members fail at once. */
export function powerFailure(aim: Aim = 'all', disk: DiskModel = 'journal'): Fault {
  checkOptions('powerFailure', { disk }, { disk: diskModels });
  let outcomes: readonly string[] = [];
  let count = 0;
  return faultsIn('#b0569a')('power failure', aim, {
    needs: ['power', 'kill', 'pause'],
    inject: async (cluster, members, random) => {
      assertCanLosePower(cluster, members, disk === 'posix');
      if (cluster.capabilities.has('disk'))
        return forEachMember(members, (name) => cluster.disk(name).cutPower());
      // The first loses everything, so that a test with only one cannot miss an absent sync.
      const losses =
        count++ > 0 && random ? (all: Unsynced) => drawLosses(all, random) : everything;
      const crashes = members.map((name) => crashMember(cluster, name, { model: disk, losses }));
      outcomes = (await Promise.all(crashes)).map(
        (state, i) => `${members[i]}: ${state!.description}`,
      );
    },
    outcome: () => outcomes.join('. '),
    heal: startStopped,
  });
}
