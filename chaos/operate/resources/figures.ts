/** The metrics that are measured for a store under load, and their comparison. */
import { defineCheck } from '../../../models';
import { median } from '../../../models/memory';
import { inconclusive, skipped, type CheckResult } from '../../../reports';
import { sum } from '../../../src/base/helpers/lists';
import type { ChaosResult } from '../../stage/options';
import { samplesIn } from '../../stage/gauges/memorySampler';
import { decided } from '../../suites/harness/scenario';
import { PAIRS_MIN, ratioOf, type Ratio } from './ratio';

/** Metrics of one store in one run of the load; a metric that was not measured is absent. */
export type StoreMetrics = Partial<Record<MetricName, number>>;

/** The metrics that are compared; for each of them, higher is worse. */
const comparedMetrics = {
  memory: { unit: 'MiB of memory on average', increaseText: 'more memory on average' },
  peak: { unit: 'MiB of peak memory', increaseText: 'more peak memory' },
  processor: { unit: 'ms of CPU time per write', increaseText: 'more CPU time' },
  write: { unit: 'ms per write', increaseText: 'more time per write' },
  recovery: { unit: 'ms without a leader', increaseText: 'more time to fail over' },
} as const;

export type MetricName = keyof typeof comparedMetrics;

const NANOSECONDS_PER_MS = 1e6;

interface Measured extends Pick<ChaosResult, 'series' | 'history'> {
  /** CPU time of all members during the load, in milliseconds. */
  readonly processor: number | undefined;
  /** Milliseconds from killing the leader to the next acknowledged write. */
  readonly recovery: number | undefined;
}

export function storeMetricsOf({ series, history, processor, recovery }: Measured): StoreMetrics {
  const values = samplesIn(series);
  const times = history.history.operations
    .filter(({ outcome, f }) => outcome === 'ok' && f === 'put')
    .map((sample) => (sample.return - sample.call) / NANOSECONDS_PER_MS)
    .sort((a, b) => a - b);
  const middle = times[times.length >> 1];
  return {
    ...(values.length > 0 && { memory: sum(values) / values.length, peak: Math.max(...values) }),
    ...(middle !== undefined && { write: middle }),
    ...(middle !== undefined && processor !== undefined && { processor: processor / times.length }),
    ...(recovery !== undefined && { recovery }),
  };
}

export interface ComparisonInput {
  readonly names: readonly [before: string, after: string];
  /** The metrics of both stores, one pair for each repetition of the load. */
  readonly pairs: readonly (readonly [before: StoreMetrics, after: StoreMetrics])[];
  /** Allowed increase in each metric from the first store to the second, in percent. */
  readonly tolerance: number;
}

export interface MetricDifference {
  /** Result of the check that the second store's metric stays within the tolerance. */
  readonly property: CheckResult;
  /** The difference as text: `+24% (+18% to +31%): 210 and 260 MiB of memory on average`. */
  readonly words?: string;
}

export function compareFigures(input: ComparisonInput): readonly MetricDifference[] {
  return (Object.keys(comparedMetrics) as MetricName[]).map((name) => compareMetric(input, name));
}

function compareMetric(
  { names, pairs, tolerance }: ComparisonInput,
  name: MetricName,
): MetricDifference {
  const [before, after] = names;
  const { unit, increaseText } = comparedMetrics[name];
  const check = defineCheck({
    id: name,
    // The prefix keeps `compared-memory` distinct from the `memory` finding of a single store.
    kind: `compared-${name}`,
    title: `${after} needs at most ${tolerance}% ${increaseText} than ${before}`,
    failureTitle: `${after} needs over ${tolerance}% ${increaseText} than ${before}`,
    category: 'resources',
    evidence: { rounds: 1 },
  });
  const samples = pairs.flatMap(([left, other]) => {
    const first = left[name];
    const second = other[name];
    return first !== undefined && second !== undefined ? [[first, second] as const] : [];
  });
  if (samples.length < PAIRS_MIN) {
    const isUnmeasured = samples.length === 0 && pairs.length > 0;
    if (isUnmeasured) return { property: skipped(check, 'no round produced this measurement') };
    const reason = `only ${samples.length} of the ${PAIRS_MIN} rounds needed for a verdict`;
    return { property: inconclusive(check, {}, reason) };
  }
  const ratio = ratioOf(samples);
  const [first, second] = [0, 1].map((i) => median(samples.map((pair) => pair[i]!)));
  const limit = 1 + tolerance / 100;
  const words = `${formatRatio(ratio)}: ${formatValue(first!)} and ${formatValue(second!)} ${unit}`;
  const evidence = { counts: { rounds: samples.length } };
  const problem = ratio.low > limit && { observed: words };
  // An interval that contains the limit is inconclusive, wherever the estimate lies.
  const doubt = !(ratio.high <= limit) && `${words}; use more --rounds to decide`;
  return { words, property: decided(check, evidence, problem, doubt) };
}

function formatValue(value: number): string {
  return value >= 100 ? value.toFixed(0) : value.toPrecision(2);
}

function formatPercent(ratio: number): string {
  const value = Math.round((ratio - 1) * 100);
  return `${value > 0 ? '+' : ''}${value}%`;
}

/** Formats a ratio as `+24% (+18% to +31%)`. */
function formatRatio({ middle, low, high }: Ratio): string {
  return `${formatPercent(middle)} (${formatPercent(low)} to ${formatPercent(high)})`;
}
