/**
 * Writes the Prometheus text format. A library would add a tenth to a member's startup time, and a
 * microsecond to each histogram observation.
 *
 * Label values are method names, ids and numbers, so they need no escaping.
 */
import type { Distribution } from '../../../base/runtime/distribution';

export type Labels = Readonly<Record<string, string>>;

export type Series = readonly [labels: Labels, value: number | Distribution];

export function metricText(
  name: string,
  type: string,
  help: string,
  series: readonly Series[],
): string {
  const samples = series.map(([labels, value]) =>
    typeof value === 'number'
      ? sampleText(name, labels, value)
      : histogramText(name, labels, value),
  );
  return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${samples.join('')}`;
}

function sampleText(name: string, labels: Labels, value: number): string {
  const pairs = Object.entries(labels).map(([label, text]) => `${label}="${text}"`);
  return `${name}${pairs.length === 0 ? '' : `{${pairs.join(',')}}`} ${value}\n`;
}

function histogramText(name: string, labels: Labels, distribution: Distribution): string {
  const counts = distribution.cumulative();
  const buckets = counts.map((count, i) => {
    const le = String(distribution.bounds[i] ?? '+Inf');
    return sampleText(`${name}_bucket`, { ...labels, le }, count);
  });
  const sum = sampleText(`${name}_sum`, labels, distribution.sum);
  return buckets.join('') + sum + sampleText(`${name}_count`, labels, counts.at(-1)!);
}
