/**
 * Decides whether each response in a history matches its request in structure.
 *
 * Models and rules read a response through its request: the third result of a transaction belongs
 * to its third operation, and the keys of a range lie in that range. A response for which that is
 * false says nothing about the request, so the other checks treat the operation as indeterminate.
 * Wrong values, counts, orders and revisions are well-formed; other checks find those.
 */
import { counted } from '../../src/base/helpers/words';
import {
  isFields,
  type Fields,
  type History,
  type Operation,
  type RangeOutput,
  type TxnOutput,
} from '../../src/history';
import { describeSpan, quoted } from '../etcd/etcdDescribe';
import { isInRange } from '../etcd/keyRanges';
import { COMPACTION_KEY } from './kubernetes/requests';
import { defineRule, indeterminate, opName, ruleResult, type RuleResult } from './rule';

interface Mismatch {
  readonly expected: string;
  readonly actual: string;
  /** Whether the mismatch is a delete response without a count. */
  readonly lacksCount?: boolean;
  /** Where in a transaction's results the mismatch is: a 1-based index per nesting level. */
  readonly path?: readonly number[];
}

export interface MalformedResponse {
  readonly operation: Operation;
  readonly expected: string;
  readonly actual: string;
}

export interface ResponseShapes {
  /** The number of responses to etcd requests that were examined. */
  readonly looked: number;
  readonly malformed: readonly MalformedResponse[];
}

/** The field that identifies each kind of response. A response with none is a bare success. */
const kindByField = {
  kvs: 'a range response',
  deleted: 'a delete response',
  succeeded: 'a transaction response',
  prevKv: 'a put response',
  fence: 'a lock response',
  ttlSeconds: 'a lease response',
  leases: 'a list of leases',
  members: 'a list of members',
  isEmpty: 'an empty result',
} as const;

type Marker = keyof typeof kindByField;

const markerNames = Object.keys(kindByField) as readonly Marker[];

interface Shape {
  readonly marker?: Marker;
  /** Whether a response without data is valid too. */
  readonly mayBeEmpty?: true;
  /** Validates the contents of a response that has the `marker` field. */
  readonly contents?: (key: unknown, input: Fields, output: Fields) => Mismatch | undefined;
}

const bare: Shape = { mayBeEmpty: true };
const range: Shape = {
  marker: 'kvs',
  contents: (key, { end }, { kvs }) => keysMismatch(key, end, kvs),
};
const lease: Shape = { marker: 'ttlSeconds', contents: leaseMismatch };
const memberChange: Shape = { marker: 'members', mayBeEmpty: true };

const shapes = new Map<unknown, Shape>([
  ['range', range],
  ['rangeStream', range],
  ['put', { marker: 'prevKv', mayBeEmpty: true, contents: putMismatch }],
  ['delete', { marker: 'deleted', contents: deleteMismatch }],
  ['txn', { marker: 'succeeded', contents: txnMismatch }],
  ['compact', bare],
  // A grant's response may be empty in histories that are only meant for the key-value model.
  ['leaseGrant', { ...lease, mayBeEmpty: true }],
  ['leaseRevoke', bare],
  ['leaseKeepAlive', lease],
  ['leaseTimeToLive', lease],
  ['leaseLeases', { marker: 'leases', contents: (_, __, { leases }) => listMismatch(leases) }],
  ['memberAdd', memberChange],
  ['memberRemove', memberChange],
  ['memberPromote', memberChange],
  ['memberList', { marker: 'members', contents: membersMismatch }],
  ['acquire', { marker: 'fence' }],
  ['guarded', { ...bare, marker: 'fence' }],
  ['release', { ...bare, marker: 'fence' }],
]);

/** Whether the history comes from another tool that never records how many keys were deleted. */
function lacksDeleteCounts({ operations, meta }: PartialHistory): boolean {
  const isCounted = (output: unknown): boolean =>
    isFields(output) && ('deleted' in output || [output['results']].flat().some(isCounted));
  return meta?.['target'] === undefined && !operations.some(({ output }) => isCounted(output));
}

type PartialHistory = Pick<History, 'operations'> & Partial<Pick<History, 'meta'>>;

export function findMalformed(history: PartialHistory): ResponseShapes {
  const { operations } = history;
  const malformed: MalformedResponse[] = [];
  let looked = 0;
  let isUncounted: boolean | undefined;
  if (!operations.some(isCertainlyEtcd)) return { looked, malformed };
  for (const operation of operations) {
    if (operation.outcome !== 'ok' || !isEtcdRequest(operation)) continue;
    looked++;
    const mismatch = mismatchOf(operation.f, operation.key, operation.input, operation.output);
    if (mismatch === undefined) continue;
    if (mismatch.lacksCount && (isUncounted ??= lacksDeleteCounts(history))) continue;
    const { expected, actual, path } = mismatch;
    const place = path === undefined ? '' : ` in result ${path.join('.')}`;
    malformed.push({ operation, expected: expected + place, actual });
  }
  return { looked, malformed };
}

/** Returns the history with each operation that has a malformed response made indeterminate. */
export function withoutMalformed(
  history: History,
  malformed: readonly Pick<MalformedResponse, 'operation'>[],
): History {
  if (malformed.length === 0) return history;
  const affected = new Set(malformed.map(({ operation }) => operation));
  const operations = history.operations.map((op) =>
    affected.has(op) ? { ...indeterminate(op), error: 'malformed response' } : op,
  );
  return { ...history, operations };
}

/** Whether the operation can only be etcd's; other models also use names such as `put`. */
function isCertainlyEtcd(operation: Operation): boolean {
  if (!isEtcdRequest(operation)) return false;
  const { f, output, rev } = operation;
  if (f === 'txn' || f.startsWith('lease') || f.startsWith('member')) return true;
  return (f === 'put' && rev !== undefined) || markerOf(output) !== undefined;
}

/** Whether the operation has the shape of an etcd request; a file can mix several workloads. */
function isEtcdRequest({ f, input, output }: Operation): boolean {
  switch (f) {
    case 'put':
      return isFields(input) && ('value' in input || 'ignoreValue' in input);
    case 'delete':
      return isFields(input) || isFields(output);
    case 'txn':
      return (
        isFields(input) && (Array.isArray(input['success']) || Array.isArray(input['failure']))
      );
    case 'acquire':
      return isFields(input) && 'ttlSeconds' in input && isFields(output);
    case 'guarded':
    case 'release':
      return isFields(input) && 'fence' in input;
    default:
      return shapes.has(f);
  }
}

function mismatchOf(
  f: unknown,
  key: unknown,
  input: unknown,
  output: unknown,
): Mismatch | undefined {
  const shape = shapes.get(f);
  if (shape === undefined) return undefined;
  const marker = markerOf(output);
  // Accept the response if this request returns no data, or may return none.
  if (shape.marker === undefined || (marker === undefined && shape.mayBeEmpty)) return undefined;
  if (marker !== undefined && marker === shape.marker) {
    return shape.contents?.(key, isFields(input) ? input : {}, output as Fields);
  }
  const lacksCount = f === 'delete' && marker === undefined;
  return { expected: kindByField[shape.marker], actual: describeResponse(output), lacksCount };
}

function markerOf(output: unknown): Marker | undefined {
  if (!isFields(output)) return undefined;
  for (const marker of markerNames) if (output[marker] !== undefined) return marker;
  return undefined;
}

function describeResponse(output: unknown): string {
  const marker = markerOf(output);
  if (marker !== undefined) return kindByField[marker];
  if (isFields(output)) return 'a response without data, like that of a put';
  return output === undefined ? 'no response data' : quoted(output, false);
}

function putMismatch(key: unknown, _: Fields, { prevKv }: Fields): Mismatch | undefined {
  return prevKv === null ? undefined : keysMismatch(key, undefined, [prevKv]);
}

function deleteMismatch(key: unknown, { end }: Fields, output: Fields): Mismatch | undefined {
  const { deleted, prevKvs } = output;
  if (typeof deleted === 'number') return keysMismatch(key, end, prevKvs ?? []);
  return { expected: 'the number of deleted keys', actual: quoted(deleted, false) };
}

function keysMismatch(from: unknown, to: unknown, kvs: unknown): Mismatch | undefined {
  if (!Array.isArray(kvs)) return listMismatch(kvs);
  const end = typeof to === 'string' ? to : '';
  for (const kv of kvs as readonly unknown[]) {
    const key = isFields(kv) ? kv['key'] : undefined;
    if (typeof key !== 'string') return { expected: 'a key', actual: quoted(kv, false) };
    const { mod, create, version } = kv as Fields;
    // Only imported files can have bigints here; our client clamps the numbers that it records.
    if (typeof mod === 'bigint' || typeof create === 'bigint' || typeof version === 'bigint') {
      return { expected: 'revisions and versions below 2^53', actual: quoted(kv, false) };
    }
    if (typeof from !== 'string' || isInRange(key, from, end)) continue;
    const expected = `only ${end === '' ? 'the key' : 'keys'} ${describeSpan(from, end)}`;
    return { expected, actual: `the key ${quoted(key, false)}` };
  }
  return undefined;
}

function txnMismatch(_: unknown, input: Fields, output: Fields): Mismatch | undefined {
  const { succeeded, results, omitted } = output;
  if (typeof succeeded !== 'boolean') {
    return { expected: 'whether the comparisons were true', actual: quoted(succeeded, false) };
  }
  if (!Array.isArray(results)) return listMismatch(results);
  const name = succeeded ? 'success' : 'failure';
  const branch = (Array.isArray(input[name]) ? input[name] : []) as readonly (Fields | null)[];
  if (results.length === 0 && isCompactorPut(branch)) return undefined;
  if (isDeclinedCompaction(input, output)) return undefined;
  // Count the results omitted from the recording, unless the request's list was shortened too.
  const extra = typeof omitted === 'number' && !('omitted' in input) ? omitted : 0;
  if (results.length + extra !== branch.length) {
    const expected = `${counted(branch.length, 'result')} for the ${name} branch`;
    return { expected, actual: counted(results.length + extra, 'result') };
  }
  let missingCount: Mismatch | undefined;
  for (const [i, inner] of branch.entries()) {
    const result: unknown = results[i];
    const mismatch = isFields(result)
      ? mismatchOf(inner?.['f'], inner?.['key'], inner?.['value'], result)
      : { expected: 'a response', actual: describeResponse(result) };
    if (mismatch === undefined) continue;
    const withPath = { ...mismatch, path: [i + 1, ...(mismatch.path ?? [])] };
    if (!mismatch.lacksCount) return withPath;
    missingCount ??= withPath;
  }
  return missingCount;
}

/** Whether a store that compacts by itself made Kubernetes' compactor lose, with a blank pair. */
export function isDeclinedCompaction(input: unknown, output: unknown): boolean {
  const { success = [] } = Object(input) as { readonly success?: readonly Fields[] };
  const { succeeded, results = [] } = Object(output) as Partial<TxnOutput>;
  const { kvs } = Object(results[0]) as Partial<RangeOutput>;
  return !succeeded && isCompactorPut(success) && kvs?.length === 1 && kvs[0]?.key === '';
}

/** Whether this is the put of Kubernetes' compactor, for which kine returns no result. */
function isCompactorPut(branch: readonly (Fields | null)[]): boolean {
  return branch.length === 1 && branch[0]?.['f'] === 'put' && branch[0]['key'] === COMPACTION_KEY;
}

function leaseMismatch(_: unknown, __: Fields, { ttlSeconds, keys }: Fields): Mismatch | undefined {
  if (typeof ttlSeconds === 'number') return listMismatch(keys ?? []);
  return { expected: 'a TTL in seconds', actual: quoted(ttlSeconds, false) };
}

function membersMismatch(_: unknown, __: Fields, { members }: Fields): Mismatch | undefined {
  if (!Array.isArray(members)) return listMismatch(members);
  const at = members.findIndex((member) => !isFields(member));
  return at < 0 ? undefined : { expected: 'a member', actual: quoted(members[at], false) };
}

function listMismatch(list: unknown): Mismatch | undefined {
  return Array.isArray(list) ? undefined : { expected: 'a list', actual: describeResponse(list) };
}

const rule = defineRule({
  id: 'response-shape',
  title: 'Each response matches its request in structure',
  failureTitle: 'The structure of a response did not match its request',
  category: 'data',
  effect: 'A client can receive the response to another request, and act on it.',
  isSameInAllRuns: true,
});

/** The check that each response matches its request in structure. It runs before all others. */
export function checkResponseShapes({ looked, malformed }: ResponseShapes): RuleResult {
  const [first] = malformed;
  if (first === undefined) return ruleResult(rule, looked, undefined, 'no request succeeded');
  const { operation: culprit, expected, actual } = first;
  const message = `${opName(culprit)} returned ${actual} instead of ${expected}`;
  const counts = { responses: malformed.length };
  const violation = { message, operations: [culprit], culprit, expected, actual, counts };
  return ruleResult(rule, looked, violation, '');
}
