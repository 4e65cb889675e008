/**
 * The loop of every search. It runs the plans that its caller chooses, shrinks each new failure,
 * and goes on.
 */
import fc from 'fast-check';
import type { Controls } from '../../../models/controls';
import type { Random } from '../../random';
import { SAMPLE_MS } from '../../schedule/admission';
import type { Turn } from '../../schedule/job';
import { pause } from '../../wait';
import type { FeatureName } from '../draw/features';
import { hasFault, type Plan } from '../format/plan';
import { isOfEnvelope, isSelfExplaining } from '../format/symptoms';
import { planAsRun, type CaseResult } from '../run/caseResult';

import type { Failure } from '../run/failure';
import type { Ground, RunOptions } from '../run/ground';
import type { ShrinkLimits } from '../shrink/shrinkPlan';
import { Backlog, type Waiting } from './backlog';
import { Coverage } from './coverage';
import {
  avoiding,
  withoutPlansOf,
  type Counterexample,
  type Defect,
  type Flaw,
  type Sighting,
} from './defects';
import { Investigation, replayCounts, type Budget } from './investigation';
import type { Entry } from './memory';
import { Register, type RegisterOptions, type Source } from './register';
import type { Replayed } from './replay';

/** One case to run. */
export interface Choice {
  readonly plan: Plan;
  /** Gets the result, before any failure in it is investigated. */
  readonly onResult?: (result: CaseResult) => void;
}

/** Chooses the case with this number, from 1. It may steer clear of the `known` defects. */
export type Choose = (number: number, known: readonly Defect[]) => Choice;

export interface SearchOptions extends ShrinkLimits, RegisterOptions {
  readonly ground: Pick<Ground, 'run'>;
  readonly choose: Choose;
  /** How many cases must reach a verdict, or a function that says whether one more is needed. */
  readonly cases: number | (() => boolean);
  /** Whether there is time for more cases than that. Default: there is none. */
  readonly hasTime?: () => boolean;
  /** Whether another case may start beside the running ones. Default: they run one at a time. */
  readonly hasRoom?: (runningCount: number) => boolean;
  /** If set, the search ignores all other failures, and ends at the first of these. */
  readonly isSought?: (failure: Failure) => boolean;
  /** What one failure may cost. Default: 300 members and four minutes. */
  readonly budget?: (failure: Failure) => Partial<Budget>;
  /** Whether plans share clusters where they can. Replays never do. Default false. */
  readonly mayReuse?: boolean;
  /** Makes the search breadth first. Default: each failure is shrunk at once. */
  readonly turn?: Turn | undefined;
  readonly signal: AbortSignal;
  readonly onProgress?: () => void;
  /** Makes the control runs of a defect, once it is recorded. Default: there are none. */
  readonly measure?: (defect: Defect) => Promise<Controls>;
}

const usualBudget: Budget = { members: 300, ms: 240_000 };
const noReplays = { runs: 0, failures: 0 };
/** One case in this many keeps the steps of known defects, which may hide other ones. */
const UNFILTERED_EVERY = 8;
/** One case in this many is derived from a stored plan. */
const DERIVED_EVERY = 9;
/** The search gives up once this many cases, and half of all, have had no verdict. */
const DOUBTS_MAX = 12;
/** A failure that looks like a known defect is shrunk all the same at these sightings of it. */
const recheckedSightings = [2, 6, 18, 54, 162];

/**
 * Draws each case from its number and the seed, whatever the machine and the earlier cases. Most
 * cases also avoid the `flaws` that another test has found.
 */
export function drawing(
  plans: fc.Arbitrary<Plan>,
  random: Random,
  flaws: () => readonly Flaw[] = () => [],
  derived?: fc.Arbitrary<Plan>,
): Choose {
  return (number, known) => {
    const seed = random.stream(String(number)).integer(2 ** 31);
    const source = (number % DERIVED_EVERY === 0 && derived) || plans;
    const plan = fc.sample(source, { seed, numRuns: 1 })[0]!;
    if (number % UNFILTERED_EVERY === 0) return { plan };
    return { plan: avoiding(known, withoutPlansOf(flaws(), plan)) };
  };
}

export class Search {
  readonly register: Register;
  /** The cases that ended without a verdict. */
  readonly doubts: { readonly reason: string; readonly lines: readonly string[] }[] = [];
  readonly totals = { cases: 0, answered: 0, compared: 0, denied: 0, attempts: 0, faults: 0 };
  /** Counts only the cases that reached a verdict. */
  readonly coverage = new Coverage();
  readonly controls = new Map<Defect, Controls>();
  /** How many of the doubts are failures that had to recur, and did not. */
  unrepeatedCount = 0;
  /** The failures that are being shrunk. */
  private readonly suspects = new Set<Counterexample>();
  /** Crashes met while another failure was shrunk. They are kept, as they may never recur. */
  private readonly sideCrashes = new Map<string, Counterexample>();
  private readonly backlog: Backlog | undefined;
  private startedCount = 0;

  constructor(private readonly options: SearchOptions) {
    this.register = new Register(options);
    this.backlog = options.turn && new Backlog(options.turn);
  }

  get defects(): readonly Defect[] {
    return this.register.defects;
  }

  /** Searches until the work is done. After an abort, the results so far remain. */
  async run(): Promise<void> {
    const { backlog } = this;
    const { hasRoom, signal, memory } = this.options;
    const stored = [...(memory?.entries ?? [])];
    const running = new Set<Promise<unknown>>();
    // The control runs of a defect decide nothing about later cases, so those do not wait for them.
    let measuring: Promise<unknown> = Promise.resolve();
    let error: Error | undefined;
    const keepError = (cause: Error): void => void (error ??= cause);
    for (;;) {
      const mayStart = error === undefined && (running.size === 0 || hasRoom?.(running.size));
      const work = mayStart ? this.nextWork(stored) : undefined;
      const isWaiting = backlog?.isEmpty === false && error === undefined && !signal.aborted;
      if (work !== undefined) {
        const ended = work.catch(keepError).then(() => {
          running.delete(ended);
          measuring = measuring.then(() => this.measureNew()).catch(keepError);
        });
        running.add(ended);
      } else if (running.size === 0 && !isWaiting) break;
      else await Promise.race([...running, ...(hasRoom || isWaiting ? [pause(SAMPLE_MS)] : [])]);
    }
    for (const { found, caseNumber } of backlog?.takeAll() ?? [])
      await this.record(this.investigationOf(found).best, noReplays, { caseNumber });
    await measuring;
    if (error !== undefined && !signal.aborted) throw error;
  }

  private nextWork(stored: Entry[]): Promise<void> | undefined {
    const { backlog, needsCase, options } = this;
    if (stored.length > 0) return this.runStored(stored.shift()!);
    backlog?.onProgress(this.totals.cases + this.doubts.length, needsCase);
    const waiting = options.signal.aborted ? undefined : backlog?.take();
    if (waiting !== undefined) return this.resume(waiting);
    return needsCase && !backlog?.holdsCases ? this.runCase(++this.startedCount) : undefined;
  }

  /** Runs one plan as often as a shrunk one is replayed, and records its failure. */
  async replay(plan: Plan, planFile: string): Promise<void> {
    const { ground, memory, signal } = this.options;
    const source = { caseNumber: 1, planFile };
    for (
      let count = 0;
      count < replayCounts.race && this.register.allDefects.length === 0;
      count++
    ) {
      const result = await ground.run(plan, { isKnown: () => false });
      this.count(result);
      const { failure } = result;
      // A wrong header or code is not what the plan is about, unless its last step shows it.
      const isAside = result.phase !== 'steps' || result.stepCount < plan.steps.length;
      if (failure === undefined || (isAside && isOfEnvelope(failure.symptom))) continue;
      const found = { ...result, failure, plan };
      // Only a shrunk plan can be compared with a stored defect that has the same symptom.
      if (plan.isUnfinished || memory?.resembles(failure))
        await this.examine({ ...found, plan: planAsRun(plan, result) }, 1);
      else
        await this.confirm(this.investigationOf(found), found, source).catch(
          async (error: unknown) => {
            if (signal.aborted) await this.record(found, noReplays, source);
            throw error;
          },
        );
    }
    await this.measureNew();
  }

  private async measureNew(): Promise<void> {
    const { measure } = this.options;
    for (const defect of this.register.allDefects) {
      if (measure && !this.controls.has(defect) && this.backlog?.hasSpareTime !== false)
        this.controls.set(defect, await measure(defect));
    }
  }

  private get needsCase(): boolean {
    const { cases, hasTime, signal, isSought } = this.options;
    if (signal.aborted || (isSought && this.defects.length > 0)) return false;
    if (typeof cases === 'function') return cases();
    if (this.doubts.length >= Math.max(Math.min(DOUBTS_MAX, cases), this.totals.cases))
      return false;
    return this.startedCount - this.doubts.length < cases || hasTime?.() === true;
  }

  private async runStored(entry: Entry): Promise<void> {
    await this.options.memory!.replay(entry);
    this.options.onProgress?.();
    if (entry.defect === undefined || entry.shows.runs > 0) return;
    // The deadline of an earlier run has interrupted the shrinking of this plan.
    const { plan, failure, used, lines, phase } = entry.defect;
    await this.investigate({ plan, failure, used, lines, phase }, 0);
  }

  private async runCase(number: number): Promise<void> {
    const { choose, ground, memory, mayReuse = false } = this.options;
    const { plan, onResult } = choose(number, [...this.defects, ...(memory?.patterns ?? [])]);
    // The case goes on after a failure that looks like a stored defect, and that is checked later.
    const sightings = new Map<string, Sighting>();
    const isKnown: RunOptions['isKnown'] = (failure, used) => {
      if (sightings.has(failure.symptom) || this.isKnown(failure, used)) return true;
      if (memory?.resembles(failure) !== true) return false;
      sightings.set(failure.symptom, { failure, used: new Set(used) });
      return true;
    };
    const result = await ground.run(plan, { isKnown, mayReuse });
    const { failure, used, lines, phase } = result;
    onResult?.(result);
    this.count(result);
    const ran = { plan: planAsRun(plan, result), lines, phase };
    if (failure !== undefined && !isKnown(failure, used))
      await this.examine({ ...result, ...ran, failure }, number);
    for (const sighting of sightings.values())
      await this.examine(
        { ...(sighting.failure === failure && result), ...ran, ...sighting },
        number,
      );
  }

  /** Shrinks a failure of the backlog, unless one that was shrunk meanwhile explains it. */
  private async resume({ found, caseNumber, lookedLike }: Waiting): Promise<void> {
    const defect = this.register.defectOf(found);
    if (defect !== lookedLike && defect?.replays.failures) this.register.countSighting(defect);
    else await this.investigate(found, caseNumber);
  }

  /** Shrinks a failure, unless the run knew its defect from the start. */
  private async examine(found: Counterexample, caseNumber: number): Promise<void> {
    const { memory } = this.options;
    if (await memory?.explains(found)) return;
    if (memory?.isAcceptedCrash(found.failure))
      await this.record(found, noReplays, { caseNumber, earlier: { names: [] } });
    else if (this.backlog === undefined) await this.investigate(found, caseNumber);
    else if (!this.backlog.covers(found))
      this.backlog.add({ found, caseNumber, lookedLike: this.register.defectOf(found) });
  }

  private count({ doubt, counts, used, lines, steps = [], stepCount }: CaseResult): void {
    this.totals.faults += steps.slice(0, stepCount).filter(hasFault).length;
    this.totals.answered += counts.answered;
    this.totals.compared += counts.compared;
    this.totals.denied += counts.denied;
    if (doubt !== undefined) this.doubts.push({ reason: doubt, lines });
    else {
      this.totals.cases += 1;
      this.coverage.add(steps.slice(0, stepCount), used);
    }
    this.options.onProgress?.();
  }

  /** Whether a failure needs no further work. If so, it counts as a sighting of its defect. */
  private isKnown(failure: Failure, used: ReadonlySet<FeatureName>): boolean {
    const isSuspected =
      [...this.suspects].some((one) => one.failure.symptom === failure.symptom) ||
      this.backlog?.covers({ failure, used }) === true;
    if (this.options.isSought?.(failure) === false) return true;
    const defect = this.register.defectOf({ failure, used });
    if (defect === undefined) return isSuspected;
    // A symptom other than a panic may have a second cause, and a rare race may recur this time.
    const isRechecked =
      (failure.crash === undefined || defect.replays.failures === 0) &&
      this.options.hasTime?.() === true &&
      recheckedSightings.includes(this.register.sightings.get(defect)!);
    if (isRechecked && !isSuspected) return false;
    this.register.countSighting(defect);
    return true;
  }

  /** Runs a plan, and returns its failure if it has this symptom. Ignores other known ones. */
  private async recurrence(
    plan: Plan,
    symptom: string,
    options: Omit<RunOptions, 'isKnown'>,
  ): Promise<Replayed> {
    const isKnown: RunOptions['isKnown'] = (failure) =>
      failure.symptom !== symptom &&
      (isSelfExplaining(failure.symptom) ||
        this.options.isSought?.(failure) === false ||
        this.options.memory?.resembles(failure) === true ||
        this.defects.some((one) => one.failure.symptom === failure.symptom));
    this.totals.attempts += 1;
    this.options.onProgress?.();
    const result = await this.options.ground.run(plan, { ...options, isKnown });
    const { failure, isReused, doubt = failure?.kind.failureTitle } = result;
    const found = failure && { ...result, failure, plan: planAsRun(plan, result) };
    if (found?.failure.symptom === symptom) return { isReused, found };
    if (found?.failure.crash !== undefined) this.sideCrashes.set(found.failure.symptom, found);
    return { isReused, ...(doubt !== undefined && { doubt }) };
  }

  private investigationOf(first: Counterexample): Investigation {
    const { budget, hasRoom, mayReuse = false } = this.options;
    const usual = { ...usualBudget, ...budget?.(first.failure) };
    return new Investigation(first, {
      ...this.options,
      run: (plan, options) => this.recurrence(plan, first.failure.symptom, options),
      budget: { ...usual, ms: Math.min(usual.ms, this.backlog?.shrinkMs ?? Infinity) },
      hasLookahead: hasRoom !== undefined && first.failure.proven === undefined,
      mayReuse,
    });
  }

  /** Shrinks and replays a failure. If the run is stopped meanwhile, it is recorded as it is. */
  private async investigate(first: Counterexample, caseNumber: number): Promise<void> {
    const investigation = this.investigationOf(first);
    this.register.countSighting(this.register.defectOf(first));
    this.suspects.add(first);
    try {
      const shrunk = await investigation.shrink();
      if (shrunk !== undefined)
        await this.confirm(investigation, shrunk, { caseNumber, isShrunk: true });
      else {
        const replays = { runs: investigation.passCount, failures: 0 };
        await this.record(investigation.isCutShort ? investigation.best : first, replays, {
          caseNumber,
        });
      }
    } catch (error) {
      if (this.options.signal.aborted)
        await this.record(investigation.best, noReplays, { caseNumber });
      throw error;
    } finally {
      this.suspects.delete(first);
    }
    for (const [symptom, found] of this.sideCrashes) {
      this.sideCrashes.delete(symptom);
      if (!this.isKnown(found.failure, found.used)) await this.examine(found, caseNumber);
    }
  }

  private async confirm(
    investigation: Investigation,
    found: Counterexample,
    source: Source,
  ): Promise<void> {
    if (this.register.defectOf(found)?.replays.failures) return;
    const place = this.register.nextPlace();
    const { replays, ...latest } = await investigation.confirm(found, `${place}-logs`);
    await this.record(latest, replays, source, place);
  }

  /** A case whose failure does not count has no verdict after all. */
  private async record(...given: Parameters<Register['record']>): Promise<void> {
    const reason = await this.register.record(...given);
    if (reason === undefined) return;
    this.totals.cases -= 1;
    this.unrepeatedCount += 1;
    this.doubts.push({ reason, lines: given[0].lines });
  }
}
