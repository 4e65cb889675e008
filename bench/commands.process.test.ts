/** A documented benchmark either measures something, or fails and says what it needs. */
import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const ROOT = join(__dirname, '..');
let data: string;

beforeEach(() => (data = mkdtempSync(join(tmpdir(), 'crucible-bench-test-'))));
afterEach(() => rmSync(data, { recursive: true }));

/** Runs a benchmark without other projects' data, except for what is in `data`, and without Go. */
function bench(...words: readonly string[]): SpawnSyncReturns<string> {
  const env = { PATH: data, RAFT_CRUCIBLE_HISTORIES: data };
  const argv = [join(__dirname, 'main.mjs'), ...words];
  return spawnSync(process.execPath, argv, { cwd: ROOT, env, encoding: 'utf8' });
}

function summaryOf({ stdout }: SpawnSyncReturns<string>): unknown {
  return JSON.parse(stdout.trim().split('\n').at(-1)!);
}

it('every listed benchmark has a script', () => {
  const names = [...bench('--help').stdout.matchAll(/^ {2}(\w+)/gm)].map(([, name]) => name);
  expect(names.length).toBeGreaterThan(10);
  expect(names.filter((name) => !existsSync(join(__dirname, `${name}.ts`)))).toEqual([]);
});

it("the checker's benchmark reads a clone of Porcupine", () => {
  const folder = join(data, 'porcupine', 'test_data', 'kv');
  mkdirSync(folder, { recursive: true });
  const log = ['invoke', 'ok'].map(
    (type) => `{:process 0, :type :${type}, :f :put, :key "0", :value "x"}\n`,
  );
  writeFileSync(join(folder, 'c01-ok.txt'), log.join(''));
  const run = bench('checker', '--sets', 'kv');
  expect([run.status, summaryOf(run)]).toMatchObject([0, { files: 1, wrong: [] }]);
});

it("the checker's benchmark finds the generated histories in this repository", () => {
  const run = bench('checker', '--sets', 'etcd-like');
  expect([run.status, summaryOf(run)]).toMatchObject([0, { files: 4, wrong: [] }]);
});

it.each([
  ['checker --sets jepsen-etcd', 'clone https://github.com/anishathalye/porcupine'],
  ['checker --sets jepsen', 'jepsen-etcd, kv'],
  ['reports', 'npm run bench -- reports REPORT'],
  ['fleet pages', 'page, queue, workers'],
  ['diagnosis 0', 'positive'],
  ['diagnosis losses many', 'positive'],
  ['planted --etcd 3.7.4 --bugs lateSync', 'unknown name'],
])('bench %s measures nothing, so it fails and says why', (command, advice) => {
  const { status, stdout, stderr } = bench(...command.split(' '));
  expect(stdout).toBe('');
  expect(stderr).toContain(advice);
  expect(status).not.toBe(0);
});

it('the README gives the results on harder bugs beside the one on mutants', () => {
  const readme = readFileSync(join(ROOT, 'README.md'), 'utf8').replaceAll(/\s+/g, ' ');
  expect(readme).toContain('28 of 33');
  expect(readme).toContain('4 of 10 planted hangs');
});
