/**
 * Decides what becomes of each failure of a search. It is dismissed, repeats a defect, is a new
 * one, or stays pending. The triage starts no process: it asks its `executor` to run plans.
 *
 * Invariant: a failure that it was given is dismissed or absorbed only on evidence. If the run is
 * stopped first, the failure is new, or pending if a stored defect could explain it.
 */
import { join } from 'node:path';

import { beside } from '../../time/quiet';
import type { Plan } from '../format/plan';
import type { CaseResult } from '../execute/caseResult';
import type { Failure } from '../execute/failure';
import { titleOf } from '../execute/titles';
import { SecondaryFailures, type Origin } from './secondaryFailures';
import { Acceptance } from './acceptance';
import { Backlog } from './backlog';
import { compare, couldExplain, lackingTriggers, type Comparison } from './comparison';
import { ComparisonClock, unlessOutOfTime } from './comparisonClock';
import { needsRepeat } from './confirmation';
import { mayFollowFrom, regressionBehind } from './consequences';
import { factsOfDefect, unfinished, type Counterexample } from './defects';
import { Investigation, type Result } from './investigation';
import type { TriageOptions } from './options';
import { inBoth } from './compareBuilds';
import { buildsWith, failsOn } from './otherBuild';
import { alwaysFails, noRuns } from './rates';
import { Register, type Source } from './register';
import { isSought, mayGoPast, observe, type KnownSymptoms, type Runner } from './replay';
import { Runs } from './runs';
import { keyOf, outlineOf } from './sameness';
import { storedDefectsOf, type StoredDefect } from './stored';

const CUT_SHORT = 'because its runs did not finish';
const LATE = 'because the time for that was up';

export class Triage {
  readonly stored: readonly StoredDefect[];
  readonly register: Register;
  readonly backlog: Backlog;
  readonly clock: ComparisonClock;
  /** Whether a failure is known that only this build has. */
  hasDifference = false;
  private readonly acceptance: Acceptance;
  private readonly secondaryFailures: SecondaryFailures;
  /** The stored defect that a failure has repeated, by its symptom and the outline of its plan. */
  private readonly repeats = new Map<string, StoredDefect>();
  /** The sources of the work that only decides whether a failure repeats a stored defect. */
  private readonly compared = new WeakSet<Origin>();
  private placeCount = 0;

  constructor(private readonly options: TriageOptions) {
    const { earlier, fit = (plan) => plan } = options;
    this.stored = storedDefectsOf(earlier?.plans ?? [], fit);
    this.register = new Register(this.stored, options);
    this.acceptance = new Acceptance(this.register, options);
    this.backlog = new Backlog(this.stored);
    this.clock = new ComparisonClock(earlier?.limitsComparisons ?? false);
    const mayPass = this.stored.length > 0 || earlier?.accepted?.length || options.otherBuild;
    this.secondaryFailures = new SecondaryFailures(this.stored, Boolean(mayPass));
  }

  /** Runs a case, which goes on after the failures that are no surprise. */
  async runCase(plan: Plan, onFailure: (found: Counterexample) => void): Promise<CaseResult> {
    const { executor, runCase, mayReuse = false } = this.options;
    using _searching = this.clock.beginCase();
    return await beside(
      () =>
        runCase?.(plan, this.symptoms, onFailure) ??
        observe(executor, plan, { mayReuse, goesPast: this.goesPast, onOther: onFailure }),
    );
  }

  add(found: Counterexample, { caseNumber, given }: Origin): void {
    const origin = { caseNumber, given, isProven: !needsRepeat(found.failure) };
    if (this.options.isSought?.(found.failure) === false || this.absorbsAtOnce(found, origin))
      return;
    this.backlog.add(given ? found : unfinished(found), origin);
  }

  /** Queues a failure that showed in a run for another one. It may never show again. */
  addSecondary(found: Counterexample, origin: Origin): void {
    if (this.secondaryFailures.admits(found, origin))
      this.add(found, { caseNumber: origin.caseNumber });
  }

  examineNext(): Promise<void> | undefined {
    const next = this.backlog.takeNext();
    return next && this.examine(...next);
  }

  /** Decides the waiting failures without any further run. */
  settleAll(): void {
    for (const [found, origin] of this.backlog.takeAll()) {
      if (this.absorbsAtOnce(found, origin)) continue;
      const source = this.placed(origin);
      this.settle(this.investigationOf(found, source), source);
    }
  }

  /** Finds out whether this build has a stored defect, and shrinks it further if that is kept. */
  async replay(stored: StoredDefect): Promise<void> {
    const { planUse = 'kept' } = this.options.earlier ?? {};
    const mayResume = { dropped: false, kept: stored.isUnfinished, finished: stored.needsWork };
    if ((await this.isPresent(stored, false)) && mayResume[planUse])
      await this.resume(stored, false).catch(unlessOutOfTime);
  }

  private get symptoms(): KnownSymptoms {
    const { old, all } = this.register.symptoms;
    return { old, all: [...all, ...this.backlog.symptoms] };
  }

  private readonly goesPast = (failure: Failure): boolean =>
    this.options.isSought?.(failure) === false || mayGoPast(this.symptoms, failure);

  /** Absorbs a failure that needs no experiment. One in the run's own defects cannot hide. */
  private absorbsAtOnce(found: Counterexample, origin: Origin): boolean {
    const { failure } = found;
    const key = keyOf(found);
    const isOwnPlan = ({ shows, plan, trigger, hasWorsened }: StoredDefect): boolean =>
      !hasWorsened &&
      isSought(shows, failure) &&
      !(trigger && alwaysFails(shows)) &&
      outlineOf(plan) === outlineOf(found.plan);
    const stored =
      this.repeats.get(key) ??
      this.stored.find(
        (one) => isOwnPlan(one) || (one.isIdenticalTo(failure) && (one.defect || !failure.crash)),
      );
    if (stored !== undefined) this.absorb(stored, found, origin);
    const { hasTime, otherBuild } = this.options;
    return (
      stored !== undefined || this.register.countsAgain(found, hasTime?.(), Boolean(otherBuild))
    );
  }

  private absorb(stored: StoredDefect, found: Counterexample, { caseNumber }: Origin): void {
    this.register.absorb(stored, found, { ...this.sourceOf(stored), caseNumber });
  }

  private async examine(found: Counterexample, origin: Origin): Promise<void> {
    if (this.absorbsAtOnce(found, origin)) return;
    const source = this.placed(origin);
    const work = this.investigationOf(found, source);
    if (this.acceptance.byCause(work, source)) return;
    using _examining = this.backlog.beginExamining(found.failure);
    using _comparing = this.mayRepeat(work, source)
      ? this.beginComparing(source, titleOf(found.failure))
      : undefined;
    try {
      await this.decide(work, source, keyOf(found));
    } catch (error) {
      this.settle(work, source);
      unlessOutOfTime(error);
    }
  }

  private beginComparing(source: Origin, subject: string): Disposable {
    this.compared.add(source);
    return this.clock.beginComparing(subject);
  }

  /** Whether a stored defect may explain a failure, as far as that is known without any run. */
  private mayRepeat(work: Investigation, source: Source): boolean {
    const isRival = (stored: StoredDefect): boolean =>
      couldExplain(stored, work.found) && stored.replay.outcome !== 'fixed';
    return this.stored.some(isRival) || this.unmeasuredFor(work, source).length > 0;
  }

  private async decide(work: Investigation, source: Source, key: string): Promise<void> {
    const { register } = this;
    const { executor: own, otherBuild: other, earlier } = this.options;
    const { failure, plan } = work.found;
    const repeat = (stored: StoredDefect): void => {
      this.repeats.set(key, stored);
      this.absorb(stored, work.found, source);
      if (work.builds?.outcome === 'only')
        stored.defect = { ...stored.defect!, builds: work.builds };
    };
    for (const stored of this.stored.filter((one) => one.isIdenticalTo(failure))) {
      await this.isPresent(stored, false);
      if (stored.isIdenticalTo(failure)) return repeat(stored);
    }
    if (other?.sharedCrashes?.includes(failure.symptom)) work.builds = inBoth;
    if (this.acceptance.byBuild(work, source)) return;
    const precedent = other && register.precedentOf(work.result, other.listed);
    // A listed race is known to need no past, and its many runs must be short.
    await work.checkPast(precedent !== 'listed');
    if (await this.isConsequence(work)) return;
    if (other) work.builds ??= await buildsWith(work, { own, other }, precedent);
    if (work.outcome === 'dismissed') return this.settle(work, source);
    if (this.acceptance.byBuild(work, source) || this.acceptance.byName(work, source)) return;
    let comparison = await this.compareWithAll(work, source, false);
    if (comparison.outcome === 'repeats') return repeat(comparison.stored);
    // Nothing but its symptom is known of a defect whose plan has never failed again.
    const race = this.stored.find(
      ({ shows }) => shows.runs > 0 && shows.failures === 0 && isSought(shows, failure),
    );
    // An exit without a panic may have no stored plan, and be accepted by its name alone.
    const mayBeNamed = failure.crash && !failure.crash.isPanic && earlier?.accepted?.length;
    // The comparison of builds may have confirmed a timeout, which a second try could dismiss.
    if (work.outcome !== 'confirmed' || work.replays.runs === 0)
      await work.confirm(Boolean(race ?? mayBeNamed));
    if (work.outcome !== 'confirmed') return this.settle(work, source);
    const recurs = work.replays.failures > 0;
    if (!recurs && race !== undefined) return repeat(race);
    if (this.mayBeLeftover(work)) return this.settle(work, source);
    const isNew = comparison.outcome === 'new';
    if (isNew) this.compared.delete(source);
    if (work.builds?.outcome === 'only' && isNew) {
      this.hasDifference = true;
      work.options.runs.isUrgent = !needsRepeat(failure);
      // Another examination may have shrunk its cause meanwhile.
      if (await this.isConsequence(work)) return;
      other!.onDifference(titleOf(failure));
    }
    const priority = isNew && this.backlog.isAmongWorst(failure) ? 'worst' : 'usual';
    using _shrinking = isNew ? this.backlog.beginShrinking(failure, source) : undefined;
    work.spend(this.options.budgetOf(failure, priority));
    const mayShrink = recurs && plan.isUnfinished === true;
    if (mayShrink) await this.shrink(work);
    const shrunk = work.found;
    comparison = await this.compareWithAll(work, source, true);
    if (mayShrink && work.found !== shrunk) await this.shrink(work);
    // Without a trigger, the finding would be of little use to later runs.
    work.spend(this.options.budgetOf(failure, priority));
    if (recurs && comparison.outcome !== 'open') await work.replay();
    // The timeout that remained in an experiment may have been a stall, and not have recurred.
    if (comparison.outcome === 'new' && needsRepeat(failure))
      comparison = await this.compare(work, source, true);
    if (comparison.outcome === 'open') return this.settle(work, source);
    if (comparison.outcome !== 'new') {
      comparison.stored.forms.push({ ...work.result, trigger: comparison.stored.trigger });
      return repeat(comparison.stored);
    }
    if (!register.has(work.result)) await work.measure();
    register.add(work.result, source);
  }

  private async isConsequence(work: Investigation): Promise<boolean> {
    const { register, options } = this;
    const cause = await regressionBehind(work, register.regressions, options.otherBuild!, options);
    if (cause !== undefined) register.addConsequence(cause, work.found);
    return cause !== undefined;
  }

  /** A failure that the accepted build does not have cannot be one of its accepted defects. */
  private isNewInBuild(builds: Result['builds']): boolean {
    return builds?.outcome === 'only' && this.options.otherBuild!.isAccepted;
  }

  /** On a shared cluster without a ledger, an earlier plan may have caused a wrong response. */
  private mayBeLeftover({ found, replays }: Investigation): boolean {
    const isShared = this.options.mayReuse === true && !found.plan.cluster.ledger;
    return isShared && !found.failure.crash && replays.runs > 0 && replays.failures === 0;
  }

  /** A smaller plan may show an old defect if it gains a stored trigger, or fails the baseline. */
  private shrink(work: Investigation): Promise<void> {
    const others = this.stored.filter((stored) => !couldExplain(stored, work.found));
    const baseline = work.builds?.outcome === 'both' ? undefined : this.options.otherBuild;
    return work.shrink(
      async (smaller) =>
        others.some((stored) => couldExplain(stored, smaller)) ||
        (baseline !== undefined && (await failsOn(baseline, smaller)) === true),
    );
  }

  /** Records a failure as far as it is known. */
  private settle(work: Investigation, source: Source): void {
    work.keepWhatIsProven();
    work.restorePast();
    const { found, outcome } = work;
    const { failure } = found;
    if (outcome === 'open' && this.acceptance.byCause(work, source)) return;
    const doubt = (reason: string): void => this.options.onDoubt(reason, found, source.caseNumber);
    if (outcome === 'dismissed')
      return doubt(`a failure did not recur: ${failure.actual}; expected: ${failure.expected}`);
    const cause = this.stored.find((stored) => stored.isIdenticalTo(failure));
    if (cause !== undefined) return this.absorb(cause, found, source);
    if (this.acceptance.byBuild(work, source) || this.acceptance.byName(work, source)) return;
    const pend = (why: string): void => doubt(this.register.addPending(found, why, source));
    // The trials of an ordinary comparison go on after the search, and decide the failure then.
    const isOwnDefect =
      (this.options.otherBuild?.isAccepted === false && work.builds === undefined) ||
      this.isNewInBuild(work.builds);
    const isPossiblyNew = this.mayRepeat(work, source) && !isOwnDefect;
    const isLate = this.clock.msLeft <= 0;
    // The next night continues with the plan, and does not report its failure again.
    const isForNextNight = isLate && this.options.earlier?.planUse === 'kept';
    if (outcome === 'open') pend(`could not be confirmed, ${CUT_SHORT}`);
    else if (this.mayBeLeftover(work)) pend('was not reproduced in an empty store');
    else if (this.register.regressions.some((one) => mayFollowFrom(factsOfDefect(one), found)))
      pend('may follow from a regression of this run');
    else if (isPossiblyNew && !isForNextNight)
      pend(`could not be compared with the known defects, ${isLate ? LATE : CUT_SHORT}`);
    else {
      // One run of a plan that is not shrunk says too little about what its failure needs.
      const replays = found.plan.isUnfinished ? noRuns : work.replays;
      this.register.add({ ...work.result, replays, isPossiblyNew }, source);
    }
  }

  /** Measuring a trigger takes many runs, so it is done only while the failure still looks new. */
  private async compareWithAll(
    work: Investigation,
    source: Source,
    isFinal: boolean,
  ): Promise<Comparison> {
    for (;;) {
      // Another examination may measure it meanwhile, too late for this comparison.
      const [unmeasured] = this.unmeasuredFor(work, source);
      const comparison = await this.compare(work, source, isFinal);
      if (comparison.outcome !== 'new' || unmeasured === undefined) return comparison;
      await this.resume(unmeasured, true);
    }
  }

  private async compare(
    work: Investigation,
    source: Source,
    isFinal: boolean,
  ): Promise<Comparison> {
    const comparison = await compare(work.found, {
      ...this.options,
      stored: this.stored,
      runs: this.runsFor(source),
      isPresent: (stored) => this.isPresent(stored, true),
      isFinal,
    });
    if (comparison.outcome === 'new') work.adopt(comparison.found);
    return comparison;
  }

  private unmeasuredFor({ found, builds }: Investigation, { given }: Source): StoredDefect[] {
    // A run of one plan does no work on others, so an unfinished one excuses only itself.
    if (given !== undefined || this.isNewInBuild(builds)) return [];
    return lackingTriggers(this.stored, found);
  }

  private async isPresent(stored: StoredDefect, isThorough: boolean): Promise<boolean | undefined> {
    const source = this.sourceOf(stored);
    if (isThorough) this.compared.add(source);
    const logDirectory = `${source.place}-logs`;
    const run = () => this.runsFor(source).stored(stored.plan, stored.shows, { logDirectory });
    const confirm = (one: Counterexample) => this.investigationOf(one, source).confirm();
    const found = await stored.seek({ run, confirm }, isThorough);
    if (found === undefined) return undefined;
    if (found === 'gone') return false;
    if (!stored.hasWorsened) this.register.setFailure(stored, found, source);
    else this.add(found, source);
    return !stored.hasWorsened;
  }

  /** Goes on with the shrinking of a stored plan where it stopped, and measures its trigger. */
  private resume(stored: StoredDefect, isDecisive: boolean): Promise<void> {
    const source = this.sourceOf(stored);
    const resume = async (): Promise<void> => {
      const isDone = stored.isResumed || (isDecisive && stored.shows.trigger !== undefined);
      if (isDone || !(await this.isPresent(stored, true))) return;
      using _comparing = this.beginComparing(source, stored.shows.title);
      const first = stored.defect!;
      const work = this.investigationOf(first, source, stored.shows.tried);
      try {
        if (stored.isUnfinished && !stored.trigger) await this.compare(work, source, false);
        await work.confirm();
        const budget = this.options.budgetOf(first.failure, isDecisive ? 'decisive' : 'usual');
        work.spend(budget);
        if (stored.isUnfinished) await this.shrink(work);
        // A verdict cannot do without the trigger, so its runs then have no budget.
        const isNeeded = isDecisive || stored.mayBeExceededBy(work.found);
        work.spend(isNeeded ? { members: Infinity, ms: Infinity } : budget);
        await work.replay();
        await work.measure();
      } finally {
        this.recordProgress(stored, work.result);
      }
      // The longer plan may have had a second defect, which was never accepted.
      if (work.trigger && !source.isSituation && outlineOf(first.plan) !== outlineOf(stored.plan))
        this.add(first, source);
    };
    stored.resumed = stored.resumed.then(resume).then(() => {
      stored.isResumed ||= isDecisive || stored.hasWorsened;
    });
    return stored.resumed;
  }

  /** What the user has accepted is replaced only by a result that cannot be another defect. */
  private recordProgress(stored: StoredDefect, result: Result): void {
    const { register } = this;
    const source = this.sourceOf(stored);
    const { replays, trigger } = result;
    const isInDoubt = stored.mayBeExceededBy(result);
    stored.hasWorsened ||= isInDoubt && trigger !== undefined && alwaysFails(replays);
    if (stored.hasWorsened) register.add(result, source);
    else if (trigger !== undefined || (stored.isUnfinished && !isInDoubt))
      register.update(stored, { ...result, trigger: trigger ?? stored.shows.trigger }, source);
    else if (isInDoubt && (this.options.signal.aborted || this.clock.msLeft <= 0))
      register.addPending(
        result,
        `could not be compared with the known defects, ${CUT_SHORT}`,
        source,
      );
  }

  private investigationOf(
    found: Counterexample,
    source: Source,
    tried?: readonly string[],
  ): Investigation {
    const logDirectory = `${source.place}-logs`;
    const options = { ...this.options, runs: this.runsFor(source), logDirectory };
    return new Investigation(found, options, tried);
  }

  private placed(origin: Origin): Source {
    return { ...origin, place: join(this.options.directory, `plan-${++this.placeCount}`) };
  }

  private sourceOf(stored: StoredDefect): Source & Origin {
    const place = join(this.options.directory, `stored-${this.stored.indexOf(stored) + 1}`);
    return { caseNumber: 0, place, isSituation: stored.shows.situation !== undefined };
  }

  private runsFor(source: Origin): Runs {
    const run: Runner['run'] = async (...given) => {
      if (this.compared.has(source)) this.clock.assertTimeLeft();
      return await this.options.executor.run(...given);
    };
    return new Runs({
      ...this.options,
      executor: { run },
      needsSameStep: this.options.otherBuild !== undefined,
      hasKnownSymptom: (failure) => this.goesPast({ ...failure, leavesWrongState: false }),
      goesPast: this.goesPast,
      kindOfOther: (found) => this.secondaryFailures.kindOf(found, source),
      onOther: (found) => this.addSecondary(found, source),
    });
  }
}
