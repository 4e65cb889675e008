/**
 * A deliberately slow, obviously correct etcd: each revision is a full sorted array of keys.
 *
 * Written from etcd's documentation and observed behavior, independently of the state machine that
 * it checks. Strings are ordered by code unit, which is byte order for ASCII and escaped bytes.
 */
import {
  covers,
  type Compare,
  type EtcdKeyValue,
  type EtcdOutput,
  type OutputOf,
  type PutInput,
  type RangeOutput,
  type RequestOf,
  type TxnInput,
  type TxnOperation,
  type Write,
} from '../../src/history';
import { noOperation } from './requests';

type State = readonly EtcdKeyValue[];

/** The error of a rejected request, with the name of its gRPC status code. */
export class OracleRejection extends Error {
  constructor(
    readonly code: string,
    message: string,
  ) {
    super(message);
  }
}

export type OracleResponse = OutputOf | EtcdOutput | OracleRejection;

/** One change of a key. For a deletion, `kv` has only the key and `mod`. */
export interface OracleEvent {
  readonly type: 'put' | 'delete';
  readonly kv: EtcdKeyValue;
  readonly prevKv?: EtcdKeyValue | undefined;
}

const reject = (code: string, message: string): never => {
  throw new OracleRejection(code, `etcdserver: ${message}`);
};
const rejectCompacted = (): never =>
  reject('outOfRange', 'mvcc: required revision has been compacted');
const rejectFuture = (): never =>
  reject('outOfRange', 'mvcc: required revision is a future revision');
const rejectNoLease = (): never => reject('notFound', 'requested lease not found');
const rejectNoKey = (): never => reject('invalidArgument', 'key not found');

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

  apply(request: Write | TxnOperation): OracleResponse {
    const draft: Draft = { state: this.current, events: [], revision: this.revision + 1 };
    try {
      const result = this.execute(request, draft);
      if (draft.events.length > 0) {
        this.states.push(draft.state);
        this.events.push(draft.events);
      }
      return result;
    } catch (error) {
      if (!(error instanceof OracleRejection)) throw error;
      return error;
    }
  }

  leaseKeys(id: string): readonly string[] {
    return this.current.filter((kv) => kv.lease === id).map((kv) => kv.key);
  }

  private execute(request: Write | TxnOperation, draft: Draft): OracleResponse {
    switch (request.f) {
      case 'range':
      case 'put':
      case 'delete':
        checkOp(request);
        if (request.f === 'range') this.checkRevision(request.value.revision);
        return this.runOp(request, draft);
      case 'txn':
        checkTxn(request.value);
        return this.txn(request.value, draft);
      case 'compact': {
        const { revision } = request.value;
        if (revision <= this.compacted) rejectCompacted();
        if (revision > this.revision) rejectFuture();
        this.compacted = revision;
        return {};
      }
      case 'leaseGrant': {
        const { lease = '0', ttlSeconds } = request.value;
        if (ttlSeconds > 9e9) reject('outOfRange', 'too large lease TTL');
        if (lease === '0') rejectNoLease();
        if (this.leases.has(lease)) reject('failedPrecondition', 'lease already exists');
        this.leases.add(lease);
        return { lease, ttlSeconds };
      }
      case 'leaseRevoke': {
        const { lease } = request.value;
        if (!this.leases.delete(lease)) rejectNoLease();
        for (const key of this.leaseKeys(lease)) removeKey(draft, key);
        return {};
      }
    }
  }

  private runOp(op: RequestOf<'range' | 'put' | 'delete'>, draft: Draft): EtcdOutput {
    switch (op.f) {
      case 'range': {
        const { revision = 0 } = op.value;
        return executeRange(revision > 0 ? this.states[revision]! : draft.state, op);
      }
      case 'put':
        return this.put(op, draft);
      case 'delete': {
        const prevKvs = draft.state.filter((kv) => covers(keySpanOf(op), kv.key));
        for (const kv of prevKvs) removeKey(draft, kv.key);
        const deleted = prevKvs.length;
        return op.value.prevKv && deleted > 0 ? { deleted, prevKvs } : { deleted };
      }
    }
  }

  private put({ key, value: request }: RequestOf<'put'>, draft: Draft): EtcdOutput {
    const prev = draft.state.find((kv) => kv.key === key);
    this.checkLease(request);
    if ((request.ignoreValue || request.ignoreLease) && prev === undefined) rejectNoKey();
    const { lease = '0' } = request.ignoreLease ? prev! : request;
    const kv: EtcdKeyValue = {
      key,
      value: request.ignoreValue ? prev!.value : request.value,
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

  private checkLease({ lease = '0' }: PutInput): void {
    if (lease !== '0' && !this.leases.has(lease)) rejectNoLease();
  }

  /** In a transaction, etcd checks the key before the lease; a plain put does the reverse. */
  private checkPutInTxn({ key, value: request }: RequestOf<'put'>, before: State): void {
    const exists = before.some((kv) => kv.key === key);
    if ((request.ignoreValue || request.ignoreLease) && !exists) rejectNoKey();
    this.checkLease(request);
  }

  /** Comparisons and validation, even when nested, see the state before the transaction. */
  private txn(request: TxnInput, draft: Draft): EtcdOutput {
    const before = this.current;
    const branchOf = (txn: TxnInput): readonly TxnOperation[] =>
      txn.compare.every((compare) => isSatisfied(before, compare)) ? txn.success : txn.failure;
    const executedOps = (txn: TxnInput): TxnOperation[] =>
      branchOf(txn).flatMap((op) => (op.f === 'txn' ? executedOps(op.value) : [op]));
    for (const op of executedOps(request)) if (op.f === 'put') this.checkPutInTxn(op, before);
    for (const op of executedOps(request)) {
      if (op.f !== 'range') continue;
      const { revision = 0 } = op.value;
      // Unlike a plain range, a range in a txn can reject a negative revision as compacted.
      if (revision < 0 && revision < this.compacted) rejectCompacted();
      this.checkRevision(revision);
    }
    const run = (txn: TxnInput): EtcdOutput => ({
      succeeded: txn.compare.every((compare) => isSatisfied(before, compare)),
      results: branchOf(txn).map((op) => (op.f === 'txn' ? run(op.value) : this.runOp(op, draft))),
    });
    return run(request);
  }

  private checkRevision(revision = 0): void {
    if (revision <= 0) return;
    if (revision > this.revision) rejectFuture();
    if (revision < this.compacted) rejectCompacted();
  }
}

interface Draft {
  state: State;
  readonly events: OracleEvent[];
  readonly revision: number;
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

function executeRange(state: State, request: RequestOf<'range'>): RangeOutput {
  const { limit = 0, sortOrder = 'none', sortTarget = 'key', countOnly, keysOnly } = request.value;
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request.value;
  const inRange = state.filter((kv) => covers(keySpanOf(request), kv.key));
  if (countOnly) return { kvs: [], more: false, count: inRange.length };
  const within = (value: number, min = 0, max = 0): boolean =>
    (min === 0 || value >= min) && (max === 0 || value <= max);
  const hasFilter = minModRevision || maxModRevision || minCreateRevision || maxCreateRevision;
  let kvs = inRange.filter(
    (kv) =>
      within(kv.mod, minModRevision, maxModRevision) &&
      within(kv.create!, minCreateRevision, maxCreateRevision),
  );
  // Without an explicit sort order, etcd applies the limit before sorting.
  if (sortOrder === 'none' && !hasFilter && limit > 0) kvs = kvs.slice(0, limit + 1);
  const sign = sortOrder === 'descend' ? -1 : 1;
  kvs.sort((a, b) => sign * orderOf(a[sortTarget], b[sortTarget]));
  const more = limit > 0 && kvs.length > limit;
  if (more) kvs = kvs.slice(0, limit);
  if (keysOnly) kvs = kvs.map((kv) => ({ ...kv, value: '' }));
  return { kvs, more, count: inRange.length };
}

const orderOf = <T>(a: T, b: T): number => (a < b ? -1 : a > b ? 1 : 0);

/** Evaluates a compare. A missing key has all numbers 0 and fails every value compare. */
function isSatisfied(state: State, compare: Compare): boolean {
  const kvs = state.filter((kv) => covers(compare, kv.key));
  if (kvs.length === 0) return compare.target !== 'value' && compareValue(0, compare);
  return kvs.every((kv) => compareValue(kv[compare.target] ?? 0, compare));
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

function checkOp(op: TxnOperation): void {
  if (op === noOperation) rejectNoKey();
  else if (op.f === 'txn') checkLists(op.value);
  else if (op.key === '') reject('invalidArgument', 'key is not provided');
  else if (op.f === 'put') {
    const { ignoreValue, ignoreLease, value, lease = '0' } = op.value;
    if (ignoreValue && value.length > 0) reject('invalidArgument', 'value is provided');
    if (ignoreLease && lease !== '0') reject('invalidArgument', 'lease is provided');
  }
}

function checkTxn(txn: TxnInput): void {
  checkLists(txn);
  writesOf(txn.success);
  writesOf(txn.failure);
}

function checkLists(txn: TxnInput): void {
  for (const { key } of txn.compare)
    if (key === '') reject('invalidArgument', 'key is not provided');
  for (const op of [...txn.success, ...txn.failure]) checkOp(op);
}

interface Writes {
  readonly puts: readonly string[];
  readonly deletes: readonly KeySpan[];
}

/**
 * Returns a txn branch's writes, and rejects duplicate keys as etcd does: in nested txns first,
 * then in the branch's own puts. A put also conflicts with a delete, unless that is open-ended.
 */
function writesOf(ops: readonly TxnOperation[]): Writes {
  const duplicate = (): never => reject('invalidArgument', 'duplicate key given in txn request');
  let deletes = ops.flatMap((op): KeySpan[] => (op.f === 'delete' ? [keySpanOf(op)] : []));
  let puts: string[] = [];
  const isDeleted = (key: string): boolean =>
    deletes.some((span) => span.end !== '\0' && covers(span, key));
  for (const op of ops) {
    if (op.f !== 'txn') continue;
    const onSuccess = writesOf(op.value.success);
    const onFailure = writesOf(op.value.failure);
    const nestedPuts = [...new Set([...onSuccess.puts, ...onFailure.puts])];
    if (nestedPuts.some((key) => puts.includes(key) || isDeleted(key))) duplicate();
    puts = [...puts, ...nestedPuts];
    deletes = [...deletes, ...onSuccess.deletes, ...onFailure.deletes];
  }
  for (const op of ops) {
    if (op.f !== 'put') continue;
    if (puts.includes(op.key) || isDeleted(op.key)) duplicate();
    puts.push(op.key);
  }
  return { puts, deletes };
}
