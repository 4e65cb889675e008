import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HistoryRecorder } from '../../../src/history';
import { defineFault } from '../../cluster/faults/fault';
import { runNemesis } from '../../cluster/faults/nemesis';
import { Random } from '../../time/random';
import { stubCluster } from '../../stage/testing';
import { TargetError, type Cluster, type RunningCluster } from '../../cluster/targets/target';
import { scenarios } from '../fixed';
import { runScenarioList } from '../../run/testing/parts';
import { lowMemoryWarning } from './runScenario';
import { scenarioOf } from './scenario';

const DIRECTORY = mkdtempSync(join(tmpdir(), 'crucible-play-'));
afterAll(() => rmSync(DIRECTORY, { recursive: true, force: true }));

const byName = (...names: readonly string[]) =>
  scenarios.filter(({ name }) => names.includes(name));

/** A target that cannot inject faults or start, and counts the attempts to start it. */
function target(name: string): { readonly cluster: Cluster; readonly starts: () => number } {
  let starts = 0;
  const cluster: Cluster = {
    description: { target: name, how: 'nowhere', memberCount: 3 },
    capabilities: new Set(['ownStore', 'leader', 'compaction', 'hash']),
    start: () => {
      starts += 1;
      return Promise.reject(new TargetError('notReady', 'no response'));
    },
  };
  return { cluster, starts: () => starts };
}

async function runByName(cluster: Cluster, ...names: readonly string[]) {
  const results = await runScenarioList({
    scenarios: byName(...names),
    kind: cluster.description.target as 'etcd' | 'endpoints',
    seed: 'x',
    directory: DIRECTORY,
    seconds: 1,
    makeCluster: () => Promise.resolve(cluster),
    signal: new AbortController().signal,
    onProgress: () => undefined,
  });
  return results.flatMap(({ name, properties }) =>
    properties.map(({ verdict, reason }) => `${name} ${verdict}: ${reason}`),
  );
}

it('a run starts no cluster for a scenario whose faults are unsupported', async () => {
  const { cluster, starts } = target('etcd');
  const [line, ...others] = await runByName(cluster, 'kill');
  expect(line).toMatch(/^kill skipped: skipped, because /);
  expect(others).toEqual([]);
  expect(starts()).toBe(0);
});

it('a run connects to unresponsive endpoints only once for all scenarios', async () => {
  const { cluster, starts } = target('endpoints');
  const lines = await runByName(cluster, 'lag', 'leases', 'maintenance', 'memory', 'watchers');
  expect(starts()).toBe(1);
  expect(lines.filter((line) => line.includes('unknown'))).toHaveLength(1);
});

it('a deadline shortens fixed scenarios, and gives the timed ones the rest', async () => {
  const settings: object[] = [];
  const scenario = (name: string, seconds: number, tags: 'timed'[] = []) =>
    scenarioOf({
      name,
      promise: name,
      needs: [],
      seconds,
      tags,
      run: (_, { seconds: given, isShort }) => {
        settings.push({ name, minutes: tags.length > 0 ? Math.round(given / 60) : 0, isShort });
        return Promise.resolve([]);
      },
    });
  const runWithin = async (deadlineSeconds: number) => {
    await runScenarioList({
      scenarios: [scenario('fixed', 480), scenario('timed', 1, ['timed'])],
      seed: 'x',
      directory: DIRECTORY,
      deadlineSeconds,
      makeCluster: () => Promise.resolve(stubCluster('http://127.0.0.1:1')),
    });
    return settings.splice(0);
  };
  expect(await runWithin(1_200)).toEqual([
    { name: 'timed', minutes: 11, isShort: false },
    { name: 'fixed', minutes: 0, isShort: false },
  ]);
  expect(await runWithin(600)).toEqual([
    { name: 'timed', minutes: 6, isShort: true },
    { name: 'fixed', minutes: 0, isShort: true },
  ]);
});

it('lowMemoryWarning warns when a local etcd may need more memory than is free', () => {
  const [memory] = byName('memory');
  const warningFor = (target: string, gib: number) =>
    lowMemoryWarning(memory!, { target, how: '', memberCount: 3 }, gib * 2 ** 30);
  expect(warningFor('etcd', 4)).toMatch(/^memory .* up to 7.5 GiB of memory, and 4.0 GiB was free/);
  expect(warningFor('etcd', 8)).toBeUndefined();
  expect(warningFor('endpoints', 4)).toBeUndefined();
  expect(warningFor('reference', 4)).toBeUndefined();
});

it('a run adds the low-memory warning to a run that stopped early', async () => {
  const memorySpy = jest.spyOn(process, 'availableMemory').mockReturnValue(2 ** 30);
  const results = await runScenarioList({
    scenarios: byName('memory'),
    seed: 'x',
    directory: DIRECTORY,
    seconds: 1,
    makeCluster: () => Promise.resolve(target('etcd').cluster),
    signal: new AbortController().signal,
    onProgress: () => undefined,
  });
  memorySpy.mockRestore();
  expect(results[0]).toMatchObject({
    properties: [{ verdict: 'unknown' }],
    notes: [expect.stringContaining('1.0 GiB was free') as string],
  });
});

it('runNemesis counts a fault only if it actually took effect', async () => {
  const member = { name: 'm1', clientUrl: '', pid: 1, state: 'running' } as const;
  const cluster = {
    capabilities: new Set(),
    members: () => [member],
    status: () => Promise.resolve({ leaderId: 1n }),
  } as unknown as RunningCluster;
  const faultCounts = async (hasStruck: boolean) => {
    const noop = (): Promise<void> => Promise.resolve();
    const fault = defineFault({
      name: 'limit',
      needs: [],
      aim: 'all',
      colour: '#000000',
      inject: noop,
      heal: noop,
      hasStruck: () => hasStruck,
    });
    const result = await runNemesis({
      cluster,
      random: new Random('x'),
      recorder: new HistoryRecorder({ clock: () => 0 }),
      plan: [{ quietMs: 0, fault, holdMs: 0 }],
    });
    return result.counts.get('limit');
  };
  expect(await faultCounts(true)).toBe(1);
  expect(await faultCounts(false)).toBeUndefined();
});
