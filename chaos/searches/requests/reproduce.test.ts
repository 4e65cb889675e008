/** Tests how much work is spent on shrinking a failure that no simpler sequence repeats. */
import { op } from '../../../src/history';
import type { SequenceFailure } from './difference';
import { minimize } from './reproduce';
import type { SequenceStep } from '../../plans/draw/sequences';

async function shrinkRace(length: number) {
  const sent: readonly SequenceStep[] = [
    ...Array.from({ length }, (_, i) => op.put(`k${i}`, '', { prevKv: true })),
    { f: 'restart' },
  ];
  const work = { attempts: 0, steps: 0, reports: 0 };
  const run = (steps: readonly SequenceStep[]) => {
    work.attempts += 1;
    work.steps += steps.length;
    return Promise.resolve(undefined);
  };
  const options = { shrinkTries: 150, onProgress: () => (work.reports += 1) };
  const failure: SequenceFailure = { sent, lines: [], expected: 'a', actual: 'b', wrong: 'kvs' };
  await minimize({ run }, { ...failure, steps: sent }, options);
  return work;
}

describe('shrinking a race', () => {
  it.each([100, 300])('sends a bounded number of steps for a sequence of %d', async (length) => {
    expect((await shrinkRace(length)).steps).toBeLessThan(5_000);
  });

  it('still tries to remove each step of a short sequence', async () => {
    expect((await shrinkRace(8)).attempts).toBeGreaterThan(16);
  });

  it('reports progress before each attempt', async () => {
    const { attempts, reports } = await shrinkRace(8);
    expect(reports).toBe(attempts);
  });
});
