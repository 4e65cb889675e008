/**
 * Checks each read against the store's state at the requested revision, or else at its header's.
 *
 * That state comes from the full watch history. A read beyond its end is only checked not to be
 * from a future revision. In transactions, only sorted or filtered reads are checked, because the
 * model `etcd` checks the others.
 */

import { counted } from '../../src/base/helpers/words';
import {
  covers,
  executedBy,
  type EtcdKeyValue,
  type Operation,
  type RangeInput,
  type RangeOutput,
} from '../../src/history';
import { causeOfKind, type FindingKind } from '../check';
import { writerOf } from './durability';
import { isFiltered, isSorted, selectedKeys } from './rangeOptions';
import type { Replay, ReplayedValue } from '../etcd/replay';
import { blame, defineRule, opName, ruleResult, type RuleResult, type Violation } from './rule';
import { describeHistory } from './watchLines';
import { findingKinds } from '../findingKinds';

const rule = defineRule({
  id: 'serializable',
  title: 'Every read, current or historical, returns exactly what the store held at its revision',
  ...findingKinds.snapshots,
});

const causes = {
  count: causeOfKind(findingKinds.snapshots, 'count', {
    failureTitle: 'A read miscounted the keys of its range',
    category: 'api',
  }),
  versions: causeOfKind(findingKinds.snapshots, 'versions', {
    failureTitle: 'A read had a wrong version or creation revision',
    category: 'api',
  }),
};

interface Mismatch {
  readonly kind: FindingKind;
  readonly why: string;
}

/** A range of an operation, and the revision that its response must reflect. */
interface Read {
  readonly operation: Operation;
  readonly key: string;
  readonly input: RangeInput;
  readonly output: Partial<RangeOutput>;
  readonly revision: number;
}

export function checkSerializable(
  operations: readonly Operation[],
  replay: Replay | undefined,
): RuleResult {
  if (replay === undefined) return ruleResult(rule, 0, undefined, 'no watch saw the full history');
  if (replay.problem !== undefined)
    return { ...ruleResult(rule, 0, undefined, replay.problem), follows: 'full-history' };
  const reads = operations.flatMap(readsOf);
  // The replay is fastest when it is queried in revision order.
  reads.sort((a, b) => a.revision - b.revision);
  const firsts = new Map<FindingKind, Mismatch & { readonly read: Read }>();
  for (const read of reads) {
    for (const mismatch of mismatchesOf(read, replay))
      if (read.operation.call < (firsts.get(mismatch.kind)?.read.operation.call ?? Infinity))
        firsts.set(mismatch.kind, { ...mismatch, read });
  }
  const violations = [...firsts.values()].map(({ read, why, kind }) => ({
    ...violationOf(read, why, operations, replay),
    ...(kind !== findingKinds.snapshots && { kind }),
  }));
  return ruleResult(rule, reads.length, violations, 'no read carries a revision');
}

/** Builds the violation for a wrong read, with the preceding changes to its keys as evidence. */
function violationOf(
  { operation: read, key, input: { end }, revision }: Read,
  why: string,
  operations: readonly Operation[],
  replay: Replay,
): Violation {
  const earlier = replay.events.slice(0, replay.firstFrom(revision + 1));
  const relevant = earlier.filter((event) => covers({ key, ...(end && { end }) }, event.key));
  const last = relevant.at(-1);
  const writer = last && writerOf(last, operations);
  const violation = blame(`${opName(read)} ${why}`, writer === read ? undefined : writer, read);
  return { ...violation, lines: [describeHistory(relevant)] };
}

/** Returns the ranges of a successful operation whose revision is known. */
function readsOf(operation: Operation): readonly Read[] {
  const { f, outcome, rev = 0 } = operation;
  if (outcome !== 'ok' || (f !== 'range' && f !== 'txn')) return [];
  const executed = executedBy(operation);
  const mayWrite = executed.map(
    (one) => one.f === 'put' || (one.f === 'delete' && one.result.deleted !== 0),
  );
  return executed.flatMap((one, i) => {
    if (one.f !== 'range') return [];
    const { key, value: input, result: output } = one;
    if (f === 'txn' && !(output.kvs && isSortedOrFiltered(input))) return [];
    // The header has the revision of a transaction's writes. No revision has only some of them.
    const isBeforeWrites = !mayWrite.slice(0, i).includes(true) && executed.some(hasWritten);
    const current = !mayWrite.includes(true, i) ? rev : isBeforeWrites ? rev - 1 : 0;
    const revision = (input.revision ?? 0) > 0 ? input.revision! : current;
    return revision > 0 ? { operation, key, input, output, revision } : [];
  });
}

function hasWritten(one: ReturnType<typeof executedBy>[number]): boolean {
  return one.f === 'put' || (one.f === 'delete' && one.result.deleted! > 0);
}

function isSortedOrFiltered(input: RangeInput): boolean {
  return isSorted(input) || isFiltered(input);
}

function mismatchesOf(read: Read, replay: Replay): readonly Mismatch[] {
  const { operation, key, input, output, revision } = read;
  const { snapshots } = findingKinds;
  const { rev } = operation;
  if (rev !== undefined && rev !== 0 && revision > rev)
    return [
      {
        kind: snapshots,
        why: `read the future revision ${revision}, although the store was at ${rev}`,
      },
    ];
  // The watch history may end before the run does; later reads cannot be checked.
  if (revision > replay.revision) return [];
  const { end, limit = 0, keysOnly = false, countOnly = false } = input;
  const stored = replay.range(key, end, revision);
  const { kvs = [], count, more } = output;
  const at = `revision ${revision}`;
  const selected = countOnly ? [] : selectedKeys(stored, input, kvs);
  const expected = limit > 0 ? selected.slice(0, limit) : selected;
  const difference = (fields: readonly (keyof ReplayedValue)[]): string | undefined =>
    countOnly ? undefined : firstDifference(expected, kvs, fields, at);
  // Wrong keys explain a wrong count, and a wrong value a wrong version.
  const ofData = difference(keysOnly ? ['mod'] : ['value', 'mod']);
  if (ofData !== undefined) return [{ kind: snapshots, why: ofData }];
  const hasMore = selected.length > expected.length;
  const isMoreWrong = !countOnly && isSortedOrFiltered(input) && (more ?? hasMore) !== hasMore;
  const isCountWrong = (count ?? stored.length) !== stored.length;
  const texts = [
    [
      causes.count,
      isCountWrong &&
        `counted ${counted(count!, 'key')} at ${at}, but the store had ${stored.length}`,
    ],
    [causes.count, isMoreWrong && `set "more" to ${more} at ${at}; expected ${hasMore}`],
    [causes.versions, difference(['version', 'create'])],
  ] as const;
  return texts.flatMap(([kind, why]) => (why ? { kind, why } : []));
}

function firstDifference(
  expected: readonly (ReplayedValue & { readonly key: string })[],
  kvs: readonly EtcdKeyValue[],
  fields: readonly (keyof ReplayedValue)[],
  at: string,
): string | undefined {
  for (let i = 0; i < Math.max(kvs.length, expected.length); i++) {
    const [want, got] = [expected[i], kvs[i]];
    if (got === undefined) return `omitted the key ${want!.key}, which existed at ${at}`;
    if (want === undefined || want.key !== got.key)
      return `returned the key ${got.key} at ${at}; expected ${want?.key ?? 'no more keys'}`;
    // Some histories leave out the version and the creation revision.
    const isKnown = (one: keyof ReplayedValue): boolean =>
      one === 'value' || one === 'mod' || got[one] !== undefined;
    const field = fields.find((one) => isKnown(one) && want[one] !== got[one]);
    if (field === undefined) continue;
    const shown = `${JSON.stringify(got[field])}, not ${JSON.stringify(want[field])}`;
    return `returned the wrong ${field} for ${got.key} at ${at}: ${shown}`;
  }
  return undefined;
}
