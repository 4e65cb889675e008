/** `crucible check` names the anomalies of Jepsen's list-append histories. */

import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { check } from './testing/checkLines';

/** Returns the events of transactions that all overlap. A `!` marks one that failed. */
function concurrent(...transactions: readonly string[]): readonly string[] {
  const event = (type: string, process: number, steps: string): string =>
    `{:type :${type} :f :txn :process ${process} :value [${steps.replace('!', '')}]}`;
  return [
    ...transactions.map((steps, i) => event('invoke', i, steps.replaceAll(/\[[\d ]*\]/g, 'nil'))),
    ...transactions.map((steps, i) => event(steps.startsWith('!') ? 'fail' : 'ok', i, steps)),
  ];
}

test.each([
  ['aborted read (G1a)', ['![:append 0 1]', '[:r 0 [1]]']],
  ['intermediate read (G1b)', ['[:append 0 1] [:append 0 2]', '[:r 0 [1]]']],
  ['incompatible order', ['[:append 0 1]', '[:append 0 2]', '[:r 0 [1 2]]', '[:r 0 [2 1]]']],
  ['duplicate element', ['[:append 0 1]', '[:r 0 [1 1]]']],
  ['unwritten element', ['[:append 0 1]', '[:r 0 [2]]']],
  ['internal inconsistency', ['[:append 0 1] [:r 0 []]']],
  ['future read', ['[:r 0 [1]] [:append 0 1]']],
  ['split transaction', ['[:append 0 1] [:append 0 2]', '[:append 0 3]', '[:r 0 [1 3 2]]']],
  [
    'T0 did not see that T1 appended 2 to key 0 (rw); T1 did not see that T0 appended 1 to key 1',
    ['[:r 0 []] [:append 1 1]', '[:r 1 []] [:append 0 2]'],
  ],
  [
    'T0 appended 1 to key 0 before T1 appended 2 (ww); T1 appended 3 to key 1, which T0 read (wr)',
    ['[:append 0 1] [:r 1 [3]]', '[:append 0 2] [:append 1 3]', '[:r 0 [1 2]]'],
  ],
])('check reports: %s', async (text, transactions) => {
  const { verdict, out } = await check(concurrent(...transactions));
  expect([verdict, out]).toEqual(['fail', expect.stringContaining(text)]);
  expect(out).toContain('weaker isolation level');
});

test('a read may miss an append only if the two overlap', async () => {
  const transactions = ['[:append 0 1]', '[:r 0 nil]'];
  expect((await check(concurrent(...transactions))).verdict).toBe('ok');
  const { out } = await check(transactions.flatMap((steps) => concurrent(steps)));
  expect(out).toContain('T0 ended before T1 began (real time)');
});

test('a history that appends one element twice gets no verdict', async () => {
  const lines = concurrent('[:append 0 1]', '[:append 0 1]', '[:r 0 [1 1]]');
  expect((await check(lines)).verdict).toBe('unknown');
});

test.each([
  ['[]', 'ok'],
  ['nil', 'ok'],
  ['[1]', 'fail'],
  ['1', 'error'],
])('a history that only reads %s is %s', async (list, verdict) => {
  expect((await check(concurrent(`[:r 0 ${list}]`))).verdict).toBe(verdict);
});

test('transactions without a process are read as those of one client', async () => {
  const lines = ['[:append 0 1]', '[:r 0 []]'].flatMap((steps) => concurrent(steps));
  expect((await check(lines.map((line) => line.replace(':process 0', '')))).verdict).toBe('fail');
});

test('a cycle names the read which shows that an unanswered transaction committed', async () => {
  const { out } = await check([
    '{:type :invoke :f :txn :process 9 :value [[:append 0 1] [:append 1 1]]}',
    ...concurrent('[:append 0 2] [:r 1 []]', '[:r 0 [1 2]]'),
  ]);
  expect(out).toContain('T2: read(0) -> [1 2]');
  expect(out).toContain('T0 had no response, but committed, because T2 read 1');
});

describe('with --html', () => {
  const directory = mkdtempSync(join(tmpdir(), 'crucible-list-append-'));
  afterAll(() => rmSync(directory, { recursive: true }));
  const writeSkew = concurrent('[:r 0 []] [:append 1 1]', '[:r 1 []] [:append 0 2]');

  test('the page of a failure is headed with strict serializability', async () => {
    const html = join(directory, 'page.html');
    await check(writeSkew, { html });
    const page = readFileSync(html, 'utf8');
    expect(page).toContain('<h2>The transactions are not strictly serializable</h2>');
    expect(page).not.toMatch(/not linearizable/i);
  });
});
