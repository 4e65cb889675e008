/** A history that is too large for the heap gives advice instead of crashing the process. */

import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const COMMAND = join(__dirname, '../../../dist/src/cli/main.js');
const DIRECTORY = mkdtempSync(join(tmpdir(), 'reading-room-'));
afterAll(() => rmSync(DIRECTORY, { recursive: true }));

const OPERATION_COUNT = 200_000;

type Event = (process: number, type: string, value: number) => string;

function check(name: string, event: Event, heapMib: number) {
  const events = Array.from({ length: OPERATION_COUNT }, (_, i) =>
    ['invoke', 'ok'].map((type) => event(i % 5, type, i)).join('\n'),
  );
  const file = join(DIRECTORY, name);
  writeFileSync(file, events.join('\n'));
  const args = [
    `--max-old-space-size=${heapMib}`,
    COMMAND,
    'check',
    '--threads',
    '0',
    '--json',
    file,
  ];
  const { status, stdout } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  return { status, ...(JSON.parse(stdout) as object) };
}

const customEvent: Event = (client, event, value) =>
  JSON.stringify({ client, event, op: 'write', value, time: value });

test.each([
  [
    'Jepsen events',
    (process: number, type: string, value: number) =>
      `{:process ${process}, :type :${type}, :f :write, :value [${value % 9} ${value}]}`,
  ],
  ['custom field names', customEvent],
])('check is inconclusive when the history exceeds the heap: %s', (name, event) => {
  const result = check(name, event, 48);
  expect(result).toMatchObject({ status: 2, verdict: 'unknown' });
  expect(JSON.stringify(result)).toMatch(
    /of at most 48 MiB at line \d+; raise the limit: NODE_OPT/,
  );
});

test('check is inconclusive when the history fits the heap but the search does not', () => {
  const result = check('one register', customEvent, 112);
  expect(result).toMatchObject({ status: 2, verdict: 'unknown', operations: OPERATION_COUNT });
  expect(JSON.stringify(result)).toMatch(/over 90% full \(\d+ of 112 MiB\)/);
});

describe('a heap that fills up where no guard looks', () => {
  const history = join(DIRECTORY, 'short.jsonl');
  const model = join(DIRECTORY, 'hungry.js');

  /** Runs a model that allocates without end in the given function. */
  function checkWithHungry(member: 'step' | 'describeState', ...flags: readonly string[]) {
    writeFileSync(history, '{"process":0,"f":"write","input":1,"call":0,"return":1}\n');
    const hungry = 'for (const all = []; ; ) all.push(new Array(1e5).fill(0.5));';
    const members = `name: 'hungry', init: () => 0, step: () => 1, ${member}() { ${hungry} }`;
    writeFileSync(model, `module.exports = { ${members} };`);
    const args = ['--max-old-space-size=48', COMMAND, 'check', '--model', model, ...flags, history];
    return spawnSync(process.execPath, args, { encoding: 'utf8' });
  }

  it('makes the check inconclusive instead of aborting it', () => {
    const { status, stdout, stderr } = checkWithHungry('step');
    expect({ status, stderr }).toEqual({ status: 2, stderr: '' });
    expect(stdout).toMatch(/^unknown .*--max-old-space-size=200/s);
  });

  it('keeps the verdict if only the page does not fit', () => {
    const page = join(DIRECTORY, 'page.html');
    const { status, stdout, stderr } = checkWithHungry('describeState', '--html', page);
    expect([status, /^ok /m.test(stdout)]).toEqual([0, true]);
    expect(stderr).toMatch(/^warning: the page for --html does not fit/);
  });
});
