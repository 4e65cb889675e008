/**
 * Shrinks the recorded requests of a failed row to a plan. Each attempt has new keys on the row's
 * own cluster, so it costs milliseconds, and is safe wherever the row was.
 */
import { canonicalJson } from '../../../../models/oracle/canonicalJson';
import { getOrInsert } from '../../../../models/lookups';
import type { Plan, Step } from '../../../plans/format/plan';
import { shrinkPlan } from '../../../plans/shrink/shrinkPlan';
import type { Attempt, Attempts } from '../attempts';
import type { Mismatch } from '../mismatches';
import { keptOf, keysIn, rowOf, stepsOf, withPlainNames } from './steps';
import { titleOfPlan } from './title';

export interface RowPlan {
  readonly steps: readonly Step[];
  /** Equal for the plans of one defect. */
  readonly key: string;
  readonly title: string;
  /** What is wrong in a run of the plan. */
  readonly mismatch: Mismatch;
  /** The requests and responses of that run. */
  readonly lines: readonly string[];
  /** The number of members with which the plan has failed. */
  readonly memberCount: number;
}

/** A row has this many runs to shrink. The longest rows need about half of them. */
const RUNS_MAX = 100;
const LOOKAHEAD = 3;

/** Returns the mismatch of a run that is the one which a row has failed for. */
export function mismatchLike(sought: Mismatch, run: Attempt): Mismatch | undefined {
  const isWatch = ({ traits }: Mismatch): boolean => traits[0] === 'watch';
  const isAlike = (one: Mismatch): boolean =>
    one.field === sought.field &&
    isWatch(one) === isWatch(sought) &&
    one.evidence?.error === sought.evidence!.error;
  return [...(run.mismatches ?? []), ...(run.disputes ?? [])].find(isAlike);
}

export class RowShrinker {
  /** The rows of one defect come to the same plans, each of which runs only once. */
  private readonly runs = new Map<string, Promise<Attempt>>();

  constructor(
    private readonly attempts: Attempts,
    private readonly memberCount: number,
    /** Whether no two attempts may overlap. */
    private readonly isAlone: boolean,
  ) {}

  /** Returns nothing if the requests do not fail when they are sent again, one after another. */
  shrinkRow(attempt: Attempt, sought: Mismatch): Promise<RowPlan | undefined> {
    const recorded = attempt.steps!.slice(0, sought.evidence!.stepCount);
    return this.shrink(stepsOf(recorded, attempt.wire!.prefix), sought);
  }

  async shrink(whole: readonly Step[], sought: Mismatch): Promise<RowPlan | undefined> {
    const { memberCount, isAlone } = this;
    if (whole.length === 0) return undefined;
    let runCount = 0;
    const failing = async (steps: readonly Step[]): Promise<readonly Step[] | undefined> => {
      if (steps.length === 0 || ++runCount > RUNS_MAX) return undefined;
      const found = mismatchLike(sought, await this.run(steps));
      return found && steps.slice(0, found.evidence!.stepCount);
    };
    const start = (await failing(onLastKeys(whole))) ?? (await failing(whole));
    if (start === undefined) return undefined;
    const shrunk = await shrinkPlan(
      { cluster: { members: memberCount }, steps: start },
      async (plan): Promise<Plan | undefined> => {
        const steps = await failing(plan.steps);
        return steps && { ...plan, steps };
      },
      {
        sizes: [],
        // An attempt with a watch mostly waits for further events.
        lookaheadOf: ({ steps }) =>
          !isAlone && steps.some(({ f }) => f === 'watch') ? LOOKAHEAD : 0,
        // A simpler form of a request may be rejected for another reason.
        keepsRequests: this.attempts.writeMode === 'kubernetes' || sought.field === 'rejected',
        withSteps: (plan, kept) => ({ ...plan, steps: keptOf(plan.steps, kept) }),
      },
    );
    runCount = 0;
    const steps = (await failing(withPlainNames(shrunk.steps))) ?? shrunk.steps;
    const run = await this.run(steps);
    const mismatch = mismatchLike(sought, run);
    if (mismatch === undefined) return undefined;
    const key = canonicalJson([mismatch.field, steps]);
    const title = titleOfPlan(steps, mismatch);
    return { steps, key, title, mismatch, lines: run.lines ?? [], memberCount };
  }

  private run(steps: readonly Step[]): Promise<Attempt> {
    return getOrInsert(this.runs, canonicalJson(steps), () => this.attempts.run(rowOf(steps)));
  }
}

/** Most failures need only the steps that name the keys of the last one. */
function onLastKeys(steps: readonly Step[]): readonly Step[] {
  const keys = keysIn(steps.at(-1)!);
  const isNeeded = (step: Step): boolean =>
    keysIn(step).length === 0 || keysIn(step).some((key) => keys.includes(key));
  return keptOf(steps, steps.filter(isNeeded));
}
