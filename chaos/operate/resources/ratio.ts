/**
 * Estimates the ratio between two measurements, from pairs that were measured back to back. Machine
 * speed drifts, which affects both values of a pair, so each pair yields one ratio. The result is
 * the Hodges-Lehmann estimate with a distribution-free Wilcoxon signed-rank interval.
 */
import { median } from '../../../models/memory';

export interface Ratio {
  readonly middle: number;
  /** Lower bound of the 95% confidence interval. */
  readonly low: number;
  /** Upper bound of the 95% confidence interval. */
  readonly high: number;
}

/** Minimum number of measurement pairs; fewer cannot give a 95% confidence interval. */
export const PAIRS_MIN = 6;
const TAIL_PROBABILITY = 0.025;

/** Estimates the ratio of the second value to the first. All values must be positive. */
export function ratioOf(pairs: readonly (readonly [first: number, second: number])[]): Ratio {
  if (pairs.length < PAIRS_MIN) throw new Error(`needs ${PAIRS_MIN} pairs, got ${pairs.length}`);
  const logRatios = pairs.map(([first, second]) => Math.log(second / first));
  const means = logRatios.flatMap((log, i) => logRatios.slice(i).map((other) => (log + other) / 2));
  means.sort((a, b) => a - b);
  const criticalRank = rankSumsBelow(pairs.length);
  return {
    middle: Math.exp(median(means)),
    low: Math.exp(means[criticalRank - 1]!),
    high: Math.exp(means[means.length - criticalRank]!),
  };
}

/** Counts the smallest signed-rank sums whose total probability is at most `TAIL_PROBABILITY`. */
function rankSumsBelow(count: number): number {
  let waysBySum = [1];
  for (let rank = 1; rank <= count; rank++) {
    const nextWays = Array.from({ length: waysBySum.length + rank }, () => 0);
    for (const [sum, number] of waysBySum.entries()) {
      nextWays[sum]! += number;
      nextWays[sum + rank]! += number;
    }
    waysBySum = nextWays;
  }
  let probability = 0;
  let sumCount = 0;
  while ((probability += waysBySum[sumCount]! / 2 ** count) <= TAIL_PROBABILITY) sumCount++;
  return sumCount;
}
