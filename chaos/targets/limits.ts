/**
 * Limits the resources of a running process with a cgroup (v1 or v2). The process is moved into the
 * group only while it is limited, and moved back afterwards. Needs root.
 */
import { accessSync, constants, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { MachineLimit, TargetError, type MemberLimits } from '../target';
import { forgetGroup, rememberGroup, removeGroup } from './processRegistry';

const ROOT = '/sys/fs/cgroup';
const CPU_PERIOD_US = 100_000;

type Controller = 'memory' | 'cpu' | 'blkio';

function isVersion2(): boolean {
  return existsSync(join(ROOT, 'cgroup.controllers'));
}

function canWrite(path: string): boolean {
  try {
    accessSync(path, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

/** Returns why a limit cannot be set on this machine; undefined if it can. */
export function limitSkipReason(controller: Controller): string | undefined {
  const name = isVersion2() && controller === 'blkio' ? 'io' : controller;
  const mount = isVersion2() ? ROOT : join(ROOT, controller);
  if (!existsSync(mount)) return `this system has no ${name} cgroup controller`;
  if (!canWrite(join(mount, 'cgroup.procs'))) return 'limits need write access to control groups';
  if (!isVersion2()) return undefined;
  const available = readFileSync(join(ROOT, 'cgroup.subtree_control'), 'utf8').split(/\s+/);
  return available.includes(name) ? undefined : `the ${name} cgroup controller is disabled`;
}

/** Manages the cgroups of one member. */
export class ProcessLimits {
  /** Paths of our cgroups, by controller. cgroup v2 has a single group for all controllers. */
  private readonly groups = new Map<string, string>();
  private originalGroups = new Map<string, string>();

  constructor(private readonly name: string) {}

  /** Replaces the limits of a process. `device` is the disk to throttle, as `major:minor`. */
  set(pid: number, limits: MemberLimits, device?: string): void {
    this.clear(pid);
    const { memoryBytes, cpus, diskBytesPerSecond } = limits;
    if (memoryBytes !== undefined) {
      this.write(pid, 'memory', [
        ['memory.limit_in_bytes', 'memory.max', String(memoryBytes)],
        // Limit swap too, or a member over its limit would merely slow down, not be killed.
        ['memory.memsw.limit_in_bytes', undefined, String(memoryBytes)],
        [undefined, 'memory.swap.max', '0'],
      ]);
    }
    if (cpus !== undefined) {
      const quota = Math.max(1_000, Math.round(cpus * CPU_PERIOD_US));
      this.write(pid, 'cpu', [
        ['cpu.cfs_period_us', undefined, String(CPU_PERIOD_US)],
        ['cpu.cfs_quota_us', undefined, String(quota)],
        [undefined, 'cpu.max', `${quota} ${CPU_PERIOD_US}`],
      ]);
    }
    if (diskBytesPerSecond !== undefined) {
      if (device === undefined)
        throw new TargetError('notCapable', `${this.name} has no dedicated disk`);
      const bytes = Math.round(diskBytesPerSecond);
      this.write(pid, 'blkio', [
        ['blkio.throttle.write_bps_device', undefined, `${device} ${bytes}`],
        [undefined, 'io.max', `${device} wbps=${bytes}`],
      ]);
    }
  }

  /** Moves the process, if alive, back to its original groups and removes ours. */
  clear(pid: number | undefined): void {
    for (const [controller, group] of this.groups) {
      const originalGroup = this.originalGroups.get(controller);
      if (pid !== undefined && originalGroup !== undefined)
        tryWrite(join(originalGroup, 'cgroup.procs'), pid);
      removeGroup(group);
      forgetGroup(group);
    }
    this.groups.clear();
    this.originalGroups.clear();
  }

  private write(
    pid: number,
    controller: Controller,
    values: readonly (readonly [string | undefined, string | undefined, string])[],
  ): void {
    const reason = limitSkipReason(controller);
    if (reason !== undefined) throw new MachineLimit(reason);
    const version2 = isVersion2();
    const key = version2 ? '' : controller;
    const group = this.groups.get(key) ?? this.makeGroup(pid, key);
    for (const [v1File, v2File, value] of values) {
      const file = version2 ? v2File : v1File;
      // Kernels without swap accounting lack these files.
      if (file !== undefined && existsSync(join(group, file))) {
        writeFileSync(join(group, file), value);
      }
    }
    writeFileSync(join(group, 'cgroup.procs'), String(pid));
  }

  private makeGroup(pid: number, key: string): string {
    const originalGroup = join(ROOT, key, groupOf(pid, key));
    const group = join(ROOT, key, `raft-crucible-${process.pid}-${this.name}-${pid}`);
    this.originalGroups.set(key, originalGroup);
    this.groups.set(key, group);
    rememberGroup(group);
    mkdirSync(group, { recursive: true });
    return group;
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
