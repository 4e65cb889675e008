/** Tests which lines in the log of a running process count as a defect, and under which name. */
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { crashFinding, crashOf } from '../../../stage/checks/crash';
import { SETTLE_MS, SurvivedPanics } from './survivedPanics';

const directory = mkdtempSync(join(tmpdir(), 'crucible-panics-'));
const file = join(directory, 'm1.log');
beforeEach(() => (jest.useFakeTimers(), writeFileSync(file, '')));
afterEach(() => jest.useRealTimers());
afterAll(() => rmSync(directory, { recursive: true }));

function findingsAfter(log: string, reader = new SurvivedPanics('m1', file, () => false)) {
  appendFileSync(file, log);
  reader.poll();
  jest.advanceTimersByTime(SETTLE_MS);
  return reader.poll().map((panic) => crashFinding(crashOf(panic), 'alive'));
}

function signaturesAfter(log: string, reader?: SurvivedPanics) {
  return findingsAfter(log, reader).map(({ formerSignature }) => formerSignature);
}

const rust = (line: number) =>
  `thread 'w' (8245) panicked at src/kv.rs:${line}:95:\nout of bounds\n`;
const access = (verb: string, name: string, line: number) =>
  `${verb} at 0x00c0 by goroutine 7:\n  runtime.mapassign()\n      /go/map.go:9 +0x1\n` +
  `  main.(*s).${name}()\n      /src/r.go:${line} +0x44\n` +
  '  main.caller()\n      /src/main.go:1 +0x1\n'.repeat(20);
const race = (first: string, second: string) =>
  `======\nWARNING: DATA RACE\n${first}\n${second}\n======\n`;
const [write, read] = [access('Write', 'inc', 4), access('Previous read', 'get', 5)];

it.each([
  [rust(1), 'crash:kv.rs:1'],
  ["thread 'w' panicked at 'no entry', src/old.rs:7:1\n", 'crash:old.rs:7'],
  [race(write, read), 'crash:main.(*s).inc@r.go:4'],
  [race(read, write), 'crash:main.(*s).inc@r.go:4'],
  ['SUMMARY: AddressSanitizer: heap-use-after-free /src/a.c:2 in use\n', 'crash:use@a.c:2'],
  ['SUMMARY: ThreadSanitizer: data race /src/db.cc:8:3 in Db::Put(int)\n', 'crash:Db::Put@db.cc:8'],
  ['a.c:3:44: runtime error: signed integer overflow\n', 'crash:a.c:3'],
])('a report is named after its place in the source: %#', (log, signature) => {
  expect(signaturesAfter(`started\n${log}serving\n`)).toEqual([signature]);
});

it.each([
  [race(write, read), 'A member has a data race in main.(*s).inc'],
  [
    'SUMMARY: ThreadSanitizer: data race /src/db.cc:8:3 in put\n',
    'A member has a data race in put',
  ],
  [rust(1), 'A member logged an internal error in kv.rs:1'],
])('the title calls a data race by its name: %#', (log, title) => {
  expect(findingsAfter(`started\n${log}serving\n`)).toMatchObject([{ title }]);
});

it('ordinary errors and quoted requests are no defect', () => {
  const log =
    '{"level":"error","msg":"runtime error: x"}\nput "WARNING: DATA RACE"\npanic mode: off\n';
  expect(signaturesAfter(log)).toEqual([]);
});

it('a report waits for the rest of its lines', () => {
  const reader = new SurvivedPanics('m1', file, () => false);
  appendFileSync(file, 'WARNING: DATA RACE\n');
  expect(reader.poll()).toEqual([]);
  expect(signaturesAfter(`${write}\n${read}\n`, reader)).toEqual(['crash:main.(*s).inc@r.go:4']);
});

it('each data race counts, but only the first panic of a process', () => {
  const reader = new SurvivedPanics('m1', file, () => false);
  const races = race(write, write) + race(read, read);
  expect(signaturesAfter(races + rust(1) + rust(2), reader)).toHaveLength(3);
  expect(signaturesAfter(rust(3), reader)).toHaveLength(3);
  reader.beginProcess();
  expect(signaturesAfter(rust(4), reader).slice(2)).toEqual(['crash:kv.rs:1', 'crash:kv.rs:4']);
});

it('a test that starts again sees only later reports', () => {
  const reader = new SurvivedPanics('m1', file, () => false);
  signaturesAfter(rust(1), reader);
  reader.forget();
  expect(signaturesAfter(rust(2), reader)).toEqual(['crash:kv.rs:2']);
});

it('a process that the test stops, or allows to fail, may panic', () => {
  expect(signaturesAfter(rust(1), new SurvivedPanics('m1', file, () => true))).toEqual([]);
});
