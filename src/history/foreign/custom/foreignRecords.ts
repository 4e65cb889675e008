/**
 * Reads records with non-native field names: `{"client":0,"op":"write","start":1,"end":2}`.
 *
 * Records are buffered, because field roles are inferred from all of them (`fieldPlan.ts`). Each is
 * then renamed, and the history lists how fields were mapped and which were ignored.
 */

import { damagedLine, HistoryError } from '../../errors';
import { fieldPlanOf, type FieldPlan } from './fieldPlan';
import { flattenRecords, namesOperation } from './flattenRecords';
import { RecordRenamer } from './renaming';
import type { SpecifiedFields } from './specifiedFields';
import { findWrongTime, missingPlan, requirePairs, unknownFieldProblem } from './fieldErrors';
import { formatValue, type Fields } from '../../values';
import { takesNoInput } from '../../normalize/operationNames';

export interface NativeRecord {
  readonly fields: Fields;
  readonly line: number;
  /** Whether the record is only an annotation, not an operation or event. */
  readonly isNote: boolean;
}

export class ForeignRecords {
  private records: Fields[] = [];
  private readonly lines: number[] = [];
  /** Maps each renamed field to its native name. */
  readonly names = new Map<string, string>();
  /** Whether the records are events without times. */
  isInLineOrder = false;
  /** Whether the user named a result field that no read has. */
  isResultOfWrites = false;
  private readonly unreadNames = new Set<string>();
  private readonly readNames = new Set<string>();
  /** Name of each pending operation, by id or client, since a response may not repeat it. */
  private readonly openOperations = new Map<unknown, string>();

  /** With `isSample`, a specified field may be absent from the records. */
  constructor(
    private readonly specified: SpecifiedFields = {},
    private readonly isSample = false,
  ) {}

  get count(): number {
    return this.lines.length;
  }

  add(fields: Fields, line: number): void {
    this.records.push(fields);
    this.lines.push(line);
  }

  /** The fields that were ignored. */
  get unread(): readonly string[] {
    return [...this.unreadNames].filter((name) => !this.readNames.has(name));
  }

  /**
   * Passes each record to `use`, with native field names.
   *
   * @throws HistoryError if the fields cannot be inferred, or a record is invalid.
   */
  read(file: string, use: (record: NativeRecord) => void): void {
    const flat = flattenRecords(this.records, this.specified);
    const problem = this.isSample ? undefined : unknownFieldProblem(flat, this.specified);
    if (problem !== undefined) throw new HistoryError('unreadFields', `${file}: ${problem}`);
    const plan = fieldPlanOf(flat, this.specified);
    const wrongTime = findWrongTime(flat, plan);
    if (wrongTime !== undefined) {
      const { index, reason } = wrongTime;
      throw damagedLine({ file, line: this.lines[index]! }, formatValue(flat[index]), reason);
    }
    if (plan === undefined) throw missingPlan(flat, this.specified, { file, line: this.lines[0]! });
    requirePairs(flat, plan, file);
    const hasOutput = readsUseOutputField(flat, plan);
    this.isResultOfWrites = typeof this.specified.output === 'string' && !hasOutput;
    this.isInLineOrder = plan.isEventBased && plan.fields.get('time')?.length === 0;
    // For a large file, free each record once it is converted, or memory use would double.
    this.records = [];
    const remaining = flat as (Fields | undefined)[];
    for (const [at, line] of this.lines.entries()) {
      const fields = remaining[at]!;
      remaining[at] = undefined;
      try {
        use({ ...this.renamed(fields, plan, hasOutput), line });
      } catch (error) {
        if (error instanceof HistoryError) throw error;
        throw damagedLine({ file, line }, formatValue(fields), (error as Error).message);
      }
    }
  }

  private renamed(record: Fields, plan: FieldPlan, hasOutput: boolean): Omit<NativeRecord, 'line'> {
    const renaming = new RecordRenamer(record, plan, this.names, hasOutput, this.openOperations);
    const fields = renaming.fields();
    for (const name of renaming.usedFields) this.readNames.add(name);
    const others = renaming.others();
    for (const name in others) this.unreadNames.add(name);
    const { f, type } = fields;
    const caller = fields['id'] ?? fields['process'];
    if (type === 'invoke' && typeof f === 'string') this.openOperations.set(caller, f);
    if (type !== 'invoke') this.openOperations.delete(caller);
    if (!isNote(fields, plan)) return { fields, isNote: false };
    assertNote(fields, others, plan);
    return { fields, isNote: true };
  }
}

/** Whether reads have their result in a dedicated output field. */
function readsUseOutputField(records: readonly Fields[], plan: FieldPlan): boolean {
  const [f = ''] = plan.fields.get('f') ?? [];
  const outputFields = plan.fields.get('output') ?? [];
  return records.some((record) => {
    return takesNoInput(record[f]) && outputFields.some((name) => (record[name] ?? null) !== null);
  });
}

/** Whether a record is an annotation, such as a test phase marker, rather than an operation. */
function isNote({ f, id, process, call }: Fields, { isEventBased }: FieldPlan): boolean {
  const hasClient = id !== undefined || process !== undefined;
  return isEventBased ? !hasClient : f === undefined || (call === undefined && !hasClient);
}

/** Throws if a supposed annotation is really an operation: dropping it could flip the verdict. */
function assertNote(fields: Fields, others: Fields, plan: FieldPlan): void {
  const { f, key, input, output, return: end } = fields;
  if ((key ?? input ?? output) === undefined) return;
  const [usual] = plan.fields.get('f') ?? [];
  const field = Object.keys(others).find((name) => namesOperation(others[name]));
  if (f === undefined && usual !== undefined && field !== undefined)
    throw new Error(`the operation name is in field "${field}", but other records use "${usual}"`);
  if (end !== undefined && (f ?? key ?? output) !== undefined)
    throw new Error(f === undefined ? 'has no operation name' : 'has no call time');
}
