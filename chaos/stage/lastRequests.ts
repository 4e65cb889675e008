/** Finds the requests that preceded a hang or a panic of a member, in a history of any kind. */
import { describeCompletion, describeInvocation, hasResponse } from '../../reports';
import type { History, Operation } from '../../src/history';

const LISTED_MAX = 6;

function sentTo({ operations }: History, member: string, time: number): readonly Operation[] {
  return operations.filter((one) => (one.member ?? member) === member && one.call <= time);
}

/**
 * Returns the request that is the most likely cause of what happened at `time`: the first one after
 * the member's last response and its last fault, or else the last one that it was sent.
 */
export function precedingRequest(
  history: History,
  member: string,
  time: number,
): Operation | undefined {
  const sent = sentTo(history, member, time);
  const healing = history.faults.findLast(
    (fault) => fault.phase === 'healed' && fault.targets.includes(member) && fault.time <= time,
  );
  const isExplained = (one: Operation): boolean =>
    hasResponse(one) || (healing !== undefined && one.call < healing.time);
  return sent[sent.findLastIndex(isExplained) + 1] ?? sent.at(-1);
}

/** Lists the requests up to that one, with their outcomes. */
export function lastRequests(history: History, member: string, time: number): readonly string[] {
  const last = precedingRequest(history, member, time);
  if (last === undefined) return [];
  const lines = sentTo(history, member, last.call)
    .slice(-LISTED_MAX)
    .map((one) => `  ${describeInvocation(one)} -> ${describeCompletion(one)}`);
  return [`the last requests to ${member}:`, ...lines];
}
