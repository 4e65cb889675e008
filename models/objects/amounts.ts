/**
 * Arithmetic for counters and balances. Integers of any size are exact. Fractional sums are
 * compared to nine digits, because the order of addition changes the last digits.
 */

import { isEdnLiteral } from '../../src/history';

export type Amount = number | bigint;

const DECIMAL = /^-?\d+(?:\.\d+)?(?:E-?\d+)?M?$/;

/** Converts a number, bigint or EDN decimal to an amount; undefined for any other value. */
export function amountOf(value: unknown): Amount | undefined {
  if (typeof value === 'number' || typeof value === 'bigint') return value;
  // The EDN reader keeps 5.0 and 5M as literals when they must be distinguished from 5.
  if (!isEdnLiteral(value) || !DECIMAL.test(value['#edn'])) return undefined;
  return Number(value['#edn'].replace('M', ''));
}

function isInteger(value: Amount): boolean {
  return typeof value === 'bigint' || Number.isInteger(value);
}

export function sumOf(a: Amount, b: Amount): Amount {
  if (!isInteger(a) || !isInteger(b)) return Number(a) + Number(b);
  if (typeof a === 'number' && typeof b === 'number') {
    const sum = a + b;
    if (Number.isSafeInteger(sum)) return sum;
  }
  const exact = BigInt(a) + BigInt(b);
  return Number.isSafeInteger(Number(exact)) ? Number(exact) : exact;
}

const RELATIVE_TOLERANCE = 1e-9;

/** Whether `a` is below `b` by more than rounding explains. */
export function isLess(a: Amount, b: Amount): boolean {
  if (isInteger(a) && isInteger(b)) return a < b;
  const [low, high] = [Number(a), Number(b)];
  return low < high - RELATIVE_TOLERANCE * Math.max(Math.abs(low), Math.abs(high));
}

export function isSameAmount(a: Amount, b: Amount): boolean {
  return !isLess(a, b) && !isLess(b, a);
}
