/** Runs chaos tests on the reference store, unmodified and with injected defects. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { beyondSample, sampled } from '../../properties/setup/sample';
import { assertHolds, faults, makeFault, withCluster, type TestCluster } from '.';
import { fileGateSkipReason } from '../cluster/targets/fileCalls/fileGate';

// This timeout is far longer than the tests need, because the machine may be busy.
jest.setTimeout(600_000);

const OUT_DIR = mkdtempSync(join(tmpdir(), 'crucible-reference-'));
afterAll(() => rmSync(OUT_DIR, { recursive: true }));

const killTwice = makeFault({
  name: 'kill during startup',
  needs: ['kill'],
  aim: 'leader',
  inject: async (cluster, [leader]) => {
    await cluster.kill(leader);
    await cluster.start(leader);
    await cluster.kill(leader);
  },
});

async function killLeaderUnderLoad(cluster: TestCluster): Promise<void> {
  const clients = cluster.clients('register', { timeoutMs: 5_000 });
  await clients.acknowledged(200);
  await cluster.during(killTwice, () => clients.acknowledged(200));
  await clients.acknowledged(200);
  await expect(clients).toHold({
    ended: ({ operations }) => operations.find((op) => op.return === Infinity),
  });
}

test(
  'no write is lost when the leader is killed, with TLS and authentication',
  withCluster({ out: OUT_DIR, tls: true, users: true }, killLeaderUnderLoad),
);

beyondSample(test)(
  'a follower that falls behind the compacted log catches up from a snapshot',
  withCluster(
    { out: OUT_DIR, flags: ['--snapshot-count', 200, '--snapshot-catchup-entries', 100] },
    async (cluster) => {
      const follower = await cluster.follower();
      await cluster.during(faults.partition({ member: follower }), async () => {
        // Healing the nested fault must not end the partition.
        await cluster.during(faults.latency('all', 2), () => cluster.write({ count: 10 }));
        await cluster.write(() => cluster.needsSnapshot(follower), follower);
      });
      expect(await cluster.cameBackBy(follower)).toBe('snapshot');
      await expect(cluster).toHold();
    },
  ),
);

sampled(1, describe).each([
  ['loses', "A key's version is lower than the number"],
  ['doubles', "A key's version is higher than the number"],
  ['reorders', 'Two writes of one key were acknowledged with the same revision'],
])('a store with an injected defect in its writes: %s', (DEFECT, title) => {
  const NODE_OPTIONS = `--require "${join(__dirname, 'testing', 'plantDefect.cjs')}"`;
  const store = { out: OUT_DIR, members: 1, environment: { DEFECT, NODE_OPTIONS } };

  it(
    'fails toHold() for a register workload',
    withCluster(store, async (cluster) => {
      const clients = cluster.clients('register', { timeoutMs: 30_000 });
      await clients.acknowledged(300);
      await expect(clients).not.toHold();
    }),
  );

  it(
    'fails the bulk write check with a headline that names the defect',
    withCluster(store, async (cluster) => {
      // To avoid races, write sequentially and end on a put that the defect (every 7th) misses.
      await cluster.write({ count: 10, concurrency: 1 });
      await expect(assertHolds(cluster)).rejects.toThrow(new RegExp(`^${title}`));
    }),
  );
});

test('write() stops as soon as all members have crashed, and reports the crash', async () => {
  const crashingTest = withCluster({ out: OUT_DIR, members: 1 }, async (cluster) => {
    process.kill(cluster.control.members()[0]!.pid!, 'SIGKILL');
    await cluster.write({ count: 100 });
  });
  await expect(crashingTest()).rejects.toThrow(/^m1 crashed \(SIGKILL\)/);
});

describe('aimed faults', () => {
  const skipReason = fileGateSkipReason();
  if (skipReason !== undefined) {
    it.todo(`skipped: ${skipReason}`);
    return;
  }

  test(
    'at a file call, at a message and on a file take effect, and lose no write',
    withCluster({ out: OUT_DIR, fileCalls: true, messages: true }, async (cluster) => {
      const clients = cluster.clients('register', { timeoutMs: 5_000, clients: 5 });
      for (const fault of [
        faults.atFileCall('follower', { call: 'sync', file: /wal/, fault: 'error' }),
        faults.atMessage('follower', { kind: 'appendResponse', action: 'killSender' }),
        faults.atMessage('leader', { kind: 'append', action: 'repeat' }),
        faults.corrupt('follower', { damage: 'truncate', file: /wal/ }),
      ]) {
        await cluster.during(fault, () => clients.acknowledged(50));
      }
      await expect(clients).toHold();
    }),
  );

  test('at a call that never comes fail the test', async () => {
    const run = withCluster({ out: OUT_DIR, fileCalls: true, members: 1 }, (cluster) =>
      cluster.during(faults.atFileCall('all', { file: 'no-such-file' }), () => undefined),
    );
    await expect(run()).rejects.toThrow('had no effect');
  });

  test('reject options that would test something else', () => {
    expect(() => faults.atFileCall('all', { call: 'fsync' as never })).toThrow('one of create');
    expect(() => faults.atMessage('all', { kind: 'propose', action: 'repeat' })).toThrow(
      'repeated',
    );
  });
});
