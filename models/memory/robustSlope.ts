/**
 * Estimates the slope of noisy data with a confidence interval, deterministically for a seed.
 *
 * Uses Theil-Sen (the median of all pairwise slopes), because a single drop, as after a log
 * compaction, would skew least squares. The interval comes from a block bootstrap of the residuals:
 * GC cycles correlate neighboring samples, so resampling single ones would be overconfident.
 */
import { mulberry } from '../../src/base/helpers/mulberry';

export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface SlopeEstimate {
  readonly slope: number;
  /** Bounds of the 95% confidence interval. */
  readonly low: number;
  readonly high: number;
}

/** Larger inputs are downsampled to this many points, since the cost is quadratic. */
export const POINTS_MAX = 240;
/** This many bootstrap resamples make the bounds stable to a few %. */
const RESAMPLES = 300;
const TAIL_SHARE = 0.025;

/** Quantile by linear interpolation between the neighbours; `values` need not be sorted. */
export function quantile(values: readonly number[], fraction: number): number {
  if (values.length === 0) throw new RangeError('cannot compute a quantile of an empty list');
  const sorted = Float64Array.from(values).sort();
  const at = (sorted.length - 1) * fraction;
  const below = Math.floor(at);
  const above = Math.min(sorted.length - 1, below + 1);
  return sorted[below]! + (at - below) * (sorted[above]! - sorted[below]!);
}

export function median(values: readonly number[]): number {
  return quantile(values, 0.5);
}

/** Picks evenly spaced points, including the first and the last. */
export function downsample(points: readonly Point[], countMax = POINTS_MAX): readonly Point[] {
  if (points.length <= countMax) return points;
  const step = (points.length - 1) / (countMax - 1);
  return Array.from({ length: countMax }, (_, i) => points[Math.round(i * step)]!);
}

/** Median of the slopes of all pairs with different x; undefined when there is none. */
export function theilSen(points: readonly Point[]): number | undefined {
  const slopes = new Float64Array((points.length * (points.length - 1)) / 2);
  let count = 0;
  for (let i = 0; i < points.length; i += 1) {
    const { x, y } = points[i]!;
    for (let j = i + 1; j < points.length; j += 1) {
      const dx = points[j]!.x - x;
      if (dx === 0) continue;
      slopes[count] = (points[j]!.y - y) / dx;
      count += 1;
    }
  }
  if (count === 0) return undefined;
  const sorted = slopes.subarray(0, count).sort();
  const middle = count >> 1;
  return count % 2 === 1 ? sorted[middle]! : (sorted[middle - 1]! + sorted[middle]!) / 2;
}

/** Returns the slope and its confidence interval; undefined when all points have the same x. */
export function estimateSlope(
  allPoints: readonly Point[],
  { seed = 1 } = {},
): SlopeEstimate | undefined {
  const points = downsample(allPoints);
  const slope = theilSen(points);
  if (slope === undefined) return undefined;
  const intercept = median(points.map(({ x, y }) => y - slope * x));
  const fitted = points.map(({ x }) => intercept + slope * x);
  const residuals = points.map(({ y }, i) => y - fitted[i]!);
  const n = points.length;
  const blockLength = Math.min(n, Math.ceil(1.5 * Math.sqrt(n)));
  const nextRandom = mulberry(seed);
  const draw = (below: number): number => Math.floor((nextRandom() / 2 ** 32) * below);
  const slopes: number[] = [];
  for (let round = 0; round < RESAMPLES; round += 1) {
    const resample: Point[] = [];
    while (resample.length < n) {
      const start = draw(n - blockLength + 1);
      for (let k = 0; k < blockLength && resample.length < n; k += 1) {
        const at = resample.length;
        resample.push({ x: points[at]!.x, y: fitted[at]! + residuals[start + k]! });
      }
    }
    slopes.push(theilSen(resample)!);
  }
  return { slope, low: quantile(slopes, TAIL_SHARE), high: quantile(slopes, 1 - TAIL_SHARE) };
}
