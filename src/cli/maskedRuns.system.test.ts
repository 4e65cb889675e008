/**
 * Runs each command twice. The second time, words from its first result are the values of `--env`.
 * Nothing that a program reads may change, and no secret may leak.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';

import type { Step } from '../../chaos/plans/format/plan';
import { planText } from '../../chaos/plans/format/planFile';
import { describeWithEtcd } from '../../chaos/testing';
import { sampled } from '../../properties/setup/sample';
import type { ApiTable } from '../../reports';
import type { StoredResult } from '../../reports/result/resultFile';
import { wordsIn } from '../../reports/result/testing';
import { op } from '../history';

jest.setTimeout(600_000);

const MAIN = join(__dirname, '../../dist/src/cli/main.js');
const ROOT = mkdtempSync(join(tmpdir(), 'crucible-masked-'));
afterAll(() => rmSync(ROOT, { recursive: true, force: true }));

const WORDS_MAX = 60;
const fewRuns = { numRuns: 1, endOnFailure: true };

const clusterFile = (start: string): string => `name: store-under-test
files:
  a.yaml: |
    password: >-
      MadeUpFolded
    passphrase: my MadeUpPhrase words
    args: ["--password", "MadeUpList"]
  b.xml: <password>MadeUpXml</password>
  c.conf: MadeUpWithoutName {port}
command: |
  export ETCDCTL_USER=root:MadeUpUser
  true --password \\
    MadeUpNextLine -H 'Authorization: MadeUpHeader'
  cat {config}/a.yaml {config}/b.xml; echo " $PLAIN"
  ${start}
  exec etcd --data-dir {data}/etcd --max-txn-ops=1 --max-request-bytes=2000 \\
    --listen-peer-urls http://127.0.0.1:{peerPort} \\
    --listen-client-urls http://127.0.0.1:{port} --advertise-client-urls http://127.0.0.1:{port}
`;

const transaction = op.txn({ success: [op.put('a', '1'), op.put('b', '1')] });
const kill: Step = { f: 'kill', member: 'all' };

/** A new working directory. It keeps what the commands print, to be searched for secrets. */
function newPlace(start: string, values: readonly string[]) {
  const cwd = mkdtempSync(join(ROOT, 'case-'));
  const store = join(mkdtempSync(join(ROOT, 'store-')), 'cluster.yaml');
  writeFileSync(store, clusterFile(start));
  const variables = ['PLAIN=MadeUpVariable', ...values.map((value, i) => `WORD_${i}=${value}`)];
  const crucible = (...words: readonly string[]) => {
    const result = spawnSync(process.execPath, [MAIN, ...words], { cwd, encoding: 'utf8' });
    writeFileSync(join(cwd, 'terminal'), result.stdout + result.stderr, { flag: 'a' });
    return result;
  };
  const read = (file: string): string => readFileSync(join(cwd, file), 'utf8');
  const textsIn = (folder: string): readonly string[] =>
    readdirSync(join(cwd, folder), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => `${name}: ${readFileSync(join(parentPath, name), 'utf8')}`);
  const target = ['--target', store, ...variables.flatMap((setting) => ['--env', setting])];
  return { crucible, read, textsIn, target };
}

type Place = ReturnType<typeof newPlace>;

interface Observation {
  readonly result: object;
  readonly decisions: Readonly<Record<string, unknown>>;
}

const night =
  (...steps: readonly Step[]) =>
  (place: Place) =>
    nightOf(steps, place);

function nightOf(steps: readonly Step[], { crucible, read, textsIn, target }: Place): Observation {
  const planFile = join(ROOT, 'plan.json');
  writeFileSync(planFile, planText({ cluster: { members: 1 }, steps }));
  const explore = ['chaos', 'explore', '--plan', planFile, '--seed', '1', ...target];
  const known = ['--known', 'known/known.yaml'];
  const first = crucible(...explore, '--out', 'nights');
  const result = JSON.parse(read('nights/latest/result.json')) as StoredResult;
  const later = [
    crucible('report', 'nights/latest', '--exit-code'),
    crucible('report', 'nights', '--exit-code', ...known, '--update-known'),
    crucible(...explore, '--out', 'nights', '--earlier', 'nights', ...known),
  ];
  const decisions = {
    exitCodes: [first, ...later].map(({ status }) => status),
    findings: result.properties.map(({ id, verdict, finding, counterexample }) => {
      const { signature, plan } = finding ?? {};
      return { id, verdict, signature, plan, script: counterexample?.script?.run?.outcome };
    }),
    // An entry expires some days after its run, and midnight may lie between two runs.
    stored: textsIn('known').map((text) => text.replaceAll(/until: [\d-]+/g, '')),
  };
  expect(decisions.exitCodes[0]).toBe(1);
  return { result, decisions };
}

function validation({ crucible, target }: Place): Observation {
  const outputs = ['--json', '--markdown', 'README.md', '--html', 'table.html'];
  const { status, stdout } = crucible('validate', ...target, '--profile=kubernetes', ...outputs);
  const result = JSON.parse(stdout) as ApiTable;
  const rows = result.findings.map(({ what, title }) => `${what} ${title}`);
  expect(status).toBe(1);
  return { result, decisions: { profile: result.profile, version: result.version, rows } };
}

const PANIC_AT_RESTART =
  '[ -e {data}/etcd ] && echo "panic: runtime error: cannot authenticate with $PLAIN" && exit 2';

describeWithEtcd('words from a result, as values of --env, change no decision', () => {
  sampled(1).each([
    ['of validate', validation, ''],
    ['of a night with a wrong response', night(transaction), ''],
    [
      'of a night with a panic that holds a secret',
      night(op.put('a', '1'), kill),
      PANIC_AT_RESTART,
    ],
  ])('%s', (_, observe, start) => {
    const observed = (values: readonly string[]): Observation => {
      const place = newPlace(start, values);
      const observation = observe(place);
      const leaks = place.textsIn('.').flatMap((text) => /.{0,60}MadeUp\w*/.exec(text)?.[0] ?? []);
      expect(leaks).toEqual([]);
      return observation;
    };
    const plain = observed([]);
    const always = ['raft-crucible', 'kubernetes', 'store-under-test', 'runtime error'];
    const words = fc.shuffledSubarray(wordsIn(plain.result), { minLength: WORDS_MAX });
    const isUnchanged = fc.property(words, (values) => {
      const { decisions } = observed([...always, ...values.slice(0, WORDS_MAX)]);
      expect(decisions).toEqual(plain.decisions);
    });
    fc.assert(isUnchanged, fewRuns);
  });
});
