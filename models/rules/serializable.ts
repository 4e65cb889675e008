/**
 * Checks each read against the store's state at the requested revision, or else at its header's.
 *
 * That state comes from the full watch history. A read beyond its end is only checked not to be
 * from a future revision.
 */

import { counted } from '../../src/base/helpers/words';
import {
  covers,
  requestedRevisionOf,
  type EtcdKeyValue,
  type Operation,
  type RangeInput,
  type RangeOutput,
} from '../../src/history';
import { writerOf } from './durability';
import type { Replay, ReplayedValue } from './replay';
import { blame, defineRule, opName, ruleResult, type RuleResult, type Violation } from './rule';
import { describeHistory } from './watchLines';
import { findingKinds } from '../findingKinds';

const rule = defineRule({
  id: 'serializable',
  title: 'Every read, current or historical, returns exactly what the store held at its revision',
  ...findingKinds.snapshots,
});

export function checkSerializable(
  operations: readonly Operation[],
  replay: Replay | undefined,
): RuleResult {
  if (replay === undefined) return ruleResult(rule, 0, undefined, 'no watch saw the full history');
  if (replay.problem !== undefined)
    return { ...ruleResult(rule, 0, undefined, replay.problem), follows: 'full-history' };
  const reads = operations
    .map((operation) => ({ operation, revision: revisionRead(operation) }))
    .filter(({ revision }) => revision !== 0);
  // The replay is fastest when it is queried in revision order.
  reads.sort((a, b) => a.revision - b.revision);
  let first: { readonly operation: Operation; readonly message: string } | undefined;
  for (const { operation, revision } of reads) {
    const message = mismatchOf(operation, revision, replay);
    if (message && operation.call < (first?.operation.call ?? Infinity))
      first = { operation, message };
  }
  const violation = first && violationOf(first.operation, first.message, operations, replay);
  return ruleResult(rule, reads.length, violation, 'no read carries a revision');
}

/** Builds the violation for a wrong read, with the preceding changes to its keys as evidence. */
function violationOf(
  read: Operation,
  why: string,
  operations: readonly Operation[],
  replay: Replay,
): Violation {
  const { key = '', input } = read;
  const { end } = (input ?? {}) as RangeInput;
  const earlier = replay.events.slice(0, replay.firstFrom(revisionRead(read) + 1));
  const relevant = earlier.filter((event) => covers({ key, ...(end && { end }) }, event.key));
  const last = relevant.at(-1);
  const writer = last && writerOf(last, operations);
  const violation = blame(`${opName(read)} ${why}`, writer === read ? undefined : writer, read);
  return { ...violation, lines: [describeHistory(relevant)] };
}

/** Returns the revision that a successful range must reflect; 0 if there is none. */
function revisionRead(read: Operation): number {
  if (read.f !== 'range' || read.outcome !== 'ok') return 0;
  return requestedRevisionOf(read) > 0 ? requestedRevisionOf(read) : (read.rev ?? 0);
}

function mismatchOf(operation: Operation, revision: number, replay: Replay): string | undefined {
  const { input, output, key = '', rev } = operation;
  if (rev !== undefined && rev !== 0 && revision > rev) {
    return `read the future revision ${revision}, although the store was at ${rev}`;
  }
  // The watch history may end before the run does; later reads cannot be checked.
  if (revision > replay.revision) return undefined;
  const { end, limit = 0, keysOnly = false, countOnly = false } = (input ?? {}) as RangeInput;
  const stored = replay.range(key, end, revision);
  const { kvs, count } = output as RangeOutput;
  const at = `revision ${revision}`;
  if (count !== undefined && count !== stored.length) {
    return `counted ${counted(count, 'key')} at ${at}, but the store had ${stored.length}`;
  }
  if (countOnly) return undefined;
  const expected = limit > 0 ? stored.slice(0, limit) : stored;
  for (let i = 0; i < Math.max(kvs.length, expected.length); i++) {
    const [want, got] = [expected[i], kvs[i]];
    if (got === undefined) return `omitted the key ${want!.key}, which existed at ${at}`;
    if (want === undefined || want.key !== got.key) {
      return `returned the key ${got.key} at ${at}; expected ${want?.key ?? 'no more keys'}`;
    }
    const field = differentField(want, got, keysOnly);
    if (field === undefined) continue;
    const shown = `${JSON.stringify(got[field])}, not ${JSON.stringify(want[field])}`;
    return `returned the wrong ${field} for ${got.key} at ${at}: ${shown}`;
  }
  return undefined;
}

function differentField(
  want: ReplayedValue,
  got: EtcdKeyValue,
  keysOnly: boolean,
): keyof ReplayedValue | undefined {
  if (!keysOnly && want.value !== got.value) return 'value';
  if (want.mod !== got.mod) return 'mod';
  if (got.version !== undefined && want.version !== got.version) return 'version';
  return got.create !== undefined && want.create !== got.create ? 'create' : undefined;
}
