/** Parses durations and sizes. A bare number has the unit that the name of its flag gives. */
import { InvalidArgumentError } from 'commander';
import { GIB, KIB, MIB } from '../base/helpers/sizes';
import { parseDuration } from '../base/helpers/goDuration';
import { POSITIVE_MAX } from './numbers';

const msPerUnit = { milliseconds: 1, seconds: 1_000, minutes: 60_000, hours: 3_600_000 } as const;

export type TimeUnit = keyof typeof msPerUnit;

/** Reads `90`, `90s`, `1h30m`, `5 min` or `2d` as a number of `unit`; NaN if it is none of them. */
export function durationIn(unit: TimeUnit, text: string): number {
  if (text.trim() !== '' && !Number.isNaN(Number(text))) return Number(text);
  const goSyntax = text
    .toLowerCase()
    .replaceAll(/(?<=\d) (?=[a-z])|(?<=[a-z]) (?=\d)/g, '')
    .replaceAll(/sec(?:ond)?s?|min(?:ute)?s?|h(?:ou)?rs?/g, (name) => name[0]!)
    .replace(/^(\d+(?:\.\d+)?)d(?:ays?)?/, (_, days: string) => `${24 * Number(days)}h`);
  return (parseDuration(goSyntax) ?? NaN) / msPerUnit[unit];
}

interface DurationLimits {
  /** Whether 0 is valid. Default false. */
  readonly allowsZero?: boolean;
  readonly max?: number;
}

/** Returns a commander parser for a duration, whose result is a number of `unit`. */
export function duration(
  unit: TimeUnit,
  { allowsZero = false, max = POSITIVE_MAX }: DurationLimits = {},
): (text: string) => number {
  return (text) => {
    const value = durationIn(unit, text);
    if (value > max) throw new InvalidArgumentError(`It must be at most ${max} ${unit}.`);
    if (value > 0 || (allowsZero && value === 0)) return value;
    throw new InvalidArgumentError(
      `It must be a number of ${unit}${allowsZero ? '' : ' greater than 0'}, ` +
        'or a duration such as 90s, 5m or 1h30m.',
    );
  };
}

const bytesPerUnit: Readonly<Record<string, number>> = { K: KIB, M: MIB, G: GIB, T: 2 ** 40 };

/** Reads `8GiB`, `8Gi`, `8GB` or `8G` as bytes, all in powers of 1,024; NaN without a unit. */
export function bytesIn(text: string): number {
  const [, digits, unit = ''] = /^(\d+(?:\.\d+)?) ?(?:([KMGT])i?B?|B)$/i.exec(text) ?? [];
  return Math.round(Number(digits) * (bytesPerUnit[unit.toUpperCase()] ?? 1));
}

/** Formats a size in the form that `bytesIn` reads: `8GiB`, `1.5MiB`. */
export function sizeText(bytes: number): string {
  const unit = Object.entries(bytesPerUnit).findLast(([, size]) => size <= bytes);
  return unit === undefined ? String(bytes) : `${bytes / unit[1]}${unit[0]}iB`;
}

/** Returns the default of a flag for a size, which the help shows with a unit. */
export function defaultSize(bytes: number): { default: number; defaultText: string } {
  return { default: bytes, defaultText: sizeText(bytes) };
}

export function parseMemoryLimit(text: string): number {
  const bytes = /^[\d.]+$/.test(text) ? Number(text) : bytesIn(text);
  if (bytes >= MIB) return bytes;
  throw new InvalidArgumentError('It must be a size of 1MiB or more, such as 512MiB or 4GiB.');
}
