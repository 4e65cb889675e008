/** Gives each failed row its plan. The rows with the same plan have one defect. */
import { inParallel, type Stage } from '../../../stage';
import type { Attempts } from '../attempts';
import type { Mismatch } from '../mismatches';
import type { Row } from '../profiles';
import type { Entry, Outcome } from '../validation';
import { RowShrinker, type RowPlan } from './shrinking';

/** Most attempts only wait for events. */
const SHRINKING_AT_ONCE = 8;

/** Returns the mismatch that has failed a row, if the model has seen it. */
function causeOf(outcome: Outcome): Mismatch | undefined {
  const { mismatch, mismatches = [], disputes = [], code, isOfFollower, result } = outcome;
  if (mismatch !== undefined || result === 'noResponse') return mismatch;
  if (code !== undefined || isOfFollower)
    return disputes.findLast(({ evidence }) => evidence!.stepCount === outcome.steps!.length);
  // A row also meets fields that are wrong everywhere, but only these make its own checks fail.
  const telling = /^(?:kvs|succeeded|ignored-validity)$/;
  return [...mismatches, ...disputes].findLast(({ field }) => telling.test(field));
}

function mayShrinkTo(plan: RowPlan, other: RowPlan): boolean {
  const endOf = ({ mismatch, steps }: RowPlan): string => `${mismatch.field} ${steps.at(-1)!.f}`;
  const isAlike = endOf(plan) === endOf(other) && plan.key !== other.key;
  return isAlike && plan.steps.length >= other.steps.length;
}

export class Defects {
  private readonly plans = new Map<Row, RowPlan | undefined>();

  /** Shrinks the rows that it has not yet seen, and returns whether there were any. */
  async shrink(failed: readonly Entry[], attempts: Attempts, stage: Stage): Promise<boolean> {
    const due = failed.filter(
      ([row, outcome]) =>
        !this.plans.has(row) &&
        (row.mayDestroy ?? 'recent revisions') === 'recent revisions' &&
        causeOf(outcome)?.evidence !== undefined,
    );
    const shrinkAll = (entries: readonly Entry[], atOnce: number): Promise<void> => {
      const shrinker = new RowShrinker(attempts, stage.names.length, atOnce === 1);
      return inParallel(entries.length, atOnce, async (i) => {
        const [row, outcome] = entries[i]!;
        this.plans.set(row, await shrinker.shrinkRow(outcome, causeOf(outcome)!));
      });
    };
    // Beside other plans, a race can fail one whose requests do not overlap, or hide its failure.
    const harmless = due.filter(([row]) => !row.isConcurrent && !row.mayDestroy);
    await shrinkAll(harmless, SHRINKING_AT_ONCE);
    await shrinkAll(
      due.filter(([row]) => !this.plans.get(row)),
      1,
    );
    await this.shrinkAlike(due, new RowShrinker(attempts, stage.names.length, true));
    return due.length > 0;
  }

  /** Such a race may have stopped two plans of one defect at different sizes. */
  private async shrinkAlike(due: readonly Entry[], shrinker: RowShrinker): Promise<void> {
    const all = [...this.plans.values()].filter((plan) => plan !== undefined);
    for (const [row] of due) {
      const plan = this.plans.get(row);
      if (plan && all.some((other) => mayShrinkTo(plan, other)))
        this.plans.set(row, (await shrinker.shrink(plan.steps, plan.mismatch)) ?? plan);
    }
  }

  attachedTo(entries: readonly Entry[]): readonly Entry[] {
    // A follower that serves no request has one defect, whichever request it rejects.
    const keyOf = ([row, { isOfFollower }]: Entry): string | undefined =>
      isOfFollower ? 'follower' : this.plans.get(row)?.key;
    return entries.map((entry) => {
      const [row, outcome] = entry;
      const [shrunk, key] = [this.plans.get(row), keyOf(entry)];
      const [first] = (key !== undefined && entries.find((one) => keyOf(one) === key)) || entry;
      return [
        row,
        { ...outcome, ...(shrunk && { shrunk }), ...(first !== row && { sameAs: first }) },
      ];
    });
  }
}
