/**
 * Makes the short values of a row unremarkable. A row is written with values such as `1` and `2`,
 * which a store could also return by accident, as a version or a count.
 */
import { crc32 } from 'node:zlib';

const SHORT_VALUE = /^\w{1,8}$/;
const STEM = /\bv[\da-z]{6}:/g;

/** A common stem keeps the order of values. It is the same in each run, as a table must be. */
export function withStem(value: string, source = ''): string {
  const stem = crc32(source).toString(36).padStart(6, '0').slice(-6);
  return SHORT_VALUE.test(value) ? `v${stem}:${value}` : value;
}

/** Returns a text with its values as the row has written them, as messages and records need. */
export function withoutStems(text: string): string {
  return text.replaceAll(STEM, '');
}
