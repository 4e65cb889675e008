/** What a row of the conformance table declares about itself. */
import type { Category } from '../../../models/check';
import type { Capability } from '../../cluster/targets/target';
import type { RowContext } from './rowContext';

/**
 * What a row can take from others: a compaction takes the revisions that they are reading, and a
 * faulty store may not undo the rest. Such rows run last, one at a time and in this order.
 */
export const risks = ['recent revisions', 'the past', 'the members', 'all access'] as const;

export interface RowDefinition {
  /** Where the behaviour is documented, in one of the forms that `sources.ts` lists. */
  readonly source: string;
  /** Capability that the row requires. Default: none; the row is safe on a live cluster. */
  readonly needs?: Capability;
  readonly mayDestroy?: (typeof risks)[number];
  /** Whether it waits for seconds, and so starts before the others. Default false. */
  readonly isSlow?: true;
  /** Whether it also judges the responses that other rows got, and so runs last. Default false. */
  readonly isSummary?: true;
  /** The traits of requests that are left out of other rows and tests if this row fails. */
  readonly tests?: readonly string[];
  /** The fields and rules that it is about. If many rows meet such a mismatch, this one fails. */
  readonly fields?: readonly string[];
  /** The title of a row with such requests in plain conditions. Its mismatches are ignored. */
  readonly control?: string;
  /** Whether it runs first, to decide if the others run among awkward keys. Default false. */
  readonly isAboutKeys?: true;
  /** Whether its responses depend on timing, so that a record leaves them out. Default false. */
  readonly isConcurrent?: true;
  /** Whether it is left out for a store with one member. Default false. */
  readonly needsFollowers?: true;
  /** How severe a wrong result is. Default: as for the other rows of its area. */
  readonly category?: Category;
  /** Whether the profile's clients work without this behaviour. Default false. */
  readonly isOptional?: true;
  /** Whether the records of some versions lack it. Default false. */
  readonly isRecent?: true;
  /** Whether it is a plan, which sends its own steps and nothing else. Default false. */
  readonly isPlan?: true;
  /** Returns if the row works, and otherwise throws one of the errors of `assertions.ts`. */
  readonly run: (ctx: RowContext) => Promise<void>;
}

/** Whether a row is quick and harmless enough to be run only to explain the mismatch of another. */
export function mayExplain(row: RowDefinition): boolean {
  const { needs, isSlow, mayDestroy, isSummary, needsFollowers } = row;
  return !needs && !isSlow && !mayDestroy && !isSummary && !needsFollowers;
}

/** Rows by their short title. */
export type RowDefinitions = Readonly<Record<string, RowDefinition>>;

/** Gives a group of rows their common settings. */
export function allWith(settings: Partial<RowDefinition>, rows: RowDefinitions): RowDefinitions {
  return Object.fromEntries(
    Object.entries(rows).map(([title, row]) => [title, { ...settings, ...row }]),
  );
}

export const keyFields = ['version', 'create', 'mod', 'lease'];

export const compacting = { needs: 'compaction', mayDestroy: 'recent revisions' } as const;
