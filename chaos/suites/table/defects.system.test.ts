/** Tests what a table says of one planted defect: one finding, with its plan, or as a race. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { makeTarget } from '../../cluster/targets/makeTarget';
import type { MakeCluster } from '../../stage';
import { runScript } from '../../stage/script/runScripts';
import { nodeArgvFor, type PlantedDefect } from '../fixed/testing/plants';
import { rowsNamed } from './profiles';
import { resultsOfTable, whyUntested } from './results';
import { validateFully } from './validate';

jest.setTimeout(900_000);

const root = mkdtempSync(join(tmpdir(), 'crucible-defects-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

function beforeProposal(first: string): PlantedDefect {
  const module = 'server/assembly/memberBackend';
  return { module, className: 'MemberBackend', method: 'propose', first };
}

/** Runs the rows that these texts name, on reference members with one defect. */
async function tableOf(defect: PlantedDefect, memberCount: number, names: readonly string[]) {
  const directory = mkdtempSync(join(root, 'run-'));
  const words = nodeArgvFor([defect], directory).map((word) => JSON.stringify(word));
  const environment = { NODE_OPTIONS: words.join(' ') };
  const makeCluster: MakeCluster = (place, options) =>
    makeTarget({ kind: 'reference', runtime: 'process', environment }, place, options);
  const only = names.flatMap((name) => rowsNamed('etcd', name)).map(({ what }) => what);
  const cluster = await makeCluster(directory, { memberCount });
  const validated = await validateFully({
    cluster,
    only,
    directory,
    clusterForScript: makeCluster,
  });
  const wrong = validated.table.findings.filter(({ result }) => result === 'wrong');
  const failures = resultsOfTable(validated).filter(({ verdict }) => verdict === 'fail');
  return { validated, wrong, failures };
}

it('rows that fail with the same plan are one finding, whose script shows it', async () => {
  // A key that has been deleted gets an old value when it is written again.
  const tombstones: PlantedDefect = {
    module: 'kv/stateMachine',
    className: 'StateMachine',
    method: 'execute',
    first: `const [{ kind, request }] = given;
    const written = (this.written ??= new Set()), gone = (this.gone ??= new Set());
    if (kind === 'put') written.add(request.key);
    if (kind === 'deleteRange' && !request.rangeEnd && written.has(request.key))
      gone.add(request.key);
    if (kind === 'put' && gone.has(request.key))
      given[0] = { ...given[0], request: { ...request, value: 'old' } };`,
  };
  const { wrong, failures } = await tableOf(tombstones, 1, ['delet', 'revision']);
  expect(wrong.length).toBeGreaterThan(0);
  expect(failures.map(({ finding }) => finding!.title)).toEqual([
    expect.stringMatching(/^A range returns .* once its key is recreated$/),
  ]);
  const script = failures[0]!.counterexample!.script!;
  expect((await runScript(script))?.outcome).toBe('reproduced');
});

it('a store that writes only at its leader fails one row', async () => {
  const leaderOnly = beforeProposal(`if (this.status().leader !== this.memberId) {
    const { KvError } = require(path + '/../../../kv/types');
    return Promise.reject(new KvError('unavailable', 'not leader'));
  }`);
  const { validated, wrong } = await tableOf(leaderOnly, 3, ['followers', 'put and get']);
  const others = validated.table.findings.filter(({ result }) => result !== 'works');
  expect(others.map(({ title }) => title)).toEqual(['a follower accepts writes']);
  expect(wrong).toEqual(others);
  expect(validated.incidents).toEqual([]);
});

it('a run none of whose rows was tested says so', async () => {
  const noLeases = beforeProposal(`if (given[0].kind === 'leaseGrant') {
    const { KvError } = require(path + '/../../../kv/types');
    return Promise.reject(new KvError('failedPrecondition', 'no leases'));
  }`);
  const { validated } = await tableOf(noLeases, 1, ['revoked lease']);
  expect(whyUntested(validated)).toMatch(/was not tested/);
});
