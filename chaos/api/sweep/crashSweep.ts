/** A crash sweep over the work of a user's test, within a budget. */
import { rmSync } from 'node:fs';

import { callFaults, type CallFault } from '../../cluster/faults/fileCallTrap';
import { warn } from '../vacuityCheck';
import type { TestState } from '../testState';
import { VisitQueue } from './visitQueue';
import { Failures } from './failures';
import type { SweepOptions, SweepResult } from './options';
import { readProgress, writeProgress } from './progressFile';
import { describeProgress, missWarnings, powerWarnings } from './report';
import { plainRestart, visitNamed, type Visit } from './visit';
import { VisitRunner } from './visitRunner';

/** The rest of the test's time is for shrinking, and for the test's own end. */
const TIME_SHARE = 0.7;
/** The longest wait for one moment, as a share of the budget and at most. */
const patience = { share: 0.1, msMax: 10_000 };

export class CrashSweep {
  private readonly faults: readonly CallFault[];
  private readonly only: readonly Visit[] | undefined;
  private readonly queue: VisitQueue;
  private readonly runner: VisitRunner;
  private readonly failures: Failures;
  private readonly endMs: number;
  private readonly patienceMs: number;
  private visited = 0;

  constructor(
    private readonly state: TestState,
    work: () => unknown,
    private readonly options: SweepOptions,
  ) {
    const { disk: model = 'journal', rounds = 1, exclude = [], activity } = options;
    this.only = options.only?.map((name) => visitNamed(name)!);
    const faults = (this.faults = this.only?.map(({ fault }) => fault) ??
      options.faults ?? [options.disk ? 'power' : 'kill']);
    const { limitMs = TIME_SHARE * (state.endMs - performance.now()) } = options;
    if (Math.min(limitMs, rounds, options.visitsMax ?? Infinity) === Infinity)
      throw new TypeError('sweepCrashPoints: endless "rounds" need "limitMs" or "visitsMax" here');
    this.endMs = performance.now() + limitMs;
    this.patienceMs = Math.min(patience.share * limitMs, patience.msMax);
    const { random } = state.stage;
    const settings = { faults, model, rounds, exclude, isStart: activity !== undefined, random };
    const queue = (this.queue = new VisitQueue(settings, readProgress(options.resume)));
    this.runner = new VisitRunner(state, {
      work,
      sweep: options,
      model,
      hasPower: faults.includes('power'),
      isExcluded: (file) => queue.isExcluded(file),
      see: (pendingCall, isArmed) => queue.see(pendingCall, isArmed),
    });
    this.failures = new Failures(state, this.runner);
  }

  async run(): Promise<SweepResult> {
    const { state, options, failures } = this;
    const { stage } = state;
    stage.require(this.faults.flatMap((fault) => callFaults[fault]));
    if (options.activity === 'first-start') stage.require(['firstStart']);
    if (options.aim === 'leader' || options.aim === 'follower') stage.require(['leader']);
    let result: SweepResult;
    try {
      await failures.attempt(() => this.runner.checkMembers());
      await (this.only ? this.repeat(this.only) : this.search());
      result = this.result();
      await failures.shrinkAll();
    } finally {
      rmSync(this.runner.crashDirectory, { recursive: true, force: true });
    }
    if (failures.all.length > 0) throw failures.conclude(describeProgress(result));
    if (result.visited === 0) throw new Error(`the sweep injected no fault: ${this.obstacle()}`);
    if (result.remaining > 0) warn(result.warnings[0]!);
    return result;
  }

  /** Says what the sweep has found and done, for a test that is stopped in it. */
  describe(): string {
    const advice = 'Lower `limitMs` or `visitsMax`, and use `resume` to continue in another run.';
    return [...this.failures.describe(), `${describeProgress(this.result())} ${advice}`].join(
      '\n\n',
    );
  }

  private get hasBudget(): boolean {
    const { visitsMax = Infinity } = this.options;
    // A pass needs one fault, however slow the machine is.
    return this.visited < visitsMax && (performance.now() < this.endMs || this.visited === 0);
  }

  /** Returns whether the sweep goes on after this part. */
  private async attempt(part: () => Promise<unknown>): Promise<boolean> {
    const { failures } = this;
    const failure = await failures.attempt(part).catch((error: unknown) => {
      // What goes wrong after a new start must not hide the failures so far.
      if (failures.all.length === 0) throw error;
      return null;
    });
    if (failure === null) return false;
    if (failure === undefined) return true;
    const isEnough = failures.all.push(failure) >= (this.options.failuresMax ?? 1);
    return !isEnough && this.hasBudget && failures.startAfresh();
  }

  private async search(): Promise<void> {
    const { queue, runner, options, failures } = this;
    /** The visits that have failed count as made, but a later run must make them again. */
    const failed = new Set<string>();
    const save = (): void =>
      writeProgress(options.resume, new Map([...queue.passes].filter(([k]) => !failed.has(k))));
    let goesOn = true;
    let last: string | undefined;
    for (let quietSinceMs = performance.now(); goesOn && !queue.isDone && this.hasBudget;) {
      let key: string | undefined;
      const failureCount = failures.all.length;
      goesOn = await this.attempt(() =>
        runner.run((pendingCall) => {
          const choice = queue.choose(pendingCall);
          if (choice) [key, last, this.visited] = [choice.key, choice.key, this.visited + 1];
          return choice?.visit;
        }),
      );
      if (failures.all.length > failureCount) failed.add(last!);
      const isOutOfPatience = performance.now() > quietSinceMs + this.patienceMs;
      queue.endRun(key, isOutOfPatience);
      if (key !== undefined || isOutOfPatience) quietSinceMs = performance.now();
      if (key !== undefined || !goesOn) save();
    }
    // The last fault may have left damage that only another start reveals.
    if (goesOn && runner.injections.some(({ visit }) => visit.fault !== 'hold'))
      await this.attempt(() => runner.make(plainRestart));
    if (failures.all.length > 0) {
      failed.add(last!);
      save();
      return;
    }
    if (!queue.isDone) return;
    writeProgress(options.resume);
    // The earlier runs have made every visit, so this one begins again.
    if (this.visited === 0 && queue.restart()) await this.search();
  }

  private async repeat(visits: readonly Visit[]): Promise<void> {
    const { runner, options, failures } = this;
    let isComplete = false;
    const makeAll = async (): Promise<void> => {
      const { length } = runner.injections;
      try {
        if (await runner.makeAll(visits, this.patienceMs)) isComplete = true;
      } finally {
        this.visited += runner.injections.length - length;
      }
    };
    for (let round = 0; round < (options.rounds ?? 1) && performance.now() < this.endMs; round++)
      if (!(await this.attempt(makeAll))) return;
    if (!isComplete && failures.all.length === 0)
      throw new Error('the sweep could not inject all faults of "only": a moment did not come');
  }

  private obstacle(): string {
    const { cluster, names } = this.state.stage;
    const gates = names.map((name) => cluster.gateOf?.(name));
    const [blindReason] = gates.flatMap((one) => one?.blindReason ?? one?.log?.blindReason ?? []);
    return blindReason ?? 'the work did not change any file repeatably';
  }

  private result(): SweepResult {
    const { queue, visited, faults, options, state } = this;
    const { cluster, names } = state.stage;
    const points = [...queue.points].sort();
    const { remaining, missed } = this.only ? { remaining: 0, missed: [] } : queue;
    const result = { points, visited, remaining, missed, warnings: [] };
    const logs = names.flatMap((name) => cluster.gateOf?.(name)?.log ?? []);
    const mappedFiles = [...new Set(logs.flatMap((log) => log.mappedFiles))];
    const hasPower = faults.includes('power');
    const warnings = [
      remaining > 0 && `${describeProgress(result)} Raise its budget, or continue with \`resume\`.`,
      ...missWarnings(missed),
      ...(hasPower && logs.length > 0
        ? powerWarnings(points, mappedFiles, options.disk ?? 'journal')
        : []),
      hasPower &&
        names.length > 1 &&
        options.aim !== 'all' &&
        "the other members can restore what one has lost; try { aim: 'all' }",
      state.clientsToCheck.length === 0 &&
        !(options.check ?? options.activity) &&
        'no data was checked after the faults; start clients before the sweep, or pass `check`',
    ];
    return { ...result, warnings: warnings.filter((text) => text !== false) };
  }
}
