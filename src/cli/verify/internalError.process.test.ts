/** When the checker throws, each command blames raft-crucible and names the history. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { workloads } from '../../../chaos';
import { runScenarioList, runSuite, workloadTests } from '../../../chaos/run/testing/parts';
import { underFaults } from '../../../chaos/suites/harness/underFaults';
import { endpoints } from '../../../chaos/cluster/targets/live/endpoints';
import { catalogue } from '../../../models/rules/catalogue';
import { overallVerdict } from '../../../reports';
import { readHistory } from '../../history';
import { runCheck } from '../commands/check';
import { exitCodes } from '../../base/runtime/command/exitCodes';
import { FaultyStore } from '../../../chaos/testing/faultyStores/faultyStore';

let directory: string;
let store: FaultyStore;

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), 'crucible-internal-'));
  store = await FaultyStore.start({});
  jest.spyOn(catalogue.durable, 'check').mockImplementation(() => {
    throw new Error('planted');
  });
});

afterEach(async () => {
  jest.restoreAllMocks();
  await store.close();
  rmSync(directory, { recursive: true, force: true });
});

function expectInternalError(text = ''): void {
  expect(text).toContain('a bug in raft-crucible, not in the store: Error: planted, at ');
  const file = /attach the history (.*)/.exec(text)![1]!;
  expect(readHistory(readFileSync(file, 'utf8')).operations.length).toBeGreaterThan(0);
}

it('verify is inconclusive when the checker throws, and runs the next workload', async () => {
  const report = await runSuite(
    { tests: workloadTests(['txn', 'kv'], 20, 2) },
    { target: { kind: 'endpoints', urls: store.urls, isOwn: true } },
    { seed: 'internal', directory },
  );
  expect(overallVerdict(report.properties)).toBe('unknown');
  const inconclusive = report.properties.filter(({ verdict }) => verdict === 'unknown');
  expect(inconclusive.map(({ id }) => id)).toEqual(['txn/run', 'kv/run']);
  for (const { reason } of inconclusive) expectInternalError(reason);
});

it('chaos is inconclusive when the checker throws', async () => {
  const load = { workload: workloads['txn']!(), faults: [], seconds: 0.2, clients: 2 };
  const named = { name: 'short', promise: 'It works', needs: [], seconds: 1 };
  const [result] = await runScenarioList({
    scenarios: [{ ...named, tests: [{ ...named, run: (stage) => underFaults(stage, load) }] }],
    seed: 'internal',
    seconds: 1,
    directory,
    makeCluster: () => Promise.resolve(endpoints({ urls: store.urls, isOwn: true })),
  });
  expect(result!.properties[0]!.verdict).toBe('unknown');
  expectInternalError(result!.properties[0]!.reason);
});

it('check exits with the internal error code when the checker throws', async () => {
  const file = join(directory, 'history.jsonl');
  const read = { id: 0, process: 0, f: 'read', time: 1 };
  const meta = { judge: { rules: ['durable'] } };
  const lines = [{ meta }, { ...read, type: 'invoke' }, { ...read, type: 'ok', value: null }];
  writeFileSync(file, lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
  let errors = '';
  const io = { out: () => undefined, err: (text: string) => (errors += text), now: () => 0 };
  expect(await runCheck([file], {}, io)).toBe(exitCodes.internal);
  expectInternalError(errors);
});
