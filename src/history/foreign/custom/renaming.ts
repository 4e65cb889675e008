/** Converts one third-party record to native field names, as inferred in `fieldPlan.ts`. */

import { withoutColon } from '../jepsen/jepsenJson';
import { callIntervalOf, type CallInterval } from './durations';
import {
  casFieldNames,
  eventTypeOf,
  normalizeFieldName,
  type FieldRole,
} from '../../normalize/fieldNames';
import type { FieldPlan } from './fieldPlan';
import { isKeyMissing, outcomeOf } from '../../jsonl/operationLines';
import { flagSaysMissing } from '../../normalize/missingValues';
import { isCas, takesNoInput } from '../../normalize/operationNames';
import { isError } from '../../normalize/storeErrors';
import { formatValue, type Fields } from '../../values';

/** Matches field names that always hold the input. */
const ARGUMENT_FIELD_NAME = /^(?:args|arguments|params|parameters)$/;

const CAS_FLAG_NAME = /(?:swapped|exchanged|matched)$/i;

export class RecordRenamer {
  readonly usedFields = new Set<string>();

  /** Records each rename in `names`. Set `hasOutputField` if reads have a result field. */
  constructor(
    private readonly record: Fields,
    private readonly plan: FieldPlan,
    private readonly names: Map<string, string>,
    private readonly hasOutputField: boolean,
    /** Name of each pending operation, by id or client, since a response may not repeat it. */
    private readonly openOperations: ReadonlyMap<unknown, string>,
  ) {}

  /** Returns the record as a complete operation or an event. */
  fields(): Fields {
    const common = {
      id: this.take('id'),
      process: this.take('process'),
      f: withoutColon(this.take('f')),
      key: this.take('key'),
      error: this.take('error'),
      member: this.take('member'),
      rev: this.take('rev'),
      mod: this.take('mod'),
    };
    const native = this.plan.isEventBased ? this.event(common) : this.completeOperation(common);
    const result = unwrapResult(native, this.plan.isEventBased ? 'value' : 'output');
    const defined: Record<string, unknown> = {};
    for (const name in result) if (result[name] !== undefined) defined[name] = result[name];
    return defined;
  }

  /** Returns the non-empty fields that were not read. */
  others(): Record<string, unknown> {
    const others: Record<string, unknown> = {};
    for (const name in this.record) {
      const value = this.record[name];
      if (value !== null && value !== undefined && !this.usedFields.has(name)) others[name] = value;
    }
    return others;
  }

  private completeOperation(common: Fields): Fields {
    const { f } = common;
    const times = this.times();
    const outcome = this.outcome(f);
    const { input, output } = this.values(f);
    return Object.assign(common, times, { input, output, outcome });
  }

  private event(common: Fields): Fields {
    const word = withoutColon(this.take('type'));
    const type = eventTypeOf(word) ?? this.plan.eventTypes.get(word);
    if (type === undefined && common['f'] !== undefined && common['process'] !== undefined) {
      const field = this.plan.fields.get('type')![0]!;
      throw new Error(
        `"${field}" is ${formatValue(word)}, which is neither a call (invoke) nor a completion ` +
          '(ok, fail, or info if the outcome is unknown)',
      );
    }
    const f = common['f'] ?? this.openOperations.get(common['id'] ?? common['process']);
    const outcome = type === 'ok' ? this.outcome(f) : undefined;
    const { input, output } = this.values(f);
    const result = { f, outcome, error: common['error'], return: 0 };
    const isMissing = type === 'ok' && isKeyMissing(result);
    const error = isMissing || !isError(result.error) ? undefined : result.error;
    return {
      ...common,
      f: common['id'] === undefined && type !== undefined ? f : common['f'],
      error: error === undefined || typeof error === 'string' ? error : formatValue(error),
      type: type === 'ok' && !isMissing ? (outcomeOf(result) ?? type) : type,
      value: isMissing ? null : type === 'invoke' || output === undefined ? input : output,
      time: this.take('time'),
      index: this.record['index'],
      'final?': this.record['final?'],
    };
  }

  /** Returns the first non-empty field value for `role` (e.g. key), and marks the field used. */
  private take(role: FieldRole, native: string = role): unknown {
    const name = this.fieldOf(role);
    if (name === undefined) return undefined;
    this.usedFields.add(name);
    if (this.names.get(name) !== native && normalizeFieldName(name) !== native)
      this.names.set(name, native);
    return this.record[name];
  }

  private fieldOf(role: FieldRole): string | undefined {
    const names = this.plan.fields.get(role);
    const failure =
      role === 'error' ? names?.find((name) => isError(this.record[name])) : undefined;
    return failure ?? names?.find((name) => (this.record[name] ?? null) !== null);
  }

  /** Returns the most cautious of several outcome fields, e.g. `swapped: false` over `ok`. */
  private outcome(f: unknown): unknown {
    const fields = this.plan.fields.get('outcome') ?? [];
    // A Go struct has the flag of a cas, as false, in every other operation too.
    const mayBeCas = typeof f !== 'string' || isCas(f);
    const names = fields.filter((name) => {
      return (this.record[name] ?? null) !== null && (mayBeCas || !CAS_FLAG_NAME.test(name));
    });
    const isNotOk = (name: string): boolean =>
      /^(?:info|fail)$/.test(`${eventTypeOf(this.record[name])}`);
    const chosen =
      names.find(isNotOk) ?? names.find((name) => this.record[name] === false) ?? names[0];
    for (const name of names) {
      this.usedFields.add(name);
      if (normalizeFieldName(name) !== 'outcome') this.names.set(name, 'outcome');
    }
    const outcome = chosen === undefined ? undefined : this.record[chosen];
    // In a table, an HTTP status is text.
    return typeof outcome === 'string' && /^\d{3}$/.test(outcome) ? Number(outcome) : outcome;
  }

  private values(f: unknown): { readonly input: unknown; readonly output: unknown } {
    const input =
      this.casValues(f) ?? this.take('input', this.plan.isEventBased ? 'value' : 'input');
    const role = isCas(f) && this.fieldOf('swapped') !== undefined ? 'swapped' : 'output';
    const output = this.take(role, this.plan.isEventBased ? 'value' : 'output');
    const flag = takesNoInput(f) ? this.fieldOf('found') : undefined;
    if (flag !== undefined && flagSaysMissing(flag, this.take('found'))) {
      return { input: this.hasOutputField ? input : undefined, output: null };
    }
    if (output !== undefined || !takesNoInput(f)) return { input, output };
    const outputFields = this.plan.fields.get('output') ?? [];
    const hasEmptyOutput = outputFields.some((name) => Object.hasOwn(this.record, name));
    if (input === undefined && hasEmptyOutput) return { input, output: null };
    // A field like `args` holds the input. In event records, the event type decides instead.
    const isList =
      !this.plan.isEventBased &&
      ARGUMENT_FIELD_NAME.test(normalizeFieldName(this.fieldOf('input') ?? ''));
    const isInput = this.hasOutputField || isList;
    // If reads have no separate output field, the single value of a read is its output.
    return isInput ? { input, output: null } : { input: undefined, output: input };
  }

  /** Returns the two values of a cas if they are in separate fields. */
  private casValues(f: unknown): unknown {
    if (!isCas(f)) return undefined;
    if (this.fieldOf('from') ?? this.fieldOf('to'))
      return [this.take('from') ?? null, this.take('to') ?? this.take('input') ?? null];
    const field = this.fieldOf('input');
    if (field !== undefined && typeof this.record[field] === 'object') return undefined;
    const result = field === undefined ? {} : { value: this.record[field] };
    const source: Fields = { ...result, ...this.record };
    const names = casFieldNames(source);
    if (names === undefined) return undefined;
    for (const name of names) this.usedFields.add(Object.hasOwn(this.record, name) ? name : field!);
    return names.map((name) => source[name]);
  }

  private times(): CallInterval {
    const span = { call: this.take('call'), return: this.take('return') };
    if (span.call !== undefined && span.return !== undefined) return span;
    const length = Number(this.take('duration', 'duration') ?? NaN);
    const duration = Number.isNaN(length) ? undefined : length * this.plan.durationFactor;
    return callIntervalOf(span, this.take('time'), duration);
  }
}

/** Unwraps a Rust `Result`, which is serialized as `{ Ok: value }` or `{ Err: error }`. */
function unwrapResult(fields: Record<string, unknown>, name: string): Fields {
  const result = fields[name];
  if (typeof result !== 'object' || result === null || Object.keys(result).length !== 1)
    return fields;
  const { Ok: ok, Err: error } = result as Fields;
  if (error !== undefined) return { ...fields, [name]: undefined, error: fields['error'] ?? error };
  return ok === undefined ? fields : { ...fields, [name]: ok };
}
