/**
 * Registers: read, write and compare-and-set on a few keys. Few keys make operations conflict.
 * Every value is written only once per run, so a read identifies the write that it saw. A cas
 * expects the value that its client saw last, so it sometimes succeeds and sometimes fails; both
 * outcomes constrain the history.
 */
import type { OperationRequest } from '../../src/client';
import type { RecordedCompletion } from '../../src/history';
import { numberedKeys, type Generator, type GeneratorOptions, type Workload } from './workload';

const KEY_COUNT = 5;

class RegisterGenerator implements Generator {
  private readonly lastValues = new Map<string, unknown>();
  private writeCount = 0;

  constructor(
    private readonly keys: readonly string[],
    private readonly options: GeneratorOptions,
  ) {}

  next(): OperationRequest {
    const { random } = this.options;
    const key = random.pick(this.keys);
    const f = random.weighted([
      [5, 'read'],
      [3, 'write'],
      [2, 'cas'],
    ] as const);
    if (f === 'read') return { f, key };
    if (f === 'write') return { f, key, value: this.uniqueValue() };
    return { f, key, value: [this.lastValues.get(key) ?? null, this.uniqueValue()] };
  }

  observe({ f, key, value }: OperationRequest, completion: RecordedCompletion): void {
    if (key === undefined || completion.type !== 'ok') return;
    if (f === 'read') this.lastValues.set(key, completion.value);
    else if (f === 'write') this.lastValues.set(key, value);
    else if (Array.isArray(value)) this.lastValues.set(key, value[1]);
  }

  private uniqueValue(): number {
    const { client, clientCount } = this.options;
    return this.writeCount++ * clientCount + client;
  }
}

export function registerWorkload(): Workload {
  const keys = numberedKeys(KEY_COUNT);
  return {
    name: 'register',
    property: 'Single-key reads, writes and compare-and-set are linearizable',
    vocabulary: 'register',
    needs: [],
    keys,
    model: 'register',
    revisionModel: 'etcd-register',
    generator: (generatorOptions) => new RegisterGenerator(keys, generatorOptions),
    finalReads: () => keys.map((key) => ({ f: 'read', key })),
  };
}
