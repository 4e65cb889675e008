/**
 * Checks that header revisions never decrease, per member and for linearizable requests overall.
 *
 * This needs only headers, so it also catches a store whose values look right. Serializable reads
 * and lease renewals are compared only within one member, and not across a restart. On a live
 * cluster only linearizable requests are checked, because a proxy may hide which member responded.
 */

import type { FaultRecord, Operation, TxnInput, TxnOperation } from '../../src/history';
import { causeOfKind } from '../check';
import {
  blame,
  defineRule,
  excusedIfLive,
  opName,
  ruleResult,
  withCause,
  type Rule,
  type RuleResult,
} from './rule';
import { findingKinds } from '../findingKinds';

const CLUSTER = 'the cluster';

/** Fails with the first response whose revision is below an earlier one in the same group. */
function checkGroups(
  rule: Rule,
  operations: readonly Operation[],
  faults: readonly FaultRecord[],
  groupOf: (operation: Operation) => string | undefined,
  isExcused: (earlier: Operation, later: Operation) => boolean = () => false,
): RuleResult {
  const calls = operations.filter((operation) => {
    const { rev = 0, return: end } = operation;
    return rev !== 0 && end !== Infinity && groupOf(operation) !== undefined;
  });
  calls.sort((a, b) => a.call - b.call || (a.callIndex ?? 0) - (b.callIndex ?? 0));
  const returns = [...calls].sort(inOrderOfReturns);
  const highest = new Map<string, Operation>();
  let returned = 0;
  let decrease: { group: string; earlier: Operation; later: Operation } | undefined;
  for (const later of calls) {
    for (; returned < returns.length; returned++) {
      const earliest = returns[returned]!;
      if (isCalledBefore(later, earliest)) break;
      const top = highest.get(groupOf(earliest)!);
      if (!top || earliest.rev! > top.rev!) highest.set(groupOf(earliest)!, earliest);
    }
    const group = groupOf(later)!;
    const earlier = highest.get(group);
    if (!earlier || earlier.rev! <= later.rev! || isExcused(earlier, later)) continue;
    if (decrease && inOrderOfReturns(decrease.later, later) <= 0) continue;
    decrease = { group, earlier, later };
  }
  if (!decrease) return ruleResult(rule, calls.length, undefined, 'no response carried a revision');
  const { group, earlier, later } = decrease;
  const between = faults.find(({ phase, targets, time }) => {
    const isRelevant = targets.length === 0 || group === CLUSTER || targets.includes(group);
    return phase === 'injected' && isRelevant && time >= earlier.return && time <= later.return;
  });
  const after = between === undefined ? '' : ` (with the fault ${between.fault} in between)`;
  const message = `${group} responded with revision ${later.rev} after revision ${earlier.rev}`;
  return ruleResult(rule, calls.length, blame(message + after, earlier, later));
}

export function inOrderOfReturns(a: Operation, b: Operation): number {
  return a.return - b.return || (a.returnIndex ?? 0) - (b.returnIndex ?? 0);
}

/** Whether `call` began before `returned` ended. Ties count as overlap, to avoid false alarms. */
function isCalledBefore(call: Operation, returned: Operation): boolean {
  if (call.call !== returned.return) return call.call < returned.return;
  return (call.callIndex ?? 0) <= (returned.returnIndex ?? 0);
}

const memberRule = defineRule({
  id: 'revisions',
  title: "The revision in a member's responses never decreases",
  ...findingKinds.revisionsBack,
  onLoss: 'shows at a member',
});
const clusterRule = defineRule({
  id: 'revisions-cluster',
  title: 'The revision of linearizable responses never decreases, across all members',
  ...findingKinds.revisionsBack,
  onLoss: 'shows',
});

const headerRule = defineRule({
  id: 'headers',
  title: 'Each response carries a header with the revision of the store',
  ...findingKinds.headers,
  isSameInAllRuns: true,
});

const headersOfLeases = causeOfKind(findingKinds.headers, 'leases', {
  failureTitle: 'The revocation of a lease had no revision in its header',
  category: 'api',
});

/** The API leaves the revision unset for a call that does not touch the keys. */
const WITHOUT_KEYS = /^lease(?!Revoke)/;

/** Checks that responses have a revision. Only for runs that record every header. */
export function checkHeaders(
  operations: readonly Operation[],
  { isInUse = false } = {},
): RuleResult {
  const succeeded = operations.filter(({ outcome }) => outcome === 'ok');
  const headerless = succeeded.filter(({ f, rev }) => rev === undefined && !WITHOUT_KEYS.test(f));
  const violationOf = (first: Operation | undefined) =>
    first && blame(`the response to ${opName(first)} has no header, or revision 0 in it`, first);
  const ofKeys = violationOf(headerless.find((op) => !isLeaseRequest(op)));
  // Clients need no header in lease responses, and some stores, such as kine, send none.
  const ofLeases = withCause(headersOfLeases, violationOf(headerless.find(isLeaseRequest)));
  const result = ruleResult(
    headerRule,
    succeeded.length,
    ofKeys ?? ofLeases,
    'no operation succeeded',
  );
  const why = 'clients do not use the header revision of lease responses';
  return excusedIfLive(isInUse && ofKeys === undefined, result, why);
}

function isLeaseRequest({ f, input }: Operation): boolean {
  const isRevocation = (input as { readonly by?: string } | null | undefined)?.by === 'revoke';
  return f.startsWith('lease') || (f === 'release' && isRevocation);
}

export function checkRevisions(
  operations: readonly Operation[],
  faults: readonly FaultRecord[] = [],
  { isInUse = false } = {},
): RuleResult {
  // A restarted member may serve older revisions to non-linearizable requests while it catches up.
  const isExcused = (earlier: Operation, later: Operation): boolean => {
    const isBetween = ({ targets, time }: FaultRecord): boolean =>
      targets.includes(later.member!) && time >= earlier.call && time <= later.return;
    return !isLinearizable(later) && (isInUse || faults.some(isBetween));
  };
  return checkGroups(memberRule, operations, faults, ({ member }) => member, isExcused);
}

export function checkClusterRevisions(
  operations: readonly Operation[],
  faults: readonly FaultRecord[] = [],
): RuleResult {
  const groupOf = (operation: Operation) => (isLinearizable(operation) ? CLUSTER : undefined);
  return checkGroups(clusterRule, operations, faults, groupOf);
}

/** Whether a request is serializable; a transaction is if it has only serializable reads. */
function isSerializable({ f, input }: Operation): boolean {
  if (f === 'txn' && input !== null && typeof input === 'object') {
    const { success = [], failure = [] } = input as Partial<TxnInput>;
    return success.every(isSerializableRead) && failure.every(isSerializableRead);
  }
  return (input as { readonly serializable?: boolean } | null | undefined)?.serializable === true;
}

function isSerializableRead(request: TxnOperation): boolean {
  return request.f === 'range' && request.value.serializable === true;
}

/** Whether the request is linearizable, so that its response must reflect all earlier writes. */
export function isLinearizable(operation: Operation): boolean {
  // Membership calls, renewals and queries of leases may be served by a member that lags.
  if (/^(?:member|leaseKeepAlive|leaseTimeToLive|leaseLeases)/.test(operation.f)) return false;
  return !isSerializable(operation);
}
