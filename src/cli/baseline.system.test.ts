/** Compares the reference store with copies of it that have a planted defect, through the CLI. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { planText } from '../../chaos/suite/explore/plan/planFile';
import { nodeArgvFor, type PlantedDefect } from '../../chaos/suite/testing/plants';
import { programEnvironment } from '../../chaos/targets/programEnvironment';
import type { ApiTable, RunReport } from '../../reports';
import { op } from '../history';

const MAIN = join(__dirname, '../../dist/src/cli/main.js');
const DIRECTORY = mkdtempSync(join(tmpdir(), 'crucible-baseline-'));
afterAll(() => rmSync(DIRECTORY, { recursive: true, force: true }));

function store(name: string, ...defects: PlantedDefect[]): string {
  const preload =
    defects.length === 0 ? [] : nodeArgvFor(defects, mkdtempSync(join(DIRECTORY, name)));
  const urls = '--listen-client-urls http://127.0.0.1:{port} --listen-peer-urls http://127.0.0.1:0';
  const node = [process.execPath, ...preload, MAIN].map((word) => `"${word}"`).join(' ');
  const timing = '--election-timeout 100 --heartbeat-interval 20';
  const command = `${node} serve --data-dir {data}/store ${timing} ${urls}`;
  writeFileSync(join(DIRECTORY, `${name}.yaml`), JSON.stringify({ command }));
  return `${name}.yaml`;
}

function crucible(words: string) {
  const options = { cwd: DIRECTORY, encoding: 'utf8', env: programEnvironment() } as const;
  return spawnSync(process.execPath, [MAIN, ...words.split(' ')], options);
}

function chaos(words: string) {
  const { status, stdout } = crucible(`chaos explore --out runs --json ${words}`);
  const { baseline, replays } = JSON.parse(stdout) as RunReport;
  const outcomes = (baseline?.findings ?? replays ?? []).map(({ outcome }) => outcome);
  return { status, outcomes, changes: baseline?.responses ?? [] };
}

const latest = (file: string) => readFileSync(join(DIRECTORY, 'runs', 'latest', file), 'utf8');

const good = store('good');
const ignoresRevisions = store('broken', {
  module: 'kv/stateMachine',
  className: 'StateMachine',
  method: 'startRange',
  first: 'given[0] = { ...given[0], revision: 0 };',
});
const otherVersion = store('other', {
  module: 'server/assembly/memberBackend',
  className: 'MemberBackend',
  method: 'status',
  first: "return { ...right.call(this), version: '3.4.32' };",
});
const steps = [
  op.put('a', '1'),
  op.put('a', '2'),
  op.range('a', { revision: 2 }),
  { f: 'status' } as const,
];
writeFileSync(join(DIRECTORY, 'plan.json'), planText({ cluster: { members: 1 }, steps }));

it('a defect that the baseline lacks fails the run, and leads every report', () => {
  const run = chaos(`--plan plan.json --target ${ignoresRevisions} --baseline ${good}`);
  expect(run).toMatchObject({ status: 1, outcomes: ['regression'] });
  expect(latest('summary.md')).toMatch(/^# ❌ Regression: /);
  expect(latest('junit.xml')).toMatch(
    /<\/properties>\s*<testcase[^>]*><failure message="Regression: /,
  );
  expect(latest('index.html')).toMatch(/<title>[^<]*1 regression/);
}, 600_000);

it.each([
  [ignoresRevisions, ignoresRevisions, 'both'],
  [good, ignoresRevisions, 'fixed'],
])(
  '%s against %s passes, and lists the defect as %s',
  (target, baseline, outcome) => {
    const run = chaos(`--plan plan.json --target ${target} --baseline ${baseline}`);
    expect(run).toMatchObject({ status: 0, outcomes: [outcome] });
    expect(run.changes).toHaveLength(target === baseline ? 0 : 1);
  },
  600_000,
);

it('a response that no check judges is a change, and fails the run only on request', () => {
  const words = `--plan plan.json --target ${otherVersion} --baseline ${good}`;
  const changes = [{ signature: 'Status.version', lines: ['1 member', 'status'] }];
  expect(chaos(words)).toMatchObject({ status: 0, outcomes: [], changes });
  expect(chaos(`${words} --fail-on-change`).status).toBe(1);
}, 600_000);

it('an accepted plan is stored beside known.yaml, and passes a later run', () => {
  const words = `--plan plan.json --target ${ignoresRevisions} --known known.yaml`;
  expect(chaos(`${words} --update-known`).status).toBe(0);
  const [file] = readdirSync(join(DIRECTORY, 'known.plans'));
  expect(chaos(words).status).toBe(0);
  writeFileSync(join(DIRECTORY, 'known.plans', file!), '{}');
  const { status, stderr } = crucible(`chaos explore ${words}`);
  expect([status, stderr]).toEqual([64, expect.stringContaining('not a plan')]);
}, 600_000);

it('validate fails only on the rows that got worse', () => {
  const { status, stdout } = crucible(`validate ${ignoresRevisions} --baseline ${good} --json`);
  const { baseline, findings } = JSON.parse(stdout) as ApiTable;
  const wrong = findings
    .filter(({ answer }) => answer === 'other')
    .map(({ what }) => [what, 'regression']);
  expect(wrong).not.toEqual([]);
  expect(baseline!.findings.map(({ signature, outcome }) => [signature, outcome])).toEqual(wrong);
  expect(status).toBe(1);
}, 1_200_000);

it.each([
  ['verify --baseline endpoints:127.0.0.1:1', 'not a live cluster'],
  ['verify --fail-on-change', 'needs --baseline'],
  ['verify --baseline etcd:./missing', '--baseline: there is no executable file'],
])(
  '%s is a usage error',
  (words, message) => {
    const { status, stderr } = crucible(words);
    expect([status, stderr]).toEqual([64, expect.stringContaining(message)]);
  },
  120_000,
);
