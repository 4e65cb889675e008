/**
 * Faults of one member's process, disk, clocks and messages. Only a minority of disks is ever
 * damaged, so lost data can always be recovered from the others, and any failure is a bug.
 */
import type { SimMember } from '../cluster/simMember';
import { damageDisk } from '../devices/durabilityTracker';
import {
  type SimFault,
  type FaultTarget,
  type MembershipFault,
  type TransferFault,
  durationOf,
  type DamageFault,
  type ClockFault,
} from '../plan/faults';
import { pairs } from '../plan/partitions';
import type { InjectedFaults } from './injectedFaults';

type DeviceFault = Exclude<
  Extract<SimFault, { target: FaultTarget }>,
  MembershipFault | TransferFault
>;

export function injectDeviceFault(faults: InjectedFaults, fault: DeviceFault): void {
  const member = faults.find(fault.target);
  if (member === undefined) return;
  const { network, marks, members } = faults.world;
  const { id, disk } = member;
  const undoLater = (undo: () => void): void =>
    faults.inject(fault, [id], durationOf(fault), () => undo);
  const repairDisk = (): void => {
    disk.clearFailures();
    disk.capacityBytes = Infinity;
    faults.restart(member);
  };
  switch (fault.kind) {
    case 'crash':
    case 'kill':
      if (member.isUp) faults.takeDown(fault, [member]);
      return;
    case 'pause':
      if (member.runtime === undefined || member.isPaused) return;
      if (member.now.role === 'leader') marks.hit('leader paused');
      member.runtime.pause();
      return undoLater(() => member.runtime?.resume());
    case 'slowDisk':
      member.extraSyncMs += fault.syncMs;
      return undoLater(() => (member.extraSyncMs -= fault.syncMs));
    case 'diskError':
      if (!member.isUp) return;
      disk.failNext(fault.operation, 'EIO');
      return undoLater(repairDisk);
    case 'diskFull':
      if (!member.canStart) return;
      disk.capacityBytes = disk.usedBytes + fault.freeBytes;
      return undoLater(repairDisk);
    case 'damage':
      return damageLog(faults, fault, member);
    case 'clock':
      return skewClock(faults, fault, member);
    case 'latency':
      if (member.now.role === 'leader') marks.hit('leader hears late');
      network.slowDown(id, fault.delayMs);
      return undoLater(() => network.slowDown(id, -fault.delayMs));
    case 'hold': {
      const [isFrom, isTo] = [fault.direction !== 'to', fault.direction !== 'from'];
      const links = pairs(members.length, (a, b) => (isFrom && a === id) || (isTo && b === id));
      for (const link of links) network.hold(...link);
      return undoLater(() => links.forEach((link) => network.release(...link)));
    }
    case 'catch': {
      const { message: type, count: left, copy: copies = false } = fault;
      const interceptor = { to: id, type, copies, left };
      network.intercept(interceptor);
      return undoLater(() => network.releaseCaught(interceptor));
    }
  }
}

function damageLog(faults: InjectedFaults, fault: DamageFault, member: SimMember): void {
  const { members, marks } = faults.world;
  const damagedCount = members.filter(({ wasDamaged }) => wasDamaged).length;
  if (!member.isUp || (!member.wasDamaged && 2 * (damagedCount + 1) >= members.length)) return;
  // The position is known to be synced, so damage there must be detected.
  const spot = member.durability?.damageSpot(fault.place);
  if (spot === undefined) return;
  marks.hit('log damaged');
  faults.takeDown(fault, [member]);
  member.wasDamaged = true;
  damageDisk(member.disk, spot, fault.how);
}

function skewClock(faults: InjectedFaults, fault: ClockFault, { id, clock }: SimMember): void {
  const { marks, scheduler } = faults.world;
  let isStrobing = fault.strobeMs !== 0;
  marks.hit('clock skewed');
  faults.inject(fault, [id], fault.forMs, () => {
    clock.rate *= 1 + fault.ratePercent / 100;
    clock.wallOffsetMs = fault.jumpMs;
    return () => {
      isStrobing = false;
      clock.rate /= 1 + fault.ratePercent / 100;
      clock.wallOffsetMs = 0;
    };
  });
  const strobe = (): void => {
    if (!isStrobing) return;
    clock.wallOffsetMs = clock.wallOffsetMs === 0 ? fault.jumpMs : 0;
    scheduler.after(fault.strobeMs * 1000, strobe);
  };
  strobe();
}
