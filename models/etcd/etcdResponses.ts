/** Compares etcd responses with the expected ones and describes the difference. */

import { counted, shortened } from '../../src/base/helpers/words';
import {
  formatValue,
  type EtcdKeyValue,
  type EtcdOutput,
  type RangeOutput,
  type TxnOutput,
  type TxnInput,
  type TxnOperation,
} from '../../src/history';
import { describeKv, describeOutput } from './etcdDescribe';

const DISPLAY_LENGTH_MAX = 120;
const kindFields = ['kvs', 'deleted', 'succeeded', 'isEmpty'] as const;

function format(value: unknown): string {
  return shortened(value === undefined ? 'nothing' : formatValue(value), DISPLAY_LENGTH_MAX);
}

/** An unvalidated response from a store: it may be missing or have the wrong type. */
export type Unchecked<Output> = Partial<Output> | null | undefined;

/** Returns the txn's success or failure operations, whichever the response says were run. */
export function branchOf(txn: TxnInput, output: Unchecked<TxnOutput>): readonly TxnOperation[] {
  return output?.succeeded ? txn.success : txn.failure;
}

/** Describes how a response first differs from the expected one; undefined if they match. */
export function responseDifference(expected: EtcdOutput, actual: unknown): string | undefined {
  if (typeof actual !== 'object' || actual === null) return `its response is ${format(actual)}`;
  if ('kvs' in expected) return rangeDifference(expected, actual);
  if ('deleted' in expected) {
    const { deleted } = actual as { readonly deleted?: number };
    if (deleted === expected.deleted) return undefined;
    return `it would delete ${counted(expected.deleted, 'key')}, not ${format(deleted)}`;
  }
  if ('succeeded' in expected) return txnDifference(expected, actual);
  return undefined;
}

function rangeDifference(expected: RangeOutput, actual: Partial<RangeOutput>): string | undefined {
  const { kvs = [], count, more } = actual;
  for (let i = 0; i < Math.max(kvs.length, expected.kvs.length); i++) {
    const want = expected.kvs[i];
    const got = kvs[i];
    if (want === undefined) return `it would not return ${describeKv(got!)}`;
    if (got === undefined) return `it would return ${describeKv(want)}`;
    if (!sameKv(want, got)) return `it would return ${describeKv(want)}, not ${describeKv(got)}`;
  }
  // The count is NaN if the store held an unknown number of keys before the history.
  if (Number.isNaN(expected.count)) return undefined;
  if (count !== undefined && count !== expected.count) {
    return `it would count ${counted(expected.count, 'key')}, not ${count}`;
  }
  if (more !== undefined && more !== expected.more) {
    return `its "more" flag would be ${expected.more}, not ${more}`;
  }
  return undefined;
}

/** Whether two key-value pairs match. Fields that a history may omit are compared if present. */
export function sameKv(a: EtcdKeyValue, b: EtcdKeyValue): boolean {
  return (
    a.key === b.key &&
    a.value === b.value &&
    a.mod === b.mod &&
    (a.version === undefined || b.version === undefined || a.version === b.version) &&
    // Histories that omit the create revision also omit the lease.
    (a.create === undefined ||
      b.create === undefined ||
      (a.create === b.create && (a.lease ?? '0') === (b.lease ?? '0')))
  );
}

function txnDifference(expected: TxnOutput, actual: Partial<TxnOutput>): string | undefined {
  const { succeeded, results = [] } = actual;
  if (succeeded !== expected.succeeded) {
    return `its comparisons would ${expected.succeeded ? 'succeed' : 'fail'}`;
  }
  if (results.length !== expected.results.length) {
    return `it would return ${counted(expected.results.length, 'result')}, not ${results.length}`;
  }
  for (let i = 0; i < results.length; i++) {
    const [want, result] = [expected.results[i]!, results[i]];
    const difference = responseDifference(want, result) ?? kindDifference(want, result!);
    if (difference !== undefined) return `in its operation ${i + 1}, ${difference}`;
  }
  return undefined;
}

/** Reports a txn result of the wrong type, such as a delete result for a range. */
function kindDifference(expected: EtcdOutput, actual: EtcdOutput): string | undefined {
  const isSameKind = kindFields.every((field) => field in expected === field in actual);
  return isSameKind ? undefined : `its result has the wrong type: ${describeOutput(actual)}`;
}
