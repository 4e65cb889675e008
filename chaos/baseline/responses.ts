/** Runs the same sequential plans on both builds, and shrinks each difference in a response. */
import { join } from 'node:path';

import type { Crash } from '../../models';
import type { ResponseChange } from '../../reports/changes';
import { usableCores } from '../waits/machine';
import { fittedOrReason, withRejectedFeatures } from '../plans/format/fit';
import type { Plan } from '../plans/format/plan';
import { planText, writePlan } from '../plans/format/planFile';
import type { Ground } from '../plans/run/ground';
import { shrinkPlan } from '../plans/shrink/shrinkPlan';
import { beside } from '../waits/quiet';
import { allSettled, type OpenedBuild, type Pair, type Side } from './openBuild';
import { differencesOf, type Difference } from './differences';
import { record, type Recording } from './recording';
import { planCounts } from './sequentialPlans';

export interface ResponseOptions {
  readonly builds: Pair<OpenedBuild>;
  readonly plans: readonly Plan[];
  /** Where the shrunk plans are stored. Default: nowhere. */
  readonly directory?: string;
  readonly signal: AbortSignal;
  /** Whether a further plan may start, beyond those of a short run. Default: each may. */
  readonly hasTime?: () => boolean;
  readonly onProgress: (text: string) => void;
  /** Gets the name of each field as soon as its change is confirmed. */
  readonly onChange?: (signature: string) => void;
}

/** A difference that was seen in every run of a plan, with the crash that causes it, if any. */
export interface Confirmed extends ResponseChange {
  readonly crash?: { readonly side: Side; readonly crash: Crash };
}

export interface ComparedResponses {
  readonly changes: readonly Confirmed[];
  readonly planCount: number;
  /** The plans and the calls that were compared. */
  readonly counts: { readonly plans: number; readonly responses: number };
  /** Why a plan was not compared, or a difference was not followed up. */
  readonly doubt: string | undefined;
}

/** A plan that has shown a difference in the field with this name. */
interface Lead {
  readonly plan: Plan;
  readonly signature: string;
}

interface Shrunk extends Lead, Pick<Confirmed, 'lines' | 'crash'> {
  readonly difference: Difference;
}

/** How many runs a plan gets on both builds together, and which of them are delayed. */
interface Repetition {
  readonly count: number;
  readonly delayedFrom?: number;
}

/** A difference must show in this many new runs on each build, after its plan was shrunk. */
export const CONFIRMING_RUNS = 5;
/** A delay of this length changes any time in seconds, so such a field shows to be noise. */
const PAUSE_MS = 1_200;
const repetitions = {
  scan: { count: 4 },
  beforeShrinking: { count: 4, delayedFrom: 2 },
  shrinking: { count: 3 },
  confirming: { count: 2 * CONFIRMING_RUNS, delayedFrom: 2 * CONFIRMING_RUNS - 2 },
  // A field that a race sets in half of all runs can pass the usual confirmation by chance.
  unsteady: { count: 6 * CONFIRMING_RUNS, delayedFrom: 6 * CONFIRMING_RUNS - 2 },
} satisfies Record<string, Repetition>;
const SHRINK_ATTEMPTS_MAX = 60;
const FIELDS_SHOWN_MAX = 3;
/** A difference that does not recur is tried in this many of the plans that showed it. */
const LEADS_MAX = 3;
const CHANGES_MAX = 40;
/** A busy machine may spoil a run, which is then repeated. */
const RUN_TRIES = 2;

export function compareResponses(options: ResponseOptions): Promise<ComparedResponses> {
  // The clients of a ledger work concurrently, so their responses differ from run to run.
  const plans = options.plans.filter(({ cluster }) => cluster.ledger === undefined);
  return new Comparison({ ...options, plans }).run();
}

class Comparison {
  private readonly grounds: Pair<Ground>;
  /** How often each field was followed up in vain; infinite while it is, or once it is listed. */
  private readonly leadCounts = new Map<string, number>();
  private readonly counts = { plans: 0, responses: 0 };
  private readonly confirmed: Shrunk[] = [];
  /** The fields in which a difference has disappeared again when its plan was repeated. */
  private readonly unsteady = new Set<string>();
  private doubt: string | undefined;

  constructor(private readonly options: ResponseOptions) {
    const { builds, signal } = options;
    this.grounds = {
      target: builds.target.groundUntil(signal),
      baseline: builds.baseline.groundUntil(signal),
    };
  }

  async run(): Promise<ComparedResponses> {
    const { plans, signal, hasTime = () => true } = this.options;
    let planCount = 0;
    const lane = async (): Promise<void> => {
      while (planCount < plans.length && (planCount < planCounts.short || hasTime())) {
        const plan = plans[planCount++]!;
        for (const difference of await this.scan(plan)) await this.examine(plan, difference);
      }
    };
    await allSettled(Array.from({ length: usableCores() }, lane), signal);
    return {
      changes: this.changes(),
      planCount,
      counts: this.counts,
      doubt: signal.aborted ? 'the run ended first' : this.doubt,
    };
  }

  /** Follows a difference up, unless it is known. Fields that differ together count once. */
  private async examine(plan: Plan, difference: Difference): Promise<void> {
    const { leadCounts, confirmed } = this;
    const fresh = namesIn([difference])
      .map((name) => [name, leadCounts.get(name) ?? 0] as const)
      .filter(([, count]) => count < LEADS_MAX);
    if (fresh.length === 0) return;
    if (confirmed.length >= CHANGES_MAX) {
      this.doubt = `only ${CHANGES_MAX} differences were followed up`;
      return;
    }
    for (const [name] of fresh) leadCounts.set(name, Infinity);
    const change = await this.follow({ plan: upTo(plan, difference), signature: fresh[0]![0] });
    if (change === undefined) for (const [name, count] of fresh) leadCounts.set(name, count + 1);
    else {
      confirmed.push(change);
      this.options.onChange?.(change.signature);
    }
  }

  /** Lists each field once, with the shortest plan that shows it, and stores that plan. */
  private changes(): readonly Confirmed[] {
    const { directory } = this.options;
    const sizeOf = ({ plan }: Shrunk): number => planText(plan).length;
    const listed = new Set<string>();
    const changes: Confirmed[] = [];
    for (const { plan, difference, ...change } of this.confirmed.toSorted(
      (a, b) => sizeOf(a) - sizeOf(b),
    )) {
      if (listed.has(change.signature)) continue;
      const fresh = [...difference.fields].filter(([name]) => !listed.has(name));
      for (const [name] of fresh) listed.add(name);
      const texts = fresh.slice(0, FIELDS_SHOWN_MAX).map(([, text]) => text);
      const planFile = directory && join(directory, `change-${changes.length + 1}.json`);
      if (planFile) writePlan(planFile, plan);
      changes.push({
        ...change,
        title: `${difference.request}: ${texts.join('; ')}`,
        ...(planFile && { planFile }),
      });
    }
    return changes;
  }

  private async record(side: Side, plan: Plan, pauseMs = 0): Promise<Recording> {
    const { builds, signal } = this.options;
    const fitted = fittedOrReason(plan, withRejectedFeatures(builds[side].scope));
    if (typeof fitted === 'string') return { observations: new Map(), lines: [], doubt: fitted };
    for (let tries = 1; ; tries++) {
      signal.throwIfAborted();
      const recording = await beside(() => record(this.grounds[side], fitted, pauseMs));
      if (recording.doubt === undefined || tries === RUN_TRIES) return recording;
    }
  }

  /** Runs a plan on the builds in turn, while a difference, or this one, remains in all runs. */
  private async repeat(plan: Plan, { count, delayedFrom = count }: Repetition, signature?: string) {
    const runs = { baseline: [] as Recording[], target: [] as Recording[] };
    const isWanted = ({ fields }: Difference): boolean =>
      signature === undefined || fields.has(signature);
    let differences: readonly Difference[] = [];
    for (let run = 0; run < count && (run < 2 || differences.length > 0); run++) {
      const side = run % 2 === 0 ? 'baseline' : 'target';
      runs[side].push(await this.record(side, plan, run < delayedFrom ? 0 : PAUSE_MS));
      const before = namesIn(differences);
      if (run > 0) differences = differencesOf(runs).filter(isWanted);
      const after = namesIn(differences);
      for (const name of before) if (!after.includes(name)) this.unsteady.add(name);
    }
    return { runs, differences };
  }

  private async scan(plan: Plan): Promise<readonly Difference[]> {
    const { counts, options } = this;
    const { runs, differences } = await this.repeat(plan, repetitions.scan);
    const old = runs.baseline[0]!;
    const now = runs.target[0]!;
    const shared = [...old.observations.keys()].filter((key) => now.observations.has(key));
    // A crash at the start is a finding of the search, and leaves nothing to compare.
    if (shared.length > 0 || old.crash || now.crash) counts.plans += 1;
    else this.doubt = old.doubt ?? now.doubt;
    counts.responses += shared.length;
    options.onProgress(
      `the responses to ${counts.plans} of ${options.plans.length} plans were compared`,
    );
    return differences;
  }

  /** Shrinks a plan whose difference recurs, and confirms it with new runs. */
  private async follow({ plan, signature }: Lead): Promise<Shrunk | undefined> {
    // Most differences that are noise end here, before any time goes to shrinking.
    const early = await this.repeat(plan, repetitions.beforeShrinking, signature);
    if (early.differences.length === 0) return undefined;
    const shrunk = await this.shrink({ plan, signature });
    const confirming = repetitions[this.unsteady.has(signature) ? 'unsteady' : 'confirming'];
    const { runs, differences } = await this.repeat(shrunk, confirming, signature);
    const [difference] = differences;
    if (difference === undefined) return undefined;
    const side = (['target', 'baseline'] as const).find((one) =>
      runs[one].every(({ crash }) => crash),
    );
    const crash = side && { crash: { side, crash: runs[side][0]!.crash! } };
    return {
      plan: shrunk,
      signature,
      difference,
      lines: runs[side ?? 'target'][0]!.lines,
      ...crash,
    };
  }

  private shrink({ plan, signature }: Lead): Promise<Plan> {
    let attempts = 0;
    const attempt = async (candidate: Plan): Promise<Plan | undefined> => {
      if (++attempts > SHRINK_ATTEMPTS_MAX) return undefined;
      const [again] = (await this.repeat(candidate, repetitions.shrinking, signature)).differences;
      return again && upTo(candidate, again);
    };
    const keepsRequests = this.options.builds.target.scope.isKubernetes;
    return shrinkPlan(plan, attempt, { sizes: [plan.cluster.members], keepsRequests });
  }
}

function namesIn(differences: readonly Difference[]): readonly string[] {
  return differences.flatMap(({ fields }) => [...fields.keys()]);
}

function upTo(plan: Plan, { stepCount }: Difference): Plan {
  return { ...plan, steps: plan.steps.slice(0, stepCount) };
}
