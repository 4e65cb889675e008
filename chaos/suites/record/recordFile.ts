/**
 * The stored form of a record: JSON lines without a date, so that a diff shows only what changed.
 *
 * Invariant: the file has the signature of a crash, but nothing about the request that causes it.
 */
import { addTo, groupBy } from '../../../src/base/helpers/lists';
import {
  keyOf,
  VARIES,
  type Recording,
  type Seen,
  type StoredFact,
  type StoredPart,
  type StoredRecord,
} from './facts';

const FORMAT = 'raft-crucible record 1';

type FactLine = readonly [
  subject: string,
  conditions: readonly string[],
  forms: readonly string[],
  seen: Seen,
];

interface PartLine extends Omit<StoredPart, 'facts'> {
  readonly part: string;
}

/** Joins runs of one part, and marks the values in which they differ. */
export function mergedRuns(runs: readonly Recording[]): StoredPart {
  const byKey = new Map<string, StoredFact[]>();
  for (const { facts } of runs) for (const [key, fact] of facts) addTo(byKey, key, fact);
  const kept = [...byKey].filter(([, same]) =>
    same.every(({ seen }) => seen['outcome'] !== 'crash'),
  );
  const facts = kept.map(([key, same]): readonly [string, StoredFact] => {
    const fields = Object.entries(Object.assign({}, ...same.map(({ seen }) => seen)) as Seen);
    const marked = fields.map(
      ([field, value]) =>
        [field, same.every(({ seen }) => seen[field] === value) ? value : VARIES] as const,
    );
    return [key, { ...same[0]!, seen: Object.fromEntries(marked) }];
  });
  return {
    facts: new Map(facts.sort(([a], [b]) => (a < b ? -1 : 1))),
    signatures: [...new Set(runs.flatMap(({ signatures }) => signatures))].sort(),
    failure: runs.find(({ failure }) => failure)?.failure,
  };
}

/** The forms of a call that gave the same result share a line. */
export function recordText(record: StoredRecord): string {
  const lines = [...record].flatMap(([part, { facts, signatures, failure }]) => {
    const alike = groupBy([...facts.values()], ({ subject, conditions, seen }) =>
      JSON.stringify([subject, conditions, seen]),
    );
    const ofFacts = [...alike.values()].map((same): FactLine => {
      const { subject, conditions = [], seen } = same[0]!;
      return [subject, conditions, same.map(({ form = '' }) => form), seen];
    });
    return [{ part, signatures, failure } satisfies PartLine, ...ofFacts];
  });
  return [{ format: FORMAT }, ...lines, { end: true }]
    .map((line) => `${JSON.stringify(line)}\n`)
    .join('');
}

function isTextList(value: unknown): boolean {
  return Array.isArray(value) && value.every((one) => typeof one === 'string');
}

function isFactLine(line: unknown): line is FactLine {
  if (!Array.isArray(line)) return false;
  const [subject, conditions, forms, seen] = line as readonly unknown[];
  return (
    typeof seen === 'object' &&
    seen !== null &&
    [[subject], conditions, forms, Object.values(seen)].every(isTextList)
  );
}

function parsedLine(text = ''): Partial<PartLine & { format: string; end: true }> {
  try {
    return (JSON.parse(text) as object | null) ?? {};
  } catch {
    return {};
  }
}

/** @throws Error if the text is no whole record. */
export function parseRecord(text: string): StoredRecord {
  const lines = [...text.split(/\r\n?|\n/).entries()].filter(([, line]) => line.trim() !== '');
  if (parsedLine(lines[0]?.[1]).format !== FORMAT)
    throw new Error(`it does not begin with the format "${FORMAT}"`);
  if (parsedLine(lines.at(-1)![1]).end !== true) throw new Error('its end is missing');
  const record = new Map<string, StoredPart>();
  let facts: Map<string, StoredFact> | undefined;
  for (const [index, own] of lines.slice(1, -1)) {
    const line = parsedLine(own);
    const { part, signatures, failure } = line;
    if (typeof part === 'string' && isTextList(signatures))
      record.set(part, { facts: (facts = new Map()), signatures: signatures!, failure });
    else if (facts && isFactLine(line)) {
      const [subject, conditions, forms, seen] = line;
      for (const fact of forms.map((form) => ({ subject, conditions, form, seen })))
        facts.set(keyOf(fact), fact);
    } else throw new Error(`line ${index + 1} is neither a part nor a fact`);
  }
  return record;
}
