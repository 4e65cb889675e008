/**
 * A map: put, get, delete and append on a few keys. Appended pieces are unique, so a value shows
 * the whole history of its key, including any lost, duplicated or reordered piece. Puts and deletes
 * keep the values short.
 */
import type { OperationRequest } from '../../../src/etcd/client';
import { numberedKeys, type Generator, type GeneratorOptions, type Workload } from './workload';

const KEY_COUNT = 5;

function kvGenerator(keys: readonly string[], options: GeneratorOptions): Generator {
  const { random, client } = options;
  let writeCount = 0;
  const uniqueValue = (): string => `${client}.${writeCount++} `;
  return {
    next(): OperationRequest {
      const key = random.pick(keys);
      const f = random.weighted([
        [10, 'get'],
        [6, 'append'],
        [3, 'put'],
        [2, 'delete'],
      ] as const);
      return f === 'get' || f === 'delete' ? { f, key } : { f, key, value: uniqueValue() };
    },
    observe: () => undefined,
  };
}

export function kvWorkload(): Workload {
  const keys = numberedKeys(KEY_COUNT);
  return {
    name: 'kv',
    property: 'Single-key puts, appends, deletes and gets are linearizable',
    vocabulary: 'kv',
    needs: [],
    keys,
    model: 'kv',
    generator: (generatorOptions) => kvGenerator(keys, generatorOptions),
    finalReads: () => keys.map((key) => ({ f: 'get', key })),
  };
}
