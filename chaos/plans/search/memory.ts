/**
 * The defects that a search knows from the start. A defect is its stored plan, and a build has it
 * if that plan fails there. A stored defect whose plan passes explains no other failure.
 */
import { join } from 'node:path';

import type { Replay, StoredPlan } from '../../../reports/changes';
import { groupBy } from '../../../src/basics/lists';
import { unlessAborted } from '../../wait';
import type { Scope } from '../draw/drawPlan';
import { fittedOrReason } from '../format/fit';
import type { Plan } from '../format/plan';
import { parsePlan, writePlan, type Shown } from '../format/planFile';
import type { Failure } from '../run/failure';
import type { Ground } from '../run/ground';
import {
  isNamedBySymptom,
  needsOf,
  withoutPlansOf,
  type Counterexample,
  type Defect,
  type Stored,
} from './defects';
import { replayOnce } from './replay';
import { actionsOf, isSubset, isVariant, narrowedTo, otherForms, type Profile } from './variants';

export interface MemoryOptions {
  readonly stored: readonly StoredPlan[];
  /** The signatures of accepted crashes. */
  readonly crashes: readonly string[];
  readonly ground: Ground;
  readonly scope: Scope;
  readonly directory: string;
  readonly signal: AbortSignal;
}

/** A stored plan, and what this run has learned about it. */
export interface Entry extends Stored {
  readonly names: readonly string[];
  readonly tally: { runs: number; failures: number };
  plan: Plan;
  /** The failure of the plan on this build, or of a variant if the plan did not fail. */
  defect?: Defect;
  isFixed?: boolean;
  doubt?: string;
  replayed?: Promise<void>;
  hasWorsened?: Promise<boolean | undefined>;
}

/** A defect is called fixed once its passes would be this unlikely if it were still there. */
const CHANCE_MAX = 0.02;
/** A plan that would need more passes than this is only tried a few times, and is never fixed. */
const passCounts = { max: 12, few: 3 };
const DOUBTS_MAX = 2;

export class Memory {
  readonly entries: readonly Entry[];
  /** The shrunk variants of stored defects. Later cases avoid them too. */
  private readonly variants: Defect[] = [];

  constructor(private readonly options: MemoryOptions) {
    this.entries = entriesOf(options.stored);
  }

  /** The stored defects that this build has. */
  get defects(): readonly Defect[] {
    return this.entries.flatMap(({ defect }) => defect ?? []);
  }

  get replays(): readonly Replay[] {
    return this.entries.map(
      ({ names, shows: { signature, title }, tally, defect, isFixed, doubt }) => {
        const replay = { names, signature, title, tally };
        if (defect || isFixed) return { ...replay, outcome: defect ? 'present' : 'fixed' };
        return { ...replay, outcome: 'undecided', reason: doubt ?? 'the run ended first' };
      },
    );
  }

  get patterns(): readonly Defect[] {
    return [...this.defects, ...this.variants];
  }

  isAcceptedCrash({ symptom, needsRepeat }: Failure): boolean {
    return needsRepeat !== true && this.options.crashes.includes(symptom);
  }

  /** Whether a stored defect that is not known to be fixed has the symptom of this failure. */
  resembles(failure: Failure): boolean {
    return this.entries.some((entry) => !entry.isFixed && hasSymptom(entry, failure));
  }

  /** Runs a stored plan until it fails, or has passed often enough. Later calls wait for that. */
  replay(entry: Entry): Promise<void> {
    return (entry.replayed ??= this.decide(entry));
  }

  /** Whether a stored defect certainly explains a failure that has not been shrunk. */
  async explains(sighting: Counterexample): Promise<boolean> {
    const { failure, plan } = sighting;
    for (const entry of await this.withSymptomOf(failure)) {
      if (entry.defect === undefined) continue;
      const { runs, failures } = entry.defect.replays;
      const rest = withoutPlansOf(runs > 0 && failures === runs ? [entry.defect] : [], plan);
      const hasItsSteps = rest.steps.length < plan.steps.length;
      if (isNamedBySymptom(failure) || failure.proven !== undefined || hasItsSteps) return true;
      // A plan that is not minimal has too many kinds of step to narrow a case down.
      if (!entry.defect.isMinimal) continue;
      const shows = { ...entry.shows, symptom: failure.symptom, phase: 'probes' } as const;
      const narrowed = narrowedTo(entry.plan, plan);
      const { found } =
        (await this.unlessStopped(replayOnce(this.options.ground, narrowed, shows))) ?? {};
      if (found && isSubset(profileOf(entry).needs, needsOf(found))) return true;
    }
    return (await this.entryOfDamage(sighting)) !== undefined;
  }

  /** Compares a shrunk defect with the stored ones. Returns it, unless it is one of them. */
  async withoutVariant(defect: Defect): Promise<Defect | undefined> {
    const entry =
      (await this.entryOf(defect)) ??
      (await this.entryOfOtherForm(defect)) ??
      (await this.entryOfDamage(defect));
    if (entry === undefined) return this.distinguished(defect);
    this.variants.push(defect);
    const { names, shows } = entry;
    // A plan whose shrinking was cut short gives way to the shrunk one.
    if (shows.runs === 0 && defect.replays.failures > 0)
      entry.defect = { ...defect, earlier: { names } };
    entry.defect ??= { ...defect, earlier: { names, stored: entry } };
    return undefined;
  }

  /** A failure must be recorded even if the run is stopped while it is compared. */
  private unlessStopped<T>(work: Promise<T>): Promise<T | undefined> {
    return unlessAborted(work, this.options.signal);
  }

  private async decide(entry: Entry): Promise<void> {
    const { ground, scope, directory } = this.options;
    const { shows, tally, names } = entry;
    const fitted = fittedOrReason(entry.plan, scope);
    if (typeof fitted === 'string') return void (entry.doubt = fitted);
    entry.plan = fitted;
    const needed = passesNeeded(shows);
    const place = join(directory, `stored-${this.entries.indexOf(entry) + 1}`);
    for (let doubts = 0; tally.runs < (needed ?? passCounts.few);) {
      const logDirectory = `${place}-logs`;
      const { found, doubt } = await replayOnce(ground, entry.plan, shows, { logDirectory });
      if (doubt === undefined) tally.runs += 1;
      else if (++doubts === DOUBTS_MAX) return void (entry.doubt = doubt);
      if (found === undefined) continue;
      tally.failures += 1;
      const planFile = `${place}.json`;
      await writePlan(planFile, entry.plan);
      const { runs, failures, isMinimal = false } = shows;
      const known = { replays: { runs, failures }, isMinimal, earlier: { names, stored: entry } };
      entry.defect = { ...found, ...known, caseNumber: 0, seconds: 0, planFile };
      return;
    }
    if (needed === undefined) entry.doubt = 'the plan fails too seldom to show that it is fixed';
    else entry.isFixed = true;
  }

  /** Whether a minimal plan now fails with a step fewer, so that this build has a wider defect. */
  private async hasWorsened({ plan, shows, defect }: Entry): Promise<boolean> {
    if (!shows.isMinimal || !shows.symptom || shows.crash || defect === undefined) return false;
    const fails = async (shorter: Plan): Promise<boolean> =>
      (await replayOnce(this.options.ground, shorter, shows)).found !== undefined;
    for (const at of plan.steps.keys()) {
      const shorter = { ...plan, steps: plan.steps.toSpliced(at, 1) };
      if ((await fails(shorter)) && (await fails(shorter))) return true;
    }
    return false;
  }

  /** Returns the stored defects with this symptom that the build may still have, as they were. */
  private withSymptomOf(failure: Failure): Promise<readonly Entry[]> {
    return this.unchangedOf(this.entries.filter((entry) => hasSymptom(entry, failure)));
  }

  private async unchangedOf(alike: readonly Entry[]): Promise<readonly Entry[]> {
    const unchanged: Entry[] = [];
    for (const entry of alike) {
      await this.unlessStopped(this.replay(entry));
      entry.hasWorsened ??= this.unlessStopped(this.hasWorsened(entry));
      if (!entry.isFixed && !(await entry.hasWorsened)) unchanged.push(entry);
    }
    return unchanged;
  }

  private async entryOf(defect: Defect): Promise<Entry | undefined> {
    const { plan, failure, isMinimal, replays } = defect;
    const found = { plan, isMinimal, needs: needsOf(defect), isUnrepeated: isUnrepeated(replays) };
    const alike = await this.withSymptomOf(failure);
    return alike.find((entry) => isNamedBySymptom(failure) || isVariant(found, profileOf(entry)));
  }

  /** A symptom names its request, so one defect has another inside a transaction. */
  private async entryOfOtherForm(defect: Defect): Promise<Entry | undefined> {
    const { kind } = defect.failure.kind;
    if (!defect.isMinimal || !this.defects.some(({ failure }) => failure.kind.kind === kind))
      return undefined;
    for (const plan of otherForms(defect)) {
      const options = { isKnown: () => false, lastPhase: defect.phase };
      const { failure, used } = await this.options.ground.run(plan, options);
      const entry =
        failure?.kind.kind === kind && (await this.entryOf({ ...defect, plan, failure, used }));
      if (entry) return entry;
    }
    return undefined;
  }

  /**
   * Finds a stored defect that had damaged the store's state before the failing request, so that
   * the model expected the wrong response. One that a single step causes would explain too much.
   */
  private async entryOfDamage(found: Counterexample): Promise<Entry | undefined> {
    const { plan, failure } = found;
    if (failure.step === undefined || failure.crash !== undefined) return undefined;
    const at = plan.steps.indexOf(failure.step);
    const before = at < 0 ? plan : { ...plan, steps: plan.steps.slice(0, at) };
    const damaging = this.entries.filter(({ plan: stored, shows }) => {
      const isOfState =
        shows.isMinimal && shows.phase === 'checks' && !shows.crash && stored.steps.length > 1;
      return (
        isOfState &&
        shows.symptom !== failure.symptom &&
        isSubset(actionsOf(stored), actionsOf(before))
      );
    });
    for (const entry of await this.unchangedOf(damaging)) {
      const run =
        entry.defect &&
        (await this.unlessStopped(replayOnce(this.options.ground, before, entry.shows)));
      if (run?.found) return entry;
    }
    return undefined;
  }

  /** Marks a new defect that the name or the upstream issue of a stored one would cover. */
  private distinguished(defect: Defect): Defect {
    const covering = this.entries.filter(
      (entry) =>
        hasSymptom(entry, defect.failure) && isSubset(profileOf(entry).needs, needsOf(defect)),
    );
    if (covering.length === 0 || !defect.isMinimal || defect.failure.crash) return defect;
    const theirs = covering.flatMap(({ plan }) => actionsOf(plan));
    const own = actionsOf(defect.plan).filter((action) => !theirs.includes(action));
    return { ...defect, distinction: own.join('+') || `other-${covering.length}` };
  }
}

function hasSymptom({ defect, shows }: Entry, { symptom }: Failure): boolean {
  return symptom === (defect?.failure.symptom ?? shows.symptom);
}

function isUnrepeated({ runs, failures }: Defect['replays']): boolean {
  return runs > 0 && failures === 0;
}

function profileOf({ plan, shows, defect }: Entry): Profile {
  if (defect !== undefined) {
    const { isMinimal, replays } = defect;
    return {
      plan: defect.plan,
      needs: needsOf(defect),
      isMinimal,
      isUnrepeated: isUnrepeated(replays),
    };
  }
  const { needs = [], isMinimal = false } = shows;
  return { plan, needs, isMinimal, isUnrepeated: isUnrepeated(shows) };
}

/** Returns how many passes show that a defect is gone; undefined if that would take too many. */
function passesNeeded({ runs, failures }: Shown): number | undefined {
  // A few replays overstate how often a race shows, so two passes are added to them.
  const rate = failures / (runs + 2);
  const count = Math.ceil(Math.log(CHANCE_MAX) / Math.log(1 - rate));
  return rate > 0 && count <= passCounts.max ? count : undefined;
}

/** Keeps one plan for each signature, and none that was shrunk further by a later run. */
function entriesOf(stored: readonly StoredPlan[]): readonly Entry[] {
  const parsed = stored.flatMap(({ names, text }) => {
    const { plan, shows } = parsePlan(text);
    return shows === undefined ? [] : [{ names: [...names, shows.signature], text, plan, shows }];
  });
  const all = [...groupBy(parsed, ({ shows }) => shows.signature).values()].map((same): Entry => {
    const names = [...new Set(same.flatMap((one) => one.names))];
    const best = same.find(({ shows }) => shows.failures > 0) ?? same[0]!;
    return { ...best, names, tally: { runs: 0, failures: 0 } };
  });
  const isOutdated = ({ names, shows }: Entry): boolean =>
    shows.runs === 0 &&
    all.some(
      (other) =>
        other.shows.failures > 0 &&
        other.shows.symptom === shows.symptom &&
        other.names.includes(names[0]!),
    );
  return all.filter((entry) => !isOutdated(entry));
}
