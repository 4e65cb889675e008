/**
 * The stored form of a record: JSON lines without a date, so that a diff shows only what changed.
 * A line states how some facts differ from a base. docs/reference/results.md describes each line.
 *
 * Invariant: the file has the signature of a crash, but nothing about the request that causes it.
 */
import { keyOf, type StoredFact, type StoredPart } from '../facts';
import type { Seen } from '../../sampleCalls/seen';

export const formats = ['raft-crucible record 1', 'raft-crucible record 2'];
/**
 * - `plain`: the same form without conditions.
 * - `ordinary`: the ordinary request under the same conditions.
 * - `usual`: a success with a complete header, at revision 6.
 * - `none`: no fields.
 * - `more`: the line continues the fields of the same response.
 */
export const namedBases = ['plain', 'ordinary', 'usual', 'none', 'more'] as const;

export type Texts = readonly string[];
/** A list names an earlier fact of the same subject, by its form and its conditions. */
export type Base = (typeof namedBases)[number] | Texts;
/** A field that the base has, and the fact lacks, is null. */
export type Delta = Readonly<Record<string, string | null>>;
/** Stands for the forms that were sent under these conditions, unless a line has named them. */
export interface OtherForms {
  readonly othersOf: Texts;
}
export type FactLine = readonly [subjects: Texts, forms: Texts | OtherForms, Base, Delta];

const usual: Seen = {
  outcome: 'served',
  'header.clusterId': 'set',
  'header.memberId': 'set',
  'header.revision': '6',
  'header.raftTerm': 'set',
};

/** The facts up to a line of the file. Where two parts have a fact, a line means the first. */
export class EarlierFacts {
  readonly record = new Map<string, StoredPart>();
  private facts = new Map<string, StoredFact>();
  /** The facts of the first part that has a subject under some conditions, and their forms. */
  private readonly firsts = new Map<
    string,
    { readonly facts: ReadonlyMap<string, StoredFact>; readonly forms: Set<string> }
  >();

  begin(name: string, part: Omit<StoredPart, 'facts'>): void {
    this.record.set(name, { ...part, facts: (this.facts = new Map()) });
  }

  add(fact: Required<StoredFact>): void {
    const { facts, firsts } = this;
    const key = keyOf({ ...fact, form: '' });
    if (!firsts.has(key)) firsts.set(key, { facts, forms: new Set() });
    if (firsts.get(key)!.facts === facts) firsts.get(key)!.forms.add(fact.form);
    facts.set(keyOf(fact), fact);
  }

  formsOf(subject: string, conditions: Texts): Texts {
    return [...(this.firsts.get(keyOf({ subject, conditions, seen: {} }))?.forms ?? [])];
  }

  baseOf(fact: Required<StoredFact>, base: Base): Seen | undefined {
    if (base === 'usual' || base === 'none') return base === 'usual' ? usual : {};
    if (base === 'more' || base === 'ordinary')
      return this.facts.get(keyOf(base === 'more' ? fact : { ...fact, form: '' }))?.seen;
    const [form = '', ...conditions] = base === 'plain' ? [fact.form] : base;
    const { facts } = this.firsts.get(keyOf({ ...fact, form: '', conditions })) ?? {};
    return facts?.get(keyOf({ ...fact, form, conditions }))?.seen;
  }
}
