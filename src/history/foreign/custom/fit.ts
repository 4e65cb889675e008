/**
 * Measures how well one reading of a file explains its data, without a search. Even a faulty store
 * mostly returns the latest value written to a key, whereas wrongly assigned fields rarely match.
 */

import { isMetadataField } from '../../normalize/fieldNames';
import { isTransaction } from '../jepsen/independent';
import { pathsIn } from './flattenRecords';
import { neverWrittenIn, valueSeenBy } from '../../normalize/missingValues';
import {
  canonicalName,
  isCas,
  isGet,
  isPut,
  isRead,
  isWrite,
} from '../../normalize/operationNames';
import type { History, Operation } from '../../types';
import { formatValue, isFields, valueText } from '../../values';

export interface Fit {
  /** How many observed values had been written to their key, and how many had not. */
  readonly written: number;
  readonly unwritten: number;
  /** Observations of a value that was unwritten or certainly overwritten. */
  readonly wrong: number;
  /** Rises with the distinct values read back, so a constant field scores low. */
  readonly score: number;
  /** Whether the key determines the written value, so that no read can be stale. */
  readonly isCircular: boolean;
}

/** The whole value of a write, and the parts that a read may return in a list. */
function textsWrittenBy({ f, input }: Operation): readonly string[] {
  if (/^(?:delete|remove)$/.test(f)) return ['null'];
  const value: unknown = (f === 'cas' && Array.isArray(input) ? input[1] : input) ?? null;
  if (f === 'add') return [`[${valueText(value)}`];
  return f === 'cas' || isWrite(f) ? textsOf(value) : [];
}

function textsOf(value: unknown): readonly string[] {
  const ends: readonly unknown[] = Array.isArray(value) ? [value[0], value.at(-1)] : [];
  return [valueText(value), ...ends.map((element) => `[${valueText(element)}`)];
}

/** Whether the last write before a cas stored the value that the cas expected. */
function hadToMatch(cas: Operation, writes: readonly Operation[]): boolean {
  const last = writes.findLast(({ call }) => call <= cas.return);
  if (last === undefined || last.return >= cas.call) return false;
  return textsWrittenBy(last)[0] === valueText(valueSeenBy(cas));
}

export function fitOf(operations: readonly Operation[]): Fit {
  let [written, unwritten, wrong] = [0, 0, 0];
  const distinct = new Set<string>();
  const named = operations.map((one) => ({ ...one, f: canonicalName(one.f) }));
  const hasReads = named.some(({ f }) => isRead(f));
  const hasAppends = named.some(({ f }) => f === 'append');
  // A counter returns sums, so its reads say nothing about the fields.
  const hasSums = !named.some(({ f }) => f !== 'add' && (f === 'cas' || isWrite(f)));
  for (const group of Map.groupBy(named, ({ key }) => key).values()) {
    const writes = group
      .map((one) => ({ ...one, texts: textsWrittenBy(one) }))
      .filter(({ outcome, texts }) => outcome !== 'fail' && texts.length > 0);
    const isNeverWritten = neverWrittenIn(group);
    for (const read of group) {
      if (read.outcome === 'fail' && read.f === 'cas' && hadToMatch(read, writes)) wrong++;
      if (read.outcome !== 'ok' || !(isRead(read.f) || read.f === 'cas')) continue;
      const value = valueSeenBy(read) ?? null;
      if (hasSums && !(Array.isArray(value) && value.length > 0)) continue;
      const texts = textsOf(value);
      const sources = writes.filter(
        (one) => one.call <= read.return && one.texts.some((text) => texts.includes(text)),
      );
      const isAppended = hasAppends && value !== null && !isNeverWritten(value);
      const isWritten = isAppended || sources.length > 0;
      const end = isAppended ? Infinity : Math.max(...sources.map((one) => one.return));
      const isStale = writes.some(
        (one) => one.call > end && one.return < read.call && !/^(?:add|enqueue)$/.test(one.f),
      );
      if (value !== null && isWritten) distinct.add(texts[0]!);
      if (value !== null && isWritten && isRead(read.f) === hasReads) written++;
      if (value !== null && !isWritten) unwritten++;
      if (isStale || (value !== null && !isWritten)) wrong++;
    }
  }
  const puts = named.filter(({ f, input = null }) => isPut(f) && input !== null);
  const count = (part: (put: Operation) => unknown): number =>
    new Set(puts.map(part).map(valueText)).size;
  const isConstant = count(({ key, input }) => [key, input]) === count(({ key }) => key);
  const isCircular = isConstant && count(({ input }) => input) < puts.length;
  return { written, unwritten, wrong, score: distinct.size - 2 * wrong, isCircular };
}

/** Describes what a reading lacks for any verdict; undefined if nothing is missing. */
export function gapIn({ operations, unread = [] }: History): string | undefined {
  const [writes, compares, gets, puts] = [isWrite, isCas, isGet, isPut].map((isKind) =>
    operations.filter(({ f }) => isKind(f)),
  );
  const valued = writes!.filter(({ input = null }) => input !== null);
  // An object that was taken from the response may be a mere acknowledgement.
  const lacksValues = valued.every(({ input, output }) => isFields(input) && input === output);
  if (writes![0] && lacksValues && !unread.every(isMetadataField)) return 'no write has a value';
  if (compares!.length > 0 && !compares!.some(({ input }) => Array.isArray(input)))
    return 'no cas has two values';
  const [inGets, inPuts] = [gets!, puts!].map((all) => all.some(({ key }) => key !== undefined));
  if (inGets === inPuts || gets!.length === 0 || puts!.length === 0) return undefined;
  return inPuts ? 'writes have a key, but no read has' : 'reads have a key, but no write has';
}

/** Describes a value that is compared as a whole, although it seems to wrap a key or a null. */
export function hiddenStructureIn(operations: readonly Operation[]): string | undefined {
  const write = operations.find(({ f, input }) => isPut(f) && !isTransaction(input));
  const isNeverWritten = neverWrittenIn(operations);
  const readArguments = new Set<string>();
  for (const { f, key, input = null, output = null } of write === undefined ? [] : operations) {
    if (!isRead(f)) continue;
    const hasArgument =
      key === undefined && input !== null && valueText(input) !== valueText(output);
    if (hasArgument && readArguments.add(valueText(input)).size > 1)
      return `the argument ${formatValue(input)} of a read may contain its key`;
    const hasObject = [output, write!.input].some((value) => typeof value === 'object' && value);
    if (output === null || !hasObject || !isNeverWritten(output)) continue;
    const isEmpty = (part: unknown): boolean =>
      /^(?:null|false|""|\{\}|\[\])$/.test(valueText(part));
    if (typeof write!.input !== typeof output || Object.values(pathsIn({ output })).some(isEmpty))
      return `nothing wrote ${formatValue(output)}, so an object may wrap a value or a null`;
  }
  return undefined;
}
