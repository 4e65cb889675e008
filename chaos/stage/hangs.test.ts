/** A silent member hangs only if no fault, lost quorum or busy machine explains its silence. */
import type { EtcdClient } from '../../src/etcd/client';
import * as machine from '../time/machine';
import { pause } from '../time/wait';
import { hangInScript } from './hangs';
import { Stage } from './stage';
import { stubCluster } from './testing';

const CLIENT_URL = 'http://127.0.0.1:1';
const names = ['m1', 'm2', 'm3'];
const noop = (): Promise<void> => Promise.resolve();

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

interface State {
  /** The members that respond to nothing. */
  readonly silent?: readonly string[];
  /** The members that respond only to serializable reads. */
  readonly withoutQuorum?: readonly string[];
  readonly script?: (stage: Stage) => Promise<void>;
  readonly diskMs?: number;
}

async function hangIn({ silent = [], withoutQuorum = [], script = noop, diskMs = 1 }: State) {
  const members = () =>
    names.map((name) => ({
      name,
      clientUrl: CLIENT_URL,
      pid: undefined,
      state: 'running' as const,
    }));
  const faults = { kill: noop, start: noop, cut: noop, mendAll: noop, pause: noop, resume: noop };
  const cluster = stubCluster(CLIENT_URL, { members, ...faults, limit: noop });
  await using stage = await Stage.open(cluster, { name: 'test', seed: 'test' });
  await script(stage);
  const range = async ({ serializable = false }, { endpoint = 0, timeoutMs = 0 }) => {
    const name = names[endpoint]!;
    if (!silent.includes(name) && (serializable || !withoutQuorum.includes(name)))
      return { type: 'ok' };
    await pause(timeoutMs);
    return { type: 'info', code: 'deadlineExceeded' };
  };
  jest.spyOn(stage, 'connect').mockReturnValue({ range, close: noop } as unknown as EtcdClient);
  jest.spyOn(machine, 'touchDisk').mockImplementation(() => pause(diskMs));
  return (await Promise.all([hangInScript(stage), jest.advanceTimersByTimeAsync(120_000)]))[0];
}

const restartM2 = (stage: Stage) => stage.restart(['m2'], 'kill');
const partitionM2 = ({ cluster }: Stage) => cluster.cut('m2', 'm1').then(() => cluster.mendAll());
const pauseM2 = ({ cluster }: Stage) => cluster.pause('m2').then(() => cluster.resume('m2'));

it.each([
  ['partition', partitionM2],
  ['pause', pauseM2],
])('a member hangs if it responds to nothing after a healed %s', async (_, script) => {
  expect(await hangIn({ silent: ['m2'], script })).toMatchObject({
    actual: 'no response for 20 s, although m2 is running and its faults were healed',
    kind: { kind: 'hang' },
    isShared: false,
  });
});

it('a restarted member hangs if it is silent while the others respond', async () => {
  expect(await hangIn({ silent: ['m2'], script: restartM2 })).toMatchObject({
    actual: 'no response for 20 s, although m2 is running after its restart',
    kind: { kind: 'hang' },
    isShared: false,
  });
});

it('members hang without any fault, and all tests then share one finding', async () => {
  expect(await hangIn({ silent: names })).toMatchObject({ kind: { kind: 'hang' }, isShared: true });
});

it.each<[string, State]>([
  ['all members respond', { script: restartM2 }],
  ['the cluster has lost its quorum', { withoutQuorum: names }],
  [
    'a restarted member lacks a quorum',
    { silent: ['m2'], withoutQuorum: names, script: restartM2 },
  ],
  ['a healed member is only behind', { withoutQuorum: ['m2'], script: partitionM2 }],
  ['a healed member lacks a quorum', { silent: ['m2'], withoutQuorum: names, script: partitionM2 }],
  ['a member has limits', { silent: ['m2'], script: ({ cluster }) => cluster.limit('m2', {}) }],
  ['a partition is active', { silent: ['m3'], script: (stage) => stage.cluster.cut('m1', 'm2') }],
])('nothing hangs if %s', async (_, state) => {
  expect(await hangIn(state)).toBeUndefined();
});

it('nothing can be said about a hang if the disk of this machine is stalled', async () => {
  await expect(hangIn({ silent: names, diskMs: 3_000 })).rejects.toThrow('machine is too busy');
});
