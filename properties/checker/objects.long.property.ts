/** Sets, queues and locks: the checker agrees with brute force and explains failures per model. */

import fc from 'fast-check';
import { checkLinearizable, lock, queue, set, versionedKv } from '../../models';
import type { Operation } from '../../src/history';
import { expectAgreementOn } from './agreement';
import { execute, plans } from './randomHistories';
import {
  element,
  histories,
  lockRequests,
  queueRequests,
  setRequests,
  versionedKvRequests,
  withFalseSuccess,
} from './requests';
import { lockSubject, queueSubject, setSubject, versionedSubject } from './sequentialObjects';

/** Queue histories in which each element is enqueued once. */
const uniqueQueues = fc
  .tuple(
    plans({
      lengthMax: 9,
      request: queueRequests,
      wrongOutputs: fc.oneof(fc.nat(8), fc.constant(null)),
      corruptible: ['dequeue'],
    }),
    fc.integer({ min: 1, max: 5 }),
  )
  .map(([plan, clients]) => {
    const uniquePlan = plan.map((op, i) => (op.f === 'enqueue' ? { ...op, input: i } : op));
    return execute(uniquePlan, queueSubject(), clients);
  });

/** Grow-only set histories in which reads and `contains` may be wrong. */
const growingSets = histories(
  {
    lengthMax: 9,
    request: fc.oneof(
      { weight: 3, arbitrary: fc.nat(3).map((input) => ({ f: 'add', input })) },
      { weight: 3, arbitrary: fc.constant({ f: 'read', input: null }) },
      { weight: 1, arbitrary: fc.nat(3).map((input) => ({ f: 'contains', input })) },
    ),
    wrongOutputs: fc.oneof(fc.uniqueArray(fc.nat(3)), fc.array(fc.nat(3), { maxLength: 3 })),
    corruptible: ['read'],
  },
  setSubject,
).chain((operations) =>
  // Most stores do not report whether an add changed the set, and some report it wrongly.
  fc
    .array(fc.constantFrom(true, false, null, null, null), { minLength: 9, maxLength: 9 })
    .map((outputs) =>
      operations.map((op, i) =>
        op.outcome === 'ok' && (op.f === 'add' || (op.f === 'contains' && i % 3 === 0))
          ? { ...op, output: outputs[i] ?? (op.f === 'add' ? null : op.output) }
          : op,
      ),
    ),
);

/** Set histories with random read results, which contradict each other in every way. */
const contradictingSets = fc
  .array(
    fc.record({
      isRead: fc.boolean(),
      hold: fc.nat(9),
      pause: fc.nat(3),
      crash: fc.nat(5),
      shown: fc.nat(15),
    }),
    { minLength: 3, maxLength: 9 },
  )
  .map((plan) => {
    const elements = plan.filter(({ isRead }) => !isRead).map((_, i) => i);
    let clock = 0;
    let addCount = 0;
    return plan.map(({ isRead, hold, pause, crash, shown: elementMask }, id): Operation => {
      const call = (clock += pause);
      const base = { id, process: id, key: undefined, call };
      const ok = { return: call + hold, outcome: 'ok' } as const;
      if (isRead) {
        const output = elements.filter((element) => (elementMask >> element) % 2 === 1);
        return { ...base, ...ok, f: 'read', input: null, output };
      }
      const add = { ...base, f: 'add', input: addCount++, output: null };
      return crash === 0 ? { ...add, return: Infinity, outcome: 'info' } : { ...add, ...ok };
    });
  });

/** Queue histories with unique elements, and dequeues with random or missing responses. */
const lossyQueues = fc
  .array(
    fc.record({
      kind: fc.nat(9),
      hold: fc.nat(9),
      pause: fc.nat(3),
      crash: fc.nat(3),
      from: fc.nat(5),
    }),
    { minLength: 3, maxLength: 9 },
  )
  .map((plan) => {
    const elements = plan.filter(({ kind }) => kind < 5).map((_, i) => i);
    const left = new Set(elements);
    let clock = 0;
    let addCount = 0;
    return plan.map(({ kind, hold, pause, crash, from }, id): Operation => {
      const call = (clock += pause);
      const isUnknown = crash === 0;
      const end = {
        return: isUnknown ? Infinity : call + hold,
        outcome: isUnknown ? 'info' : 'ok',
      } as const;
      const base = { id, process: id, key: undefined, call, ...end };
      if (kind < 5) return { ...base, f: 'enqueue', input: addCount++, output: null };
      const wanted = [...elements.slice(from), ...elements].find((element) => left.has(element));
      const output = isUnknown || kind > 7 ? null : (wanted ?? null);
      if (output !== null) left.delete(output);
      return { ...base, f: 'dequeue', input: null, output };
    });
  });

describe('the checker agrees with brute force', () => {
  test('on sets whose add, remove and contains results may be wrong', () => {
    const garbage = fc.oneof(fc.boolean(), fc.constant(null));
    const options = {
      lengthMax: 9,
      request: setRequests,
      corruptible: ['add', 'remove', 'contains'],
    };
    expectAgreementOn(histories({ ...options, wrongOutputs: garbage }, setSubject), set(), 2000);
  });

  test('on sets whose reads may be wrong', () => {
    const garbage = fc.uniqueArray(element);
    const options = {
      lengthMax: 9,
      request: setRequests,
      wrongOutputs: garbage,
      corruptible: ['read'],
    };
    expectAgreementOn(histories(options, setSubject), set(), 2000);
  });

  test('on grow-only sets, which need no general search', () => {
    const usesSetOrder = fc.property(growingSets, (operations) => {
      const { partitions } = checkLinearizable(operations, set());
      for (const { method } of partitions) expect(method).toBe('set order');
    });
    fc.assert(usesSetOrder, { numRuns: 250 });
    expectAgreementOn(growingSets, set(), 4000);
    expectAgreementOn(contradictingSets, set(), 8000);
  });

  test('on queues with repeated elements', () => {
    const garbage = fc.oneof(element, fc.constant(null));
    const options = {
      lengthMax: 9,
      request: queueRequests,
      wrongOutputs: garbage,
      corruptible: ['dequeue'],
    };
    expectAgreementOn(histories(options, queueSubject), queue(), 2000);
  });

  test('on queues with unique elements, which need no general search', () => {
    const methods = new Set<string>();
    fc.assert(
      fc.property(uniqueQueues, (operations) => {
        const { verdict, partitions } = checkLinearizable(operations, queue());
        for (const { method } of partitions) methods.add(method);
        const searchResult = checkLinearizable(operations, queue(), { deciders: false });
        expect(verdict).toBe(searchResult.verdict);
      }),
      { numRuns: 1500 },
    );
    expect([...methods]).toEqual(['queue order']);
    expectAgreementOn(uniqueQueues, queue(), 2000);
  });

  test('on queues with indeterminate dequeues', () => {
    expectAgreementOn(lossyQueues, queue(), 8000);
  });

  test('on locks with named owners', () => {
    const options = {
      lengthMax: 9,
      request: lockRequests,
      wrongOutputs: fc.constant(null),
      corruptible: [],
    };
    expectAgreementOn(withFalseSuccess(histories(options, lockSubject)), lock(), 2000);
  });

  test('on versioned key-value stores', () => {
    const garbage = fc.tuple(fc.constantFrom('a', 'b'), fc.nat(3));
    const options = {
      lengthMax: 9,
      request: versionedKvRequests,
      wrongOutputs: garbage,
      corruptible: ['get'],
    };
    expectAgreementOn(withFalseSuccess(histories(options, versionedSubject)), versionedKv(), 2000);
  });

  test('on versioned key-value stores with puts that return "maybe"', () => {
    const options = { lengthMax: 9, request: versionedKvRequests, corruptible: ['put'] };
    const garbage = fc.constant('maybe');
    const withMaybe = histories({ ...options, wrongOutputs: garbage }, versionedSubject).map(
      (operations) =>
        operations.map((o) => (o.output === 'maybe' ? { ...o, outcome: 'ok' as const } : o)),
    );
    expectAgreementOn(withFalseSuccess(withMaybe), versionedKv(), 2000);
  });
});

const base = { id: 0, process: 0, key: 'k', outcome: 'ok' } as const;

describe('the explanation of a failure', () => {
  test('names the queue element that a dequeue skipped', () => {
    const operations: Operation[] = [
      { ...base, f: 'enqueue', input: 1, output: null, call: 0, return: 1 },
      { ...base, id: 1, f: 'enqueue', input: 2, output: null, call: 2, return: 3 },
      { ...base, id: 2, f: 'dequeue', input: null, output: 2, call: 4, return: 5 },
    ];
    const { explanation } = checkLinearizable(operations, queue());
    expect(explanation!.message).toBe(
      'dequeue(k) -> 2 by process 0 cannot be linearized: 1 was ahead of this element in the ' +
        'queue, but was never dequeued',
    );
  });

  test('names the set element that contains() missed', () => {
    const operations: Operation[] = [
      { ...base, f: 'add', input: 1, output: true, call: 0, return: 1 },
      { ...base, id: 1, f: 'contains', input: 1, output: false, call: 2, return: 3 },
    ];
    const { explanation } = checkLinearizable(operations, set());
    expect(explanation!.message).toBe(
      'contains(k, 1) -> false by process 0 cannot be linearized: 1 was present before its call',
    );
  });

  test('names the holder of a lock that was acquired twice', () => {
    const operations: Operation[] = [
      { ...base, f: 'acquire', input: 'a', output: null, call: 0, return: 1 },
      { ...base, id: 1, f: 'acquire', input: 'b', output: null, call: 2, return: 3 },
    ];
    const { explanation } = checkLinearizable(operations, lock());
    expect(explanation!.state).toBe('held by "a"');
  });
});
