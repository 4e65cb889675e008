/**
 * The machine that runs the tests, and the only place that decides whether it is busy.
 *
 * The machine is busy while a step that needs no time of its own, such as a timer or a small
 * request, ends late. A timeout during that time proves nothing about a store, so `clock.ts` counts
 * only responsive time. The scheduler avoids that state by starting tests only on idle CPU time.
 */
import { randomUUID } from 'node:crypto';
import { rm, writeFile } from 'node:fs/promises';
import { availableParallelism, cpus, freemem, tmpdir } from 'node:os';
import { join } from 'node:path';
import { performance as loop } from 'node:perf_hooks';

import { sum } from '../../src/base/helpers/lists';
import { tryReadFile } from '../../src/base/runtime/systemFiles';

/** A step that ends this much later than it should shows that the machine is busy. */
const LATE_MS = 250;

/** Whether a step that usually takes `usualMs` took so long that the machine must be busy. */
export function isLate(tookMs: number, usualMs = 0): boolean {
  return tookMs > usualMs + LATE_MS;
}

/** The probe of each directory that is running, or that has just ended on time. */
const diskProbes = new Map<string, Promise<void>>();

/**
 * Syncs a small file. A member whose disk is as slow as this step cannot be blamed for waiting.
 * Concurrent waits share a probe, since hundreds of syncs would slow the disk down themselves.
 */
export function touchDisk(directory = tmpdir()): Promise<void> {
  const shared = diskProbes.get(directory);
  if (shared !== undefined) return shared;
  const startMs = performance.now();
  const probe = syncFileIn(directory).then(() => {
    if (isLate(performance.now() - startMs)) diskProbes.delete(directory);
    else setTimeout(() => diskProbes.delete(directory), LATE_MS).unref();
  });
  diskProbes.set(directory, probe);
  return probe;
}

async function syncFileIn(directory: string): Promise<void> {
  const path = join(directory, `.probe-${randomUUID()}`);
  try {
    await writeFile(path, '.', { flush: true });
    await rm(path);
  } catch {
    // A disk that rejects the write has still responded.
  }
}

export interface CpuTimes {
  readonly idleMs: number;
  readonly totalMs: number;
  /** The time in which the event loop of this process was not idle. */
  readonly ownMs: number;
}

/** The readings that the scheduler depends on. Tests supply their own. */
export interface Machine {
  readonly cores: number;
  cpuTimes(): CpuTimes;
  freeBytes(): number;
}

/** Returns the number of cores that this process may use, within the quota of its cgroup. */
export function usableCores(): number {
  const [quota, period] = (tryReadFile('/sys/fs/cgroup/cpu.max') ?? '').split(' ').map(Number);
  const quotaCores = Math.ceil(quota! / period!);
  return Math.min(availableParallelism(), quotaCores > 0 ? quotaCores : Infinity);
}

export function thisMachine(): Machine {
  return {
    cores: usableCores(),
    cpuTimes: () => {
      const times = cpus().map((cpu) => cpu.times);
      const totalMs = sum(times.flatMap((time) => Object.values(time)));
      const ownMs = loop.eventLoopUtilization().active;
      return { idleMs: sum(times.map(({ idle }) => idle)), totalMs, ownMs };
    },
    // Only Linux counts the page cache as free memory.
    freeBytes: () => (process.platform === 'linux' ? freemem() : Infinity),
  };
}
