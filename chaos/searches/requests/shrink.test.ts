/** On a slow store, the shrinker must try the most promising candidates first. */
import { op } from '../../../src/history';
import { durabilityCheck } from '../../plans/run/checks';
import { savedSequences } from './plans';
import { shrink } from './shrink';
import type { SequenceStep } from '../../plans/draw/sequences';

const compact: SequenceStep = { f: 'compact', value: { revision: 9, physical: true } };
const restart: SequenceStep = { f: 'restart' };

/** Returns the shrunk steps when there is time for only `triesMax` attempts. */
async function shrunkIn(
  triesMax: number,
  steps: readonly SequenceStep[],
  isWrong: (steps: readonly SequenceStep[]) => boolean,
): Promise<readonly SequenceStep[]> {
  let tries = 0;
  return shrink(steps, (candidate) => Promise.resolve(tries++ < triesMax && isWrong(candidate)));
}

it('shrinking reduces a data loss to just a put and a restart in two attempts', async () => {
  const isLoss = (steps: readonly SequenceStep[]): boolean =>
    steps.some(({ f }) => f === 'put') && steps.at(-1)?.f === 'restart';
  const found = [compact, op.put('a', ''), compact, op.put('b', '1'), compact, restart];
  expect(await shrunkIn(2, found, isLoss)).toEqual([op.put('b', '1'), restart]);
  const fullyShrunk = await shrunkIn(Infinity, savedSequences(durabilityCheck)[1]!, isLoss);
  expect(fullyShrunk.map(({ f }) => f)).toEqual(['put', 'restart']);
});

it('shrinking drops the requests before the failing one unless they are needed', async () => {
  const found = [op.put('a', '1'), restart, op.put('b', '1'), compact];
  expect(await shrunkIn(1, found, (steps) => steps.includes(compact))).toEqual([compact]);
  const needsPut = (steps: readonly SequenceStep[]): boolean =>
    steps.includes(compact) && steps[0]?.f === 'put';
  expect((await shrunkIn(Infinity, found, needsPut)).map(({ f }) => f)).toEqual(['put', 'compact']);
});

it('shrinking cuts a long sequence down to its first and last steps in two attempts', async () => {
  const first = op.put('first', '1');
  const found = [first, ...Array.from({ length: 200 }, (_, i) => op.put('a', String(i))), compact];
  const hasFirstAndLast = (steps: readonly SequenceStep[]): boolean =>
    steps.includes(first) && steps.includes(compact);
  expect(await shrunkIn(2, found, hasFirstAndLast)).toHaveLength(8);
});

it('shrink reduces a transaction to the one option that causes the failure', async () => {
  const inner = op.range('b', { end: 'c', limit: 2, keysOnly: true });
  const found = op.txn({ success: [op.put('c', '7'), op.txn({ failure: [inner] })] });
  const hasLimit = (steps: readonly SequenceStep[]): boolean =>
    JSON.stringify(steps).includes('limit');
  expect(await shrunkIn(Infinity, [found, compact], hasLimit)).toEqual([
    op.range('a', { limit: 2 }),
  ]);
});
