/** Tests of the effects of faults at file system calls, at Raft messages and on data files. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';

import { faults } from '../faults';
import { dataFiles } from '../fileDamage';
import type { FaultEffect } from './effectBench';

export const aimedEffects = {
  atFileCall: {
    title: 'at a file call: the member is killed when it next syncs a file',
    needs: ['fileCalls'],
    verify: async (bench) => {
      const follower = (await bench.roles()).followers[0]!;
      await bench.during(faults.atFileCall('random', { call: 'sync' }), [follower], async () => {
        await bench.untilWritten('synced');
        const isDown = () => Promise.resolve(bench.member(follower).state === 'down' || undefined);
        await bench.eventually('the kill', isDown);
      });
    },
  },
  atMessage: {
    title: 'at a message: no write commits while all append responses are held',
    needs: ['messages'],
    verify: (bench) =>
      bench.during(faults.atMessage('all', { kind: 'appendResponse' }), bench.names, () =>
        bench.expectNoWrite(),
      ),
  },
  corrupt: {
    title: 'corrupt: a file is deleted, and a new member takes the place of the damaged one',
    needs: ['files', 'rejoin'],
    verify: async (bench) => {
      const directory = bench.cluster.dataDirectory!('m2');
      const { memberId } = await bench.cluster.status('m2');
      const file = (await dataFiles(directory)).findLast((path) => /\.(?:wal|log)$/.test(path))!;
      const fault = faults.corrupt('random', { damage: 'delete', file });
      expect(existsSync(join(directory, file))).toBe(true);
      await bench.during(fault, ['m2'], async () => {
        expect(await fault.hasStruck!(bench.cluster, ['m2'])).toBe(true);
      });
      expect((await bench.cluster.status('m2')).memberId).not.toBe(memberId);
    },
  },
} satisfies Record<string, FaultEffect>;
