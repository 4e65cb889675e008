/**
 * Encodes log entries: a command in an envelope that identifies its proposer.
 *
 * The envelope lets the proposer find the waiting client once the entry is committed. The format is
 * a version byte, the envelope and the command; lists and strings are length-prefixed. Corrupt
 * input throws `CorruptData` in linear time and memory. Encoder and decoder limit txn nesting.
 */

import type { Handles } from '../../base/helpers/handles';
import { allNamesOf } from '../bytes/allNamesOf';
import type { NodeId } from '../raft/types';
import { ByteReader, CorruptData } from '../bytes/byteReader';
import { ByteWriter } from '../bytes/byteWriter';
import { readAccessChange, writeAccessChange } from './access/accessState';
import {
  readAlarm,
  readUtf8,
  readUtf8List,
  writeAlarm,
  writeUtf8,
  writeUtf8List,
} from './membership';
import {
  NO_LEASE,
  type Command,
  type Compare,
  type CompareResult,
  type DeleteRangeRequest,
  type PutRequest,
  type RangeRequest,
  type RevisionFilter,
  type RequestOp,
  type SortOrder,
  type SortTarget,
  type TxnRequest,
} from './types';

/** A command with the member that proposed it and that member's sequence number. */
export interface Envelope {
  readonly origin: NodeId;
  readonly sequence: number;
  readonly command: Command;
}

/** Maximum nesting depth of transactions; deeper than any request that passes `checkTxn`. */
export const TXN_DEPTH_MAX = 256;

const FORMAT_VERSION = 1;

/** Size of the shared encoding buffer. Larger puts get their own buffer, to avoid a copy. */
const SCRATCH_BYTES = 1024;
const SCRATCH_RETAINED_MAX = 64 * 1024;

const commandKinds = allNamesOf<Command['kind']>()([
  'put',
  'deleteRange',
  'txn',
  'compact',
  'leaseGrant',
  'leaseRevoke',
  'leaseCheckpoint',
  'memberAttributes',
  'alarm',
  'access',
  'as',
]);
const opKinds = allNamesOf<RequestOp['kind']>()(['none', 'range', 'put', 'deleteRange', 'txn']);
const compareResults = allNamesOf<CompareResult>()(['equal', 'greater', 'less', 'notEqual']);
const compareTargets = allNamesOf<Compare['target']>()([
  'version',
  'create',
  'mod',
  'value',
  'lease',
]);
const sortOrders = allNamesOf<SortOrder>()(['none', 'ascend', 'descend']);
const sortTargets = allNamesOf<SortTarget>()(['key', 'version', 'create', 'mod', 'value']);

const PREV_KV = 1;
const IGNORE_VALUE = 2;
const IGNORE_LEASE = 4;
const HAS_LEASE = 8;
const PUT_FLAGS = PREV_KV | IGNORE_VALUE | IGNORE_LEASE | HAS_LEASE;
const KEYS_ONLY = 1;
const COUNT_ONLY = 2;
const HAS_BOUNDS = 4;
const RANGE_FLAGS = KEYS_ONLY | COUNT_ONLY | HAS_BOUNDS;

/** Shared buffer in which most commands are encoded before being copied to their exact size. */
let scratch = new ByteWriter(SCRATCH_BYTES);

export function encodeCommand(envelope: Envelope): Uint8Array {
  const { command } = envelope;
  const capacity = command.kind === 'put' ? putCapacity(command.request) : 0;
  if (capacity <= SCRATCH_BYTES) {
    writeEnvelope(scratch.reset(), envelope);
    const bytes = scratch.finish();
    // Do not retain a buffer that grew for one huge transaction.
    if (bytes.length > SCRATCH_RETAINED_MAX) scratch = new ByteWriter(SCRATCH_BYTES);
    return bytes;
  }
  const w = new ByteWriter(capacity);
  writeEnvelope(w, envelope);
  return w.release();
}

function writeEnvelope(w: ByteWriter, envelope: Envelope): void {
  const { command } = envelope;
  w.byte(FORMAT_VERSION);
  w.varint(envelope.origin);
  w.varint(envelope.sequence);
  w.byte(commandKinds.indexOf(command.kind));
  writeCommand(w, command);
}

/** Decodes a log entry. Large values are views of `bytes`. Throws CorruptData if malformed. */
export function decodeCommand(bytes: Uint8Array): Envelope {
  const r = new ByteReader(bytes);
  checkFormat(r);
  const origin = r.varint();
  const sequence = r.varint();
  const command = readCommand(r);
  r.finish();
  return { origin, sequence, command };
}

/** Decodes only the proposer and sequence number, not the command. Throws CorruptData. */
export function decodeOrigin(bytes: Uint8Array): Pick<Envelope, 'origin' | 'sequence'> {
  const r = new ByteReader(bytes);
  checkFormat(r);
  return { origin: r.varint(), sequence: r.varint() };
}

function checkFormat(r: ByteReader): void {
  const format = r.byte();
  if (format !== FORMAT_VERSION) throw new CorruptData(`unknown command format ${format}`);
}

/** Returns an upper bound on a put's encoded size, so that the buffer never has to grow. */
function putCapacity(request: PutRequest): number {
  return request.key.length + request.value.length + 48;
}

function writeCommand(w: ByteWriter, command: Command): void {
  switch (command.kind) {
    case 'put':
      return writePut(w, command.request);
    case 'deleteRange':
      return writeDelete(w, command.request);
    case 'txn':
      return writeTxn(w, command.request, 1);
    case 'compact':
      w.signed(command.request.revision);
      return w.byte(command.request.physical ? 1 : 0);
    case 'leaseGrant':
      w.int64(command.id);
      return w.signed(command.ttlSeconds);
    case 'leaseRevoke':
      return w.int64(command.id);
    case 'leaseCheckpoint':
      w.varint(command.checkpoints.length);
      for (const { id, remainingSeconds } of command.checkpoints) {
        w.int64(id);
        w.signed(remainingSeconds);
      }
      return;
    case 'memberAttributes':
      w.varint(command.id);
      writeUtf8(w, command.name);
      return writeUtf8List(w, command.clientUrls);
    case 'alarm':
      w.byte(command.raised ? 1 : 0);
      return writeAlarm(w, command.alarm);
    case 'access':
      return writeAccessChange(w, command.request);
    case 'as':
      w.string(command.login.user);
      w.varint(command.login.revision);
      w.byte(commandKinds.indexOf(command.command.kind));
      return writeCommand(w, command.command);
  }
}

function readCommand(r: ByteReader): Command {
  const kind = r.oneOf(commandKinds, 'command');
  switch (kind) {
    case 'put':
      return { kind, request: readPut(r) };
    case 'deleteRange':
      return { kind, request: readDelete(r) };
    case 'txn':
      return { kind, request: readTxn(r, 1) };
    case 'compact':
      return { kind, request: { revision: r.signed(), physical: readFlags(r, 1) === 1 } };
    case 'leaseGrant':
      return { kind, id: r.int64(), ttlSeconds: r.signed() };
    case 'leaseRevoke':
      return { kind, id: r.int64() };
    case 'leaseCheckpoint':
      return {
        kind,
        checkpoints: r.list(() => ({ id: r.int64(), remainingSeconds: r.signed() })),
      };
    case 'memberAttributes':
      return { kind, id: r.varint(), name: readUtf8(r), clientUrls: readUtf8List(r) };
    case 'alarm':
      return { kind, raised: readFlags(r, 1) === 1, alarm: readAlarm(r) };
    case 'access':
      return { kind, request: readAccessChange(r) };
    case 'as': {
      const login = { user: r.string(), revision: r.varint() };
      const command = readCommand(r);
      if (command.kind === 'as') throw new CorruptData('a command has more than one login');
      return { kind, login, command };
    }
  }
}

function writePut(w: ByteWriter, request: PutRequest): void {
  const hasLease = request.lease !== NO_LEASE;
  w.byte(
    (request.prevKv ? PREV_KV : 0) |
      (request.ignoreValue ? IGNORE_VALUE : 0) |
      (request.ignoreLease ? IGNORE_LEASE : 0) |
      (hasLease ? HAS_LEASE : 0),
  );
  if (hasLease) w.int64(request.lease);
  w.string(request.key);
  w.bytes(request.value);
}

function readPut(r: ByteReader): PutRequest {
  const bits = readFlags(r, PUT_FLAGS);
  const lease = (bits & HAS_LEASE) === 0 ? NO_LEASE : r.int64();
  return {
    key: r.string(),
    value: r.bytes(),
    lease,
    prevKv: (bits & PREV_KV) !== 0,
    ignoreValue: (bits & IGNORE_VALUE) !== 0,
    ignoreLease: (bits & IGNORE_LEASE) !== 0,
  };
}

function writeDelete(w: ByteWriter, request: DeleteRangeRequest): void {
  w.byte(request.prevKv ? PREV_KV : 0);
  w.string(request.key);
  w.string(request.rangeEnd);
}

function readDelete(r: ByteReader): DeleteRangeRequest {
  const prevKv = readFlags(r, PREV_KV) !== 0;
  return { key: r.string(), rangeEnd: r.string(), prevKv };
}

/** A new field needs a flag that says it is present, so that old log entries stay readable. */
type Flagged = 'keysOnly' | 'countOnly' | RevisionFilter;
type AlwaysWritten = 'key' | 'rangeEnd' | 'limit' | 'revision' | 'sortOrder' | 'sortTarget';

function writeRange(w: ByteWriter, request: Handles<RangeRequest, Flagged | AlwaysWritten>): void {
  const bounds = [
    request.minModRevision,
    request.maxModRevision,
    request.minCreateRevision,
    request.maxCreateRevision,
  ];
  const hasBounds = bounds.some((bound) => bound !== 0);
  w.byte(
    (request.keysOnly ? KEYS_ONLY : 0) |
      (request.countOnly ? COUNT_ONLY : 0) |
      (hasBounds ? HAS_BOUNDS : 0),
  );
  w.byte(sortOrders.indexOf(request.sortOrder) | (sortTargets.indexOf(request.sortTarget) << 4));
  w.string(request.key);
  w.string(request.rangeEnd);
  w.signed(request.limit);
  w.signed(request.revision);
  if (hasBounds) for (const bound of bounds) w.signed(bound);
}

function readRange(r: ByteReader): RangeRequest {
  const bits = readFlags(r, RANGE_FLAGS);
  const sort = r.byte();
  const sortOrder = sortOrders[sort & 0xf];
  const sortTarget = sortTargets[sort >> 4];
  if (sortOrder === undefined || sortTarget === undefined) {
    throw new CorruptData(`unknown sort order or target code ${sort}`);
  }
  const hasBounds = (bits & HAS_BOUNDS) !== 0;
  return {
    key: r.string(),
    rangeEnd: r.string(),
    limit: r.signed(),
    revision: r.signed(),
    sortOrder,
    sortTarget,
    keysOnly: (bits & KEYS_ONLY) !== 0,
    countOnly: (bits & COUNT_ONLY) !== 0,
    minModRevision: hasBounds ? r.signed() : 0,
    maxModRevision: hasBounds ? r.signed() : 0,
    minCreateRevision: hasBounds ? r.signed() : 0,
    maxCreateRevision: hasBounds ? r.signed() : 0,
  };
}

function writeTxn(w: ByteWriter, request: TxnRequest, depth: number): void {
  if (depth > TXN_DEPTH_MAX) {
    throw new RangeError(`a transaction nests deeper than ${TXN_DEPTH_MAX} levels`);
  }
  w.varint(request.compare.length);
  for (const compare of request.compare) writeCompare(w, compare);
  for (const branch of [request.success, request.failure]) {
    w.varint(branch.length);
    for (const op of branch) writeOp(w, op, depth);
  }
}

function readTxn(r: ByteReader, depth: number): TxnRequest {
  if (depth > TXN_DEPTH_MAX) {
    throw new CorruptData(`a transaction nests deeper than ${TXN_DEPTH_MAX} levels`);
  }
  return {
    compare: r.list(() => readCompare(r)),
    success: r.list(() => readOp(r, depth)),
    failure: r.list(() => readOp(r, depth)),
  };
}

function writeOp(w: ByteWriter, op: RequestOp, depth: number): void {
  w.byte(opKinds.indexOf(op.kind));
  switch (op.kind) {
    case 'none':
      return;
    case 'range':
      return writeRange(w, op.request);
    case 'put':
      return writePut(w, op.request);
    case 'deleteRange':
      return writeDelete(w, op.request);
    case 'txn':
      return writeTxn(w, op.request, depth + 1);
  }
}

function readOp(r: ByteReader, depth: number): RequestOp {
  const kind = r.oneOf(opKinds, 'operation');
  switch (kind) {
    case 'none':
      return { kind };
    case 'range':
      return { kind, request: readRange(r) };
    case 'put':
      return { kind, request: readPut(r) };
    case 'deleteRange':
      return { kind, request: readDelete(r) };
    case 'txn':
      return { kind, request: readTxn(r, depth + 1) };
  }
}

function writeCompare(w: ByteWriter, compare: Compare): void {
  w.byte(compareTargets.indexOf(compare.target) | (compareResults.indexOf(compare.result) << 4));
  w.string(compare.key);
  w.string(compare.rangeEnd);
  switch (compare.target) {
    case 'value':
      return w.bytes(compare.operand);
    case 'lease':
      return w.int64(compare.operand);
    default:
      return w.signed(compare.operand);
  }
}

function readCompare(r: ByteReader): Compare {
  const byte = r.byte();
  const target = compareTargets[byte & 0xf];
  const result = compareResults[byte >> 4];
  if (target === undefined || result === undefined) {
    throw new CorruptData(`unknown comparison code ${byte}`);
  }
  const key = r.string();
  const rangeEnd = r.string();
  switch (target) {
    case 'value':
      return { result, target, key, rangeEnd, operand: r.bytes() };
    case 'lease':
      return { result, target, key, rangeEnd, operand: r.int64() };
    default:
      return { result, target, key, rangeEnd, operand: r.signed() };
  }
}

function readFlags(r: ByteReader, validMask: number): number {
  const bits = r.byte();
  if ((bits & ~validMask) !== 0)
    throw new CorruptData(`unknown flags ${bits} (valid mask: ${validMask})`);
  return bits;
}
