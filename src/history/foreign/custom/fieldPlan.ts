/**
 * Decides once per file what each field of its records means: its role, such as key, input or call
 * time. It uses the `--fields` option, the field names and the field values.
 *
 * A complete operation record has a call and a return time. An event has one time, and a field that
 * marks it as a call or a response. Each role has a list of fields to try in order, since recorders
 * omit fields that an operation does not have.
 */

import { fieldStatsOf, type FieldStats } from './columns';
import { durationFactor } from './durations';
import {
  hasCommonName,
  eventTypeOf,
  isMetadataField,
  normalizeFieldName,
  commonNames,
  parseTimeFieldName,
  type FieldRole,
  type TimeName,
} from '../../normalize/fieldNames';
import { isPresenceFlag } from '../../normalize/missingValues';
import { isGet } from '../../normalize/operationNames';
import type { EventType } from '../../types';
import { valueText, type Fields } from '../../values';
import type { SpecifiedFields } from './specifiedFields';

export interface FieldPlan {
  readonly isEventBased: boolean;
  readonly fields: ReadonlyMap<FieldRole, readonly string[]>;
  /** Multiplier that converts a duration to the unit of the call time. */
  readonly durationFactor: number;
  /** The meaning of unfamiliar words in the field that was specified as the event type. */
  readonly eventTypes: ReadonlyMap<unknown, EventType | undefined>;
}

const flagValues: readonly unknown[] = [true, false, 0, 1, '0', '1'];
const phaseFields = ['type', 'event', 'phase', 'kind', 'stage'];
/** Whether a name is used for a time only as a last resort, since it may hold data instead. */
export const isWeakTimeName = (name: string): boolean =>
  hasCommonName(name, 'output') || /^(?:request|done)$/.test(normalizeFieldName(name));

/** Assigns each field a role (key, input, ...). An assigned field gets no second role. */
class Planner {
  readonly fields = new Map<FieldRole, readonly string[]>();
  private readonly unassigned: Map<string, FieldStats>;

  constructor(
    records: readonly Fields[],
    private readonly specified: SpecifiedFields,
  ) {
    this.unassigned = new Map(fieldStatsOf(records).map((column) => [column.name, column]));
    for (const [role, name] of Object.entries(specified) as readonly [FieldRole, string | null][]) {
      this.assign(role, name === null ? [] : [name]);
    }
  }

  assign(role: FieldRole, fieldNames: readonly string[]): void {
    this.fields.set(role, fieldNames);
    for (const name of fieldNames) this.unassigned.delete(name);
  }

  isSpecified(role: FieldRole): boolean {
    return Object.hasOwn(this.specified, role);
  }

  get columns(): readonly FieldStats[] {
    return [...this.unassigned.values()];
  }

  /** Returns the unassigned fields that have a usual name for the role, best match first. */
  named(role: keyof typeof commonNames): readonly FieldStats[] {
    const rankOf = (name: string): number =>
      (commonNames[role] as readonly string[]).indexOf(normalizeFieldName(name));
    const fieldNames = this.columns.filter(({ name }) => rankOf(name) !== -1);
    return fieldNames.sort((a, b) => rankOf(a.name) - rankOf(b.name));
  }
}

/** Infers what each field means. Returns undefined if no operation name or times are found. */
export function fieldPlanOf(
  records: readonly Fields[],
  specified: SpecifiedFields,
): FieldPlan | undefined {
  const planner = new Planner(records, specified);
  const isEventBased = planEvents(planner);
  if (!isEventBased) planTimes(planner);
  if (!isEventBased && !isTimed(planner)) return undefined;
  if (!planner.isSpecified('f') && !planOperation(planner)) return undefined;
  for (const role of ['id', 'process', 'key', 'error', 'member', 'rev', 'mod'] as const) {
    if (!planner.isSpecified(role)) planner.assign(role, planner.named(role).map(nameOf));
  }
  // A flag such as `timedOut` does not replace the field with the error message.
  const error = specified.error ?? undefined;
  if (error !== undefined) planner.assign('error', [error, ...planner.named('error').map(nameOf)]);
  if (!planner.isSpecified('found')) {
    const isFlag = ({ name }: FieldStats): boolean =>
      isPresenceFlag(name) && records.every((one) => flagValues.includes(one[name] ?? false));
    planner.assign('found', planner.columns.filter(isFlag).map(nameOf));
  }
  planValues(planner, records);
  const { fields } = planner;
  const needsIds = isEventBased && fields.get('process')!.length === 0;
  if (!needsIds && !planner.isSpecified('id'))
    fields.set(
      'id',
      fields.get('id')!.filter((name) => identifies(records, name, isEventBased)),
    );
  const eventTypes = eventTypesIn(specified.type ? records.map((one) => one[specified.type!]) : []);
  return { isEventBased, fields, eventTypes, durationFactor: durationFactor(records, fields) };
}

/** Whether a field can serve as the id. Recorders often give reads an empty or constant one. */
function identifies(records: readonly Fields[], name: string, isEventBased: boolean): boolean {
  const ids = records.map((record) => record[name]);
  if (ids.includes('')) return false;
  // If every id occurs twice, the file may have two runs, which the reader must report.
  const repeats = new Set([...Map.groupBy(ids, (id) => id).values()].map(({ length }) => length));
  return (
    isEventBased || (repeats.size === 1 && Math.max(...repeats) <= 2 && !ids.includes(undefined))
  );
}

/** A file begins with a call. A completion is `ok` if it says so, or is the only unknown one. */
function eventTypesIn(words: readonly unknown[]): FieldPlan['eventTypes'] {
  const [call, ...ends] = new Set(words.filter((word) => word !== undefined));
  const types = ends.map((word) => {
    const parts = valueText(word)
      .split(/[\W_]|(?=[A-Z][a-z])/)
      .map(eventTypeOf);
    return (['info', 'fail', 'ok'] as const).find((type) => parts.includes(type));
  });
  const rest = types.filter((type) => (type ?? 'ok') === 'ok').length === 1 ? 'ok' : undefined;
  const completions = ends.map((word, at) => [word, types[at] ?? rest] as const);
  return new Map(ends.length === 0 ? [] : [[call, 'invoke'], ...completions]);
}

const nameOf = ({ name }: FieldStats): string => name;

/** Finds the event type and time fields. Returns whether calls and responses are separate. */
function planEvents(planner: Planner): boolean {
  if (planner.isSpecified('call')) return false;
  const hasBothTimes = (['call', 'return'] as const).every(
    (role) => timesFor(planner.columns, role).length > 0,
  );
  if (hasBothTimes && !planner.isSpecified('type')) return false;
  if (!planner.isSpecified('type')) {
    const rankOf = ({ name }: FieldStats): number =>
      (phaseFields.indexOf(normalizeFieldName(name)) + 9) % 9;
    const [phase] = planner.columns
      .filter(({ hasEventKinds: isEventBased }) => isEventBased)
      .sort((a, b) => rankOf(a) - rankOf(b));
    if (phase === undefined) return false;
    planner.assign('type', [phase.name]);
  }
  if (!planner.isSpecified('time')) {
    const times = (['time', 'call', 'return'] as const).flatMap((role) =>
      timesFor(planner.columns, role),
    );
    planner.assign('time', times.slice(0, 1).map(nameOf));
  }
  return true;
}

type Timed = FieldStats & { readonly named: TimeName };

/** Returns the fields named like the given kind of time (call, return, ...), best match first. */
export function timesFor(columns: readonly FieldStats[], role: TimeName['role']): readonly Timed[] {
  const candidates = columns.flatMap((column) => {
    const named = column.hasOnlyTimes ? parseTimeFieldName(column.name) : undefined;
    return named?.role === role ? [Object.assign(column, { named })] : [];
  });
  const rankOf = ({ name, named }: Timed): number => named.rank + (isWeakTimeName(name) ? 100 : 0);
  return candidates.sort((a, b) => rankOf(a) - rankOf(b));
}

/** Chooses the fields for the call and return times, or for one time and a duration. */
function planTimes(planner: Planner): void {
  const { columns } = planner;
  const [calls, returns] = [timesFor(columns, 'call'), timesFor(columns, 'return')];
  const isPair = (a: Timed, b: Timed): boolean => a.named.rest === b.named.rest;
  const call = calls.find((column) => returns.some((other) => isPair(column, other))) ?? calls[0];
  const end = returns.find((column) => call !== undefined && isPair(call, column)) ?? returns[0];
  if (!planner.isSpecified('call') && call !== undefined) planner.assign('call', [call.name]);
  if (!planner.isSpecified('return') && end !== undefined) planner.assign('return', [end.name]);
  const hasBoth = planner.fields.has('call') && planner.fields.has('return');
  if (hasBoth || planner.isSpecified('duration')) return;
  planner.assign('duration', timesFor(columns, 'duration').slice(0, 1).map(nameOf));
  if (planner.fields.has('call') || planner.fields.has('return')) return;
  // A single timestamp may be the time of either the call or the response.
  planner.assign('time', timesFor(columns, 'time').slice(0, 1).map(nameOf));
}

/** Whether the call time of an operation can be determined. */
function isTimed({ fields }: Planner): boolean {
  const has = (role: FieldRole): boolean => (fields.get(role) ?? []).length > 0;
  return has('call') || (has('duration') && (has('return') || has('time')));
}

/** Finds the field that holds operation names, whatever it is called. Returns whether one does. */
function planOperation(planner: Planner): boolean {
  const named = planner.named('f').filter(({ hasOnlyStrings }) => hasOnlyStrings);
  const opField =
    named.find(({ hasOperationNames }) => hasOperationNames) ??
    planner.columns.find(({ hasOperationNames }) => hasOperationNames) ??
    named[0];
  if (opField !== undefined) planner.assign('f', [opField.name]);
  return opField !== undefined;
}

/** Chooses the fields that hold an operation's input, output and outcome. */
function planValues(planner: Planner, records: readonly Fields[]): void {
  const outcomeColumns = planner
    .named('output')
    .filter((column) => holdsOnlyOutcomes(planner, column, records));
  if (!planner.isSpecified('outcome')) {
    planner.assign('outcome', [...planner.named('outcome'), ...outcomeColumns].map(nameOf));
  }
  const isInOutput = ({ name }: FieldStats): boolean =>
    hasCommonName(name.split('.')[0]!, 'output');
  const outputs = [...planner.named('output'), ...planner.named('input').filter(isInOutput)];
  // If the results of reads were specified, the usual field may still hold the result of a cas.
  const role = planner.isSpecified('output') ? 'swapped' : 'output';
  if (!planner.isSpecified(role)) planner.assign(role, outputs.map(nameOf));
  if (!planner.isSpecified('input')) planner.assign('input', planner.named('input').map(nameOf));
}

/**
 * Whether a field like `"result":"ok"` holds the outcome rather than the output. That is so if all
 * its values are outcome words and reads have their value in another field.
 */
function holdsOnlyOutcomes(
  planner: Planner,
  column: FieldStats,
  records: readonly Fields[],
): boolean {
  if (!column.hasOutcomes) return isOutcomeField(planner, column, records);
  const [f = ''] = planner.fields.get('f') ?? [];
  const values = planner.named('input').map(nameOf);
  const isValue = (value: unknown): boolean => value !== undefined && typeof value !== 'object';
  const others = planner.columns.filter(
    ({ name }) => name !== column.name && !isMetadataField(name) && !values.includes(name),
  );
  const names = [...values, ...others.map(nameOf)];
  return records.some((record) => {
    const isRead = isGet(record[f]);
    return isRead && isValue(record[column.name]) && names.some((name) => isValue(record[name]));
  });
}

/**
 * Whether a field holds outcomes in unfamiliar words: it has few distinct values, and the results
 * of reads are in another field. Mistaking it for the output would make every read look wrong.
 */
function isOutcomeField(planner: Planner, column: FieldStats, records: readonly Fields[]): boolean {
  const [f = ''] = planner.fields.get('f') ?? [];
  const value = planner.fields.get('input')?.[0] ?? planner.named('input')[0]?.name;
  const isEnumLike =
    column.hasOnlyStrings && column.hasFewValues && column.count === records.length;
  if (value === undefined || !isEnumLike) return false;
  const isRead = (record: Fields): boolean => isGet(record[f]);
  const writes = records.filter((record) => !isRead(record));
  const sharesValues = (writeField: string, readField: string): boolean => {
    const written = new Set(writes.map((record) => record[writeField] ?? ''));
    written.delete('');
    return records.some((record) => isRead(record) && written.has(record[readField] ?? ''));
  };
  const { name } = column;
  return sharesValues(name, name) && sharesValues(value, value) && !sharesValues(value, name);
}
