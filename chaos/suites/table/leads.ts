/**
 * Turns rows of the conformance table into work for the searches. A small incompatibility would
 * otherwise be met in a long plan, cost minutes of shrinking, and end the plans that meet it later.
 */
import type { Sequence } from '../../plans/draw/sequences';
import { effectsOfRows } from './effects';
import type { Outcomes } from './validate';

/** Returns the requests of the wrong rows. `requests` runs them first, and has little to shrink. */
export function sequencesIn(outcomes: Outcomes): readonly Sequence[] {
  return [...outcomes.values()].flatMap(({ wrongRow, plan }) => (wrongRow && plan ? [plan] : []));
}

/** Returns the options that the store gets wrong or rejects. Most generated cases omit them. */
export function flawsIn(outcomes: Outcomes): readonly string[] {
  return [...outcomes].flatMap(([{ title }, { wrongRow, result }]) =>
    wrongRow || result === 'unsupported' ? (effectsOfRows[title]?.options ?? []) : [],
  );
}
