import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { overallVerdict } from '../../../reports';
import { readHistory } from '../../../src/history';
import { defaultFaults, faults } from '../../cluster/faults/faults';
import { reportOf } from '../../run/report';
import type { Cluster } from '../../cluster/targets/target';
import { endpoints } from '../../cluster/targets/live/endpoints';
import { etcdProcess } from '../../cluster/targets/processes/etcdProcess';
import { commandLine } from '../../cluster/targets/processes/processTable';
import { referenceProcess } from '../../cluster/targets/processes/referenceProcess';
import { describeWithEtcd, quickTimings } from '../../testing';
import { waitUntil } from '../../time/wait';
import { registerWorkload, txnWorkload } from '../../stage/workloads';
import { runChaos } from './underFaults';

/** Records the pids of a cluster, so that a test can verify that none is left running. */
function trackPids(cluster: Cluster, pids: number[]): Cluster {
  return {
    description: cluster.description,
    capabilities: cluster.capabilities,
    start: async (signal) => {
      const running = await cluster.start(signal);
      for (const { pid } of running.members()) if (pid !== undefined) pids.push(pid);
      return running;
    },
  };
}

describeWithEtcd('a chaos run on etcd', () => {
  let directory: string;

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'crucible-run-test-'));
  });

  afterEach(() => rmSync(directory, { recursive: true }));

  it('a chaos run does its counted work, records the history and passes all checks', async () => {
    const pids: number[] = [];
    const cluster = etcdProcess({ ...quickTimings, directory: join(directory, 'cluster') });
    const phases = new Set<string>();
    const result = await runChaos({
      target: trackPids(cluster, pids),
      workload: registerWorkload(),
      faults: [faults.kill('leader'), faults.pause('leader'), faults.partition('leader')],
      operations: 400,
      seed: 'test',
      directory,
      // The watch defects of etcd 3.4 are covered by other tests.
      watchers: 0,
      onProgress: ({ phase }) => phases.add(phase),
    });
    const verdicts = result.properties.map(({ id, verdict }) => [id, verdict]);
    const ids = [
      'linearizable',
      'linearizable-revisions',
      'durable',
      'headers',
      'revisions',
      'revisions-cluster',
      'agree',
      'replay',
      'available',
    ];
    const expected = [...ids, 'recovers', 'alive', 'exercised'].map((id) => [id, 'ok']);
    expect(verdicts).toEqual(expected);
    // The work is the same on any machine: each fault once, 400 operations and the final reads.
    expect(result.faults.map(({ count }) => count)).toEqual([1, 1, 1]);
    const finalReads = 3 * registerWorkload().finalReads().length;
    expect(result.properties.at(-1)!.evidence.counts!['responses']).toBe(400 + finalReads);
    for (const phase of ['starting', 'working', 'reading back', 'judging']) {
      expect(phases).toContain(phase);
    }
    const stored = readHistory(readFileSync(join(directory, 'history.jsonl'), 'utf8'));
    const storedOperations = stored.operations.map(({ line: _, ...operation }) => operation);
    expect(storedOperations).toEqual(result.history.history.operations);
    expect(stored.watch).toEqual(result.history.history.watch);
    expect(result.target).toMatchObject({ name: 'etcd', memberCount: 3 });
    for (const pid of pids) expect(commandLine(pid)).toBeUndefined();
    expect(existsSync(join(directory, 'cluster', 'm1.log'))).toBe(true);
    const report = reportOf([result], { title: 'chaos register', command: 'crucible chaos' });
    expect(overallVerdict(report.properties)).toBe('ok');
  });

  it('an aborted chaos run shuts down cleanly and checks the partial history', async () => {
    const pids: number[] = [];
    const abort = new AbortController();
    const cluster = etcdProcess({ ...quickTimings, directory: join(directory, 'cluster') });
    const pause = faults.pause('all');
    const seen = { operations: 0, isPaused: false };
    // A pass needs enough operations, and none gets a response after the pause.
    const inject: typeof pause.inject = async (...args) => {
      await waitUntil('100 operations', 120_000, () => seen.operations >= 100);
      await pause.inject(...args);
      seen.isPaused = true;
    };
    const result = await runChaos({
      target: trackPids(cluster, pids),
      workload: txnWorkload(),
      faults: [{ ...pause, inject }],
      seconds: 600,
      seed: 'test',
      directory,
      quietMs: 500,
      holdMs: 600_000,
      signal: abort.signal,
      onProgress: ({ operations }) => {
        seen.operations = operations;
        if (seen.isPaused) abort.abort();
      },
    });
    expect(result.notes.join()).toMatch(/was stopped early/);
    const linearizable = result.properties.find(({ id }) => id === 'linearizable');
    expect(linearizable).toMatchObject({ verdict: 'ok' });
    expect(result.history.history.faults.at(-1)?.phase).toBe('healed');
    for (const pid of pids) expect(commandLine(pid)).toBeUndefined();
  });

  it('a chaos run is skipped if it is aborted before the cluster is ready', async () => {
    const cluster = etcdProcess({ ...quickTimings, directory: join(directory, 'cluster') });
    const result = await runChaos({
      target: cluster,
      workload: txnWorkload(),
      faults: [],
      seconds: 600,
      seed: 'test',
      directory,
      signal: AbortSignal.abort(),
    });
    expect(result.properties).toMatchObject([{ verdict: 'skipped' }]);
  });

  it('a chaos run on external endpoints skips unsupported faults and says why', async () => {
    await using running = await etcdProcess({ ...quickTimings, memberCount: 1 }).start();
    const urls = running.members().map(({ clientUrl }) => clientUrl);
    const result = await runChaos({
      target: endpoints({ urls }),
      workload: registerWorkload(),
      faults: defaultFaults(),
      seconds: 2 / 3,
      seed: 'test',
      directory,
    });
    const skipped = result.properties.filter(({ verdict }) => verdict === 'skipped');
    const skippedFaults = skipped.filter(({ id }) => id.startsWith('fault:'));
    expect(skippedFaults).toHaveLength(1);
    expect(skippedFaults[0]).toMatchObject({
      title: expect.stringContaining('"kill leader", "kill minority"') as string,
      reason: expect.stringContaining('not started by this run') as string,
    });
    expect(result.properties[0]).toMatchObject({ id: 'linearizable', verdict: 'ok' });
  });
});

describe('a chaos run on two versions', () => {
  it('upgrades one member at a time, and reports the versions that each one ran', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'crucible-run-test-'));
    const [older, newer] = ['1.0', '1.1'].map((version) => ({
      version,
      command: process.execPath,
    }));
    const target = referenceProcess({
      ...quickTimings,
      directory: join(directory, 'cluster'),
      versions: { older: older!, newer: newer! },
      upgraded: 0,
    });
    const workload = registerWorkload();
    const settings = { faults: [], seconds: 1, seed: 'a' };
    const result = await runChaos({ target, workload, ...settings, directory });
    rmSync(directory, { recursive: true });
    const verdicts = result.properties.map(({ id, verdict }) => [id, verdict]);
    expect(Object.fromEntries(verdicts)).toMatchObject({ members: 'ok', agree: 'ok', alive: 'ok' });
    expect(overallVerdict(result.properties)).toBe('ok');
    const members = ['m1', 'm2', 'm3'].map((name) => ({ name, versions: ['1.0', '1.1'] }));
    expect(result.target).toMatchObject({ version: '1.0, 1.1', members });
    expect(result.faults.map(({ name }) => name).sort()).toEqual(
      members.map(({ name }) => `upgrade ${name}`),
    );
  });
});

describe('a report of several runs', () => {
  it('throws if there are no results', () => {
    expect(() => reportOf([], { title: '', command: '' })).toThrow(/no result/);
  });
});
