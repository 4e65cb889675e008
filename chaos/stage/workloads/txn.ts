/**
 * Transactions over several keys, with revisions: etcd's own requests. Half of the transactions are
 * guarded by what the client saw last (mod revision, version or value), read before and after they
 * write, and touch several keys. Between them come plain puts, deletes of keys and ranges, and
 * single-key, full-range, historical and serializable reads.
 */
import type { OperationRequest } from '../../../src/etcd/client';
import {
  op,
  type Compare,
  type EtcdKeyValue,
  type RangeInput,
  type RangeOutput,
  type RecordedCompletion,
  type TxnInput,
  type TxnOperation,
} from '../../../src/history';
import type { Random } from '../../time/random';
import { numberedKeys, type Generator, type GeneratorOptions, type Workload } from './workload';

const KEY_COUNT = 6;

export interface TxnWorkloadOptions {
  /**
   * Whether clients also compact and read the past inside transactions. Default false: etcd up
   * to 3.6 applies a transaction that reads a compacted revision differently on its members.
   */
  readonly compaction?: boolean;
  /**
   * Whether historical reads get their own transactions, for stores that diverge when they are
   * mixed with writes. Default: only on a shared store.
   */
  readonly isolatesPastReads?: boolean;
}

/** The end of the range of all keys of this workload: they all begin with `k`. */
const RANGE_END = 'l';
/** Maximum number of revisions that a historical read goes back. */
const REVISIONS_BACK_MAX = 20;
/** Probability that a read in a transaction is historical, if the workload compacts. */
const PAST_CHANCE = 0.2;
/** Maximum number of operations in one transaction. */
const TXN_OPERATIONS_MAX = 4;

class TxnGenerator implements Generator {
  private readonly random: Random;
  private readonly isolatesPastReads: boolean;
  private readonly lastSeen = new Map<string, EtcdKeyValue | undefined>();
  private revision = 1;
  private writeCount = 0;

  constructor(
    private readonly keys: readonly string[],
    private readonly options: GeneratorOptions,
    private readonly compacts: boolean,
    isolatesPastReads = false,
  ) {
    this.random = options.random;
    this.isolatesPastReads = isolatesPastReads || options.isShared === true;
  }

  next(): OperationRequest {
    const { random } = this;
    const key = random.pick(this.keys);
    const draw = random.weighted<() => OperationRequest>([
      [25, () => op.range(key)],
      [10, () => op.range('k', this.wholeRange())],
      [5, () => op.range('k', { end: RANGE_END, serializable: true })],
      [5, () => op.range(key, { revision: this.pastRevision() })],
      [20, () => op.put(key, this.newValue())],
      [5, () => op.delete(key)],
      [2, () => op.delete(key, { end: this.keys[this.keys.indexOf(key) + 2] ?? RANGE_END })],
      [30, () => op.txn(this.txn())],
      [this.compacts ? 3 : 0, () => ({ f: 'compact', value: { revision: this.pastRevision() } })],
    ]);
    return draw();
  }

  observe({ f, key, value }: OperationRequest, completion: RecordedCompletion): void {
    if (completion.type !== 'ok') return;
    this.revision = Math.max(this.revision, completion.rev ?? 0);
    const { revision = 0, serializable = false } = (value ?? {}) as RangeInput;
    const isPast = f === 'range' && (revision > 0 || serializable);
    if (f !== 'range' || isPast || key === undefined) return;
    const { kvs } = completion.value as RangeOutput;
    if ((value as RangeInput).end === undefined) this.lastSeen.set(key, kvs[0]);
    else for (const kv of kvs) this.lastSeen.set(kv.key, kv);
  }

  private txn(): TxnInput {
    const { random } = this;
    const keys = random.shuffled(this.keys);
    if (this.compacts && this.isolatesPastReads && random.chance(PAST_CHANCE)) {
      return { compare: [], success: this.pastReads(keys), failure: [] };
    }
    const guarded = random.chance(0.6);
    const compare = guarded ? keys.slice(0, 1 + random.integer(2)).map((k) => this.compare(k)) : [];
    const success = this.operations(keys, true);
    return { compare, success, failure: guarded ? this.operations(keys, false) : [] };
  }

  private compare(key: string): Compare {
    const { random } = this;
    const last = this.lastSeen.get(key);
    const target = random.pick(['mod', 'version', 'value', 'create'] as const);
    const result = random.weighted([
      [6, 'equal'],
      [1, 'notEqual'],
      [1, 'less'],
      [1, 'greater'],
    ] as const);
    // If the key is missing, compare its version (0) instead, since it has no value to compare.
    if (target === 'value' && last) return { key, target, result, value: last.value };
    const number = target === 'value' ? 'version' : target;
    return { key, target: number, result, value: last?.[number] ?? 0 };
  }

  /** Returns random operations on distinct keys, since etcd rejects writing a key twice. */
  private operations(keys: readonly string[], canWrite: boolean): readonly TxnOperation[] {
    const { random } = this;
    const count = 1 + random.integer(TXN_OPERATIONS_MAX);
    return keys.slice(0, count).map((key): TxnOperation => {
      const f = random.weighted([
        [4, 'range'],
        [canWrite ? 4 : 1, 'put'],
        [canWrite ? 1 : 0, 'delete'],
      ] as const);
      if (f === 'put') return { f, key, value: { value: this.newValue() } };
      if (f === 'delete') return { f, key, value: {} };
      const isPast = this.compacts && !this.isolatesPastReads && random.chance(PAST_CHANCE);
      return { f, key, value: isPast ? { revision: this.pastRevision() } : {} };
    });
  }

  /**
   * Returns only historical reads. If they are mixed with a write, etcd before 3.7 can reject the
   * transaction on the receiving member and apply it on the others, which diverge permanently.
   */
  private pastReads(keys: readonly string[]): readonly TxnOperation[] {
    const count = 1 + this.random.integer(TXN_OPERATIONS_MAX);
    return keys.slice(0, count).map((key) => op.range(key, { revision: this.pastRevision() }));
  }

  private wholeRange(): RangeInput {
    const { random } = this;
    if (random.chance(0.1)) return { end: RANGE_END, countOnly: true };
    if (random.chance(0.1)) return { end: RANGE_END, keysOnly: true };
    return random.chance(0.2) ? { end: RANGE_END, limit: 2 } : { end: RANGE_END };
  }

  private pastRevision(): number {
    return Math.max(1, this.revision - this.random.integer(REVISIONS_BACK_MAX));
  }

  private newValue(): string {
    return `${this.options.client}.${this.writeCount++}`;
  }
}

export function txnWorkload(options: TxnWorkloadOptions = {}): Workload {
  const keys = numberedKeys(KEY_COUNT);
  const compaction = options.compaction ?? false;
  return {
    name: compaction ? 'compaction' : 'txn',
    property: compaction
      ? 'Transactions and historical reads stay correct while old revisions are compacted'
      : 'Multi-key transactions apply atomically, at one revision, and in order',
    vocabulary: 'etcd',
    needs: compaction ? ['compaction'] : [],
    keys,
    revisionModel: 'etcd',
    rules: ['serializable'],
    compacts: compaction,
    generator: (generatorOptions) =>
      new TxnGenerator(keys, generatorOptions, compaction, options.isolatesPastReads),
    finalReads: () => [{ f: 'range', key: 'k', value: { end: RANGE_END } }],
  };
}
