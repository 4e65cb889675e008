/** Compares etcd with a copy that rejects every transaction of two operations. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Step } from '../../chaos/plans/format/plan';
import { planText } from '../../chaos/plans/format/planFile';
import { programEnvironment } from '../../chaos/cluster/targets/processes/programEnvironment';
import { describeWithEtcd } from '../../chaos/testing';
import { beyondSample } from '../../properties/setup/sample';
import type { RunReport } from '../../reports';
import { op } from '../history';

const MAIN = join(__dirname, '../../dist/src/cli/main.js');
const DIRECTORY = mkdtempSync(join(tmpdir(), 'crucible-baseline-'));
afterAll(() => rmSync(DIRECTORY, { recursive: true, force: true }));

/** Writes a script that runs the etcd on PATH with more flags, and returns its target. */
function etcdWith(name: string, flags: string, atStart = ''): string {
  const hook = `case "$*" in *--data-dir*) ${atStart};; esac`;
  writeFileSync(join(DIRECTORY, name), `#!/bin/sh\n${hook}\nexec etcd "$@" ${flags}\n`, {
    mode: 0o755,
  });
  return `etcd:./${name}`;
}

function writePlan(file: string, ...steps: Step[]): void {
  writeFileSync(join(DIRECTORY, file), planText({ cluster: { members: 1 }, steps }));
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

const good = etcdWith('good', '');
const broken = etcdWith('broken', '--max-txn-ops=1');
writePlan('txn.json', op.txn({ success: [op.put('a', '1'), op.put('b', '1')] }));
// This request is too long and repeats a key, so a build may reject it for either reason.
writePlan('invalid.json', op.txn({ success: Array.from({ length: 129 }, () => op.put('a', '1')) }));

describeWithEtcd('a comparison with a baseline', () => {
  it('fails on a defect that the baseline lacks, which leads every report', () => {
    const run = chaos(`--plan txn.json --target ${broken} --baseline ${good}`);
    // The model and the record each object, and the reports list that as one regression.
    expect(run).toMatchObject({ status: 1, outcomes: ['regression', 'regression'] });
    expect(latest('summary.md')).toMatch(/^# ❌ Regression: /);
    expect(latest('junit.xml')).toMatch(
      /<\/properties>\s*<testcase[^>]*><failure message="Regression: /,
    );
    expect(latest('index.html')).toMatch(/<title>[^<]*1 regression/);
  }, 600_000);

  beyondSample(
    it.each([
      [broken, broken, 'both'],
      [good, broken, 'fixed'],
    ]),
  )(
    'of %s against %s passes, and lists the defect as %s',
    (target, baseline, outcome) => {
      const run = chaos(`--plan txn.json --target ${target} --baseline ${baseline}`);
      expect(run).toMatchObject({ status: 0, outcomes: [outcome] });
      expect(run.changes).toHaveLength(target === baseline ? 0 : 1);
    },
    600_000,
  );

  beyondSample(it)(
    'gives an accepted build its own flags, and says what has changed since',
    () => {
      mkdirSync(join(DIRECTORY, 'accepted'));
      etcdWith('accepted/etcd', '');
      writeFileSync(join(DIRECTORY, 'accepted/flags'), '--snapshot-count=500\n');
      const builds = `--target ${good} --etcd-flags=--max-txn-ops=1 --baseline accepted:accepted`;
      const run = chaos(`--plan txn.json ${builds}`);
      expect(run.changes).toHaveLength(1);
      expect(latest('result.json')).toContain('flags: --snapshot-count=500 → --max-txn-ops=1');
    },
    600_000,
  );

  beyondSample(it)(
    'only warns if --diff finds no coverage, and lets plans set their flags',
    () => {
      const cluster = { members: 1, flags: ['--max-txn-ops=8'] };
      writeFileSync(
        join(DIRECTORY, 'flags.json'),
        planText({ cluster, steps: [op.put('a', '1')] }),
      );
      writeFileSync(join(DIRECTORY, 'change.diff'), '+++ b/a.go\n@@ -0,0 +1 @@\n+a()\n');
      expect(chaos(`--plan flags.json --target ${good} --diff change.diff`).status).toBe(0);
      expect(latest('summary.md')).toContain('No coverage was read');
    },
    600_000,
  );

  beyondSample(it)(
    'is inconclusive if the target fails only its first start',
    () => {
      etcdWith('late', '', 'mkdir "$0.started" 2>/dev/null && exit 1');
      expect(chaos(`--plan txn.json --target etcd:./late --baseline ${good}`).status).toBe(2);
    },
    600_000,
  );

  beyondSample(it)(
    'fails on request if a response differs that no check judges',
    () => {
      const roomy = etcdWith('roomy', '--max-txn-ops=200');
      const run = chaos(
        `--plan invalid.json --target ${roomy} --baseline ${good} --fail-on-change`,
      );
      expect(run).toMatchObject({
        status: 1,
        outcomes: [],
        changes: [{ title: 'Txn fails with another error in a plan' }],
      });
      expect(JSON.stringify(run.changes)).toContain('duplicate key');
    },
    600_000,
  );

  beyondSample(it)(
    'lists a difference that comes after a login',
    () => {
      const long = op.txn({ success: Array.from({ length: 129 }, () => op.put('a', '1')) });
      writePlan(
        'login.json',
        { f: 'access', value: { change: 'enable' } },
        { ...long, user: 'u1' },
      );
      const roomy = etcdWith('roomy', '--max-txn-ops=200');
      const { changes } = chaos(`--plan login.json --target ${roomy} --baseline ${good}`);
      expect(changes.map((one) => JSON.stringify(one))).toEqual([expect.stringContaining('as u1')]);
    },
    600_000,
  );
});

describeWithEtcd('an accepted plan', () => {
  it('is stored beside known.yaml, passes a later run, and is reported if it is damaged', () => {
    const words = `--plan txn.json --target ${broken} --known known.yaml`;
    expect(chaos(`${words} --update-known`).status).toBe(0);
    const [file] = readdirSync(join(DIRECTORY, 'known.plans'));
    expect(chaos(words).status).toBe(0);
    writeFileSync(join(DIRECTORY, 'known.plans', file!), '{}');
    const { status, stderr } = crucible(`chaos explore ${words}`);
    expect([status, stderr]).toEqual([0, expect.stringMatching(/not\s+a\s+plan/)]);
  }, 600_000);
});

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

beyondSample(it)(
  'validate is inconclusive if known.records lacks the record of its store',
  () => {
    mkdirSync(join(DIRECTORY, 'other.records'));
    writeFileSync(join(DIRECTORY, 'other.yaml'), '');
    const words = 'validate reference --profile kubernetes --known other.yaml';
    const { status, stderr } = crucible(words);
    expect([status, stderr]).toEqual([2, expect.stringContaining('reference.kubernetes.jsonl')]);
  },
  600_000,
);
