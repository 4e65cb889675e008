/** Runs `crucible nightly` with stand-ins for its steps, and checks its folder and its verdict. */
import { readdirSync } from 'node:fs';

import { writeNights } from '../../../reports';
import type { CommandResult } from '../fleet/worker/runCommand';
import { FolderInUse, locker } from './lock';
import { FakeJob, stepThatIs, type StepVerdict } from './testing/fakeJob';

const DRILL = 'reference --only=drill --backup=a.db';

let job: FakeJob;
let root: string;

beforeEach(() => {
  job = new FakeJob();
  root = job.root;
  job.write('etcd', 'new');
  jest.spyOn(locker, 'lock').mockReturnValue({ [Symbol.dispose]: () => undefined });
});

afterEach(() => job[Symbol.dispose]());

/** Each step stores a run with this verdict, or else only ends in this way. */
function night(line: string, outcome: StepVerdict | Partial<CommandResult> = 'ok') {
  return job.night(line, typeof outcome === 'string' ? stepThatIs(outcome) : () => outcome);
}

async function messageOf(...parameters: Parameters<typeof night>): Promise<string> {
  await night(`${parameters[0]} --json`, parameters[1]);
  return (JSON.parse(/^\{.*/m.exec(job.output)![0]) as { message: string }).message;
}

const wordsOf = (step: number): string => job.steps[step]!.words.join(' ');
const days = (): string[] => readdirSync(`${root}/nights`).filter((name) => /^\d/.test(name));

it.each([
  ['ok', 0, 'new'],
  ['fail', 1, 'old'],
  ['unknown', 2, 'old'],
] as const)(
  'a night that is %s exits with %i, and keeps the %s build',
  async (verdict, code, kept) => {
    job.write('nights/.accepted/etcd', 'old');
    job.write('nights/.accepted/flags', '--old\n');
    expect(await night(`etcd:${root}/etcd --etcd-flags=--new`, verdict)).toBe(code);
    expect(['etcd', 'flags'].map((name) => job.read(`nights/.accepted/${name}`))).toEqual([
      kept,
      `--${kept}\n`,
    ]);
    expect(job.has('nights/.accepted/previous/etcd')).toBe(verdict === 'ok');
  },
);

it.each([
  ['fail', true],
  ['unknown', false],
] as const)('a first build that is %s becomes the baseline: %s', async (verdict, isKept) => {
  await night(`etcd:${root}/etcd`, verdict);
  expect(wordsOf(1)).toContain(`--baseline=accepted:${root}/nights/.accepted`);
  expect(job.has('nights/.accepted/etcd')).toBe(isKept);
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
  expect(job.steps.map((_, i) => wordsOf(i))).toEqual([
    expect.stringMatching(/^rehearse --from=etcd:.* --time-limit=restore=60s .* -- -a.db$/),
  ]);
  expect(job.has('nights/.accepted')).toBe(false);
});

it.each<[Partial<CommandResult>, string]>([
  [{ code: 64, stderr: 'error: no disk' }, 'no disk'],
  [{ code: null, killedBy: 'SIGKILL' }, 'killed by SIGKILL'],
  [{ code: 130, stoppedFor: 'time' }, 'did not fit into'],
])('a step that ends with %j makes the night inconclusive until a rerun', async (end, reason) => {
  expect(await night('reference', end)).toBe(2);
  expect(job.output.replaceAll('\n', ' ')).toContain(reason);
  expect(await night('reference')).toBe(0);
});

it('an unreachable live cluster is no pass, and the tests do not get its password', async () => {
  const line = 'reference --observe=127.0.0.1:1 --user=reader:Zq7Wv3-Xk9';
  expect(await night(`${line} --only=advise`, { code: 64, stderr: 'unreachable' })).toBe(2);
  expect(job.output).toContain('The live cluster could not be checked');
  await night(line, { code: 64 });
  const passwords = job.steps.map(({ environment }) => environment!['ETCDCTL_PASSWORD']);
  expect(passwords).toEqual(['Zq7Wv3-Xk9', undefined, undefined]);
  expect(wordsOf(0)).not.toContain('Zq7Wv3');
});

it('the drill reads the observed cluster as advise does, and no other gets a login', async () => {
  await night(`${DRILL} --observe=127.0.0.1:1 --user=reader:Zq7Wv3-Xk9 --cacert=ca.pem`);
  expect(wordsOf(0)).toContain(' --observe=127.0.0.1:1 --user=reader --cacert=ca.pem ');
  expect(job.steps[0]!.environment).toMatchObject({ ETCDCTL_PASSWORD: 'Zq7Wv3-Xk9' });
  await night(`${DRILL} --user=reader:Zq7Wv3-Xk9`);
  expect(wordsOf(0)).not.toContain('--user');
  expect(job.steps[0]!.environment).toMatchObject({ ETCDCTL_PASSWORD: undefined });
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
  expect([job.steps, job.read('public/index.html')]).toEqual([[], expect.stringContaining(reason)]);
});

it('a night keeps the runs of 30 earlier days, the histories of one, and other files', async () => {
  const dayOf = (age: number): string =>
    `nights/${new Date(Date.now() - age * 86_400_000).toISOString().slice(0, 10)}`;
  const historyOf = (age: number): string => `${dayOf(age)}/run/kill/history.jsonl`;
  const pages = Array.from({ length: 30 }, (_, i) => `${dayOf(i + 1)}/index.html`);
  const kept = [...pages, historyOf(1), `${dayOf(50)}/backup.db`, 'nights/notes/history.jsonl'];
  const removed = [`${dayOf(31)}/index.html`, historyOf(2)];
  for (const name of [...kept, ...removed]) job.write(name);
  await night('reference');
  expect([...kept, ...removed].filter((name) => job.has(name))).toEqual(kept);
});

it.each([120, -120, 9_000, -9_000])(
  'after one night with a clock that is off by %i hours, each night has its own verdict',
  async (hours) => {
    expect(await night(DRILL)).toBe(0);
    job.shiftClock(24 + hours);
    expect(await night(DRILL)).toBe(0);
    job.shiftClock(24 - hours);
    expect(await night(DRILL, 'fail')).toBe(1);
    expect(writeNights(`${root}/nights`)!.verdict).toBe('fail');
    expect(days()).toHaveLength(3);
  },
);

it('a night says that its clock is behind that of the night before', async () => {
  await night(DRILL);
  job.shiftClock(-120);
  expect(await messageOf(DRILL)).toMatch(/^Warning: the clock is 5.* days behind/m);
});

it('a night is judged neither by another --name, nor by a part that it did not run', async () => {
  expect(await night(`${DRILL} --name=staging`, 'fail')).toBe(1);
  expect(await messageOf(`${DRILL} --name=prod`)).not.toContain('staging');
  expect(process.exitCode).toBe(0);
  expect(await night('reference --name=staging')).toBe(0);
});

it('each --name has its own accepted build', async () => {
  await night(`etcd:${root}/etcd --name=prod --etcd-flags=--a`);
  await night(`etcd:${root}/etcd --name=staging --etcd-flags=--b`);
  expect(wordsOf(1)).toContain(`--baseline=accepted:${root}/nights/.accepted-staging `);
  expect(job.read('nights/.accepted/flags')).toBe('--a\n');
});

it('a night whose folder is in use does not run, and writes nothing there', async () => {
  jest.spyOn(locker, 'lock').mockImplementation(() => {
    throw new FolderInUse('another night');
  });
  expect(await messageOf(`${DRILL} --name=prod`)).toMatch(
    /^Did not run: the night of prod has no result.\nReason: another night\n/,
  );
  expect([process.exitCode, job.steps, readdirSync(`${root}/nights`)]).toEqual([2, [], []]);
});

it('a night warns of a missing lock, damaged files, and flags that it ignores', async () => {
  jest.spyOn(locker, 'lock').mockReturnValue({ problem: 'ENOLCK', [Symbol.dispose]: () => {} });
  job.write('nights/2099-01-01/run/result.json', '{"formatVersion": 1, "tit');
  job.write('nights/run-order.json');
  const message = await messageOf('reference --only=tests --backup=a.db --server-name=etcd');
  expect(message.match(/(?<=^Warning: ).*/gm)).toEqual([
    'no part of this night uses --backup and --server-name',
    `${root}/nights is not locked against another night: ENOLCK`,
    'run-order.json was damaged, so the clock has ordered the earlier runs',
    'the comparison omits 1 damaged run: 2099-01-01/run',
  ]);
  expect(process.exitCode).toBe(0);
});

it('a night whose page cannot be published says so first, also on its private page', async () => {
  job.write('public/index.html/file');
  const opening = 'Did not finish: the night could not complete its report.';
  expect((await messageOf('reference')).split('\n')[0]).toBe(opening);
  expect([process.exitCode, job.read('nights/index.html')]).toEqual([
    2,
    expect.stringContaining(opening),
  ]);
});
