/** Parses flag values like Go's `flag` package, so etcd command lines work with `serve`. */
import { InvalidArgumentError } from 'commander';
import { parseDuration } from '../base/helpers/goDuration';
import { bytesIn, durationIn } from './units';

const trueValues: ReadonlySet<string> = new Set(['1', 't', 'T', 'true', 'TRUE', 'True']);
const falseValues: ReadonlySet<string> = new Set(['0', 'f', 'F', 'false', 'FALSE', 'False']);

/** Parses a boolean as Go does. The value is optional: `--flag` alone means true. */
export function boolean(text: string): boolean {
  if (trueValues.has(text)) return true;
  if (falseValues.has(text)) return false;
  throw new InvalidArgumentError('It must be true or false (or 1, t, 0, f).');
}

/** Go allows underscores between digits, so `8_589_934_592` is a number of bytes. */
const UNDERSCORES = /(?<=[\da-f])_(?=[\da-f])/gi;

/** Parses an integer, clamped to JavaScript's safe range; NaN if the text is not an integer. */
function parseInteger(text: string): number {
  const digits = text.replace(UNDERSCORES, '');
  const value = digits.trim() === '' ? NaN : Number(digits);
  if (!Number.isInteger(value)) return NaN;
  return Math.max(-Number.MAX_SAFE_INTEGER, Math.min(value, Number.MAX_SAFE_INTEGER));
}

/** Parses a number of bytes as etcd does, or a size with a unit. */
export function size(text: string): number {
  const value = bytesIn(text) || parseInteger(text);
  if (!Number.isNaN(value)) return value;
  throw new InvalidArgumentError('It must be a whole number of bytes, or a size such as 8GiB.');
}

export function positiveSize(text: string): number {
  const value = size(text);
  if (value > 0) return value;
  throw new InvalidArgumentError('It must be greater than 0.');
}

/** Parses a number of milliseconds as etcd does, or a duration with a unit. */
export function milliseconds(text: string): number {
  const value = parseInteger(text) || durationIn('milliseconds', text);
  if (Number.isInteger(value) && value > 0) return value;
  throw new InvalidArgumentError(
    'It must be a whole number greater than 0, or a duration such as 1s.',
  );
}

export function goPositiveInteger(text: string): number {
  const value = parseInteger(text);
  if (value > 0) return value;
  throw new InvalidArgumentError('It must be a whole number greater than 0.');
}

/** Returns a parser for limits where etcd treats 0 as the default. */
export function positiveIntegerOr(defaultValue: number): (text: string) => number {
  return (text) => (parseInteger(text) === 0 ? defaultValue : goPositiveInteger(text));
}

/** Parses a Go duration into milliseconds. */
export function duration(text: string): number {
  const ms = parseDuration(text);
  if (ms !== undefined) return ms;
  throw new InvalidArgumentError('It must be a duration with its unit, such as 10m or 1h30m.');
}
