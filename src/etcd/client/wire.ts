/**
 * Converts requests from the history format (src/history/etcd.ts) to protobuf, and responses back.
 * Malformed requests (invalid enums, empty messages) must be sent with `EtcdClient.call`.
 */
import type * as api from '../../api';
import type {
  Compare,
  DeleteInput,
  DeleteOutput,
  EtcdKeyValue,
  EtcdOutput,
  PutInput,
  PutOutput,
  RangeInput,
  RangeOption,
  RangeOutput,
  TxnInput,
  TxnOperation,
  TxnOutput,
} from '../../history';
import { toBuffer, toText } from './keys';

const sortOrders = { none: 0, ascend: 1, descend: 2 };
const sortTargets = { key: 0, version: 1, create: 2, mod: 3, value: 4 };
const compareResults = { equal: 0, greater: 1, less: 2, notEqual: 3 };
const compareTargets = { version: 0, create: 1, mod: 2, value: 3, lease: 4 };
const unionCases = {
  version: 'version',
  create: 'createRevision',
  mod: 'modRevision',
  lease: 'lease',
} as const;

/** An option without a field in the API is a compile error. */
type WireRange = api.RangeRequest & Record<Exclude<RangeOption, 'end'>, unknown>;
type WirePut = api.PutRequest & Record<keyof PutInput, unknown>;
type WireDelete = api.DeleteRangeRequest & Record<Exclude<keyof DeleteInput, 'end'>, unknown>;

export const toWire = {
  range: (key: string, input: RangeInput = {}): WireRange => ({
    key: toBuffer(key),
    rangeEnd: toBuffer(input.end),
    limit: BigInt(input.limit ?? 0),
    revision: BigInt(input.revision ?? 0),
    sortOrder: sortOrders[input.sortOrder ?? 'none'],
    sortTarget: sortTargets[input.sortTarget ?? 'key'],
    serializable: input.serializable ?? false,
    keysOnly: input.keysOnly ?? false,
    countOnly: input.countOnly ?? false,
    minModRevision: BigInt(input.minModRevision ?? 0),
    maxModRevision: BigInt(input.maxModRevision ?? 0),
    minCreateRevision: BigInt(input.minCreateRevision ?? 0),
    maxCreateRevision: BigInt(input.maxCreateRevision ?? 0),
  }),
  put: (key: string, input: PutInput): WirePut => ({
    key: toBuffer(key),
    value: toBuffer(input.value),
    lease: BigInt(input.lease ?? 0),
    prevKv: input.prevKv ?? false,
    ignoreValue: input.ignoreValue ?? false,
    ignoreLease: input.ignoreLease ?? false,
  }),
  delete: (key: string, input: DeleteInput = {}): WireDelete => ({
    key: toBuffer(key),
    rangeEnd: toBuffer(input.end),
    prevKv: input.prevKv ?? false,
  }),
  txn: ({ compare = [], success = [], failure = [] }: Partial<TxnInput>): api.TxnRequest => ({
    compare: compare.map(compareToWire),
    success: success.map((request) => ({ request: operationToWire(request) })),
    failure: failure.map((request) => ({ request: operationToWire(request) })),
  }),
};

function compareToWire({ key, end, target, result, value }: Compare): api.Compare {
  return {
    key: toBuffer(key),
    rangeEnd: toBuffer(end),
    result: compareResults[result],
    target: compareTargets[target],
    targetUnion:
      target === 'value'
        ? { $case: 'value', value: toBuffer(String(value)) }
        : { $case: unionCases[target], value: BigInt(value) },
  };
}

function operationToWire({ f, key, value }: TxnOperation): api.RequestOp['request'] {
  switch (f) {
    case 'range':
      return { $case: 'requestRange', value: toWire.range(key, value) };
    case 'put':
      return { $case: 'requestPut', value: toWire.put(key, value) };
    case 'delete':
      return { $case: 'requestDeleteRange', value: toWire.delete(key, value) };
    case 'txn':
      return { $case: 'requestTxn', value: toWire.txn(value) };
  }
}

/** Bounds for `fromInt64`: safe integers, with headroom for clients' revision arithmetic. */
const NUMBER_MIN = -1e12;
const NUMBER_MAX = 9e15;

/**
 * Converts to a number, clamping to safe integers. Otherwise a history could not be read back, and
 * a client that reuses the number in its next request might fail to encode it.
 */
export function fromInt64(value: bigint): number {
  return Math.max(NUMBER_MIN, Math.min(NUMBER_MAX, Number(value)));
}

export const fromWire = {
  kv: (kv: api.KeyValue): EtcdKeyValue => ({
    key: toText(kv.key),
    value: toText(kv.value),
    mod: fromInt64(kv.modRevision),
    create: fromInt64(kv.createRevision),
    version: fromInt64(kv.version),
    ...(kv.lease !== 0n && { lease: String(kv.lease) }),
  }),
  range: ({ kvs, count, more }: api.RangeResponse): RangeOutput => ({
    kvs: kvs.map(fromWire.kv),
    count: fromInt64(count),
    more,
  }),
  put: ({ prevKv }: api.PutResponse): PutOutput => (prevKv ? { prevKv: fromWire.kv(prevKv) } : {}),
  delete: ({ deleted, prevKvs }: api.DeleteRangeResponse): DeleteOutput => ({
    deleted: fromInt64(deleted),
    ...(prevKvs.length > 0 && { prevKvs: prevKvs.map(fromWire.kv) }),
  }),
  txn: ({ succeeded, responses }: api.TxnResponse): TxnOutput => ({
    succeeded,
    results: responses.map(resultFromWire),
  }),
};

function resultFromWire({ response }: api.ResponseOp): EtcdOutput {
  switch (response?.$case) {
    case 'responseRange':
      return fromWire.range(response.value);
    case 'responsePut':
      return fromWire.put(response.value);
    case 'responseDeleteRange':
      return fromWire.delete(response.value);
    case 'responseTxn':
      return fromWire.txn(response.value);
    case undefined:
      return { isEmpty: true };
  }
}

/** Whether the value is a default that protobuf omits from the wire. */
export function isDefault(value: unknown): boolean {
  if (Buffer.isBuffer(value) || Array.isArray(value)) return value.length === 0;
  return !value;
}

/** Converts a protobuf message to plain JSON, without default values and `omitted` fields. */
export function plainMessage(message: unknown, omitted: readonly string[] = []): unknown {
  const toPlain = (value: unknown): unknown => plainMessage(value, omitted);
  if (Buffer.isBuffer(message)) return toText(message);
  if (Array.isArray(message)) return message.map(toPlain);
  if (typeof message === 'bigint') {
    return Number.isSafeInteger(Number(message)) ? Number(message) : String(message);
  }
  if (typeof message !== 'object' || message === null) return message;
  if ('$case' in message && 'value' in message)
    return { [String(message.$case)]: toPlain(message.value) };
  return Object.fromEntries(
    Object.entries(message)
      .filter(([name, value]) => !isDefault(value) && !omitted.includes(name))
      .map(([name, value]) => [name, toPlain(value)]),
  );
}
