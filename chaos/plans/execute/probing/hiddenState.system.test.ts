/** Each plan triggers a planted defect that no step of it reads, and passes without that defect. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { sampled } from '../../../../properties/setup/sample';
import { PutRequest } from '../../../../src/api';
import { op } from '../../../../src/history';
import { soloClusters } from '../../../suites/searches/requests/testing/soloCluster';
import type { MakeCluster } from '../../../stage';
import { clusterWithDefect } from '../../../suites/fixed/testing/plants';
import type { Plan } from '../../format/plan';
import { Executor } from '../executor';

jest.setTimeout(600_000);

const SCRATCH = mkdtempSync(join(tmpdir(), 'crucible-hidden-'));
afterAll(() => rmSync(SCRATCH, { recursive: true, force: true }));

function executorOf(makeCluster: MakeCluster) {
  const directory = mkdtempSync(join(SCRATCH, 'run-'));
  return new Executor({
    makeCluster,
    directory,
    isKubernetes: false,
    signal: new AbortController().signal,
  });
}

/** Runs a plan on reference members that run `code` before they apply each command. */
async function outcomeOf(plan: Plan, code: string) {
  const first = `const command = given[0].command ?? given[0]; ${code}`;
  const defect = { module: 'kv/stateMachine', className: 'StateMachine', method: 'apply', first };
  const executor = executorOf((directory) =>
    Promise.resolve(
      clusterWithDefect(defect, directory, plan.cluster.members, {
        directory: join(directory, 'cluster'),
      }),
    ),
  );
  const { failure, doubt } = await executor.run(plan, { isKnown: () => false });
  return failure?.symptom ?? doubt ?? 'passed';
}

const request = PutRequest.create({ key: Buffer.from('a'), value: Buffer.from('raw') });
const forgetsPrevious = "if (command.kind === 'put') command.request.prevKv = false;";
const putWithPrevious = op.put('a', '2', { prevKv: true });

sampled(1).each<[string, Plan, string, RegExp]>([
  [
    'a follower that keeps the keys of a revoked lease',
    { cluster: { members: 3 }, steps: [op.put('a', '1', { lease: '1' })] },
    "if (process.argv.includes('m2') && command.kind === 'leaseRevoke' && command.id === 1n)" +
      ' command.id = 7n;',
    /^diverged:/,
  ],
  [
    'a wrong response after a raw call',
    { cluster: { members: 1 }, steps: [{ f: 'call', rpc: 'put', request }, putWithPrevious] },
    forgetsPrevious,
    /^wrong-.*:put$/,
  ],
  [
    'a wrong response after the writes of other clients',
    {
      cluster: { members: 1 },
      steps: [{ ...op.put('a', '1'), clients: 2, times: 3 }, { f: 'compare' }, putWithPrevious],
    },
    forgetsPrevious,
    /^wrong-.*:put$/,
  ],
  [
    'the loss of the last of many initial keys',
    { cluster: { members: 1, keys: 2_345 }, steps: [] },
    'for (const { request } of command.request?.success ?? [])' +
      " if (request.key === '!2344') request.key = '!0';",
    /^missing-writes$/,
  ],
])('a case notices %s', async (_, plan, code, symptom) => {
  expect(await outcomeOf(plan, code)).toMatch(symptom);
  expect(await outcomeOf(plan, '')).toBe('passed');
});

sampled(1).each([
  [{ catchUpMs: 1_200 }, false],
  [{ losesDataOnRestart: true }, true],
])('whether a restarted member with %j lacks writes is %s', async (defects, isMissing) => {
  const executor = executorOf(soloClusters(defects));
  // The wait keeps the runner from comparing the member with its state before the kill.
  const steps = [op.put('a', '1'), { f: 'kill' }, { f: 'wait', ms: 0 }, { f: 'recover' }] as const;
  const { failure } = await executor.run(
    { cluster: { members: 1 }, steps },
    { isKnown: () => false, lastPhase: 'checks' },
  );
  expect(failure?.symptom === 'missing-writes').toBe(isMissing);
});
