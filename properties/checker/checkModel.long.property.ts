/** `checkModel` finds each kind of mistake in a faulty model, and none in correct models. */

import fc from 'fast-check';
import { checkModel, etcd, kv, lock, queue, register, set, type Model } from '../../models';
import type { Operation } from '../../src/history';
import {
  casRequests,
  etcdRequests,
  histories,
  kvRequests,
  rangeResponse,
  smallValue,
} from './requests';
import {
  etcdSubject,
  kvSubject,
  queueSubject,
  registerSubject,
  setSubject,
  lockSubject,
} from './sequentialObjects';
import { plainQueue, plainRegister, plainSet } from './minimalModels';

function expectNoMistakes<State>(
  runs: fc.Arbitrary<readonly Operation[]>,
  ...models: readonly Model<State>[]
): void {
  fc.assert(
    fc.property(runs, (operations) => {
      for (const model of models) expect(checkModel(model, operations)).toEqual([]);
    }),
    { numRuns: 40 },
  );
}

describe('checkModel', () => {
  test('finds no mistake in the register models', () => {
    const options = {
      lengthMax: 9,
      request: casRequests,
      wrongOutputs: smallValue,
      corruptible: ['read'],
    };
    const runs = histories(options, registerSubject);
    expectNoMistakes(runs, register());
    expectNoMistakes(runs, plainRegister);
  });

  test('finds no mistake in the kv model', () => {
    const garbage = fc.constantFrom('', 'a', 'ab');
    const options = {
      lengthMax: 8,
      request: kvRequests,
      wrongOutputs: garbage,
      corruptible: ['get'],
    };
    expectNoMistakes(histories(options, kvSubject), kv());
  });

  test('finds no mistake in the set, queue and lock models', () => {
    const sets = fc.record({ f: fc.constantFrom('add', 'remove', 'contains'), input: smallValue });
    const uncorrupted = { wrongOutputs: smallValue, corruptible: [], lengthMax: 6 };
    const setHistories = histories({ ...uncorrupted, request: sets }, setSubject);
    expectNoMistakes(setHistories, set());
    expectNoMistakes(setHistories, plainSet);
    const queues = fc.record({ f: fc.constantFrom('enqueue', 'dequeue'), input: smallValue });
    const queueHistories = histories({ ...uncorrupted, request: queues }, queueSubject);
    expectNoMistakes(queueHistories, queue());
    expectNoMistakes(queueHistories, plainQueue);
    const locks = fc.record({ f: fc.constantFrom('acquire', 'release'), input: smallValue });
    expectNoMistakes(histories({ ...uncorrupted, request: locks }, lockSubject), lock());
  });

  test('finds no mistake in the etcd model', () => {
    const garbage = fc.constantFrom({ kvs: [], count: 0, more: false }, rangeResponse('a', 2));
    const options = {
      lengthMax: 6,
      request: etcdRequests,
      wrongOutputs: garbage,
      corruptible: ['range'],
    };
    expectNoMistakes(histories(options, etcdSubject), etcd());
  });
});

const operation: Operation = {
  id: 0,
  process: 0,
  f: 'add',
  key: undefined,
  input: 1,
  output: null,
  call: 0,
  return: 1,
  outcome: 'ok',
};
const operations: readonly Operation[] = [
  operation,
  { ...operation, id: 1, input: 2 },
  { ...operation, id: 2, f: 'count', input: null, output: 3 },
];

const sum: Model<number> = {
  name: 'sum',
  init: () => 0,
  step: (state, { f, input, output }) => {
    if (f === 'add') return Math.min(9, state + Number(input));
    return output === state ? state : undefined;
  },
};

interface List {
  readonly items: unknown[];
}

describe('checkModel on a faulty model', () => {
  const mistakes: readonly (readonly [string, Model<number>, RegExp])[] = [
    ['no initial state', { ...sum, init: () => undefined as never }, /^init returns undefined/],
    [
      'a read-only operation that changes the state',
      { ...sum, effect: () => 'observe' },
      /^add\(1\) -> null has the effect "observe" but changes 0$/,
    ],
    [
      'an update that is not always allowed',
      { ...sum, effect: () => 'update' },
      /^count\(\) -> 3 has the effect "update" but is not allowed in 0$/,
    ],
    [
      'an overwrite that depends on the previous state',
      { ...sum, effect: ({ f }) => (f === 'add' ? 'overwrite' : 'any') },
      /^add\(1\) -> null has the effect "overwrite" but leads to \d+ states$/,
    ],
    [
      'the same label on operations that behave differently',
      { ...sum, label: ({ f }) => f },
      /^add\(1\) -> null and add\(2\) -> null share the label add but differ in state 0$/,
    ],
    [
      'a hash that merges different states',
      { ...sum, hash: (state) => state % 2 },
      /^1 and 3 are treated as the same state, but count\(\) -> 3 distinguishes them$/,
    ],
    [
      'a `quotient` that merges states that a read tells apart',
      { ...sum, quotient: () => () => 0 },
      /are treated as the same state, but/,
    ],
  ];

  test.each(mistakes)('reports the mistake: %s', (_, model, message) => {
    expect(checkModel(sum, operations)).toEqual([]);
    expect(checkModel(model, operations)).toContainEqual(expect.stringMatching(message));
  });

  test('reports a step that mutates its input state', () => {
    const list: Model<List> = {
      name: 'list',
      init: () => ({ items: [] }),
      step: (state, { input }) => {
        state.items.push(input);
        return state;
      },
    };
    expect(checkModel(list, operations)[0]).toBe(
      'add(1) -> null mutates its input state: {"items":[]}',
    );
  });

  test('reports a step that is not deterministic', () => {
    let calls = 0;
    const flakyModel: Model<number> = { ...sum, step: (state) => state + (calls++ % 2) };
    expect(checkModel(flakyModel, operations)[0]).toBe(
      'add(1) -> null is not deterministic in state 0',
    );
  });
});
