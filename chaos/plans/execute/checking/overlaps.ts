/** Recognizes the transactions that break the API's rule against modifying a key twice. */
import {
  hasOverlap,
  hitsPut,
  keySpanOf,
  type NaiveModel,
  type WriteOperation,
} from '../../../../models/oracle/naiveModel';
import { covers } from '../../../../src/history';
import type { Request } from '../../format/plan';
import type { Symptom } from '../../format/symptoms';

/** Whether a store may reject a request, because two of its writes could change the same key. */
export function mayOverlap(request: Request): boolean {
  return request.f === 'txn' && hasOverlap(request, (a, b) => covers(keySpanOf(a), b.key));
}

/** If a request has changed a key twice, names the plainest kind of overlap that it has. */
export function symptomOfOverlap(
  request: Request,
  before: NaiveModel,
  after: NaiveModel,
): Symptom | undefined {
  if (request.f !== 'txn' || after.revision === before.revision) return undefined;
  const keys = after.events.at(-1)!.map(({ kv }) => kv.key);
  if (new Set(keys).size === keys.length) return undefined;
  const outermost: readonly object[] = [...request.value.success, ...request.value.failure];
  const isBounded = (write: WriteOperation): boolean => keySpanOf(write).end !== '\0';
  const isPlain = (write: WriteOperation): boolean =>
    write.f === 'put' || (isBounded(write) && outermost.includes(write));
  const has = (isCounted: typeof isPlain): boolean =>
    hasOverlap(request, (write, other) => isCounted(write) && hitsPut(write, other));
  if (has(isPlain)) return 'written-twice';
  return has(isBounded) ? 'written-twice-nested' : 'written-twice-open';
}
