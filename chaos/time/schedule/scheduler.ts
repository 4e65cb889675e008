/**
 * The scheduler of `verify` and `chaos`: one queue of jobs, and an optional deadline.
 *
 * A job does a fixed amount of work, however long that takes on this machine. The scheduler decides
 * only when it starts: generated tests first, and then fixed tests on the CPU time that is left.
 * A breadth-first run instead begins with a first slice of every part, and keeps one job of each
 * part running, unless an optional one would starve the rest. It shrinks after that first round.
 *
 * Invariant: only a deadline changes the work. It leaves out fixed tests that do not fit, stops the
 * jobs that are still running, and gives spare time to jobs that can use it.
 */
import { setMaxListeners } from 'node:events';

import { inconclusive, skipped, type CheckResult } from '../../../reports';
import { sum } from '../../../src/base/helpers/lists';
import { OutOfTime } from '../errors';
import { thisMachine, type Machine } from '../machine';
import { reserveSecondsOf, shares } from '../budget';
import { pause } from '../wait';
import { Admission, SAMPLE_MS, type RunningCounts } from './admission';
import { jobKinds, type Budget, type Job, type Slot, type Turn } from './job';
import { elapsedSecondsOf, Pace, type RunningJob } from './pace';
import { Status } from './status';

export interface SchedulerOptions {
  /** The time from now until the run must have ended. Default: no deadline. */
  readonly deadlineSeconds?: number | undefined;
  /** How much of that time later work has claimed so far. Default: none. */
  readonly claimedSeconds?: (() => number) | undefined;
  /** How much longer the jobs that are not optional may go on. Default: no longer. */
  readonly overtimeSeconds?: (() => number) | undefined;
  /** Makes the run breadth first, with the first slices of these parts in this order. */
  readonly parts?: readonly string[] | undefined;
  /** The time in which all failures are shrunk, without a deadline. Default: the worst get more. */
  readonly shrinkSeconds?: number | undefined;
  /** Whether jobs run one at a time, as they must on a cluster that they share. Default false. */
  readonly isSerial?: boolean;
  readonly signal?: AbortSignal | undefined;
  /** Called several times a second, with the time and a line for each part. */
  readonly onProgress?: ((text: string, parts: readonly string[]) => void) | undefined;
  readonly onPartEnd?: (part: string, elapsedSeconds: number) => void;
  readonly machine?: Machine;
}

/** How many jobs a core runs at a time, on average. */
const JOBS_PER_CORE = 3;
const LANES_PER_CORE = 2;
/** A job that has run this long has had its first slice, however little the store let it do. */
const SLICE_SECONDS = 30;
/** How long a breadth-first run without a deadline shrinks each worst failure, and all others. */
const usualShrinkSeconds = { worst: 60, others: 30 };

export class Scheduler {
  private queue: Job[] = [];
  private readonly running = new Map<Job, RunningJob>();
  private readonly budgetEndsMs = new Map<Budget, number>();
  private readonly stopping = new AbortController();
  private readonly signal: AbortSignal;
  private readonly machine: Machine;
  private readonly startMs = performance.now();
  private readonly pace = new Pace(this.running);
  /** Ends a job that keeps other parts from their first slices, or is optional and late. */
  private readonly yielding = new Map<Job, AbortController>();
  private shrinkEndMs: number | undefined;
  private readonly status = new Status(this.running);
  /** Aborts when a job ends, so that the next one starts at once. */
  private jobEnd = new AbortController();
  private error: Error | undefined;

  constructor(private readonly options: SchedulerOptions = {}) {
    const { signal, machine = thisMachine() } = options;
    this.signal = AbortSignal.any([this.stopping.signal, ...(signal ? [signal] : [])]);
    this.machine = machine;
  }

  private get endMs(): number {
    const { deadlineSeconds: seconds = Infinity, claimedSeconds } = this.options;
    return this.startMs + (seconds - reserveSecondsOf(seconds) - (claimedSeconds?.() ?? 0)) * 1_000;
  }

  /** The time until jobs are stopped; infinite without a deadline. */
  get secondsLeft(): number {
    return (this.endMs - performance.now()) / 1_000;
  }

  /** Why a job that has not run was left out. */
  get leftOutReason(): string {
    if (this.options.signal?.aborted) return 'the run was interrupted';
    const factor = Math.round(this.pace.factor);
    const cause = factor > 1 ? `, as tests took ${factor} times as long as usual` : '';
    return new OutOfTime().message + cause;
  }

  /** Returns the result of a job that has not run. Only an interrupt excuses its missing work. */
  leftOutResult(check: Pick<CheckResult, 'id' | 'title'>, what: string): CheckResult {
    const reason = this.leftOutReason;
    const result = this.options.signal?.aborted
      ? skipped(check, reason)
      : inconclusive(check, {}, reason);
    return { ...result, notRun: [{ what, reason }] };
  }

  /** Queues jobs behind the others of their kind and priority. A running job may call this. */
  add(...jobs: readonly Job[]): void {
    const { parts } = this.options;
    const rankOf = ({ kind, part = '', isFirstSlice }: Job): number =>
      parts && isFirstSlice ? parts.indexOf(part) - parts.length : jobKinds.indexOf(kind);
    this.queue = [...this.queue, ...jobs].sort(
      (a, b) => rankOf(a) - rankOf(b) || (b.priority ?? 0) - (a.priority ?? 0),
    );
  }

  /** Removes queued jobs, because running them has become pointless. */
  drop(isPointless: (job: Job) => boolean): void {
    this.queue = this.queue.filter((job) => !isPointless(job));
  }

  /** Runs the jobs. If one throws, the others are stopped and awaited before the error goes on. */
  async run(): Promise<void> {
    const admission = new Admission(this.machine);
    for (;;) {
      if (this.secondsLeft <= 0) this.stopLateJobs();
      this.drop((job) => this.signal.aborted || (job.isOptional === true && !this.fits(job)));
      this.makeRoomForSlices();
      const first = this.next(this.queue);
      if (first === undefined && this.running.size === 0) break;
      const job = first && this.admitted(first, admission);
      if (job === undefined) await this.untilChange();
      else this.start(job);
    }
    if (this.error !== undefined) throw this.error;
  }

  private stopLateJobs(): void {
    if (-this.secondsLeft >= (this.options.overtimeSeconds?.() ?? 0))
      this.stopping.abort(new OutOfTime());
    for (const [job, yielding] of this.yielding)
      if (job.isOptional) yielding.abort(new OutOfTime());
  }

  /** Returns the first job if it may start, or else a fixed test that can fill the wait. */
  private admitted(first: Job, admission: Admission): Job | undefined {
    // The basic jobs are short, and all others wait for them.
    if (first.isBasic && admission.hasMemory) return first;
    const starved =
      this.options.parts && this.next(this.queue.filter((job) => this.isStarved(job, admission)));
    if (starved && (this.running.size === 0 || admission.hasMemory)) return starved;
    if (admission.admits(isGenerated(first), this.runningCounts)) return first;
    // Under a time limit, the order of the jobs decides which of them get their work done.
    if (!isGenerated(first) || this.endMs < Infinity) return undefined;
    const filler = this.next(this.queue.filter(({ kind, budget }) => kind === 'fixed' && !budget));
    return filler && admission.admitsBackfill(this.runningCounts) ? filler : undefined;
  }

  /** Whether a job's part has nothing running, or too little to finish before the deadline. */
  private isStarved(waiting: Job, admission: Admission): boolean {
    const { part, kind, isOptional, isFirstSlice = false } = waiting;
    if (part === undefined || kind === 'repeat') return false;
    const running = [...this.running.keys()].filter((job) => job.part === part);
    // A pass needs the generated tests, so an optional one must not take their CPU time.
    const isOwed = (job: Job): boolean =>
      isGenerated(job) && (this.running.get(job)?.doneShare ?? 0) < 1;
    const mustYield = isOptional && [...this.running.keys(), ...this.queue].some(isOwed);
    if (running.length === 0) return isFirstSlice || !mustYield || !admission.isOverloaded;
    if (mustYield || this.isFirstRound || (isGenerated(waiting) && admission.isLagging))
      return false;
    if (this.pace.secondsLeftOf(waiting) > this.secondsLeft) return false;
    const queued = this.queue.filter((job) => job.part === part && job.kind === kind);
    const seconds = sum([...running, ...queued].map((job) => this.pace.secondsLeftOf(job)));
    const lanes = seconds / (shares.part * this.secondsLeft);
    return running.length < Math.min(lanes, LANES_PER_CORE * this.machine.cores);
  }

  /** If jobs run one at a time, each is stopped when the time left is owed to the other parts. */
  private makeRoomForSlices(): void {
    const { parts, isSerial } = this.options;
    if (!parts || !isSerial) return;
    const shareSeconds = (this.endMs - this.startMs) / 1_000 / parts.length;
    const owedSeconds = ({ seconds, weight = 1 }: Job): number =>
      Math.min(seconds * weight, shareSeconds);
    const waiting = this.queue.filter(({ isFirstSlice }) => isFirstSlice);
    if (this.secondsLeft > sum(waiting.map(owedSeconds))) return;
    for (const [job, state] of this.running)
      if (elapsedSecondsOf(state) >= owedSeconds(job))
        this.yielding.get(job)!.abort(new OutOfTime());
  }

  /** Whether some part still lacks its first slice. Shrinking gets half of a deadline at least. */
  private get isFirstRound(): boolean {
    const isInSlice = ([{ isFirstSlice }, state]: [Job, RunningJob]): boolean =>
      isFirstSlice === true && !state.hasDoneSlice && elapsedSecondsOf(state) < SLICE_SECONDS;
    const isWaiting = !this.options.isSerial && this.queue.some(({ isFirstSlice }) => isFirstSlice);
    return this.isEarly && (isWaiting || [...this.running].some(isInSlice));
  }

  private get isEarly(): boolean {
    return performance.now() < this.startMs + shares.firstRound * (this.endMs - this.startMs);
  }

  private turnOf(state: RunningJob): Turn {
    return {
      mayShrink: (hasDoneSlice) => {
        state.hasDoneSlice ||= hasDoneSlice;
        return !this.isFirstRound;
      },
      shrinkMsLeft: (isAmongWorst) => {
        const { shrinkSeconds: limit } = this.options;
        this.shrinkEndMs ??= performance.now() + (limit ?? usualShrinkSeconds.others) * 1_000;
        if (this.endMs < Infinity) return this.endMs - performance.now();
        if (isAmongWorst && limit === undefined) return usualShrinkSeconds.worst * 1_000;
        return this.shrinkEndMs - performance.now();
      },
      msLeft: () => this.endMs - performance.now(),
      isContested: () =>
        this.queue.some((job) => job.kind !== 'repeat' && !this.isAlone(job)) ||
        (this.isFirstRound && this.running.size > 1),
    };
  }

  private async untilChange(): Promise<void> {
    this.reportProgress();
    this.jobEnd = new AbortController();
    await pause(SAMPLE_MS, this.jobEnd.signal);
  }

  private isAlone(job: Job): boolean {
    // A first slice must not use up the time that the other parts need for theirs.
    const mayBeAlone = !job.isFirstSlice || this.isEarly;
    return (job.isAlone === true && mayBeAlone) || this.options.isSerial === true;
  }

  private get runningCounts(): RunningCounts {
    const jobs = [...this.running.keys()];
    // In a breadth-first run, an elastic job leaves the CPUs to the others by itself.
    const counts = (job: Job): boolean =>
      isGenerated(job) && !(this.options.parts && job.isElastic);
    return { all: jobs.length, generated: jobs.filter(counts).length };
  }

  private get awaitsBasics(): boolean {
    const { deadlineSeconds = Infinity } = this.options;
    if (this.elapsedSeconds > Math.min(SLICE_SECONDS, shares.basics * deadlineSeconds))
      return false;
    return [...this.queue, ...this.running.keys()].some(({ isBasic }) => isBasic);
  }

  /** Returns the first job that could start. One that must be alone lets the others go ahead. */
  private next(jobs: readonly Job[]): Job | undefined {
    if ([...this.running.keys()].some((job) => this.isAlone(job))) return undefined;
    const { awaitsBasics } = this;
    return jobs.find((job) => {
      const { after, kind, isBasic } = job;
      if (awaitsBasics && !isBasic) return false;
      if (after && (this.queue.includes(after) || this.running.has(after))) return false;
      if (this.isAlone(job) && this.running.size > 0) return false;
      return kind !== 'repeat' || this.fits(job, this.secondsFor(this.queue));
    });
  }

  /** Whether a job would end in time, even if `reservedSeconds` of other work came after it. */
  private fits({ seconds, budget, followUpSeconds = 0 }: Job, reservedSeconds = 0): boolean {
    const nowMs = performance.now();
    const budgetEndMs = budget && (this.budgetEndsMs.get(budget) ?? nowMs + budget.seconds * 1_000);
    const leftMs = Math.min(this.endMs - followUpSeconds * 1_000, budgetEndMs ?? Infinity) - nowMs;
    return (seconds + reservedSeconds) * 1_000 <= leftMs;
  }

  private start(job: Job): void {
    const { budget } = job;
    const startMs = performance.now();
    this.drop((other) => other === job);
    if (budget && !this.budgetEndsMs.has(budget))
      this.budgetEndsMs.set(budget, startMs + budget.seconds * 1_000);
    const state: RunningJob = { startMs, status: job.name };
    const yielding = new AbortController();
    const signal = AbortSignal.any([this.signal, yielding.signal]);
    // Every waiting request adds listeners to this signal.
    setMaxListeners(0, signal);
    const slot: Slot = {
      signal,
      secondsLeft: () => this.shareLeft(job, elapsedSecondsOf(state)),
      deadlineMs: this.startMs + (this.options.deadlineSeconds ?? Infinity) * 1_000,
      report: (status, doneShare = state.doneShare) => Object.assign(state, { status, doneShare }),
      turn: this.options.parts && this.turnOf(state),
    };
    this.yielding.set(job, yielding);
    this.running.set(job, state);
    void Promise.resolve()
      .then(() => job.run(slot))
      .catch((error: Error) => {
        this.error ??= error;
        this.stopping.abort(error);
      })
      .finally(() => this.end(job, (performance.now() - startMs) / 1_000));
  }

  private end(job: Job, seconds: number): void {
    this.running.delete(job);
    this.jobEnd.abort();
    this.yielding.delete(job);
    this.pace.onEnd(job, seconds);
    const part = this.status.onEnd(job, this.queue);
    if (part !== undefined && !this.signal.aborted)
      this.options.onPartEnd?.(part, this.elapsedSeconds);
  }

  /** An elastic job shares the time that the other jobs leave with those that still wait. */
  private shareLeft({ weight = 1 }: Job, elapsedSeconds: number): number {
    if (this.endMs === Infinity) return 0;
    const waiting = sum(this.queue.map((job) => (job.isElastic ? (job.weight ?? 1) : 0)));
    const reserved = this.secondsFor(this.queue.filter(({ isElastic }) => !isElastic));
    const share = ((elapsedSeconds + this.secondsLeft - reserved) * weight) / (weight + waiting);
    return Math.max(0, share - elapsedSeconds);
  }

  /** Estimates how long these jobs take at the pace observed so far. Repeats need not run. */
  private secondsFor(jobs: readonly Job[]): number {
    const required = jobs.filter(({ kind }) => kind !== 'repeat');
    const secondsOf = (job: Job): number => this.pace.secondsLeftOf(job);
    const alone = sum(required.filter((job) => this.isAlone(job)).map(secondsOf));
    const shared = required.filter((job) => !this.isAlone(job)).map(secondsOf);
    return alone + Math.max(sum(shared) / (JOBS_PER_CORE * this.machine.cores), ...shared);
  }

  private reportProgress(): void {
    const { status, queue } = this;
    const jobs = [...this.running.keys(), ...queue];
    const elastic = jobs.filter(({ isElastic }) => isElastic && this.endMs < Infinity);
    const elasticLeft = Math.max(0, ...elastic.map((job) => this.pace.elasticSecondsLeftOf(job)));
    const fillsTime = elastic.length > 0 && elasticLeft >= this.secondsLeft;
    const left = Math.min(this.secondsLeft, Math.max(elasticLeft, this.secondsFor(jobs)));
    const time = status.describeTime(this.elapsedSeconds, left, fillsTime);
    const work = this.signal.aborted ? 'stopping' : status.describeWork(queue);
    this.options.onProgress?.(`${time}, ${work}`, status.describeParts(queue));
  }

  private get elapsedSeconds(): number {
    return (performance.now() - this.startMs) / 1_000;
  }
}

function isGenerated({ kind }: Job): boolean {
  return kind === 'generated';
}
