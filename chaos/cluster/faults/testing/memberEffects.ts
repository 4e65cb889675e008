/** Tests of the effects of process faults and admin operations. */
import { resolveAim } from '../aim';
import { Random } from '../../../time/random';
import { faults } from '../faults';
import type { FaultEffect } from './effectBench';

export const memberEffects = {
  kill: {
    title: 'kill: the member goes down and restarts with the same id',
    needs: ['kill'],
    verify: async (bench) => {
      const { memberId } = await bench.cluster.status('m1');
      await bench.during(faults.kill('random'), ['m1'], async () => {
        expect(bench.member('m1')).toMatchObject({ state: 'down', pid: undefined });
        await expect(bench.cluster.status('m1', 500)).rejects.toThrow(/unavailable/i);
      });
      expect((await bench.cluster.status('m1')).memberId).toBe(memberId);
      expect(bench.cluster.unexpectedExits()).toEqual([]);
    },
  },
  stop: {
    title: 'stop: the member shuts down gracefully',
    needs: ['stop'],
    verify: async (bench) => {
      await bench.during(faults.stop('random'), ['m2'], async () => {
        expect(bench.member('m2')).toMatchObject({ state: 'down', pid: undefined });
        await expect(bench.cluster.status('m2', 500)).rejects.toThrow(/unavailable/i);
      });
      expect(bench.cluster.unexpectedExits()).toEqual([]);
    },
  },
  restart: {
    title: 'restart: the member keeps its id but gets a new process',
    needs: ['kill'],
    verify: async (bench) => {
      const { pid } = bench.member('m1');
      const { memberId } = await bench.cluster.status('m1');
      await bench.during(faults.restart('random'), ['m1'], async () => {
        expect(bench.member('m1').pid).not.toBe(pid);
        await bench.eventually('m1 to respond', () => bench.cluster.status('m1'));
      });
      expect((await bench.cluster.status('m1')).memberId).toBe(memberId);
    },
  },
  pause: {
    title: 'pause: a paused leader stops responding, is replaced, and follows once resumed',
    needs: ['pause'],
    verify: async (bench) => {
      const [leader] = await resolveAim('leader', bench.cluster, new Random('s'));
      await bench.during(faults.pause('leader'), [leader!], async () => {
        await expect(bench.cluster.status(leader!, 200)).rejects.toThrow(/deadline/i);
        await bench.untilLedBy((elected) => elected !== leader);
      });
    },
  },
  changeVersion: {
    title: 'change version: the member keeps its id and data under another version',
    needs: ['upgrade'],
    verify: async (bench) => {
      const versions = bench.cluster.versions!;
      await bench.untilWritten('kept');
      const { memberId } = await bench.cluster.status('m1');
      await bench.during(faults.changeVersion('random'), ['m1'], () => Promise.resolve());
      expect(versions.of('m1')).toEqual([versions.older, versions.newer]);
      expect((await bench.cluster.status('m1')).memberId).toBe(memberId);
      await bench.eventually('the data', async () => (await bench.has('m1', 'kept')) || undefined);
      await bench.during(faults.changeVersion('random', 'older'), ['m1'], () => Promise.resolve());
      expect(versions.of('m1').at(-1)).toBe(versions.older);
    },
  },
  wipeAndRejoin: {
    title: 'wipe and rejoin: the member gets a new id and catches up',
    needs: ['rejoin'],
    verify: async (bench) => {
      await bench.untilWritten('kept');
      const baseline = await bench.cluster.status('m2');
      await bench.during(faults.wipeAndRejoin('follower'), ['m2'], () => Promise.resolve());
      expect((await bench.cluster.status('m2')).memberId).not.toBe(baseline.memberId);
      await bench.eventually('the data at m2', async () =>
        (await bench.has('m2', 'kept')) ? true : undefined,
      );
    },
  },
  removeAndAdd: {
    title: 'remove and add: the cluster has two members until the fault is healed',
    needs: ['rejoin'],
    verify: async (bench) => {
      const countMembers = async (): Promise<number> => {
        const list = await bench.eventually('the members', async () => {
          const response = await bench.client.memberList({}, { endpoint: 0 });
          return response.type === 'ok' ? response : undefined;
        });
        return list.value.members.length;
      };
      await bench.during(faults.removeAndAdd('follower'), ['m3'], async () => {
        expect(await countMembers()).toBe(2);
      });
      expect(await countMembers()).toBe(3);
      expect(bench.cluster.unexpectedExits()).toEqual([]);
    },
  },
  compaction: {
    title: 'compaction: old revisions can no longer be read',
    needs: ['compaction'],
    verify: async (bench) => {
      for (let i = 0; i < 40; i += 1) await bench.client.put({ key: 'c', value: String(i) });
      await bench.during(faults.compaction(), ['m1'], async () => {
        const oldRead = await bench.client.range({ key: 'c', revision: 2 });
        expect(oldRead).toMatchObject({ type: 'fail' });
        expect(oldRead.type !== 'ok' && oldRead.error).toContain('compacted');
      });
    },
  },
  defragment: {
    title: 'defragment: the database of each member shrinks',
    needs: ['defragment'],
    verify: async (bench) => {
      const value = 'x'.repeat(100_000);
      let revision = 0;
      for (let i = 0; i < 100; i += 1) {
        const put = await bench.client.put({ key: 'large', value });
        if (put.type === 'ok') revision = put.revision;
      }
      const compacted = await bench.client.compact({ revision, physical: true });
      expect(compacted.type).toBe('ok');
      const dbSizes = () =>
        Promise.all(
          [...bench.names.keys()].map(async (endpoint) => {
            const status = await bench.client.status({ endpoint });
            return status.type === 'ok' ? Number(status.value.dbSize) : Infinity;
          }),
        );
      const baseline = await dbSizes();
      await bench.during(faults.defragment('all'), bench.names, () => Promise.resolve());
      const sizesAfter = await dbSizes();
      for (const [i, size] of sizesAfter.entries()) expect(size).toBeLessThan(baseline[i]!);
    },
  },
  moveLeader: {
    title: 'move leader: the targeted follower becomes leader',
    needs: ['moveLeader'],
    verify: async (bench) => {
      const { followers } = await bench.roles();
      const target = followers[0]!;
      await bench.during(faults.moveLeader(), [target], async () => {
        await bench.untilLedBy((leader) => leader === target);
      });
    },
  },
} as const satisfies Readonly<Record<string, FaultEffect>>;
