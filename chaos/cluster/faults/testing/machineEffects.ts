/** Tests of the effects of disk, memory, CPU and clock faults. */
import { existsSync } from 'node:fs';
import { statfs, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { clockAheadMs } from '../../targets/processes/fakeClock';
import type { LoopDisk } from '../../targets/processes/loopDisk';
import { pause } from '../../../time/wait';
import { faults } from '../faults';
import type { FaultEffect, EffectBench } from './effectBench';

const HOUR_MS = 3_600_000;

function diskOf(bench: EffectBench, name: string): LoopDisk {
  return bench.cluster.disk(name) as LoopDisk;
}

async function clockOffsetMs(bench: EffectBench, name: string): Promise<number> {
  const { clientUrl } = bench.member(name);
  return bench.eventually(`the time of ${name}`, () => clockAheadMs(clientUrl));
}

/** Sends enough reads to keep all members busy, and returns how many did not succeed in time. */
async function countFailedReads(bench: EffectBench, timeoutMs: number): Promise<number> {
  const range = { key: 'p', end: 'q', serializable: true };
  const reads = Array.from({ length: 1_500 }, (_, i) =>
    bench.client.range(range, { timeoutMs, endpoint: i % 3 }),
  );
  return (await Promise.all(reads)).filter(({ type }) => type !== 'ok').length;
}

async function writeFiftyKeys(bench: EffectBench): Promise<void> {
  for (let i = 0; i < 50; i += 1) await bench.untilWritten(`p${i}`);
}

export const machineEffects = {
  diskFull: {
    title: 'disk full: no space is left on the device',
    needs: ['disk'],
    verify: async (bench) => {
      const disk = diskOf(bench, 'm2');
      await bench.during(faults.diskFull('random'), ['m2'], async () => {
        expect((await statfs(disk.path)).bavail).toBeLessThan(100);
        await expect(writeFile(join(disk.path, 'x'), Buffer.alloc(1_000_000))).rejects.toThrow(
          /ENOSPC/,
        );
      });
      expect((await statfs(disk.path)).bavail).toBeGreaterThan(1_000);
    },
  },
  diskHangs: {
    title: 'disk hangs: no write is acknowledged',
    needs: ['disk'],
    verify: (bench) =>
      bench.during(faults.diskHangs('all'), bench.names, () => bench.expectNoWrite()),
  },
  diskFails: {
    title: 'disk fails: writes to the disk return EIO while the other members keep serving',
    needs: ['disk'],
    verify: async (bench) => {
      const disk = diskOf(bench, 'm3');
      await bench.during(faults.diskFails('random'), ['m3'], async () => {
        await expect(writeFile(join(disk.path, 'x'), 'x')).rejects.toThrow(/EIO/);
        await bench.untilWritten('others');
      });
      expect(bench.cluster.unexpectedExits()).toEqual([]);
    },
  },
  slowDisk: {
    title: 'slow disk: a 1 MB write is slow until the fault is healed',
    needs: ['slowDisk'],
    verify: async (bench) => {
      const largeValue = 'x'.repeat(1_000_000);
      await bench.during(faults.slowDisk('all', 500_000), bench.names, async () => {
        expect(await bench.putMs(largeValue)).toBeGreaterThan(1_500);
      });
      expect(await bench.putMs(largeValue)).toBeLessThan(1_500);
    },
  },
  powerFailure: {
    title: 'power failure: synced data survives and unsynced data is lost',
    needs: ['disk'],
    verify: async (bench) => {
      const unsyncedFile = join(diskOf(bench, 'm1').path, 'unsynced');
      await writeFiftyKeys(bench);
      await writeFile(unsyncedFile, 'x');
      await bench.during(faults.powerFailure('all'), bench.names, async () => {
        expect(bench.cluster.members().every(({ state }) => state === 'down')).toBe(true);
        await pause(50);
      });
      expect(existsSync(unsyncedFile)).toBe(false);
      const synced = await bench.client.range({ key: 'p', end: 'q', countOnly: true });
      expect(synced.type === 'ok' && synced.value.count).toBe(50);
    },
  },
  outOfMemory: {
    title: 'memory limit: the member is OOM-killed',
    needs: ['memory'],
    verify: async (bench) => {
      await bench.during(faults.outOfMemory('random', 4 * 2 ** 20), ['m3'], async () => {
        const value = 'x'.repeat(500_000);
        await bench.eventually('m3 to be killed', async () => {
          await bench.client.put({ key: 'big', value });
          return bench.member('m3').state === 'down' ? true : undefined;
        });
      });
      expect(bench.cluster.unexpectedExits()).toEqual([]);
    },
  },
  slowProcessor: {
    title: 'slow processor: reads take longer',
    needs: ['cpu'],
    verify: async (bench) => {
      await writeFiftyKeys(bench);
      const limitMs = 60_000;
      expect(await countFailedReads(bench, limitMs)).toBe(0);
      const start = performance.now();
      expect(await countFailedReads(bench, limitMs)).toBe(0);
      const usualMs = performance.now() - start;
      await bench.during(faults.slowProcessor('all', 0.02), bench.names, async () => {
        expect(await countFailedReads(bench, 2 * usualMs)).toBeGreaterThan(0);
      });
    },
  },
  clockJump: {
    title: 'clock: only the targeted member has a wrong clock, until it is healed',
    needs: ['clock'],
    verify: async (bench) => {
      for (const offsetMs of [HOUR_MS, -HOUR_MS]) {
        await bench.during(faults.clockJump('follower', offsetMs), ['m2'], async () => {
          expect(Math.abs((await clockOffsetMs(bench, 'm2')) - offsetMs)).toBeLessThan(5_000);
          expect(Math.abs(await clockOffsetMs(bench, 'm1'))).toBeLessThan(5_000);
          await bench.untilWritten('in spite of the clock');
        });
        expect(Math.abs(await clockOffsetMs(bench, 'm2'))).toBeLessThan(5_000);
      }
    },
  },
} as const satisfies Readonly<Record<string, FaultEffect>>;
