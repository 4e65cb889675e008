/**
 * Interprets raw errors from stores and drivers. Many recorders fill the error field with a word
 * for "no error", and many report a missing key as an error although it is a valid read result.
 */

import { isCas, isGet } from './operationNames';

const WORD_LENGTH_MAX = 40;
const NO_ERROR_WORDS = /^(?:|0|ok|nil|none|null|undefined|false|success|no error)$/;
const STORE_PREFIXES =
  '(?:error |err |redis |etcdserver |badger |leveldb |pebble |bolt |kv |store |db )*';
const KEY_NOUNS = '(?:key |value |record |entry |item |document |row )?';
const KEY_MISSING = new RegExp(
  `^${STORE_PREFIXES}(?:${KEY_NOUNS}(?:not ?found|does ` +
    `not exist|doesn t exist)|no (?:such )?key|nil|404)$`,
);

/** Splits text into lowercase words: `ErrKeyNotFound` becomes "err key not found". */
function wordsIn(text: string): string {
  const spaced = text.replace(/([a-z])([A-Z])/g, '$1 $2').toLowerCase();
  return spaced.replace(/[^a-z0-9]+/g, ' ').trim();
}

/** Whether the value of an error field is really an error. */
export function isError(error: unknown): boolean {
  if (typeof error === 'string') return !NO_ERROR_WORDS.test(wordsIn(error));
  if (typeof error !== 'object' || error === null) return Boolean(error);
  return Object.keys(error).length > 0;
}

/** Whether a result is a word for a missing key, such as `NotFound`, `(nil)` or `None`. */
export function saysNotFound(result: string): boolean {
  if (result.length > WORD_LENGTH_MAX || /\d/.test(result)) return false;
  const words = wordsIn(result);
  return KEY_MISSING.test(words) || /^(?:null|none|undefined|missing)$/.test(words);
}

/** Whether an error or status means that a read found no value for its key. */
export function isMissing(f: unknown, error: unknown): boolean {
  if (!isGet(f)) return false;
  return error === 404 || (typeof error === 'string' && KEY_MISSING.test(wordsIn(error)));
}

const CAS_NOUNS = '(?:cas|compare|comparison|value|expected value|condition|precondition)';
const CAS_TEXTS = [
  `(?:${CAS_NOUNS} )?mismatch(?:ed)?`,
  '(?:compare|comparison|precondition|condition) failed',
  '(?:pre)?condition (?:not met|not satisfied|is false)',
  'conditional (?:check|request) failed',
  `(?:${CAS_NOUNS} )?(?:not equal|does not match|did not match|doesn t match|didn t match)`,
  '(?:current )?value (?:has )?changed',
  'unexpected value',
  'expected .* (?:got|was|found) .*',
].join('|');
const MISMATCH = new RegExp(`^${STORE_PREFIXES}(?:the )?(?:${CAS_TEXTS})(?: failed| exception)?$`);

/** Whether an error means that a cas found a different value, and so observed the state. */
export function isMismatch(f: unknown, error: unknown): boolean {
  return isCas(f) && typeof error === 'string' && MISMATCH.test(wordsIn(error));
}
