/** User-defined models without optimization hints get the right verdict and are no slower. */

import fc from 'fast-check';
import { checkLinearizable, ILLEGAL, register, type Model } from '../../models';
import { isSameState, StateHasher } from '../../models/checker/stateHash';
import { stateText } from '../../models/checker/stateText';
import type { Operation } from '../../src/history';
import { expectAgreementOn } from './agreement';
import { clientHistory } from './clientHistories';
import { hardHistory } from './hardHistories';
import { casRequests, histories, smallValue } from './requests';
import { queueSubject, registerSubject, setSubject } from './sequentialObjects';
import { plainQueue, plainRegister, plainSet } from './minimalModels';

const increments = fc.constantFrom({ f: 'increment', input: null }, { f: 'read', input: null });

function counterSubject() {
  let count = 0;
  return {
    apply: ({ f }: { readonly f: string }) => ({
      outcome: 'ok' as const,
      output: f === 'increment' ? (count++, null) : count,
    }),
  };
}

const counter: Model<number> = {
  name: 'counter',
  init: () => 0,
  step: (count, { f, output, outcome }) => {
    if (f === 'increment') return count + 1;
    return outcome === 'info' || output === count ? count : ILLEGAL;
  },
};

describe('the checker agrees with brute force on a user-defined model', () => {
  test('of a register', () => {
    const options = {
      lengthMax: 9,
      request: casRequests,
      wrongOutputs: smallValue,
      corruptible: ['read'],
    };
    expectAgreementOn(histories(options, registerSubject), plainRegister, 1000);
  });

  test('of a set whose state is a Set', () => {
    const element = fc.nat(2);
    const request = fc.oneof(
      fc.record({ f: fc.constantFrom('add', 'remove', 'contains'), input: element }),
      fc.constant({ f: 'read', input: null }),
    );
    const spoils = ['add', 'remove', 'contains'];
    const options = { lengthMax: 9, request, wrongOutputs: fc.boolean(), corruptible: spoils };
    expectAgreementOn(histories(options, setSubject), plainSet, 1000);
  });

  test('of a queue', () => {
    const request = fc.oneof(
      fc.nat(2).map((input) => ({ f: 'enqueue', input })),
      fc.constant({ f: 'dequeue', input: null }),
    );
    const garbage = fc.oneof(fc.nat(2), fc.constant(null));
    const options = { lengthMax: 9, request, wrongOutputs: garbage, corruptible: ['dequeue'] };
    expectAgreementOn(histories(options, queueSubject), plainQueue, 1000);
  });

  const counterHistories = histories(
    { lengthMax: 9, request: increments, wrongOutputs: fc.nat(4), corruptible: ['read'] },
    counterSubject,
  );

  test('whose step function reads `operation.process` only in some states', () => {
    const processDependent: Model<number> = {
      ...counter,
      step: (count, operation) => {
        const { f } = operation;
        if (f === 'increment' && count > 1 && operation.process % 2 === 0) return count;
        return counter.step(count, operation);
      },
    };
    expectAgreementOn(counterHistories, processDependent, 1000);
  });

  test('whose step function wraps its reads of operation fields in try/catch', () => {
    const errorSwallowing: Model<number> = {
      ...counter,
      step: (count, operation) => {
        let amount = 1;
        try {
          if (count > 0) amount = 1 + (operation.id % 2);
        } catch {
          amount = 1;
        }
        return operation.f === 'increment' ? count + amount : counter.step(count, operation);
      },
    };
    expectAgreementOn(counterHistories, errorSwallowing, 1000);
  });
});

describe('the search with a user-defined model that has no optimization hints', () => {
  test('visits few states, because the increments of twenty clients are interchangeable', () => {
    const operations = clientHistory({
      seed: 3,
      clients: 20,
      operations: 1000,
      subject: counterSubject(),
      request: (random) => ({ f: random() < 0.7 ? 'increment' : 'read', input: null }),
    });
    const lateRead = operations.filter(({ f }) => f === 'read').at(-20);
    const corrupted = operations.map((op) => (op === lateRead ? { ...op, output: 5 } : op));
    const { verdict, nodes } = checkLinearizable(corrupted, counter);
    expect(verdict).toBe('fail');
    // Treating each process's increments as distinct would take over ten million search nodes.
    expect(nodes).toBeLessThan(10_000);
  });

  test('visits about as few configurations as with the built-in register model', () => {
    for (const seed of [7, 9, 11]) {
      const { operations } = hardHistory({
        seed,
        clients: 50,
        operations: 1000,
        mix: [1, 1, 1] as const,
        domain: 5,
      });
      const builtIn = checkLinearizable(operations, register(), { deciders: false });
      const plain = checkLinearizable(operations, plainRegister);
      expect(plain.verdict).toBe('ok');
      expect(plain.nodes).toBeLessThan(1.02 * builtIn.nodes + 50);
    }
  });
});

describe('the serialization of model states', () => {
  const values = fc.anything({ withBigInt: true, withMap: true, withSet: true, maxDepth: 3 });

  test('gives equal strings for equal states', () => {
    fc.assert(
      fc.property(fc.clone(values, 2), ([a, b]) => {
        expect(stateText(a)).toBe(stateText(b));
      }),
    );
  });

  test('agrees with the structural hash and equality', () => {
    const smallValues = fc.anything({
      withBigInt: true,
      withMap: true,
      withSet: true,
      maxDepth: 2,
      maxKeys: 2,
      values: [fc.nat(1), fc.constantFrom('', '1', null, undefined, NaN, true)],
    });
    const hash = (state: unknown): number => new StateHasher().hash(state);
    fc.assert(
      fc.property(fc.oneof(fc.clone(values, 2), fc.tuple(smallValues, smallValues)), ([a, b]) => {
        const isSame = isSameState(a, b);
        expect(isSameState(b, a)).toBe(isSame);
        if (isSame) expect([stateText(a), hash(a)]).toEqual([stateText(b), hash(b)]);
        else expect(stateText(a)).not.toBe(stateText(b));
      }),
      { numRuns: 5000 },
    );
    const nestedStates = [
      new Map([[{ k: 1 }, new Set([[1], [2]])]]),
      new Map([[{ k: 1 }, new Set([[2], [1]])]]),
    ];
    expect(isSameState(...(nestedStates as [unknown, unknown]))).toBe(true);
    expect(hash(nestedStates[0])).toBe(hash(nestedStates[1]));
  });

  test('distinguishes values that JSON.stringify would serialize alike', () => {
    const states = [
      {},
      [],
      new Map(),
      new Set(),
      new Map([['a', 1]]),
      new Set(['a']),
      null,
      undefined,
      [null],
      [undefined],
      NaN,
      'null',
      '',
      1,
      '1',
      1n,
      [1],
      ['1'],
      { a: undefined },
      { a: null },
      { a: new Set([1]) },
      { a: new Set(['1']) },
    ];
    expect(new Set(states.map(stateText)).size).toBe(states.length);
  });

  test('does not depend on the insertion order of a set or a map', () => {
    expect(stateText(new Set([1, 2]))).toBe(stateText(new Set([2, 1])));
    const twoEntries = new Map([
      ['a', 1],
      ['b', 2],
    ]);
    expect(stateText(twoEntries)).toBe(stateText(new Map([...twoEntries].reverse())));
  });

  test('rejects a class instance and names its class', () => {
    const operation: Operation = {
      id: 0,
      process: 0,
      f: 'tick',
      key: undefined,
      input: null,
      output: null,
      call: 0,
      return: 1,
      outcome: 'ok',
    };
    const dateModel: Model<Date> = { name: 'dated', init: () => new Date(0), step: (date) => date };
    expect(() => checkLinearizable([operation], dateModel)).toThrow(
      /an instance of the class Date cannot be compared by content: give the model a hash/,
    );
  });
});
