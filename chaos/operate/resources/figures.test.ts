import { compareFigures, type StoreMetrics } from './figures';

const names = ['etcd 3.5', 'etcd 3.6'] as const;

/** Builds measurements where the second store uses `ratio` times the memory, ± `noise`%. */
function rounds(ratio: number, noise: readonly number[]) {
  return noise.map((percent): readonly [StoreMetrics, StoreMetrics] => [
    { memory: 200 },
    { memory: 200 * ratio * (1 + percent / 100) },
  ]);
}

function memoryOf(pairs: readonly (readonly [StoreMetrics, StoreMetrics])[]) {
  const differences = compareFigures({ names, pairs, tolerance: 10 });
  return differences.find(({ property }) => property.id === 'memory')!.property;
}

const noise = [-6, 4, 0, 5, -3, 2, -1, 3];

test('compareFigures fails a store using 20% more memory, and passes one within tolerance', () => {
  const memoryCheck = memoryOf(rounds(1.2, noise));
  expect(memoryCheck).toMatchObject({
    title: 'etcd 3.6 needs at most 10% more memory on average than etcd 3.5',
    verdict: 'fail',
  });
  expect(memoryCheck.reason).toMatch(/^\+2\d% \(\+1\d% to \+2\d%\): 200 and 24\d MiB/);
  for (const ratio of [0.5, 1, 1.05]) expect(memoryOf(rounds(ratio, noise)).verdict).toBe('ok');
});

test('compareFigures is inconclusive when noise could explain the difference', () => {
  const wideNoise = noise.map((percent) => 8 * percent);
  const { verdict, reason } = memoryOf(rounds(1.2, wideNoise));
  expect(verdict).toBe('unknown');
  expect(reason).toContain('use more --rounds to decide');
});

test('compareFigures is inconclusive if the confidence interval includes the tolerance', () => {
  // Like a real measurement of write latency: +10% (-15% to +42%).
  const wideNoise = [-25, -18, 2, 8, 10, 14, 28, 45];
  const { verdict, reason } = memoryOf(rounds(1, wideNoise));
  expect(reason).toMatch(/^\+\d% \(-\d+% to \+\d+%\).*; use more --rounds to decide$/);
  expect(verdict).toBe('unknown');
});

test('compareFigures is inconclusive with too few samples, and skips unmeasured metrics', () => {
  expect(memoryOf(rounds(2, noise.slice(3)))).toMatchObject({ verdict: 'unknown' });
  expect(memoryOf(noise.map(() => [{}, {}]))).toMatchObject({ verdict: 'skipped' });
});
