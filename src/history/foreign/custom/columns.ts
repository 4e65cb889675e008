/** Statistics on each field of a file's records, used to infer what the field means. */

import { eventTypeOf } from '../../normalize/fieldNames';
import { isOperationName } from '../../normalize/operationNames';
import type { Fields } from '../../values';
import { timeOf } from './durations';

const FEW_VALUES_MAX = 20;

export class FieldStats {
  /** Number of records in which the field has a value. */
  count = 0;
  private stringCount = 0;
  private timeCount = 0;
  private kinds = 0;
  private opNameCount = 0;
  private booleanCount = 0;
  private readonly kindsSeen = new Set<string>();
  private readonly variants = new Set<string>();

  constructor(readonly name: string) {}

  add(value: unknown): void {
    this.count++;
    if (typeof value === 'boolean') this.booleanCount++;
    if (timeOf(value) !== undefined) this.timeCount++;
    if (typeof value !== 'string') return;
    this.stringCount++;
    if (this.variants.size <= FEW_VALUES_MAX) this.variants.add(value);
    const kind = eventTypeOf(value);
    if (kind !== undefined) {
      this.kinds++;
      this.kindsSeen.add(kind);
    }
    if (isOperationName(value)) this.opNameCount++;
  }

  get hasOnlyStrings(): boolean {
    return this.count > 0 && this.stringCount === this.count;
  }

  get hasOnlyBooleans(): boolean {
    return this.count > 0 && this.booleanCount === this.count;
  }

  /** Whether the field repeats a small set of strings. */
  get hasFewValues(): boolean {
    return this.variants.size <= FEW_VALUES_MAX && this.variants.size < Math.max(this.count, 2);
  }

  get hasOnlyTimes(): boolean {
    return this.timeCount === this.count;
  }

  /** Whether at least half the values are known operation names; the rest may be custom ones. */
  get hasOperationNames(): boolean {
    return this.hasOnlyStrings && this.opNameCount * 2 >= this.count;
  }

  /** Whether the field distinguishes invocations from responses. */
  get hasEventKinds(): boolean {
    return this.kinds * 2 > this.count && this.kindsSeen.has('invoke') && this.kindsSeen.size > 1;
  }

  /** Whether the field holds only the outcomes of operations. */
  get hasOutcomes(): boolean {
    const allRecognized = this.count > 0 && this.kinds + this.booleanCount === this.count;
    return allRecognized && !this.kindsSeen.has('invoke');
  }
}

export function fieldStatsOf(records: readonly Fields[]): readonly FieldStats[] {
  const columns = new Map<string, FieldStats>();
  for (const record of records) {
    for (const name in record) {
      const value = record[name];
      let column = columns.get(name);
      if (column === undefined) columns.set(name, (column = new FieldStats(name)));
      if (value !== null && value !== undefined) column.add(value);
    }
  }
  return [...columns.values()];
}
