/** Options and result of a chaos run. */
import type { FaultKind, NamedHistory, CheckResult, Series, TargetReport } from '../../reports';
import type { Fault } from '../cluster/faults/fault';
import type { Cluster } from '../cluster/targets/target';
import { HEAL_LIMIT_MS } from '../time/service';
import type { Workload } from './workloads';

export interface ChaosProgress {
  readonly phase: 'starting' | 'working' | 'healing' | 'reading back' | 'judging';
  /** Seconds since the clients started, or 0 before that. */
  readonly seconds: number;
  /** Operations that got a response so far. */
  readonly operations: number;
  /** What the nemesis is doing now, e.g. `kill leader (m2)`. */
  readonly fault?: string;
}

export interface ChaosOptions {
  readonly target: Cluster;
  readonly workload: Workload;
  /** Faults to inject. Unsupported faults are reported as skipped. */
  readonly faults: readonly Fault[];
  /** How long clients work under faults, at least. Default: until the work below is done. */
  readonly seconds?: number | undefined;
  /**
   * How many operations must get a response. If this is set, the run also goes on until it has
   * injected each kind of fault. Without `seconds`, the operations are spread over the faults.
   */
  readonly operations?: number | undefined;
  /**
   * With fewer responses than this, no check passes. A run without `operations` goes on until it
   * has them. Default: `operations`, or no minimum.
   */
  readonly operationsMin?: number | undefined;
  /** Returns for how many more seconds a run with `operations` may go on. Default 0. */
  readonly spareSeconds?: (() => number) | undefined;
  readonly seed: string;
  /** Directory for `history.jsonl`. It is created if missing. */
  readonly directory: string;
  /** Name of the history in reports. Default: the workload's name. */
  readonly name?: string;
  /** Number of concurrent clients. Default 10. */
  readonly clients?: number;
  /** Number of additional watch clients. Default 3. */
  readonly watchers?: number;
  /** Mean pause of a client between two operations. Default 10 ms. */
  readonly pauseMs?: number;
  /** Time after which the outcome of a request is recorded as unknown. Default 1,000 ms. */
  readonly timeoutMs?: number;
  /** How long the cluster may take to recover after a fault. Default 30,000 ms. */
  readonly healLimitMs?: number;
  /** Time limit of the linearizability checker. Default 60,000 ms. */
  readonly checkLimitMs?: number;
  /** When the run must have ended, on the clock of `performance`. It shortens that limit. */
  readonly deadlineMs?: number;
  /** Mean time between faults. `holdMs` is the mean duration of a fault; see `planNemesis`. */
  readonly quietMs?: number;
  readonly holdMs?: number;
  /** Ends the run early but cleanly: heals, stops, checks and reports the results so far. */
  readonly signal?: AbortSignal;
  /** Receives messages to print immediately, such as `m1 crashed (exit code 2): ...`. */
  readonly onNotice?: (text: string) => void;
  /** Receives the run's progress, at most a few times a second. */
  readonly onProgress?: (progress: ChaosProgress) => void;
}

export interface ChaosResult {
  readonly name: string;
  readonly seed: string;
  readonly startedAt: string;
  /** Duration from the start of the cluster to the end of the checks. */
  readonly seconds: number;
  readonly target: TargetReport;
  readonly properties: readonly CheckResult[];
  readonly faults: readonly FaultKind[];
  readonly series: readonly Series[];
  readonly history: NamedHistory;
  readonly notes: readonly string[];
}

/** A workload's checks pass only if at least this many operations got a response. */
export const OPERATIONS_MIN = 2_000;

/** Defaults shared by the workload and the checks. */
export const chaosDefaults = {
  clients: 10,
  watchers: 3,
  pauseMs: 10,
  timeoutMs: 1_000,
  healLimitMs: HEAL_LIMIT_MS,
  checkLimitMs: 60_000,
} as const;
