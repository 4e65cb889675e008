/**
 * Checks that a conditional write succeeds exactly if its object has the expected mod revision.
 *
 * A success is wrong if another write with the same guard succeeded, the object changed in between,
 * or it never had that revision. A failure is wrong if it returns the expected revision. Without a
 * failure branch, its header must have a revision at which the object had already changed.
 */

import type { TxnInput, TxnOutput } from '../../../src/history';
import { causeOfKind, type FindingKind } from '../../check';
import { isCurrentGet } from '../rangeOptions';
import {
  blame,
  defineRule,
  indeterminate,
  opName,
  ruleResult,
  type RuleResult,
  type Violation,
} from '../rule';
import { checkSingleKeys, wrongGuard } from '../singleKeys';
import { contradicts, describeLedgerChange, type LedgerChange, type ObjectLedger } from './ledger';
import type { ObjectWrite } from './requests';

const rule = defineRule({
  id: 'kubernetes-guards',
  title: 'A conditional write succeeds only if its object has the expected revision',
  ...wrongGuard,
});

const causes = {
  lostUpdate: causeOfKind(wrongGuard, 'lost-update', {
    failureTitle: 'A guarded write replaced a change that its client had not seen',
  }),
  revival: causeOfKind(wrongGuard, 'update-of-a-missing-object', {
    failureTitle: 'A guarded update of an object that did not exist succeeded',
  }),
  emptyDeletion: causeOfKind(wrongGuard, 'deletion-of-a-missing-object', {
    failureTitle: 'A guarded deletion of an object that did not exist succeeded',
    category: 'api',
  }),
  refusal: causeOfKind(wrongGuard, 'needless-conflict', {
    failureTitle: 'A guarded write failed although its condition held',
    category: 'api',
  }),
  oldHeader: causeOfKind(wrongGuard, 'revision-of-a-conflict', {
    failureTitle: 'A guarded write failed at a revision at which its condition still held',
    category: 'api',
  }),
};

export function checkGuards(ledger: ObjectLedger): RuleResult {
  const guarded = ledger.writes.filter(({ guard, outcome }) => {
    return guard !== undefined && outcome !== 'unknown';
  });
  const winners = new Map<string, ObjectWrite>();
  const successes = Map.groupBy(
    guarded.filter(({ outcome }) => outcome === 'done'),
    identityOf,
  );
  const violations = guarded.flatMap((write): Violation | [] => {
    if (write.outcome === 'refused')
      return (
        checkFailure(write) ??
        checkConflictRevision(write, successes.get(identityOf(write))?.[0]) ??
        []
      );
    const violation = checkSuccess(write, ledger, winners);
    return violation ? { ...violation, kind: causeOfSuccess(write, ledger) } : [];
  });
  // The ledger explains a violation better, but only a search finds them all.
  const explained = new Set(violations.map(({ culprit }) => culprit));
  const rest = ledger.writes.map(({ operation }) =>
    explained.has(operation) ? indeterminate(operation) : operation,
  );
  const isWorst = violations.some(({ kind }) => kind === causes.lostUpdate);
  const searched = isWorst ? undefined : checkSingleKeys(rest).violation;
  return ruleResult(
    rule,
    guarded.length,
    [...violations, searched],
    'no guarded write got a response',
  );
}

/** A write that should have failed destroys data only if there was an object that it replaced. */
function causeOfSuccess(
  { key, value, rev, guard, operation }: ObjectWrite,
  ledger: ObjectLedger,
): FindingKind {
  // A deletion that deleted nothing has the revision of an earlier write.
  const isOfOthers = (change: LedgerChange): boolean => change.operation !== operation;
  const before = [rev, rev - 1]
    .map((at) => ledger.changes.last(key, at))
    .find((one) => one && isOfOthers(one));
  if (
    guard === 0 ||
    (before !== undefined && before.value !== null && !ledger.mayBeGone(before, operation.return))
  )
    return causes.lostUpdate;
  return value === null ? causes.emptyDeletion : causes.revival;
}

function identityOf({ guard, key }: ObjectWrite): string {
  return `${guard} ${key}`;
}

function describe({ operation, key, guard, value }: ObjectWrite): string {
  const action = value === null ? 'delete' : 'write';
  const condition = guard === 0 ? 'if it was missing' : `if it had revision ${guard}`;
  return `process ${operation.process} asked to ${action} ${key} ${condition}`;
}

function checkFailure(write: ObjectWrite): Violation | undefined {
  const { operation, key, guard } = write;
  const [read] = (operation.input as TxnInput).failure;
  if (read?.f !== 'range' || read.key !== key || !isCurrentGet(read.value)) return undefined;
  const [shown] = (operation.output as TxnOutput).results;
  if (shown === undefined || !('kvs' in shown)) return undefined;
  const mod = shown.kvs[0]?.mod ?? 0;
  if (mod !== guard) return undefined;
  const message = `${describe(write)}, and failed although that condition held`;
  return { ...blame(message, operation), kind: causes.refusal };
}

/** Since 1.38, the watch cache retries with its object of that revision. It can do without one. */
function checkConflictRevision(write: ObjectWrite, winner?: ObjectWrite): Violation | undefined {
  const { operation, guard, rev } = write;
  const isRead = guard !== 0 && rev > 0 && (operation.input as TxnInput).failure.length === 0;
  if (!isRead || winner === undefined || rev >= winner.rev) return undefined;
  const message =
    `${describe(write)}, and failed at revision ${rev}, ` +
    `although the object first changed at revision ${winner.rev}`;
  return { ...blame(message, winner.operation, operation), kind: causes.oldHeader };
}

function checkSuccess(
  write: ObjectWrite,
  ledger: ObjectLedger,
  winners: Map<string, ObjectWrite>,
): Violation | undefined {
  const { operation, key, guard = 0, rev } = write;
  if (guard === 0) return checkCreation(write, ledger);
  const identity = identityOf(write);
  const other = winners.get(identity);
  winners.set(identity, write);
  const base = `${describe(write)}, and succeeded although`;
  if (other !== undefined) {
    const message = `${base} ${opName(other.operation)} with the same guard had succeeded`;
    return { message, operations: [other.operation, operation], culprit: operation };
  }
  const next = ledger.changes.firstAfter({ key, rev: guard })?.rev ?? rev;
  const known = ledger.changes.lastKnownBefore(key, operation.call)?.rev ?? guard;
  // Skip the slow scan unless the key is known to have changed since the expected revision.
  const between =
    next >= rev && known <= guard
      ? undefined
      : ledger.changes.firstAfter({ key, rev: guard }, (change) => {
          if (change.operation === operation) return false;
          return change.rev < rev || change.knownAt < operation.call;
        });
  if (between !== undefined) {
    return contradicts(`${base} it was ${describeLedgerChange(between)}`, operation, between);
  }
  const seen = ledger.changes.last(key, guard);
  const existed = seen?.rev === guard && seen.value !== null;
  if (existed || ledger.mayBeRecreated(key, operation.return)) return undefined;
  return blame(`${base} it never had that revision`, operation);
}

function checkCreation(write: ObjectWrite, ledger: ObjectLedger): Violation | undefined {
  const { operation, key, value, rev } = write;
  if (value === null) return undefined;
  const before = ledger.changes.last(key, rev - 1);
  if (before === undefined || before.value === null) return undefined;
  if (ledger.mayBeGone(before, operation.return)) return undefined;
  const message =
    `${describe(write)}, and succeeded although ` + `it was ${describeLedgerChange(before)}`;
  return contradicts(`${message} and never deleted`, operation, before);
}
