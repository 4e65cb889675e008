/**
 * The loop of every search. It runs the plans that its caller chooses, and gives the triage its
 * turns to examine their failures.
 */
import fc from 'fast-check';
import type { Controls } from '../../../models/controls';
import type { Random } from '../../time/random';
import { SAMPLE_MS } from '../../time/schedule/admission';
import type { Turn } from '../../time/schedule/job';
import { pause } from '../../time/wait';
import { judgingFirst } from '../draw/traffic';
import { hasFault, type Plan } from '../format/plan';
import { isOfEnvelope } from '../format/symptoms';
import type { CaseResult } from '../execute/caseResult';
import type { Failure } from '../execute/failure';
import type { Counterexample, Defect } from '../triage/defects';
import { replayCounts, type Budget, type Result } from '../triage/investigation';
import type { StoredDefect } from '../triage/stored';
import type { Priority, TriageOptions } from '../triage/options';
import { Triage } from '../triage/triage';
import { avoiding } from './avoidance';
import { Coverage } from './coverage';
import { shares } from '../../time/budget';

/** One case to run. */
export interface Choice {
  readonly plan: Plan;
  /** Gets the result, before any failure in it is examined. */
  readonly onResult?: (result: CaseResult) => void;
}

/** Chooses the case with this number, from 1. It may steer clear of the `known` defects. */
export type Choose = (number: number, known: readonly Result[]) => Choice;

type OwnOptions = 'budgetOf' | 'isParallel' | 'onRun' | 'onDoubt';

export interface SearchOptions extends Omit<TriageOptions, OwnOptions> {
  readonly choose: Choose;
  /** How many cases must reach a verdict, or a function that says whether one more is needed. */
  readonly cases: number | (() => boolean);
  /** Whether another case may start beside the running ones. Default: they run one at a time. */
  readonly hasRoom?: (runningCount: number) => boolean;
  /** What one failure may cost. Default: 300 members and four minutes. */
  readonly budget?: (failure: Failure) => Partial<Budget>;
  /** Makes the search breadth first. Default: each failure is examined at once. */
  readonly turn?: Turn | undefined;
  /** Whether every stored plan runs before the cases. Default: only if a failure needs it. */
  readonly replaysStored?: boolean;
  readonly onProgress?: () => void;
  /** Makes the control runs of a defect, once it is recorded. Default: there are none. */
  readonly measure?: (
    defect: Defect,
    onOther: (found: Counterexample) => void,
  ) => Promise<Controls>;
}

const usualBudget: Budget = { members: 300, ms: 240_000 };
/** One case in this many keeps the steps of known defects, which may hide other ones. */
const UNFILTERED_EVERY = 8;
/** One case in this many is derived from a stored plan. */
const DERIVED_EVERY = 9;
/** One case in this many has traffic. The first such one is among the five of a quick run. */
const TRAFFIC_EVERY = 5;
const FIRST_WITH_TRAFFIC = 3;
/** The search gives up once this many cases, and half of all, have had no verdict. */
const DOUBTS_MAX = 12;
/** A breadth-first search has done its first slice after this many cases. */
const SLICE_CASES = 20;
/** So many cases that a pass still needs may run as if no examination took any room. */
const OWED_CASES_AT_ONCE = 2;
/** After a regression, one case at a time goes on while this many symptoms wait. */
const WAITING_MAX = 4;
/** About this many runs decide a failure. */
const USUAL_RUNS = 20;
/** However little time is left, a failure gets a few runs. */
const SHRINK_MS_MIN = 3_000;

/** The sources of some of the cases, in place of the usual one. */
interface OtherPlans {
  readonly derived?: fc.Arbitrary<Plan> | undefined;
  readonly traffic?: fc.Arbitrary<Plan> | undefined;
}

/**
 * Draws each case from its number and the seed, whatever the machine and the earlier cases. Most
 * cases also avoid the known defects, and what `withoutFlaws` removes.
 */
export function drawing(
  plans: fc.Arbitrary<Plan>,
  random: Random,
  withoutFlaws = (plan: Plan): Plan => plan,
  { derived, traffic }: OtherPlans = {},
): Choose {
  return (number, known) => {
    const seed = random.stream(String(number)).integer(2 ** 31);
    const isDerived = number % DERIVED_EVERY === 0;
    const hasTraffic = number % TRAFFIC_EVERY === FIRST_WITH_TRAFFIC;
    const source = (isDerived && derived) || (hasTraffic && traffic) || plans;
    const drawn = fc.sample(source, { seed, numRuns: 1 })[0]!;
    const plan = traffic ? judgingFirst(seed % 2 === 0 ? 'writes' : 'reads', drawn) : drawn;
    if (number % UNFILTERED_EVERY === 0) return { plan };
    return { plan: avoiding(known, withoutFlaws(plan)) };
  };
}

export class Search {
  readonly triage: Triage;
  /** The cases that ended without a verdict. */
  readonly doubts: { readonly reason: string; readonly lines: readonly string[] }[] = [];
  readonly totals = { cases: 0, answered: 0, compared: 0, denied: 0, attempts: 0, faults: 0 };
  /** Counts only the cases that reached a verdict. */
  readonly coverage = new Coverage();
  /** By the file of each defect's plan. */
  readonly controls = new Map<string, Controls>();
  /** The cases that have lost their verdict, because a failure in them did not recur. */
  readonly unrepeated = new Set<number>();
  private startedCount = 0;
  private runningCaseCount = 0;
  private hasDoneSlice = false;

  constructor(private readonly options: SearchOptions) {
    this.triage = new Triage({
      ...options,
      budgetOf: (...given) => this.budgetOf(...given),
      isParallel: options.hasRoom !== undefined,
      onRun: () => {
        this.totals.attempts += 1;
        options.onProgress?.();
      },
      onDoubt: (reason, { lines }, caseNumber) => {
        if (caseNumber === 0 || this.unrepeated.has(caseNumber)) return;
        this.unrepeated.add(caseNumber);
        this.totals.cases -= 1;
        this.doubts.push({ reason, lines });
      },
    });
  }

  /** The new defects, and then the stored ones that this search has met. */
  get defects(): readonly Defect[] {
    const { all } = this.triage.register;
    const isMet = ({ knownBy, caseNumber }: Defect): boolean =>
      knownBy !== 'plan' || caseNumber > 0;
    return this.options.replaysStored ? all : all.filter(isMet);
  }

  /** The stored defects whose plans run before the cases. A situation runs its own plan. */
  get replayed(): readonly StoredDefect[] {
    const all = this.options.replaysStored ? this.triage.stored : [];
    const isFinishing = this.options.earlier?.planUse === 'finished';
    return all.filter((one) => one.shows.situation === undefined || (isFinishing && one.needsWork));
  }

  /** Says what is being compared with the stored defects, if anything is. */
  get comparing(): string | undefined {
    const { clock, backlog } = this.triage;
    const [subject] = clock.subjects;
    if (subject === undefined) return undefined;
    const others = clock.subjects.length - 1 + backlog.waitingCount;
    const more = others > 0 ? ` and ${others} more` : '';
    return `comparing "${subject}"${more} with the known defects`;
  }

  /** Returns the share of the work that is done, if the search has this many cases. */
  doneShareOf(caseCount: number): number {
    const { totals, triage } = this;
    const done = totals.cases + totals.attempts;
    const runsPerFailure = (totals.attempts + USUAL_RUNS) / (triage.backlog.examinedCount + 1);
    const left = Math.max(0, caseCount - totals.cases) + runsPerFailure * triage.backlog.openCount;
    return done / Math.max(1, done + left);
  }

  /** Searches until the work is done. After an abort, the results so far remain. */
  run(): Promise<void> {
    const stored = [...this.replayed];
    return this.loop(
      () => this.nextWork(stored),
      () => this.owedCase(),
    );
  }

  /** Runs one plan as often as a shrunk one is replayed, until it fails. */
  async replay(plan: Plan, file: string, onFirst?: (found: Counterexample) => void): Promise<void> {
    const { triage } = this;
    const origin = { caseNumber: 1, given: { plan, file } };
    let runCount = 0;
    let hasFailed = false;
    const onFailure = (found: Counterexample): void => {
      // A wrong header or code is not what the plan is about, unless its last step shows it.
      const isSecondary = found.phase !== 'steps' || found.plan.steps.length < plan.steps.length;
      if (isSecondary && isOfEnvelope(found.failure.symptom)) return;
      if (!hasFailed) onFirst?.(found);
      hasFailed = true;
      triage.add(found, origin);
    };
    const runOnce = async (): Promise<void> => this.count(await triage.runCase(plan, onFailure));
    await this.loop((runningCount) => {
      if (runningCount > 0 || this.options.signal.aborted) return undefined;
      const isOver = hasFailed && triage.register.all.length + triage.register.pending.length > 0;
      return (
        triage.examineNext() ?? (isOver || runCount++ >= replayCounts.race ? undefined : runOnce())
      );
    });
  }

  private async loop(
    nextWork: (runningCount: number) => Promise<void> | undefined,
    owedWork?: () => Promise<void> | undefined,
  ): Promise<void> {
    const { hasRoom, signal } = this.options;
    const running = new Set<Promise<unknown>>();
    // The control runs of a defect decide nothing about later cases, so those do not wait for them.
    let measuring: Promise<unknown> = Promise.resolve();
    const errors: Error[] = [];
    const keepError = (error: Error): unknown => errors.push(error);
    const isWaiting = (): boolean =>
      this.triage.backlog.waitingCount > 0 && errors.length === 0 && !signal.aborted;
    for (;;) {
      const source = running.size === 0 || hasRoom?.(running.size) ? nextWork : owedWork;
      const work = errors.length === 0 ? source?.(running.size) : undefined;
      if (work !== undefined) {
        const ended = work.catch(keepError).then(() => {
          running.delete(ended);
          measuring = measuring.then(() => this.measureNew()).catch(keepError);
        });
        running.add(ended);
      } else if (running.size > 0 || isWaiting())
        await Promise.race([...running, ...(hasRoom || isWaiting() ? [pause(SAMPLE_MS)] : [])]);
      // The last control runs may still meet another failure.
      else if (!(await measuring.then(isWaiting))) break;
    }
    this.triage.settleAll();
    if (errors[0] !== undefined && !signal.aborted) throw errors[0];
  }

  private nextWork(stored: StoredDefect[]): Promise<void> | undefined {
    const { triage, needsCase } = this;
    const { turn, signal, otherBuild } = this.options;
    if (signal.aborted) return undefined;
    if (stored.length > 0) return triage.replay(stored.shift()!);
    this.hasDoneSlice ||= this.totals.cases + this.doubts.length >= SLICE_CASES || !needsCase;
    // With another build, most failures cost one run, and the others are what the user waits for.
    const mayShrink = (turn?.mayShrink(this.hasDoneSlice) ?? true) || otherBuild !== undefined;
    const examining = mayShrink && !signal.aborted ? triage.examineNext() : undefined;
    if (examining !== undefined) return examining;
    // Until the waiting failures are shrunk, later cases would end at the same ones.
    const isHeld = this.hasDoneSlice && !mayShrink && triage.backlog.waitingCount > 0;
    return needsCase && !isHeld ? this.runCase(++this.startedCount) : undefined;
  }

  /** Under a deadline, long examinations must leave room for the cases that a pass needs. */
  private owedCase(): Promise<void> | undefined {
    const { cases, turn, hasRoom, signal } = this.options;
    const isOwed = typeof cases === 'number' && this.startedCount - this.doubts.length < cases;
    if (!turn || !isOwed || !this.needsCase || signal.aborted) return undefined;
    const count = this.runningCaseCount;
    const mayStart = count < OWED_CASES_AT_ONCE && hasRoom?.(count);
    return mayStart ? this.runCase(++this.startedCount) : undefined;
  }

  /** In a breadth-first search, the failures share the time that the worst few leave. */
  private budgetOf(failure: Failure, priority: Priority): Budget {
    const { budget, turn, earlier } = this.options;
    if (earlier?.planUse === 'finished') return { members: Infinity, ms: Infinity };
    const usual = { ...usualBudget, ...budget?.(failure) };
    if (priority === 'decisive') return usual;
    const evenShare = 1 / (this.triage.backlog.waitingCount + 1);
    const share = Math.max(evenShare, priority === 'worst' ? shares.worstFailure : 0);
    const shareMs = share * (turn?.shrinkMsLeft(priority === 'worst') ?? Infinity);
    // Until a regression has a trigger, each of its consequences costs a comparison.
    const { ms } = turn && priority === 'worst' && this.triage.hasDifference ? usualBudget : usual;
    return { ...usual, ms: Math.min(ms, Math.max(SHRINK_MS_MIN, shareMs)) };
  }

  /** Control runs only add detail to a finding, so a breadth-first search needs spare time. */
  private async measureNew(): Promise<void> {
    const { measure, turn } = this.options;
    const onOther = (found: Counterexample): void =>
      this.triage.addSecondary(found, { caseNumber: 0, isProven: true });
    for (const defect of this.defects) {
      const isDone = defect.knownBy === 'build' || this.controls.has(defect.planFile);
      if (measure === undefined || isDone) continue;
      if (turn === undefined || (this.triage.backlog.waitingCount === 0 && turn.shrinkMsLeft() > 0))
        this.controls.set(defect.planFile, await measure(defect, onOther));
    }
  }

  private get needsCase(): boolean {
    const { cases, hasTime, isSought, otherBuild } = this.options;
    if (isSought && this.triage.register.defects.length > 0) return false;
    if (typeof cases === 'function') return cases();
    if (this.doubts.length >= Math.max(Math.min(DOUBTS_MAX, cases), this.totals.cases))
      return false;
    // Each waiting failure needs runs on both builds, on which the verdict may still depend.
    const { backlog, hasDifference } = this.triage;
    const waitingMax = hasDifference && this.runningCaseCount === 0 ? WAITING_MAX : 0;
    const isBehind = otherBuild !== undefined && backlog.waitingCount > waitingMax;
    return this.startedCount - this.doubts.length < cases || (hasTime?.() === true && !isBehind);
  }

  private async runCase(caseNumber: number): Promise<void> {
    const { triage } = this;
    // A defect that the cases avoid must be in the report, since it explains what they leave out.
    const known = [...this.defects, ...triage.stored.flatMap(({ forms }) => forms)];
    const { plan, onResult } = this.options.choose(caseNumber, known);
    this.runningCaseCount += 1;
    const result = await triage
      .runCase(plan, (found) => triage.add(found, { caseNumber }))
      .finally(() => (this.runningCaseCount -= 1));
    onResult?.(result);
    this.count(result);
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
}
