/** Tests the comparison on builds that fail at known rates. docs/benchmarks.md has more pairs. */
import { sampled } from '../../../properties/setup/sample';
import { Random } from '../../time/random';
import { compareBuilds, outcomeOf, type Precedent } from './compareBuilds';

/** Returns the share of each outcome, with at most `runsMax` runs on the own build. */
async function sharesOf(
  own: number,
  other: number,
  count: number,
  runsMax = 100,
  precedent?: Precedent,
) {
  const random = new Random(`${own} against ${other}`);
  const shares = { both: 0, only: 0, open: 0 };
  for (let i = 0; i < count; i++) {
    const { outcome = 'open' } = await compareBuilds({
      again: (role) => Promise.resolve(random.chance({ own, other }[role])),
      goesOn: (tallies) => tallies.own.runs < runsMax,
      precedent: () => precedent,
    });
    shares[outcome] += 1 / count;
  }
  return shares;
}

sampled(1).each([0.05, 0.15, 0.3, 0.5, 0.8])(
  'a race of %d on both builds is called a regression less than once in 200 trials',
  async (rate) => {
    const { both, only } = await sharesOf(rate, rate, 10_000);
    expect(only).toBeLessThan(1 / 200);
    expect(both).toBeGreaterThan(0.97);
  },
);

it.each([
  [0.2, 0, 0.99],
  [1, 0.02, 0.99],
  [1, 0.1, 0.97],
  [0.5, 0.05, 0.97],
  [0.3, 0.03, 0.95],
])('a rate of %d against %d is a regression with a chance above %d', async (rate, old, chance) => {
  expect((await sharesOf(rate, old, 2_000)).only).toBeGreaterThan(chance);
});

it.each([1, 3, 12])('running out of %i tries does not excuse a tenfold rate', async (runsMax) => {
  for (const precedent of [undefined, 'listed'] as const)
    expect((await sharesOf(0.5, 0.05, 2_000, runsMax, precedent)).both).toBeLessThan(0.04);
});

it('gives up on a build whose runs have no verdict', async () => {
  const again = jest.fn(() => Promise.resolve(undefined));
  const { outcome } = await compareBuilds({ again, goesOn: () => true, precedent: () => 'listed' });
  expect([outcome, again.mock.calls.length]).toEqual([undefined, 4]);
});

it.each([
  ['5/5', '0/6', undefined, 'only'],
  ['4/4', '0/4', undefined, undefined],
  ['30/30', '1/30', undefined, 'only'],
  ['30/30', '16/30', undefined, 'both'],
  ['6/12', '1/12', undefined, undefined],
  ['0/0', '2/2', undefined, 'both'],
  ['0/0', '1/1', undefined, undefined],
  ['0/0', '1/1', 'shown', 'both'],
  ['0/99', '0/99', undefined, undefined],
  ['0/16', '0/1', 'shown', 'both'],
  ['0/7', '0/1', 'shown', undefined],
  ['0/7', '0/1', 'listed', 'both'],
  ['0/4', '0/1', 'listed', undefined],
  ['0/99', '0/0', 'listed', undefined],
] as const)(
  '%s failures against %s, with the precedent %s, give %s',
  (own, other, precedent, outcome) => {
    const tallyOf = (text: string) => ({
      failures: parseInt(text),
      runs: Number(text.split('/')[1]),
    });
    expect(outcomeOf({ own: tallyOf(own), other: tallyOf(other) }, precedent)).toBe(outcome);
  },
);
