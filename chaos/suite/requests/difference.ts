/** The result of one request sequence: the first wrong response, and how much was checked. */
import type { Crash, findingKinds } from '../../../models';
import type { Script } from '../../../reports/runReport';
import type { Offence } from '../../reproduce/steps';
import type { SequenceStep } from './steps';

/** A response that differs from etcd's. */
export interface ResponseDiff {
  /** The requests up to the wrong response, each with its response. */
  readonly lines: readonly string[];
  readonly expected: string;
  readonly actual: string;
  /** The requests sent; the last one got the wrong response. */
  readonly sent: readonly SequenceStep[];
  /** Short name of the mismatch. Shrinking uses it to tell whether the failure is the same. */
  readonly wrong: string;
  /** The result of `mismatchIn`, if the response was compared with the model. */
  readonly field?: string;
  /** The general kind of defect (such as `lost` or `stale`) that this difference proves, if any. */
  readonly shows?: keyof typeof findingKinds | undefined;
  /** The member that got the last request. */
  readonly member?: string | undefined;
  /** Whether the store rejected the last request. */
  readonly isRejected?: boolean;
  /** When the requests with the wrong responses were made. */
  readonly offence?: Offence;
}

/** Counts of the keys verified by plain reads, after compactions and after restarts. */
export type KeysSeen = Partial<Record<(typeof keyCountNames)[number], number>>;
export const keyCountNames = [
  'keys read',
  'keys after compactions',
  'keys after restarts',
] as const;

export interface SequenceResult {
  readonly difference?: ResponseDiff;
  /** Number of requests that got a response. */
  readonly answered: number;
  /** Requests that the store rejected as unsupported. */
  readonly unsupported: readonly string[];
  readonly seen: KeysSeen;
}

/** Names of the response comparisons that are skipped because of an already found defect. */
export type SkippedComparisons = ReadonlySet<string>;

/** Entry of `SkippedComparisons` that disables comparing key versions in all responses. */
export const ALL_VERSIONS = 'versions';

/** Returns a name such as `revision of put` for a mismatch in the last request's response. */
export function comparisonNameOf(sent: readonly SequenceStep[], wrong: string): string {
  const isRestarted = sent.some(({ f }) => f === 'restart');
  return `${wrong} of ${sent.at(-1)?.f}${isRestarted ? ' after a restart' : ''}`;
}

/** A wrong response, crash or hang in one sequence. */
export interface SequenceFailure extends ResponseDiff {
  readonly crash?: Crash;
  readonly script?: Script;
  /** The file from which `explore` repeats the sequence, once that has been written. */
  planFile?: string;
}

export function isOutage({ crash, shows }: SequenceFailure): boolean {
  return crash !== undefined || shows === 'hang';
}
