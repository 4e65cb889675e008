/** Compares the response to a key request with that of the model, field by field. */
import { canonicalJson } from '../../../../models/oracle/canonicalJson';
import type { EtcdOutput } from '../../../../src/history';
import type { Request } from '../../format/plan';
import { differenceInField, type Difference } from '../../format/symptoms';

/**
 * Returns the differences in the order of their fields. The leases of a keys-only read come last
 * and under a name of their own, since a store may omit only those.
 */
export function differencesIn(
  request: Request,
  expected: object,
  actual: object,
): readonly (Difference | 'version')[] {
  const all = differingFields(expected, actual, 'answer');
  if (all.length === 0) return [];
  const [wanted, got] = [expected, actual].map((output) =>
    withoutKeysOnlyLeases(request, output as EtcdOutput),
  );
  const others = differingFields(wanted, got, 'answer');
  return [
    ...others.map((field) => (field === 'version' ? field : differenceInField(field))),
    ...(others.length < all.length ? (['keys-only-lease'] as const) : []),
  ];
}

function differingFields(expected: unknown, actual: unknown, name: string): readonly string[] {
  if (canonicalJson(expected) === canonicalJson(actual)) return [];
  if (!isObject(expected) || !isObject(actual)) return [name];
  const isList = Array.isArray(expected);
  if (isList && expected.length !== actual['length']) return [name];
  return Object.keys({ ...expected, ...actual }).flatMap((field) =>
    differingFields(expected[field], actual[field], isList ? name : field),
  );
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null;
}

function withoutKeysOnlyLeases(request: Request | undefined, output: EtcdOutput): object {
  if (request?.f === 'txn' && 'results' in output) {
    const branch = output.succeeded ? request.value.success : request.value.failure;
    const results = output.results.map((result, i) => withoutKeysOnlyLeases(branch[i], result));
    return { ...output, results };
  }
  const isRead = request?.f === 'range' || request?.f === 'rangeStream';
  if (!isRead || !request.value.keysOnly || !('kvs' in output)) return output;
  return { ...output, kvs: output.kvs.map((kv) => ({ ...kv, lease: undefined })) };
}
