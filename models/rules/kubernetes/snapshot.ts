/** Checks that a response reflects every known change up to its revision, and nothing newer. */

import type { Violation } from '../rule';
import { describeLedgerChange, proofOf, type LedgerChange, type ObjectLedger } from './ledger';
import { nameOfView, viewCoversKey, type ObjectView } from './requests';

/** An object that is missing, outdated or too new in a response. */
export interface SnapshotMismatch {
  readonly key: string;
  /** The change that the response misses; absent if the object is too new. */
  readonly change?: LedgerChange;
  readonly violation: Violation;
}

function violationOf(view: ObjectView, why: string, change?: LedgerChange): Violation {
  const { operation } = view;
  const { operations, lines = [] } = proofOf(change);
  const others = operations.filter((op) => op !== operation);
  return {
    message: `${nameOfView(view)} ${why}`,
    operations: [...others, operation],
    lines,
    culprit: operation,
  };
}

/** Returns the first object of a response that does not match its revision. */
export function findSnapshotMismatch(
  view: ObjectView,
  ledger: ObjectLedger,
): SnapshotMismatch | undefined {
  const { revision } = view;
  for (const { key, mod } of view.output.kvs) {
    if (mod <= revision) continue;
    const why = `shows ${key} as of revision ${mod}, which is newer`;
    return { key, violation: violationOf(view, why) };
  }
  return compareWithExpected(view, ledger, {
    existing: ledger.existingAt(revision, view.key, view.end),
    changeOf: (key) => ledger.changes.last(key, revision),
  });
}

/** Finds a change that was known before a read was sent, but that its response misses. */
export function findMissedChange(
  view: ObjectView,
  ledger: ObjectLedger,
): SnapshotMismatch | undefined {
  const { operation, isNewest } = view;
  if (!isNewest) return undefined;
  return compareWithExpected(view, ledger, {
    existing: ledger.knownBefore(operation.call, view.key, view.end),
    changeOf: (key) => ledger.changes.lastKnownBefore(key, operation.call),
    isGone: (change) => isDeletedBy(operation.return, change, ledger),
  });
}

/** The state that a response is compared with. */
interface Expected {
  /** The keys of the range that must exist. */
  readonly existing: readonly string[];
  /** Returns the last change of a key that the response must reflect. */
  readonly changeOf: (key: string) => LedgerChange | undefined;
  /** Whether an object that the response omits may have been deleted after `change`. */
  readonly isGone?: (change: LedgerChange) => boolean;
}

/** Finds an object that the response omits, or else one that it shows outdated. */
function compareWithExpected(
  view: ObjectView,
  ledger: ObjectLedger,
  expected: Expected,
): SnapshotMismatch | undefined {
  const { operation, output } = view;
  const { existing, changeOf, isGone = () => false } = expected;
  const returnedKeys = new Set(output.kvs.map(({ key }) => key));
  for (const key of existing) {
    if (returnedKeys.has(key) || !viewCoversKey(view, key)) continue;
    const change = changeOf(key);
    if (change === undefined || change.value === null || isGone(change)) continue;
    if (ledger.mayBeGone(change, operation.return)) continue;
    const why = `omits ${key}, which was ${describeLedgerChange(change)} and never deleted`;
    return { key, change, violation: violationOf(view, why, change) };
  }
  for (const { key, mod } of output.kvs) {
    const change = changeOf(key);
    if (change === undefined || mod >= change.rev || !viewCoversKey(view, key)) continue;
    const why = `shows ${key} as of revision ${mod}, but it was ${describeLedgerChange(change)}`;
    return { key, change, violation: violationOf(view, why, change) };
  }
  return undefined;
}

/** Whether the key may have been deleted after `change` and before `time`. */
function isDeletedBy(time: number, change: LedgerChange, ledger: ObjectLedger): boolean {
  const deletion = ledger.changes.firstAfter(change, ({ value, isAcknowledged, operation }) => {
    return value === null && (!isAcknowledged || operation!.call < time);
  });
  return deletion !== undefined;
}
