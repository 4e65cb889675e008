/** Tests the memory check on synthetic, noisy curves whose true slope is known. */
import fc from 'fast-check';

import { estimateSlope, judgeMemory, theilSen, type MemorySample } from '../../models/memory';
import { MIB } from '../../src/base/helpers/sizes';

interface Shape {
  readonly baseMiB: number;
  /** Bytes of memory per byte written. */
  readonly slope: number;
  readonly noiseMiB: number;
  /** Sawtooth caused by garbage collection: its height, and its period in samples. */
  readonly sawToothMiB: number;
  readonly period: number;
}

/** Builds a memory sample per 32 MiB written. Noise is a parameter so fast-check can shrink it. */
function curveOf(shape: Shape, noise: readonly number[]): readonly MemorySample[] {
  return noise.map((deviation, i): MemorySample => {
    const writtenMiB = (i + 1) * 32;
    const gcMiB = ((i % shape.period) / shape.period) * shape.sawToothMiB;
    const anonMiB = shape.baseMiB + shape.slope * writtenMiB + gcMiB + deviation * shape.noiseMiB;
    return { writtenBytes: writtenMiB * MIB, anonBytes: anonMiB * MIB };
  });
}

const noise = fc.array(fc.double({ min: -1, max: 1, noNaN: true }), {
  minLength: 40,
  maxLength: 40,
});

function curveShapes(slope: fc.Arbitrary<number>): fc.Arbitrary<Shape> {
  return fc.record({
    slope,
    baseMiB: fc.integer({ min: 20, max: 300 }),
    noiseMiB: fc.integer({ min: 0, max: 64 }),
    sawToothMiB: fc.integer({ min: 0, max: 64 }),
    period: fc.integer({ min: 2, max: 6 }),
  });
}

const runs = { numRuns: 60 };

describe('the bounded-memory check', () => {
  it('fails a store whose memory grows with the bytes written, whatever the noise', () => {
    const growingSlope = fc.double({ min: 0.9, max: 2.2, noNaN: true });
    fc.assert(
      fc.property(curveShapes(growingSlope), noise, (shape, deviations) => {
        const { growth, verdict } = judgeMemory(curveOf(shape, deviations));
        expect({ growth, verdict }).toEqual({ growth: 'grows', verdict: 'fail' });
      }),
      runs,
    );
  });

  it('never fails a store with bounded memory, whatever the noise', () => {
    fc.assert(
      fc.property(curveShapes(fc.constant(0)), noise, (shape, deviations) => {
        expect(judgeMemory(curveOf(shape, deviations)).verdict).not.toBe('fail');
      }),
      runs,
    );
  });

  it('passes a store with bounded memory and little noise', () => {
    const lowNoiseShapes = curveShapes(fc.constant(0)).map((shape) => ({ ...shape, noiseMiB: 8 }));
    fc.assert(
      fc.property(lowNoiseShapes, noise, (shape, deviations) => {
        expect(judgeMemory(curveOf(shape, deviations)).verdict).toBe('ok');
      }),
      runs,
    );
  });

  it('fails a store whose memory use is constant but above the cap', () => {
    const shape = { baseMiB: 8_192, slope: 0, noiseMiB: 8, sawToothMiB: 8, period: 3 };
    const result = judgeMemory(curveOf(shape, new Array<number>(40).fill(0)));
    expect(result).toMatchObject({ growth: 'flat', capStatus: 'over', verdict: 'fail' });
    expect(result.because).toMatch(/at most 819\d MiB, cap 1024 MiB/);
  });

  it('is inconclusive with too few samples, and reports their number', () => {
    const shape = { baseMiB: 100, slope: 2, noiseMiB: 0, sawToothMiB: 0, period: 2 };
    const result = judgeMemory(curveOf(shape, new Array<number>(20).fill(0)));
    expect(result).toMatchObject({ verdict: 'unknown', estimate: undefined });
    expect(result.because).toContain('13 samples');
    expect(judgeMemory([]).verdict).toBe('unknown');
  });
});

describe('the Theil-Sen slope estimate', () => {
  it('is unaffected by outliers in fewer than a quarter of the points', () => {
    const outliers = fc.array(fc.integer({ min: -10_000, max: 10_000 }), { maxLength: 8 });
    fc.assert(
      fc.property(fc.double({ min: -3, max: 3, noNaN: true }), outliers, (slope, offsets) => {
        const points = Array.from({ length: 40 }, (_, x) => {
          return { x, y: slope * x + (x % 5 === 0 ? (offsets[x / 5] ?? 0) : 0) };
        });
        expect(theilSen(points)).toBeCloseTo(slope, 6);
      }),
      runs,
    );
  });

  it('has a confidence interval that is deterministic for a seed', () => {
    fc.assert(
      fc.property(noise, fc.integer(), (deviations, seed) => {
        const points = deviations.map((y, x) => ({ x, y: y + x / 10 }));
        const estimate = estimateSlope(points, { seed })!;
        expect(estimate.low).toBeLessThanOrEqual(estimate.high);
        expect(estimateSlope(points, { seed })).toEqual(estimate);
      }),
      { numRuns: 20 },
    );
  });

  it('is undefined without two distinct x values', () => {
    expect(theilSen([{ x: 1, y: 1 }])).toBeUndefined();
    expect(
      estimateSlope([
        { x: 1, y: 1 },
        { x: 1, y: 5 },
      ]),
    ).toBeUndefined();
  });
});
