/** Reads a stored record of any format. */
import { parsePlan } from '../../../plans/format/planFile';
import type { StoredPart, StoredRecord } from '../facts';
import {
  EarlierFacts,
  formats,
  namedBases,
  type FactLine,
  type OtherForms,
  type Texts,
} from './format';
import type { Seen } from '../../sampleCalls/seen';

interface OtherLine extends Omit<StoredPart, 'facts'> {
  readonly format: string;
  readonly part: string;
  readonly when: Texts;
  readonly end: true;
}

function isTextList(value: unknown): value is Texts {
  return Array.isArray(value) && value.every((one) => typeof one === 'string');
}

function isFactLine(line: readonly unknown[]): line is FactLine {
  const [subjects, forms, base, delta] = line;
  const values = typeof delta === 'object' && delta ? Object.values(delta) : [0];
  const lists = [
    subjects,
    (forms as OtherForms | null)?.othersOf ?? forms,
    values.filter((one) => one !== null),
  ];
  return lists.every(isTextList) && (isTextList(base) || namedBases.some((one) => one === base));
}

/** Adds the facts of a line, and returns whether that is valid. */
function addFacts(line: readonly unknown[], conditions: unknown, earlier: EarlierFacts): boolean {
  if (!isFactLine(line) || !isTextList(conditions) || earlier.record.size === 0) return false;
  const [subjects, forms, base, delta] = line;
  return subjects.every((subject) => {
    const isOfOthers = 'othersOf' in forms;
    const facts = (isOfOthers ? earlier.formsOf(subject, forms.othersOf) : forms)
      .map((form) => ({ subject, form, conditions, seen: {} }))
      .filter((fact) => !isOfOthers || !earlier.baseOf(fact, 'more'));
    const bases = facts.map((fact) => earlier.baseOf(fact, base));
    for (const [i, fact] of facts.entries()) {
      const fields = Object.entries({ ...bases[i], ...delta }).filter(([, text]) => text !== null);
      earlier.add({ ...fact, seen: Object.fromEntries(fields) as Seen });
    }
    return facts.length > 0 && !bases.includes(undefined);
  });
}

/** A line of format 1 has one subject, its conditions, its forms and all of their fields. */
function addOlderFacts(
  [subject, conditions, forms, seen]: readonly unknown[],
  earlier: EarlierFacts,
): boolean {
  return addFacts([[subject], forms, 'none', seen], conditions, earlier);
}

function areSizes(sizes: unknown = {}): boolean {
  const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;
  const isSize = (size: unknown): boolean =>
    isObject(size) && Object.values(size).every((amount) => typeof amount === 'number');
  return isObject(sizes) && Object.values(sizes).every(isSize);
}

function assertPlan(plan: object, index: number): void {
  try {
    parsePlan(JSON.stringify(plan));
  } catch (error) {
    throw new Error(`line ${index + 1} has a damaged plan: ${(error as Error).message}`, {
      cause: error,
    });
  }
}

function parsedLine(text = ''): Partial<OtherLine> {
  try {
    return (JSON.parse(text) as object | null) ?? {};
  } catch {
    return {};
  }
}

/** @throws Error if the text is no whole record. */
export function parseRecord(text: string): StoredRecord {
  const lines = [...text.split(/\r\n?|\n/).entries()].filter(([, line]) => line.trim() !== '');
  const { format = '' } = parsedLine(lines[0]?.[1]);
  if (!formats.includes(format))
    throw new Error(`it does not begin with the format "${formats.at(-1)}", or an earlier one`);
  if (parsedLine(lines.at(-1)![1]).end !== true) throw new Error('its end is missing');
  const lacksDetails = format === formats[0];
  const earlier = new EarlierFacts();
  let conditions: Texts = [];
  const add = (line: readonly unknown[]): boolean =>
    lacksDetails ? addOlderFacts(line, earlier) : addFacts(line, conditions, earlier);
  for (const [index, own] of lines.slice(1, -1)) {
    const line = parsedLine(own);
    const { part, signatures, failure, when, sizes, plan } = line;
    if (typeof part === 'string' && isTextList(signatures) && areSizes(sizes)) {
      if (plan !== undefined) assertPlan(plan, index);
      const optional = { ...(sizes && { sizes }), ...(plan && { plan }) };
      earlier.begin(part, {
        signatures,
        failure,
        ...optional,
        ...(lacksDetails && { lacksDetails }),
      });
      conditions = [];
    } else if (isTextList(when)) conditions = when;
    else if (!Array.isArray(line) || !add(line))
      throw new Error(`line ${index + 1} is neither a part nor a fact`);
  }
  return earlier.record;
}
