/** Tests the reading of Go's profiles. */
import { grownSites } from './sites';

function record(head: string, ...functions: readonly string[]): string {
  const frames = functions.map((name) => `#\t0x4f\t${name}+0x1c\t\t/src/code.go:7\n`);
  return `${head} @ 0x4f 0x5e\n${frames.join('')}\n`;
}

const heap = (...records: readonly string[]): string =>
  `heap profile: 1: 1 [1: 1] @ heap/262144\n${records.join('')}`;

test('many small objects outweigh one large one, and a steady site is not named', () => {
  const steady = record('90: 9000 [90: 9000]', 'example.org/raft.append');
  const after = heap(
    steady,
    record('1: 200000 [1: 200000]', 'example.org/buffer.grow'),
    record(
      '30: 960 [30: 960]',
      'runtime.mapassign',
      'example.org/lease.(*lessor).Grant',
      'main.run',
    ),
  );
  expect(grownSites(heap(steady), after, 2)).toEqual([
    'lease.(*lessor).Grant (code.go:7) < main.run (code.go:7)',
  ]);
});

test('goroutines are named by where they wait', () => {
  const profile = (count: number) =>
    `goroutine profile: total 9\n${record(`${count}`, 'main.loop')}`;
  expect(grownSites(profile(1), profile(65), 3)).toEqual(['main.loop (code.go:7)']);
  expect(grownSites(profile(65), profile(65), 3)).toEqual([]);
});
