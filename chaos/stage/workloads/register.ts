/**
 * Registers: read, write and compare-and-set on a few keys. Few keys make operations conflict.
 * Every value is written only once per run, so a read identifies the write that it saw. A cas
 * expects the value that its client saw last, so it sometimes succeeds and sometimes fails; both
 * outcomes constrain the history.
 */
import type { OperationRequest } from '../../../src/etcd/client';
import type { RecordedCompletion } from '../../../src/history';
import { numberedKeys, type Generator, type GeneratorOptions, type Workload } from './workload';

const keys = numberedKeys(5);

function generator({ random, client, clientCount }: GeneratorOptions): Generator {
  const lastValues = new Map<string, unknown>();
  let writeCount = 0;
  const uniqueValue = (): number => writeCount++ * clientCount + client;
  return {
    next(): OperationRequest {
      const key = random.pick(keys);
      const f = random.weighted([
        [5, 'read'],
        [3, 'write'],
        [2, 'cas'],
      ] as const);
      if (f === 'read') return { f, key };
      if (f === 'write') return { f, key, value: uniqueValue() };
      return { f, key, value: [lastValues.get(key) ?? null, uniqueValue()] };
    },
    observe({ f, key, value }: OperationRequest, completion: RecordedCompletion): void {
      if (key === undefined || completion.type !== 'ok') return;
      if (f === 'read') lastValues.set(key, completion.value);
      else if (f === 'write') lastValues.set(key, value);
      else if (Array.isArray(value)) lastValues.set(key, value[1]);
    },
  };
}

export function registerWorkload(): Workload {
  return {
    name: 'register',
    property: 'Single-key reads, writes and compare-and-set are linearizable',
    vocabulary: 'register',
    needs: [],
    keys,
    model: 'register',
    revisionModel: 'etcd-register',
    generator,
    finalReads: () => keys.map((key) => ({ f: 'read', key })),
  };
}
