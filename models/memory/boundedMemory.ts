/**
 * Black-box check that a member's anonymous memory is bounded as clients write more bytes.
 *
 * The x axis is bytes written, not time, because load on the machine changes only the speed. Three
 * complementary criteria:
 * - growth: does every written byte cost memory permanently? (a log that is kept in memory)
 * - level: is the plateau below the cap? (a window of 5,000 entries is flat, at 8 GiB)
 * - entry size: is memory bounded in bytes, or only in entries? (see `judgeEntrySize`)
 *
 * Too few samples are always inconclusive, and every verdict quotes its figures.
 */
import { estimateSlope, median, quantile, type SlopeEstimate } from './robustSlope';
import { GIB, MIB } from '../../src/base/helpers/sizes';

export interface MemorySample {
  /** Payload bytes acknowledged so far. */
  readonly writtenBytes: number;
  /** Anonymous memory of the member at that moment. */
  readonly anonBytes: number;
}

export interface MemoryCriterion {
  /** Samples before this many bytes are ignored, while caches fill. Default 256 MiB. */
  readonly warmUpBytes?: number;
  /** Samples after this many bytes are ignored. Default: no limit. */
  readonly budgetBytes?: number;
  /** Memory cap. Default 1 GiB: an idle process, the stored data and 512 MiB of headroom. */
  readonly levelMaxBytes?: number;
  /** Minimum number of samples after the warm-up for a verdict. Default 24. */
  readonly samplesMin?: number;
}

/** Initial amount of data to write. With less, 128 MiB of noise could look like memory growth. */
export const BUDGET_BYTES_DEFAULT = 1.25 * GIB;
/** The amount of data to write is doubled up to this size while the result is inconclusive. */
export const BUDGET_BYTES_MAX = 4 * GIB;

export const memoryDefaults = {
  // Bytes per byte written. Measured: at least 1.7 with the log in memory, at most 0.03 if bounded.
  slopeMax: 0.25,
  warmUpBytes: 256 * MIB,
  levelMaxBytes: GIB,
  samplesMin: 24,
} as const;

export interface MemoryJudgement {
  readonly growth: 'grows' | 'flat' | 'inconclusive' | 'too few';
  readonly capStatus: 'under' | 'over' | 'too few';
  /** `fail` if memory grows or exceeds the cap, `unknown` if the samples are inconclusive. */
  readonly verdict: 'ok' | 'fail' | 'unknown';
  readonly samples: number;
  readonly estimate: SlopeEstimate | undefined;
  /** One sentence that gives the measured figures and their limits. */
  readonly because: string;
}

/** Checks the memory samples of one member for growth and against the cap. */
export function judgeMemory(
  samples: readonly MemorySample[],
  criterion: MemoryCriterion = {},
): MemoryJudgement {
  const { slopeMax, warmUpBytes, levelMaxBytes, samplesMin } = { ...memoryDefaults, ...criterion };
  const { budgetBytes = Infinity } = criterion;
  const counted = samples.filter(
    ({ writtenBytes }) => writtenBytes >= warmUpBytes && writtenBytes <= budgetBytes,
  );
  const base = { samples: counted.length };
  const points = counted.map(({ writtenBytes, anonBytes }) => ({ x: writtenBytes, y: anonBytes }));
  const estimate = counted.length < samplesMin ? undefined : estimateSlope(points);
  if (estimate === undefined) {
    const because =
      `${counted.length} samples after the first ${formatMib(warmUpBytes)} are too few: ` +
      `at least ${samplesMin} are needed`;
    const tooFew = { growth: 'too few', capStatus: 'too few', verdict: 'unknown' } as const;
    return { ...base, ...tooFew, estimate, because };
  }
  const q95Bytes = quantile(
    counted.map(({ anonBytes }) => anonBytes),
    0.95,
  );
  const growth = growthOf(estimate, slopeMax);
  const capStatus = q95Bytes > levelMaxBytes ? 'over' : 'under';
  const hasFailed = growth === 'grows' || capStatus === 'over';
  const verdict = hasFailed ? 'fail' : growth === 'flat' ? 'ok' : 'unknown';
  const because =
    `${estimate.slope.toFixed(3)} bytes of memory per byte written ` +
    `[${estimate.low.toFixed(3)}, ${estimate.high.toFixed(3)}], limit ${slopeMax}; ` +
    `95% of ${counted.length} samples are at most ${formatMib(q95Bytes)}, ` +
    `cap ${formatMib(levelMaxBytes)}`;
  return { ...base, growth, capStatus, verdict, estimate, because };
}

function growthOf({ low, high }: SlopeEstimate, slopeMax: number): MemoryJudgement['growth'] {
  if (low > slopeMax) return 'grows';
  return high < slopeMax ? 'flat' : 'inconclusive';
}

export interface EntrySizeJudgement {
  readonly verdict: 'ok' | 'fail' | 'unknown';
  /** Ratio of the memory with large entries to the memory with small entries. */
  readonly ratio: number | undefined;
  readonly because: string;
}

export interface EntrySizeCriterion {
  /** Highest ratio that passes. Default 1.5. */
  readonly ratioMax?: number;
  /** Minimum number of samples in the second half of each run. Default 12. */
  readonly samplesMin?: number;
}

/**
 * Compares the second halves of two runs that write the same bytes as small and as large entries. A
 * store that bounds memory in bytes needs about the same for both; one that counts entries does
 * not.
 */
export function judgeEntrySize(
  small: readonly MemorySample[],
  large: readonly MemorySample[],
  criterion: EntrySizeCriterion = {},
): EntrySizeJudgement {
  const { ratioMax = 1.5, samplesMin = 12 } = criterion;
  const commonBytes = Math.min(lastWritten(small), lastWritten(large));
  const halves = [small, large].map((samples) =>
    samples
      .filter(({ writtenBytes }) => writtenBytes >= commonBytes / 2 && writtenBytes <= commonBytes)
      .map(({ anonBytes }) => anonBytes),
  );
  const fewest = Math.min(...halves.map(({ length }) => length));
  if (fewest < samplesMin) {
    const because = `too few memory samples in the last half: ${fewest} of ${samplesMin}`;
    return { verdict: 'unknown', ratio: undefined, because };
  }
  const [smallMedian, largeMedian] = halves.map((values) => median(values));
  const ratio = largeMedian! / smallMedian!;
  const because =
    `${formatMib(largeMedian!)} with large entries, ${formatMib(smallMedian!)} with small ones: ` +
    `ratio ${ratio.toFixed(2)}, limit ${ratioMax}`;
  return { verdict: ratio > ratioMax ? 'fail' : 'ok', ratio, because };
}

function lastWritten(samples: readonly MemorySample[]): number {
  return samples.reduce((last, { writtenBytes }) => Math.max(last, writtenBytes), 0);
}

/** Formats bytes as `1234 MiB`, with one decimal below 10 and no thousands separator. */
export function formatMib(bytes: number): string {
  const value = bytes / MIB;
  return `${Math.abs(value) < 10 ? value.toFixed(1) : Math.round(value)} MiB`;
}
