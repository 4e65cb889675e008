/**
 * Decides when one more test may start. Most tests wait for elections and timeouts, so a fixed
 * number at a time would either leave the CPUs idle or overload them.
 */
import { MIB } from '../../../src/base/helpers/sizes';
import type { CpuTimes, Machine } from '../machine';

/** How often the CPU use is sampled. A fixed test needs about this long to show its load. */
export const SAMPLE_MS = 200;
/** This many fixed tests per core run however busy the machine is, so that a run still ends. */
const PER_CORE_MIN = 2;
/** The upper limit protects a container, whose CPUs look idle when its quota is used up. */
const PER_CORE_MAX = 7;
/** Beyond this many clusters, the disk becomes the bottleneck. */
const RUNNING_MAX = 32;
/** Idle time below this many cores is noise from scheduling. */
const IDLE_CORES_MIN = 0.15;
const FREE_BYTES_MIN = 512 * MIB;
/** A generated test shows its load only after its first election, and needs more of the CPUs. */
const GENERATED_SAMPLE_MS = 3_000;
const GENERATED_IDLE_CORES_MIN = 0.3;
const GENERATED_MIN = 2;
/** Clients and proxies share this process. Beyond this load, they delay each other's requests. */
const OWN_SHARE_MAX = 0.6;

/** A generated case waits for most of its time, and for all of it while a timeout is shrunk. */
const casesPerCore = { overloaded: 1, min: 4, max: 8 };
/** One process makes all runs of the triage, so more cores guarantee no more than this many. */
const GUARANTEED_CASES_MAX = 12;
/** A case sends one request at a time, so a busy client delays it but takes no work from it. */
const CASES_OWN_SHARE_MAX = 0.85;

export interface RunningCounts {
  readonly all: number;
  readonly generated: number;
}

interface Load {
  readonly idleCores: number;
  /** The share of the time in which the event loop of this process had work. */
  readonly ownShare: number;
}

/** Measures the load since its last reading. */
class LoadMeter {
  private sample: CpuTimes;
  private sampledMs = performance.now();

  constructor(
    private readonly machine: Machine,
    private readonly periodMs: number,
  ) {
    this.sample = machine.cpuTimes();
  }

  /** Returns the load once after each period. */
  read(): Load | undefined {
    const tookMs = performance.now() - this.sampledMs;
    if (tookMs < this.periodMs) return undefined;
    const before = this.sample;
    this.restart();
    const { idleMs, totalMs, ownMs } = this.sample;
    const idleShare = (idleMs - before.idleMs) / (totalMs - before.totalMs);
    return { idleCores: idleShare * this.machine.cores, ownShare: (ownMs - before.ownMs) / tookMs };
  }

  /** Returns the idle cores after each period; 0 if this process itself is saturated. */
  freeCores(ownShareMax = OWN_SHARE_MAX): number | undefined {
    const load = this.read();
    return load && (load.ownShare > ownShareMax ? 0 : load.idleCores);
  }

  restart(): void {
    this.sample = this.machine.cpuTimes();
    this.sampledMs = performance.now();
  }
}

export class Admission {
  private readonly recent: LoadMeter;
  private readonly sustained: LoadMeter;
  private readonly lag: LoadMeter;
  private load: Load = { idleCores: 0, ownShare: 0 };
  /** How many more fixed tests the last sample has room for. */
  private credits = 0;

  constructor(private readonly machine: Machine) {
    this.recent = new LoadMeter(machine, SAMPLE_MS);
    this.sustained = new LoadMeter(machine, GENERATED_SAMPLE_MS);
    this.lag = new LoadMeter(machine, GENERATED_SAMPLE_MS);
  }

  get hasMemory(): boolean {
    return this.machine.freeBytes() >= FREE_BYTES_MIN;
  }

  /**
   * Whether this process has more work than it can do. Its requests then time out, while its
   * watchers and proxies cost as much as ever, so more of its tests at once would get less done.
   */
  get isLagging(): boolean {
    this.load = this.lag.read() ?? this.load;
    return this.load.ownShare > CASES_OWN_SHARE_MAX;
  }

  /** Whether it lags while no core is idle, so that a test in a worker would slow it down too. */
  get isOverloaded(): boolean {
    return this.isLagging && this.load.idleCores < GENERATED_IDLE_CORES_MIN;
  }

  /** Returns whether a case of `explore` may start beside this many others. */
  admitsCase(runningCount: number): boolean {
    const { cores } = this.machine;
    if (runningCount >= Math.min(RUNNING_MAX, casesPerCore.max * cores)) return false;
    if (!this.hasMemory) return false;
    const guaranteed = casesPerCore[this.isOverloaded ? 'overloaded' : 'min'] * cores;
    if (runningCount < Math.min(GUARANTEED_CASES_MAX, guaranteed)) return true;
    return (this.recent.freeCores(CASES_OWN_SHARE_MAX) ?? 0) >= IDLE_CORES_MIN;
  }

  /**
   * Returns whether a fixed test may start ahead of a generated test that has to wait. It has a
   * worker process, so it can use idle cores even while this process is saturated.
   */
  admitsBackfill({ all, generated }: RunningCounts): boolean {
    const { cores } = this.machine;
    if (all - generated >= cores || all >= RUNNING_MAX) return false;
    if (!this.hasMemory) return false;
    return (this.recent.freeCores(Infinity) ?? 0) >= IDLE_CORES_MIN;
  }

  /** Returns whether a test may start beside the running ones. The caller must then start it. */
  admits(isGenerated: boolean, running: RunningCounts): boolean {
    const { cores } = this.machine;
    if (running.all >= Math.min(RUNNING_MAX, PER_CORE_MAX * cores)) return false;
    if (running.all > 0 && !this.hasMemory) return false;
    if (isGenerated) {
      const isAdmitted =
        running.generated < GENERATED_MIN ||
        (this.sustained.freeCores() ?? 0) >= GENERATED_IDLE_CORES_MIN;
      if (isAdmitted) this.sustained.restart();
      return isAdmitted;
    }
    const idleCores = this.recent.freeCores();
    if (idleCores !== undefined)
      this.credits = idleCores >= IDLE_CORES_MIN ? Math.ceil(idleCores) : 0;
    // Beside generated tests, a fixed test gets only the CPU time that they leave idle.
    const isGuaranteed = running.generated === 0 && running.all < PER_CORE_MIN * cores;
    if (!isGuaranteed && this.credits <= 0) return false;
    this.credits -= 1;
    return true;
  }
}
