/** The registry of built-in faults: `faults.kill('leader')`, `faults.partition('minority')`. */
import type { Cluster } from '../targets/target';
import * as admin from './adminFaults';
import * as aimed from './aimedFaults';
import * as companion from './companionFaults';
import * as disk from './diskFaults';
import { missingCapabilities, type Fault } from './fault';
import * as network from './networkFaults';
import * as process from './processFaults';
import * as resource from './resourceFaults';

/** Factories for the built-in faults, such as `faults.kill('leader')`. */
export const faults = {
  ...process,
  ...network,
  ...disk,
  ...resource,
  ...admin,
  ...companion,
  ...aimed,
} as const;

function companionFaults(): readonly Fault[] {
  return [
    faults.killCompanion(),
    faults.stopCompanion(),
    faults.pauseCompanion(),
    faults.cutOffCompanion(),
    faults.resetCompanion(),
  ];
}

/** The default fault mix: each basic kind once, with its most disruptive targets. */
export function defaultFaults(): readonly Fault[] {
  return [
    faults.kill('leader'),
    faults.kill('minority'),
    faults.kill('all'),
    faults.stop('leader'),
    faults.pause('leader'),
    faults.pause('majority'),
    faults.partition('leader'),
    faults.mute('leader'),
    faults.deafen('follower'),
    faults.cutLink('leader'),
  ];
}

/**
 * Returns the fault mix for a target. A live cluster also gets the admin operations that its
 * operator permitted. Compactions are added only by workloads that expect them.
 */
export function faultsFor(target: Pick<Cluster, 'capabilities'>): readonly Fault[] {
  const extraFaults = target.capabilities.has('companion') ? companionFaults() : [];
  if (target.capabilities.has('ownStore')) return [...extraFaults, ...defaultFaults()];
  const adminFaults = [faults.defragment('leader'), faults.moveLeader()];
  const allowed = adminFaults.filter((fault) => missingCapabilities(fault, target).length === 0);
  return [...defaultFaults(), ...allowed];
}

/** Every fault, with its most disruptive targets. Omitting a fault here is a compile error. */
export function allFaults(): readonly Fault[] {
  const byName: Readonly<Record<keyof typeof faults, readonly Fault[]>> = {
    kill: [faults.kill('leader'), faults.kill('minority'), faults.kill('all')],
    stop: [faults.stop('leader')],
    restart: [faults.restart('random')],
    pause: [faults.pause('leader'), faults.pause('majority')],
    partition: [faults.partition('leader'), faults.partition('majority')],
    isolate: [faults.isolate('all')],
    mute: [faults.mute('leader')],
    deafen: [faults.deafen('follower')],
    cutLink: [faults.cutLink('leader')],
    bridge: [faults.bridge('random')],
    ring: [faults.ring()],
    latency: [faults.latency()],
    bandwidth: [faults.bandwidth()],
    loss: [faults.loss()],
    duplicate: [faults.duplicate()],
    reorder: [faults.reorder()],
    reset: [faults.reset('all')],
    diskFull: [faults.diskFull('minority')],
    diskHangs: [faults.diskHangs('leader')],
    slowDisk: [faults.slowDisk('leader')],
    diskFails: [faults.diskFails('follower')],
    powerFailure: [faults.powerFailure('all'), faults.powerFailure('leader')],
    outOfMemory: [faults.outOfMemory('leader')],
    slowProcessor: [faults.slowProcessor('leader')],
    clockJump: [faults.clockJump('leader'), faults.clockJump('follower', -3_600_000)],
    wipeAndRejoin: [faults.wipeAndRejoin('follower')],
    removeAndAdd: [faults.removeAndAdd('follower')],
    compaction: [faults.compaction()],
    defragment: [faults.defragment('leader')],
    moveLeader: [faults.moveLeader()],
    killCompanion: [faults.killCompanion()],
    stopCompanion: [faults.stopCompanion()],
    pauseCompanion: [faults.pauseCompanion()],
    cutOffCompanion: [faults.cutOffCompanion()],
    resetCompanion: [faults.resetCompanion()],
    changeVersion: [faults.changeVersion('random'), faults.changeVersion('random', 'older')],
    // These have scenarios of their own, whose clusters and checks are made for them.
    atFileCall: [],
    atMessage: [],
    corrupt: [],
  };
  return Object.values(byName).flat();
}
