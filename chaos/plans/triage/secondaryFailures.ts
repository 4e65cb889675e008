/** Chooses which of the failures that show in the runs for another one are examined too. */
import { couldExplain } from './comparison';
import { conditionsOfStep } from './conditions';
import type { Counterexample } from './defects';
import { alwaysFails } from './rates';
import type { Source } from './register';
import type { StoredDefect } from './stored';

/** The case that a failure comes from. */
export interface Origin extends Omit<Source, 'place'> {
  /** The plan of a situation is about only some failures. */
  readonly isSituation?: boolean;
  /** Whether the failure proves itself, so that no rerun can dismiss it. */
  readonly isProven?: boolean;
}

export class SecondaryFailures {
  private readonly kinds = new Set<string>();

  /** A run `mayPass` in spite of a failure if it knows defects, or has a baseline. */
  constructor(
    private readonly stored: readonly StoredDefect[],
    private readonly mayPass: boolean,
  ) {}

  /** Returns whether a failure is the first of its kind, and must be examined. */
  admits(found: Counterexample, origin: Origin): boolean {
    const kind = this.kindOf(found, origin);
    if (kind !== undefined) this.kinds.add(kind);
    return kind !== undefined;
  }

  /** Returns the same text for failures that are alike, and none if one needs no examination. */
  kindOf(found: Counterexample, { caseNumber, isSituation, isProven }: Origin): string | undefined {
    const { failure } = found;
    const failsAnyway = isProven === true && !this.mayPass;
    if (failure.crash === undefined && (failsAnyway || isSituation)) return undefined;
    const rivals = this.stored.filter((one) => one.defect && couldExplain(one, found));
    // A failure that a stored defect would have caused anyway says nothing about another one.
    if (rivals.some((one) => alwaysFails(one.shows) && one.hasSymptomOf(failure))) return undefined;
    // Shrinking makes countless forms of a transaction, so its position stands for it.
    const { step } = failure;
    const place = step?.f === 'txn' ? found.plan.steps.length : step && conditionsOfStep(step);
    const names = rivals.map(({ shows }) => shows.signature);
    const kind = [caseNumber, failure.symptom, place, names].join();
    return this.kinds.has(kind) ? undefined : kind;
  }
}
