/**
 * The fast algorithms for special histories (deciders) agree with brute force, even on stale reads.
 */

import fc from 'fast-check';
import { checkLinearizable, etcd, etcdRegister, kv, register } from '../../models';
import { kvOrder } from '../../models/objects/kv';
import type { Operation } from '../../src/history';
import { expectAgreement, expectAgreementOn } from './agreement';
import { execute, plans } from './randomHistories';
import {
  casRequests,
  etcdRequests,
  histories,
  rangeResponse,
  smallValue,
  readWriteRequests,
} from './requests';
import { etcdRegisterSubject, etcdSubject, kvSubject, registerSubject } from './sequentialObjects';

/** Randomly swaps the responses of two reads, including their revisions. */
function withSwappedReads(
  arbitrary: fc.Arbitrary<readonly Operation[]>,
  f: string,
): fc.Arbitrary<readonly Operation[]> {
  return fc
    .record({ operations: arbitrary, swap: fc.boolean(), from: fc.nat(20), to: fc.nat(20) })
    .map(({ operations, swap, from, to }) => {
      const reads = operations.filter((o) => o.f === f && o.outcome === 'ok');
      if (!swap || reads.length < 2) return operations;
      const a = reads[from % reads.length]!;
      const b = reads[to % reads.length]!;
      const responseOf = ({ output, rev, mod }: Operation) => ({ output, rev, mod });
      return operations.map((o) => {
        if (o === a) return { ...o, ...responseOf(b) };
        return o === b ? { ...o, ...responseOf(a) } : o;
      });
    });
}

/** Register histories in which every value is written once. */
const uniqueValueHistories = fc
  .tuple(
    plans({
      lengthMax: 10,
      request: readWriteRequests(fc.nat(8)),
      wrongOutputs: fc.nat(10),
      corruptible: ['read'],
    }),
    fc.integer({ min: 1, max: 5 }),
  )
  .map(([plan, clients]) => {
    const uniquePlan = plan.map((op, i) => (op.f === 'write' ? { ...op, input: i } : op));
    return execute(uniquePlan, registerSubject(), clients);
  });

/** Histories with unique values and cas operations that mostly expect a written value. */
const uniqueCasHistories = fc
  .tuple(
    plans({ lengthMax: 9, request: casRequests, wrongOutputs: fc.nat(9), corruptible: ['read'] }),
    fc.array(fc.nat(3), { minLength: 9, maxLength: 9 }),
    fc.integer({ min: 1, max: 5 }),
  )
  .map(([plan, offsets, clients]) => {
    const uniquePlan = plan.map((op, i) => {
      if (op.f === 'write') return { ...op, input: i };
      const from = i - 1 - offsets[i]!;
      return op.f === 'cas' ? { ...op, input: [from < 0 ? null : from, i] } : op;
    });
    return execute(uniquePlan, registerSubject(), clients);
  });

const strings = ['a', 'bb', 'c', 'dda', 'e', 'f', 'ga', 'h', 'i'];

/** Kv histories in which each string is written once; some are concatenations of others. */
const uniqueKvHistories = fc
  .tuple(
    plans({
      lengthMax: 9,
      request: fc.constantFrom('get', 'get', 'put', 'append', 'append').map((f) => {
        return { f, input: null };
      }),
      wrongOutputs: fc.constantFrom('', 'a', 'abb', 'bba', 'ac', 'cbb', 'bbdda', 'aa', 'bbcbbc'),
      corruptible: ['get'],
    }),
    fc.integer({ min: 1, max: 5 }),
  )
  .map(([plan, clients]) => {
    const uniquePlan = plan.map((op, i) => (op.f === 'get' ? op : { ...op, input: strings[i] }));
    return execute(uniquePlan, kvSubject(), clients);
  });

describe('the specialized linearizability algorithms agree with brute force', () => {
  test('on registers with unique values (the zone algorithm of Gibbons and Korach)', () => {
    const methods = new Set<string>();
    fc.assert(
      fc.property(withSwappedReads(uniqueValueHistories, 'read'), (operations) => {
        const { partitions } = expectAgreement(operations, register());
        for (const { method } of partitions) methods.add(method);
      }),
      { numRuns: 1500 },
    );
    expect([...methods].sort()).toEqual(['precheck', 'zones']);
  });

  test('on registers with unique values and cas (the zone algorithm for cas chains)', () => {
    const methods = new Map<string, number>();
    fc.assert(
      fc.property(withSwappedReads(uniqueCasHistories, 'read'), (operations) => {
        const { partitions } = expectAgreement(operations, register());
        for (const { method } of partitions) methods.set(method, (methods.get(method) ?? 0) + 1);
      }),
      { numRuns: 3000 },
    );
    // The general search should rarely run: only if a failed cas fits nowhere in the zones' order.
    expect(methods.get('zones')!).toBeGreaterThan(20 * (methods.get('search') ?? 0));
  });

  test('on kv histories in which each string identifies its write', () => {
    const methods = new Map<string, number>();
    // Force the fast algorithm: the kv model would use the general search on such short histories.
    const forcedModel = { ...kv(), deciders: [kvOrder(({ f }) => f)] };
    fc.assert(
      fc.property(withSwappedReads(uniqueKvHistories, 'get'), (operations) => {
        const { partitions } = expectAgreement(operations, forcedModel);
        for (const { method } of partitions) methods.set(method, (methods.get(method) ?? 0) + 1);
      }),
      { numRuns: 2000 },
    );
    expect(methods.get('texts')!).toBeGreaterThan(20 * (methods.get('search') ?? 0));
  });

  test('on registers with repeated values (a quick pre-check, then the search)', () => {
    const options = {
      lengthMax: 9,
      request: casRequests,
      wrongOutputs: smallValue,
      corruptible: ['read'],
    };
    expectAgreementOn(histories(options, registerSubject), register(), 4000);
  });

  test('on registers with revisions (operations are ordered by revision)', () => {
    const options = {
      lengthMax: 9,
      request: casRequests,
      wrongOutputs: smallValue,
      corruptible: ['read'],
    };
    const validHistories = histories({ ...options, keys: ['x', 'y'] }, etcdRegisterSubject);
    expectAgreementOn(withSwappedReads(validHistories, 'read'), etcdRegister(), 6000);
  });

  test('on etcd histories (operations are ordered by revision)', () => {
    const garbage = fc.constantFrom(
      { kvs: [], count: 0, more: false },
      rangeResponse('a', 2),
      rangeResponse('b', 3),
    );
    const options = {
      lengthMax: 7,
      request: etcdRequests,
      wrongOutputs: garbage,
      corruptible: ['range'],
    };
    const validHistories = histories(options, etcdSubject);
    expectAgreementOn(withSwappedReads(validHistories, 'range'), etcd(), 4000);
  });

  test('on longer histories, with the general search standing in for brute force', () => {
    const options = {
      lengthMax: 25,
      request: casRequests,
      wrongOutputs: smallValue,
      corruptible: ['read'],
    };
    const validHistories = histories({ ...options, keys: ['x', 'y', 'z'] }, etcdRegisterSubject);
    fc.assert(
      fc.property(withSwappedReads(validHistories, 'read'), (operations) => {
        const { verdict } = checkLinearizable(operations, etcdRegister());
        const searchResult = checkLinearizable(operations, etcdRegister(), { deciders: false });
        expect(verdict).toBe(searchResult.verdict);
      }),
      { numRuns: 2000 },
    );
  });
});
