/** Explains why a file's fields cannot be inferred, and suggests a `--fields` option. */

import { shellWord } from '../../../base/helpers/shell';
import { listed } from '../../../base/helpers/words';
import { fieldStatsOf, type FieldStats } from './columns';
import { timeOf } from './durations';
import { hasCommonName, parseTimeFieldName, type FieldRole } from '../../normalize/fieldNames';
import { damagedLine, HistoryError, type FilePosition } from '../../errors';
import { formatValue, type Fields } from '../../values';
import { timesFor, isWeakTimeName, type FieldPlan } from './fieldPlan';
import { pathsIn } from './flattenRecords';
import { formatSpecifiedFields, PLACEHOLDER, type SpecifiedFields } from './specifiedFields';

export const UNRECOGNIZED_RECORD =
  'not an event, fault, watch, watcher or meta line; see docs/reference/formats.md';
const NAMES_SHOWN_MAX = 12;

/** The roles of a file's fields are unclear. */
export class UnclearFields extends HistoryError {
  /** `proposals` are untested fields that may help. The file has been read with `advice`. */
  constructor(
    readonly problem: string,
    readonly proposals: readonly SpecifiedFields[] = [],
    readonly advice?: SpecifiedFields,
  ) {
    const option = advice && `--fields ${shellWord(formatSpecifiedFields(advice))}`;
    const isOpen = Object.values(advice ?? {}).includes(PLACEHOLDER);
    const step = isOpen ? `put in the name for each ${PLACEHOLDER}, and ` : '';
    const remedy = option
      ? `${step}add this to the command, or as the first line of the file: ${option}`
      : 'name the fields with --fields; see docs/reference/formats.md';
    super('unreadFields', `${problem}: ${remedy}`);
  }
}

function found(records: readonly Fields[]): string {
  const names = new Set(records.slice(0, 100).flatMap((record) => Object.keys(record)));
  return `found ${listed([...names], NAMES_SHOWN_MAX)}`;
}

/** Returns an error message if `--fields` names a field that no record has. */
export function unknownFieldProblem(
  records: readonly Fields[],
  specified: SpecifiedFields,
): string | undefined {
  for (const name of Object.values(specified)) {
    if (name === null || records.some((record) => Object.hasOwn(record, name))) continue;
    return `--fields names ${JSON.stringify(name)}, which no record has; ${found(records)}`;
  }
  return undefined;
}

export function numberedOperations(field: string): string {
  return `"${field}" holds numbers, which could mean any operation: record names such as "get"`;
}

/** Finds the first cell that keeps a field such as `start` from being read as a time. */
export function findWrongTime(
  records: readonly Fields[],
  plan: FieldPlan | undefined,
): { readonly index: number; readonly reason: string } | undefined {
  const assigned = new Set([...(plan?.fields.values() ?? [])].flat());
  const has = (role: FieldRole): boolean => (plan?.fields.get(role) ?? []).length > 0;
  const [call = '', end = ''] = [plan?.fields.get('call')?.[0], plan?.fields.get('return')?.[0]];
  // A spreadsheet shows nanoseconds as 1.70E+18, which would make all operations concurrent.
  const isRounded = (record: Fields): boolean =>
    record[call] === record[end] && /\de\+?\d/i.test(String(record[call]));
  if (records.filter(isRounded).length * 2 > records.length) {
    const reason = `"${call}" and "${end}" were rounded to the same time: save all their digits`;
    return { index: records.findIndex(isRounded), reason };
  }
  if (plan?.isEventBased ? has('time') : has('return') || has('duration')) return undefined;
  for (const { name, hasOnlyTimes } of fieldStatsOf(records)) {
    if (hasOnlyTimes || assigned.has(name) || isWeakTimeName(name)) continue;
    if (parseTimeFieldName(name) === undefined) continue;
    const index = records.findIndex(({ [name]: cell }) => timeOf(cell ?? 0) === undefined);
    const cell = records[index]![name];
    if (typeof cell !== 'string') continue;
    return { index, reason: `"${name}" is ${formatValue(cell)}, which is not a number or a date` };
  }
  return undefined;
}

/** Explains why the operation name or time fields could not be identified. */
export function missingPlan(
  nested: readonly Fields[],
  specified: SpecifiedFields,
  place: FilePosition,
): HistoryError {
  const records = nested.map((record) => pathsIn(record));
  const columns = fieldStatsOf(records);
  const isOperation = (name: string): boolean => name === specified.f || hasCommonName(name, 'f');
  const numbered = columns.find(({ name, hasOnlyTimes }) => hasOnlyTimes && isOperation(name));
  const first = formatValue(nested[0]);
  if (numbered !== undefined && !columns.some(({ hasOperationNames }) => hasOperationNames))
    return damagedLine(place, first, numberedOperations(numbered.name));
  if (!columns.some((column) => column.hasOnlyStrings))
    return damagedLine(place, first, UNRECOGNIZED_RECORD);
  const words = columns.filter(
    (one) => one.hasOnlyStrings && one.hasFewValues && !one.hasOnlyTimes,
  );
  const at = `${place.file}:${place.line}`;
  const [namedCall] = timesFor(fieldStatsOf(nested), 'call');
  if ((specified.call ?? specified.type ?? namedCall) !== undefined) {
    const proposals = words.flatMap(({ name }) => (hasCommonName(name) ? [] : { f: name }));
    return new UnclearFields(`${at}: no field names the operation (${found(records)})`, proposals);
  }
  const [call, end] = findTimePair(records, columns) ?? [];
  const events = words.filter((one) => !one.hasOperationNames).map(({ name }) => ({ type: name }));
  const problem = 'no fields tell when an operation was called and when it returned';
  return new UnclearFields(
    `${at}: ${problem} (${found(records)})`,
    call ? [{ call, return: end! }] : events,
  );
}

/** @throws UnclearFields if events have neither an operation id nor a client. */
export function requirePairs(records: readonly Fields[], plan: FieldPlan, file: string): void {
  const namesOf = (...roles: readonly FieldRole[]): readonly string[] =>
    roles.flatMap((role) => plan.fields.get(role) ?? []);
  if (!plan.isEventBased || namesOf('id', 'process').length > 0) return;
  const names = Object.keys(records[0]!).filter(
    (name) => !namesOf('f', 'key', 'input').includes(name),
  );
  const problem = `${file}: no field links a response to its call (${found(records)})`;
  throw new UnclearFields(
    problem,
    names.map((process) => ({ process })),
  );
}

/** Finds the only two mostly distinct numeric fields that could be the start and end times. */
function findTimePair(
  records: readonly Fields[],
  columns: readonly FieldStats[],
): readonly [string, string] | undefined {
  const times = columns.filter((column) => {
    const isOther = /id$/i.test(column.name) || hasCommonName(column.name);
    return column.hasOnlyTimes && column.count === records.length && !isOther;
  });
  if (records.length < 2) return undefined;
  const valuesOf = ({ name }: FieldStats): readonly (number | bigint)[] =>
    records.map((record) => timeOf(record[name])!);
  const candidates = times.filter((column) => new Set(valuesOf(column)).size > records.length / 2);
  const pairs = candidates.flatMap((start) => {
    const starts = valuesOf(start);
    const isEnd = (column: FieldStats): boolean =>
      valuesOf(column).every((time, i) => (i === 0 ? time > starts[i]! : time >= starts[i]!));
    return candidates.filter(isEnd).map((end) => [start.name, end.name] as const);
  });
  // With several pairs, one field may be a counter, which would make operations overlap.
  const isAlike = ([start, end]: readonly [string, string]): boolean =>
    start.slice(0, -1) === end.slice(0, -1);
  const [pair, other] = pairs.length > 1 ? pairs.filter(isAlike) : pairs;
  return other === undefined ? pair : undefined;
}
