/**
 * Lists all fields of a file, nested ones included, and proposes roles for them. A proposal is only
 * a value for `--fields`; `verifiedReading.ts` tests it by reading the file.
 *
 * Invariant: a field with a usual name never loses its role, however well another one would fit.
 */

import {
  casFieldNames,
  hasCommonName,
  isMetadataField,
  type FieldRole,
} from '../../normalize/fieldNames';
import { looksMissing } from '../../normalize/missingValues';
import { isCas, isRead, isWrite, takesNoInput } from '../../normalize/operationNames';
import { isError } from '../../normalize/storeErrors';
import { isFields, valueText, type Fields } from '../../values';
import { fieldStatsOf, type FieldStats } from './columns';
import { fieldPlanOf, type FieldPlan } from './fieldPlan';
import { flattenRecords, pathsIn } from './flattenRecords';
import { isAnnotation, isNamespace, suggests } from './nameHints';
import type { SpecifiedFields } from './specifiedFields';

/** The most proposals of one kind. Each costs a pass over a sample of the file. */
const PROPOSALS_MAX = 8;
const SAMPLE_RECORDS = 1000;
const LOAD_RECORDS_MAX = 20_000;
const FIELDS_MAX = 200;
const CAS_FIELDS_MAX = 4;
const DATA_ROLE = /^(?:input|output|swapped|id)$/;
const KEYED_SHARE_MIN = 0.9;
const NO_RESPONSE_TEXT = /timeout|timed out|deadline|unavailable|connection/i;

export const isScalar = (value: unknown): boolean =>
  /^(?:string|number|bigint)$/.test(typeof value);
export const isWithin = (name: string, parent?: string | null): boolean =>
  `${name}.`.startsWith(`${parent}.`);
const isEmpty = (value: unknown): boolean => !value || looksMissing(value);

/** The distinct scalars in a field, as strings, so that 1 matches "1". */
export function scalarsIn(rows: readonly Fields[], name: string): ReadonlySet<string> {
  const values = rows.flatMap((row) => Object.values(pathsIn({ value: row[name] })));
  return new Set(values.filter(isScalar).map(String));
}

/** The first records, and each later one with a new field or flag, such as a rare timeout. */
function sampleOf(records: readonly Fields[], size: number): readonly Fields[] {
  const seen = new Set<string>();
  return records.filter((record, at) => {
    const [before, paths] = [seen.size, pathsIn(record)];
    for (const name in paths) seen.add(paths[name] ? name : `!${name}`);
    return at < size || (seen.size > before && before < FIELDS_MAX);
  });
}

export class Assignments {
  /** How many records to read for comparing assignments. */
  readonly sampleSize: number;
  private readonly plan: FieldPlan | undefined;
  private readonly rows: readonly Fields[];
  /** The fields that do not already say which operation ran, when, or for which client. */
  private readonly free: readonly FieldStats[];
  /** The free fields that may hold data. */
  readonly names: readonly string[];
  readonly calls: Fields[] = [];
  readonly writes: Fields[] = [];
  readonly reads: Fields[] = [];
  private readonly compares: Fields[] = [];

  /** `hasKeys` says whether the current reading gives every operation a key. */
  constructor(
    records: readonly Fields[],
    specified: SpecifiedFields,
    private readonly hasKeys: boolean,
  ) {
    // A run may begin by loading its data, so the sample counts from the first read.
    const firstRead = records.findIndex((one) => Object.values(pathsIn(one)).some(takesNoInput));
    this.sampleSize = Math.min(firstRead, LOAD_RECORDS_MAX) + SAMPLE_RECORDS;
    const flat = flattenRecords(sampleOf(records, this.sampleSize), specified);
    this.plan = fieldPlanOf(flat, specified);
    const [f, type] = [this.fieldOf('f')!, this.fieldOf('type')];
    this.rows = flat.filter((record) => (type ?? f) in record).map((record) => pathsIn(record));
    const planned = [...(this.plan?.fields ?? [])].filter(([role]) => !DATA_ROLE.test(role));
    const taken = planned.flatMap(([role, all]) => (role === 'process' ? all.slice(0, 1) : all));
    const columns = fieldStatsOf(this.rows).slice(0, FIELDS_MAX);
    // An object with one member says the same as that member.
    const isWrapper = (name: string): boolean =>
      columns.filter((one) => one.name.replace(/[^.]*$/, '') === `${name}.`).length === 1 &&
      !this.rows.some((row) => isScalar(row[name]) || Array.isArray(row[name]));
    this.free = columns.filter(({ name }) => !taken.includes(name) && !isWrapper(name));
    this.names = this.free.map(({ name }) => name).filter((name) => !isAnnotation(name));
    // A response may not repeat the name of its operation.
    const open = new Map<unknown, unknown>();
    for (const row of this.rows) {
      const caller = row[this.fieldOf('id') ?? this.fieldOf('process')!];
      const isCall = type === undefined || row[type] === this.rows[0]![type];
      const name = row[f] ?? open.get(caller);
      open.set(caller, name);
      if (isCall) this.calls.push(row);
      if (isCall && isWrite(name)) this.writes.push(row);
      if (isRead(name) && (type === undefined || !isCall)) this.reads.push(row);
      if (isCas(name)) this.compares.push(row);
    }
  }

  /** The field that has a role in the current reading. */
  fieldOf(role: FieldRole): string | undefined {
    return this.plan?.fields.get(role)?.[0];
  }

  /** Whether reads lack the field for results, but have data in a field of their own. */
  get lacksResults(): boolean {
    const roles = ['input', 'output', 'found'] as const;
    const names = roles.flatMap((role) => this.plan?.fields.get(role) ?? []);
    const isData = ({ name, count }: FieldStats): boolean =>
      !isMetadataField(name) &&
      !isAnnotation(name) &&
      count === this.reads.filter((row) => isScalar(row[name])).length;
    const hasResults = this.reads.some((row) => names.some((name) => name in row));
    return !hasResults && this.free.some((column) => column.count > 0 && isData(column));
  }

  /** The innermost field with a usual name for a value, within the field that has the role. */
  private usualField(role: 'input' | 'output', rows: readonly Fields[]): string | undefined {
    const parents = this.plan?.fields.get(role) ?? [];
    const parent = parents.find((name) => rows.some((row) => name in row));
    const isUsual = (name: string): boolean =>
      isWithin(name, parent) &&
      hasCommonName(name, 'input', role) &&
      rows.some((row) => row[name] !== undefined);
    return this.names.findLast(isUsual) ?? parent;
  }

  /** The field that has the results by its name, even if all of them are wrong or empty. */
  get resultField(): string | undefined {
    const output = this.usualField('output', this.reads);
    // Without a field of its own, a result is in the field for values. There it may be a filler.
    const name = output ?? this.usualField('input', this.reads);
    const results = this.reads.map((row) => row[name!]);
    if (output === undefined) return results.some((one) => isScalar(one) && one) ? name : undefined;
    const texts = new Set(results.map(valueText));
    const isAcknowledgement = (row: Fields): boolean =>
      !isEmpty(row[output]) && texts.has(valueText(row[output]));
    const isStatus =
      texts.size === 1 && this.rows.filter(isAcknowledgement).length > results.length;
    return isStatus ? undefined : output;
  }

  /** Whether objects are read back whole. Comparing only one member would hide a torn value. */
  private get storesDocuments(): boolean {
    const input = this.fieldOf('input')!;
    const membersOf = (value: unknown): readonly string[] =>
      isFields(value) ? Object.keys(value).sort() : [];
    const members = membersOf(this.writes[0]?.[input]);
    const isSame = (row: Fields): boolean =>
      membersOf(row[this.fieldOf('output') ?? input]).join() === members.join();
    const hasKey = this.fieldOf('output') && this.keys({}).some(({ key }) => isWithin(key!, input));
    return members.length > 1 && !hasKey && this.reads.some(isSame);
  }

  /** Pairs of fields in which reads return what writes have sent. */
  values(): readonly SpecifiedFields[] {
    if (this.storesDocuments) return [];
    const [input, output] = [this.fieldOf('input'), this.fieldOf('output')];
    const names = this.names.filter((name) => name === output || !isMetadataField(name));
    const within = (parent: string | undefined): readonly string[] =>
      names.filter((name) => parent === undefined || isWithin(name, parent));
    const valued = this.writes.filter((row) => (row[input!] ?? '') !== '');
    const sent = new Map(
      within(this.usualField('input', valued)).map((name) => [name, scalarsIn(this.writes, name)]),
    );
    const returned = within(this.resultField).map(
      (name) => [name, [...scalarsIn(this.reads, name)]] as const,
    );
    // A field of every call, such as a term, is only a label if writes have a field of their own.
    const own = [...sent.keys()].filter(
      (name) => sent.get(name)!.size > 1 && !this.calls.every((row) => row[name]),
    );
    const pairs = [...sent].flatMap(([from, all]) => {
      const parts = own.filter((name) => isWithin(name, from)).map((name) => sent.get(name)!);
      const isOwn = own.length === 0 || parts.length > 0;
      const values = parts.length > 0 ? new Set(parts.flatMap((part) => [...part])) : all;
      return (isOwn || from === input ? returned : []).map(([to, results]) => {
        const differs = (row: Fields): unknown =>
          isScalar(row[to]) && row[to] && row[to] !== row[from];
        const isLabel = !isWithin(to, output) && this.writes.some(differs);
        return { from, to, shared: isLabel ? 0 : results.filter((one) => values.has(one)).length };
      });
    });
    const best = pairs.filter(({ shared }) => shared > 0).sort((a, b) => b.shared - a.shared);
    return best.slice(0, PROPOSALS_MAX).flatMap(({ from, to }) => {
      const pair = { ...(from !== input && { input: from }) };
      return [pair, { ...pair, output: to }];
    });
  }

  /** Fields that nearly all calls have. Beside a known key, such a field may be its namespace. */
  keys({ input = this.fieldOf('input') }: SpecifiedFields): readonly SpecifiedFields[] {
    const spare = this.names.filter((name) => !isWithin(name, this.fieldOf('output')));
    const isKey = (name: string): boolean => {
      const keys = this.calls.map((row) => row[name]).filter((key) => isScalar(key) && key !== '');
      const { size } = new Set(keys);
      const repeats = size < keys.length || (size === 2 && typeof keys[0] === 'string');
      return size > 1 && repeats && keys.length >= KEYED_SHARE_MIN * this.calls.length;
    };
    const names = spare.filter((name) => name !== input && isKey(name));
    const known = this.fieldOf('key');
    if (known) return names.filter(isNamespace).map((name) => ({ key: `${name}+${known}` }));
    if (this.hasKeys) return [];
    // Reads and writes may have their keys in different fields.
    const writes = new Set(this.writes);
    const onlyIn = (side: boolean): readonly string[] =>
      spare.filter((name) =>
        this.calls.every((row) => isScalar(row[name]) === (writes.has(row) === side)),
      );
    const split = onlyIn(true)
      .filter((name) => name !== input && this.reads.length > 0)
      .flatMap((a) => onlyIn(false).map((b) => `${a}+${b}`));
    return [...names, ...split].slice(0, PROPOSALS_MAX).map((key) => ({ key }));
  }

  /** Ordered pairs of fields that could be the expected and the new value of a cas. */
  comparisons(chosen: SpecifiedFields): readonly SpecifiedFields[] {
    const { input = this.fieldOf('input') } = chosen;
    const isShared = (name: string): boolean =>
      [...this.writes, ...this.reads].some((row) => row[name]);
    const names = this.free
      .map(({ name }) => name)
      .filter((name) => this.compares.some((row) => isScalar(row[name])) && !isMetadataField(name))
      .filter((name) => isWithin(name, input) || !isShared(name))
      .slice(0, CAS_FIELDS_MAX);
    const sources = names.filter((name) => suggests(name, 'from') || !suggests(name, 'to'));
    const targets = names.filter((name) => !suggests(name, 'from'));
    const pairs = sources.flatMap((from) => targets.map((to) => ({ from, to })));
    // The right pair explains little until the comparisons that failed are known.
    return [{}, ...this.flags('swapped', chosen)].flatMap((flag) =>
      pairs.map((pair) => ({ ...flag, ...pair })),
    );
  }

  /** Fields that could say that a key was missing, a cas did not match, or a request failed. */
  flags(role: FieldRole, chosen: SpecifiedFields): readonly SpecifiedFields[] {
    const result = chosen.output ?? this.fieldOf('output') ?? chosen.input ?? this.fieldOf('input');
    const answered = this.reads.filter(
      (row) => isScalar(row[result!]) && Number(row[result!]) !== 0,
    );
    const rows = role === 'found' ? this.reads : role === 'swapped' ? this.compares : this.rows;
    const casNames = casFieldNames(this.compares[0] ?? {}) ?? [];
    const used = [this.fieldOf('input'), result, ...casNames];
    const casResults = [this.fieldOf('output')!, this.fieldOf('outcome')!];
    const hasCasResults = this.compares.some((row) => casResults.some((one) => row[one] === false));
    const flags = this.free.filter(({ name, hasOnlyBooleans, hasOutcomes }) => {
      if (used.includes(name) || isMetadataField(name) || isAnnotation(name)) return false;
      const isSet = (row: Fields): boolean =>
        role === 'error' ? isError(row[name]) : row[name] === false;
      if (role === 'swapped') return hasOnlyBooleans && rows.some(isSet) && !hasCasResults;
      const saysTimeout = (row: Fields): boolean => NO_RESPONSE_TEXT.test(valueText(row[name]));
      const isNamed = suggests(name, role) || (role === 'error' && rows.some(saysTimeout));
      if (!isNamed || (role !== 'error' && this.fieldOf(role) !== undefined)) return false;
      if (role === 'outcome' && hasOutcomes && !hasOnlyBooleans) return true;
      // A request that failed has no result, and failures do not hit all writes.
      const isArgument = this.writes.length > 1 && this.writes.every(isSet);
      return rows.some(isSet) && !answered.some(isSet) && !isArgument;
    });
    return flags.slice(0, PROPOSALS_MAX).map(({ name }) => ({ [role]: name }));
  }
}
