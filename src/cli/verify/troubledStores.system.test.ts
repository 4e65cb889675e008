/** Runs `validate` and `verify` on stores that freeze, stall on a request, or survive a panic. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { programEnvironment } from '../../../chaos/cluster/targets/processes/programEnvironment';
import { beyondSample, sampled } from '../../../properties/setup/sample';
import type { ApiTable, RunReport } from '../../../reports';
import { exitCodes } from '../../base/runtime/command/exitCodes';
import { packageDirectory } from '../../base/runtime/packageDirectory';

const MAIN = join(packageDirectory(), 'dist', 'src', 'cli', 'main.js');
const MEMBER = join(packageDirectory(), 'chaos', 'testing', 'faultyStores', 'troubledMember.cjs');
const directory = mkdtempSync(join(tmpdir(), 'crucible-troubled-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));
let runCount = 0;
// A hang takes half a minute to prove, and a busy machine's time does not count towards that.
jest.setTimeout(600_000);

function crucible<Output>(command: string, trouble: string, words: readonly string[] = []) {
  const file = join(directory, `${trouble}-${++runCount}.yaml`);
  const node = `"${process.execPath}"`;
  const urls = '--listen-client-urls http://127.0.0.1:{port} --listen-peer-urls http://127.0.0.1:0';
  const store = { command: `${node} "${MAIN}" serve --data-dir {data}/store ${urls}` };
  const member = `${node} "${MEMBER}" {port} {store.port} ${trouble}`;
  writeFileSync(file, JSON.stringify({ name: trouble, command: member, companions: { store } }));
  const options = { cwd: directory, env: programEnvironment(), maxBuffer: 2 ** 26 };
  return new Promise<Output & { status: unknown }>((resolve) => {
    execFile(
      process.execPath,
      [MAIN, command, file, '--json', ...words],
      options,
      (error, stdout) =>
        resolve({ ...(JSON.parse(stdout || '{}') as Output), status: error?.code ?? 0 }),
    );
  });
}

/** Periodic progress is not tested, because the cluster file sets no short interval. */
const others = ({ findings }: ApiTable) =>
  findings.filter(({ title, result }) => result !== 'works' && title !== 'progress at intervals');

describe('validate', () => {
  sampled(1, it.concurrent).each([
    ['stalls', 'put: a value of 1 MiB', 'noResponse', 'put "validate/'],
    ['panics', 'defragment', 'wrong', 'panicked at src/store.rs:42'],
    ['exits', 'defragment', 'wrong', 'exit code 101'],
  ])('blames one row if the store %s', async (trouble, title, result, text) => {
    const table = await crucible<ApiTable>('validate', trouble, ['--markdown', `${trouble}.md`]);
    expect(others(table)).toMatchObject([
      { title, result, how: expect.stringContaining(text) as string },
    ]);
    expect([table.status, table.incidents]).toEqual([exitCodes.violated, []]);
    const markdown = readFileSync(join(directory, `${trouble}.md`), 'utf8');
    expect(markdown.match(/^\|.*❌/gm)).toHaveLength(1);
    expect(markdown.match(/^\|.*\]\(https:/gm)).toHaveLength(table.findings.length);
  });

  beyondSample(it.concurrent)('blames no row if the writes freeze after each start', async () => {
    const table = await crucible<ApiTable>('validate', 'freezesWrites', [
      '--profile',
      'kubernetes',
    ]);
    expect(others(table)).toEqual([]);
    expect([table.status, table.incidents]).toMatchObject([exitCodes.violated, [{ kind: 'hang' }]]);
  });
});

describe('verify', () => {
  type Result = RunReport & { causes: readonly { signature: string; places: string[] }[] };

  beyondSample(it.concurrent)(
    'reports a survived panic once, whichever parts meet it',
    async () => {
      const words = '--only api,requests --request-seconds 1 --seed 1 --out panics'.split(' ');
      const { causes, properties } = await crucible<Result>('verify', 'panics', words);
      expect(causes).toMatchObject([{ finding: { formerSignature: 'crash:store.rs:42' } }]);
      expect(causes[0]!.places.toSorted()).toEqual(['api', 'requests']);
      expect(properties.find(({ id }) => id === 'requests-alive')!.verdict).toBe('fail');
    },
  );

  beyondSample(it.concurrent)(
    'restarts a member whose writes freeze, and the workload goes on',
    async () => {
      const words = ['--only', 'workloads', '--workload', 'kv', '--seed', '1', '--out', 'freezes'];
      const { causes, faults, properties } = await crucible<Result>(
        'verify',
        'freezesWrites',
        words,
      );
      expect(causes.map(({ signature }) => signature)).toEqual(['hang']);
      expect(
        properties.find(({ finding }) => finding?.kind === 'hang')!.finding!.step,
      ).toBeDefined();
      expect(faults.map(({ name }) => name)).toContain('restart after a failure');
    },
  );
});
