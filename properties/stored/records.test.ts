import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';

import { factOf } from '../../chaos/suites/record/calls/call';
import { keyOf } from '../../chaos/suites/record/facts';
import { partsOf } from '../../chaos/suites/record/parts';
import { rowsPart } from '../../chaos/suites/record/parts/rows';
import { withPlansOf } from '../../chaos/suites/record/parts/storedPlans';
import { parseRecord } from '../../chaos/suites/record/stored/read';
import { recordText } from '../../chaos/suites/record/stored/write';
import { storedBy } from './testing/versions';
import { allCalls } from '../../chaos/suites/sampleCalls/allCalls';

const text = gunzipSync(readFileSync(storedBy('87882448', 'record.jsonl.gz'))).toString();

/** Reads the facts of format 1 without our reader, and compares them with what that has read. */
function expectWhole(stored: string): void {
  const lines = stored
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as unknown);
  const facts = (lines.filter(Array.isArray) as [string, string[], string[], object][]).flatMap(
    ([subject, conditions, forms, seen]) =>
      forms.map((form) => ({ subject, conditions, form, seen })),
  );
  const partsIn = (own: string) =>
    [...parseRecord(own)].map(([name, { lacksDetails: _, ...part }]) => ({ name, ...part }));
  expect(partsIn(stored).flatMap((part) => [...part.facts.values()])).toEqual(facts);
  expect(partsIn(recordText(parseRecord(stored)))).toEqual(partsIn(stored));
}

it('the record of 87882448 opens whole', () => expectWhole(text));

it('each call in the record of 87882448 is still sent under its name', () => {
  const sent = new Set(allCalls().map((call) => keyOf(factOf(call, {}, {}))));
  const stored = [...parseRecord(text).get('calls')!.facts.keys()];
  expect(stored.length).toBeGreaterThan(700);
  expect(stored.filter((key) => !key.startsWith('/') && !sent.has(key))).toEqual([]);
});

it('of the rows of 87882448, which sent other requests, only the results are compared', () => {
  const facts = [...rowsPart.fromOlder!(parseRecord(text))!.facts.values()];
  expect(facts).toHaveLength(39);
  expect(facts.map(({ seen }) => seen)).toEqual(facts.map(() => ({ result: 'works' })));
});

it('the record of 906cbd41 opens whole, and its rows are compared with those of today', () => {
  const stored = readFileSync(storedBy('906cbd41', 'known.records/kine.kubernetes.jsonl'), 'utf8');
  const record = parseRecord(stored);
  expectWhole(stored);
  expect(record.size).toBe(28);
  expect([...record.values()].flatMap(({ facts }) => [...facts])).toHaveLength(296);
  expect(rowsPart.fromOlder!(record)?.facts.size).toBeGreaterThan(0);
});

it.each([
  ['87882448', 'record.jsonl.gz', 'etcd'],
  ['4685e2a2', 'record.jsonl.gz', 'etcd'],
  ['906cbd41', 'known.records/kine.kubernetes.jsonl', 'kubernetes'],
  ['026c7f35', 'known.records/kine.kubernetes.jsonl', 'kubernetes'],
  ['b03218d3', 'record.jsonl.gz', 'kubernetes'],
] as const)('the record of %s is compared on all of its own plans', (version, file, profile) => {
  const bytes = readFileSync(storedBy(version, file));
  const record = parseRecord((file.endsWith('.gz') ? gunzipSync(bytes) : bytes).toString());
  const parts = withPlansOf(record, partsOf({ kind: 'reference', runtime: 'process' }, profile));
  expect(parts.filter(({ plan }) => plan).map(({ name }) => name)).toEqual(
    [...record.keys()].filter((name) => /^(?:the|generated) plan /.test(name)),
  );
});

it('the record of 026c7f35 opens, and is written back as it was', () => {
  const stored = readFileSync(storedBy('026c7f35', 'known.records/kine.kubernetes.jsonl'), 'utf8');
  expect(recordText(parseRecord(stored))).toBe(stored);
});

it('the record of b03218d3, which has its plans, is written back as it was', () => {
  const stored = gunzipSync(readFileSync(storedBy('b03218d3', 'record.jsonl.gz'))).toString();
  expect(stored).toContain('"plan":');
  expect(recordText(parseRecord(stored))).toBe(stored);
});

it('the record of 4685e2a2 opens whole', () => {
  const stored = gunzipSync(readFileSync(storedBy('4685e2a2', 'record.jsonl.gz'))).toString();
  const record = parseRecord(stored);
  expect([...record.values()].flatMap(({ facts }) => [...facts])).toHaveLength(13929);
  expect(
    record.get('calls by caller')!.facts.get('Range|limit=2|for a user who may only read'),
  ).toMatchObject({
    seen: { outcome: 'served', 'kvs.key': 'a, ab', more: 'true' },
  });
  expect(parseRecord(recordText(record))).toEqual(record);
});
