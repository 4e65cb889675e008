/**
 * A pattern describes the requests that triggered a known defect, so that later random sequences
 * can avoid it. If a sequence has similar requests in the same order, the last of them that is not
 * a basic put, read, delete or restart is removed. Basic requests always stay, since every sequence
 * needs them; a defect that they trigger is reported only once.
 */
import { firstResult } from '../../../src/basics/lists';
import type { Sequence } from '../../plans/draw/sequences';
import { arePlainTraits, traitsOf, type Traits } from '../../plans/format/requestTraits';

export interface Pattern {
  /** The traits (kind, options, state) of each request, up to the one with the wrong response. */
  readonly traits: readonly Traits[];
  /** What was wrong in the response, such as a field name. If absent, any mismatch matches. */
  readonly wrong?: string;
}

export function patternOf(steps: Sequence, wrong?: string): Pattern {
  const traits = traitsOf(steps);
  return wrong === undefined ? { traits } : { traits, wrong };
}

/** Removes steps until the sequence can no longer trigger any of these known defects. */
export function withoutPatterns(steps: Sequence, patterns: readonly Pattern[]): Sequence {
  const unusual = patterns.map(withoutFinalReads).filter((traits) => !traits.every(arePlainTraits));
  let remaining = steps;
  for (;;) {
    const traits = traitsOf(remaining);
    const index = firstResult(unusual, (pattern) => indexToRemove(traits, pattern));
    if (index === undefined) return remaining;
    remaining = remaining.filter((_, i) => i !== index);
  }
}

/** Whether a wrong response repeats a known defect, or is explained by a known data loss. */
export function isKnown(sent: Sequence, wrong: string, patterns: readonly Pattern[]): boolean {
  const traits = traitsOf(sent);
  if (patterns.some(isDataLoss) && traits.some((step) => step.has('restart'))) return true;
  return patterns.some((pattern) => {
    const [last, actual] = [pattern.traits.at(-1), traits.at(-1)];
    if (last === undefined || actual === undefined) return false;
    if ((pattern.wrong ?? wrong) !== wrong || !hasAll(actual, last)) return false;
    return matchIndexes(traits.slice(0, -1), pattern.traits.slice(0, -1)) !== undefined;
  });
}

/** Whether a defect is data loss: it needs only basic puts, reads or deletes and a restart. */
function isDataLoss({ traits }: Pattern): boolean {
  return traits.every(arePlainTraits) && traits.some((step) => step.has('restart'));
}

/** Drops a pattern's trailing basic reads: every sequence ends with a read of all keys anyway. */
function withoutFinalReads({ traits }: Pattern): readonly Traits[] {
  const isPlainRead = (step: Traits): boolean => step.has('range') && arePlainTraits(step);
  return traits.slice(0, traits.findLastIndex((step) => !isPlainRead(step)) + 1);
}

/** If the sequence matches the pattern, returns the index of the last non-basic matched request. */
function indexToRemove(traits: readonly Traits[], pattern: readonly Traits[]): number | undefined {
  return matchIndexes(traits, pattern)?.[pattern.findLastIndex((step) => !arePlainTraits(step))];
}

/** Returns the earliest indexes at which requests with the wanted traits occur in order. */
function matchIndexes(
  traits: readonly Traits[],
  pattern: readonly Traits[],
): readonly number[] | undefined {
  const indexes: number[] = [];
  for (const wanted of pattern) {
    const from = (indexes.at(-1) ?? -1) + 1;
    const index = traits.findIndex((step, i) => i >= from && hasAll(step, wanted));
    if (index < 0) return undefined;
    indexes.push(index);
  }
  return indexes;
}

function hasAll(traits: Traits, wanted: Traits): boolean {
  return [...wanted].every((trait) => traits.has(trait));
}
