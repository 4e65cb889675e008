/**
 * Runs generated cases side by side, shrinks each new failure, and goes on.
 *
 * Invariant: case number n has the same plan for a seed on any machine, except for steps that are
 * left out because of a defect that was found before.
 */
import { join } from 'node:path';

import fc from 'fast-check';
import type { Controls } from '../../../models/controls';
import { sum } from '../../../src/basics/lists';
import type { Random } from '../../random';
import { SAMPLE_MS } from '../../schedule/admission';
import { pause } from '../../wait';
import type { FeatureName } from '../draw/features';
import type { Plan } from '../format/plan';
import { writePlan } from '../format/planFile';
import { featuresOfStep } from '../format/traits';
import type { Failure } from '../run/failure';
import type { Ground, RunOptions } from '../run/ground';
import type { CaseResult } from '../run/runCase';
import { avoiding, describeUnconfirmed, explains } from './defects';
import type { Counterexample, Defect, Sighting, Unconfirmed } from './defects';
import type { Entry, Memory } from './memory';
import type { Replayed } from './replay';
import { shrinkPlan, type ShrinkLimits } from '../shrink/shrinkPlan';

export interface SearchOptions extends ShrinkLimits {
  readonly ground: Ground;
  /** The defects that are known from the start. Their plans run before any case. Default none. */
  readonly memory?: Memory;
  readonly plans: fc.Arbitrary<Plan>;
  readonly random: Random;
  /** How many cases must reach a verdict. */
  readonly cases: number;
  /** Whether there is time for more cases than that. Default: there is none. */
  readonly hasTime?: () => boolean;
  /** Whether another case may start beside the running ones. Default: they run one at a time. */
  readonly hasRoom?: (runningCount: number) => boolean;
  /** If set, the search ignores all other failures, and ends at the first of these. */
  readonly isSought?: (failure: Failure) => boolean;
  /** How many members the shrinking of one failure may start in all. Default 300. */
  readonly shrinkMembersMax?: number;
  /** Where the plans and logs of defects are kept. */
  readonly directory: string;
  readonly signal: AbortSignal;
  readonly onProgress?: () => void;
  readonly onDefect?: (defect: Defect) => void;
  /** Makes the control runs of a defect, once it is recorded. Default: there are none. */
  readonly measure?: (defect: Defect) => Promise<Controls>;
}

const SHRINK_MEMBERS_MAX = 300;
/** Attempts that wait for elections or timeouts overlap, or one failure would take many minutes. */
const SLOW_LOOKAHEAD = 2;
/** A failure that a busy machine can cause must recur this often. */
const REPEATS_MIN = 2;
/** While a plan is shrunk, a wait fails sooner. The result is confirmed with the whole time. */
const SHRINK_PATIENCE_MS = 6_000;
/** A failure is given up as a rare race if it does not recur in this many runs. */
const FIRST_TRIES = 5;
/** A shrunk plan is replayed this often, and more often if it does not always fail. */
const replayCounts = { usual: 3, race: 10, expensive: 2 };
const noReplays = { runs: 0, failures: 0 };
/** One case in this many keeps the steps of known defects, which may hide other ones. */
const UNFILTERED_EVERY = 8;
/** The search gives up once this many cases, and half of all, have had no verdict. */
const DOUBTS_MAX = 12;

/** A failure that looks like a known defect is shrunk all the same at these sightings of it. */
const recheckedSightings = [2, 6, 18, 54, 162];
const racyFeatures: readonly FeatureName[] = ['concurrency', 'contention', 'cancellation', 'load'];

/** Where a failure comes from. Only a plan that the user gave has a `planFile` already. */
interface Source extends Pick<Defect, 'caseNumber' | 'earlier'> {
  readonly planFile?: string;
  /** Whether its shrinking came to an end. Default false. */
  readonly isShrunk?: boolean;
}

export class Search {
  readonly defects: Defect[] = [];
  /** The cases that ended without a verdict. */
  readonly doubts: { readonly reason: string; readonly lines: readonly string[] }[] = [];
  readonly totals = { cases: 0, answered: 0, compared: 0, denied: 0, attempts: 0 };
  /** The features of each case that reached a verdict. */
  readonly coverage: ReadonlySet<FeatureName>[] = [];
  /** How many cases showed each defect. */
  readonly sightings = new Map<Defect, number>();
  private readonly unsettled: Unconfirmed[] = [];
  readonly controls = new Map<Defect, Controls>();
  private readonly startMs = performance.now();
  /** The failures that are being shrunk. */
  private readonly suspects = new Set<Counterexample>();
  private startedCount = 0;
  private fileCount = 0;

  constructor(private readonly options: SearchOptions) {}

  /** The new defects, and then the stored ones that this build still has. */
  get allDefects(): readonly Defect[] {
    return [...this.defects, ...(this.options.memory?.defects ?? [])];
  }

  /** The failures that were neither confirmed nor ruled out. They prevent a pass. */
  get unconfirmed(): readonly Unconfirmed[] {
    const symptoms = this.allDefects.map(({ failure }) => failure.symptom);
    return this.unsettled.filter(({ failure }) => !symptoms.includes(failure.symptom));
  }

  /** Searches until the work is done. After an abort, the results so far remain. */
  async run(): Promise<void> {
    const { hasRoom, signal, memory } = this.options;
    const stored = [...(memory?.entries ?? [])];
    const running = new Set<Promise<unknown>>();
    let error: Error | undefined;
    for (;;) {
      const isWanted = error === undefined && (stored.length > 0 || this.needsCase);
      if (isWanted && (running.size === 0 || hasRoom?.(running.size))) {
        const entry = stored.shift();
        const work: Promise<unknown> = (
          entry ? this.runStored(entry) : this.runCase(++this.startedCount)
        )
          .then(() => this.measureNew())
          .catch((cause: Error) => (error ??= cause))
          .finally(() => running.delete(work));
        running.add(work);
      } else if (running.size === 0) break;
      else await Promise.race([...running, ...(hasRoom ? [pause(SAMPLE_MS)] : [])]);
    }
    if (error !== undefined && !signal.aborted) throw error;
  }

  /** Runs one plan as often as a shrunk one is replayed, and records its failure. */
  async replay(plan: Plan, planFile: string): Promise<void> {
    const { ground, memory, signal } = this.options;
    const source = { caseNumber: 1, planFile };
    const run = () => ground.run(plan, { isKnown: () => false });
    for (let count = 0; count < replayCounts.race && this.allDefects.length === 0; count++) {
      const result = await run();
      this.count(result);
      const { failure } = result;
      if (failure === undefined) continue;
      const found = { ...result, failure, plan };
      // Only a shrunk plan can be compared with a stored defect that has the same symptom.
      if (memory?.resembles(failure)) await this.examine(found, 1);
      else
        await this.confirm(found, source).catch(async (error: unknown) => {
          if (signal.aborted) await this.record(found, noReplays, source);
          throw error;
        });
    }
    await this.measureNew();
  }

  private async measureNew(): Promise<void> {
    const { measure } = this.options;
    for (const defect of this.allDefects) {
      if (measure === undefined || this.controls.has(defect)) continue;
      // Another case may end meanwhile, and must not measure the same defect.
      this.controls.set(defect, {});
      this.controls.set(defect, await measure(defect));
    }
  }

  private get needsCase(): boolean {
    const { cases, hasTime, signal, isSought } = this.options;
    const isHopeless =
      this.doubts.length >= Math.max(Math.min(DOUBTS_MAX, cases), this.totals.cases);
    if (signal.aborted || isHopeless || (isSought && this.defects.length > 0)) return false;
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
    const { plans, random, ground, memory } = this.options;
    const seed = random.stream(String(number)).integer(2 ** 31);
    const drawn = fc.sample(plans, { seed, numRuns: 1 })[0]!;
    const avoided = [...this.defects, ...(memory?.patterns ?? [])];
    const plan = number % UNFILTERED_EVERY === 0 ? drawn : avoiding(avoided, drawn);
    // The case goes on after a failure that looks like a stored defect, and that is checked later.
    const sightings = new Map<string, Sighting>();
    const isKnown: RunOptions['isKnown'] = (failure, used) => {
      if (sightings.has(failure.symptom) || this.isKnown(failure, used)) return true;
      if (memory?.resembles(failure) !== true) return false;
      sightings.set(failure.symptom, { failure, used: new Set(used) });
      return true;
    };
    const result = await ground.run(plan, { isKnown });
    const { failure, used, stepCount, lines, phase } = result;
    this.count(result);
    const ran = { plan: { ...plan, steps: plan.steps.slice(0, stepCount) }, lines, phase };
    if (failure !== undefined && !isKnown(failure, used))
      await this.examine({ ...result, ...ran, failure }, number);
    for (const sighting of sightings.values())
      await this.examine(
        { ...(sighting.failure === failure && result), ...ran, ...sighting },
        number,
      );
  }

  /** Shrinks a failure, unless the run knew its defect from the start. */
  private async examine(found: Counterexample, caseNumber: number): Promise<void> {
    const { memory } = this.options;
    if (await memory?.explains(found)) return;
    if (!memory?.isAcceptedCrash(found.failure)) return this.investigate(found, caseNumber);
    await this.record(found, noReplays, { caseNumber, earlier: { names: [] } });
  }

  private count({ doubt, counts, used, lines }: CaseResult): void {
    this.totals.answered += counts.answered;
    this.totals.compared += counts.compared;
    this.totals.denied += counts.denied;
    if (doubt !== undefined) this.doubts.push({ reason: doubt, lines });
    else {
      this.totals.cases += 1;
      this.coverage.push(used);
    }
    this.options.onProgress?.();
  }

  /** Whether a failure needs no further work. If so, it counts as a sighting of its defect. */
  private isKnown(failure: Failure, used: ReadonlySet<FeatureName>): boolean {
    const isSuspected = [...this.suspects].some((one) => one.failure.symptom === failure.symptom);
    if (this.options.isSought?.(failure) === false) return true;
    const defect = this.defectOf({ failure, used });
    if (defect === undefined) return isSuspected;
    // A symptom other than a panic may have a second cause, and a rare race may recur this time.
    const isRechecked =
      (failure.crash === undefined || defect.replays.failures === 0) &&
      this.options.hasTime?.() === true &&
      recheckedSightings.includes(this.sightings.get(defect)!);
    if (isRechecked && !isSuspected) return false;
    this.countSighting(defect);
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
      (this.options.isSought?.(failure) === false ||
        this.options.memory?.resembles(failure) === true ||
        this.defects.some((one) => one.failure.symptom === failure.symptom));
    this.totals.attempts += 1;
    this.options.onProgress?.();
    const result = await this.options.ground.run(plan, { ...options, isKnown });
    const { failure, stepCount, doubt = failure?.kind.failureTitle } = result;
    if (failure?.symptom !== symptom) return doubt === undefined ? {} : { doubt };
    const ran = { ...plan, steps: plan.steps.slice(0, stepCount) };
    return { found: { ...result, failure, plan: ran } };
  }

  /** Shrinks and replays a failure. If the run is stopped meanwhile, it is recorded as it is. */
  private async investigate(first: Counterexample, caseNumber: number): Promise<void> {
    const { signal, hasRoom } = this.options;
    const { symptom, isTimeout } = first.failure;
    const lastPhase = first.phase;
    const recurred: Counterexample[] = [];
    let passCount = 0;
    let budget = this.options.shrinkMembersMax ?? SHRINK_MEMBERS_MAX;
    /** Returns the plan up to its failure, and the number of the run that had it. */
    const failingRun = async (plan: Plan, tries: number, patience = {}) => {
      for (let run = 1; run <= tries && budget > 0; run++) {
        budget -= plan.cluster.members;
        const { found, doubt } = await this.recurrence(plan, symptom, { lastPhase, ...patience });
        if (found !== undefined) {
          recurred.push(found);
          return { plan: found.plan, run };
        }
        if (doubt === undefined) passCount += 1;
      }
      return undefined;
    };
    this.countSighting(this.defectOf(first));
    this.suspects.add(first);
    try {
      const again = await failingRun(first.plan, FIRST_TRIES);
      if (again === undefined)
        return await this.record(first, { runs: passCount, failures: 0 }, { caseNumber });
      const attempt = async (plan: Plan): Promise<Plan | undefined> => {
        const isRacy = plan.steps.flatMap(featuresOfStep).some((one) => racyFeatures.includes(one));
        const tries = again.run > 1 ? 3 : isRacy && plan.steps.length <= 4 ? 2 : 1;
        return (await failingRun(plan, tries, { patienceMs: SHRINK_PATIENCE_MS }))?.plan;
      };
      const lookaheadOf = ({ cluster }: Plan): number =>
        hasRoom && (isTimeout || cluster.members > 1) ? SLOW_LOOKAHEAD : 0;
      const shrunk = await shrinkPlan(again.plan, attempt, this.options, lookaheadOf);
      await this.confirm(
        recurred.find(({ plan }) => plan === shrunk)!,
        { caseNumber, isShrunk: budget > 0 },
      );
    } catch (error) {
      const [best = first] = recurred
        .toReversed()
        .sort((a, b) => a.plan.steps.length - b.plan.steps.length);
      const needsRepeat = best.failure.needsRepeat === true && recurred.length < REPEATS_MIN;
      const found = { ...best, failure: { ...best.failure, needsRepeat } };
      if (signal.aborted) await this.record(found, noReplays, { caseNumber });
      throw error;
    } finally {
      this.suspects.delete(first);
    }
  }

  /** Replays a plan with all checks and the whole time limits, and records how often it fails. */
  private async confirm(found: Counterexample, source: Source): Promise<void> {
    const { plan, failure } = found;
    if (this.defectOf(found)?.replays.failures) return;
    const number = ++this.fileCount;
    const logDirectory = join(this.options.directory, `plan-${number}-logs`);
    const replays = { runs: 0, failures: 0 };
    const usual = failure.isTimeout ? replayCounts.expensive : replayCounts.usual;
    let latest = found;
    for (let tries = 0; tries < replayCounts.race; tries++) {
      const again = await this.recurrence(plan, failure.symptom, { logDirectory });
      replays.runs += Number(again.doubt === undefined);
      replays.failures += Number(again.found !== undefined);
      latest = again.found ?? latest;
      if (replays.runs === usual && replays.failures === usual) break;
    }
    await this.record({ ...latest, plan }, replays, source, number);
  }

  private defectOf(sighting: Sighting): Defect | undefined {
    return this.defects.find((one) => explains(one, sighting));
  }

  /** Whether the search has the defect already, with a plan that is at least as good. */
  private isRecorded(found: Sighting, { failures }: Defect['replays']): boolean {
    const known = this.defectOf(found);
    return known !== undefined && (known.replays.failures > 0 || failures === 0);
  }

  private countSighting(defect: Defect | undefined): void {
    if (defect !== undefined) this.sightings.set(defect, this.sightings.get(defect)! + 1);
  }

  private async record(
    found: Counterexample,
    replays: Defect['replays'],
    { planFile: savedFile, isShrunk = false, ...source }: Source,
    number = ++this.fileCount,
  ): Promise<void> {
    const { directory, memory } = this.options;
    const { failure } = found;
    const planFile = savedFile ?? join(directory, `plan-${number}.json`);
    if (failure.needsRepeat && replays.failures < REPEATS_MIN) {
      // Only a retry that ran to its end without the failure is evidence against it.
      const hasPassed = replays.runs > replays.failures;
      const reason = `a failure did not recur: ${failure.actual}; expected: ${failure.expected}`;
      this.totals.cases -= 1;
      this.doubts.push({
        reason: hasPassed ? reason : describeUnconfirmed({ failure, planFile }),
        lines: found.lines,
      });
      if (hasPassed) return;
      this.unsettled.push({ failure, planFile });
      return savedFile === undefined ? writePlan(planFile, found.plan) : undefined;
    }
    if (this.isRecorded(found, replays)) return;
    const seconds = (performance.now() - this.startMs) / 1_000;
    const isMinimal = isShrunk && replays.runs > 0 && replays.failures === replays.runs;
    const shrunk = { ...found, ...source, replays, isMinimal, seconds, planFile };
    if (savedFile === undefined) await writePlan(planFile, found.plan);
    const defect = memory ? await memory.withoutVariant(shrunk) : shrunk;
    if (defect !== undefined) this.add(defect);
  }

  private add(defect: Defect): void {
    const { failure } = defect;
    // Another case may have shown the same defect while this one was compared with stored plans.
    if (this.isRecorded(defect, defect.replays)) return;
    // A defect that needs fewer features replaces the special cases of itself.
    const special = this.defects.filter(
      (one) => one.failure.symptom === failure.symptom && explains(defect, one),
    );
    for (const one of special) this.defects.splice(this.defects.indexOf(one), 1);
    this.defects.push(defect);
    this.sightings.set(defect, 1 + sum(special.map((one) => this.sightings.get(one)!)));
    if (defect.earlier === undefined) this.options.onDefect?.(defect);
  }
}
