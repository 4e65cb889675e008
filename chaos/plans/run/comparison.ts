/** Compares a store's responses with the responses that the model expects. */
import { describeOutput } from '../../../models/etcd/etcdDescribe';
import { OracleRejection, type OracleResponse } from '../../../models/oracle/naiveModel';
import { canonicalJson } from '../../../models/oracle/canonicalJson';
import type { EtcdOutput, OutputOf } from '../../../src/history';
import type { SequenceStep } from '../draw/sequences';

export function describeResponse(response: OracleResponse): string {
  if (response instanceof OracleRejection)
    return `rejected (${response.code}: ${response.message})`;
  return describeOutput(response, true);
}

/** The name that leaves the versions of keys out of all comparisons. */
export const ALL_VERSIONS = 'versions';

/** The mismatch of a keys-only read that is right except for the leases of its keys. */
const KEYS_ONLY_LEASE = 'lease of a keys-only range';

/**
 * Mismatches that would recur in many requests. Each is named separately, so that once it has been
 * reported, the other fields of those responses are still compared.
 */
const recurringMismatches = [KEYS_ONLY_LEASE, 'id of a granted lease'] as const;
type RecurringMismatch = (typeof recurringMismatches)[number];

export function isRecurring(wrong: string): boolean {
  return recurringMismatches.some((name) => name === wrong);
}

const COMPACTED = 'has been compacted';

/**
 * Returns the first field in which the responses differ, `refused` or `served` if only one is a
 * rejection, else undefined. `exemptions.ts` explains why most rejections match each other.
 */
export function mismatchIn(
  step: SequenceStep,
  expected: OracleResponse,
  actual: OracleResponse,
  leftOut: ReadonlySet<string>,
): string | undefined {
  if (expected instanceof OracleRejection) {
    if (!(actual instanceof OracleRejection)) return 'served';
    const isSpecified = step.f === 'range' && expected.message.includes(COMPACTED);
    return isSpecified && !actual.message.includes(COMPACTED) ? 'error' : undefined;
  }
  if (actual instanceof OracleRejection) return 'refused';
  const mismatchWithout = (ignored: readonly RecurringMismatch[]): string | undefined => {
    const [left, right] = [expected, actual].map((result) => without(ignored, step, result));
    return firstDifferent(left, right, 'answer', leftOut.has(ALL_VERSIONS));
  };
  if (mismatchWithout([]) === undefined) return undefined;
  return (
    mismatchWithout(recurringMismatches) ??
    recurringMismatches.find((name) => !leftOut.has(name) && mismatchWithout([name]) === undefined)
  );
}

function firstDifferent(
  expected: unknown,
  actual: unknown,
  name: string,
  ignoresVersions: boolean,
): string | undefined {
  if (canonicalJson(expected) === canonicalJson(actual) || (ignoresVersions && name === 'version'))
    return undefined;
  if (!isPlainObject(expected) || !isPlainObject(actual)) return name;
  if (Array.isArray(expected) && expected.length !== actual['length']) {
    return name;
  }
  for (const field of Object.keys({ ...expected, ...actual })) {
    const innerName = Array.isArray(expected) ? name : field;
    const mismatch = firstDifferent(expected[field], actual[field], innerName, ignoresVersions);
    if (mismatch !== undefined) return mismatch;
  }
  return ignoresVersions ? undefined : name;
}

function isPlainObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null;
}

/** Returns a response without the fields in which these mismatches occur. */
function without(
  ignored: readonly RecurringMismatch[],
  step: SequenceStep | undefined,
  output: OutputOf | EtcdOutput,
): object {
  if (step?.f === 'leaseGrant' && ignored.includes('id of a granted lease')) {
    return { ...output, lease: undefined };
  }
  const isKeysOnly = step?.f === 'range' && step.value.keysOnly;
  if (isKeysOnly && 'kvs' in output && ignored.includes(KEYS_ONLY_LEASE)) {
    return { ...output, kvs: output.kvs.map((kv) => ({ ...kv, lease: undefined })) };
  }
  if (step?.f !== 'txn' || !('results' in output)) return output;
  const branch = output.succeeded ? step.value.success : step.value.failure;
  const results = output.results.map((result, i) => without(ignored, branch[i], result));
  return { ...output, results };
}
