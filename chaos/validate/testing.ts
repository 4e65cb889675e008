/** Stub clients that need no store, and on which the API probes must not pass. */
import type { EtcdClient, FailureCode } from '../../src/client';

function stubClient(respond: () => Promise<unknown>): EtcdClient {
  const stream = { create: () => undefined, close: () => undefined };
  const get = (_: unknown, name: string) => (name === 'watch' ? () => stream : respond);
  return new Proxy({}, { get }) as EtcdClient;
}

/** An empty response that fits any request. */
export const emptyResponse = {
  type: 'ok',
  revision: 1,
  value: {
    kvs: [],
    prevKvs: [],
    results: [],
    members: [],
    alarms: [],
    leases: [],
    users: [],
    perm: [],
    keys: [],
    count: 0,
    deleted: 0,
    more: true,
    succeeded: false,
    version: '',
    dbSize: 0n,
    leader: 0n,
    raftTerm: 0n,
    hash: 0,
    bytes: 0,
    missingBytes: 0,
    enabled: true,
    lease: '1',
    ttlSeconds: -1,
    grantedTtlSeconds: 0,
  },
} as const;

/** A client whose every request succeeds with an empty response. */
export function emptyClient(): EtcdClient {
  return stubClient(() => Promise.resolve(emptyResponse));
}

/** A client whose every request fails with this error. */
export function failingClient(code: FailureCode, error: string): EtcdClient {
  return stubClient(() => Promise.resolve({ type: 'fail', code, error }));
}
