/** The specialized algorithms for locks and sets with removals agree with the general search. */

import { checkLinearizable, modelNamed, set } from '../../models';
import type { Operation } from '../../src/history';
import { clientHistory, type ClientHistoryOptions } from './clientHistories';
import type { SequentialObject } from './randomHistories';

const seeds = Array.from({ length: 300 }, (_, i) => i + 1);
const ELEMENT_COUNT = 3;

function sequentialSet(): SequentialObject {
  const elements = new Set<unknown>();
  return {
    apply({ f, input }) {
      if (f === 'add') elements.add(input);
      if (f === 'remove') elements.delete(input);
      const output = f === 'read' ? [...elements] : f === 'contains' ? elements.has(input) : null;
      return { outcome: 'ok', output };
    },
  };
}

const sets: Pick<ClientHistoryOptions, 'request' | 'spoil'> = {
  request: (random) => {
    const f = ['add', 'remove', 'contains', 'read', 'read'][Math.floor(random() * 5)]!;
    return { f, input: f === 'read' ? null : Math.floor(random() * ELEMENT_COUNT) };
  },
  spoil: ({ f, output }, random) => {
    if (f === 'contains' && random() < 0.05) return output !== true;
    if (f !== 'read' || random() > 0.1) return undefined;
    const [first, ...others] = output as readonly number[];
    return first === undefined ? [1] : others;
  },
};

/** A faulty lock that is occasionally granted while it is held. */
function faultyLock(seed: number): SequentialObject {
  let holder: unknown;
  let requestCount = seed;
  return {
    apply({ f, input }) {
      requestCount++;
      const isFree = holder === undefined || (requestCount * 7) % 40 === 0;
      const succeeds = f === 'acquire' ? isFree : holder === input;
      if (succeeds) holder = f === 'acquire' ? input : undefined;
      return { outcome: succeeds ? 'ok' : 'fail', output: null };
    },
  };
}

const locks: Pick<ClientHistoryOptions, 'request'> = {
  request: (random, client) => {
    return { f: random() < 0.5 ? 'acquire' : 'release', input: `c${client}` };
  },
};

/** Makes some writes indeterminate. */
function loseResponses(operations: readonly Operation[], seed: number): readonly Operation[] {
  return operations.map((op, i): Operation => {
    if (op.f === 'read' || op.f === 'contains' || (i * 11 + seed) % 13 !== 0) return op;
    return { ...op, outcome: 'info', output: undefined, return: Infinity };
  });
}

const histories: Readonly<Record<string, (seed: number) => Operation[]>> = {
  set: (seed) =>
    clientHistory({ seed, clients: 4, operations: 25, subject: sequentialSet(), ...sets }),
  lock: (seed) =>
    clientHistory({ seed, clients: 3, operations: 25, subject: faultyLock(seed), ...locks }),
  mutex: (seed) =>
    clientHistory({ seed, clients: 3, operations: 25, subject: faultyLock(seed), ...locks }),
};

test.each(Object.keys(histories))(
  'the specialized algorithms agree with the general search on the model: %s',
  (name) => {
    const methods = new Set<string>();
    for (const seed of seeds) {
      const operations = loseResponses(histories[name]!(seed), seed);
      const history = { meta: {}, operations, faults: [] };
      const { verdict, partitions } = modelNamed(name)!.check(history);
      const searchResult = modelNamed(name)!.check(history, { deciders: false });
      expect({ seed, verdict }).toEqual({ seed, verdict: searchResult.verdict });
      if (verdict === 'fail')
        methods.add(partitions.find((part) => part.verdict === 'fail')!.method);
    }
    expect(methods.size).toBeGreaterThan(1);
  },
);

test('the checker returns a valid linearization order for a large set history', () => {
  const options = { clients: 8, operations: 600, ...sets, spoil: () => undefined };
  let placementCount = 0;
  for (const seed of seeds.slice(0, 10)) {
    const operations = clientHistory({ seed, ...options, subject: sequentialSet() });
    const { verdict, partitions } = checkLinearizable(loseResponses(operations, seed), set());
    const { order, method } = partitions[0]!;
    expect({ seed, verdict }).toEqual({ seed, verdict: 'ok' });
    if (method === 'set placement') placementCount++;
    const { init, step } = set();
    let state: string | undefined = init();
    let latestCall = 0;
    for (const operation of order!) {
      state = state === undefined ? undefined : step(state, operation);
      expect(operation.return).toBeGreaterThan(latestCall);
      latestCall = Math.max(latestCall, operation.call);
    }
    expect(state).toBeDefined();
    const succeeded = operations.filter(
      (_, i) => loseResponses(operations, seed)[i]!.outcome === 'ok',
    );
    expect(order!.length).toBeGreaterThanOrEqual(succeeded.length);
  }
  expect(placementCount).toBeGreaterThan(2);
});
