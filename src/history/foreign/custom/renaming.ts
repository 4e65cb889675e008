/** One record under our names, as the plan of its file says. */

import { withoutColon } from '../jepsen/jepsenJson';
import { spanOf } from './durations';
import type { Span } from './durations';
import { compareNames, kindNamed, lettersOf } from '../../normalize/fieldNames';
import type { Fields, Role } from '../../normalize/fieldNames';
import type { FieldPlan } from './fieldPlan';
import { outcomeOf } from '../../jsonl/operationLines';
import { usualName } from '../../normalize/operationNames';
import { shownValue } from '../../values';

/** Operations that ask for nothing: their one value is the answer. */
const asking: ReadonlySet<string> = new Set([
  'read',
  'get',
  'range',
  'dequeue',
  'pop',
  'peek',
  'scan',
  'list',
  'poll',
]);
/** Fields that hold what was asked, whatever else there is. */
const ofArguments = /^(?:args|arguments|params|parameters)$/;

export function isAsking(f: unknown): boolean {
  return typeof f === 'string' && asking.has(usualName(f));
}

export class Renaming {
  private readonly used = new Set<string>();

  /** `names` gets the fields that were read as ours; `hasAnswers`: reads have a field for those. */
  constructor(
    private readonly record: Fields,
    private readonly plan: FieldPlan,
    private readonly names: Map<string, string>,
    private readonly hasAnswers: boolean,
    /** Operations by the id or the client that asked: answers may not repeat them. */
    private readonly asked: ReadonlyMap<unknown, string>,
  ) {}

  /** A whole operation, or an event. */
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
    const named = this.plan.isOfEvents ? this.event(common) : this.whole(common);
    const settled = withResult(named, this.plan.isOfEvents ? 'value' : 'output');
    const present: Record<string, unknown> = {};
    for (const name in settled) if (settled[name] !== undefined) present[name] = settled[name];
    return present;
  }

  /** Fields that hold something and were not read. */
  others(): Record<string, unknown> {
    const others: Record<string, unknown> = {};
    for (const name in this.record) {
      const value = this.record[name];
      if (value !== null && value !== undefined && !this.used.has(name)) others[name] = value;
    }
    return others;
  }

  get read(): ReadonlySet<string> {
    return this.used;
  }

  private whole(common: Fields): Fields {
    const { f } = common;
    const times = this.times();
    const outcome = this.outcome();
    const { input, output } = this.values(f);
    return Object.assign(common, times, { input, output, outcome });
  }

  private event(common: Fields): Fields {
    const word = withoutColon(this.take('type'));
    const type = kindNamed(word);
    if (type === undefined && common['f'] !== undefined && common['process'] !== undefined) {
      const field = this.plan.fields.get('type')![0]!;
      throw new Error(
        `"${field}" is ${shownValue(word)}, which is no word for a call (invoke), nor for an end ` +
          '(ok, fail, info when it is unknown)',
      );
    }
    const f = common['f'] ?? this.asked.get(common['id'] ?? common['process']);
    const outcome = type === 'ok' ? this.outcome() : undefined;
    const { input, output } = this.values(f);
    return {
      ...common,
      type: outcome === undefined ? type : (outcomeOf({ f, outcome, return: 0 }) ?? type),
      value: type === 'invoke' || output === undefined ? input : output,
      time: this.take('time'),
      index: this.record['index'],
      'final?': this.record['final?'],
    };
  }

  /** The first field of the role that holds something. */
  private take(role: Role, ours: string = role): unknown {
    const name = this.fieldOf(role);
    if (name === undefined) return undefined;
    this.used.add(name);
    if (this.names.get(name) !== ours && lettersOf(name) !== ours) this.names.set(name, ours);
    return this.record[name];
  }

  private fieldOf(role: Role): string | undefined {
    return this.plan.fields.get(role)?.find((name) => (this.record[name] ?? null) !== null);
  }

  /** Of several words for the end the one that says the least: `ok`, but not swapped. */
  private outcome(): unknown {
    const fields = this.plan.fields.get('outcome') ?? [];
    const all = fields.filter((name) => (this.record[name] ?? null) !== null);
    const isUnsure = (name: string): boolean =>
      /^(?:info|fail)$/.test(`${kindNamed(this.record[name])}`);
    const found = all.find(isUnsure) ?? all.find((name) => this.record[name] === false) ?? all[0];
    for (const name of all) {
      this.used.add(name);
      if (lettersOf(name) !== 'outcome') this.names.set(name, 'outcome');
    }
    return found === undefined ? undefined : this.record[found];
  }

  private values(f: unknown): { readonly input: unknown; readonly output: unknown } {
    const input = this.compared(f) ?? this.take('input', this.plan.isOfEvents ? 'value' : 'input');
    const output = this.take('output', this.plan.isOfEvents ? 'value' : 'output');
    if (output !== undefined || !isAsking(f)) return { input, output };
    const answers = this.plan.fields.get('output') ?? [];
    const isNothing = answers.some((name) => Object.hasOwn(this.record, name));
    if (input === undefined && isNothing) return { input, output: null };
    // Of an event the line tells whether its arguments are those of the call.
    const isList =
      !this.plan.isOfEvents && ofArguments.test(lettersOf(this.fieldOf('input') ?? ''));
    const isAsked = this.hasAnswers || isList;
    // What stands beside an answer that is nothing was asked.
    return isAsked ? { input, output: null } : { input: undefined, output: input };
  }

  /** The two values of a compare, where they have fields of their own. */
  private compared(f: unknown): unknown {
    if (typeof f !== 'string' || usualName(f) !== 'cas') return undefined;
    const field = this.fieldOf('input');
    if (field !== undefined && typeof this.record[field] === 'object') return undefined;
    const held = field === undefined ? {} : { value: this.record[field] };
    const source: Fields = { ...held, ...this.record };
    const names = compareNames(source);
    if (names === undefined) return undefined;
    for (const name of names) this.used.add(Object.hasOwn(this.record, name) ? name : field!);
    return names.map((name) => source[name]);
  }

  private times(): Span {
    const span = { call: this.take('call'), return: this.take('return') };
    if (span.call !== undefined && span.return !== undefined) return span;
    const length = Number(this.take('duration', 'duration') ?? NaN);
    const inUnits = Number.isNaN(length) ? undefined : length * this.plan.durationFactor;
    return spanOf(span, this.take('time'), inUnits);
  }
}

/** Rust writes a result as an object with what it holds, or with the error. */
function withResult(fields: Record<string, unknown>, name: string): Fields {
  const held = fields[name];
  if (typeof held !== 'object' || held === null || Object.keys(held).length !== 1) return fields;
  const { Ok: ok, Err: error } = held as Fields;
  if (error !== undefined) return { ...fields, [name]: undefined, error: fields['error'] ?? error };
  return ok === undefined ? fields : { ...fields, [name]: ok };
}
