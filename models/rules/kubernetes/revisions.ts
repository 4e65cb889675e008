/**
 * Checks that header revisions of reads and writes never decrease in real time, across members, and
 * that each revision of an object identifies one value. Gaps are allowed.
 */

import { requestedRevisionOf, type FaultRecord, type Operation } from '../../../src/history';
import { checkClusterRevisions } from '../revisions';
import { defineRule, ruleResult, type RuleResult, type Violation } from '../rule';
import { describeLedgerChange, proofOf, type LedgerChange, type ObjectLedger } from './ledger';
import { isList, writeOf } from './requests';
import { findingKinds } from '../../findingKinds';

const rule = defineRule({
  id: 'kubernetes-revisions',
  title: 'Revisions never decrease, and no two versions of an object share a revision',
  ...findingKinds.wrongRevisions,
  onLoss: 'shows',
});

/** Whether the operation's header revision matters to clients: writes and current reads. */
function hasHeader(operation: Operation): boolean {
  if (isList(operation)) return requestedRevisionOf(operation) === 0;
  // The rule for guards checks what Kubernetes needs from the header of a conflict.
  return /^(?:txn|put|delete)$/.test(operation.f) && writeOf(operation)?.outcome !== 'refused';
}

export function checkObjectRevisions(
  operations: readonly Operation[],
  faults: readonly FaultRecord[],
  ledger: ObjectLedger,
): RuleResult {
  const headers = checkClusterRevisions(operations.filter(hasHeader), faults);
  const older = headers.violation && { ...headers.violation, kind: findingKinds.revisionsBack };
  const wrong = findWrongHeader(ledger) ?? findConflict(ledger) ?? findShared(ledger);
  return ruleResult(rule, headers.looked, [older, wrong], 'no response carried a revision');
}

/** Reports a write whose header revision is not the object's new mod revision. */
function findWrongHeader({ wrongHeader: wrong }: ObjectLedger): Violation | undefined {
  if (wrong === undefined) return undefined;
  const { write, rev } = wrong;
  const action = write.value === null ? 'deletion' : 'write';
  const message =
    `the ${action} of ${write.key} by process ${write.operation.process} returned ` +
    `revision ${write.rev}, but took effect at revision ${rev}`;
  return { message, operations: [write.operation], culprit: write.operation };
}

function findConflict({ contradiction }: ObjectLedger): Violation | undefined {
  if (contradiction === undefined) return undefined;
  const { one, other } = contradiction;
  const [first, second] = [one, other].map(({ value }) => (value === null ? 'gone' : `"${value}"`));
  const values = `${first} in one response and ${second} in another`;
  const message = `at revision ${one.rev} ${one.key} is ${values}`;
  return { message, ...proofOf(one, other), culprit: other.operation };
}

/** Finds two acknowledged writes with the same revision; only lease expiry may share one. */
function findShared({ changes }: ObjectLedger): Violation | undefined {
  const writers = new Map<number, LedgerChange>();
  for (const change of changes.all) {
    if (!change.isAcknowledged) continue;
    const other = writers.get(change.rev);
    writers.set(change.rev, change);
    if (other === undefined) continue;
    const message = `${change.key} was ${describeLedgerChange(change)}, and so was ${other.key}`;
    return { message, ...proofOf(other, change), culprit: change.operation };
  }
  return undefined;
}
