/** Tests the gRPC services through a client, on a state machine without consensus. */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { Client, credentials, status as Status } from '@grpc/grpc-js';
import {
  ClusterService,
  KVService,
  LeaseService,
  MaintenanceService,
  RangeRequest,
  TxnRequest,
  type LeaseKeepAliveResponse,
} from '../../../api';
import { EtcdClient, toWire, type Ok, type RequestOutcome } from '../../../etcd/client';
import { op } from '../../../history';
import { NotServed } from '../../member/notServed';
import { startGrpcServer, type RunningGrpcServer } from './grpcServer';
import { SoloBackend } from './testing/soloBackend';

const invalidArg = (text: string) => ({ type: 'fail', code: 'invalidArgument', error: text });

function expectOk<T>(outcome: RequestOutcome<T>): Ok<T> {
  if (outcome.type !== 'ok') throw new Error(`${outcome.type} ${outcome.code}: ${outcome.error}`);
  return outcome;
}

describe('the gRPC services', () => {
  let backend: SoloBackend;
  let server: RunningGrpcServer;
  let client: EtcdClient;
  const internalErrors: unknown[] = [];

  beforeEach(async () => {
    backend = new SoloBackend();
    internalErrors.length = 0;
    server = await startGrpcServer(backend, {
      host: '127.0.0.1',
      port: 0,
      maxRequestBytes: 100_000,
      maxTxnOps: 3,
      onDefect: (error) => internalErrors.push(error),
    });
    client = new EtcdClient({ endpoints: [`127.0.0.1:${server.port}`], timeoutMs: 10_000 });
  });

  afterEach(async () => {
    client.close();
    await server.close();
  });

  test('set the revision, term, member id and cluster id in response headers', async () => {
    const put = expectOk(await client.put({ key: 'a', value: '1' }));
    expect(put).toMatchObject({
      revision: 2,
      raftTerm: 7,
      memberId: backend.memberId,
      clusterId: backend.clusterId,
    });
  });

  test('wait for a read barrier unless the read is serializable', async () => {
    expectOk(await client.range({ key: 'a', serializable: true }));
    const serializable = op.range('a', { serializable: true });
    expectOk(await client.txn({ success: [serializable], failure: [serializable] }));
    expect(backend.barrierCount).toBe(0);
    expectOk(await client.range({ key: 'a' }));
    expectOk(await client.txn({ success: [serializable], failure: [op.range('b')] }));
    expect(backend.barrierCount).toBe(2);
    expect(backend.proposalCount).toBe(0);
    expectOk(await client.memberList({ linearizable: true }));
    expect(backend.barrierCount).toBe(3);
  });

  test('set the revisions of responses inside a transaction as etcd does', async () => {
    expectOk(await client.put({ key: 'a', value: '1' }));
    const success = [op.range('a'), op.delete('missing'), op.put('b', '2', { prevKv: true })];
    const txn = expectOk(await client.call(KVService.txn, toWire.txn({ success })));
    const revisions = txn.value.responses.map(({ response }) => response!.value.header!.revision);
    expect(revisions).toEqual([2n, 2n, 3n]);
    expect(txn.revision).toBe(3);
  });

  test('reject oversized requests before proposing them', async () => {
    const largePut = { key: 'a', value: 'x'.repeat(100_000) };
    expect(await client.put(largePut)).toEqual(invalidArg('etcdserver: request is too large'));
    const txn = await client.txn({ success: [op.put(largePut.key, largePut.value)] });
    expect(txn).toEqual(invalidArg('etcdserver: request is too large'));
    const hugePut = await client.put({ key: 'a', value: 'x'.repeat(100_000 + 512 * 1024) });
    expect(hugePut).toMatchObject({ type: 'fail', code: 'resourceExhausted' });
    const get = op.range('a');
    expect(await client.txn({ success: [get, get, get, get] })).toEqual(
      invalidArg('etcdserver: too many operations in txn request'),
    );
    expect(backend.proposalCount).toBe(0);
  });

  test.each([
    ['noLeader', 'info', 'unavailable', 'etcdserver: no leader'],
    ['timeout', 'info', 'unavailable', 'etcdserver: request timed out'],
    ['stopped', 'info', 'unavailable', 'etcdserver: server stopped'],
    ['tooManyRequests', 'fail', 'resourceExhausted', 'etcdserver: too many requests'],
    ['tooLarge', 'fail', 'invalidArgument', 'etcdserver: request is too large'],
  ] as const)("map the failure %s to etcd's error", async (reason, type, code, error) => {
    backend.injectedError = new NotServed(reason, true, 'a reason with its numbers');
    const isNamed = reason === 'noLeader' || reason === 'tooManyRequests';
    const failure = { type, code, error, ...(isNamed && { reason }) };
    expect(await client.put({ key: 'a', value: '1' })).toEqual(failure);
    expect(await client.range({ key: 'a' })).toEqual(failure);
    expect((await client.range({ key: 'a', serializable: true })).type).toBe('ok');
    expect(internalErrors).toEqual([]);
  });

  test('report an unexpected exception as a bug, and respond with UNKNOWN', async () => {
    backend.injectedError = new Error('a bug');
    expect(await client.put({ key: 'a', value: '1' })).toEqual({
      type: 'info',
      code: 'unknown',
      error: 'etcdserver: a bug',
    });
    expect(internalErrors).toEqual([backend.injectedError]);
  });

  test('reject unknown enum values and mismatched compare operands', async () => {
    const key = Buffer.from('a');
    const range = (fields: object) =>
      client.call(KVService.range, RangeRequest.fromPartial({ key, ...fields }));
    const sortError = invalidArg('etcdserver: invalid sort option');
    expect(await range({ sortOrder: 77 })).toEqual(sortError);
    expect(await range({ sortTarget: -5 })).toEqual(sortError);
    const compare = (fields: object) =>
      client.call(KVService.txn, TxnRequest.fromPartial({ compare: [{ key, ...fields }] }));
    const errorPrefix = 'etcdserver: invalid compare in txn request: ';
    expect(await compare({ result: 9 })).toEqual(invalidArg(`${errorPrefix}result 9`));
    expect(await compare({ target: 9 })).toEqual(invalidArg(`${errorPrefix}target 9`));
    for (const target of [0, 1, 2, 4]) {
      const targetUnion = { $case: 'value', value: key };
      expect(await compare({ target, targetUnion })).toMatchObject({ code: 'invalidArgument' });
    }
    expect(await compare({ target: 3, targetUnion: { $case: 'version', value: 1n } })).toEqual(
      invalidArg(`${errorPrefix}target VALUE with operand version`),
    );
    for (const target of [0, 1, 2, 3, 4]) expect((await compare({ target })).type).toBe('ok');
    expect(internalErrors).toEqual([]);
  });

  test('handle the largest and smallest 64-bit integers', async () => {
    const key = Buffer.from('a');
    const int64Max = 2n ** 63n - 1n;
    const range = (fields: object) =>
      client.call(KVService.range, RangeRequest.fromPartial({ key, ...fields }));
    expect(await range({ revision: int64Max })).toMatchObject({ code: 'outOfRange' });
    expect((await range({ revision: -int64Max, limit: -int64Max })).type).toBe('ok');
    expect((await range({ minModRevision: int64Max, maxModRevision: -int64Max })).type).toBe('ok');
    expect(
      await client.call(KVService.compact, { revision: int64Max, physical: false }),
    ).toMatchObject({
      error: 'etcdserver: mvcc: required revision is a future revision',
    });
    const version = { key, targetUnion: { $case: 'version', value: int64Max } } as const;
    const txn = expectOk(
      await client.call(
        KVService.txn,
        TxnRequest.fromPartial({
          compare: [version],
          success: [{ request: { $case: 'requestPut', value: { key } } }],
          failure: [{ request: { $case: 'requestPut', value: { key, value: key } } }],
        }),
      ),
    );
    expect(txn.value.succeeded).toBe(false);
    expect(await client.put({ key: 'a', value: '1', lease: String(-(2n ** 63n)) })).toMatchObject({
      code: 'notFound',
    });
    expect(internalErrors).toEqual([]);
  });

  test('cancel a range read when its client disconnects', async () => {
    let hasStarted = false;
    const clientGone = new Promise<void>((resolve) => {
      backend.beforeRange = (isWanted) => {
        hasStarted = true;
        const poll = (): void => void (isWanted() ? setImmediate(poll) : resolve());
        poll();
        return clientGone;
      };
    });
    const impatient = new EtcdClient({ endpoints: [`127.0.0.1:${server.port}`], timeoutMs: 100 });
    // On a busy machine the deadline can pass before the request is sent.
    do {
      expect(await impatient.range({ key: 'a' })).toMatchObject({ code: 'deadlineExceeded' });
    } while (!hasStarted);
    await clientGone;
    impatient.close();
  });

  test('on a learner, serve only status and serializable reads', async () => {
    backend.isLearner = true;
    const expectedError = {
      type: 'fail',
      code: 'failedPrecondition',
      error: 'etcdserver: rpc not supported for learner',
    };
    expect(await client.put({ key: 'a', value: '1' })).toMatchObject(expectedError);
    expect(await client.range({ key: 'a' })).toMatchObject(expectedError);
    expect((await client.range({ key: 'a', serializable: true })).type).toBe('ok');
    expect(expectOk(await client.status()).value.isLearner).toBe(true);
  });

  test('serve only status until the member knows whether it is a voter or a learner', async () => {
    backend.isMember = false;
    const expectedError = { code: 'unavailable', error: 'etcdserver: not capable' };
    expect(await client.put({ key: 'a', value: '1' })).toMatchObject(expectedError);
    expect(await client.range({ key: 'a' })).toMatchObject(expectedError);
    expect(await client.range({ key: 'a', serializable: true })).toMatchObject(expectedError);
    expect(await client.call(ClusterService.memberList, { linearizable: false })).toMatchObject(
      expectedError,
    );
    expect((await client.status()).type).toBe('ok');
    expect(backend.proposalCount + backend.barrierCount).toBe(0);
  });

  test('reject a request that requires a leader when there is none', async () => {
    backend.leader = 0n;
    const serializable = { key: 'a', serializable: true } as const;
    expect(await client.range(serializable, { requireLeader: true })).toMatchObject({
      error: 'etcdserver: no leader',
    });
    expect((await client.range(serializable)).type).toBe('ok');
  });

  test('return UNIMPLEMENTED for unsupported methods', async () => {
    for (const outcome of [
      await client.defragment(),
      await client.call(MaintenanceService.alarm, { action: 9, memberID: 0n, alarm: 1 }),
      await client.call(MaintenanceService.alarm, { action: 1, memberID: 0n, alarm: 9 }),
      await client.call(ClusterService.memberRemove, { ID: 1n }),
    ]) {
      expect(outcome).toMatchObject({ type: 'fail', code: 'unimplemented' });
    }
    expectOk(await client.moveLeader(5n));
    expect(backend.moveLeaderTargets).toEqual([5n]);
    const alarms = expectOk(
      await client.call(MaintenanceService.alarm, { action: 0, memberID: 0n, alarm: 0 }),
    );
    expect(alarms.value.alarms).toEqual([]);
  });

  test('raise alarms, list them by type and disarm them', async () => {
    const alarm = async (action: number, kind: number, memberID = 2n ** 64n - 1n) =>
      expectOk(await client.call(MaintenanceService.alarm, { action, memberID, alarm: kind })).value
        .alarms;
    const raisedAlarms = [{ memberID: 2n ** 64n - 1n, alarm: 1 }];
    expect(await alarm(1, 1)).toEqual(raisedAlarms);
    expect(await alarm(0, 0)).toEqual(raisedAlarms);
    expect(await alarm(0, 2)).toEqual([]);
    expect(await client.put({ key: 'full', value: 'x' })).toMatchObject({
      error: 'etcdserver: mvcc: database space exceeded',
    });
    expect(await alarm(2, 1)).toEqual(raisedAlarms);
    expect(await alarm(2, 1)).toEqual([]);
    expectOk(await client.put({ key: 'full', value: 'x' }));
  });

  test('grant, renew and revoke leases', async () => {
    const lease = expectOk(await client.leaseGrant({ ttlSeconds: 60, lease: '7' }));
    expect(lease.value).toMatchObject({ lease: '7', ttlSeconds: 60 });
    expect(expectOk(await client.leaseGrant({ ttlSeconds: -5 })).value).toMatchObject({
      lease: '1001',
      ttlSeconds: 2,
    });
    expect(await client.leaseGrant({ ttlSeconds: 60, lease: '7' })).toMatchObject({
      type: 'fail',
      code: 'failedPrecondition',
      error: 'etcdserver: lease already exists',
    });
    expect(await client.leaseGrant({ ttlSeconds: 9_000_000_001 })).toMatchObject({
      code: 'outOfRange',
      error: 'etcdserver: too large lease TTL',
    });
    expectOk(await client.put({ key: 'a', value: '1', lease: '7' }));
    const leaseInfo = expectOk(await client.leaseTimeToLive({ lease: '7', keys: true })).value;
    expect(leaseInfo).toMatchObject({ ttlSeconds: 60, grantedTtlSeconds: 60, keys: ['a'] });
    expect(expectOk(await client.leaseLeases()).value.leases).toEqual(['7', '1001']);
    expect(expectOk(await client.leaseKeepAlive('7')).value.ttlSeconds).toBe(60);
    expect(expectOk(await client.leaseKeepAlive('8')).value.ttlSeconds).toBe(0);
    const revoked = expectOk(await client.leaseRevoke('7'));
    expect(revoked.revision).toBe(3);
    expect(expectOk(await client.range({ key: 'a' })).value.count).toBe(0);
    expect(await client.leaseRevoke('7')).toMatchObject({ code: 'notFound' });
    const clientGone = expectOk(await client.leaseTimeToLive({ lease: '7', keys: true })).value;
    expect(clientGone).toMatchObject({ ttlSeconds: -1, grantedTtlSeconds: 0, keys: [] });
  });

  test('end a keep-alive stream with the error when a renewal fails', async () => {
    backend.injectedError = new NotServed('noLeader', true, 'none known');
    expect(await client.leaseKeepAlive('7')).toMatchObject({ error: 'etcdserver: no leader' });
    backend.injectedError = new Error('a bug');
    expect(await client.leaseKeepAlive('7')).toMatchObject({ code: 'unknown' });
    expect(internalErrors).toEqual([backend.injectedError]);
  });

  test('send all responses on a half-closed keep-alive stream, then end it with OK', async () => {
    expectOk(await client.leaseGrant({ ttlSeconds: 60, lease: '7' }));
    const rawClient = new Client(`127.0.0.1:${server.port}`, credentials.createInsecure());
    const { path, requestSerialize, responseDeserialize } = LeaseService.leaseKeepAlive;
    const renewals = rawClient.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
    const responded: bigint[] = [];
    const ended = new Promise<Status>((resolve) => {
      renewals.on('data', ({ ID }: LeaseKeepAliveResponse) => responded.push(ID));
      renewals.on('status', ({ code }: { readonly code: Status }) => resolve(code));
    });
    for (const ID of [7n, 8n, 7n]) renewals.write({ ID });
    renewals.end();
    expect(await ended).toBe(Status.OK);
    expect(responded).toEqual([7n, 8n, 7n]);
    rawClient.close();
  });

  test('return a new KV hash after a write, and reject a hash at a future revision', async () => {
    const before = expectOk(await client.hashKv(0)).value;
    expectOk(await client.put({ key: 'a', value: '1' }));
    const after = expectOk(await client.hashKv(0)).value;
    expect(after.hash).not.toBe(before.hash);
    expect(after.hashRevision).toBe(2n);
    expect(await client.hashKv(99)).toMatchObject({ code: 'outOfRange' });
  });
});

describe('the gRPC server', () => {
  test('names the address that it could not listen on', async () => {
    // grpc-js also logs the error to the console.
    const log = jest.spyOn(console, 'error').mockImplementation(() => undefined);
    const blockingServer = createServer();
    await new Promise<void>((listening) => blockingServer.listen(0, '127.0.0.1', listening));
    const { port } = blockingServer.address() as { port: number };
    await expect(startGrpcServer(new SoloBackend(), { host: '127.0.0.1', port })).rejects.toThrow(
      `cannot listen on 127.0.0.1:${port}: the port is in use (EADDRINUSE)`,
    );
    blockingServer.close();
    log.mockRestore();
  });

  /** Starts a server with one read that blocks until `respond` is called. */
  async function withWaitingRead(graceMs: number) {
    const backend = new SoloBackend();
    let respond: () => void = () => undefined;
    const readArrived = new Promise<void>((resolve) => {
      backend.linearizableRead = () =>
        new Promise((responded) => {
          respond = responded;
          resolve();
        });
    });
    const server = await startGrpcServer(backend, { host: '127.0.0.1', port: 0, graceMs });
    const client = new EtcdClient({ endpoints: [`127.0.0.1:${server.port}`], timeoutMs: 10_000 });
    const read = client.range({ key: 'a' });
    await readArrived;
    return { server, client, read, respond };
  }

  test('on close, cancels calls that outlast the grace period and notifies clients', async () => {
    const { server, client, read } = await withWaitingRead(10);
    await server.close();
    // The code is not 'unavailable', because the server canceled the call explicitly.
    expect(await read).toMatchObject({ type: 'info', code: 'cancelled' });
    client.close();
  });

  test('finishes closing only after the open calls have completed', async () => {
    const { server, client, read, respond } = await withWaitingRead(10_000);
    const order: string[] = [];
    const closed = server.close().then(() => order.push('closed'));
    const responded = read.then(({ type }) => order.push(type));
    // If `close` did not wait for the call, it would resolve within a few event-loop turns.
    for (let turn = 0; turn < 10; turn++) await new Promise(setImmediate);
    respond();
    await Promise.all([closed, responded]);
    expect(order).toEqual(['ok', 'closed']);
    client.close();
  });

  test('closes without waiting for a client that never closes its socket', async () => {
    const server = await startGrpcServer(new SoloBackend(), {
      host: '127.0.0.1',
      port: 0,
      graceMs: 10,
    });
    const socket = connect({ port: server.port, host: '127.0.0.1', allowHalfOpen: true });
    const settings = Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]);
    const acknowledgement = Buffer.from([0, 0, 0, 4, 1, 0, 0, 0, 0]);
    // POST, http and /, encoded as indexes into the HPACK static table.
    const request = Buffer.from([0, 0, 3, 1, 5, 0, 0, 0, 1, 0x83, 0x86, 0x84]);
    socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
    await once(socket, 'data');
    // The first request moves the connection from the port listener to the gRPC server.
    socket.write(Buffer.concat([settings, acknowledgement, request]));
    await once(socket, 'data');
    socket.pause();
    await server.close();
    socket.destroy();
  });
});
