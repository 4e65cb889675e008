/**
 * Checks that header revisions never decrease, per member and for linearizable requests overall.
 *
 * This needs only headers, so it also catches a store whose values look right. Serializable reads
 * and lease renewals are compared only within one member, and not across a restart. On a live
 * cluster only linearizable requests are checked, because a proxy may hide which member responded.
 */

import type { FaultRecord, Operation, TxnInput, TxnOperation } from '../../src/history';
import { downgradeViolation } from './liveCluster';
import { defineRule, opName, ruleResult, responseEvidence } from './rule';
import type { RuleResult, Violation } from './rule';
import { findingKinds } from '../findingKinds';

interface Decrease {
  readonly group: string;
  /** The operation with the higher revision, which returned first. */
  readonly earlier: Operation;
  /** The operation with the lower revision, called after `earlier` had returned. */
  readonly later: Operation;
}

/** Finds the first response whose revision is below an earlier one in the same group. */
function findDecrease(
  operations: readonly Operation[],
  groupOf: (operation: Operation) => string | undefined,
  isExcused: (earlier: Operation, later: Operation) => boolean = () => false,
): { readonly checked: number; readonly decrease: Decrease | undefined } {
  const calls = operations.filter((operation) => {
    const { rev = 0, return: end } = operation;
    return rev !== 0 && end !== Infinity && groupOf(operation) !== undefined;
  });
  calls.sort((a, b) => a.call - b.call || (a.callIndex ?? 0) - (b.callIndex ?? 0));
  const returns = [...calls].sort(inOrderOfReturns);
  const highest = new Map<string, Operation>();
  let returned = 0;
  let decrease: Decrease | undefined;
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
  return { checked: calls.length, decrease };
}

export function inOrderOfReturns(a: Operation, b: Operation): number {
  return a.return - b.return || (a.returnIndex ?? 0) - (b.returnIndex ?? 0);
}

/** Whether `call` began before `returned` ended. Ties count as overlap, to avoid false alarms. */
function isCalledBefore(call: Operation, returned: Operation): boolean {
  if (call.call !== returned.return) return call.call < returned.return;
  return (call.callIndex ?? 0) <= (returned.returnIndex ?? 0);
}

const memberRule = defineRule(
  {
    id: 'revisions',
    title: "The revision in a member's responses never decreases",
    ...findingKinds.revisionsBack,
    ...responseEvidence,
  },
  { onLoss: 'shows at a member' },
);
const clusterRule = defineRule(
  {
    id: 'revisions-cluster',
    title: 'The revision of linearizable responses never decreases, across all members',
    ...findingKinds.revisionsBack,
    ...responseEvidence,
  },
  { onLoss: 'shows' },
);

const headerRule = defineRule(
  {
    id: 'headers',
    title: 'Each response carries a header with the revision of the store',
    ...findingKinds.headers,
    ...responseEvidence,
  },
  { isSameInAllRuns: true },
);

export interface RevisionRuleOptions {
  /** Whether this is a live cluster, possibly behind a load balancer or proxy. Default false. */
  readonly isInUse?: boolean;
}

/** Checks that responses have a revision. Only for runs that record every header. */
export function checkHeaders(
  operations: readonly Operation[],
  { isInUse = false }: RevisionRuleOptions = {},
): RuleResult {
  const succeeded = operations.filter(({ outcome }) => outcome === 'ok');
  const headerless = succeeded.filter(({ rev }) => rev === undefined);
  const first = headerless.find((op) => !isLeaseRequest(op)) ?? headerless[0];
  const violation = first && {
    message: `the response to ${opName(first)} has no header, or revision 0 in it`,
    operations: [first],
    culprit: first,
  };
  const result = ruleResult(headerRule, succeeded.length, violation, 'no operation succeeded');
  // Clients need no header in lease responses, and some stores, such as kine, send none.
  const isHeaderNeeded = first === undefined || !isLeaseRequest(first);
  return isInUse && !isHeaderNeeded
    ? downgradeViolation(result, 'clients do not use the header revision of lease responses')
    : result;
}

function isLeaseRequest({ f, input }: Operation): boolean {
  const isRevocation = (input as { readonly by?: string } | null | undefined)?.by === 'revoke';
  return f.startsWith('lease') || (f === 'release' && isRevocation);
}

export function checkRevisions(
  operations: readonly Operation[],
  faults: readonly FaultRecord[] = [],
  { isInUse = false }: RevisionRuleOptions = {},
): RuleResult {
  if (isInUse) {
    return checkMemberRevisions(operations, faults, (_, later) => !isLinearizable(later));
  }
  // A restarted member may serve older revisions to non-linearizable requests while it catches up.
  const isExcused = (earlier: Operation, later: Operation): boolean =>
    !isLinearizable(later) &&
    faults.some(
      ({ targets, time }) =>
        targets.includes(later.member!) && time >= earlier.call && time <= later.return,
    );
  return checkMemberRevisions(operations, faults, isExcused);
}

function checkMemberRevisions(
  operations: readonly Operation[],
  faults: readonly FaultRecord[],
  isExcused: (earlier: Operation, later: Operation) => boolean,
): RuleResult {
  const { checked, decrease } = findDecrease(operations, ({ member }) => member, isExcused);
  return ruleResult(
    memberRule,
    checked,
    violationOf(decrease, faults),
    'no response carried a revision',
  );
}

export function checkClusterRevisions(
  operations: readonly Operation[],
  faults: readonly FaultRecord[] = [],
): RuleResult {
  const { checked, decrease } = findDecrease(operations, (op) =>
    isLinearizable(op) ? 'the cluster' : undefined,
  );
  return ruleResult(
    clusterRule,
    checked,
    violationOf(decrease, faults),
    'no response carried a revision',
  );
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

function violationOf(
  decrease: Decrease | undefined,
  faults: readonly FaultRecord[],
): Violation | undefined {
  if (decrease === undefined) return undefined;
  const { group, earlier, later } = decrease;
  const isClusterWide = group === 'the cluster';
  const between = faultBetween(faults, earlier, later, isClusterWide ? undefined : group);
  const after = between === undefined ? '' : ` (with the fault ${between.fault} in between)`;
  const [high, low] = [earlier.rev, later.rev];
  const message = `${group} responded with revision ${low} after revision ${high}${after}`;
  return { message, operations: [earlier, later], culprit: later };
}

/** Returns the first fault injected between two responses, optionally at one member. */
export function faultBetween(
  faults: readonly FaultRecord[],
  earlier: Pick<Operation, 'return'>,
  later: Pick<Operation, 'return'>,
  member?: string,
): FaultRecord | undefined {
  return faults.find(
    ({ phase, targets, time }) =>
      phase === 'injected' &&
      time >= earlier.return &&
      time <= later.return &&
      (targets.length === 0 || member === undefined || targets.includes(member)),
  );
}
