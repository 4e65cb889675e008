/**
 * Requests with any option of the API, as plain data.
 *
 * A revision, or the operand of a comparison, is an *offset* from what the store holds when the
 * request is sent. An offset of 0 or ±1 hits a boundary in any state, and it keeps doing so when
 * shrinking removes earlier requests. Values are left out, because every put writes a unique one.
 */
import { rangeOptionsOfType, type Compare, type PutInput, type RangeInput } from '../../history';
import { keyName } from './keyName';

/** One key by its number, or the keys from it up to another one. */
export interface PlannedKeys {
  readonly key: number;
  readonly end?: number | 'last';
}

export interface PlannedCompare extends PlannedKeys, Pick<Compare, 'target' | 'result'> {
  readonly offset: number;
}

export interface PlannedRange extends PlannedKeys, Omit<RangeInput, 'end'> {
  readonly f: 'range';
}

export interface PlannedPut extends Omit<PutInput, 'value' | 'lease'> {
  readonly f: 'put';
  readonly key: number;
  readonly lease?: number;
}

export interface PlannedDelete extends PlannedKeys {
  readonly f: 'delete';
  readonly prevKv?: boolean;
}

export interface PlannedTxn {
  readonly f: 'txn';
  readonly compare: readonly PlannedCompare[];
  readonly success: readonly PlannedTxnOperation[];
  readonly failure: readonly PlannedTxnOperation[];
}

export type PlannedTxnOperation = PlannedRange | PlannedPut | PlannedDelete | PlannedTxn;

export type PlannedCall =
  | PlannedTxnOperation
  | { readonly f: 'compact'; readonly revision: number }
  | { readonly f: 'leaseGrant'; readonly lease: number; readonly ttlSeconds: number }
  | { readonly f: 'leaseRevoke' | 'leaseKeepAlive' | 'leaseTimeToLive'; readonly lease: number };

export interface PlannedRequest {
  /** Earliest start time; the request waits if its client is still busy. */
  readonly atMs: number;
  readonly client: number;
  /** The member that receives the request, from 1. */
  readonly member: number;
  readonly call: PlannedCall;
}

/** The options whose planned values are offsets from the newest revision. */
export const revisionOptions = rangeOptionsOfType('revision', 'lowerBound', 'upperBound');

/** Returns the range end in etcd's form, in which '' means a single key. */
export function rangeEndOf({ end }: Pick<PlannedKeys, 'end'>): string {
  if (end === undefined) return '';
  return end === 'last' ? '\0' : keyName(end);
}

/** Returns the numbers of the keys that a call may write. */
export function keysWrittenBy(call: PlannedCall): readonly number[] {
  if (call.f === 'txn') return [...call.success, ...call.failure].flatMap(keysWrittenBy);
  return call.f === 'put' ? [call.key] : [];
}

export function describePlannedRequest({ atMs, client, call, member }: PlannedRequest): string {
  return `${atMs} ms: client ${client} ${describeCall(call)} at n${member}`;
}

export function describeKeys({ key, end }: PlannedKeys): string {
  if (end === undefined) return keyName(key);
  return `${keyName(key)}..${end === 'last' ? '' : keyName(end)}`;
}

function describeCall(call: PlannedCall): string {
  if (call.f === 'txn') return describeTxn(call);
  const options = Object.entries(call).flatMap(describeOption);
  return [call.f, ...('key' in call ? [describeKeys(call)] : []), ...options].join(' ');
}

function describeOption([name, value]: [string, unknown]): readonly string[] {
  if (['f', 'key', 'end'].includes(name) || value === false) return [];
  if (value === true) return [name];
  const isOffset = revisionOptions.some((option) => option === name);
  return [`${name}=${isOffset ? describeOffset('newest', value as number) : String(value)}`];
}

function describeTxn({ compare, success, failure }: PlannedTxn): string {
  const parts = [
    ['if', compare.map(describeCompare)],
    ['then', success.map(describeCall)],
    ['else', failure.map(describeCall)],
  ] as const;
  const texts = parts
    .filter(([, items]) => items.length > 0)
    .map(([word, items]) => `${word} [${items.join(', ')}]`);
  return ['txn', ...texts].join(' ');
}

const operators = { equal: '==', notEqual: '!=', greater: '>', less: '<' } as const;

function describeCompare(compare: PlannedCompare): string {
  const { target, result, offset } = compare;
  const operand = describeOffset('current', offset);
  return `${target}(${describeKeys(compare)}) ${operators[result]} ${operand}`;
}

function describeOffset(base: string, offset: number): string {
  if (offset === 0) return base;
  return `${base}${offset > 0 ? '+' : ''}${offset}`;
}
