/** Writes a record in the newest format. Each fact gets the base from which it differs least. */
import { addTo, inChunks } from '../../../../src/base/helpers/lists';
import type { StoredFact, StoredRecord } from '../facts';
import { EarlierFacts, formats, namedBases, type Base, type FactLine, type Texts } from './format';

type Whole = Required<StoredFact>;

/** A longer list, or a fact with more fields, goes on in further lines. */
const lengthsMax = { subjects: 28, forms: 8, fields: 24 };
/** A named base is easier to read, so only a longer difference than this is worth another. */
const SHORT_LENGTH = 120;

class Writer {
  readonly earlier = new EarlierFacts();
  /** The conditions of the finished blocks, and for each subject their facts that differ much. */
  private readonly settings: Texts[] = [];
  private readonly landmarks = new Map<string, Texts[]>();

  /** Returns the lines of the facts of one part that have the same conditions. */
  blockOf(facts: readonly Whole[]): readonly object[] {
    const { conditions: when } = facts[0]!;
    const bySubject = Map.groupBy(facts, ({ subject }) => subject);
    const lines = joined([...bySubject.values()].flatMap((own) => this.linesOf(own)));
    this.settings.push(when);
    return [...(when.length > 0 ? [{ when }] : []), ...lines];
  }

  private linesOf(facts: readonly Whole[]): readonly FactLine[] {
    const { subject, conditions } = facts[0]!;
    const textOf = (forms: Texts): string => JSON.stringify(forms.toSorted());
    const sent = textOf(facts.map(({ form }) => form));
    const othersOf = this.settings.find(
      (one) => textOf(this.earlier.formsOf(subject, one)) === sent,
    );
    const stated = facts.map((fact) => {
      const named = this.shortest(fact, namedBases);
      const others = named.length > SHORT_LENGTH ? (this.landmarks.get(subject) ?? []) : [];
      const best = this.shortest(fact, [named.base, ...others]);
      this.earlier.add(fact);
      return { form: fact.form, ...best };
    });
    const groups = [
      ...Map.groupBy(stated, ({ form, base, delta }) =>
        JSON.stringify([!form, base, delta]),
      ).values(),
    ];
    const [largest] = groups.filter(({ length }) => length > 1).sort((a, b) => b.length - a.length);
    return groups.flatMap((same): readonly FactLine[] => {
      const { form, base, delta, length } = same[0]!;
      if (length > SHORT_LENGTH) addTo(this.landmarks, subject, [form, ...conditions]);
      const fields = Object.entries(delta);
      if (same.length === 1 && fields.length > lengthsMax.fields)
        return fields.map(([name, value], i) => [
          [subject],
          [form],
          i ? 'more' : base,
          { [name]: value },
        ]);
      if (othersOf && same === largest) return [[[subject], { othersOf }, base, delta]];
      const forms = inChunks(
        same.map((one) => one.form),
        lengthsMax.forms,
      );
      return forms.map((chunk) => [[subject], chunk, base, delta]);
    });
  }

  private shortest(fact: Whole, bases: readonly Base[]) {
    const deltas = bases.flatMap((base) => {
      const from = this.earlier.baseOf(fact, base);
      // Equal rejections share a line only if they have the same base.
      if (from === undefined || (base !== 'none' && from['outcome'] !== fact.seen['outcome']))
        return [];
      const fields = Object.keys({ ...from, ...fact.seen }).filter(
        (one) => from[one] !== fact.seen[one],
      );
      const delta = Object.fromEntries(fields.map((field) => [field, fact.seen[field] ?? null]));
      return {
        base,
        delta,
        length: JSON.stringify([typeof base === 'string' ? '' : base, delta]).length,
      };
    });
    return deltas.sort((a, b) => a.length - b.length)[0]!;
  }
}

/** Subjects share equal lines. A line follows those that it refers to. */
function joined(lines: readonly FactLine[]): readonly FactLine[] {
  const rankOf = ([, forms, base]: FactLine): number =>
    'othersOf' in forms ? 4 : Number(base === 'more') + (forms[0] === '' ? 0 : 2);
  const sorted = lines.toSorted((a, b) => rankOf(a) - rankOf(b));
  return [...Map.groupBy(sorted, ([, ...rest]) => JSON.stringify(rest)).values()].flatMap(
    (same) => {
      const [, ...rest] = same[0]!;
      const subjects = same.flatMap(([own]) => own);
      return inChunks(subjects, lengthsMax.subjects).map((chunk): FactLine => [chunk, ...rest]);
    },
  );
}

export function recordText(record: StoredRecord): string {
  const writer = new Writer();
  const lines = [...record].flatMap(([part, { facts, signatures, sizes, failure, plan }]) => {
    writer.earlier.begin(part, { signatures });
    const whole = [...facts.values()]
      .map(({ subject, form = '', conditions = [], seen }) => ({ subject, form, conditions, seen }))
      .sort(
        (a, b) => a.conditions.length - b.conditions.length || Number(!b.form) - Number(!a.form),
      );
    const blocks = Map.groupBy(whole, ({ conditions }) => conditions.join('|'));
    return [
      { part, signatures, sizes, failure, plan },
      ...[...blocks.values()].flatMap((one) => writer.blockOf(one)),
    ];
  });
  return [{ format: formats.at(-1) }, ...lines, { end: true }]
    .map((line) => `${JSON.stringify(line)}\n`)
    .join('');
}
