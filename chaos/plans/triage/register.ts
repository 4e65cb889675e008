/** The defects of one search, with the failures that each has absorbed, and their names. */
import { crc32 } from 'node:zlib';

import type { Finding } from '../../../models';
import { formerNamesOf } from '../../../reports/verdict/known/knownFailures';
import { listedNamesOf, seenCausesOf } from '../../../reports/defects/listedDefects';
import type { Precedent } from './compareBuilds';
import type { Plan } from '../format/plan';
import { planText, writePlan } from '../format/planFile';
import type { Failure } from '../execute/failure';
import { titleOf } from '../execute/titles';
import { conditionsOf, marksOf, meetsAll } from './conditions';
import { factsOfDefect, type Counterexample, type Defect } from './defects';
import type { EarlierDefects } from './earlier';
import type { Result } from './investigation';
import { noRuns } from './rates';
import { isSought, type KnownSymptoms } from './replay';
import { hasTriggerOf, isIdentical, mayBeFormOf } from './sameness';
import type { StoredDefect } from './stored';
import { mayFollowFrom } from './consequences';
import { addTo } from '../../../src/base/helpers/lists';
import type { Symptom } from '../format/symptoms';

export interface RegisterOptions {
  /** The defects that the run knows from the start. Default none. */
  readonly earlier?: Omit<EarlierDefects, 'otherBuild' | 'onReplays'> | undefined;
  /** Names a defect as its search does. */
  readonly findingOf: (defect: Defect) => Finding;
  readonly onDefect?: (defect: Defect) => void;
}

/** Where a failure comes from, and where its files go. */
export interface Source {
  readonly caseNumber: number;
  /** The path of its plan and logs, without an extension. */
  readonly place: string;
  /** The plan that the user gave, and its file. It is shrunk only if it is unfinished. */
  readonly given?: { readonly plan: Plan; readonly file: string } | undefined;
}

/** A plan this short says what its failure needs, although it has not been shrunk. */
const SHORT_STEPS_MAX = 8;
/** In spare time, a failure that looks like a defect of this run is shrunk at these sightings. */
const recheckedSightings = [2, 6, 18, 54, 162];
/** Later runs need a plan that fails again, so this many are tried even without spare time. */
const UNREPEATED_PLANS_MAX = 4;

export class Register {
  /** The defects that no stored plan shows. */
  readonly defects: Defect[] = [];
  /** One failure for each symptom that the other build has shown too. None of them is shrunk. */
  private readonly shared: Defect[] = [];
  /** The pending failures, with the reason that each has no verdict. Any prevents a pass. */
  readonly pending: (Counterexample & { readonly reason: string })[] = [];
  /** For each defect, the titles of the failures that it stands for, once for each failure. */
  private readonly sightings = new Map<Defect | StoredDefect, readonly string[]>();
  /** The shrunk failures that one of `defects` explains, so that their like is not shrunk again. */
  private readonly forms: Result[] = [];
  /** The symptoms that have gone away without the trigger of each regression. */
  private readonly consequences = new Map<Defect, Symptom[]>();
  private readonly startMs = performance.now();

  constructor(
    private readonly stored: readonly StoredDefect[],
    private readonly options: RegisterOptions,
  ) {}

  /** The new defects, and then those that the other build has too, or that are stored. */
  get all(): readonly Defect[] {
    const present = this.stored.filter(({ hasWorsened }) => !hasWorsened);
    return [...this.defects, ...this.shared, ...present.flatMap(({ defect }) => defect ?? [])];
  }

  get symptoms(): KnownSymptoms {
    const symptomOf = ({ failure }: Result): string => failure.symptom;
    const old = [
      ...this.all.filter(({ knownBy }) => knownBy).map(symptomOf),
      ...this.stored.flatMap(({ forms }) => forms).map(symptomOf),
      ...this.stored.flatMap(({ shows }) => shows.symptom ?? []),
    ];
    return { old, all: [...old, ...[...this.defects, ...this.forms].map(symptomOf)] };
  }

  /** The shrunk regressions that are sure to fail the run. */
  get regressions(): readonly Defect[] {
    return this.defects.filter((one) => one.trigger && this.failsRun(one));
  }

  sightingsOf(defect: Defect): readonly string[] {
    return this.sightings.get(this.stored.find((one) => one.defect === defect) ?? defect) ?? [];
  }

  /**
   * Counts a failure if it looks like a defect of this run, and returns whether it did. If it
   * `mayBeRegression`, only an identical defect or a regression can stand for it.
   */
  countsAgain(found: Counterexample, hasTime = false, mayBeRegression = false): boolean {
    const isSame = (one: Result): boolean =>
      isIdentical(factsOfDefect(one), found.failure, one.failure);
    // The run fails in any case, so its time is better spent on other symptoms.
    const mayBeSame = (one: Result): boolean =>
      !one.trigger && !one.failure.crash && one.failure.symptom === found.failure.symptom;
    const standsFor = (one: Result): boolean => {
      if (!mayBeRegression) return resembles(one, found);
      return isRegression(one) ? resembles(one, found) || mayBeSame(one) : isSame(one);
    };
    const form = this.forms.find(standsFor);
    const defect =
      this.shared.find((one) => !one.failure.crash && isSame(one)) ??
      this.defects.find(standsFor) ??
      (form && this.causeOf(form)) ??
      this.regressions.find((one) => this.hasConsequenceLike(one, found));
    if (defect === undefined) return false;
    const mayRecheck = hasTime && !isRegression(defect);
    if (defect.knownBy === undefined && this.isWorthExamining(defect, found, mayRecheck))
      return false;
    this.count(defect, [titleOf(found.failure)]);
    return true;
  }

  addConsequence(regression: Defect, { failure }: Counterexample): void {
    this.count(regression, [titleOf(failure)]);
    addTo(this.consequences, regression, failure.symptom);
  }

  /** Whether this run has the defect already, with a plan that is at least as good. */
  has(result: Result): boolean {
    return this.causeOf(result) !== undefined;
  }

  add(result: Result, source: Source): void {
    const cause = this.causeOf(result);
    if (cause !== undefined) {
      if (isFinished(result) && cause.knownBy === undefined) this.forms.push(result);
      return this.count(cause, [titleOf(result.failure)]);
    }
    const special = this.defects.filter((one) => explains(result, one));
    this.forms.push(...special.filter(isFinished));
    for (const one of special) this.defects.splice(this.defects.indexOf(one), 1);
    const unnamed = this.defectOf(result, source);
    const defect = { ...unnamed, names: this.ownNamesOf(unnamed) };
    this.defects.push(defect);
    this.count(defect, [
      titleOf(defect.failure),
      ...special.flatMap((one) => this.sightingsOf(one)),
    ]);
    if (defect.knownBy === undefined) this.options.onDefect?.(defect);
  }

  addShared(result: Result, source: Source): void {
    let defect = this.sharedLike(result.failure);
    if (defect === undefined) {
      const unnamed = this.defectOf({ ...result, replays: noRuns, knownBy: 'build' }, source);
      this.shared.push((defect = { ...unnamed, names: this.ownNamesOf(unnamed) }));
    }
    this.count(defect, [titleOf(result.failure)]);
  }

  /** Returns why the failure is pending. */
  addPending(found: Counterexample, why: string, source: Source): string {
    const { failure } = found;
    const reason =
      `a failure ${why}: ${failure.actual}; expected: ${failure.expected}. ` +
      `Its plan is ${savedPlan(found, source)}`;
    this.pending.push({ ...found, reason });
    return reason;
  }

  /** Records a panic that known.yaml accepts only by a name, and returns whether it is one. */
  addIfAccepted(result: Result, source: Source): boolean {
    if (!result.failure.crash?.isPanic) return false;
    const finding = this.findingOf(result);
    const isAccepted = (name: string): boolean =>
      this.options.earlier?.accepted?.includes(name) === true &&
      !this.stored.some(({ names }) => names.includes(name));
    const names = [finding.signature, ...formerNamesOf(finding), ...this.listedNamesOf(result)];
    if (!names.some(isAccepted)) return false;
    this.add({ ...result, knownBy: 'name' }, source);
    return true;
  }

  /**
   * Records a failure whose cause the run has seen, if known.yaml accepts that cause and the other
   * build's release has it too. Returns whether it did. No rerun could then change the verdict.
   */
  addIfCauseIsAccepted(result: Result, source: Source, ofOtherBuild?: readonly string[]): boolean {
    const isAccepted = (id: string): boolean =>
      this.options.earlier?.accepted?.includes(id) === true && (ofOtherBuild?.includes(id) ?? true);
    if (!seenCausesOf(this.findingOf(result)).some(isAccepted)) return false;
    this.add({ ...result, knownBy: 'name' }, source);
    return true;
  }

  /** Says why the other build, with these `listed` defects, is expected to have a failure. */
  precedentOf(result: Result, listed: readonly string[] = []): Precedent {
    if (this.listedNamesOf(result).some((id) => listed.includes(id))) return 'listed';
    return this.sharedLike(result.failure) && 'shown';
  }

  private listedNamesOf(result: Result): readonly string[] {
    const { failure, builds } = result;
    return listedNamesOf({
      ...this.findingOf(result),
      marks: marksOf(failure),
      ...(builds && { builds }),
    });
  }

  /** Counts a failure that repeats a stored defect. It stands for that until its plan fails. */
  absorb(stored: StoredDefect, found: Counterexample, source: Source): void {
    this.count(stored, [titleOf(found.failure)]);
    const result = { ...found, replays: noRuns, isMinimal: false };
    const defect = stored.defect ?? this.asStored(stored, result, source);
    stored.defect = { ...defect, caseNumber: defect.caseNumber || source.caseNumber };
  }

  /** Records the failure of a stored plan on this build. */
  setFailure(stored: StoredDefect, found: Counterexample, source: Source): void {
    const { runs, failures, isMinimal = false } = stored.shows;
    const { plan, trigger } = stored;
    const result = { ...found, plan, trigger, isMinimal, replays: { runs, failures } };
    if (stored.defect?.plan !== plan) stored.defect = this.asStored(stored, result, source);
  }

  /** Replaces a stored plan with one whose shrinking or measuring has come further. */
  update(stored: StoredDefect, result: Result, source: Source): void {
    const defect = { ...this.asStored(stored, result, source), storedText: undefined };
    const { signature, title, situation } = stored.shows;
    stored.defect = defect;
    stored.plan = defect.plan;
    stored.shows = { signature, title, ...(situation && { situation }), ...factsOfDefect(defect) };
  }

  findingOf(result: Result): Finding {
    return this.options.findingOf({ ...result, caseNumber: 0, seconds: 0, planFile: '' });
  }

  /** One symptom may have a second cause, and a later plan may recur where the first did not. */
  private isWorthExamining(defect: Defect, found: Counterexample, hasTime: boolean): boolean {
    const { length } = this.sightingsOf(defect);
    const { runs, failures } = defect.replays;
    if (runs > 0 && failures === 0 && length < UNREPEATED_PLANS_MAX) return true;
    const isSettled =
      isFinished(defect) && isIdentical(factsOfDefect(defect), found.failure, defect.failure);
    return hasTime && recheckedSightings.includes(length) && !isSettled;
  }

  private hasConsequenceLike(regression: Defect, found: Counterexample): boolean {
    const symptoms = this.consequences.get(regression) ?? [];
    return (
      symptoms.includes(found.failure.symptom) && mayFollowFrom(factsOfDefect(regression), found)
    );
  }

  private failsRun(defect: Defect): boolean {
    if (!isRegression(defect)) return false;
    const finding = { ...this.findingOf(defect), ...defect.names };
    const names = [finding.signature, ...formerNamesOf(finding), ...this.listedNamesOf(defect)];
    return !names.some((name) => this.options.earlier?.accepted?.includes(name));
  }

  private sharedLike({ symptom, crash }: Failure): Defect | undefined {
    return this.shared.find(
      ({ failure }) => failure.symptom === symptom && failure.crash?.line === crash?.line,
    );
  }

  private count(defect: Defect | StoredDefect, titles: readonly string[]): void {
    this.sightings.set(defect, [...(this.sightings.get(defect) ?? []), ...titles]);
  }

  private causeOf(result: Result): Defect | undefined {
    const qualityOf = (one: Result): number =>
      Number(one.replays.failures > 0) + Number(isFinished(one));
    return this.defects.find((one) => explains(one, result) && qualityOf(one) >= qualityOf(result));
  }

  private defectOf(result: Result, source: Source): Defect {
    const seconds = (performance.now() - this.startMs) / 1_000;
    const planFile = savedPlan(result, source);
    return { ...result, caseNumber: source.caseNumber, seconds, planFile };
  }

  private asStored(stored: StoredDefect, result: Result, source: Source): Defect {
    const { names: aliases, shows, text } = stored;
    const caseNumber = stored.defect?.caseNumber || source.caseNumber;
    const defect = this.defectOf(result, { ...source, caseNumber });
    // A panic gets its present signature, since an earlier release named it by its line.
    const isPanic = result.failure.crash?.isPanic === true;
    const names = { aliases, ...(!isPanic && { signature: shows.signature }) };
    return { ...defect, names, builds: stored.defect?.builds, knownBy: 'plan', storedText: text };
  }

  /** A new defect must not have another one's name, or known.yaml would accept it. */
  private ownNamesOf(defect: Defect): NonNullable<Defect['names']> {
    const finding = this.options.findingOf(defect);
    const { signature, formerSignature, crash } = finding;
    const storedNames = this.stored.flatMap(({ names }) => names);
    const signatures = [...this.defects, ...this.shared].map(
      (one) => one.names?.signature ?? this.options.findingOf(one).signature,
    );
    const { failure, plan, replays, trigger = conditionsOf(plan) } = defect;
    const isUnexplained =
      (replays.runs > 0 && replays.failures === 0) || defect.knownBy === 'build';
    const causes = isUnexplained ? [] : trigger.toSorted();
    const hash = crc32(failure.crash?.line ?? [failure.symptom, ...causes].join());
    const suffix = `:${hash.toString(16).padStart(8, '0')}`;
    // The plan of a possible vulnerability is not stored, and an exit without a panic has no place
    // in the code. Only its trigger can then tell it from another one.
    const isBareExit = crash !== undefined && !crash.isPanic && crash.line === undefined;
    const needsTrigger = isBareExit && (finding.trigger === 'client' || replays.failures === 0);
    const former = needsTrigger ? (formerSignature ?? signature) : formerSignature;
    // Earlier releases added the trigger to the name that the search had then.
    const alias = needsTrigger && formerSignature && formerSignature + suffix;
    let own = needsTrigger ? signature + suffix : signature;
    while (storedNames.includes(own) || signatures.includes(own)) own += suffix;
    // The upstream issue of a race that never recurred is all that can recognize it.
    const rivals = this.stored.filter(
      ({ shows }) => isSought(shows, failure) && (shows.failures > 0 || shows.runs === 0),
    );
    return {
      signature: own,
      ...(former && { formerSignature: storedNames.includes(former) ? undefined : former }),
      ...(alias && !storedNames.includes(alias) && { aliases: [alias] }),
      ...(rivals.length > 0 && { differsFrom: rivals.flatMap(({ names }) => names) }),
    };
  }
}

/** Returns the file of a plan, which it writes unless that is the user's own. */
function savedPlan({ plan }: Counterexample, { given, place }: Source): string {
  if (given !== undefined && planText(given.plan) === planText(plan)) return given.file;
  writePlan(`${place}.json`, plan);
  return `${place}.json`;
}

function isRegression({ builds }: Result): boolean {
  return builds?.outcome === 'only';
}

function isFinished({ plan, replays }: Result): boolean {
  return !plan.isUnfinished && replays.failures > 0;
}

/** Whether a failure has the symptom of a defect, and all that the defect is known to need. */
function resembles(defect: Result, found: Counterexample): boolean {
  const facts = factsOfDefect(defect);
  if (isIdentical(facts, found.failure, defect.failure)) return true;
  if (!isSought(facts, found.failure) || !mayBeFormOf(facts, found.failure)) return false;
  const { plan, trigger, failure } = defect;
  if (failure.crash?.line !== found.failure.crash?.line) return false;
  const isTelling =
    isFinished(defect) || (plan.isUnfinished && plan.steps.length <= SHORT_STEPS_MAX);
  return meetsAll(found, trigger ?? (isTelling && !plan.cluster.ledger ? conditionsOf(plan) : []));
}

/** For another symptom, shrinking was the experiment. A crash is always a finding of its own. */
function explains(defect: Result, other: Result): boolean {
  const { trigger } = defect;
  if (!isRegression(defect) && defect.builds?.outcome !== other.builds?.outcome) return false;
  if (resembles(defect, other)) return true;
  if (trigger === undefined || !isFinished(other) || other.failure.crash) return false;
  return hasTriggerOf(factsOfDefect(defect), trigger, other);
}
