/** Tests each client call against a real etcd, and how failed requests are classified. */
import { createServer, type Server, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import * as grpc from '@grpc/grpc-js';
import { RangeRequest, RangeResponse, KVService, type WatchResponse } from '../../api';
import { op } from '../../history';
import { EtcdClient } from './etcdClient';
import { failure, type Ok, type RequestOutcome } from './outcome';
import { FROM_KEY, namespaceOf, prefixEnd, toBuffer, toText } from './keys';
import { reservedPorts } from '../../../chaos/testing/reservedPorts';
import { EtcdProcess, etcdVersion } from './testing/etcdProcess';
import { withProgram } from './testing/withProgram';
import type { WatchEnd, WatchStream } from './watchStream';

const version = etcdVersion();
const withEtcd = withProgram(describe, 'etcd', ['--version']);

function expectOk<T>(outcome: RequestOutcome<T>): Ok<T> {
  if (outcome.type !== 'ok') throw new Error(`${outcome.type} ${outcome.code}: ${outcome.error}`);
  return outcome;
}

describe('a failed request', () => {
  test('is classified as fail (no effect) when it was never sent, whatever its gRPC code', () => {
    expect(failure(14, 'No connection established', false)).toEqual({
      type: 'fail',
      code: 'unavailable',
      error: 'No connection established',
    });
    expect(failure(4, 'Deadline exceeded', false).type).toBe('fail');
  });

  test.each([
    [3, 'etcdserver: key is not provided'],
    [5, 'etcdserver: requested lease not found'],
    [9, 'etcdserver: lease already exists'],
    [11, 'etcdserver: mvcc: required revision has been compacted'],
    [7, 'etcdserver: permission denied'],
    [16, 'etcdserver: invalid auth token'],
    [12, 'unknown service'],
    [8, 'etcdserver: too many requests'],
    // etcd itself sends this error as UNKNOWN, and its gRPC proxy does so for all errors.
    [2, 'etcdserver: too many requests'],
    [2, 'etcdserver: requested lease not found'],
    // etcd 3.4 and 3.5 send the next error as UNAVAILABLE; 3.4 sends the two after it as UNKNOWN.
    [14, 'etcdserver: rpc not supported for learner'],
    [2, 'auth: revision in header is old'],
    [2, 'etcdserver: re-configuration failed due to not enough started members'],
    [8, 'grpc: received message larger than max (3000000 vs. 2097152)'],
    [8, 'Received message larger than max (3000000 vs 2097152)'],
  ])('is classified as fail (no effect) when the server rejected it: %d %s', (code, text) => {
    expect(failure(code, text, true).type).toBe('fail');
  });

  test.each([
    [14, 'etcdserver: request timed out'],
    [14, 'etcdserver: leader changed'],
    [14, 'etcdserver: no leader'],
    [14, 'Connection dropped'],
    [4, 'Deadline exceeded'],
    [1, 'Call cancelled'],
    [2, 'anything'],
    [13, 'anything'],
    [10, 'aborted'],
    [15, 'etcdserver: corrupt cluster'],
    // etcd can return this error after it has applied the write.
    [8, 'etcdserver: mvcc: database space exceeded'],
    [2, 'etcdserver: mvcc: database space exceeded'],
    [2, 'etcdserver: request timed out'],
    // etcd retries a learner promotion internally, so its first attempt may have succeeded.
    [9, 'etcdserver: can only promote a learner member'],
    // The response was too large for this client, so the request was executed.
    [8, 'Received message larger than max (70000000 vs 67108864)'],
    [12, 'No message received'],
    [7, 'Received HTTP status code 403'],
    [99, 'a code from the future'],
  ])('is classified as info (indeterminate) for other errors: %d %s', (code, text) => {
    expect(failure(code, text, true).type).toBe('info');
  });
});

describe('a client without a server', () => {
  let client: EtcdClient;
  let silentServer: Server;
  const sockets: Socket[] = [];

  beforeAll(async () => {
    const [closedPort] = await reservedPorts(1);
    silentServer = createServer((socket) => {
      sockets.push(socket);
      socket.on('error', () => undefined);
    });
    await new Promise<void>((listening) => silentServer.listen(0, '127.0.0.1', listening));
    const address = silentServer.address();
    if (address === null || typeof address === 'string') throw new Error('no port');
    client = new EtcdClient({
      endpoints: [`127.0.0.1:${closedPort}`, `127.0.0.1:${address.port}`],
      timeoutMs: 300,
    });
  });

  afterAll(() => {
    client.close();
    for (const socket of sockets) socket.destroy();
    silentServer.close();
  });

  test('reports a refused connection as a definite failure', async () => {
    const longTimeout = { timeoutMs: 10_000 };
    const refused = { type: 'fail', code: 'unavailable' };
    expect(await client.put({ key: 'a', value: '1' }, longTimeout)).toMatchObject(refused);
    expect(await client.leaseKeepAlive('1', longTimeout)).toMatchObject(refused);
  });

  test('reports a request that timed out while connecting as a definite failure', async () => {
    const outcome = await client.put({ key: 'a', value: '1' }, { endpoint: 1 });
    expect(outcome).toMatchObject({ type: 'fail', code: 'deadlineExceeded' });
  });

  test('throws for an invalid, missing or out-of-range endpoint', async () => {
    await expect(client.status({ endpoint: 2 })).rejects.toThrow(
      'no endpoint 2: the client has only 2',
    );
    expect(() => new EtcdClient({ endpoints: [] })).toThrow('at least one endpoint');
    expect(() => new EtcdClient({ endpoints: ['ftp://x'] })).toThrow('is not host:port');
  });
});

describe('a client of a scripted server', () => {
  // Versions of etcd differ in whether they serve this request, reject it, or crash on it.
  const invalidEnum = RangeRequest.create({ key: Buffer.from('a'), sortOrder: 77 as never });
  const respond: typeof onRange = (_, done) => done(null, RangeResponse.create({ count: 7n }));
  let onRange: grpc.handleUnaryCall<RangeRequest, RangeResponse>;
  let server: grpc.Server;
  let address: string;
  let client: EtcdClient;

  async function startServer(): Promise<void> {
    server = new grpc.Server();
    const range: typeof onRange = (call, done) => onRange(call, done);
    server.addService({ range: KVService.range }, { range });
    await new Promise((resolve, reject) =>
      server.bindAsync(address, grpc.ServerCredentials.createInsecure(), (error, port) =>
        error === null ? resolve(port) : reject(error),
      ),
    );
  }

  beforeEach(async () => {
    address = `127.0.0.1:${(await reservedPorts(1))[0]}`;
    await startServer();
    client = new EtcdClient({ endpoints: [address], timeoutMs: 60_000 });
  });

  afterEach(() => {
    client.close();
    server.forceShutdown();
  });

  test('sends an invalid enum value unchanged, and reports a response as ok', async () => {
    const sortOrders: number[] = [];
    onRange = (call, done) => {
      sortOrders.push(call.request.sortOrder);
      respond(call, done);
    };
    expect(expectOk(await client.call(KVService.range, invalidEnum)).value.count).toBe(7n);
    expect(sortOrders).toEqual([77]);
  });

  test('reports a rejected request as a definite failure', async () => {
    const error = 'etcdserver: invalid sort option';
    onRange = (_, done) => done({ code: grpc.status.INVALID_ARGUMENT, details: error });
    const outcome = await client.call(KVService.range, invalidEnum);
    expect(outcome).toEqual({ type: 'fail', code: 'invalidArgument', error });
  });

  test('reports a request as indeterminate if the server goes down with it', async () => {
    onRange = () => server.forceShutdown();
    expect(await client.call(KVService.range, invalidEnum)).toMatchObject({ type: 'info' });
  });

  test('reconnects promptly to a restarted server', async () => {
    onRange = respond;
    expectOk(await client.range({ key: 'a' }));
    server.forceShutdown();
    // A request fails definitely once a reconnect has been refused, and the client backs off.
    while ((await client.range({ key: 'a' })).type !== 'fail') await sleep(1);
    await startServer();
    // The backoff is a timer in this process too, so a slow machine needs fewer polls, not more.
    // gRPC's default backoff of at least 800 ms would need 40 polls.
    let pollCount = 0;
    for (; !(await client.healthy()); pollCount++) await sleep(20);
    expect(pollCount).toBeLessThan(25);
  });
});

describe('prefixEnd', () => {
  test.each([
    ['a', 'b'],
    ['a\u007f', 'a\u0080'],
    ['', '\0'],
  ])('returns the range end that selects all keys with a prefix: %j', (prefix, end) => {
    expect(toBuffer(prefixEnd(toText(Buffer.from(prefix, 'latin1')))).toString('latin1')).toBe(end);
  });

  test('drops trailing 0xff bytes, and covers all later keys if none remain', () => {
    expect(prefixEnd('\udcff\udcff')).toEqual('\0');
    expect(prefixEnd('a\udcff')).toEqual('b');
  });
});

withEtcd(`a client of etcd ${version ?? ''}`.trim(), () => {
  let etcd: EtcdProcess;
  let client: EtcdClient;

  beforeAll(async () => {
    etcd = await EtcdProcess.start();
    client = new EtcdClient({ endpoints: [etcd.endpoint], timeoutMs: 10_000 });
  });

  afterAll(async () => {
    client.close();
    await etcd.close();
  });

  test('puts, reads and deletes keys', async () => {
    const put = expectOk(await client.put({ key: 'kv/a', value: 'one' }));
    expect(put.memberId).toBeGreaterThan(2n ** 53n);
    expectOk(await client.put({ key: 'kv/b', value: '\0\udcff' }));
    const read = expectOk(await client.range({ key: 'kv/', end: prefixEnd('kv/'), limit: 1 }));
    expect(read.value.kvs.map((kv) => kv.value)).toEqual(['one']);
    expect(read.value.more).toBe(true);
    expect(read.value.count).toBe(2);
    expect(read.revision).toBe(put.revision + 1);
    expect(read.value.kvs[0]!.mod).toBe(put.revision);
    const deleted = expectOk(await client.deleteRange({ key: 'kv/', end: FROM_KEY, prevKv: true }));
    expect(deleted.value.deleted).toBe(2);
    expect(deleted.value.prevKvs![1]!.value).toEqual('\0\udcff');
  });

  test('runs the success or the failure branch of a transaction', async () => {
    const createIfAbsent = {
      compare: [op.compare('txn', 'create', 0)],
      success: [op.put('txn', '1')],
      failure: [op.range('txn')],
    } as const;
    expect(expectOk(await client.txn(createIfAbsent)).value.succeeded).toBe(true);
    const secondResult = expectOk(await client.txn(createIfAbsent)).value;
    expect(secondResult.succeeded).toBe(false);
    expect(secondResult.results[0]).toHaveProperty('kvs');
  });

  test('reports requests that etcd rejects as definite failures', async () => {
    const futureRead = await client.range({ key: 'a', revision: 1e9 });
    expect(futureRead).toEqual({
      type: 'fail',
      code: 'outOfRange',
      error: 'etcdserver: mvcc: required revision is a future revision',
      reason: 'futureRevision',
    });
    expect(await client.put({ key: '', value: '' })).toMatchObject({ code: 'invalidArgument' });
    expect(await client.put({ key: 'a', value: '', lease: '77' })).toMatchObject({
      type: 'fail',
      code: 'notFound',
    });
    const largePut = await client.put({ key: 'a', value: 'x'.repeat(1_600_000) });
    expect(largePut).toMatchObject({ type: 'fail', error: 'etcdserver: request is too large' });
    const largerPut = await client.put({ key: 'a', value: 'x'.repeat(2_200_000) });
    expect(largerPut).toMatchObject({ type: 'fail', code: 'resourceExhausted' });
  });

  test('reports each request once to observe() callbacks, with passwords removed', async () => {
    const seenCount: unknown[] = [];
    const stop = client.observe(
      (request) =>
        ({ type, rev }) =>
          seenCount.push([request, type, rev]),
    );
    const namespace = namespaceOf('seen/');
    const { revision } = expectOk(await client.put({ key: 'a', value: '1' }, { namespace }));
    await client.leaseRevoke('404');
    await client.authenticate({ name: 'ann', password: 'secret' });
    await new Promise((onEnd) => {
      const stream = client.watch({ onResponse: () => stream.close(), onEnd });
      stream.create({ key: 'a', prevKv: true });
    });
    stop();
    await client.status();
    expect(seenCount).toEqual([
      [op.put('seen/a', '1'), 'ok', revision],
      [{ f: 'leaseRevoke', value: { lease: '404' } }, 'fail', undefined],
      [{ f: 'Auth.Authenticate', value: { name: 'ann' } }, 'fail', undefined],
      [{ f: 'watch', key: 'a', value: { prevKv: true } }, 'ok', revision],
    ]);
  });

  test('grants, renews and revokes leases', async () => {
    const lease = expectOk(
      await client.leaseGrant({ ttlSeconds: 60, lease: String(2n ** 60n) }),
    ).value;
    expect(lease.lease).toBe(String(2n ** 60n));
    expectOk(await client.put({ key: 'leased', value: '', lease: lease.lease }));
    expect(expectOk(await client.leaseKeepAlive(lease.lease)).value.ttlSeconds).toBe(60);
    const ttl = expectOk(await client.leaseTimeToLive({ lease: lease.lease, keys: true })).value;
    expect(ttl.keys).toEqual(['leased']);
    expect(expectOk(await client.leaseLeases()).value.leases).toEqual([lease.lease]);
    expectOk(await client.leaseRevoke(lease.lease));
    expect(expectOk(await client.leaseKeepAlive(lease.lease)).value.ttlSeconds).toBe(0);
    expect(await client.leaseRevoke(lease.lease)).toMatchObject({ type: 'fail', code: 'notFound' });
  });

  test('calls the status, member list, hash and other maintenance RPCs', async () => {
    const status = expectOk(await client.status());
    expect(status.value.version).toBe(version);
    expect(status.value.leader).toBe(status.memberId);
    const members = expectOk(await client.memberList()).value.members;
    expect(members.map((member) => [member.ID, member.name])).toEqual([[status.memberId, 'm1']]);
    const hash = expectOk(await client.hashKv(0)).value;
    expect(expectOk(await client.hashKv(0)).value.hash).toBe(hash.hash);
    expectOk(await client.defragment());
    expect(await client.moveLeader(1n)).toMatchObject({ type: 'fail' });
    expect(await client.authenticate({ name: 'a', password: 'b' })).toMatchObject({
      code: 'failedPrecondition',
    });
  });

  test('delivers watch responses in order, also across a reconnect', async () => {
    const responses: WatchResponse[] = [];
    let wake: () => void = () => undefined;
    const until = async (done: () => boolean) => {
      while (!done()) await new Promise<void>((resolve) => (wake = resolve));
    };
    let streamEnd: WatchEnd | undefined;
    const stream: WatchStream = client.watch({
      onResponse: (response) => (responses.push(response), wake()),
      onEnd: (end) => ((streamEnd = end), wake()),
    });
    const firstRevision = expectOk(await client.put({ key: 'watched', value: '1' })).revision;
    expectOk(await client.deleteRange({ key: 'watched' }));
    stream.create({ key: 'watched', revision: firstRevision, prevKv: true });
    await until(() => responses.flatMap((response) => response.events).length === 2);
    expect(responses[0]!.created).toBe(true);
    const events = responses.flatMap((response) => response.events);
    expect(events.map((event) => [event.type, event.kv!.modRevision])).toEqual([
      [0, BigInt(firstRevision)],
      [1, BigInt(firstRevision + 1)],
    ]);
    expect(events[1]!.prevKv!.value.toString()).toBe('1');
    stream.cancel(responses[0]!.watchId);
    await until(() => responses.at(-1)!.canceled);
    // A watch stream that is already open must survive a reconnect.
    client.reconnect(0);
    expectOk(await client.put({ key: 'watched', value: '2' }));
    const seenCount = responses.length;
    stream.create({ key: 'watched', revision: firstRevision + 2, filters: ['nodelete'] });
    await until(() => responses.length > seenCount && responses.at(-1)!.events.length === 1);
    expect(streamEnd).toBeUndefined();
    stream.close();
    await until(() => streamEnd !== undefined);
    expect(streamEnd).toMatchObject({ code: 'cancelled' });
  });

  test('compacts, and then rejects reads below the compacted revision', async () => {
    const { revision } = expectOk(await client.put({ key: 'c', value: '1' }));
    expectOk(await client.compact({ revision, physical: true }));
    expect(await client.compact({ revision })).toMatchObject({ type: 'fail', code: 'outOfRange' });
    expect(await client.range({ key: 'c', revision: revision - 1 })).toMatchObject({
      error: 'etcdserver: mvcc: required revision has been compacted',
    });
  });

  test('reports a write to a paused member as indeterminate', async () => {
    await etcd.pause();
    const put = client.put({ key: 'paused', value: '1' }, { timeoutMs: 200 });
    expect(await put).toMatchObject({ type: 'info', code: 'deadlineExceeded' });
    etcd.resume();
    expect(await client.healthy()).toBe(true);
  });
});
