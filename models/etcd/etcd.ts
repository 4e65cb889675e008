/**
 * The key-value store of etcd: ranges, puts, deletes, transactions, revisions, compaction.
 *
 * Every response must match the whole store at one moment, including its header revision, so all
 * keys form one partition. A read of a past revision shows exactly that revision; a serializable
 * read may show any revision that exists when it returns. Revoking a lease deletes its keys; expiry
 * is not modeled. Histories with revisions are decided in one sweep, others by search.
 */

import {
  executedBy,
  jsonOf,
  leavesOf,
  requestedRevisionOf,
  type DeleteInput,
  type PutInput,
  type DeleteOutput,
  type History,
  type LeaseInput,
  type Operation,
  type RangeInput,
  type TxnOperation,
  type WatchedChange,
} from '../../src/history';
import { decideBySearch } from '../checker/searchDecider';
import { getOrInsert } from '../lookups';
import type { Unchecked } from './etcdResponses';
import { describeEtcdOperation } from './etcdDescribe';
import { compactionConflict } from './etcdCompactions';
import { describeEtcdState, EtcdReplica, isSerializable, checkResponse } from './etcdReplica';
import { EtcdGapReplica } from './etcdGapReplica';
import { inferInitialContents, type EtcdInitialContents } from './etcdInitialContents';
import { commit, initialState, txnOf, type EtcdState, type Version } from './etcdStore';
import { orderOfChanges } from './replay';
import { labelByResponse, type Effect, type Model } from '../model';
import { ModelError } from '../modelError';
import { revisionsDecider } from '../revisions/revisions';
import type {
  KeyChange,
  RevisionedStore,
  RevisionRole,
  KeyObservation,
} from '../revisions/revisionedStore';

export interface EtcdOptions {
  /** Revision of the store before the first operation. Default 1, that of an empty etcd. */
  readonly initialRevision?: number;
  /** The watched changes from the first revision on. Default: the history's watch events. */
  readonly watch?: readonly WatchedChange[];
  /** Contents of the store before the first operation. Default: inferred from the history. */
  readonly past?: EtcdInitialContents;
}

function step(state: EtcdState, operation: Operation): EtcdState | undefined {
  if (operation.f === 'compact') {
    const revision = requestedRevisionOf(operation);
    const isAllowed = revision > state.compacted && revision <= state.revision;
    if (isAllowed) return { ...state, compacted: revision };
    return operation.outcome === 'info' ? state : undefined;
  }
  const changes = checkResponse(state, operation);
  return typeof changes === 'string' ? undefined : commit(state, changes);
}

/** Whether the response shows that the operation changed the store. */
function isChange(operation: Operation): boolean {
  const { f, output } = operation;
  if (f !== 'txn' && f !== 'delete') return f === 'put';
  if (f === 'txn') txnOf(operation);
  else if (typeof (output as Unchecked<DeleteOutput>)?.deleted !== 'number')
    throw new ModelError(operation, 'the delete response has no "deleted" count');
  return executedBy(operation).some(
    (one) => one.f === 'put' || (one.f === 'delete' && one.result.deleted! > 0),
  );
}

function requestsOf(operation: Operation): readonly TxnOperation[] {
  const { f, key = '', input } = operation;
  if (f === 'txn') return leavesOf({ f, value: txnOf(operation) }) as readonly TxnOperation[];
  if (f === 'compact' || f.startsWith('lease')) return [];
  return [{ f, key, value: input ?? {} } as TxnOperation];
}

/**
 * Whether the model supports each request field. `etcdStore.ts` evaluates the supported ones.
 * One that hides keys or values also affects `observationsOf`, `etcdGapReplica.ts` and
 * `etcdInitialContents.ts`.
 */
const isModelled: Readonly<Record<string, boolean>> = {
  end: true,
  limit: true,
  revision: true,
  serializable: true,
  keysOnly: true,
  countOnly: true,
  value: true,
  lease: true,
  prevKv: true,
  sortOrder: false,
  sortTarget: false,
  minModRevision: false,
  maxModRevision: false,
  minCreateRevision: false,
  maxCreateRevision: false,
  ignoreValue: false,
  ignoreLease: false,
} satisfies Record<keyof (RangeInput & PutInput & DeleteInput), boolean>;
const defaultValues: readonly unknown[] = [undefined, null, 0, false, 'none', 'ascend', 'key'];

/** Throws for unsupported options: ignoring one would turn a correct response into a violation. */
function requireModelled(operation: Operation): void {
  if (operation.outcome === 'fail') return;
  for (const { f, value } of requestsOf(operation)) {
    if (typeof value !== 'object') continue;
    for (const name in value) {
      if (isModelled[name] !== false || defaultValues.includes(value[name as never])) continue;
      throw new ModelError(operation, `the model etcd cannot check a ${f} with ${name}`);
    }
  }
}

function canChange(operation: Operation): boolean {
  return requestsOf(operation).some(({ f }) => f !== 'range');
}

function effect(operation: Operation): Effect {
  const { f, outcome } = operation;
  if (f === 'range') return 'observe';
  if (f === 'compact') return outcome === 'info' ? 'update' : 'any';
  if (f === 'leaseGrant') return 'observe';
  if (f === 'leaseRevoke') return outcome === 'info' ? 'update' : 'any';
  if (outcome === 'info') return canChange(operation) ? 'update' : 'observe';
  // A rejected request has changed nothing, and has no response that `isChange` could read.
  return outcome === 'ok' && isChange(operation) ? 'any' : 'observe';
}

function roleOf(operation: Operation, leaseKeys: AttachedKeys | undefined): RevisionRole {
  const { f, outcome, rev } = operation;
  if (f === 'compact') return 'none';
  if (f === 'leaseGrant' && (outcome === 'info' || rev === undefined)) return 'none';
  // A lease revocation may or may not change the store, depending on whether it has keys.
  if (f === 'leaseRevoke') {
    if (outcome === 'info' && leaseKeys !== undefined) return 'unknown';
    return outcome === 'info' || rev === undefined ? 'unplaced' : 'either';
  }
  if (outcome === 'info') return 'unknown';
  if (rev === undefined) return 'unplaced';
  if (isSerializable(operation)) return 'stale';
  return isChange(operation) ? 'change' : 'observe';
}

function observationsOf(operation: Operation): readonly KeyObservation[] {
  const observations: KeyObservation[] = [];
  for (const { f, key, value, result } of executedBy(operation)) {
    if (f !== 'range' || value.keysOnly === true || value.countOnly === true) continue;
    const kvs = result.kvs ?? [];
    const at = (value.revision ?? 0) > 0 ? { at: value.revision! } : {};
    if (kvs.length === 0 && value.end === undefined)
      observations.push({ key, value: undefined, mod: 0, ...at });
    for (const kv of kvs) observations.push({ key: kv.key, value: kv.value, mod: kv.mod, ...at });
  }
  return observations;
}

/** Returns the past revision that a successful, non-serializable range requested, if any. */
function pastRevision({ f, outcome, input }: Operation): number | undefined {
  if (f !== 'range' || outcome !== 'ok') return undefined;
  const { revision = 0, serializable = false } = (input ?? {}) as RangeInput;
  return revision > 0 && !serializable ? revision : undefined;
}

function possibleChanges(
  operation: Operation,
  leaseKeys: AttachedKeys | undefined,
): readonly KeyChange[] {
  if (operation.f === 'leaseRevoke') {
    return [...(leaseKeys?.(operation) ?? [])].map((key) => ({ key, value: undefined }));
  }
  return requestsOf(operation).flatMap((request): readonly KeyChange[] => {
    if (request.f === 'put') return [{ key: request.key, value: request.value.value }];
    return request.f === 'delete' ? [{ key: request.key, value: undefined }] : [];
  });
}

function mayDelete(operation: Operation, key: string, leaseKeys: AttachedKeys): boolean {
  if (operation.f === 'leaseRevoke') return leaseKeys(operation).has(key);
  return requestsOf(operation).some(({ f, key: from, value }) => {
    if (f !== 'delete') return false;
    const { end } = value ?? {};
    return end === undefined ? key === from : key >= from && (end === '\0' || key < end);
  });
}

/** Returns the changes that the operation certainly made; undefined if the keys are unknown. */
function definiteChanges(operation: Operation): readonly KeyChange[] | undefined {
  if (operation.f === 'leaseRevoke') return undefined;
  const changes: KeyChange[] = [];
  for (const { f, key, value, result } of executedBy(operation)) {
    if (f === 'put') changes.push({ key, value: value.value });
    if (f === 'delete' && value.end !== undefined) return undefined;
    if (f === 'delete' && result.deleted === 1) changes.push({ key, value: undefined });
  }
  return changes;
}

/** Drops old versions of keys from the state, unless some operation reads a past revision. */
function stateReducerFor(operations: readonly Operation[]): (state: EtcdState) => EtcdState {
  const readsPast = operations.some(
    (operation) =>
      isSerializable(operation) ||
      requestsOf(operation).some(({ f, value }) => f === 'range' && (value.revision ?? 0) > 0),
  );
  if (readsPast) return (state) => state;
  return (state) => {
    const keys = new Map<string, readonly Version[]>();
    for (const [key, versions] of state.keys) {
      if (versions.at(-1)?.kv !== undefined) keys.set(key, versions.slice(-1));
    }
    return { ...state, keys };
  };
}

/** Serializes the whole state. Strings are length-prefixed to avoid collisions. */
function hash({ revision, compacted, keys }: EtcdState): string {
  let text = `${revision} ${compacted}`;
  for (const key of [...keys.keys()].sort()) {
    text += ` ${key.length}:${key}`;
    for (const { mod, kv } of keys.get(key)!) {
      text += `@${mod}`;
      if (kv === undefined) continue;
      const { create = '', version = '', lease = '' } = kv;
      const value: unknown = kv.value;
      const serialized = typeof value === 'string' ? value : jsonOf(value);
      text += `${typeof value} ${serialized.length}:${serialized} ${create} ${version} ${lease}`;
    }
  }
  return text;
}

export function etcd(options: EtcdOptions = {}): Model<EtcdState> {
  return etcdWith(options);
}

/** Builds the etcd model. `leaseKeys` (keys per lease) is absent if the history is incomplete. */
function etcdWith(options: EtcdOptions, leaseKeys?: AttachedKeys): Model<EtcdState> {
  const { past } = options;
  const initialRevision = options.initialRevision ?? past?.revision ?? 1;
  const store: RevisionedStore = {
    initialRevision,
    createReplica: () => new EtcdReplica(initialRevision, past),
    createGapReplica: (operations) => new EtcdGapReplica(operations, initialRevision, past),
    role: (operation) => roleOf(operation, leaseKeys),
    observations: observationsOf,
    possibleChanges: (operation) => possibleChanges(operation, leaseKeys),
    definiteChanges,
    isConditional: ({ f }) => f === 'txn' || f === 'leaseRevoke',
    ...(leaseKeys && { mayDelete: (operation, key) => mayDelete(operation, key, leaseKeys) }),
    hasDeletes: true,
    missingValue: undefined,
    ...(past && { past: past.isWhole ? ('whole' as const) : ('partial' as const) }),
    pastRevision,
    describe: describeEtcdOperation,
    extraConflict: compactionConflict,
    search: (part, budget) => decideBySearch(part, model, budget, 'revisions and search'),
  };
  const model: Model<EtcdState> = {
    name: 'etcd',
    operations: ['range', 'put', 'delete', 'txn', 'compact', 'leaseGrant', 'leaseRevoke'],
    init: () => initialState(initialRevision, past),
    step,
    effect,
    label: labelByResponse,
    quotient: stateReducerFor,
    hash,
    unasked: leaseExpiries,
    deciders: [revisionsDecider(store, options.watch)],
    forHistory: (history: History) => {
      history.operations.forEach(requireModelled);
      if (options.watch !== undefined || past !== undefined) return undefined;
      const watch = orderOfChanges(history);
      const hasInitialRevision = options.initialRevision !== undefined;
      const contents = hasInitialRevision
        ? undefined
        : inferInitialContents(history, canChange, isChange, watch);
      const { operations } = history;
      const usesLeases = operations.some(({ f }) => f === 'leaseRevoke' || f === 'leaseGrant');
      // The keys of a lease granted before the history are unknown.
      const leases = usesLeases && contents === undefined ? attachedKeysIn(operations) : undefined;
      if (watch === undefined && contents === undefined && leases === undefined) return undefined;
      return etcdWith(
        { ...options, ...(watch && { watch }), ...(contents && { past: contents }) },
        leases,
      );
    },
    describeOperation: describeEtcdOperation,
    describeState: describeEtcdState,
  };
  return model;
}

/** Returns the keys that any put attaches to the lease of a request. */
type AttachedKeys = (request: Operation) => ReadonlySet<string>;

function attachedKeysIn(operations: readonly Operation[]): AttachedKeys {
  const keys = new Map<string, Set<string>>();
  const keysOf = (lease: string): Set<string> => getOrInsert(keys, lease, () => new Set());
  for (const { f, key, value } of operations.flatMap(requestsOf))
    if (f === 'put' && (value.lease ?? '0') !== '0') keysOf(value.lease!).add(key);
  return ({ input }) => keysOf((input as LeaseInput).lease);
}

/** The time unit is guessed: a median latency of at least this value implies that unit. */
const NANOSECONDS_MIN = 500_000;
const MICROSECONDS_MIN = 500;

/** Returns one second in the history's time unit; 0 if unknown, so leases may expire at once. */
function ticksPerSecond(operations: readonly Operation[]): number {
  const latencies = operations.flatMap((operation) =>
    operation.outcome === 'info' ? [] : [operation.return - operation.call],
  );
  const median = latencies.sort((a, b) => a - b)[latencies.length >> 1] ?? 0;
  return median >= NANOSECONDS_MIN ? 1e9 : median >= MICROSECONDS_MIN ? 1e6 : 0;
}

/** Models each possible lease expiry as an indeterminate revocation that no client sent. */
function leaseExpiries(operations: readonly Operation[]): readonly Operation[] {
  const grants = operations.filter(({ f, outcome }) => f === 'leaseGrant' && outcome !== 'fail');
  if (grants.length === 0) return [];
  const keysOf = attachedKeysIn(operations);
  const oneSecond = ticksPerSecond(operations);
  const lastCall = operations.reduce((latest, { call }) => Math.max(latest, call), 0);
  return grants.flatMap((grant, i): readonly Operation[] => {
    const { lease, ttlSeconds = Infinity } = grant.input as LeaseInput & { ttlSeconds?: number };
    const call = grant.call + (ttlSeconds === Infinity ? Infinity : ttlSeconds * oneSecond);
    if (call > lastCall || keysOf(grant).size === 0) return [];
    const synthetic = { id: -1 - i, process: -1, key: undefined, output: undefined };
    const indeterminate = { call, return: Infinity, outcome: 'info' } as const;
    return [{ ...synthetic, ...indeterminate, f: 'leaseRevoke', input: { lease } }];
  });
}
