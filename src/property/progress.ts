/** The liveness check: after all faults are healed, clients must get responses again. */

import { isCalm, type Plan, type PlannedOperation } from './plan';
import type { OperationResponse } from './vocabulary';

/**
 * Which kinds of operation are retried after the faults: all that have not succeeded since, or,
 * in a sample of the plans, those whose last attempt got no result, which costs almost nothing.
 */
type ProgressCheck = 'all' | 'sample' | 'none';

export interface Progress {
  readonly check: ProgressCheck;
  readonly limitMs: number;
}

/** The default time limit for progress, as a multiple of the timeout of one operation. */
const PROGRESS_TIMEOUTS = 20;
/** The sample depends on the seed of a plan, and includes 0, the seed of hand-written plans. */
export const SAMPLED_ONE_IN = 4;
/** The time that any Raft gets to recover, since its timeouts and its backoff are unknown. */
export const RECOVERY_MS_MIN = 30_000;
/** A client pauses between two attempts for this share of the timeout. */
export const RETRY_PAUSE_SHARE = 0.2;

/** Interprets the options of a test. */
export function progressOf(
  { progress, eventuallyMs }: { readonly progress?: boolean; readonly eventuallyMs?: number },
  timeoutMs: number,
  isOnByDefault: boolean,
): Progress {
  const defaultMs = PROGRESS_TIMEOUTS * timeoutMs;
  if (progress !== undefined)
    return { check: progress ? 'all' : 'none', limitMs: eventuallyMs ?? defaultMs };
  // A short limit that a test chose for `eventually` must not tighten a check it did not ask for.
  const limitMs = Math.max(defaultMs, eventuallyMs ?? 0);
  return { check: isOnByDefault ? 'sample' : 'none', limitMs };
}

/** Whether the store served a request. A failed compare-and-swap is a result, `Refused` is not. */
export function isServed({ error }: OperationResponse): boolean {
  return error === undefined;
}

interface Attempt {
  readonly planned: PlannedOperation;
  readonly startMs: number;
  readonly isServed: boolean;
}

/** Remembers the last attempt of each kind of operation in one run. */
export class LastAttempts {
  private readonly attempts = new Map<string, Attempt>();

  constructor(private readonly check: ProgressCheck) {}

  record(planned: PlannedOperation, startMs: number, response: OperationResponse): void {
    this.attempts.set(planned.f, { planned, startMs, isServed: isServed(response) });
  }

  /** Returns the operations to retry, given the time at which the last fault ended. */
  toRetry(healedMs: number): readonly PlannedOperation[] {
    const { check } = this;
    return [...this.attempts.values()]
      .filter((attempt) => !attempt.isServed || (check === 'all' && attempt.startMs <= healedMs))
      .map(({ planned }) => ({ ...planned, held: [] }));
  }
}

/** Returns the last operation of each kind in a plan. */
export function oneOfEachKind({ operations }: Plan): readonly PlannedOperation[] {
  return [...new Map(operations.map((operation) => [operation.f, operation])).values()];
}

/** A pause or a delayed message cannot be healed early, so a time limit starts after this long. */
export function lingeringMsOf({ operations, faults }: Plan): number {
  const delays = [...operations, ...faults].flatMap(({ held }) => held);
  return Math.max(0, ...delays, ...faults.map((fault) => fault.for));
}

/** Returns undefined if progress is not checked after this plan. */
export function attemptsFor(check: ProgressCheck, plan: Plan): LastAttempts | undefined {
  // A calm plan shows whether the store responds at all; one with only delays has nothing to heal.
  const isSampled = plan.seed % SAMPLED_ONE_IN === 0 && (plan.faults.length > 0 || isCalm(plan));
  const isChecked = check === 'all' || (check === 'sample' && isSampled);
  return isChecked ? new LastAttempts(check) : undefined;
}

/** Describes an operation that was retried in vain. `outage` says which members were lost. */
export function stallText(
  f: string,
  limitMs: number,
  lastError: string | undefined,
  {
    outage,
    hasFaults = true,
  }: { readonly outage?: string | undefined; readonly hasFaults?: boolean } = {},
): string {
  const error = lastError === undefined ? '' : `; last error: ${lastError}`;
  const stalled = `"${f}" did not succeed within ${limitMs} ms`;
  if (outage !== undefined) return `no failover: ${stalled} while only ${outage}${error}`;
  const when = hasFaults ? 'after all faults were healed' : 'without any fault';
  return `no progress: ${stalled} ${when}${error}`;
}
