/** A stub store that accepts all faults but gives no useful response, so nothing may pass on it. */
import { allRpcs } from '../../../../src/api/schema';
import type { EtcdClient } from '../../../../src/etcd/client';
import type { RawClient, RawStream } from '../../../../src/etcd/client/rawClient';
import { stubStatus } from '../../../stage/testing';
import { capabilities, type Cluster, type RunningCluster } from '../../../cluster/targets/target';

export type ResponseMode = 'served, and says nothing' | 'refused' | 'not answered';

/** An empty response that fits any request. */
const emptyResponse = {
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

/** Response delay, on the test's fake clock. */
const RESPONSE_MS = 10;
const responses = {
  'served, and says nothing': emptyResponse,
  refused: { type: 'fail', code: 'invalidArgument', error: 'no such thing' },
  'not answered': { type: 'info', code: 'deadlineExceeded', error: 'no answer in time' },
} as const;

export function silentClient(responseModeOf: (request: number) => ResponseMode): EtcdClient {
  let requests = 0;
  const respond = async (): Promise<unknown> => {
    const mode = responseModeOf(requests++);
    await new Promise((done) => setTimeout(done, RESPONSE_MS));
    return responses[mode];
  };
  const stream = new Proxy({}, { get: () => () => undefined });
  const get = (_: unknown, name: string): unknown => {
    if (name === 'endpoints') return ['m1', 'm2', 'm3'];
    if (name === 'observe' || name === 'close') return () => () => undefined;
    if (name === 'healthy')
      return async () => ((await respond()) as { type: string }).type === 'ok';
    return name === 'watch' || name === 'keepAliveStream' ? () => stream : respond;
  };
  return new Proxy({}, { get }) as EtcdClient;
}

/** Like `silentClient`, for the leak check. A stream gets one response, and stays open. */
export function silentRawClient(responseModeOf: (request: number) => ResponseMode): RawClient {
  let requests = 0;
  const start = (rpc: string): RawStream => {
    const response = responses[responseModeOf(requests++)];
    const nothing = (): undefined => undefined;
    const ended = new Promise((done) => setTimeout(done, RESPONSE_MS));
    const ofStream = { send: nothing, pause: nothing, cancel: nothing, until: () => ended };
    const messages =
      response.type === 'ok' ? [allRpcs.get(rpc)!.responseDeserialize(Buffer.of())] : [];
    const error = response.type === 'ok' ? undefined : response;
    return { rpc, messages, error, ended, responded: () => ended, hasEnded: true, ...ofStream };
  };
  const own = { start, open: start, closeHttp: () => undefined, [Symbol.dispose]: () => undefined };
  return own as unknown as RawClient;
}

const names = ['m1', 'm2', 'm3'];

/** A stub cluster on which every action succeeds at once. */
export function noOpCluster(): Cluster {
  const done = (): Promise<void> => Promise.resolve();
  const fields: Readonly<Record<string, unknown>> = {
    description: { target: 'etcd', how: '', memberCount: names.length },
    capabilities: new Set(Object.keys(capabilities)),
    part: undefined,
    access: { tls: {} },
    members: () =>
      names.map((name) => {
        return { name, clientUrl: 'http://127.0.0.1:1', pid: process.pid, state: 'running' };
      }),
    unexpectedExits: () => [],
    survivedPanics: () => [],
    status: () => Promise.resolve(stubStatus),
    leader: () => Promise.resolve('m1'),
    peerUrl: (name: string) => `http://${name}`,
    companions: { list: () => [{ name: 'db', state: 'running' }], breakConnections: done },
    versions: { older: '1', newer: '2', of: () => ['1'], choose: () => true },
    disk: () => ({ fill: done, release: done }),
  };
  // Leave `then` undefined, or `await` would treat the proxy as a promise.
  const get = (_: unknown, name: string) =>
    name in fields || name === 'then' ? fields[name] : done;
  const running = new Proxy({}, { get }) as RunningCluster;
  return {
    description: running.description,
    capabilities: running.capabilities,
    start: () => Promise.resolve(running),
  };
}
