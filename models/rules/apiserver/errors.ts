/**
 * Checks that an API server serves its clients while the store is healthy. Such a failed write may
 * have taken effect, so the other rules would pass a store that rejects every update.
 */
import type { Operation } from '../../../src/history';
import { blame, checkEach, defineRule, type RuleResult, type Violation } from '../rule';
import { beforeTrouble } from './operations';

const rule = defineRule({
  id: 'apiserver-errors',
  title: 'No request gets an internal error while the store has no fault and keeps its leader',
  kind: 'apiErrors',
  category: 'outage',
  failureTitle: 'An API server failed a request although there was no fault',
  effect: 'Controllers and users cannot make such requests.',
  needsLuck: true,
});

const INTERNAL_ERROR = /^\w+: (500 .*)/s;
/** An API server gives this status to the errors of a busy store too. */
const OF_BUSY_STORE = /time[d ]*out|deadline|cancel|unavailable|too many|leader/i;

export function checkErrors(operations: readonly Operation[]): RuleResult {
  const reason = 'no request ended before the first fault or election';
  return checkEach(rule, beforeTrouble(operations), reason, findInternalError);
}

function findInternalError(operation: Operation): Violation | undefined {
  const { f, key = 'ConfigMaps', member, error = '' } = operation;
  const [, response] = INTERNAL_ERROR.exec(error) ?? [];
  if (response === undefined || OF_BUSY_STORE.test(response)) return undefined;
  const verb = f.replace(/Objects?$/, '');
  return blame(`${member} failed to ${verb} ${key} before any fault: ${response}`, operation);
}
