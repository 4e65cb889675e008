/**
 * Draws the requests of the traffic. They collide on three keys, and compare with what the watches
 * saw last, so that about half of all comparisons hold. Each value is written only once.
 */
import { create, get, remove, update } from '../../../../../src/etcd/kubernetes/requests';
import {
  op,
  prefixEnd,
  type Compare,
  type EtcdKeyValue,
  type RangeInput,
  type RequestOf,
  type TxnOperation,
} from '../../../../../src/history';
import type { Random } from '../../../../time/random';
import type { TrafficKind } from '../../../format/trafficSteps';

/** The watches of the traffic follow all keys in this folder. */
export const KEYS = 'keys/';
const FOLDER = `${KEYS}shared/`;
const FOLDER_END = prefixEnd(FOLDER);
const sharedKeys = ['a', 'b', 'c'].map((name) => FOLDER + name);
/** How far back a read of the past may go. */
const PAST_REVISIONS_MAX = 6;

/** What the clients know of the store. */
export interface View {
  latestOf(key: string): EtcdKeyValue | undefined;
  /** The highest revision that a write was acknowledged with. */
  readonly writtenRevision: number;
  /** Returns a number that no client has got before. */
  unique(): number;
}

export interface Collisions {
  draw(kind: Exclude<TrafficKind, 'leases'>): TxnOperation;
  /** Returns a write that attaches a key to this lease. */
  leased(lease: string): TxnOperation;
}

export const CREATED_FOLDER = `${KEYS}created/`;

/** No later request changes the key, so a store that lacks it at the end has lost a write. */
export function creation(view: View): RequestOf<'txn'> {
  return create(CREATED_FOLDER + view.unique(), '1');
}

export class EtcdCollisions implements Collisions {
  constructor(
    private readonly view: View,
    private readonly random: Random,
  ) {}

  draw(kind: Exclude<TrafficKind, 'leases'>): TxnOperation {
    const { random } = this;
    switch (kind) {
      case 'reads':
        return op.range(random.pick(sharedKeys), this.consistency());
      case 'lists':
        return random.chance(0.7) ? this.list(this.consistency()) : this.readOnlyTxn();
      case 'writes':
        return this.write(random.pick(sharedKeys));
      case 'transactions':
        return op.txn({
          compare: this.comparisons(),
          success: this.branch(),
          failure: this.branch(),
        });
      case 'creations':
        return creation(this.view);
    }
  }

  leased(lease: string): TxnOperation {
    return op.put(this.random.pick(sharedKeys), `v${this.view.unique()}`, { lease });
  }

  private consistency(): RangeInput {
    const { random, view } = this;
    const revision = Math.max(1, view.writtenRevision - random.integer(PAST_REVISIONS_MAX));
    return random.pick([{}, {}, {}, { serializable: true }, { revision }]);
  }

  private list(consistency: RangeInput = {}): TxnOperation {
    const { random } = this;
    const sorting = {
      sortTarget: random.pick(['key', 'mod', 'create', 'version', 'value'] as const),
      sortOrder: random.pick(['ascend', 'descend'] as const),
    };
    const minModRevision = this.view.latestOf(random.pick(sharedKeys))?.mod ?? 1;
    const options = random.pick<RangeInput>([
      {},
      {},
      { limit: 2 },
      { countOnly: true },
      { keysOnly: true },
      { minModRevision },
      sorting,
      { ...sorting, limit: 2 },
    ]);
    return op.range(FOLDER, { end: FOLDER_END, ...options, ...consistency });
  }

  private read(): TxnOperation {
    return this.random.chance(0.5) ? op.range(this.random.pick(sharedKeys)) : this.list();
  }

  private readOnlyTxn(): TxnOperation {
    const [success, failure] = [[this.read(), this.read()], [this.read()]];
    return op.txn({ compare: this.comparisons(), success, failure });
  }

  private write(key: string): TxnOperation {
    const options = this.random.chance(0.5) ? { prevKv: true } : {};
    if (this.random.chance(0.25)) return op.delete(key, options);
    return op.put(key, `v${this.view.unique()}`, options);
  }

  private branch(): readonly TxnOperation[] {
    const written = this.random.shuffled(sharedKeys).slice(0, this.random.integer(3));
    return [this.read(), ...written.map((key) => this.write(key)), this.read()];
  }

  private comparisons(): readonly Compare[] {
    const { random } = this;
    const keys = random.shuffled(sharedKeys).slice(0, 1 + random.integer(2));
    return keys.map((key) => {
      const target = random.pick(['mod', 'version', 'create', 'value'] as const);
      const value = this.view.latestOf(key)?.[target] ?? (target === 'value' ? '' : 0);
      const result = random.pick(['equal', 'equal', 'equal', 'greater', 'notEqual'] as const);
      return op.compare(key, target, value, { result });
    });
  }
}

/** Sends only what an API server sends: gets, pages of lists, and guarded writes of one key. */
export class KubernetesCollisions implements Collisions {
  constructor(
    private readonly view: View,
    private readonly random: Random,
  ) {}

  draw(kind: Exclude<TrafficKind, 'leases'>): TxnOperation {
    const { random, view } = this;
    if (kind === 'creations') return creation(view);
    if (kind === 'reads') return get(random.pick(sharedKeys));
    if (kind !== 'lists') return this.write();
    const revision = Math.max(1, view.writtenRevision - random.integer(PAST_REVISIONS_MAX));
    const options = random.pick([{}, { limit: 2 }, { limit: 2, revision }]);
    return op.range(FOLDER, { end: FOLDER_END, ...options });
  }

  /** An API server gives a lease only to events, which it never writes without one. */
  leased(lease: string): TxnOperation {
    return create(`${KEYS}events/${this.view.unique()}`, '1', lease);
  }

  private write(): TxnOperation {
    const key = this.random.pick(sharedKeys);
    const value = `v${this.view.unique()}`;
    const latest = this.view.latestOf(key);
    if (latest === undefined) return create(key, value);
    return this.random.chance(0.3) ? remove(key, latest.mod) : update(key, latest.mod, value);
  }
}
