/**
 * Compares the checker with a brute-force oracle, which shares only the model with it.
 *
 * The random histories have crashed operations, failed compares, requests that took effect twice
 * and corrupted responses. `ORACLE_HISTORIES=N` sets their total number.
 */

import fc from 'fast-check';
import { checkLinearizable, kv, lock, queue, register, set, type Model } from '../../models';
import type { Operation } from '../../src/history';
import { expectAgreement } from './agreement';
import { execute, plans, type PlanOptions, type SequentialObject } from './randomHistories';
import {
  casRequests,
  element,
  kvRequests,
  lockRequests,
  queueRequests,
  setRequests,
  smallValue,
  withFalseSuccess,
  readWriteRequests,
} from './requests';
import {
  kvSubject,
  lockSubject,
  queueSubject,
  registerSubject,
  setSubject,
} from './sequentialObjects';

const HISTORIES_DEFAULT = 3000;

function historyCount(text = process.env['ORACLE_HISTORIES']): number {
  const count = text === undefined || text === '' ? HISTORIES_DEFAULT : Number(text);
  if (Number.isInteger(count) && count > 0) return count;
  throw new Error(`ORACLE_HISTORIES is '${text}'; expected a positive integer`);
}

interface ObjectKind {
  readonly name: string;
  readonly histories: fc.Arbitrary<readonly Operation[]>;
  readonly check: (operations: readonly Operation[]) => string;
}

/** Applies some requests twice, as when a client library retries. */
function withRetries(subject: SequentialObject, retried: readonly number[]): SequentialObject {
  let requestCount = 0;
  return {
    apply(operation) {
      const response = subject.apply(operation);
      if (retried.includes(requestCount++)) subject.apply(operation);
      return response;
    },
  };
}

function objectKind<State>(
  name: string,
  model: Model<State>,
  subject: () => SequentialObject,
  options: Omit<PlanOptions, 'lengthMax'>,
): ObjectKind {
  const base = fc
    .tuple(
      plans({ lengthMax: 9, ...options }),
      fc.integer({ min: 1, max: 5 }),
      fc.oneof(
        { weight: 3, arbitrary: fc.constant([]) },
        { weight: 1, arbitrary: fc.array(fc.nat(8), { minLength: 1, maxLength: 2 }) },
      ),
    )
    .map(([plan, clients, retried]) => execute(plan, withRetries(subject(), retried), clients));
  return {
    name,
    histories: withFalseSuccess(base),
    check(operations) {
      const { verdict } = expectAgreement(operations, model);
      const searchResult = checkLinearizable(operations, model, { deciders: false });
      expect(searchResult.verdict).toBe(verdict);
      return verdict;
    },
  };
}

const garbageText = fc.constantFrom('', 'a', 'b', 'ab', 'ba', 'c');
const elements = fc.oneof(element, fc.constant(null));
const setOutputs = fc.oneof(fc.boolean(), fc.uniqueArray(element, { minLength: 1 }));
const keys = ['x', 'y'];

const kinds: readonly ObjectKind[] = [
  objectKind('register', register(), registerSubject, {
    request: readWriteRequests(fc.nat(4)),
    wrongOutputs: fc.nat(5),
    corruptible: ['read'],
  }),
  objectKind('cas register', register(), registerSubject, {
    request: casRequests,
    wrongOutputs: smallValue,
    corruptible: ['read'],
  }),
  objectKind('kv', kv(), kvSubject, {
    request: kvRequests,
    wrongOutputs: garbageText,
    corruptible: ['get'],
    keys,
  }),
  objectKind('set', set(), setSubject, {
    request: setRequests,
    wrongOutputs: setOutputs,
    corruptible: ['add', 'remove', 'contains'],
  }),
  objectKind('queue', queue(), queueSubject, {
    request: queueRequests,
    wrongOutputs: elements,
    corruptible: ['dequeue'],
  }),
  objectKind('lock', lock(), lockSubject, {
    request: lockRequests,
    wrongOutputs: fc.constant(null),
    corruptible: [],
  }),
];

test('the checker agrees with brute force on random small histories of six models', () => {
  const numRuns = Math.ceil(historyCount() / kinds.length);
  for (const { name, histories, check } of kinds) {
    const counts: Record<string, number> = { ok: 0, fail: 0, unknown: 0 };
    const property = fc.property(histories, (operations) => {
      counts[check(operations)]!++;
    });
    fc.assert(property, { numRuns });
    // Both passing and failing histories must occur, or the comparison would mean nothing.
    const countMin = numRuns / 50;
    expect({ name, unknown: counts['unknown'] }).toEqual({ name, unknown: 0 });
    expect({ name, isMixed: Math.min(counts['ok']!, counts['fail']!) > countMin }).toEqual({
      name,
      isMixed: true,
    });
  }
});
