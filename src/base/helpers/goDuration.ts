/** Parses durations in the Go syntax of etcd's flags: `1h30m`, `1.5h`, `500ms`. */

const msPerUnit: Readonly<Record<string, number>> = {
  h: 3_600_000,
  m: 60_000,
  s: 1_000,
  ms: 1,
  us: 1e-3,
  µs: 1e-3,
  ns: 1e-6,
};

const DURATION_PATTERN = /^\+?((\d+\.?\d*|\.\d+)(h|ms|m|s|us|µs|ns))+$/;
const COMPONENT_PATTERN = /(\d+\.?\d*|\.\d+)(h|ms|m|s|us|µs|ns)/g;

/** Parses a duration to ms, rounded up; undefined if invalid or negative. Only 0 needs no unit. */
export function parseDuration(text: string): number | undefined {
  if (text === '0') return 0;
  if (!DURATION_PATTERN.test(text)) return undefined;
  let ms = 0;
  for (const [, count, unit] of text.matchAll(COMPONENT_PATTERN))
    ms += Number(count) * msPerUnit[unit!]!;
  // Drop floating-point error first, so that it does not round up to an extra millisecond.
  return Math.ceil(Number(ms.toFixed(6)));
}
