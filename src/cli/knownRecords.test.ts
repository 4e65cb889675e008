/** Tests which stored record belongs to a cluster file that has no name. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, relative } from 'node:path';

import { recordFileOf } from './knownRecords';

const ROOT = mkdtempSync(join(tmpdir(), 'crucible-records-'));
afterAll(() => rmSync(ROOT, { recursive: true }));

const STORE = join(ROOT, 'store.yaml');
const spellings = [STORE, relative('', STORE), `./${relative('', STORE)}`];
const recordsOf = (known: string) =>
  spellings.map((name) =>
    basename(recordFileOf(join(ROOT, known), { name, isPath: true }, 'etcd')),
  );

it('every spelling of its path has one record', () => {
  expect(new Set(recordsOf('new.yaml'))).toEqual(new Set(['store-yaml.jsonl']));
});

it('the record that an earlier version stored for ./store.yaml is still found', () => {
  mkdirSync(join(ROOT, 'old.records'));
  writeFileSync(join(ROOT, 'old.records/-store-yaml.jsonl'), '');
  expect(new Set(recordsOf('old.yaml'))).toEqual(new Set(['-store-yaml.jsonl']));
});
