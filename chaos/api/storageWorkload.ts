/**
 * A workload for storage engines, which needs only `put` and `get`.
 *
 * A value follows from its number and size, so the history records only those. A value that is read
 * is compared byte for byte, and a damaged one is recorded as a value that nobody wrote.
 */
import { createHash } from 'node:crypto';

import { kv } from '../../models';
import { KIB } from '../../src/base/helpers/sizes';
import { shortened } from '../../src/base/helpers/words';
import { PAGE_BYTES } from '../../src/base/disk/changes';
import type { Address } from '../cluster/targets/addresses';
import { checkOptions } from '../cluster/targets/checkOptions';
import type { Random } from '../time/random';
import type { OwnWorkload } from './ownWorkload';

export interface StorageOptions {
  /** Stores a value, and resolves once it is durable. It must not retry, and throws on an error. */
  readonly put: (member: Address, key: string, value: string) => unknown;
  /** Returns a value as a string or as bytes, and `null`, `undefined` or `''` for a missing key. */
  readonly get: (member: Address, key: string) => unknown;
  /** The size of the largest value. Default 72 KiB. */
  readonly valueBytesMax?: number;
}

interface StorageClient {
  put(key: string, name: string): Promise<unknown>;
  get(key: string): Promise<string | null>;
}

const NAME = /^v\d+-(\d+)-/;
const NAME_BYTES_MAX = 24;
const READ_SHARE = 0.15;
/** New keys become rarer, so that the data keeps growing but can be read back after each fault. */
const newKeys = { halfAt: 12, shareMin: 0.04 };
const READERS = 4;

/** Returns the name, followed by letters and digits that do not compress well. */
function valueOf(name: string): string {
  const size = Number(NAME.exec(name)![1]);
  const bytes = createHash('shake128', { outputLength: size }).update(name).digest();
  return (name + bytes.toString('base64url')).slice(0, size);
}

function nameOf(read: unknown, sizeMax: number): string | null {
  const text = ArrayBuffer.isView(read)
    ? new TextDecoder().decode(read as Uint8Array)
    : (read ?? '');
  if (text === '') return null;
  const whole = typeof text === 'string' ? text : JSON.stringify(text);
  const [name = '', size] = NAME.exec(whole) ?? [];
  if (Number(size) <= sizeMax && whole === valueOf(name)) return name;
  return `damaged, ${whole.length} bytes: ${shortened(whole, NAME_BYTES_MAX)}`;
}

/** Draws small sizes, sizes around the ends of pages, and now and then a large one. */
function drawSize(random: Random, sizeMax: number): number {
  const size = random.weighted([
    [3, NAME_BYTES_MAX + random.integer(200)],
    [3, random.integer(2 * PAGE_BYTES)],
    [3, (1 + random.integer(3)) * PAGE_BYTES - 100 + random.integer(120)],
    [1, random.integer(sizeMax + 1)],
  ]);
  return Math.max(NAME_BYTES_MAX, size > sizeMax ? random.integer(sizeMax + 1) : size);
}

/** Returns a workload for `cluster.clients` that writes new and old keys with varying sizes. */
export function storageWorkload(options: StorageOptions): OwnWorkload<StorageClient> {
  const schema = {
    put: 'a function',
    get: 'a function',
    valueBytesMax: 'a positive integer',
  } as const;
  checkOptions('storageWorkload', options, schema, ['put', 'get']);
  const sizeMax = Math.max(NAME_BYTES_MAX, options.valueBytesMax ?? 72 * KIB);
  let keyCount = 0;
  return {
    model: kv(),
    connect: (member) => ({
      put: async (key, name) => void (await options.put(member, key, valueOf(name))),
      get: async (key) => nameOf(await options.get(member, key), sizeMax),
    }),
    record: { put: (key, value) => ({ key, value }), get: (key) => ({ key }) },
    step: (client, { random, unique }) => {
      const share = Math.max(newKeys.shareMin, newKeys.halfAt / (newKeys.halfAt + keyCount));
      const isNew = random.chance(share);
      const key = `k${isNew ? keyCount++ : random.integer(keyCount)}`;
      if (!isNew && random.chance(READ_SHARE)) return client.get(key);
      return client.put(key, `v${unique()}-${drawSize(random, sizeMax)}-`);
    },
    reset: () => (keyCount = 0),
    readBack: (client) => {
      let next = 0;
      const read = async (): Promise<void> => {
        while (next < keyCount) await client.get(`k${next++}`);
      };
      return Promise.all(Array.from({ length: READERS }, read));
    },
  };
}
