import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import type { RunningCluster } from '../target';
import { describeWithEtcd, quickTimings } from '../../../testing';
import { waitFor } from '../../../time/wait';
import { endpoints } from '../live/endpoints';
import { etcdProcess, findOnPath } from './etcdProcess';
import { PortReservation } from '../network/freePorts';
import { ProcessCluster } from './processCluster';
import { commandLine } from './processTable';
import { referenceProcess } from './referenceProcess';
import { leaderAmong } from '../runningMembers';

function stateOf(cluster: RunningCluster, name: string): string | undefined {
  return cluster.members().find((member) => member.name === name)?.state;
}

describe('PortReservation', () => {
  it('returns distinct ports below the ephemeral range', async () => {
    using reservation = new PortReservation();
    const ports = await reservation.take(9);
    expect(new Set(ports).size).toBe(9);
    for (const port of ports) {
      expect(port).toBeGreaterThanOrEqual(12_000);
      expect(port).toBeLessThan(32_768);
    }
  });

  it('keeps its ports from a process that has no record of them', async () => {
    using reservation = new PortReservation();
    const reserved = new Set(await reservation.take(1_000));
    // A second copy of the module shares no memory with the first, as in another process.
    await jest.isolateModulesAsync(async () => {
      const other = jest.requireActual<{ PortReservation: typeof PortReservation }>(
        '../network/freePorts',
      );
      using ofOther = new other.PortReservation();
      expect((await ofOther.take(1_000)).filter((port) => reserved.has(port))).toEqual([]);
    });
  });
});

describe('a target that cannot be started', () => {
  it('reports a missing binary', () => {
    expect(() => etcdProcess({ binary: 'no-such-etcd' })).toThrow(/no no-such-etcd on PATH/);
    expect(() => etcdProcess({ binary: '/no/such/etcd' })).toThrow(/no executable file/);
  });

  it('reports that the reference store has not been built', () => {
    expect(() => referenceProcess({ script: '/no/such/main.js' })).toThrow(/npm run build/);
  });

  it('rejects an invalid member count', () => {
    const options = { target: 'x', command: 'x', memberCount: 0 };
    expect(() => new ProcessCluster(options)).toThrow(/1\.\.9 members, not 0/);
  });

  it('fails immediately, with the log, when a member exits during startup', async () => {
    const script = 'console.error("no can do"); process.exit(7)';
    const argvPrefix = ['-e', script, '--'];
    const cluster = new ProcessCluster({
      target: 'broken',
      command: process.execPath,
      argvPrefix,
      memberCount: 1,
    });
    await expect(cluster.start()).rejects.toThrow(/m1 exited during startup \(exit code 7\)/);
    await expect(cluster.start()).rejects.toThrow(/no can do/);
  });

  it('reports how long it waited for members that never respond', async () => {
    const cluster = new ProcessCluster({
      target: 'mute',
      command: process.execPath,
      argvPrefix: ['-e', 'setInterval(() => undefined, 1000)', '--'],
      memberCount: 1,
      readyLimitMs: 300,
    });
    await expect(cluster.start()).rejects.toThrow(/waited 300 ms for 1 member of mute/);
  });

  it('names the endpoints that do not respond', async () => {
    const cluster = endpoints({ urls: ['127.0.0.1:1'], readyLimitMs: 50 });
    await expect(cluster.start()).rejects.toThrow(/waited 50 ms for http:\/\/127.0.0.1:1/);
  });
});

describe('finding the leader of a cluster', () => {
  const statusOf = (memberId: bigint, leaderId: bigint, raftTerm: bigint) => {
    return { memberId, leaderId, raftTerm, raftIndex: 1n, revision: 1n, version: '' };
  };

  it('returns the member that claims to lead in the highest term', async () => {
    const statuses = [statusOf(1n, 1n, 4n), statusOf(2n, 2n, 5n), statusOf(3n, 2n, 6n)];
    const cluster = {
      members: () =>
        statuses.map((_, i) => {
          return { name: `m${i + 1}`, clientUrl: '', pid: 1, state: 'running' as const };
        }),
      status: (name: string) => Promise.resolve(statuses[Number(name.slice(1)) - 1]!),
    };
    await expect(leaderAmong(cluster)).resolves.toBe('m2');
  });

  it('returns undefined when no member knows a leader', async () => {
    const member = { name: 'm1', clientUrl: '', pid: 1, state: 'running' as const };
    const status = () => Promise.resolve(statusOf(1n, 0n, 4n));
    await expect(leaderAmong({ members: () => [member], status })).resolves.toBeUndefined();
  });
});

describeWithEtcd('a cluster of etcd processes', () => {
  let directory: string;
  let cluster: RunningCluster;

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'crucible-target-test-'));
    cluster = await etcdProcess({ ...quickTimings, directory }).start();
  });

  afterAll(async () => {
    const pids = cluster.members().map(({ pid }) => pid);
    await cluster[Symbol.asyncDispose]();
    for (const pid of pids) if (pid !== undefined) expect(commandLine(pid)).toBeUndefined();
    expect(existsSync(join(directory, 'm1'))).toBe(false);
    expect(existsSync(join(directory, 'm1.log'))).toBe(true);
    rmSync(directory, { recursive: true });
  });

  it('a started cluster has three responsive members that agree on the leader', async () => {
    expect(cluster.members().map(({ name }) => name)).toEqual(['m1', 'm2', 'm3']);
    const leader = (await cluster.leader())!;
    const { memberId } = await cluster.status(leader);
    for (const { name } of cluster.members()) {
      expect((await cluster.status(name)).leaderId).toBe(memberId);
    }
  });

  it('an --endpoints target can query a running cluster but not kill its members', async () => {
    const urls = cluster.members().map(({ clientUrl }) => clientUrl);
    await using endpointsCluster = await endpoints({ urls }).start();
    expect(await endpointsCluster.leader()).toBe(await cluster.leader());
    expect([...endpointsCluster.capabilities]).toEqual(['leader']);
    await expect(endpointsCluster.kill('m1')).rejects.toThrow(/cannot kill/);
  });

  it('the cluster keeps a log file for each member', () => {
    expect(readFileSync(cluster.log('m2')!, 'utf8')).toContain('m2');
  });

  it('faults are rejected for an unknown member or a member in the wrong state', async () => {
    await expect(cluster.kill('m9')).rejects.toThrow('there is no member called m9');
    await expect(cluster.resume('m1')).rejects.toThrow('cannot resume m1: running');
    await expect(cluster.start('m1')).rejects.toThrow('cannot start m1: running');
  });

  it('the cluster reports a member that exits unexpectedly', async () => {
    process.kill(cluster.members()[2]!.pid!, 'SIGKILL');
    await waitFor(() => (stateOf(cluster, 'm3') === 'down' ? true : undefined), {
      what: 'the exit to be seen',
      limitMs: 5_000,
    });
    expect(cluster.unexpectedExits()).toMatchObject([{ member: 'm3', signal: 'SIGKILL' }]);
    await cluster.start('m3');
    const limitMs = 10_000;
    await waitFor(() => cluster.status('m3'), { what: 'm3 to respond again', limitMs });
  });
});

describeWithEtcd('the members of a test run that is killed', () => {
  it('a cleanup process kills leftover members and removes their directory', async () => {
    const script = `
      const { etcdProcess } = require(${JSON.stringify(join(__dirname, 'etcdProcess.ts'))});
      etcdProcess({ memberCount: 1, heartbeatMs: 50, electionMs: 500 }).start().then((cluster) =>
        console.log(cluster.members()[0].pid, cluster.log('m1')));
      setInterval(() => undefined, 1000);`;
    const runner = spawn(process.execPath, ['-r', 'esbuild-register', '-e', script], {
      stdio: ['ignore', 'pipe', 'inherit'],
      cwd: join(__dirname, '../../../..'),
    });
    const [line] = (await once(runner.stdout, 'data')) as [Buffer];
    const [pid, log] = line.toString('utf8').trim().split(' ');
    expect(commandLine(Number(pid))).toContain('etcd');
    const exitEvent = once(runner, 'exit');
    runner.kill('SIGKILL');
    await exitEvent;
    await waitFor(
      () => (commandLine(Number(pid)) === undefined && !existsSync(log!) ? true : undefined),
      { what: 'the reaper to clear up', limitMs: 60_000, intervalMs: 100 },
    );
  });
});

describe('findOnPath', () => {
  it('finds only executable files', () => {
    expect(findOnPath('node')).toMatch(/node$/);
    expect(findOnPath(__filename)).toBeUndefined();
  });
});
