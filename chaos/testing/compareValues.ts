/**
 * Compares the data that two members really serve. Equal hashes do not prove that, because a store
 * may keep a running hash and send it along with its snapshots, as the reference store does.
 */
import { crc32 } from 'node:zlib';

import type { EtcdKeyValue, RangeInput } from '../../src/history';
import type { TestCluster } from '../api';
import { clientOf } from '../cluster/targets/storeClient';

/** Reading all values twice would take as long as writing them. */
const KEYS_PER_VALUE = 7;

/** Describes each key with the prefix, and the value of every seventh key. */
async function dataAt(cluster: TestCluster, member: string, prefix: string): Promise<string[]> {
  using client = clientOf(cluster.control, { timeoutMs: 30_000 });
  const endpoint = cluster.members.findIndex(({ name }) => name === member);
  async function read(key: string, options?: RangeInput): Promise<readonly EtcdKeyValue[]> {
    let kvs: readonly EtcdKeyValue[] = [];
    await cluster.until(`${member} to serve a read of ${key}`, async () => {
      const outcome = await client.range({ key, ...options }, { endpoint });
      if (outcome.type !== 'ok') throw new Error(outcome.error);
      ({ kvs } = outcome.value);
      return true;
    });
    return kvs;
  }
  const lines: string[] = [];
  for (const { key, mod, version } of await read(prefix, { end: `${prefix}~`, keysOnly: true })) {
    const [kv] = lines.length % KEYS_PER_VALUE === 0 ? await read(key) : [];
    const checksum = kv ? `, checksum ${crc32(kv.value ?? '')}` : '';
    lines.push(`${key} (revision ${mod}, version ${version}${checksum})`);
  }
  return lines;
}

/** Throws unless the member has the same keys with this prefix as a peer. They must not change. */
export async function compareValues(
  cluster: TestCluster,
  member: string,
  prefix: string,
): Promise<void> {
  const { name: peer } = cluster.members.find(({ name }) => name !== member)!;
  const [actual, expected] = await Promise.all([
    dataAt(cluster, member, prefix),
    dataAt(cluster, peer, prefix),
  ]);
  if (expected.length === 0) throw new Error(`${peer} has no key that starts with ${prefix}`);
  for (let i = 0; i < Math.max(actual.length, expected.length); i += 1) {
    if (actual[i] === expected[i]) continue;
    throw new Error(
      `${member} has ${actual[i] ?? 'no key'} where ${peer} has ${expected[i] ?? 'none'}`,
    );
  }
}
