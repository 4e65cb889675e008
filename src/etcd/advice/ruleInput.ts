/** The input and the result of the advice rules for one member, and the phrases that they share. */
import type { Reach } from './maintenance';
import type { MemoryEstimate } from './memory';
import type { QuotaGrowth } from './quotaGrowth';
import type { Remedy } from './remedies';
import type { Retention } from './retention';
import type { Scrape } from './scrape';
import { amountText, bytesText, keyText } from './text';
import type { WriteSummary } from './writes';

/** The severity of advice. `limit` means that a limit is exceeded: `advise` exits with code 1. */
export type AdviceLevel = 'limit' | 'warning';

export interface Advice {
  readonly rule: string;
  readonly level: AdviceLevel;
  readonly what: string;
  /** The items that `what` sums up, most important first. */
  readonly details?: readonly string[];
  readonly remedies: readonly Remedy[];
  /** Whether the remedies are steps to take in order. Default: they are alternatives. */
  readonly inOrder?: boolean;
  /** The memory that the Raft log will need if the writes go on, if that is known. */
  readonly forecastBytes?: number | undefined;
}

/** Advice merged across members, with the URLs of all affected ones (none if cluster-wide). */
export interface SharedAdvice extends Advice {
  readonly urls: readonly string[];
  /** For a known problem: the reason and the expiry date. */
  readonly known?: string | undefined;
}

export interface AdviceInput extends Reach {
  readonly first: Scrape;
  readonly last: Scrape;
  readonly memory: MemoryEstimate;
  readonly retention: Retention;
  /** Set if the database grows so fast that it would reach its quota within a day. */
  readonly growth?: QuotaGrowth | undefined;
  /** The writes that were observed; undefined if there were none. */
  readonly writes?: WriteSummary | undefined;
  /** The memory that the machine or container gives this member. */
  readonly memoryLimitBytes: number;
  /** Whether `memoryLimitBytes` is only a default, because the operator gave no limit. */
  readonly isLimitAssumed?: boolean | undefined;
  /** Index of the newest entry that any member has applied. */
  readonly newestApplied: number;
  /** Whether the NOSPACE alarm is raised, which is reported for the whole cluster. */
  readonly isFull?: boolean;
}

export type Rule = (input: AdviceInput) => Omit<Advice, 'rule'> | undefined;

export function warning(what: string, ...remedies: readonly Remedy[]): Omit<Advice, 'rule'> {
  return { level: 'warning', what, remedies };
}

export const share = (part: number, whole: number): string =>
  `${Math.round((100 * part) / whole)}%`;

export function severityOf(value: number, warnAt: number, limit: number): AdviceLevel | undefined {
  return value > limit ? 'limit' : value > warnAt ? 'warning' : undefined;
}

export function limitShareText(bytes: number, input: AdviceInput): string {
  const { memoryLimitBytes: limit, isLimitAssumed = false } = input;
  return isLimitAssumed
    ? `${share(bytes, limit)} of an assumed ${bytesText(limit)} (set --memory-limit)`
    : `${share(bytes, limit)} of the ${bytesText(limit)} limit`;
}

/** Returns the words that follow a size to compare it with the live data, if that is known. */
export function liveDataText({ liveBytes, isLiveExact }: Retention): string {
  if (liveBytes === undefined) return '';
  return ` for ${isLiveExact ? '' : 'about '}${bytesText(liveBytes)} of live data`;
}

export function culpritText({ culprit, isLiveExact }: Retention): string {
  if (culprit === undefined) {
    return isLiveExact ? 'no single live key accounts for it' : 'the key behind it was not found';
  }
  const { key, valueBytes, version } = culprit;
  return `${keyText(key)} (${bytesText(valueBytes)}) was written ${amountText(version, 'time')}`;
}
