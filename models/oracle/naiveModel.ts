/**
 * A deliberately slow, obviously correct etcd: each revision is a full sorted array of keys.
 *
 * Written from etcd's documentation, independently of the state machine that it checks. Where the
 * documentation allows several responses, it follows the one that a store has given. Strings are
 * ordered by code unit, which is byte order for ASCII and escaped bytes.
 */
import type { Handles } from '../../src/base/helpers/handles';
import {
  covers,
  kvsOf,
  leavesOf,
  type Compare,
  type EtcdKeyValue,
  type EtcdOutput,
  type OutputOf,
  type RangeInput,
  type RangeOutput,
  type RequestOf,
  type TxnInput,
  type TxnOperation,
  type TxnOutput,
  type Write,
} from '../../src/history';

/** An empty transaction operation, which protobuf can encode and etcd rejects. */
export const noOperation = { f: 'none' } as unknown as TxnOperation;

type State = readonly EtcdKeyValue[];

/** The error of a rejected request, with the name of its gRPC status code. */
export class OracleRejection extends Error {
  constructor(
    readonly code: string,
    /** The message of each error that applies. The API does not say which one a store reports. */
    readonly messages: readonly string[],
  ) {
    super(messages[0]);
  }
}

export interface ApplyOptions {
  /** The store's response, which decides what the documentation leaves open. Default: as etcd. */
  readonly claimed?: object | undefined;
  /** Whether a transaction may write a key twice. Default false. */
  readonly allowsOverlaps?: boolean;
}

export type OracleResponse = OutputOf | EtcdOutput | OracleRejection;

/** One change of a key. For a deletion, `kv` has only the key and `mod`. */
export interface OracleEvent {
  readonly type: 'put' | 'delete';
  readonly kv: EtcdKeyValue;
  readonly prevKv?: EtcdKeyValue | undefined;
}

type OracleError = readonly [code: string, message: string];

const errors = {
  compacted: ['outOfRange', 'mvcc: required revision has been compacted'],
  future: ['outOfRange', 'mvcc: required revision is a future revision'],
  largeTtl: ['outOfRange', 'too large lease TTL'],
  noLease: ['notFound', 'requested lease not found'],
  leaseExists: ['failedPrecondition', 'lease already exists'],
  noKey: ['invalidArgument', 'key not found'],
  emptyKey: ['invalidArgument', 'key is not provided'],
  hasValue: ['invalidArgument', 'value is provided'],
  hasLease: ['invalidArgument', 'lease is provided'],
  duplicate: ['invalidArgument', 'duplicate key given in txn request'],
} as const satisfies Record<string, OracleError>;

/** Returns the errors whose condition holds. */
function errorsIf(conditions: Partial<Record<keyof typeof errors, unknown>>): OracleError[] {
  const names = Object.keys(conditions) as (keyof typeof errors)[];
  return names.filter((name) => conditions[name]).map((name) => errors[name]);
}

export class NaiveModel {
  /** The state at each revision; index 0 is never used. */
  readonly states: State[] = [[], []];
  /** The events of each revision. */
  readonly events: (readonly OracleEvent[])[] = [[], []];
  readonly leases = new Set<string>();
  compacted = -1;

  get revision(): number {
    return this.states.length - 1;
  }

  get current(): State {
    return this.states.at(-1)!;
  }

  /** Returns an independent copy, with revisions that change nothing added up to `revision`. */
  copy(revision = 0): NaiveModel {
    const copy = new NaiveModel();
    for (let at = 2; at <= Math.max(revision, this.revision); at++) {
      copy.states.push(this.states[at] ?? this.current);
      copy.events.push(this.events[at] ?? []);
    }
    for (const id of this.leases) copy.leases.add(id);
    copy.compacted = this.compacted;
    return copy;
  }

  /** Returns an independent model of the keys at an earlier revision and compaction. */
  asOf(revision: number, compacted: number): NaiveModel {
    const past = new NaiveModel();
    for (let at = 2; at <= revision; at++) {
      past.states.push(this.states[at]!);
      past.events.push(this.events[at]!);
    }
    past.compacted = compacted;
    return past;
  }

  apply(request: Write | TxnOperation, options: ApplyOptions = {}): OracleResponse {
    const draft: Draft = { state: this.current, events: [], revision: this.revision + 1, ran: [] };
    const found = this.errorsBefore(request, options);
    const output = this.execute(request, draft, options.claimed);
    found.push(...this.errorsOfOperations(draft, request.f === 'txn'));
    const messages = [...new Set(found)].map(([, message]) => `etcdserver: ${message}`);
    if (found.length > 0) return new OracleRejection(found[0]![0], messages);
    if (request.f === 'compact') this.compacted = request.value.revision;
    if (request.f === 'leaseGrant') this.leases.add(request.value.lease!);
    if (request.f === 'leaseRevoke') this.leases.delete(request.value.lease);
    if (draft.events.length > 0) {
      this.states.push(draft.state);
      this.events.push(draft.events);
    }
    return output;
  }

  leaseKeys(id: string): readonly string[] {
    return this.current.filter((kv) => kv.lease === id).map((kv) => kv.key);
  }

  /** A subclass may take the past and the leases from a record of another store. */
  protected stateAt(revision: number): State {
    return this.states[revision] ?? [];
  }

  protected hasLease(id: string): boolean {
    return this.leases.has(id);
  }

  /** Returns the errors that do not depend on the branch that a transaction takes. */
  private errorsBefore(request: Write | TxnOperation, options: ApplyOptions): OracleError[] {
    switch (request.f) {
      case 'compact': {
        const { revision } = request.value;
        return errorsIf({
          compacted: revision <= this.compacted,
          future: revision > this.revision,
        });
      }
      case 'leaseGrant': {
        const { lease = '0', ttlSeconds } = request.value;
        const leaseExists = this.leases.has(lease);
        return errorsIf({ largeTtl: ttlSeconds > 9e9, noLease: lease === '0', leaseExists });
      }
      case 'leaseRevoke':
        return errorsIf({ noLease: !this.leases.has(request.value.lease) });
      default: {
        const duplicate = !options.allowsOverlaps && hasOverlap(request);
        return [...errorsOfForm(request), ...errorsIf({ duplicate })];
      }
    }
  }

  /** The order is etcd's, which the reference store keeps: puts come before reads. */
  private errorsOfOperations({ ran }: Draft, isInTxn: boolean): OracleError[] {
    const lacksKey = (op: TxnOperation, state: State): boolean =>
      op.f === 'put' &&
      Boolean(op.value.ignoreValue || op.value.ignoreLease) &&
      !state.some(({ key }) => key === op.key);
    const ofPuts = ran.flatMap(({ op }) => {
      const { lease = '0' } = op.f === 'put' ? op.value : {};
      const [noKey, noLease] = [lacksKey(op, this.current), lease !== '0' && !this.hasLease(lease)];
      return errorsIf(isInTxn ? { noKey, noLease } : { noLease, noKey });
    });
    const wasDeleted = ran.some(({ op, state }) => lacksKey(op, state));
    const ofReads = ran.flatMap(({ op }) => {
      const { revision: at = 0 } = op.f === 'range' ? op.value : {};
      return errorsIf({ future: at > this.revision, compacted: at > 0 && at < this.compacted });
    });
    return [...ofPuts, ...ofReads, ...errorsIf({ noKey: wasDeleted })];
  }

  private execute(
    request: Write | TxnOperation,
    draft: Draft,
    claimed?: object,
  ): OutputOf | EtcdOutput {
    switch (request.f) {
      case 'compact':
        return {};
      case 'leaseGrant':
        return { lease: request.value.lease!, ttlSeconds: request.value.ttlSeconds };
      case 'leaseRevoke':
        for (const key of this.leaseKeys(request.value.lease)) removeKey(draft, key);
        return {};
      default:
        return this.run(request, draft, claimed);
    }
  }

  private run(op: TxnOperation, draft: Draft, claimed?: object): EtcdOutput {
    draft.ran.push({ op, state: draft.state });
    if (op === noOperation) return {};
    switch (op.f) {
      case 'range': {
        const { revision = 0 } = op.value;
        const state = revision > 0 ? this.stateAt(revision) : draft.state;
        return executeRange(state, op, kvsOf(claimed));
      }
      case 'put':
        return put(op, draft);
      case 'delete': {
        const prevKvs = draft.state.filter((kv) => covers(keySpanOf(op), kv.key));
        for (const kv of prevKvs) removeKey(draft, kv.key);
        const deleted = prevKvs.length;
        return op.value.prevKv && deleted > 0 ? { deleted, prevKvs } : { deleted };
      }
      case 'txn': {
        const { results: theirs, succeeded: choice } = (claimed ?? {}) as Partial<TxnOutput>;
        // A nested comparison may see the state before the transaction, or its earlier writes.
        const allowed = [this.current, draft.state].flatMap((state) => verdictsOf(state, op.value));
        const succeeded = allowed.find((one) => one === choice) ?? allowed[0]!;
        const branch = succeeded ? op.value.success : op.value.failure;
        return { succeeded, results: branch.map((one, i) => this.run(one, draft, theirs?.[i])) };
      }
    }
  }
}

function put({ key, value: request }: RequestOf<'put'>, draft: Draft): EtcdOutput {
  const prev = draft.state.find((kv) => kv.key === key);
  const { lease = '0' } = (request.ignoreLease && prev) || request;
  const kv: EtcdKeyValue = {
    key,
    value: ((request.ignoreValue && prev) || request).value,
    mod: draft.revision,
    create: prev?.create ?? draft.revision,
    version: (prev?.version ?? 0) + 1,
    ...(lease !== '0' && { lease }),
  };
  draft.state = [...draft.state.filter((other) => other.key !== kv.key), kv].sort((a, b) =>
    a.key < b.key ? -1 : 1,
  );
  draft.events.push({ type: 'put', kv, prevKv: prev });
  return request.prevKv && prev ? { prevKv: prev } : {};
}

interface Draft {
  state: State;
  readonly events: OracleEvent[];
  readonly revision: number;
  /** The operations so far, each with the state that it met. */
  readonly ran: { readonly op: TxnOperation; readonly state: State }[];
}

function removeKey(draft: Draft, key: string): void {
  const prev = draft.state.find((kv) => kv.key === key)!;
  draft.state = draft.state.filter((kv) => kv.key !== key);
  draft.events.push({ type: 'delete', kv: { key, value: '', mod: draft.revision }, prevKv: prev });
}

export type KeySpan = Parameters<typeof covers>[0];

/** Returns the key range that an operation covers. */
export function keySpanOf({ f, key, value }: RequestOf<'range' | 'put' | 'delete'>): KeySpan {
  return { key, end: f === 'put' ? '' : (value.end ?? '') };
}

type ImplementedOptions = Handles<
  RangeInput,
  | 'end'
  | 'revision'
  | 'serializable'
  | 'limit'
  | 'sortOrder'
  | 'sortTarget'
  | 'countOnly'
  | 'keysOnly'
  | `${'min' | 'max'}${'Mod' | 'Create'}Revision`
>;

function executeRange(state: State, request: RequestOf<'range'>, claimed: State): RangeOutput {
  const options: ImplementedOptions = request.value;
  const { limit = 0, sortOrder = 'none', sortTarget = 'key', countOnly, keysOnly } = options;
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = options;
  const inRange = state.filter((kv) => covers(keySpanOf(request), kv.key));
  if (countOnly) return { kvs: [], more: false, count: inRange.length };
  const within = (value: number, min = 0, max = 0): boolean =>
    (min === 0 || value >= min) && (max === 0 || value <= max);
  let kvs = inRange.filter(
    (kv) =>
      within(kv.mod, minModRevision, maxModRevision) &&
      within(kv.create!, minCreateRevision, maxCreateRevision),
  );
  const rankOf = ({ key }: EtcdKeyValue): number => {
    const at = claimed.findIndex((kv) => kv.key === key);
    return at < 0 ? claimed.length : at;
  };
  // The order `none` is documented as "no sorting", but etcd sorts by the target all the same.
  const isUnsorted = claimed.length > 0 && claimed.every(({ key }, i) => key === kvs[i]?.key);
  const sign = sortOrder === 'descend' ? -1 : 1;
  if (sortOrder !== 'none' || !isUnsorted)
    kvs.sort((a, b) => sign * orderOf(a[sortTarget], b[sortTarget]) || rankOf(a) - rankOf(b));
  const more = limit > 0 && kvs.length > limit;
  if (more) kvs = kvs.slice(0, limit);
  if (keysOnly) kvs = kvs.map((kv) => ({ ...kv, value: '' }));
  return { kvs, more, count: inRange.length };
}

const orderOf = <T>(a: T, b: T): number => (a < b ? -1 : a > b ? 1 : 0);

/**
 * Returns the results that the comparisons of a transaction may have, etcd's first. A missing key
 * has all numbers 0. Its value either fails every comparison, or is empty.
 */
function verdictsOf(state: State, { compare }: TxnInput): readonly boolean[] {
  const isSatisfied = (one: Compare, isEmptyIfMissing: boolean): boolean => {
    const kvs = state.filter((kv) => covers(one, kv.key));
    if (kvs.length > 0) return kvs.every((kv) => compareValue(kv[one.target] ?? 0, one));
    return one.target === 'value'
      ? isEmptyIfMissing && compareValue('', one)
      : compareValue(0, one);
  };
  return [false, true].map((isEmpty) => compare.every((one) => isSatisfied(one, isEmpty)));
}

function compareValue(actual: number | string, compare: Compare): boolean {
  const { target, value } = compare;
  const order =
    target === 'value' ? orderOf(actual, value) : orderOf(BigInt(actual), BigInt(value));
  const outcomes = {
    equal: order === 0,
    notEqual: order !== 0,
    greater: order > 0,
    less: order < 0,
  };
  return outcomes[compare.result];
}

function errorsOfForm(op: TxnOperation): OracleError[] {
  if (op === noOperation) return [errors.noKey];
  if (op.f === 'txn') {
    const { compare, success, failure } = op.value;
    const emptyKey = compare.some(({ key }) => key === '');
    return [...errorsIf({ emptyKey }), ...[...success, ...failure].flatMap(errorsOfForm)];
  }
  const { ignoreValue, ignoreLease, value, lease = '0' } = op.f === 'put' ? op.value : {};
  return errorsIf({
    emptyKey: op.key === '',
    hasValue: ignoreValue && value,
    hasLease: ignoreLease && lease !== '0',
  });
}

export type WriteOperation = RequestOf<'put' | 'delete'>;

/** Whether the second write is a put of a key that the first one covers. */
export function hitsPut(write: WriteOperation, other: WriteOperation): boolean {
  return other.f === 'put' && covers(keySpanOf(write), other.key);
}

/** Whether two writes that can both run hit each other. The branches of a `txn` never both run. */
export function hasOverlap(request: TxnOperation, hits = hitsPut): boolean {
  if (request.f !== 'txn') return false;
  const isWrite = (leaf: { f: string }): leaf is WriteOperation => /^(?:put|delete)$/.test(leaf.f);
  return [request.value.success, request.value.failure].some((branch) => {
    const writes = branch.flatMap((op, at) =>
      leavesOf(op).flatMap((leaf) => (isWrite(leaf) ? { leaf, at } : [])),
    );
    return (
      writes.some((a) => writes.some((b) => a.at !== b.at && hits(a.leaf, b.leaf))) ||
      branch.some((op) => hasOverlap(op, hits))
    );
  });
}
