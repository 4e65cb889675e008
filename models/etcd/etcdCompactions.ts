/**
 * Real-time checks of compactions, which have no position in revision order. After an acknowledged
 * compaction, the store is at least at that revision and older ones cannot be read or compacted.
 */

import {
  requestedRevisionOf,
  type Operation,
  type RangeInput,
  type TxnInput,
  type TxnOutput,
} from '../../src/history';
import type { Conflict } from '../checker/conflict';
import type { Partition } from '../checker/decider';
import { highestBefore } from '../lookups';
import { isSerializable } from './etcdReplica';

/**
 * Returns the oldest past revision that the operation read; Infinity if it read none. A
 * serializable read does not count, because its member may not have applied the compaction yet.
 */
function oldestRevisionRead(operation: Operation): number {
  const { f, outcome, input, output } = operation;
  if (outcome !== 'ok' || isSerializable(operation)) return Infinity;
  if (f === 'range') return readRevisionOf(input as RangeInput | null | undefined);
  if (f !== 'txn') return Infinity;
  const { success, failure } = input as TxnInput;
  const branch = (output as TxnOutput).succeeded ? success : failure;
  const revisions = branch.map((request) =>
    request.f === 'range' ? readRevisionOf(request.value) : Infinity,
  );
  return Math.min(Infinity, ...revisions);
}

function readRevisionOf(input: RangeInput | null | undefined): number {
  const revision = input?.revision ?? 0;
  return revision > 0 ? revision : Infinity;
}

function isAcknowledgedCompaction({ f, outcome }: Operation): boolean {
  return f === 'compact' && outcome === 'ok';
}

export function compactionConflict({ operations, call, ret }: Partition): Conflict | undefined {
  const all = [...operations.keys()];
  const compactions = all.filter((i) => isAcknowledgedCompaction(operations[i]!));
  if (compactions.length === 0) return undefined;
  const revisionOf = (i: number): number => requestedRevisionOf(operations[i]!);
  const isKvRequest = (op: Operation): boolean =>
    /^(?:range|put|delete|txn)$/.test(op.f) && op.outcome === 'ok' && !isSerializable(op);
  // No compaction may be above the revision that a later linearizable response reported.
  let minRevision = Infinity;
  let next = operations.length - 1;
  for (const i of compactions.sort((a, b) => ret[b]! - ret[a]!)) {
    for (; next >= 0 && call[next]! > ret[i]!; next--) {
      const operation = operations[next]!;
      if (isKvRequest(operation)) minRevision = Math.min(minRevision, operation.rev ?? Infinity);
    }
    if (minRevision >= revisionOf(i)) continue;
    const why = `a later response shows the store only at revision ${minRevision}`;
    return { culprit: i, involved: [], why };
  }
  const compactionBefore = highestBefore(compactions, (i) => ret[i]!, revisionOf);
  for (const i of all) {
    const highest = compactionBefore(call[i]!);
    if (highest === undefined) continue;
    const revision = revisionOf(highest);
    const readRevision = oldestRevisionRead(operations[i]!);
    const isRepeated = isAcknowledgedCompaction(operations[i]!) && revisionOf(i) <= revision;
    if (readRevision >= revision && !isRepeated) continue;
    const compacted = Math.min(readRevision, revision);
    const why = `revision ${compacted} had been compacted before this request was sent`;
    return { culprit: i, involved: [highest], why };
  }
  return undefined;
}
