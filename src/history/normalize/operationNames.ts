/** Maps operation names like `GET` and `fetch` to a canonical name, for matching only. */

type Names = Readonly<Record<string, string>>;

/** Synonyms for the operation names that the models use. */
export const synonyms: Names = {
  compareandset: 'cas',
  compareandswap: 'cas',
  compareandexchange: 'cas',
  cmpxchg: 'cas',
  compareexchange: 'cas',
  checkandset: 'cas',
  testandset: 'cas',
  lock: 'acquire',
  trylock: 'acquire',
  unlock: 'release',
  broadcast: 'add',
  sadd: 'add',
  srem: 'remove',
  sismember: 'contains',
  smembers: 'read',
  del: 'delete',
  set: 'put',
  store: 'put',
  load: 'get',
  fetch: 'get',
  lookup: 'get',
};

const cache = new Map<string, string>();
/** Maximum cached operation names. A real history has few, but arbitrary input may have many. */
const CACHE_SIZE_MAX = 10_000;

export function lettersIn(name: string): string {
  return name.toLowerCase().replace(/[^a-z]/g, '');
}

/** Returns the models' name for an operation, or else its name in lowercase letters. */
export function canonicalName(f: string): string {
  let name = cache.get(f);
  if (name === undefined) {
    const letters = lettersIn(f);
    name = Object.hasOwn(synonyms, letters) ? synonyms[letters]! : letters;
    if (cache.size < CACHE_SIZE_MAX) cache.set(f, name);
  }
  return name;
}

const gets = ['get', 'read'];
const puts = ['put', 'write'];
const reads = [...gets, 'dequeue'];
const writes = [...puts, 'append', 'add', 'enqueue'];
const withInput = [...writes, 'cas', 'remove'];
const withoutInput = [...reads, 'range', 'pop', 'peek', 'scan', 'list', 'poll'];
const counting = ['incr', 'increment', 'decr', 'decrement'];
const simple = [...reads, ...withInput, ...counting, 'delete', 'contains', 'acquire', 'release'];

function isOneOf(names: readonly string[]): (f: unknown) => boolean {
  return (f) => typeof f === 'string' && names.includes(canonicalName(f));
}

export const isGet = isOneOf(gets);
export const isPut = isOneOf(puts);
export const isCas = isOneOf(['cas']);
/** A write stores its input, and a read returns what was stored. */
export const isWrite = isOneOf(writes);
export const isRead = isOneOf(reads);
/** Excludes `add`, whose input may be an amount. */
export const storesInput = isOneOf(writes.filter((name) => name !== 'add'));
export const takesInput = isOneOf(withInput);
/** Operations that take no input, so their only value is the output. */
export const takesNoInput = isOneOf(withoutInput);
/** Operations with simple arguments. Others, such as etcd requests, really take objects. */
export const hasSimpleArguments = isOneOf(simple);

/** Operation names that a model or a common store uses. */
const knownNames: ReadonlySet<string> = new Set([
  ...simple,
  ...withoutInput,
  'push',
  'txn',
  'transfer',
  'incrby',
  'insert',
  'update',
  'swap',
  'getset',
  'drain',
  'offer',
  'clear',
  'create',
  'inc',
  'dec',
]);

const NAME_LENGTH_MAX = 30;

/** Whether a word is a known operation name. */
export function isOperationName(word: string): boolean {
  return word.length <= NAME_LENGTH_MAX && knownNames.has(canonicalName(word));
}
