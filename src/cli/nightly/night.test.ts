/** Runs `crucible nightly` with stand-ins for its steps, and checks its folder and its verdict. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { emptyReport } from '../../../chaos';
import { findingKinds, findingOf } from '../../../models';
import { createRunDirectory, failed, inconclusive, passed, writeAmongRuns } from '../../../reports';
import type { CommandOptions, CommandResult } from '../fleet/worker/runCommand';
import { buildProgram } from '../program';
import { stepRunner } from './night';

const check = { id: 'cases', title: 'cases', evidence: {} };
const results = {
  ok: passed(check, {}),
  fail: failed(check, {}, findingOf(findingKinds.lost, { observed: 'gone' })),
  unknown: inconclusive(check, {}, 'busy'),
};

let root: string;
let steps: CommandOptions[];
let output: string;

const pathOf = (name: string): string => join(root, name);
const read = (name: string): string => readFileSync(pathOf(name), 'utf8');

function write(name: string, text = ''): void {
  mkdirSync(dirname(pathOf(name)), { recursive: true });
  writeFileSync(pathOf(name), text, { mode: 0o755 });
}

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'crucible-nightly-'));
  write('etcd', 'new');
  jest.spyOn(process.stderr, 'write').mockImplementation(() => true);
  jest.spyOn(process.stdout, 'write').mockImplementation((text) => !!(output += String(text)));
});

afterEach(() => {
  jest.restoreAllMocks();
  process.exitCode = 0;
  rmSync(root, { recursive: true });
});

/** Each step stores a run with this verdict, or else only ends in this way. */
async function night(line: string, outcome: keyof typeof results | Partial<CommandResult> = 'ok') {
  [steps, output] = [[], ''];
  jest.spyOn(stepRunner, 'runCommand').mockImplementation((step) => {
    steps.push(step);
    const result = { code: 0, killedBy: null, lines: [], stderr: '', seconds: 0 };
    if (typeof outcome !== 'string') return Promise.resolve({ ...result, ...outcome });
    const out = step.words.find((word) => word.startsWith('--out='))!.slice('--out='.length);
    const report = emptyReport({ title: 'step', command: '' }, 'store', '');
    const target = { ...report.target, clusterName: 'prod' };
    const run = { ...report, target, startedAt: new Date().toISOString() };
    writeAmongRuns({ ...run, properties: [results[outcome]] }, createRunDirectory(out, new Date()));
    return Promise.resolve(result);
  });
  const words = ['nightly', `--state=${root}/nights`, `--out=${root}/public`, ...line.split(' ')];
  await buildProgram(words).parseAsync(words, { from: 'user' });
  return process.exitCode;
}

const wordsOf = (step: number): string => steps[step]!.words.join(' ');

it.each([
  ['ok', 0, 'new'],
  ['fail', 1, 'old'],
  ['unknown', 2, 'old'],
] as const)(
  'a night that is %s exits with %i, and keeps the %s build',
  async (verdict, code, kept) => {
    write('nights/.accepted/etcd', 'old');
    write('nights/.accepted/flags', '--old\n');
    expect(await night(`etcd:${root}/etcd --etcd-flags=--new`, verdict)).toBe(code);
    expect(['etcd', 'flags'].map((name) => read(`nights/.accepted/${name}`))).toEqual([
      kept,
      `--${kept}\n`,
    ]);
    expect(existsSync(pathOf('nights/.accepted/previous/etcd'))).toBe(verdict === 'ok');
  },
);

it.each([
  ['fail', true],
  ['unknown', false],
] as const)('a first build that is %s becomes the baseline: %s', async (verdict, isKept) => {
  await night(`etcd:${root}/etcd`, verdict);
  expect(wordsOf(1)).toContain(`--baseline=accepted:${root}/nights/.accepted`);
  expect(existsSync(pathOf('nights/.accepted/etcd'))).toBe(isKept);
});

it('the reference store has no baseline, and a later night keeps the --name', async () => {
  expect(await night('reference --name=prod')).toBe(0);
  await night('reference --minutes=30');
  expect(wordsOf(1)).toMatch(/--search-minutes=10 --minutes=(?:30|2\d\S*) --name=prod/);
  expect(wordsOf(1)).not.toContain('--baseline');
});

it('a night of only the drill accepts no build', async () => {
  expect(await night(`etcd:${root}/etcd --backup=-a.db --only=drill --time-limit=restore=1m`)).toBe(
    0,
  );
  expect(steps.map((_, i) => wordsOf(i))).toEqual([
    expect.stringMatching(/^rehearse --from=etcd:.* --time-limit=restore=60s .* -- -a.db$/),
  ]);
  expect(existsSync(pathOf('nights/.accepted'))).toBe(false);
});

it.each<[Partial<CommandResult>, string]>([
  [{ code: 64, stderr: 'error: no disk' }, 'no disk'],
  [{ code: null, killedBy: 'SIGKILL' }, 'killed by SIGKILL'],
  [{ code: 130, stoppedFor: 'time' }, 'did not fit into'],
])('a step that ends with %j makes the night inconclusive until a rerun', async (end, reason) => {
  expect(await night('reference', end)).toBe(2);
  expect(output.replaceAll('\n', ' ')).toContain(reason);
  expect(await night('reference')).toBe(0);
});

it('an unreachable live cluster is no pass, and only advise gets its password', async () => {
  const line = 'reference --observe=127.0.0.1:1 --user=reader:Zq7Wv3-Xk9';
  expect(await night(`${line} --only=advise`, { code: 64, stderr: 'unreachable' })).toBe(2);
  expect(output).toContain('The live cluster could not be checked');
  await night(line, { code: 64 });
  const passwords = steps.map(({ environment }) => environment!['ETCDCTL_PASSWORD']);
  expect(passwords).toEqual(['Zq7Wv3-Xk9', undefined, undefined]);
  expect(wordsOf(0)).not.toContain('Zq7Wv3');
});

it.each([
  ['etcd:/no/etcd', 'no executable file'],
  ['127.0.0.1:1', '--observe'],
  ['reference --only=drill', 'needs --backup'],
  ['reference --memory-limit=1GiB', 'needs --backup or --observe'],
  ['reference --etcd-flags=--a', 'only to etcd'],
  ['reference --minutes=5 --search-minutes=6', 'exceeds'],
])('a night with %s does not start, and its page says so', async (line, reason) => {
  await night('reference');
  await expect(night(line)).rejects.toThrow(reason);
  expect([steps, read('public/index.html')]).toEqual([[], expect.stringContaining(reason)]);
});

it('a night removes its old runs and histories, but no other files', async () => {
  const dayOf = (age: number): string =>
    `nights/${new Date(Date.now() - age * 86_400_000).toISOString().slice(0, 10)}`;
  const kept = [`${dayOf(5)}/index.html`, `${dayOf(50)}/backup.db`, 'nights/notes/history.jsonl'];
  const removed = [`${dayOf(40)}/index.html`, `${dayOf(5)}/run/kill/history.jsonl`];
  for (const name of [...kept, ...removed]) write(name);
  await night('reference');
  expect([...kept, ...removed].filter((name) => existsSync(pathOf(name)))).toEqual(kept);
});
