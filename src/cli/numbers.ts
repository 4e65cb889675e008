/** Parsers for numeric options. Commander adds the option and its value to each error. */
import { availableParallelism } from 'node:os';
import { InvalidArgumentError } from 'commander';
import type { Shard } from '../base/helpers/shard';

/** The upper limit of numeric options, far above any useful duration or rate. */
export const POSITIVE_MAX = 1e7;

export function anyPositive(text: string): number {
  const value = Number(text);
  if (value > 0 && Number.isFinite(value)) return value;
  throw new InvalidArgumentError('It must be a number greater than 0.');
}

export const positive = atMost(POSITIVE_MAX, anyPositive);

export function positiveInteger(text: string): number {
  const value = Number(text);
  if (Number.isSafeInteger(value) && value > 0) return value;
  throw new InvalidArgumentError('It must be a whole number greater than 0.');
}

export function countFromZero(text: string): number {
  const value = text.trim() === '' ? NaN : Number(text);
  if (Number.isSafeInteger(value) && value >= 0) return value;
  throw new InvalidArgumentError('It must be 0 or a whole number greater than 0.');
}

/** Parses `--shard 2/4`, which splits a long job across several machines. */
export function parseShard(text: string): Shard {
  const [, index, count] = /^(\d+)\/(\d+)$/.exec(text)?.map(Number) ?? [];
  if (index === undefined || count === undefined || index < 1 || index > count) {
    throw new InvalidArgumentError('It must be like 1/4: the shard index and the shard count.');
  }
  return { index, count };
}

export function atMost(max: number, parse = positiveInteger): (text: string) => number {
  return (text) => {
    if (parse(text) <= max) return parse(text);
    throw new InvalidArgumentError(`It must be at most ${max}.`);
  };
}

/** Completes a flag for a number of threads. */
export const threadCount = {
  parse: positiveInteger,
  default: availableParallelism(),
  defaultText: 'one per CPU',
};
