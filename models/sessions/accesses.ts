/**
 * The operations of one key, reduced to what session guarantees depend on: who read or wrote which
 * value, and in which order within each process. Real time only guides the searches.
 */

import { addTo } from '../../src/base/helpers/lists';
import type { Operation } from '../../src/history';
import type { Budget } from '../checker/budget';
import type { Partition } from '../checker/decider';
import { ModelError } from '../modelError';
import { casOf, registerValue, type RegisterValue } from '../registers/registerValue';

/** Values are numbered. This is the number of the value that the key starts with. */
export const INITIAL = 0;
/** The `reads` of a plain write, and the `writes` of a read. */
export const NONE = -1;

export interface Access {
  /** Index of the operation in its partition. Lists of accesses are in this order. */
  readonly at: number;
  readonly session: number;
  /** The number of earlier accesses of the session that have a response. */
  readonly rank: number;
  /** The positions of the call and of the return among all events. */
  readonly call: number;
  readonly ret: number;
  readonly reads: number;
  readonly writes: number;
  /**
   * False for a write without a response. It follows the earlier accesses of its session, but it
   * may take effect after the later ones, or never.
   */
  readonly isCertain: boolean;
}

/** A verdict, or some accesses that violate the guarantee whatever the others did. */
export type SessionResult = 'ok' | 'unknown' | readonly Access[];
export type SessionCheck = (accesses: readonly Access[], budget: Budget) => SessionResult;

export const readNames: ReadonlySet<string> = new Set(['read', 'get']);

/** Returns the value that an operation expects or returns, and the value that it writes. */
export function valuesOf(
  operation: Operation,
): readonly [reads: RegisterValue | undefined, writes: RegisterValue | undefined] {
  const { f, input, output } = operation;
  if (readNames.has(f)) return [registerValue(output), undefined];
  if (f === 'cas') return casOf(operation);
  return [undefined, f === 'delete' ? null : registerValue(input)];
}

/** Compares values as the kv model does: a number equals its digits, and "" may mean missing. */
export function asKvValue(value: RegisterValue): RegisterValue {
  return typeof value === 'number' ? String(value) : value === '' ? null : value;
}

/** Whether the reader of the history added this write to represent the initial state. */
export function isInitialWrite({ callIndex = 0 }: Operation): boolean {
  return callIndex < 0;
}

/** Returns the accesses of a partition. @throws ModelError if a process is not sequential. */
export function accessesOf(
  { operations, call, ret }: Partition,
  initial: RegisterValue,
): readonly Access[] {
  const isKv = operations.some(({ f }) => f === 'get' || f === 'put');
  const numbers = new Map<RegisterValue, number>();
  const numberOf = (value: RegisterValue | undefined): number => {
    if (value === undefined) return NONE;
    const normalized = isKv ? asKvValue(value) : value;
    if (!numbers.has(normalized)) numbers.set(normalized, numbers.size);
    return numbers.get(normalized)!;
  };
  const initialWrite = operations.findLast(isInitialWrite);
  numberOf(initialWrite === undefined ? initial : valuesOf(initialWrite)[1]);
  const sessions = new Map<number, { rank: number; end: number }>();
  const accesses: Access[] = [];
  for (const [at, operation] of operations.entries()) {
    const { process: session, outcome, f } = operation;
    const isCertain = outcome === 'ok';
    if (outcome === 'fail' || (!isCertain && readNames.has(f)) || isInitialWrite(operation))
      continue;
    const { rank, end } = sessions.get(session) ?? { rank: 0, end: -Infinity };
    if (operation.call < end) {
      const reason = `process ${session} has two operations in flight, so they have no order`;
      throw new ModelError(operation, `${reason}; give concurrent requests different processes`);
    }
    const [reads, writes] = valuesOf(operation);
    const values = { reads: numberOf(reads), writes: numberOf(writes) };
    accesses.push({ at, session, rank, call: call[at]!, ret: ret[at]!, isCertain, ...values });
    if (isCertain) sessions.set(session, { rank: rank + 1, end: operation.return });
  }
  return accesses;
}

export function sessionsOf(accesses: readonly Access[]): readonly (readonly Access[])[] {
  return [...Map.groupBy(accesses, ({ session }) => session).values()];
}

export function writesByValue(accesses: readonly Access[]): ReadonlyMap<number, readonly Access[]> {
  const writes = new Map<number, Access[]>();
  for (const access of accesses) if (access.writes !== NONE) addTo(writes, access.writes, access);
  return writes;
}

/** The writes of one value by one session. */
export interface Writer {
  readonly session: number;
  readonly certain: readonly Access[];
  readonly uncertain: readonly Access[];
}

/** For each value, the sessions that wrote it. */
export type Writers = ReadonlyMap<number, readonly Writer[]>;

export function writersOf(accesses: readonly Access[]): Writers {
  const writerOf = (writes: readonly Access[]): Writer => ({
    session: writes[0]!.session,
    certain: writes.filter(({ isCertain }) => isCertain),
    uncertain: writes.filter(({ isCertain }) => !isCertain),
  });
  const writers = new Map<number, readonly Writer[]>();
  for (const [value, writes] of writesByValue(accesses))
    writers.set(value, (writes.length === 1 ? [writes] : sessionsOf(writes)).map(writerOf));
  return writers;
}

export function writeCountOf({ certain, uncertain }: Writer): number {
  return certain.length + uncertain.length;
}

/** Adds all writes of the values that these accesses read. */
export function withSources(accesses: readonly Access[], writers: Writers): readonly Access[] {
  const values = new Set(accesses.map(({ reads }) => reads));
  const sources = [...values].flatMap((value) => writers.get(value) ?? []);
  return [...accesses, ...sources.flatMap(({ certain, uncertain }) => certain.concat(uncertain))];
}
