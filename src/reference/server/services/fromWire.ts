/**
 * Converts protobuf requests to the request types of the state machine.
 *
 * A client can send anything encodable: enums out of range, a compare operand that does not match
 * its target (which crashes older etcd versions), integers too large for a double. Invalid enums
 * and operands are rejected before they reach the log. Large integers become 2^53 - 1, which is a
 * future revision in every store.
 */
import type { Handles } from '../../../base/helpers/handles';
import {
  Compare_CompareResult,
  Compare_CompareTarget,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
  type Compare as WireCompare,
  type DeleteRangeRequest as WireDeleteRange,
  type PutRequest as WirePut,
  type RangeRequest as WireRange,
  type RequestOp as WireOp,
  type TxnRequest as WireTxn,
} from '../../../api';
import type {
  Compare,
  CompareResult,
  DeleteRangeRequest,
  Key,
  PutRequest,
  RangeRequest,
  RequestOp,
  SortOrder,
  SortTarget,
  TxnRequest,
} from '../../kv/types';
import { serviceRejections } from '../errors';

/** Clamps a 64-bit integer to the range of safe integers. */
export function toNumber(value: bigint): number {
  return Math.max(Number.MIN_SAFE_INTEGER, Math.min(Number.MAX_SAFE_INTEGER, Number(value)));
}

/** Converts bytes to the internal key type: a binary string with one character per byte. */
export function toKey(bytes: Buffer): Key {
  return bytes.toString('latin1');
}

const sortOrders: Readonly<Record<number, SortOrder>> = {
  [RangeRequest_SortOrder.NONE]: 'none',
  [RangeRequest_SortOrder.ASCEND]: 'ascend',
  [RangeRequest_SortOrder.DESCEND]: 'descend',
};

const sortTargets: Readonly<Record<number, SortTarget>> = {
  [RangeRequest_SortTarget.KEY]: 'key',
  [RangeRequest_SortTarget.VERSION]: 'version',
  [RangeRequest_SortTarget.CREATE]: 'create',
  [RangeRequest_SortTarget.MOD]: 'mod',
  [RangeRequest_SortTarget.VALUE]: 'value',
};

const compareResults: Readonly<Record<number, CompareResult>> = {
  [Compare_CompareResult.EQUAL]: 'equal',
  [Compare_CompareResult.GREATER]: 'greater',
  [Compare_CompareResult.LESS]: 'less',
  [Compare_CompareResult.NOT_EQUAL]: 'notEqual',
};

/** Converts a range request. Throws KvError for an unknown sort option. */
export function rangeFromWire(
  request: Handles<WireRange, keyof RangeRequest | 'serializable'>,
): RangeRequest {
  const sortOrder = sortOrders[request.sortOrder];
  const sortTarget = sortTargets[request.sortTarget];
  if (sortOrder === undefined || sortTarget === undefined) throw serviceRejections.invalidSort();
  return {
    key: toKey(request.key),
    rangeEnd: toKey(request.rangeEnd),
    limit: toNumber(request.limit),
    revision: Math.max(0, toNumber(request.revision)),
    sortOrder,
    sortTarget,
    keysOnly: request.keysOnly,
    countOnly: request.countOnly,
    minModRevision: toNumber(request.minModRevision),
    maxModRevision: toNumber(request.maxModRevision),
    minCreateRevision: toNumber(request.minCreateRevision),
    maxCreateRevision: toNumber(request.maxCreateRevision),
  };
}

export function putFromWire(request: WirePut): PutRequest {
  return {
    key: toKey(request.key),
    value: request.value,
    lease: request.lease,
    prevKv: request.prevKv,
    ignoreValue: request.ignoreValue,
    ignoreLease: request.ignoreLease,
  };
}

export function deleteRangeFromWire(request: WireDeleteRange): DeleteRangeRequest {
  return {
    key: toKey(request.key),
    rangeEnd: toKey(request.rangeEnd),
    prevKv: request.prevKv,
  };
}

/** Converts a transaction request. Throws KvError for an invalid comparison. */
export function txnFromWire(request: WireTxn): TxnRequest {
  return {
    compare: request.compare.map(compareFromWire),
    success: request.success.map(opFromWire),
    failure: request.failure.map(opFromWire),
  };
}

function opFromWire({ request }: WireOp): RequestOp {
  switch (request?.$case) {
    case 'requestRange':
      return { kind: 'range', request: rangeFromWire(request.value) };
    case 'requestPut':
      return { kind: 'put', request: putFromWire(request.value) };
    case 'requestDeleteRange':
      return { kind: 'deleteRange', request: deleteRangeFromWire(request.value) };
    case 'requestTxn':
      return { kind: 'txn', request: txnFromWire(request.value) };
    case undefined:
      return { kind: 'none' };
  }
}

function compareFromWire(compare: WireCompare): Compare {
  const result = compareResults[compare.result];
  if (result === undefined) throw serviceRejections.invalidCompare(`result ${compare.result}`);
  const base = { result, key: toKey(compare.key), rangeEnd: toKey(compare.rangeEnd) };
  const operand = compare.targetUnion;
  const mismatch = (target: string) =>
    serviceRejections.invalidCompare(`target ${target} with operand ${operand?.$case}`);
  // A missing operand means 0 or empty bytes, which proto3 does not distinguish from absent.
  switch (compare.target) {
    case Compare_CompareTarget.VERSION:
      if (operand === undefined) return { ...base, target: 'version', operand: 0 };
      if (operand.$case !== 'version') throw mismatch('VERSION');
      return { ...base, target: 'version', operand: toNumber(operand.value) };
    case Compare_CompareTarget.CREATE:
      if (operand === undefined) return { ...base, target: 'create', operand: 0 };
      if (operand.$case !== 'createRevision') throw mismatch('CREATE');
      return { ...base, target: 'create', operand: toNumber(operand.value) };
    case Compare_CompareTarget.MOD:
      if (operand === undefined) return { ...base, target: 'mod', operand: 0 };
      if (operand.$case !== 'modRevision') throw mismatch('MOD');
      return { ...base, target: 'mod', operand: toNumber(operand.value) };
    case Compare_CompareTarget.VALUE:
      if (operand === undefined) return { ...base, target: 'value', operand: new Uint8Array(0) };
      if (operand.$case !== 'value') throw mismatch('VALUE');
      return { ...base, target: 'value', operand: operand.value };
    case Compare_CompareTarget.LEASE:
      if (operand === undefined) return { ...base, target: 'lease', operand: 0n };
      if (operand.$case !== 'lease') throw mismatch('LEASE');
      return { ...base, target: 'lease', operand: operand.value };
    default:
      throw serviceRejections.invalidCompare(`target ${compare.target as number}`);
  }
}

/** Whether a transaction has serializable ranges and nothing else, so it is served locally. */
export function isSerializableTxn(request: WireTxn): boolean {
  const ops = [...request.success, ...request.failure];
  return (
    ops.length > 0 &&
    ops.every(({ request: op }) => op?.$case === 'requestRange' && op.value.serializable)
  );
}
