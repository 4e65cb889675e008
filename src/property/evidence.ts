/**
 * Collects coverage across all runs of a property.
 *
 * Invariant: a property passes only with evidence. An operation that never succeeded, a fault that
 * never fired or a state that was never reached fails the property and is reported by name. For
 * each fault, some run must have read a write from before it.
 */

import { Dependence, type Model } from '../../models';
import { sum, firstResult } from '../base/helpers/lists';
import { counted } from '../base/helpers/words';
import type { History, Operation } from '../history';
import { raftMarks } from './raftInvariants';
import type { Warnings } from './storeEnvironment';
import type { OperationResponse } from './vocabulary';

/** Outcome counts for one kind of operation. */
export interface Answers {
  /** Number of calls that succeeded. */
  readonly ok: number;
  /** Number of calls that definitely had no effect, such as a failed compare-and-swap. */
  readonly refused: number;
  /** Number of calls that threw or timed out, and so may or may not have taken effect. */
  readonly unknown: number;
  readonly latestError?: string;
}

/** Coverage across all runs of a property, as passed to the `report` option. */
export interface Reached {
  readonly runs: number;
  /** Outcome counts by operation name. */
  readonly operations: Readonly<Record<string, Answers>>;
  /** Number of times each fault fired. */
  readonly faults: Readonly<Record<string, number>>;
  /** Number of runs that reached each named state, from `sometimes` or the store's `mark()`. */
  readonly marks: Readonly<Record<string, number>>;
}

type OutcomeCounts = { -readonly [Key in keyof Answers]: Answers[Key] };

interface FaultCounts {
  fired: number;
  failed: number;
  latestError: string;
}

export interface ExpectedEvidence {
  readonly operations: readonly string[];
  /** Faults that the test enabled explicitly. */
  readonly faults: readonly string[];
  readonly marks: readonly string[];
  /** Whether the test has checks of its own, so that it proves something without reads. */
  readonly hasInvariants: boolean;
  /** Whether coverage is reported. If so, `sometimes` states are counted in every run. */
  readonly isReported: boolean;
}

/** After this many attempts without success, faults cannot explain all of the failures. */
const ATTEMPTS_MAX = 10;
/** If this share of all outcomes is unknown, the store is also tested without faults. */
const SUSPECT_UNKNOWN_SHARE = 1 / 3;
/** Number of operations without faults that give a reliable share of unknown outcomes. */
const CALM_OPERATIONS_WANTED = 200;
const READ_ADVICE =
  'Add a read of the written keys to "operations", use fewer keys, or raise numRuns';

export class RunEvidence {
  runs = 0;
  /** Whether a run has failed, so that all further runs shrink or replay it. */
  isClosed = false;
  readonly warnings: Warnings = {};
  /** Outcomes in the runs that had no fault and no delay. */
  private readonly calm = { total: 0, unknown: 0, latestError: '' };
  /** True once a timed-out operation was found not to be waiting for a file or a socket. */
  isRealIoRuledOut = false;
  private readonly outcomes: ReadonlyMap<string, OutcomeCounts>;
  private readonly faultCounts = new Map<string, FaultCounts>();
  /** For each named state, the number of runs that reached it and the last such run. */
  private readonly marks = new Map<string, { runs: number; latest: number }>();
  private readonly firedInRun = new Set<string>();
  /** The faults after which some run has read an earlier write. */
  private readonly survivedFaults = new Set<string>();
  private hasWrite = false;
  private hasReadOfWrite = false;

  constructor(private readonly expected: ExpectedEvidence) {
    const zeroCounts = (): OutcomeCounts => ({ ok: 0, refused: 0, unknown: 0 });
    this.outcomes = new Map(expected.operations.map((f) => [f, zeroCounts()]));
    for (const fault of expected.faults) this.faultCountsOf(fault);
  }

  /** Stops counting after a failure, because the runs made while shrinking add no coverage. */
  close(): void {
    this.isClosed = true;
  }

  beginRun(): void {
    this.firedInRun.clear();
  }

  recordRun(): void {
    if (!this.isClosed) this.runs++;
  }

  recordResponse(f: string, { outcome, error }: OperationResponse): void {
    // Skip operations that occur only in hand-written plans; they have no counters.
    const counts = this.outcomes.get(f);
    if (counts === undefined || this.isClosed) return;
    if (outcome === 'ok') counts.ok++;
    else if (outcome === 'fail') counts.refused++;
    else counts.unknown++;
    if (error !== undefined) counts.latestError = error;
  }

  /** Returns the coverage since the last call, for `add` on another thread. */
  takeReached(): Reached {
    const reached = structuredClone(this.reached);
    for (const counts of this.outcomes.values()) {
      Object.assign(counts, { ok: 0, refused: 0, unknown: 0 });
      // An error of an earlier run would make the summary depend on which thread ran that.
      delete counts.latestError;
    }
    this.faultCounts.clear();
    this.marks.clear();
    return reached;
  }

  /** Counts the coverage of a run on another thread as that of the current run. */
  add({ operations, faults, marks }: Reached): void {
    for (const [f, { ok, refused, unknown, latestError }] of Object.entries(operations)) {
      const counts = this.outcomes.get(f)!;
      counts.ok += ok;
      counts.refused += refused;
      counts.unknown += unknown;
      if (latestError !== undefined) counts.latestError = latestError;
    }
    for (const [fault, times] of Object.entries(faults))
      for (let i = 0; i < times; i++) this.fired(fault);
    for (const [name, runs] of Object.entries(marks)) if (runs > 0) this.recordMark(name);
  }

  /** Notes which writes the latest run has read. Its history must be legal. */
  recordHistory<State>({ operations, faults }: Omit<History, 'meta'>, model: Model<State>): void {
    const { firedInRun, survivedFaults, expected } = this;
    const open = expected.faults.filter(
      (name) => firedInRun.has(name) && !survivedFaults.has(name),
    );
    if (expected.hasInvariants || (this.hasReadOfWrite && open.length === 0)) return;
    const dependence = new Dependence(operations, model);
    const { writes } = dependence;
    this.hasWrite ||= writes.length > 0;
    this.hasReadOfWrite ||= writes.some((write) => dependence.isWriteRead({ time: write.return }));
    for (const { fault, phase, time } of faults) {
      if (phase === 'injected' && open.includes(fault) && dependence.isWriteRead({ time }))
        survivedFaults.add(fault);
    }
  }

  recordCalmRun(operations: readonly Operation[]): void {
    for (const { outcome, error } of operations) {
      this.calm.total++;
      if (outcome !== 'info') continue;
      this.calm.unknown++;
      this.calm.latestError = error ?? this.calm.latestError;
    }
  }

  /** Whether many outcomes are unknown, and too few runs show whether the faults are the reason. */
  get needsCalmRuns(): boolean {
    const counts = [...this.outcomes.values()];
    const unknown = sum(counts.map((count) => count.unknown));
    const total = unknown + sum(counts.map(({ ok, refused }) => ok + refused));
    const isSuspect = unknown > total * SUSPECT_UNKNOWN_SHARE;
    return isSuspect && this.calm.total < CALM_OPERATIONS_WANTED && !this.operationCoverageError;
  }

  fired(fault: string): void {
    this.firedInRun.add(fault);
    if (!this.isClosed) this.faultCountsOf(fault).fired++;
  }

  /** Records that a user-defined fault, such as a failover, threw an error. */
  recordFaultError(fault: string, error: string): void {
    const faultCounts = this.faultCountsOf(fault);
    faultCounts.failed++;
    faultCounts.latestError = error;
  }

  recordMark(name: string): void {
    const mark = this.marks.get(name) ?? { runs: 0, latest: -1 };
    if (mark.latest === this.runs || this.isClosed) return;
    this.marks.set(name, { runs: mark.runs + 1, latest: this.runs });
  }

  /** Whether runs still need to check for the named state. */
  shouldCheckState(name: string): boolean {
    return this.expected.isReported || !this.marks.has(name);
  }

  /** Names of the operations that were attempted often enough and never succeeded. */
  get neverSucceeded(): readonly string[] {
    return [...this.outcomes]
      .filter(([, { ok, refused, unknown }]) => ok === 0 && refused + unknown >= ATTEMPTS_MAX)
      .map(([f]) => f);
  }

  get hasSuccess(): boolean {
    return [...this.outcomes.values()].some(({ ok }) => ok > 0);
  }

  get reached(): Reached {
    const marks = [...this.expected.marks, ...this.marks.keys()];
    return {
      runs: this.runs,
      operations: Object.fromEntries(this.outcomes),
      faults: Object.fromEntries([...this.faultCounts].map(([name, { fired }]) => [name, fired])),
      marks: Object.fromEntries(marks.map((name) => [name, this.marks.get(name)?.runs ?? 0])),
    };
  }

  /** Describes what the runs failed to cover; undefined if they covered enough. */
  get missingEvidence(): string | undefined {
    const responseError = this.operationCoverageError ?? this.unknownOutcomesError;
    return responseError ?? this.faultCoverageError ?? this.stateCoverageError;
  }

  /** Describes what generated plans must cover, and what a few of them may miss by chance. */
  get shortfall(): string | undefined {
    const runs = counted(this.runs, 'run');
    const [f] = [...this.outcomes].find(([, { ok }]) => ok === 0) ?? [];
    if (f !== undefined) return `"${f}" never succeeded in ${runs}`;
    const idle = [...this.faultCounts].find(
      ([name, { fired, failed }]) => fired <= failed && this.expected.faults.includes(name),
    );
    if (idle !== undefined) return `the fault "${idle[0]}" never fired in ${runs}`;
    if (!this.hasWrite || this.hasReadOfWrite) return undefined;
    return `no write was read in ${runs}. ${READ_ADVICE}`;
  }

  /** Describes a fault that may have gone untested. Correct tests miss one by chance, too. */
  get untestedFault(): string | undefined {
    const unread = this.expected.faults.find((name) => !this.survivedFaults.has(name));
    if (!this.hasWrite || unread === undefined) return undefined;
    const runs = counted(this.runs, 'run');
    const problem = `no write from before the fault "${unread}" was read after it`;
    return `${problem} in ${runs}. ${READ_ADVICE}`;
  }

  private get unknownOutcomesError(): string | undefined {
    const { total, unknown, latestError } = this.calm;
    if (total < ATTEMPTS_MAX || 2 * unknown <= total) return undefined;
    const share = `${Math.round((100 * unknown) / total)}% of operations (${unknown} of ${total})`;
    return (
      `${share} got no response even without faults, so the histories prove little; last error: ` +
      `${latestError}. Raise timeoutMs if the store is slow, or throw Refused for a request ` +
      'that had no effect'
    );
  }

  private get operationCoverageError(): string | undefined {
    const runs = Math.max(1, this.runs);
    const suffix = (error?: string) => (error === undefined ? '' : `; last error: ${error}`);
    if (!this.hasSuccess) {
      const error = firstResult(this.outcomes.values(), ({ latestError }) => latestError);
      return `the store completed no operation in ${counted(runs, 'run')}${suffix(error)}`;
    }
    const [f] = this.neverSucceeded;
    if (f === undefined) return undefined;
    const { refused, unknown, latestError: error } = this.outcomes.get(f)!;
    return `"${f}" never succeeded in ${counted(refused + unknown, 'attempt')}${suffix(error)}`;
  }

  private get faultCoverageError(): string | undefined {
    for (const name of this.expected.faults) {
      const { fired = 0, failed = 0, latestError = '' } = this.faultCounts.get(name) ?? {};
      if (failed >= ATTEMPTS_MAX && failed === fired) {
        const times = `${failed} of ${counted(fired, 'time')}`;
        return `the fault "${name}" failed ${times}; last error: ${latestError}`;
      }
    }
    return undefined;
  }

  private get stateCoverageError(): string | undefined {
    const unreached = this.expected.marks.filter((name) => !this.marks.has(name));
    if (unreached.length === 0) return undefined;
    const names = unreached.map((name) => `"${name}"`).join(', ');
    const advice = unreached.some((name) => raftMarks.includes(name))
      ? 'Check the leader and the commit index in "stateOf", or in the reports of a Go node'
      : 'Increase numRuns or sizes, or check that the state is reachable';
    return `never reached in ${counted(this.runs, 'run')}: ${names}. ${advice}`;
  }

  private faultCountsOf(fault: string): FaultCounts {
    const faultCounts = this.faultCounts.get(fault) ?? { fired: 0, failed: 0, latestError: '' };
    this.faultCounts.set(fault, faultCounts);
    return faultCounts;
  }
}

/** Formats the coverage for the terminal. */
export function formatCoverage({ runs, operations, faults, marks }: Reached): string {
  const lines = [`Coverage of ${counted(runs, 'run')}:`];
  for (const [f, { ok, refused, unknown }] of Object.entries(operations)) {
    lines.push(`  ${f}: ${ok} ok, ${refused} refused, ${unknown} unknown`);
  }
  for (const [name, fired] of Object.entries(faults)) lines.push(`  fault ${name}: ${fired}`);
  for (const [name, times] of Object.entries(marks))
    lines.push(`  "${name}": in ${counted(times, 'run')}`);
  return lines.join('\n');
}
