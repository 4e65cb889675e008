/** Formats a request and its reply as a line of a case's trace. */
import type { Addressed } from '../../format/plan';
import type { Reply } from '../checking/reply';
import { describeReply, type Exchange } from '../checking/responses';
import { describePlanned } from '../../format/describe';

/** A request of a concurrent group gets its times in that group, which show what overlapped. */
export function describeExchange(
  memberNames: readonly string[],
  sent: Exchange & Addressed & { readonly actual: Reply },
  groupStartMs?: number,
): string {
  const { request, actual, startMs, endMs } = sent;
  const [from, to] = [startMs, endMs].map((ms) => (ms - (groupStartMs ?? 0)).toFixed(1));
  const timing = groupStartMs === undefined ? '' : `, concurrently, ${from} to ${to} ms`;
  const route = describeRoute(memberNames, sent);
  return `${route}${timing}: ${describePlanned(request)} -> ${describeReply(actual)}`;
}

/** Says who sends a request, to which member, and by which way. */
export function describeRoute(memberNames: readonly string[], { step, member }: Addressed): string {
  const { user, via, cancelMs } = step;
  const sender = user === undefined ? '' : user === '' ? ', without a login' : `, as ${user}`;
  const end = cancelMs === undefined ? '' : `, cancelled after ${cancelMs} ms`;
  return `${memberNames[member]}${sender}${via ? `, via ${via}` : ''}${end}`;
}
