/** Runs the commands on correct stores that lack etcd's habits, and on stores with one defect. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { planText } from '../../../chaos/plans/format/planFile';
import { programEnvironment } from '../../../chaos/cluster/targets/processes/programEnvironment';
import { clusterFileOf } from '../../../chaos/testing/alteredStores/clusterFile';
import { sampled, beyondSample } from '../../../properties/setup/sample';
import type { ApiTable, RunReport } from '../../../reports';
import { op } from '../../history';

jest.setTimeout(1_800_000);

const MAIN = join(__dirname, '../../../dist/src/cli/main.js');
const SCRATCH = mkdtempSync(join(tmpdir(), 'crucible-altered-'));
afterAll(() => rmSync(SCRATCH, { recursive: true, force: true }));

/** Runs a command in a directory of the test's own. */
function commandsIn(cwd = mkdtempSync(join(SCRATCH, 'test-'))) {
  const run = (words: string, store: string) => {
    const argv = [MAIN, ...words.split(' '), '--target', `cluster:${clusterFileOf(store, cwd)}`];
    return new Promise<{ code: unknown; stdout: string }>((resolve) => {
      execFile(process.execPath, argv, { cwd, env: programEnvironment() }, (error, stdout) =>
        resolve({ code: error?.code ?? 0, stdout }),
      );
    });
  };
  const report = () =>
    JSON.parse(readFileSync(join(cwd, 'reports/runs/latest/result.json'), 'utf8')) as RunReport;
  return { cwd, run, report };
}

const DROPS_COUNT = 'KV.Range drops RangeResponse.count';

sampled(1, describe).each([
  ['revisionZero,smallIds,optionalFields', ['works']],
  ['lateRevision,longTtls,wording', ['works', 'differs']],
])('a correct store with %s', (habits, results) => {
  it.concurrent('has no wrong row and no finding', async () => {
    const { run, report } = commandsIn();
    const parts = '--only api,requests,explore,situations,workloads';
    const work = '--request-seconds 1 --cases 2 --situation watch-from-compaction --workload kv';
    await run(`verify --seed habits ${parts} ${work}`, habits);
    const { api, properties } = report();
    expect(api!.findings.filter(({ result }) => !results.includes(result))).toEqual([]);
    expect(properties.flatMap(({ finding }) => finding?.observed ?? [])).toEqual([]);
    expect(properties.filter(({ verdict }) => verdict === 'ok').map(({ id }) => id)).toEqual(
      expect.arrayContaining(['requests', 'situations/watch-from-compaction']),
    );
  });

  beyondSample(it.concurrent)('gets a plan and a script that show a defect', async () => {
    const { cwd, run, report } = commandsIn();
    const steps = [op.put('a', '1'), op.range('a', { revision: 2 })];
    writeFileSync(join(cwd, 'plan.json'), planText({ cluster: { members: 1 }, steps }));
    const replay = 'replay plan.json';
    expect(await run(replay, habits)).toMatchObject({ code: 0 });
    expect(await run(replay, `${habits},${DROPS_COUNT}`)).toMatchObject({ code: 1 });
    const scripts = report().properties.flatMap((one) => one.counterexample?.script ?? []);
    expect(scripts).toMatchObject([{ run: { outcome: 'reproduced' } }]);
  });
});

it.concurrent('a store without the fields that Kubernetes ignores passes its profile', async () => {
  const { run, report } = commandsIn();
  const work = '--only api,explore --cases 4 --seed unread';
  const { code } = await run(`verify --profile kubernetes ${work}`, 'unreadFields');
  expect(report().properties.flatMap(({ finding }) => finding?.observed ?? [])).toEqual([]);
  expect(code).toBe(0);
});

beyondSample(it.concurrent)(
  'validate accepts the rows of --known, and ends with the new ones',
  async () => {
    const { run } = commandsIn();
    const validate = 'validate --profile kubernetes --known known.yaml';
    const first = await run(`${validate} --update-known --json`, DROPS_COUNT);
    const { findings } = JSON.parse(first.stdout) as ApiTable;
    expect(first.code).toBe(0);
    expect(findings.filter(({ known }) => known)).toEqual(
      findings.filter(({ result }) => result === 'wrong'),
    );
    expect(findings.some(({ known }) => known)).toBe(true);
    const second = await run(validate, `${DROPS_COUNT},KV.Range ignores RangeRequest.revision`);
    expect(second.code).toBe(1);
    const ending = second.stdout.slice(second.stdout.lastIndexOf('  works '));
    expect(ending).toContain('get: a past revision');
    expect(ending).toMatch(/against\s+the\s+stored\s+record/);
  },
);
