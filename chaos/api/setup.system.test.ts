/** Tests the options that set up a custom store, on members that only greet each other. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { reservedPorts } from '../testing/reservedPorts';
import { loopDiskSkipReason } from '../cluster/targets/processes/loopDisk';
import { canIdentifySockets } from '../cluster/targets/network/socketTable';
import {
  faults,
  withCluster,
  type Address,
  type ClusterOptions,
  type MemberSetup,
  type TestCluster,
} from '.';

const out = mkdtempSync(join(tmpdir(), 'crucible-setup-'));
afterAll(() => rmSync(out, { recursive: true, force: true }));

const PROGRAM = join(__dirname, 'testing', 'meshMember.cjs');
type Endpoint = Pick<Address, 'host' | 'port'>;

async function ask({ host, port }: Endpoint, query = '') {
  const response = await fetch(`http://${host}:${port}/?${query}`);
  return (await response.json()) as { heard: Record<string, number>; isLeader: boolean };
}

/** Describes members that greet all others at their peer port and their port `gossip`. */
function mesh(change: (setup: MemberSetup) => object = () => ({})) {
  const files = (setup: MemberSetup) => {
    const { name, host, clientPort, peerPort, ports, peers, helpers } = setup;
    const greet = [...peers, ...helpers]
      .filter((peer) => peer.name !== name)
      .flatMap((peer) => [peer, { host: peer.host, port: peer.ports['gossip'] }]);
    const listen = { client: clientPort, peer: peerPort, ...ports };
    const config = { name, host, listen, greet, keepAlive: true, ...change(setup) };
    return { 'mesh.json': JSON.stringify(config) };
  };
  const command = ({ configDirectory }: MemberSetup) => {
    return [process.execPath, PROGRAM, join(configDirectory, 'mesh.json')];
  };
  const ready = (member: Address) => ask(member);
  return {
    program: { command, files, ready },
    out,
    members: 2,
    ports: ['gossip'] as readonly string[],
  };
}

function run(
  { program, ...options }: ReturnType<typeof mesh> & ClusterOptions,
  body: (cluster: TestCluster) => unknown = () => undefined,
): Promise<void> {
  return withCluster({ ...program, ...options }, body)();
}

/** Waits until a process has received `count` more greetings of this kind. */
async function hears(cluster: TestCluster, at: Address, kind: string, count = 1): Promise<void> {
  const heard = async () => (await ask(at)).heard[kind] ?? 0;
  const before = await heard();
  await cluster.until(`${kind} at ${at.name}`, async () => (await heard()) >= before + count);
}

/** Partitions m1 and m2 from m3 and checks that both ports are cut. */
async function checkPartition(cluster: TestCluster): Promise<void> {
  const [m1, , m3] = cluster.members;
  for (const kind of ['m1 peer', 'm1 gossip']) await hears(cluster, m3!, kind);
  await cluster.during(faults.partition(['m2', 'm1']), async (targets) => {
    expect(targets).toEqual(['m1', 'm2']);
    await hears(cluster, m1!, 'm2 gossip', 5);
    const { heard } = await ask(m3!);
    await hears(cluster, m1!, 'm2 gossip', 5);
    expect((await ask(m3!)).heard).toEqual(heard);
  });
  await hears(cluster, m3!, 'm1 gossip');
}

describe('the ports of a custom store', () => {
  if (!canIdentifySockets()) {
    it.todo('skipped: needs Linux');
    return;
  }

  it.each([true, false])('are all cut by a partition (keep-alive: %s)', (keepAlive) =>
    run({ ...mesh(() => ({ keepAlive })), members: 3 }, checkPartition),
  );

  it.each([false, true])("can be the member's own entry of peers (samePorts: %s)", (samePorts) => {
    const store = mesh(({ peers, index, clientPort, advertised }) => {
      const { host, port, ports } = peers[index]!;
      expect(port === advertised.port).toBe(samePorts);
      return { host, listen: { client: clientPort, peer: port, ...ports } };
    });
    return run({ ...store, members: 3, listensOnOwnEntry: true, samePorts }, checkPartition);
  });

  it('can each be followed by ports that no other member gets', () => {
    const taken = new Set<number>();
    const store = mesh(({ clientPort, peerPort, ports }) => {
      const given = [clientPort, peerPort, ports['gossip']!];
      for (const port of given) for (const next of [0, 1, 2]) taken.add(port + next);
      return { listen: { client: clientPort, peer: peerPort, ...ports, derived: clientPort + 2 } };
    });
    return run({ ...store, nextPorts: 2 }, () => expect(taken.size).toBe(2 * 3 * 3));
  });

  it.each([true, false])(
    'fail the test if one is undeclared (keep-alive: %s)',
    async (keepAlive) => {
      const secret = await reservedPorts(2);
      const store = mesh(({ index, host, clientPort, peerPort, peers }) => ({
        keepAlive,
        listen: { client: clientPort, peer: peerPort, secret: secret[index] },
        greet: index === 0 ? [peers[1], { host, port: secret[1] }] : [],
      }));
      const test = run(store, async (cluster) => {
        await hears(cluster, cluster.members[1]!, 'm1 secret', 5);
        await cluster.during(faults.partition(['m1']), () => undefined);
      });
      await expect(test).rejects.toThrow(
        new RegExp(`^m1 has connected to m2 at port ${secret[1]}, not through .*Name it in .ports`),
      );
    },
  );

  it.each([
    ['peerPort', 'make it announce `advertised.port`'],
    ['gossip', 'make it announce `advertised.ports.gossip`'],
    ['clientPort', 'Set `singlePort`'],
  ])('fail the test if a member dials the real %s during a fault', async (key, advice) => {
    let real: Record<string, number> = {};
    const store = mesh(({ clientPort, peerPort, ports }) => {
      real = { clientPort, peerPort, ...ports };
      return {};
    });
    const test = run(store, async (cluster) => {
      const [m1, m2] = cluster.members;
      await hears(cluster, m2!, 'm1 peer');
      await cluster.during(faults.partition(['m1']), async () => {
        await ask(m1!, `dial=${real[key]}`);
        await hears(cluster, m2!, `m1 ${key.replace('Port', '')}`, 3);
        throw new Error('a consequence of the bypass');
      });
    });
    await expect(test).rejects.toThrow(advice);
    await expect(test).rejects.toThrow(`m1 has connected to m2 at port ${real[key]},`);
  });

  it("do not mistake the test's own connections for a bypass", async () => {
    const admin = await reservedPorts(2);
    const store = mesh(({ index, clientPort, peerPort, ports }) => ({
      listen: { client: clientPort, peer: peerPort, ...ports, admin: admin[index] },
    }));
    await run(store, async (cluster) => {
      const m2 = cluster.members[1]!;
      await hears(cluster, m2, 'm1 peer');
      await cluster.during(faults.partition(['m1']), async () => {
        await ask({ host: m2.host, port: m2.ports['gossip']! });
        for (let i = 0; i < 5; i += 1)
          await fetch(`http://${m2.host}:${admin[1]}`, { method: 'HEAD' });
      });
      await hears(cluster, m2, 'm1 peer');
    });
  });

  it('can be set up in a cluster file, with files, helpers and init', async () => {
    const config = (greet: string): string =>
      `'{ "name": "{name}", "host": "{host}", "keepAlive": true, "greet": [${greet}],
        "listen": { "client": {port}, "peer": {peerPort}, "gossip": {ports.gossip} } }'`;
    const gossip = '{ "host": "{m1.host}", "port": {m1.ports.gossip} }';
    const program = `command: ['${process.execPath}', '${PROGRAM}', '{config}/mesh.json']`;
    const file = join(out, 'mesh.yaml');
    writeFileSync(
      file,
      `${program}
members: 2
ports: [gossip]
leader: false
files:
  mesh.json: ${config(gossip)}
init: test -e tried && echo {name} > done || { touch tried; false; }
helpers:
  watcher:
    ${program}
    ready: touch probed
    files:
      mesh.json: ${config(gossip)}`,
    );
    await withCluster({ cluster: file, ready: (member) => ask(member), out }, async (cluster) => {
      const m1 = cluster.members[0]!;
      expect(readFileSync(join(m1.dataDirectory!, 'done'), 'utf8')).toBe('m1\n');
      expect(existsSync(join(cluster.helpers[0]!.dataDirectory!, 'probed'))).toBe(true);
      await hears(cluster, m1, 'watcher1 gossip');
      await cluster.during(faults.partition(['watcher1']), () => hears(cluster, m1, 'm2 gossip'));
    })();
  });

  it('include those of helpers, which only faults that name them hit', () => {
    const store = mesh();
    const helpers = { watcher: { ...store.program, count: 2 } };
    return run({ ...store, members: 1, helpers }, async (cluster) => {
      const states = () => [...cluster.members, ...cluster.helpers].map(({ state }) => state);
      const [m1, [watcher1, watcher2]] = [cluster.members[0]!, cluster.helpers];
      await cluster.during(faults.kill('all'), () =>
        expect(states()).toEqual(['down', 'running', 'running']),
      );
      await cluster.during(faults.kill(['watcher2']), () =>
        expect(states()).toEqual(['running', 'running', 'down']),
      );
      await hears(cluster, m1, 'watcher2 peer');
      await cluster.during(faults.partition(['m1', 'watcher1']), async () => {
        await hears(cluster, watcher1!, 'm1 peer', 5);
        const { heard } = await ask(watcher2!);
        await hears(cluster, watcher1!, 'm1 peer', 5);
        expect((await ask(watcher2!)).heard).toEqual(heard);
      });
    });
  });
});

describe('the start of a custom store', () => {
  const leader = async (member: Address) => (await ask(member)).isLeader;

  it('retries init before it asks for a leader, and prefers the newest claim', async () => {
    const calls: string[] = [];
    const options: ClusterOptions = {
      init: ({ members }) => {
        if (calls.push('init') === 1) throw new Error('not yet');
        return ask(members[1]!, 'lead=true');
      },
      leader: (member) => (calls.push(`leader of ${member.peers.length}`), leader(member)),
    };
    await run({ ...mesh(), ...options }, async (cluster) => {
      expect(calls.slice(0, 3)).toEqual(['init', 'init', 'leader of 2']);
      expect(await cluster.leader()).toBe('m2');
      await ask(cluster.members[0]!, 'lead=true');
      await cluster.until('m1 to lead', async () => (await cluster.leader()) === 'm1');
    });
  });

  it.each([
    [{ init: () => Promise.reject(new Error('no bucket')) }, '`init` to succeed: Error: no bucket'],
    [{ leader: () => false }, 'of my store to be ready: no member reports that it is the leader'],
    [{ files: () => ({ '../x': '' }) }, 'the file "../x" of m1 is outside its directories'],
    [{ files: () => ({ x: 1 }) }, 'the file "x" of m1 must be a string, got 1'],
    [{ files: () => 'text' }, '"files" must return an object'],
  ])('fails with an explanation: %#', async (options, message) => {
    const store = { command: () => ['sleep', 1_000], ready: () => true, name: 'my store', out };
    const test = withCluster({ ...store, readyLimitMs: 100, ...(options as object) }, () => {});
    await expect(test()).rejects.toThrow(message);
  });

  it.each([
    [{ command: undefined, binary: 'etcd', ports: ['a'] }, '"ports" needs "command"'],
    [{ ports: ['a', 'a'] }, '"ports" must list distinct names'],
    [{ helpers: { m: {} } }, '"helpers" has "m"'],
    [{ helpers: { sentinel: {} } }, 'helpers.sentinel: "command" must be a function'],
  ])('rejects invalid options: %j', (options, message) => {
    const store = { command: () => ['true'], ...(options as object) };
    expect(() => withCluster(store, () => {})).toThrow(message);
  });

  it("keeps the store's changes to its files, and restores those that were wiped", () => {
    const disks = loopDiskSkipReason() === undefined ? 'own' : 'shared';
    let paths: readonly string[] = [];
    const files = ({ configDirectory, dataDirectory }: MemberSetup) => {
      paths = [join(configDirectory, 'a/b.conf'), join(dataDirectory, 'id')];
      return { 'a/b.conf': 'first', [paths[1]!]: '1' };
    };
    const store = { command: () => ['sleep', 1_000], ready: () => true, members: 1 };
    return withCluster({ ...store, files, disks, out }, async (cluster) => {
      const contents = () => paths.map((path) => readFileSync(path, 'utf8'));
      writeFileSync(paths[0]!, 'rewritten');
      await cluster.during(disks === 'own' ? faults.powerFailure() : faults.kill(), () => {});
      expect(contents()).toEqual(['rewritten', '1']);
      await cluster.during(faults.kill(), () => cluster.control.wipe('m1'));
      expect(contents()).toEqual(['rewritten', '1']);
      await cluster.during(faults.kill(), () => paths.forEach((path) => rmSync(path)));
      expect(paths.map(existsSync)).toEqual([false, false]);
      await cluster.during(faults.kill(), () => cluster.control.wipe('m1'));
      expect(paths.map(existsSync)).toEqual([false, true]);
    })();
  });

  it.each([true, false])('keeps a damaged file only if told to (replace: %s)', (replace) => {
    const files = ({ dataDirectory }: MemberSetup) => ({ [join(dataDirectory, 'log')]: 'intact' });
    const store = { command: () => ['sleep', 1_000], ready: () => true, files, out };
    return withCluster(store, async (cluster) => {
      await cluster.during(faults.corrupt(['m2'], { damage: 'truncate', replace }), () => {});
      const text = readFileSync(join(cluster.members[1]!.dataDirectory!, 'log'), 'utf8');
      expect(text === 'intact').toBe(replace);
    })();
  });
});

it('a member that has logged a fatal error and stays alive is not waited for', async () => {
  const program = `console.error('listen tcp: address already in use'); setInterval(Date, 1e3);`;
  const store = mesh();
  const command = () => [process.execPath, '-e', program];
  await expect(run({ ...store, program: { ...store.program, command } })).rejects.toThrow(
    /runs, but does not respond after: listen tcp: address already in use/,
  );
});
