/** Tests which members get the rows of a table, and `--only`. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { sampled } from '../../../properties/setup/sample';
import { packageDirectory } from '../../../src/base/runtime/packageDirectory';
import { stubCluster } from '../../stage/testing';
import { makeTarget } from '../../cluster/targets/makeTarget';
import { programEnvironment } from '../../cluster/targets/processes/programEnvironment';
import { referenceProcess } from '../../cluster/targets/processes/referenceProcess';
import { TargetError, type Cluster } from '../../cluster/targets/target';
import { quickTimings } from '../../testing';
import { combined, startFront } from '../../testing/alteredStores/front';
import { generatedStores } from '../../testing/alteredStores/generatedStores';
import { rowsNamed } from './profiles';
import { clustersOf, validate } from './validate';

jest.setTimeout(600_000);

const directory = mkdtempSync(join(tmpdir(), 'crucible-members-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

it.each([
  ['store {port}', 1],
  ['store {port} --join {m2.peerPort}', undefined],
])('the cluster file with "%s" runs alone with %s member', async (command, count) => {
  const file = join(directory, 'store.yaml');
  writeFileSync(file, JSON.stringify({ members: 3, command }));
  const { alone } = await clustersOf(
    (place, options) => makeTarget({ kind: 'cluster', file }, place, options),
    directory,
  );
  expect(alone?.description.memberCount).toBe(count);
});

sampled(1).each([
  [['KV.Range freezes RangeResponse.kvs.value'], ['a follower reads the latest write']],
  [
    ['KV.Put does nothing', 'Watch.Watch drops Event.type'],
    ['a follower accepts writes', 'a follower sends the events of writes at the leader'],
  ],
])('a follower where %j fails only its own rows', async (ids, titles) => {
  await using store = await referenceProcess({ ...quickTimings, memberCount: 1 }).start();
  const leader = { ...store.members()[0]!, name: 'm2' };
  const defects = generatedStores.filter(({ id }) => ids.includes(id)).map((one) => one.create());
  using front = await startFront(new URL(leader.clientUrl).host, combined(defects));
  const cluster = stubCluster('', {
    description: { target: 'stub', how: 'in this test', memberCount: 2 },
    capabilities: new Set(['leader']),
    members: () => [{ ...leader, name: 'm1', clientUrl: front.url }, leader],
    leader: () => Promise.resolve(leader.name),
  });
  const alone: Cluster = {
    ...stubCluster(''),
    start: () => Promise.reject(new TargetError('notReady', 'it waits for its peers')),
  };
  const only = ['put and get', ...rowsNamed('etcd', 'followers').map(({ what }) => what)];
  const { findings } = await validate({ cluster, alone, only });
  expect(findings[0]!.result).toBe('works');
  const wrong = findings.filter(({ result }) => result === 'wrong');
  expect(wrong.map(({ title }) => title)).toEqual(titles);
});

describe('validate --only', () => {
  const main = join(packageDirectory(), 'dist', 'src', 'cli', 'main.js');
  const only = (name: string) =>
    spawnSync(process.execPath, [main, 'validate', 'reference', '--only', name], {
      env: programEnvironment(),
      encoding: 'utf8',
    });

  it('prints the messages of one row, without passwords or tokens', () => {
    const { stdout, status } = only('a login needs');
    expect(stdout).toMatch(/> (\d+) Authenticate \{"name":"root"\}\s+< \1 Authenticate/);
    expect(stdout).not.toMatch(/"(?:password|token)"/);
    expect([status, stdout]).toEqual([0, expect.stringContaining('1 of 1')]);
  });

  it('rejects a text that no row has', () => {
    expect(only('no such row').status).toBe(64);
  });
});
