/** Optimistic concurrency: a write succeeds only if the object has the expected version. */

import { firstResult } from '../../../src/basics/lists';
import { defineRule, ruleResult, responseEvidence } from '../rule';
import type { RuleResult, Violation } from '../rule';
import type { ObjectChange, KnownObjects } from './objects';
import type { ApiWrite } from './operations';
import { apiViolation, describeObjectChange } from './messages';

const rule = defineRule({
  id: 'apiserver-conflicts',
  title: 'At most one write per resourceVersion succeeds, and no object is created twice',
  kind: 'apiConflicts',
  category: 'data',
  failureTitle: 'An API server accepted two conflicting writes',
  effect: 'Two controllers can both win a conflicting update, or both hold the same Lease.',
  ...responseEvidence,
});

export function checkConflicts(known: KnownObjects): RuleResult {
  const winners = new Map<string, ObjectChange>();
  const violation = firstResult(known.acknowledged, (write): Violation | undefined => {
    const { from } = write.operation.input as ApiWrite;
    const identity = `${from} ${write.key}`;
    const other = winners.get(identity) ?? conflictingChange(write, from, known);
    if (from !== undefined) winners.set(identity, write);
    if (other === undefined) return undefined;
    const error = from === undefined ? 'AlreadyExists' : 'Conflict or NotFound';
    const [later, earlier] = [write, other].map(describeObjectChange);
    const message = `${later} should have failed with ${error}, given ${earlier}`;
    return apiViolation(message, [other, write]);
  });
  return ruleResult(rule, known.acknowledged.length, violation, 'no write was acknowledged');
}

/** Returns the earlier change that should have made this creation or update fail. */
function conflictingChange(
  { key, rev, value, operation }: ObjectChange,
  from: number | undefined,
  known: KnownObjects,
): ObjectChange | undefined {
  const before = value === null ? undefined : known.changes.last(key, rev - 1);
  if (before === undefined) return undefined;
  if (from !== undefined) return before.rev > from ? before : undefined;
  const isDeleted = before.value === null || known.mayBeDeleted(before, operation.return, rev);
  return isDeleted ? undefined : before;
}
