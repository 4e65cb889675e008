import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import fc from 'fast-check';
import { ALLOWANCE_BYTES_MAX, ALLOWANCE_BYTES_MIN, growthPercent } from './collectorPace';
import { MIB } from '../helpers/sizes';

describe("the GC pacer's limit on heap growth between two collections", () => {
  it("is at most the configured bytes for a small heap, and V8's default for a large one", () => {
    const bytes = fc.integer({ min: 1, max: 2 * ALLOWANCE_BYTES_MAX });
    const allowances = fc.integer({ min: ALLOWANCE_BYTES_MIN, max: ALLOWANCE_BYTES_MAX });
    fc.assert(
      fc.property(bytes, allowances, (heap, allowance) => {
        const percent = growthPercent(heap, allowance);
        expect(Number.isInteger(percent)).toBe(true);
        expect(percent).toBeLessThanOrEqual(400);
        expect((heap * percent) / 100).toBeLessThanOrEqual(allowance);
        expect(percent > 0).toBe(heap < ALLOWANCE_BYTES_MAX);
      }),
    );
  });

  it('equals the configured bytes, capped at four times the heap size', () => {
    expect(growthPercent(24 * MIB, 48 * MIB)).toBe(200);
    expect(growthPercent(8 * MIB, 48 * MIB)).toBe(400);
  });
});

/**
 * Counts full GCs in a child process, as GC flags are process-wide. It holds 1 MiB values for a
 * while, like a Raft log, so they reach the old generation and minor GCs do not free them.
 */
const FULL_GC_PROGRAM = `
  const { PerformanceObserver, constants } = require('node:perf_hooks');
  const { paceCollector } = require(process.argv[1]);
  const stop = process.argv[2] === 'paced' ? paceCollector(() => Infinity) : () => undefined;
  let full = 0;
  const count = (list) => {
    for (const { detail } of list.getEntries()) {
      if (detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR) full++;
    }
  };
  new PerformanceObserver(count).observe({ entryTypes: ['gc'] });
  const objects = Array.from({ length: 100_000 }, (_, i) => ({ name: 'object ' + i }));
  const tail = [];
  let left = 400;
  const turn = () => {
    tail.push(Buffer.alloc(2 ** 20, 1));
    if (tail.length > 8) tail.shift();
    gc({ type: 'minor' });
    if (--left > 0) setImmediate(turn);
    else setTimeout(() => { stop(); console.log(full); }, 20);
  };
  turn();
`;

/**
 * Allocates objects that survive minor GCs, which makes V8 grow the young generation, and prints
 * its peak size. The pacer runs after each iteration instead of on a timer.
 */
const YOUNG_GC_PROGRAM = `
  const { getHeapSpaceStatistics } = require('node:v8');
  const { paceCollector } = require(process.argv[1]);
  let look;
  globalThis.setInterval = (run) => ({ unref: () => (look = run) });
  paceCollector(() => Number(process.argv[2]));
  const alive = [];
  let most = 0;
  for (let turn = 0; turn < 4000; turn++) {
    alive[turn % 40] = Array.from({ length: 1000 }, (_, i) => ({ i, turn }));
    look();
    const young = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space');
    most = Math.max(most, young.space_used_size + young.space_available_size);
  }
  console.log(most);
`;

function runProgram(program: string, argument: string): number {
  const module = join(__dirname, 'collectorPace.ts');
  const argv = ['--expose-gc', '-r', 'esbuild-register', '-e', program, module, argument];
  return Number(execFileSync(process.execPath, argv, { encoding: 'utf8' }));
}

describe('a process with GC pacing', () => {
  it('runs fewer full GCs under heavy load, and exits normally', () => {
    expect(runProgram(FULL_GC_PROGRAM, 'paced')).toBeLessThan(runProgram(FULL_GC_PROGRAM, 'free'));
  });

  it('has a smaller young generation under light load than under heavy load', () => {
    expect(runProgram(YOUNG_GC_PROGRAM, '0')).toBeLessThan(
      runProgram(YOUNG_GC_PROGRAM, 'Infinity'),
    );
  });
});
