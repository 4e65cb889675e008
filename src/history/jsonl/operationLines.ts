/**
 * Reads complete operations, with the call and the response in one record:
 * `{"process":0,"f":"write","key":"x","input":1,"output":null,"call":0,"return":5}`.
 *
 * Without an outcome, an operation is `ok` if it returned and indeterminate otherwise. There is no
 * event order, so equal times count as overlapping, which never causes a false failure.
 */

import { keyFrom } from './jsonlFields';
import { isTime, rebaseTimes, type ExactTime } from '../longTimes';
import type { Draft } from '../pairing';
import { canBeRejected, isRejectionWord } from '../normalize/outputs';
import { argumentOf, eventTypeOf } from '../normalize/fieldNames';
import { normalizeOperations } from '../normalize/normalizeOperations';
import { isError, isMismatch, isMissing } from '../normalize/storeErrors';
import type { Operation, Outcome, RawOperation } from '../types';
import { formatValue, type Fields } from '../values';

/** An unvalidated operation record. Required fields are checked when it is read. */
export type OperationRecord = Readonly<
  Partial<Record<keyof Operation, unknown>> & Record<'f' | 'call', unknown>
>;

export function isWholeOperation(fields: Fields): boolean {
  return fields['call'] !== undefined && fields['f'] !== undefined && fields['type'] === undefined;
}

/** The fields that determine an operation's outcome. */
type OutcomeFields = Pick<OperationRecord, 'f' | 'outcome' | 'error' | 'return'>;

/** HTTP status codes for a failed precondition. */
const preconditionStatuses: readonly unknown[] = [409, 412];

/** Return times that mean "never returned": common maximum values, and -1. */
const neverReturned: ReadonlySet<number> = new Set([
  2 ** 63,
  2 ** 64,
  2 ** 53 - 1,
  2 ** 31 - 1,
  2 ** 32 - 1,
  Number.MAX_VALUE,
  -1,
]);

/** Returns the time of the response; undefined if there was none. */
function returnTimeOf({ call, return: end }: OperationRecord): unknown {
  if (end === null || end === undefined || !isTime(end)) return end ?? undefined;
  const isEmpty = end === 0 && isTime(call) && call > 0;
  return isEmpty || neverReturned.has(Number(end)) ? undefined : end;
}

/** Whether a read reported a missing key, through either an error or a status. */
export function isKeyMissing({ f, outcome, error, return: end }: OutcomeFields): boolean {
  if (end === undefined) return false;
  if (isError(error)) return isMissing(f, error);
  return isMissing(f, outcome === false ? 404 : outcome);
}

/** Derives ok, fail or info; undefined for an unknown outcome word. Most errors mean info. */
export function outcomeOf({ f, outcome, error, return: end }: OutcomeFields): Outcome | undefined {
  if (end !== undefined && (isMismatch(f, error) || isMismatch(f, outcome))) return 'fail';
  const isUnknown = end === undefined || isError(error);
  if (outcome === undefined || outcome === null || outcome === true || outcome === 0) {
    return isUnknown ? 'info' : 'ok';
  }
  if (outcome === false) return isUnknown || !canBeRejected(f) ? 'info' : 'fail';
  if (typeof outcome === 'number') {
    if (preconditionStatuses.includes(outcome) && canBeRejected(f) && !isUnknown) return 'fail';
    return outcome >= 200 && outcome < 300 ? 'ok' : 'info';
  }
  const kind = eventTypeOf(outcome);
  if (kind === undefined && isRejectionWord(outcome))
    return canBeRejected(f) && !isUnknown ? 'fail' : 'info';
  return kind === 'invoke' ? undefined : kind === 'fail' && end === undefined ? 'info' : kind;
}

function draftOf(record: OperationRecord, id: number): Draft {
  const end = returnTimeOf(record);
  const fields = { ...record, return: end };
  const { process = id, f, call, rev, mod, member } = fields;
  // A cas mismatch is a result, not an error: it shows that the store made the comparison.
  const error = isMismatch(f, fields.error) ? undefined : fields.error;
  const isMissingKey = isKeyMissing(fields);
  const outcome = isMissingKey ? 'ok' : outcomeOf(fields);
  if (fields.id !== undefined && !Number.isSafeInteger(fields.id)) {
    throw new Error('"id" is not an integer');
  }
  if (!Number.isSafeInteger(process)) throw new Error('"process" is not an integer');
  if (typeof f !== 'string') throw new Error('"f" is not a string');
  const key = keyFrom(fields.key);
  if (!isTime(call)) throw new Error('"call", the time of the call, is not a number');
  if (outcome === undefined) {
    throw new Error(`its outcome ${formatValue(fields.outcome)} is not ok, fail or info (unknown)`);
  }
  if (outcome !== 'info' && !isTime(end)) {
    throw new Error('"return" is not a number; with no response, the outcome must be "info"');
  }
  if (outcome !== 'info' && (end as ExactTime) < call) {
    const advice = 'use a monotonic clock, and check that call and return are not swapped';
    throw new Error(`returns at ${end as number}, before its call at ${call}: ${advice}`);
  }
  // Using the same fields in the same order for all operations halves the memory use.
  return {
    id: (fields.id as number | undefined) ?? id,
    process: process as number,
    f,
    key,
    input: argumentOf(f, fields.input),
    output: outcome === 'info' ? undefined : isMissingKey ? null : fields.output,
    call,
    return: outcome === 'info' ? Infinity : (end as ExactTime),
    outcome,
    rev: typeof rev === 'number' ? rev : undefined,
    mod: typeof mod === 'number' ? mod : undefined,
    error: !isError(error) ? undefined : typeof error === 'string' ? error : formatValue(error),
    member: typeof member === 'string' ? member : undefined,
    line: undefined,
  };
}

/** Collects complete operations and sorts them by call time. */
export class OperationRecords {
  private readonly drafts: Draft[] = [];
  /** Maps each operation id to its process. */
  private readonly ids = new Map<number, number>();
  /** Whether ids are unique only per client. */
  private isNumberedByClient = false;

  get count(): number {
    return this.drafts.length;
  }

  /** @throws Error if the record is invalid. The caller adds the file and line. */
  add(fields: OperationRecord, line?: number): void {
    const draft = draftOf(fields, this.drafts.length);
    draft.line = line;
    const process = this.ids.get(draft.id);
    if (process === draft.process) throw new Error(`a second operation has the id ${draft.id}`);
    this.isNumberedByClient ||= process !== undefined;
    this.ids.set(draft.id, draft.process);
    this.drafts.push(draft);
  }

  /** Returns the operations in call order. The times of `others` (faults) are rebased with them. */
  finish(others: readonly { time: ExactTime }[] = []): RawOperation[] {
    rebaseTimes(this.drafts, others);
    const operations = this.drafts as RawOperation[];
    operations.sort((a, b) => a.call - b.call);
    if (this.isNumberedByClient) {
      for (const [at, operation] of operations.entries()) operation.id = at;
    }
    return operations;
  }
}

export function operationsOf(records: readonly OperationRecord[]): Operation[] {
  const operations = new OperationRecords();
  for (const record of records) operations.add(record);
  const finished = operations.finish();
  normalizeOperations(finished);
  return finished;
}
