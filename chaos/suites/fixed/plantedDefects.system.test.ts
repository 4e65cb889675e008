/** Every situation fails on a planted defect or a released bug. MUTANTS=all runs all of them. */
import { copyFileSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

import type { Finding } from '../../../models';
import { beyondSample, sampled } from '../../../properties/setup/sample';
import { packageDirectory } from '../../../reports';
import { candidateIssues } from '../../../reports/defects/upstream';
import { shellWord } from '../../../src/base/helpers/shell';
import type { MakeCluster } from '../../stage';
import { behindGrpcProxy } from '../../cluster/targets/grpcProxy';
import { makeTarget, type TargetChoice } from '../../cluster/targets/makeTarget';
import { situations } from '.';
import { runSituation } from '../harness/situationRun';
import { plantedDefects, undoesLastChange, type Plant } from './testing/plantedDefects';
import { nodeArgvFor } from './testing/plants';
import { releasedBugs, type ReleasedBug } from './testing/releasedBugs';

const LIMIT_MS = 1_800_000;
const runsAll = process.env['MUTANTS'] === 'all';
const byDefault = [
  'watch-from-compaction',
  'watches-after-errors',
  'leases-after-errors',
  'pages-while-one-key-changes',
  'start-up-after-a-long-history',
  'stored-leases',
  'stored-alarms',
  'stored-permissions',
  'keys-after-a-restart',
  'keys-after-a-kill',
  'keys-after-a-failover',
];

// Most situations wait for much of their time, so the long list runs several at once.
const check = runsAll ? it.concurrent : it;
const root = mkdtempSync(join(tmpdir(), 'crucible-planted-'));
const newDirectory = (): string => mkdtempSync(join(root, 'run-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

function binaryOf(version = '3.5.0', program = 'etcd'): string {
  const file = resolve(process.env['ETCDS'] ?? '', `${program}-${version}`);
  if (existsSync(file)) return file;
  throw new Error(`${file} is missing: run UTL=1 .ci/buildEtcd "$ETCDS" ${version}`);
}

/** Runs a situation once. Its signatures must have these kinds, or be just its name. */
async function expectFindings(
  name: string,
  makeCluster: MakeCluster,
  kinds: readonly string[],
): Promise<readonly Finding[]> {
  const situation = situations.find((one) => one.name === name)!;
  // The reference gets its proxy from this test.
  const needs = situation.needs.filter((need) => need !== 'grpcProxy');
  const run = await runSituation({ ...situation, needs }, 1, {
    makeCluster,
    directory: newDirectory(),
    seed: 'test',
    // Only the crash sweep heeds this. With peers, the kind of its finding would depend on timing.
    memberCount: 1,
  });
  const findings = [...run.crashes, ...run.failures].map(({ finding }) => finding);
  // Some situations share the signature of a saved plan.
  const own = situation.names?.signature ?? name;
  const actual = new Set(findings.map(({ signature, kind }) => (signature === own ? own : kind)));
  const story = JSON.stringify([run.judgement, ...findings.map(({ observed }) => observed)]);
  expect({ kinds: [...actual], story }).toStrictEqual({ kinds, story });
  return findings;
}

/** Returns one member of the reference, with a companion that only accepts connections. */
function withDatabase(nodeArgv: readonly string[]): TargetChoice {
  const main = join(packageDirectory(), 'dist', 'src', 'cli', 'main.js');
  const file = join(newDirectory(), 'cluster.yaml');
  const urls = (use: string, port: string): string =>
    `--listen-${use}-urls http://127.0.0.1:{${port}}`;
  const node = [process.execPath, ...nodeArgv, main].map(shellWord).join(' ');
  const flags = `--name m1 --data-dir {data} ${urls('client', 'port')} ${urls('peer', 'peerPort')}`;
  const server = "net.createServer((one) => one.on('error', String)).listen({port}, '127.0.0.1')";
  const command = `env DATABASE_PORT={database.port} ${node} serve ${flags}`;
  const companions = { database: { command: [process.execPath, '-e', server] } };
  writeFileSync(file, JSON.stringify({ command, companions }));
  return { kind: 'cluster', file };
}

function planted(name: string, { patches, electionMs }: Plant): MakeCluster {
  const nodeArgv = nodeArgvFor(patches, newDirectory());
  const environment = { NODE_OPTIONS: nodeArgv.map((word) => JSON.stringify(word)).join(' ') };
  const choice: TargetChoice = situations.some(
    (one) => one.name === name && one.needs.includes('companion'),
  )
    ? withDatabase(nodeArgv)
    : { kind: 'reference', runtime: 'process', environment };
  return async (place, options) => {
    const cluster = await makeTarget(choice, place, {
      ...options,
      ...(electionMs && { electionMs }),
    });
    return options.grpcProxy ? behindGrpcProxy(cluster, binaryOf()) : cluster;
  };
}

function released({ version, newer, flags = [], restoreEdit }: ReleasedBug): MakeCluster {
  let binary = binaryOf(version);
  if (restoreEdit !== undefined) {
    const directory = newDirectory();
    copyFileSync(binary, (binary = join(directory, 'etcd')));
    const tool = shellWord(binaryOf(version, 'etcdutl'));
    const script = `#!/bin/sh\nexec ${tool} $(echo "$@" | sed ${shellWord(restoreEdit)})\n`;
    writeFileSync(join(directory, 'etcdutl'), script, { mode: 0o755 });
  }
  const binaries = { binary, ...(newer && { newer: binaryOf(newer) }) };
  return (place, options) =>
    makeTarget({ kind: 'etcd', runtime: 'process', flags, ...binaries }, place, options);
}

const plants = Object.entries(plantedDefects).filter(
  ([name]) => runsAll || byDefault.includes(name),
);

sampled(2, check).each(plants.map(([name, plant]) => [name, plant.what, plant] as const))(
  '%s fails on a member that %s',
  async (name, _, plant) => {
    await expectFindings(name, planted(name, plant), plant.kinds ?? [name]);
  },
  LIMIT_MS,
);

beyondSample(it)(
  'a situation that measures time notices a deleted key that comes back',
  async () => {
    const name = 'start-up-after-a-long-history';
    const [finding] = await expectFindings(name, planted(name, undoesLastChange), [
      'changed-by-restart',
    ]);
    expect(finding!.expected).toContain('it was deleted');
  },
  LIMIT_MS,
);

it(
  'a test that needs a full store is skipped if a cluster file cannot set the quota',
  async () => {
    const situation = situations.find(({ name }) => name === 'nested-writes-without-space')!;
    const { judgement } = await runSituation(situation, 1, {
      makeCluster: (place, options) => makeTarget(withDatabase([]), place, options),
      directory: newDirectory(),
      seed: 'test',
    });
    expect(judgement.verdict).toBe('skipped');
  },
  LIMIT_MS,
);

if (runsAll) {
  check.each(Object.entries(releasedBugs))(
    '%s fails on a release of etcd',
    async (name, bug) => {
      const [finding] = await expectFindings(name, released(bug), [bug.kind ?? name]);
      const issues = candidateIssues(name, finding!).map(({ id }) => id);
      expect(issues).toEqual(expect.arrayContaining(bug.issue === undefined ? [] : [bug.issue]));
    },
    LIMIT_MS,
  );
} else it.todo('skipped: the defects of the other situations need MUTANTS=all');
