/** Checks the guarantees of a Kubernetes API server against what its clients observed. */

import { checkEach, defineRule, type RuleResult } from '../rule';
import type { RuleInput } from '../subject';
import { checkErrors } from './errors';
import { apiViolation, describeObjectChange } from './messages';
import { KnownObjects, type ObjectChange } from './objects';
import type { ApiWrite } from './operations';
import { checkViews } from './views';
import { checkApiWatches } from './watches';

export function checkApiServer(input: Pick<RuleInput, 'operations'>): readonly RuleResult[] {
  const objects = new KnownObjects(input.operations);
  return [
    ...checkViews(objects),
    checkConflicts(objects),
    ...checkApiWatches(objects),
    checkErrors(input.operations),
  ];
}

const rule = defineRule({
  id: 'apiserver-conflicts',
  title: 'At most one write per resourceVersion succeeds, and no object is created twice',
  kind: 'apiConflicts',
  category: 'data',
  failureTitle: 'An API server accepted two conflicting writes',
  effect: 'Two controllers can both win a conflicting update, or both hold the same Lease.',
});

/** Optimistic concurrency: a write succeeds only if the object has the expected version. */
function checkConflicts(known: KnownObjects): RuleResult {
  const winners = new Map<string, ObjectChange>();
  return checkEach(rule, known.acknowledged, 'no write was acknowledged', (write) => {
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
