/**
 * Structural hash and equality of states, for models that define no hash.
 *
 * Two states are equal exactly if `stateText` serializes them identically, but no string is built
 * here. Objects, maps and sets are compared by content, regardless of insertion order. Class
 * instances may have hidden fields, so they are rejected, as in `stateText`.
 */

import type { Fields } from '../../src/history';
import { isPlainObject, rejectState, stateText } from './stateText';

const seeds = {
  null: 0x2d,
  undefined: 0x3b,
  true: 0x47,
  false: 0x53,
  nan: 0x61,
  number: 0x6b,
  text: 0x79,
  bigint: 0x83,
  list: 0x95,
  object: 0xa7,
  set: 0xb5,
  map: 0xc1,
} as const;

const floatBuffer = new Float64Array(1);
const floatHalves = new Int32Array(floatBuffer.buffer);

/** The finaliser of MurmurHash3: every bit of the input reaches every bit of the result. */
export function mix(value: number): number {
  let hash = value ^ (value >>> 16);
  hash = Math.imul(hash, 0x85ebca6b);
  hash ^= hash >>> 13;
  hash = Math.imul(hash, 0xc2b2ae35);
  return hash ^ (hash >>> 16);
}

function combine(hash: number, next: number): number {
  return Math.imul(hash ^ (hash >>> 15), 0x9e3779b1) + next;
}

function hashNumber(value: number): number {
  const integer = value | 0;
  if (integer === value) return Math.imul(integer ^ seeds.number, 0x85ebca6b);
  if (Number.isNaN(value)) return seeds.nan;
  floatBuffer[0] = value;
  return mix(floatHalves[0]! ^ seeds.number) ^ floatHalves[1]!;
}

function hashText(text: string, seed: number): number {
  let hash = seed;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash, 31) + text.charCodeAt(i);
  return mix(hash);
}

/** Hashes states and measures their size. */
export class StateHasher {
  /** Approximate number of values and characters hashed so far, to estimate memory use. */
  weight = 0;

  /** @throws TypeError for a function, a symbol or a class instance other than Map and Set. */
  hash(state: unknown): number {
    return mix(this.hashValue(state));
  }

  private hashValue(value: unknown): number {
    this.weight++;
    switch (typeof value) {
      case 'number':
        return hashNumber(value);
      case 'string':
        this.weight += value.length >>> 2;
        return hashText(value, seeds.text);
      case 'boolean':
        return value ? seeds.true : seeds.false;
      case 'undefined':
        return seeds.undefined;
      case 'bigint':
        return hashText(String(value), seeds.bigint);
      case 'object':
        return value === null ? seeds.null : this.hashObject(value);
      default:
        return rejectState(value);
    }
  }

  private hashObject(value: object): number {
    if (Array.isArray(value)) {
      let hash = seeds.list + value.length;
      for (let i = 0; i < value.length; i++) hash = combine(hash, this.hashValue(value[i]));
      return hash;
    }
    // Element hashes are summed, so that insertion order does not affect the result.
    if (value instanceof Set) {
      let sum = value.size;
      for (const element of value) sum += mix(this.hashValue(element)) | 0;
      return combine(seeds.set, sum | 0);
    }
    if (value instanceof Map) {
      let sum = value.size;
      for (const [key, item] of value)
        sum += mix(combine(this.hashValue(key), this.hashValue(item))) | 0;
      return combine(seeds.map, sum | 0);
    }
    if (!isPlainObject(value)) return rejectState(value);
    let sum = 0;
    for (const key of Object.keys(value)) {
      sum += mix(combine(hashText(key, seeds.text), this.hashValue((value as Fields)[key]))) | 0;
    }
    return combine(seeds.object, sum | 0);
  }
}

/** Whether two hashable states are structurally equal. */
export function isSameState(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) {
    return Number.isNaN(a) && Number.isNaN(b);
  }
  if (Array.isArray(a)) return Array.isArray(b) && isSameList(a, b);
  if (a instanceof Set) return b instanceof Set && isSameSet(a, b);
  if (a instanceof Map) return b instanceof Map && isSameMap(a, b);
  if (Array.isArray(b) || b instanceof Set || b instanceof Map) return false;
  return isSameObject(a as Fields, b as Fields);
}

function isSameList(a: readonly unknown[], b: readonly unknown[]): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) {
    if (a[i] !== b[i] && !isSameState(a[i], b[i])) return false;
  }
  return true;
}

function isSameSet(a: ReadonlySet<unknown>, b: ReadonlySet<unknown>): boolean {
  if (a.size !== b.size) return false;
  for (const element of a) {
    if (b.has(element)) continue;
    // `has` compares objects by identity, so compare their contents instead.
    return typeof element === 'object' && stateText(a) === stateText(b);
  }
  return true;
}

function isSameMap(a: ReadonlyMap<unknown, unknown>, b: ReadonlyMap<unknown, unknown>): boolean {
  if (a.size !== b.size) return false;
  for (const [key, item] of a) {
    if (b.has(key)) {
      if (!isSameState(item, b.get(key))) return false;
    } else {
      return typeof key === 'object' && stateText(a) === stateText(b);
    }
  }
  return true;
}

function isSameObject(a: Fields, b: Fields): boolean {
  const keys = Object.keys(a);
  if (keys.length !== Object.keys(b).length) return false;
  for (const key of keys) {
    if (!Object.hasOwn(b, key) || !isSameState(a[key], b[key])) return false;
  }
  return true;
}
