/** Tests of the effects of network faults. */
import { readFileSync } from 'node:fs';

import { faults } from '../faults';
import type { FaultEffect, EffectBench } from './effectBench';

const MANY_PUTS = 150;

/** Reads a counter such as `Tcp: RetransSegs` from a container member's network namespace. */
function readTcpCounter(bench: EffectBench, name: string, group: string, field: string): number {
  const { pid } = bench.member(name);
  const file = group === 'Tcp' ? 'snmp' : 'netstat';
  const lines = readFileSync(`/proc/${pid}/net/${file}`, 'utf8').split('\n');
  const [fieldNames, values] = lines.filter((line) => line.startsWith(`${group}:`));
  const column = fieldNames!.split(' ').indexOf(field);
  return Number(values!.split(' ')[column]);
}

/** Runs a fixed number of puts and returns how much a counter grew, summed over all members. */
async function counterIncrease(bench: EffectBench, group: string, field: string): Promise<number> {
  const sum = (): number =>
    bench.names.reduce((total, name) => total + readTcpCounter(bench, name, group, field), 0);
  const baseline = sum();
  for (let i = 0; i < MANY_PUTS; i += 1) {
    await bench.client.put({ key: 'counted', value: 'x' }, { timeoutMs: 10_000 });
  }
  return sum() - baseline;
}

/** Asserts that the leader cannot reach `other`: it is replaced, or `other` misses a write. */
async function expectLinkCut(bench: EffectBench, leader: string, other: string): Promise<void> {
  const key = `apart-${bench.names.length}-${performance.now()}`;
  await bench.untilWritten(key);
  // With the leader's link to `other` cut, the write arrives only via a new leader.
  const isReplicated = await bench.has(other, key);
  if (isReplicated) expect(await bench.cluster.leader()).not.toBe(leader);
}

/** Returns the remote addresses of the open connections to a member's peer port. */
function peerConnections(bench: EffectBench, name: string): ReadonlySet<string> {
  const port = Number(new URL(bench.cluster.peerUrl(name)).port)
    .toString(16)
    .toUpperCase();
  const established = '01';
  const rows = readFileSync('/proc/net/tcp', 'utf8').split('\n').slice(1);
  const remoteAddresses = rows.flatMap((row) => {
    const [, local = '', remote = '', state] = row.trim().split(/\s+/);
    return local.endsWith(`:${port.padStart(4, '0')}`) && state === established ? [remote] : [];
  });
  return new Set(remoteAddresses);
}

export const linkEffects = {
  partition: {
    title: 'partition: a partitioned leader still responds to clients but is replaced',
    needs: ['partition'],
    verify: async (bench) => {
      const { leader } = await bench.roles();
      await bench.during(faults.partition('leader'), [leader], async () => {
        const newLeader = await bench.untilLedBy((other) => other !== leader);
        const { raftTerm } = await bench.cluster.status(leader);
        expect((await bench.cluster.status(newLeader)).raftTerm).toBeGreaterThan(raftTerm);
        await bench.untilWritten('by the majority', [newLeader]);
        expect(await bench.has(leader, 'by the majority')).toBe(false);
      });
    },
  },
  isolate: {
    title: 'isolate: no write succeeds',
    needs: ['partition'],
    verify: (bench) =>
      bench.during(faults.isolate('all'), bench.names, () => bench.expectNoWrite()),
  },
  mute: {
    title: 'mute: a leader whose messages are lost is replaced',
    needs: ['partition'],
    verify: async (bench) => {
      const { leader } = await bench.roles();
      await bench.during(faults.mute('leader'), [leader], async () => {
        await bench.untilLedBy((other) => other !== leader);
      });
    },
  },
  deafen: {
    title: 'deafen: writes do not replicate to the member',
    needs: ['partition'],
    verify: async (bench) => {
      const { followers } = await bench.roles();
      const deafMember = followers[0]!;
      const others = bench.names.filter((name) => name !== deafMember);
      await bench.during(faults.deafen('follower'), [deafMember], async () => {
        await bench.untilWritten('unheard', others);
        expect(await bench.has(deafMember, 'unheard')).toBe(false);
      });
      expect(await bench.has(deafMember, 'unheard')).toBe(true);
    },
  },
  cutLink: {
    title: 'cut link: the pair cannot communicate, all others can',
    needs: ['partition'],
    verify: async (bench) => {
      const { leader } = await bench.roles();
      const successor = bench.names[(bench.endpointOf(leader) + 1) % bench.names.length]!;
      await bench.during(faults.cutLink('leader'), [leader], () =>
        expectLinkCut(bench, leader, successor),
      );
    },
  },
  bridge: {
    title: 'bridge: the other two members cannot reach each other',
    needs: ['partition'],
    verify: async (bench) => {
      const { leader, followers } = await bench.roles();
      await bench.during(faults.bridge('random'), [followers[0]!], () =>
        expectLinkCut(bench, leader, followers[1]!),
      );
    },
  },
  ring: {
    title: 'ring: no write succeeds in a three-member cluster',
    needs: ['partition'],
    verify: (bench) => bench.during(faults.ring(), bench.names, () => bench.expectNoWrite()),
  },
  latency: {
    title: 'latency: a write is slower by twice the delay',
    needs: ['delay'],
    verify: async (bench) => {
      const baseline = await bench.putMs('x');
      await bench.during(faults.latency('all', 100, 0), bench.names, async () => {
        expect(await bench.putMs('x')).toBeGreaterThan(Math.max(195, baseline));
      });
      expect(await bench.putMs('x')).toBeLessThan(195);
    },
  },
  bandwidth: {
    title: 'bandwidth: a 500 kB write does not complete within two seconds',
    needs: ['bandwidth'],
    verify: async (bench) => {
      const isLargePutFast = async (): Promise<boolean> => {
        const { leader } = await bench.roles();
        const options = { timeoutMs: 2_000, endpoint: bench.endpointOf(leader) };
        const put = await bench.client.put({ key: 'large', value: 'x'.repeat(500_000) }, options);
        return put.type === 'ok';
      };
      await bench.during(faults.bandwidth('all', 200_000), bench.names, async () => {
        expect(await isLargePutFast()).toBe(false);
      });
      expect(await isLargePutFast()).toBe(true);
    },
  },
  loss: {
    title: 'loss: TCP retransmissions increase',
    needs: ['loss'],
    verify: async (bench) => {
      const baseline = await counterIncrease(bench, 'Tcp', 'RetransSegs');
      await bench.during(faults.loss('all', 0.1), bench.names, async () => {
        expect(await counterIncrease(bench, 'Tcp', 'RetransSegs')).toBeGreaterThan(baseline + 10);
      });
    },
  },
  duplicate: {
    title: 'duplication: TCP segments arrive twice',
    needs: ['duplicate'],
    verify: (bench) =>
      bench.during(faults.duplicate('all', 0.3), bench.names, async () => {
        expect(await counterIncrease(bench, 'TcpExt', 'TCPDSACKOldSent')).toBeGreaterThan(10);
      }),
  },
  reorder: {
    title: 'reordering: TCP segments arrive out of order',
    needs: ['reorder'],
    verify: (bench) =>
      bench.during(faults.reorder('all', 0.3), bench.names, async () => {
        expect(await counterIncrease(bench, 'TcpExt', 'TCPOFOQueue')).toBeGreaterThan(10);
      }),
  },
  reset: {
    title: 'reset: all peer connections are replaced by new ones',
    needs: ['reset'],
    verify: async (bench) => {
      const baseline = peerConnections(bench, 'm1');
      expect(baseline.size).toBeGreaterThan(0);
      await bench.during(faults.reset('all'), bench.names, async () => {
        const after = await bench.eventually('new connections', () => {
          const connections = peerConnections(bench, 'm1');
          return Promise.resolve(connections.size > 0 ? connections : undefined);
        });
        expect([...after].filter((address) => baseline.has(address))).toEqual([]);
      });
    },
  },
} as const satisfies Readonly<Record<string, FaultEffect>>;
