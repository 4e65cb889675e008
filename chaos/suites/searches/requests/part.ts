/** Chooses the plans for one check of `requests`, and counts what they have shown. */
import fc from 'fast-check';
import type { Check } from '../../../../models/check';
import { confineToOwnKeys, forLiveCluster } from '../../../plans/draw/sequences';
import type { Plan } from '../../../plans/format/plan';
import type { CaseResult } from '../../../plans/execute/caseResult';
import type { Failure } from '../../../plans/execute/failure';
import { avoiding } from '../../../plans/search/avoidance';
import type { Choice } from '../../../plans/search/search';
import type { Result } from '../../../plans/triage/investigation';
import type { Random } from '../../../time/random';
import { isOpenRangeFailure } from './findings';
import { planOf } from './plans';
import type { Sequence } from '../../../plans/format/sequence';

export interface PartOptions {
  readonly check: Check;
  readonly members: number;
  /** The sequences that run first, and to their end even after a failure. */
  readonly fixed: readonly Sequence[];
  /** Default: the part has only fixed sequences, as `explore` generates such steps. */
  readonly drawn: fc.Arbitrary<Sequence> | undefined;
  /** Why the part must not run. */
  readonly skipReason: string | undefined;
  /** The part ends when it has compared this many drawn sequences, and this time is up. */
  readonly count: number;
  readonly seconds: number;
  readonly isLive: boolean;
  readonly random: Random;
}

/** A fixed sequence, and how its last run ended if that was early. */
interface Queued {
  readonly plan: Plan;
  readonly runs: number;
  readonly lastRun?: { readonly length: number; readonly stepCount: number };
}

/** How many sequences are drawn from one seed. fast-check makes the first ones simpler. */
const BATCH_SIZE = 5;
/** A fixed sequence is given up after this many runs. */
const RUNS_MAX = 30;
/** After this many plans in a row without a verdict, the store counts as unavailable. */
const DOUBTS_IN_A_ROW_MAX = 3;
/** The part also ends once half of its plans, and this many more, have had no verdict. */
const DOUBTS_SLACK = 10;

export const RANDOM_SEQUENCES = 'random sequences';

export class Part {
  readonly counts = {
    sequences: 0,
    [RANDOM_SEQUENCES]: 0,
    unsupported: 0,
    'keys read': 0,
    'keys after compactions': 0,
    'keys after restarts': 0,
  };
  answered = 0;
  /** Whether one of its plans is running. The next depends on how that one ends. */
  isBusy = false;
  readonly doubts: string[] = [];
  firstUnsupported: string | undefined;
  /** The last failure that ended a plan early. */
  lastFailure: Failure | undefined;
  private readonly queue: Queued[];
  private batch: Sequence[] = [];
  private doubtsInARow = 0;
  private endMs: number | undefined;

  constructor(readonly options: PartOptions) {
    this.queue = options.fixed.map((steps) => ({ plan: planOf(steps, options.members), runs: 0 }));
  }

  get isSilent(): boolean {
    return this.doubtsInARow >= DOUBTS_IN_A_ROW_MAX;
  }

  get isComplete(): boolean {
    return this.queue.length === 0 && this.counts[RANDOM_SEQUENCES] >= this.options.count;
  }

  /** How many sequences the part must run. */
  get size(): number {
    return this.options.fixed.length + this.options.count;
  }

  get doneShare(): number {
    const left =
      this.queue.length + Math.max(0, this.options.count - this.counts[RANDOM_SEQUENCES]);
    return this.isOver || left === 0 ? 1 : 1 - left / this.size;
  }

  get isOver(): boolean {
    const isHopeless =
      this.isSilent || this.doubts.length > DOUBTS_SLACK + this.counts.sequences / 2;
    const hasTime =
      this.options.drawn !== undefined && performance.now() < (this.endMs ?? Infinity);
    return this.options.skipReason !== undefined || isHopeless || (this.isComplete && !hasTime);
  }

  choose(known: readonly Result[]): Choice {
    const { drawn, random, members, seconds } = this.options;
    const [queued] = this.queue;
    this.isBusy = true;
    this.endMs ??= performance.now() + seconds * 1_000;
    if (queued !== undefined) return this.chooseFixed(queued, known);
    if (this.batch.length === 0)
      this.batch = fc.sample(drawn!, { numRuns: BATCH_SIZE, seed: random.integer(2 ** 31) });
    const plan = this.adapted(planOf(this.batch.shift()!, members), known);
    const onResult = (result: CaseResult): void => {
      this.count(plan, result);
      if (result.doubt === undefined) this.counts[RANDOM_SEQUENCES] += 1;
    };
    return { plan, onResult };
  }

  private chooseFixed({ plan: whole, runs, lastRun }: Queued, known: readonly Result[]): Choice {
    let plan = this.adapted(whole, known);
    // If no known defect explains where the last run ended, that step is left out.
    if (lastRun?.length === plan.steps.length && lastRun.stepCount > 0)
      plan = { ...plan, steps: plan.steps.toSpliced(lastRun.stepCount - 1, 1) };
    const onResult = (result: CaseResult): void => {
      const { failure, doubt, stepCount } = result;
      const isCutShort =
        failure === undefined ? doubt !== undefined : stepCount < plan.steps.length;
      const again = {
        plan,
        runs: runs + 1,
        ...(failure && { lastRun: { length: plan.steps.length, stepCount } }),
      };
      this.count(plan, result);
      this.queue.splice(0, 1, ...(isCutShort && runs < RUNS_MAX ? [again] : []));
    };
    return { plan, onResult };
  }

  private adapted(plan: Plan, known: readonly Result[]): Plan {
    // Most reads have no upper bound. If a store gets those wrong, they get one and stay.
    const needsBounds = known.some(isOpenRangeFailure);
    const steps = plan.steps.map((step) => {
      if (this.options.isLive) return forLiveCluster(step);
      return needsBounds && step.f === 'range' ? confineToOwnKeys(step) : step;
    });
    return avoiding(known, { ...plan, steps });
  }

  private count({ steps }: Plan, { counts: own, doubt, failure, unsupported }: CaseResult): void {
    const { counts } = this;
    const { keys = 0, keptKeys = 0 } = failure === undefined ? own : {};
    this.isBusy = false;
    this.answered += own.answered;
    this.doubtsInARow = doubt === undefined ? 0 : this.doubtsInARow + 1;
    this.firstUnsupported ??= unsupported;
    this.lastFailure = failure ?? this.lastFailure;
    if (doubt !== undefined) this.doubts.push(doubt);
    counts.sequences += 1;
    counts.unsupported += Number(unsupported !== undefined);
    counts['keys read'] += keys;
    counts['keys after restarts'] += keptKeys;
    if (steps.some(({ f }) => f === 'compact')) counts['keys after compactions'] += keys;
  }
}
