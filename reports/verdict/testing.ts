/** Test fixtures: failed checks in the text-only format that older versions stored. */
import type { PropertyResult, RunReport } from '../result/runReport';
import { sampleReport } from '../result/testing';

export function legacyFailure(
  id: string,
  reason = 'it broke',
  overrides: Partial<PropertyResult> = {},
): PropertyResult {
  return { id, title: `${id} holds`, verdict: 'fail', evidence: {}, reason, ...overrides };
}

/** Returns a failed check with actual and expected values, as older versions stored it. */
export function legacyMismatch(
  id: string,
  steps: readonly string[],
  actual: string,
  expected: string,
): PropertyResult {
  const lines = [...steps, `given: ${actual}`, `due:   ${expected}`];
  return legacyFailure(id, `${actual}; due: ${expected}`, {
    counterexample: { title: actual, lines },
  });
}

export function reportWith(...properties: readonly PropertyResult[]): RunReport {
  return { ...sampleReport(), command: 'crucible verify --target etcd --seed s', properties };
}

/** Failures of a store with three defects: data loss, early watch progress, a wrong revision. */
export const lossyStoreFailures: readonly PropertyResult[] = [
  legacyMismatch('requests', ['m1: compact 7'], 'revision 2', 'revision 1'),
  legacyMismatch(
    'requests-lasting',
    ['m1: put "a" = "1" -> ok', 'all members: killed and started again', 'm1: get everything'],
    'no keys; count 0',
    '"a" = "1"',
  ),
  legacyFailure('watch-bookmarkable', 'the put of k0 came after a notification of progress'),
  legacyFailure('kv/linearizable', 'no order', { symptomOf: 'kv/durable' }),
  legacyFailure('kv/durable', 'after stop leader at 1.2 s, 1 acknowledged change was gone: k2'),
  legacyFailure('txn/durable', 'after kill all at 2.1 s, 107 acknowledged changes were gone: k5'),
  legacyFailure(
    'coordination/revisions-cluster',
    'revision 1 after 11 (with the fault kill all in between)',
  ),
  legacyFailure('coordination/lock-fenced', 'an old fence', {
    symptomOf: 'coordination/revisions-cluster',
  }),
];
