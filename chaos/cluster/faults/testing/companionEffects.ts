/** Tests of the effects of faults in companion processes, such as the store's database. */
import { faults } from '../faults';
import type { FaultEffect, EffectBench } from './effectBench';

/** Whether the store serves a read, which it cannot do without its companion process. */
async function servesRead(bench: EffectBench, timeoutMs = 700): Promise<boolean> {
  const read = await bench.client.range({ key: 'any' }, { endpoint: 0, timeoutMs });
  return read.type === 'ok';
}

function outageEffect(
  fault: keyof typeof faults & `${string}Companion`,
  title: string,
): FaultEffect {
  return {
    title,
    needs: ['companion'],
    verify: async (bench) => {
      await bench.untilWritten('companion');
      await bench.during(faults[fault](), bench.names, async () => {
        expect(await servesRead(bench)).toBe(false);
      });
      expect(await servesRead(bench, 5_000)).toBe(true);
    },
  };
}

export const companionEffects = {
  killCompanion: outageEffect('killCompanion', 'kill companion: reads fail until it restarts'),
  stopCompanion: outageEffect('stopCompanion', 'stop companion: reads fail until it restarts'),
  pauseCompanion: outageEffect('pauseCompanion', 'pause companion: requests hang until resumed'),
  cutOffCompanion: outageEffect('cutOffCompanion', 'cut off companion: requests hang until healed'),
  resetCompanion: {
    title: 'reset companion: writes succeed again on new connections',
    needs: ['companion'],
    verify: async (bench) => {
      const fault = faults.resetCompanion();
      await bench.untilWritten('reset');
      await bench.during(fault, bench.names, () => bench.untilWritten('after the reset'));
    },
  },
} satisfies Record<string, FaultEffect>;
