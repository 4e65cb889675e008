/**
 * Converts history requests (src/history/etcd.ts) to state machine commands, and results back,
 * without a network. In strings, each character is one byte; non-ASCII bytes are lone surrogates.
 */
import type { Handles } from '../../base/helpers/handles';
import type {
  Compare,
  EtcdKeyValue,
  EtcdOutput,
  RangeInput,
  RecordedCompletion,
  TxnOperation,
  WatchedChange,
  Write,
} from '../../history';
import { isOpResult, NO_LEASE, KvError } from '../../reference/kv';
import type * as kv from '../../reference/kv';

const SPACE_BYTE = 32;
const NOT_ASCII = /[\x80-\uffff]/g;
const characterOf = (byte: number): string =>
  String.fromCharCode(byte < 0x80 ? byte : 0xdc00 + byte);

export function toStoreKey(text = ''): kv.Key {
  return text.replace(NOT_ASCII, (char) => String.fromCharCode(char.charCodeAt(0) & 0xff));
}

export function textOfKey(key: kv.Key): string {
  return key.replace(NOT_ASCII, (char) => characterOf(char.charCodeAt(0)));
}

function bytesOf(text: string, bytesMin: number): Uint8Array {
  const bytes = new Uint8Array(Math.max(text.length, bytesMin)).fill(SPACE_BYTE);
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
  return bytes;
}

export function bytesToText(bytes: Uint8Array, end = bytes.length): string {
  let text = '';
  for (let i = 0; i < end; i++) text += characterOf(bytes[i]!);
  return text;
}

/** Returns the text of a value without the padding that was added to reach `valueBytes`. */
export function unpadded(bytes: Uint8Array): string {
  const end = bytes.indexOf(SPACE_BYTE);
  return bytesToText(bytes, end < 0 ? bytes.length : end);
}

/** Converts a write request to a command, padding values with spaces to `valueBytes`. */
export function toCommand(request: Write, valueBytes = 0): kv.KeyCommand {
  const { f, value } = request;
  switch (f) {
    case 'compact':
      return { kind: f, request: { revision: value.revision, physical: value.physical ?? false } };
    case 'leaseGrant':
      return { kind: f, id: BigInt(value.lease ?? 0), ttlSeconds: value.ttlSeconds };
    case 'leaseRevoke':
      return { kind: f, id: BigInt(value.lease) };
    default:
      return operationOf(request, valueBytes) as kv.KeyCommand;
  }
}

function operationOf({ f, key, value }: TxnOperation, valueBytes: number): kv.RequestOp {
  switch (f) {
    case 'range':
      return { kind: f, request: toRangeRequest(key, value) };
    case 'put': {
      const request = {
        key: toStoreKey(key),
        value: bytesOf(value.value, value.ignoreValue === true ? 0 : valueBytes),
        lease: value.lease === undefined ? NO_LEASE : BigInt(value.lease),
        prevKv: value.prevKv ?? false,
        ignoreValue: value.ignoreValue ?? false,
        ignoreLease: value.ignoreLease ?? false,
      };
      return { kind: f, request };
    }
    case 'delete': {
      const { end, prevKv = false } = value;
      return {
        kind: 'deleteRange',
        request: { key: toStoreKey(key), rangeEnd: toStoreKey(end), prevKv },
      };
    }
    case 'txn': {
      const compare = value.compare.map((item) => toKvCompare(item, valueBytes));
      const success = value.success.map((item) => operationOf(item, valueBytes));
      const failure = value.failure.map((item) => operationOf(item, valueBytes));
      return { kind: f, request: { compare, success, failure } };
    }
    default:
      return { kind: 'none' };
  }
}

export function toKvCompare(
  { key, end, target, result, value }: Compare,
  valueBytes = 0,
): kv.Compare {
  const operand =
    target === 'value'
      ? bytesOf(String(value), valueBytes)
      : target === 'lease'
        ? BigInt(value)
        : value;
  return { key: toStoreKey(key), rangeEnd: toStoreKey(end), target, result, operand } as kv.Compare;
}

export function toRangeRequest(
  key: string,
  input: Handles<RangeInput, keyof kv.RangeRequest | 'end' | 'serializable'> = {},
): kv.RangeRequest {
  return {
    key: toStoreKey(key),
    rangeEnd: toStoreKey(input.end),
    limit: input.limit ?? 0,
    revision: Math.max(0, input.revision ?? 0),
    sortOrder: input.sortOrder ?? 'none',
    sortTarget: input.sortTarget ?? 'key',
    keysOnly: input.keysOnly ?? false,
    countOnly: input.countOnly ?? false,
    minModRevision: input.minModRevision ?? 0,
    maxModRevision: input.maxModRevision ?? 0,
    minCreateRevision: input.minCreateRevision ?? 0,
    maxCreateRevision: input.maxCreateRevision ?? 0,
  };
}

/** Converts the result of a read or command (success or rejection) to a history completion. */
export function completionOf(
  result: kv.Applied['result'],
  rev: number,
  text = unpadded,
): RecordedCompletion {
  if (result instanceof KvError) return { type: 'fail', error: result.message };
  if (isOpResult(result)) return { type: 'ok', value: outputOf(result, text), rev };
  if (result.kind !== 'lease') return { type: 'ok', value: {}, rev };
  return { type: 'ok', value: { lease: String(result.id), ttlSeconds: result.ttlSeconds }, rev };
}

function outputOf(result: kv.OpResult, text = unpadded): EtcdOutput {
  const convert = (pair: kv.KeyValue): EtcdKeyValue => keyValueOf(pair, text);
  switch (result.kind) {
    case 'range':
      return { kvs: result.kvs.map(convert), count: result.count, more: result.more };
    case 'put':
      return result.prevKv === undefined ? {} : { prevKv: convert(result.prevKv) };
    case 'deleteRange': {
      const { deleted, prevKvs } = result;
      return prevKvs.length === 0 ? { deleted } : { deleted, prevKvs: prevKvs.map(convert) };
    }
    case 'txn':
      return {
        succeeded: result.succeeded,
        results: result.responses.map((item) => outputOf(item, text)),
      };
  }
}

export function keyValueOf(pair: kv.KeyValue, text = unpadded): EtcdKeyValue {
  const { modRevision: mod, createRevision: create, version, lease } = pair;

  const unleased = { key: textOfKey(pair.key), value: text(pair.value), mod, create, version };
  return lease === NO_LEASE ? unleased : { ...unleased, lease: String(lease) };
}

/** Serves a read from the current state. */
export function readFrom(
  machine: kv.StateMachine,
  key: string,
  input: RangeInput,
): RecordedCompletion {
  const result = orRejection(() => machine.range(toRangeRequest(key, input)));
  return completionOf(result, machine.revision);
}

/** Returns the result of `run`, or the rejection that it throws. */
export function orRejection<Result>(run: () => Result): Result | KvError {
  try {
    return run();
  } catch (error) {
    if (error instanceof KvError) return error;
    throw error;
  }
}

/** Converts a store event to the `WatchedChange` form that the history checkers use. */
export function watchedChange({ type, kv }: kv.KvEvent): WatchedChange {
  return { rev: kv.modRevision, key: kv.key, value: type === 'put' ? unpadded(kv.value) : null };
}
