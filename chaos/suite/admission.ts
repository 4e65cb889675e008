/**
 * Decides when one more test may start. Most tests wait for elections and timeouts, so a fixed
 * number at a time would either leave the CPUs idle or overload them.
 */
import { availableParallelism, cpus, freemem } from 'node:os';

import { sum } from '../../src/basics/lists';
import { MIB } from '../../src/basics/sizes';
import { tryReadFile } from '../targets/systemFiles';

export interface CpuTimes {
  readonly idleMs: number;
  readonly totalMs: number;
}

/** The readings that admission depends on. Tests supply their own. */
export interface Machine {
  readonly cores: number;
  nowMs(): number;
  cpuTimes(): CpuTimes;
  freeBytes(): number;
}

/** How often the CPU use is sampled. A test needs about this long to show its load. */
export const SAMPLE_MS = 200;
/** This many tests per core run however busy the machine is, so that a run still ends. */
const PER_CORE_MIN = 2;
/** The upper limit protects a container, whose CPUs look idle when its quota is used up. */
const PER_CORE_MAX = 7;
/** Beyond this many clusters, the disk becomes the bottleneck. */
const RUNNING_MAX = 32;
/** Idle time below this many cores is noise from scheduling. */
const IDLE_CORES_MIN = 0.15;
const FREE_BYTES_MIN = 512 * MIB;

/** Returns the number of cores that this process may use, within the quota of its cgroup. */
export function usableCores(): number {
  const [quota, period] = (tryReadFile('/sys/fs/cgroup/cpu.max') ?? '').split(' ').map(Number);
  const quotaCores = Math.ceil(quota! / period!);
  return Math.min(availableParallelism(), quotaCores > 0 ? quotaCores : Infinity);
}

function thisMachine(): Machine {
  return {
    cores: usableCores(),
    nowMs: () => performance.now(),
    cpuTimes: () => {
      const times = cpus().map((cpu) => cpu.times);
      const totalMs = sum(times.flatMap((time) => Object.values(time)));
      return { idleMs: sum(times.map(({ idle }) => idle)), totalMs };
    },
    // Only Linux counts the page cache as free memory.
    freeBytes: () => (process.platform === 'linux' ? freemem() : Infinity),
  };
}

export class Admission {
  private sample: CpuTimes;
  private sampledMs: number;
  /** How many more tests the last sample has room for. */
  private credits = 0;

  constructor(private readonly machine: Machine = thisMachine()) {
    this.sample = machine.cpuTimes();
    this.sampledMs = machine.nowMs();
  }

  /** Returns whether a test may start beside the running ones. The caller must then start it. */
  admits(runningCount: number): boolean {
    const { machine } = this;
    if (machine.nowMs() - this.sampledMs >= SAMPLE_MS) this.takeSample();
    if (runningCount >= Math.min(RUNNING_MAX, PER_CORE_MAX * machine.cores)) return false;
    if (runningCount > 0 && machine.freeBytes() < FREE_BYTES_MIN) return false;
    if (runningCount >= PER_CORE_MIN * machine.cores && this.credits <= 0) return false;
    this.credits -= 1;
    return true;
  }

  private takeSample(): void {
    const sample = this.machine.cpuTimes();
    const idleShare = (sample.idleMs - this.sample.idleMs) / (sample.totalMs - this.sample.totalMs);
    const idleCores = idleShare * this.machine.cores;
    this.credits = idleCores >= IDLE_CORES_MIN ? Math.ceil(idleCores) : 0;
    this.sample = sample;
    this.sampledMs = this.machine.nowMs();
  }
}
