/**
 * The one wait for service: after a start, after a fault, before a check, or when a hang is
 * suspected. The callers differ only in the request that each member must serve.
 */
import { pollUntil, type PollOptions } from './wait';

/** How long a cluster may take to recover from a fault, unless a test sets another limit. */
export const HEAL_LIMIT_MS = 30_000;

export interface ServiceOptions extends PollOptions {
  /** The timeout of the first requests. Default 2,000 ms. */
  readonly firstTimeoutMs?: number;
}

/** Sends a request to a member. Returns what went wrong, or nothing if the member serves. */
export type ServiceProbe<Member, Problem> = (
  member: Member,
  timeoutMs: number,
) => Promise<Problem | undefined>;

const FIRST_TIMEOUT_MS = 2_000;
/** No single request takes more than this share of the limit, so that several are tried. */
const TIMEOUT_SHARE_MAX = 0.25;

/**
 * Probes each member until it has served once. Returns the last problems of those that did not
 * within the limit, in their order. An error of a probe ends the wait.
 *
 * The timeout grows. A request that is lost in an election is thus repeated soon, and a store that
 * is only slow still gets the time to respond.
 */
export async function waitForService<Member, Problem>(
  members: readonly Member[],
  probe: ServiceProbe<Member, Problem>,
  options: ServiceOptions,
): Promise<readonly Problem[]> {
  const { limitMs, firstTimeoutMs = FIRST_TIMEOUT_MS } = options;
  const timeoutMsMax = Math.max(firstTimeoutMs, TIMEOUT_SHARE_MAX * limitMs);
  let waiting = members;
  let problems: readonly Problem[] = [];
  await pollUntil(async (waitedMs) => {
    const timeoutMs = Math.round(Math.min(timeoutMsMax, firstTimeoutMs + waitedMs / 2));
    const results = await Promise.all(waiting.map((member) => probe(member, timeoutMs)));
    waiting = waiting.filter((_, i) => results[i] !== undefined);
    problems = results.filter((problem) => problem !== undefined);
    return waiting.length === 0;
  }, options);
  return problems;
}
