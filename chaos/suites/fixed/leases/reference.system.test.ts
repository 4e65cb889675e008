import { EtcdClient } from '../../../../src/etcd/client';
import type { RunningCluster } from '../../../cluster/targets/target';
import { referenceProcess } from '../../../cluster/targets/processes/referenceProcess';
import { quickTimings } from '../../../testing';
import { pause, waitFor } from '../../../time/wait';

const TTL_SECONDS = 2;
/** Time limit for an unrenewed lease to expire; it allows for several elections in a row. */
const GONE_WITHIN_MS = 20_000;

let cluster: RunningCluster;
let client: EtcdClient;
const names = (): string[] => cluster.members().map(({ name }) => name);
const endpointsExcept = (down: string): number[] =>
  names().flatMap((name, endpoint) => (name === down ? [] : [endpoint]));

beforeAll(async () => {
  cluster = await referenceProcess(quickTimings).start();
  const endpoints = cluster.members().map(({ clientUrl }) => clientUrl);
  client = new EtcdClient({ endpoints, timeoutMs: 1_500 });
});

afterAll(async () => {
  client.close();
  await cluster[Symbol.asyncDispose]();
});

/** Grants a lease and attaches one key to it, through one member. */
async function lease(id: string, endpoint: number): Promise<void> {
  const granted = await client.leaseGrant({ ttlSeconds: TTL_SECONDS, lease: id }, { endpoint });
  expect(granted).toMatchObject({ type: 'ok', value: { ttlSeconds: TTL_SECONDS } });
  const put = await client.put({ key: `of ${id}`, value: 'x', lease: id }, { endpoint });
  expect(put).toMatchObject({ type: 'ok' });
}

async function hasKey(id: string, endpoint: number): Promise<boolean | undefined> {
  const read = await client.range({ key: `of ${id}` }, { endpoint });
  return read.type === 'ok' ? read.value.count === 1 : undefined;
}

/** Renews a lease for `forMs` at each member in turn, skipping failures. Throws if it expires. */
async function keepAlive(id: string, endpoints: readonly number[], forMs: number): Promise<void> {
  const endMs = performance.now() + forMs;
  let renewedAt = performance.now();
  for (let round = 0; performance.now() < endMs; round++) {
    const endpoint = endpoints[round % endpoints.length]!;
    const sentMs = performance.now();
    const renewed = await client.leaseKeepAlive(id, { endpoint, timeoutMs: 700 });
    if (renewed.type === 'ok') {
      const isWithinTtl = performance.now() - renewedAt < TTL_SECONDS * 1000;
      if (renewed.value.ttlSeconds > 0) renewedAt = sentMs;
      else if (isWithinTtl) throw new Error(`member ${endpoint} expired a renewed lease`);
      else throw new Error(`no renewal for ${performance.now() - renewedAt} ms`);
    }
    await pause(100);
  }
}

const untilGone = (id: string, endpoints: readonly number[]) =>
  waitFor(
    async () => {
      const keyExists = await Promise.all(endpoints.map((endpoint) => hasKey(id, endpoint)));
      return keyExists.every((exists) => exists === false) ? true : undefined;
    },
    { what: `lease ${id} to expire`, limitMs: GONE_WITHIN_MS },
  );

describe('leases on a three-member reference cluster', () => {
  it('survive a leader change if they are renewed, and expire otherwise', async () => {
    const leader = (await cluster.leader())!;
    const survivors = endpointsExcept(leader);
    await lease('1', names().indexOf(leader));
    await lease('2', survivors[0]!);
    await cluster.kill(leader);
    await keepAlive('1', survivors, 1.5 * TTL_SECONDS * 1000);
    for (const endpoint of survivors) expect(await hasKey('1', endpoint)).toBe(true);
    await untilGone('2', survivors);
    await client.leaseRevoke('1', { endpoint: survivors[0]! });
    for (const endpoint of survivors) {
      const timeToLive = await client.leaseTimeToLive({ lease: '1', keys: true }, { endpoint });
      expect(timeToLive).toMatchObject({ type: 'ok', value: { ttlSeconds: -1, keys: [] } });
    }
    await cluster.start(leader);
    const endpoint = names().indexOf(leader);
    await waitFor(async () => ((await client.healthy({ endpoint })) ? true : undefined), {
      what: 'the killed member to serve again',
      limitMs: 20_000,
    });
  });

  it('are not revoked by a leader that was paused and replaced', async () => {
    const leader = (await cluster.leader())!;
    const survivors = endpointsExcept(leader);
    await lease('3', survivors[0]!);
    await cluster.pause(leader);
    await keepAlive('3', survivors, 1.5 * TTL_SECONDS * 1000);
    // The old leader still believes that it leads, and by its clock the lease has expired.
    await cluster.resume(leader);
    await keepAlive('3', [0, 1, 2], TTL_SECONDS * 1000);
    for (const endpoint of [0, 1, 2]) expect(await hasKey('3', endpoint)).toBe(true);
    await untilGone('3', [0, 1, 2]);
  });
});
