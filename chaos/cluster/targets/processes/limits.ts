/**
 * Limits the resources of a running process with a cgroup (v1 or v2). The process is moved into the
 * group only while it is limited, and moved back afterwards. Needs root.
 */
import { constants, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { MachineLimit, TargetError, type MemberLimits } from '../target';
import { forgetGroup, rememberGroup, removeGroup } from './processRegistry';
import { canAccess } from '../../../../src/base/runtime/systemFiles';

const ROOT = '/sys/fs/cgroup';
const CPU_PERIOD_US = 100_000;

type Controller = 'memory' | 'cpu' | 'blkio';

function isVersion2(): boolean {
  return existsSync(join(ROOT, 'cgroup.controllers'));
}

/** Returns why a limit cannot be set on this machine; undefined if it can. */
export function limitSkipReason(controller: Controller): string | undefined {
  const name = isVersion2() && controller === 'blkio' ? 'io' : controller;
  const mount = isVersion2() ? ROOT : join(ROOT, controller);
  if (!existsSync(mount)) return `this system has no ${name} cgroup controller`;
  if (!canAccess(join(mount, 'cgroup.procs'), constants.W_OK))
    return 'limits need write access to control groups';
  if (!isVersion2()) return undefined;
  const available = readFileSync(join(ROOT, 'cgroup.subtree_control'), 'utf8').split(/\s+/);
  return available.includes(name) ? undefined : `the ${name} cgroup controller is disabled`;
}

/** Manages the cgroups of one member. */
export class ProcessLimits {
  /** Our cgroups and the original ones, by controller. cgroup v2 has one for all controllers. */
  private readonly groups = new Map<string, { ours: string; original: string }>();

  constructor(private readonly name: string) {}

  /** Replaces the limits of a process. `device` is the disk to throttle, as `major:minor`. */
  set(pid: number, limits: MemberLimits, device?: string): void {
    this.clear(pid);
    const { memoryBytes, cpus, diskBytesPerSecond } = limits;
    if (memoryBytes !== undefined) {
      this.write(pid, 'memory', {
        'memory.limit_in_bytes': memoryBytes,
        'memory.max': memoryBytes,
        // Limit swap too, or a member over its limit would merely slow down, not be killed.
        'memory.memsw.limit_in_bytes': memoryBytes,
        'memory.swap.max': 0,
      });
    }
    if (cpus !== undefined) {
      const quota = Math.max(1_000, Math.round(cpus * CPU_PERIOD_US));
      this.write(pid, 'cpu', {
        'cpu.cfs_period_us': CPU_PERIOD_US,
        'cpu.cfs_quota_us': quota,
        'cpu.max': `${quota} ${CPU_PERIOD_US}`,
      });
    }
    if (diskBytesPerSecond !== undefined) {
      if (device === undefined)
        throw new TargetError('notCapable', `${this.name} has no dedicated disk`);
      const bytes = Math.round(diskBytesPerSecond);
      this.write(pid, 'blkio', {
        'blkio.throttle.write_bps_device': `${device} ${bytes}`,
        'io.max': `${device} wbps=${bytes}`,
      });
    }
  }

  /** Moves the process, if alive, back to its original groups and removes ours. */
  clear(pid: number | undefined): void {
    for (const { ours, original } of this.groups.values()) {
      if (pid !== undefined) tryWrite(join(original, 'cgroup.procs'), pid);
      removeGroup(ours);
      forgetGroup(ours);
    }
    this.groups.clear();
  }

  private write(pid: number, controller: Controller, files: Record<string, string | number>): void {
    const reason = limitSkipReason(controller);
    if (reason !== undefined) throw new MachineLimit(reason);
    const key = isVersion2() ? '' : controller;
    const ours = join(ROOT, key, `raft-crucible-${process.pid}-${this.name}-${pid}`);
    if (!this.groups.has(key)) {
      this.groups.set(key, { ours, original: join(ROOT, key, groupOf(pid, key)) });
      rememberGroup(ours);
      mkdirSync(ours, { recursive: true });
    }
    // A group has only the files of its version, and none for swap without swap accounting.
    for (const [file, value] of Object.entries(files))
      if (existsSync(join(ours, file))) writeFileSync(join(ours, file), String(value));
    writeFileSync(join(ours, 'cgroup.procs'), String(pid));
  }
}

/** Returns a process's cgroup path for a controller (`''` in v2), relative to the mount point. */
function groupOf(pid: number, controller: string): string {
  for (const line of readFileSync(`/proc/${pid}/cgroup`, 'utf8').trim().split('\n')) {
    const [, names = '', path = '/'] = /^\d+:([^:]*):(.*)$/.exec(line) ?? [];
    if (names.split(',').includes(controller)) return path;
  }
  return '/';
}

function tryWrite(file: string, pid: number): void {
  try {
    writeFileSync(file, String(pid));
  } catch {
    // The process has already exited.
  }
}
