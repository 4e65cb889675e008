/** Tests container faults and cleanup on a real etcd. Needs the images from .ci/dockerImages. */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import type * as Testcontainers from 'testcontainers';

import { EtcdClient } from '../../../../src/etcd/client';
import { programOf } from './images';
import { connectContainerRuntime, type Engine } from './runtime';
import { decodeRunner, encodeRunner, livenessOf, thisRunner } from './runner';
import { CLUSTER_LABEL, labelsOf, sweepDeadRunners } from './sweep';
import type { RunningCluster } from '../target';
import { describeWithDocker, quickTimings } from '../../../testing';
import { waitFor } from '../../../time/wait';
import { ContainerCluster, etcdContainers } from './containerCluster';

/** Counts the containers and networks with a label: one cluster's, or by default all of ours. */
async function countOf(engine: Engine, label = 'raft-crucible'): Promise<number> {
  const filters = { label: [label] };
  const containers = await engine.listContainers({ all: true, filters });
  const networks = await engine.listNetworks({ filters });
  return containers.length + networks.length;
}

describe('the program that is derived from a container image', () => {
  it("is the image's default command without its flags", () => {
    expect(programOf(null, ['/usr/local/bin/etcd'])).toEqual(['/usr/local/bin/etcd']);
    expect(programOf(['node', 'main.js'], ['serve', '--name', 'x'])).toEqual(['serve']);
    expect(programOf(['/bin/etcd'], ['--help'])).toEqual([]);
    expect(programOf(['/bin/etcd'], null)).toEqual([]);
    expect(programOf(undefined, undefined)).toEqual(['etcd']);
  });
});

describe('the identity of the process that started a container', () => {
  it('includes its start time, boot and host, not just its pid', () => {
    const runner = thisRunner();
    expect(livenessOf(runner)).toBe('alive');
    expect(livenessOf({ ...runner, startedAt: '1' })).toBe('dead');
    expect(livenessOf({ ...runner, boot: 'before' })).toBe('dead');
    expect(livenessOf({ ...runner, host: 'elsewhere' })).toBe('unknown');
  });

  it('round-trips through a label, and malformed labels are ignored', () => {
    const runner = thisRunner();
    expect(decodeRunner(encodeRunner(runner))).toEqual(runner);
    for (const text of [undefined, '', 'null', '[]', '{"pid":1}', '{']) {
      expect(decodeRunner(text)).toBeUndefined();
    }
  });
});

describe('a container target that cannot be started', () => {
  it('rejects an invalid member count', () => {
    const options = { target: 'x', image: 'x', memberCount: 10 };
    expect(() => new ContainerCluster(options)).toThrow(/1\.\.9 members, not 10/);
  });

  it('suggests a fix when Docker does not respond', async () => {
    const getContainerRuntimeClient = () => Promise.reject(new Error('no socket'));
    const load = () => ({ getContainerRuntimeClient }) as unknown as typeof Testcontainers;
    await expect(connectContainerRuntime(load)).rejects.toMatchObject({
      code: 'notFound',
      message: expect.stringMatching(
        /^Docker does not respond \(no socket\).*docker info.*--runtime process/,
      ) as string,
    });
  });
});

describeWithDocker('a cluster of etcd containers', () => {
  let directory: string;
  let engine: Engine;
  let cluster: RunningCluster;
  const limitMs = 20_000;

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'crucible-container-test-'));
    ({ engine } = await connectContainerRuntime());
    cluster = await etcdContainers({ ...quickTimings, directory }).start();
  });

  afterEach(() => cluster.mendAll());

  afterAll(async () => {
    const log = cluster.log('m1')!;
    const label = await ownLabel();
    await cluster[Symbol.asyncDispose]();
    await cluster[Symbol.asyncDispose]();
    expect(await countOf(engine, label)).toBe(0);
    expect(existsSync(log)).toBe(true);
    rmSync(directory, { recursive: true });
  });

  /** Finds this cluster's label by the port of its first member. */
  async function ownLabel(): Promise<string> {
    const port = Number(new URL(cluster.members()[0]!.clientUrl).port);
    const pods = await engine.listContainers({ filters: { label: ['raft-crucible'] } });
    const pod = pods.find(({ Ports }) => Ports.some(({ PublicPort }) => PublicPort === port));
    return `${CLUSTER_LABEL}=${pod?.Labels[CLUSTER_LABEL]}`;
  }

  function client(name: string): EtcdClient {
    const { clientUrl } = cluster.members().find((member) => member.name === name)!;
    return new EtcdClient({ endpoints: [clientUrl] });
  }

  async function untilAllFollowOne(): Promise<string> {
    return waitFor(
      async () => {
        const names = cluster.members().map(({ name }) => name);
        const statuses = await Promise.all(names.map((name) => cluster.status(name)));
        const leaders = new Set(statuses.map(({ leaderId }) => leaderId));
        if (leaders.size !== 1 || leaders.has(0n)) return undefined;
        return cluster.leader();
      },
      { what: 'all members to follow one leader', limitMs },
    );
  }

  it('supports kill, stop, pause and partition, and all its members respond', async () => {
    // Capabilities that depend on this machine's kernel (cpu, loss) are not listed.
    expect([...cluster.capabilities]).toEqual(
      expect.arrayContaining(['kill', 'stop', 'pause', 'rejoin', 'ownStore', 'partition']),
    );
    expect(cluster.members().map(({ name }) => name)).toEqual(['m1', 'm2', 'm3']);
    await untilAllFollowOne();
    // One network, plus a pod container and a member container for each of the three members.
    expect(await countOf(engine, await ownLabel())).toBe(7);
    await expect(cluster.kill('m4')).rejects.toThrow('there is no member called m4');
    await expect(cluster.start('m1')).rejects.toThrow('cannot start m1: running');
  });

  it('supports partitions if the network tools work in its containers', async () => {
    const probedCluster = await etcdContainers().probe();
    expect(probedCluster.capabilities.has('partition')).toBe(true);
  });

  it('names the image to build when the pod image is missing', async () => {
    const probe = etcdContainers({ podImage: 'raft-crucible/none' }).probe();
    await expect(probe).rejects.toThrow(/no image raft-crucible\/none .*\.ci\/dockerImages none/);
  });

  it('cuts only one direction: a muted member still receives messages', async () => {
    const leader = await untilAllFollowOne();
    const muted = cluster.members().find(({ name }) => name !== leader)!.name;
    const [leaderClient, mutedClient] = [client(leader), client(muted)];
    const replicate = async (key: string): Promise<void> => {
      const put = await leaderClient.put({ key, value: 'v' }, { timeoutMs: limitMs });
      const revision = put.type === 'ok' ? BigInt(put.revision) : Infinity;
      await waitFor(async () => (await cluster.status(muted)).revision >= revision || undefined, {
        what: `revision ${revision} at ${muted}`,
        limitMs,
      });
    };
    // The first write opens the leader's connection, which a one-way link would not allow.
    await replicate('before');
    for (const { name } of cluster.members()) if (name !== muted) await cluster.cut(muted, name);
    await replicate('heard');
    // The muted member serves a serializable read, but cannot confirm a linearizable one.
    const localRead = await mutedClient.range({ key: 'heard', serializable: true });
    expect(localRead.type === 'ok' && localRead.value.kvs.length).toBe(1);
    const read = await mutedClient.range({ key: 'heard' }, { timeoutMs: 500 });
    expect(read.type).not.toBe('ok');
    expect(await cluster.wasHit!(muted, leader)).toBe(true);
    leaderClient.close();
    mutedClient.close();
    // The cut links persist across a restart, so the member still cannot reach its peers.
    await cluster.kill(muted);
    await cluster.start(muted);
    const what = 'a muted member to find its cluster';
    const statusPromise = waitFor(() => cluster.status(muted, 500), { what, limitMs: 1_500 });
    await expect(statusPromise).rejects.toThrow(/waited 1500 ms/);
    await cluster.mendAll();
    await untilAllFollowOne();
  });

  it('loses no acknowledged write when all members are killed and restarted', async () => {
    const writer = client('m1');
    expect(await writer.put({ key: 'kept', value: 'v' })).toMatchObject({ type: 'ok' });
    writer.close();
    const names = cluster.members().map(({ name }) => name);
    const urls = cluster.members().map(({ clientUrl }) => clientUrl);
    await Promise.all(names.map((name) => cluster.kill(name)));
    expect(cluster.members().map(({ state }) => state)).toEqual(['down', 'down', 'down']);
    await expect(cluster.status('m1', 200)).rejects.toThrow(/UNAVAILABLE|unavailable/);
    for (const name of names) await cluster.start(name);
    expect(cluster.members().map(({ clientUrl }) => clientUrl)).toEqual(urls);
    await untilAllFollowOne();
    const reader = client('m2');
    const read = await reader.range({ key: 'kept' });
    reader.close();
    expect(read.type === 'ok' && read.value.kvs[0]?.value).toBe('v');
    expect(cluster.unexpectedExits()).toEqual([]);
  });

  it('replaces a paused leader, which becomes a follower once resumed', async () => {
    const oldLeader = await untilAllFollowOne();
    await cluster.pause(oldLeader);
    await expect(cluster.status(oldLeader, 200)).rejects.toThrow(/status of/);
    await waitFor(async () => ((await cluster.leader()) === undefined ? undefined : true), {
      what: 'another leader',
      limitMs,
    });
    expect(await cluster.leader()).not.toBe(oldLeader);
    await cluster.resume(oldLeader);
    await untilAllFollowOne();
  });

  it('stops a member gracefully, and kills a paused member', async () => {
    await cluster.stop('m3');
    expect(readFileSync(cluster.log('m3')!, 'utf8')).toMatch(/received (terminated )?signal/);
    await cluster.start('m3');
    await cluster.pause('m3');
    await cluster.kill('m3');
    await cluster.start('m3');
    await untilAllFollowOne();
    expect(cluster.unexpectedExits()).toEqual([]);
  });

  it('cuts off a leader from its peers, but not from its clients', async () => {
    const oldLeader = await untilAllFollowOne();
    const { raftTerm } = await cluster.status(oldLeader);
    const others = cluster
      .members()
      .map(({ name }) => name)
      .filter((name) => name !== oldLeader);
    for (const other of others) {
      await cluster.cut(oldLeader, other);
      await cluster.cut(other, oldLeader);
    }
    const newLeader = await waitFor(
      async () => {
        const leader = await cluster.leader();
        return leader === oldLeader ? undefined : leader;
      },
      { what: 'the majority to elect a leader', limitMs },
    );
    expect((await cluster.status(newLeader)).raftTerm).toBeGreaterThan(raftTerm);
    // The old leader still responds to clients, but knows no newer term and cannot commit.
    expect((await cluster.status(oldLeader)).raftTerm).toBe(raftTerm);
    const isolatedClient = client(oldLeader);
    const put = await isolatedClient.put({ key: 'lost', value: 'v' }, { timeoutMs: 300 });
    isolatedClient.close();
    expect(put.type).not.toBe('ok');
    await cluster.mendAll();
    await untilAllFollowOne();
  });

  it('notices a member that exits unexpectedly', async () => {
    process.kill(cluster.members()[2]!.pid!, 'SIGKILL');
    await waitFor(() => cluster.unexpectedExits()[0], { what: 'the exit to be seen', limitMs });
    expect(cluster.unexpectedExits()).toMatchObject([{ member: 'm3', signal: 'SIGKILL' }]);
    await cluster.start('m3');
    await untilAllFollowOne();
  });
});

describeWithDocker('cleanup after a runner dies', () => {
  const limitMs = 30_000;
  const containerModule = join(__dirname, 'containerCluster.ts');
  const script = `
    require(process.argv[1]).etcdContainers({ memberCount: 1 }).start()
      .then(() => { console.log('started'); setInterval(() => undefined, 1000); })
      .catch((error) => { console.error(error); process.exit(1); });`;

  /** Returns the ids of the clusters that the process with this pid started. */
  async function clustersOf(engine: Engine, pid: number): Promise<readonly string[]> {
    const networks = await engine.listNetworks({ filters: { label: ['raft-crucible'] } });
    return networks.flatMap(({ Labels = {} }) => {
      const runner = decodeRunner(Labels['raft-crucible.runner']);
      return runner?.pid === pid ? [Labels[CLUSTER_LABEL]!] : [];
    });
  }

  it.each(['SIGINT', 'SIGKILL'] as const)('removes the containers after %s', async (signal) => {
    const { engine } = await connectContainerRuntime();
    const runner = spawn(
      process.execPath,
      ['--require', require.resolve('esbuild-register'), '-e', script, containerModule],
      { stdio: ['ignore', 'pipe', 'inherit'] },
    );
    await Promise.race([once(runner.stdout, 'data'), once(runner, 'exit')]);
    const [cluster] = await clustersOf(engine, runner.pid!);
    expect(await countOf(engine, `${CLUSTER_LABEL}=${cluster}`)).toBe(3);
    const exitEvent = once(runner, 'exit');
    runner.kill(signal);
    await exitEvent;
    await waitFor(
      async () => ((await countOf(engine, `${CLUSTER_LABEL}=${cluster}`)) === 0 ? true : undefined),
      { what: 'the reaper to have removed everything', limitMs, intervalMs: 100 },
    );
  });

  it('the next start removes the containers of dead test processes, and no others', async () => {
    const { engine } = await connectContainerRuntime();
    const names = { dead: randomUUID(), living: randomUUID(), foreign: randomUUID() };
    const runners = {
      dead: { ...thisRunner(), startedAt: '1' },
      living: thisRunner(),
      foreign: { ...thisRunner(), host: 'elsewhere' },
    };
    for (const kind of ['dead', 'living', 'foreign'] as const) {
      const Labels = {
        ...labelsOf(names[kind]),
        'raft-crucible.runner': encodeRunner(runners[kind]),
      };
      await engine.createNetwork({ Name: `raft-crucible-${names[kind]}`, Labels });
    }
    const removedClusters = await sweepDeadRunners(engine);
    expect(removedClusters).not.toContain(names.living);
    expect(removedClusters).not.toContain(names.foreign);
    // A test that starts a cluster in parallel may have swept first, so check the outcome instead.
    expect(await countOf(engine, `${CLUSTER_LABEL}=${names.dead}`)).toBe(0);
    // The engine may also hold leftovers of earlier test runs, which are removed too.
    const removedWhenOld = await sweepDeadRunners(engine, -1_000_000);
    expect(removedWhenOld).toContain(names.foreign);
    expect(removedWhenOld).not.toContain(names.living);
    await engine.getNetwork(`raft-crucible-${names.living}`).remove();
  });
});
