import * as fc from 'fast-check';
import { PAIRS_MIN, ratioOf } from './ratio';

/** Simulates pairs with normal noise on each value and a common factor within each pair. */
function simulatePairs(ratio: number, noise: number, pairs: number, random: () => number) {
  const randomNormal = (): number =>
    Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
  return Array.from({ length: pairs }, () => {
    const machineFactor = 100 * (1 + random());
    const measure = (): number => machineFactor * Math.exp(noise * randomNormal());
    return [measure(), ratio * measure()] as const;
  });
}

function randomOf(seed: number): () => number {
  let state = seed;
  return () => {
    state = (Math.imul(state, 1_103_515_245) + 12_345) & 0x7fffffff;
    return state / 0x80000000;
  };
}

test('the confidence interval of ratioOf contains the true ratio about 95% of the time', () => {
  const random = randomOf(7);
  for (const pairs of [PAIRS_MIN, 10]) {
    let coveredCount = 0;
    for (let i = 0; i < 1_000; i++) {
      const { low, high } = ratioOf(simulatePairs(1.2, 0.1, pairs, random));
      if (low <= 1.2 && high >= 1.2) coveredCount++;
    }
    expect(coveredCount).toBeGreaterThan(935);
    expect(coveredCount).toBeLessThan(1_000);
  }
});

test('ratioOf is unaffected by scaling both values of a pair, or by reordering the pairs', () => {
  const value = fc.double({ min: 0.1, max: 1_000, noNaN: true });
  const pairs = fc.array(fc.tuple(value, value), { minLength: PAIRS_MIN, maxLength: 15 });
  fc.assert(
    fc.property(pairs, value, (samples, factor) => {
      const { middle, low, high } = ratioOf(samples);
      expect(low).toBeLessThanOrEqual(middle);
      expect(high).toBeGreaterThanOrEqual(middle);
      const scaled = samples.map(([a, b], i) => {
        const scale = i % 2 === 0 ? factor : 1;
        return [a * scale, b * scale] as const;
      });
      expect(ratioOf([...scaled].reverse()).middle).toBeCloseTo(middle, 6);
    }),
  );
});

test('ratioOf requires at least six pairs of measurements', () => {
  expect(() => ratioOf([[1, 2]])).toThrow('needs 6 pairs, got 1');
  const { middle, low, high } = ratioOf([1, 2, 3, 4, 5, 6].map((n) => [1, n] as const));
  expect([low, high]).toEqual([1, 6].map((n) => expect.closeTo(n, 9) as number));
  expect(middle).toBeGreaterThan(2.5);
});
