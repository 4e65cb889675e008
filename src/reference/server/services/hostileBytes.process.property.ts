/**
 * Checks that the server responds and keeps running, whatever bytes a client sends.
 *
 * The input is schemaless protobuf: any field number and wire type, extreme 64-bit integers, nested
 * messages. This covers enums out of range, oneofs set twice, mismatched operands and scalars in
 * place of messages. No request may cause an internal error or impair the server.
 */
import { Client, credentials, Metadata, status as Status, type ServiceError } from '@grpc/grpc-js';
import * as fc from 'fast-check';
import {
  ClusterService,
  KVService,
  LeaseService,
  MaintenanceService,
  WatchService,
} from '../../../api';
import { EtcdClient } from '../../../etcd/client';
import { startGrpcServer, type RunningGrpcServer } from './grpcServer';
import { SoloBackend } from './testing/soloBackend';

const unaryPaths = [
  ...Object.values(KVService),
  ClusterService.memberList,
  MaintenanceService.alarm,
  MaintenanceService.status,
  MaintenanceService.hash,
  MaintenanceService.hashKv,
  MaintenanceService.moveLeader,
  LeaseService.leaseGrant,
  LeaseService.leaseRevoke,
  LeaseService.leaseTimeToLive,
  LeaseService.leaseLeases,
].map((method) => method.path);
const streamPaths = [WatchService.watch.path, LeaseService.leaseKeepAlive.path];

function varint(value: bigint): number[] {
  const bytes: number[] = [];
  let rest = BigInt.asUintN(64, value);
  while (rest >= 0x80n) {
    bytes.push(Number(rest & 0x7fn) | 0x80);
    rest >>= 7n;
  }
  return [...bytes, Number(rest)];
}

const edgeValues = fc.constantFrom(0n, 1n, 2n, 3n, 5n, -1n, 2n ** 31n, 2n ** 53n, 2n ** 63n - 1n);
const integers = fc.oneof(edgeValues, fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }));
const fieldNums = fc.oneof(fc.integer({ min: 1, max: 13 }), fc.constantFrom(64, 500));
const tagOf = (number: number, type: number) => varint(BigInt((number << 3) | type));
const delimited = (number: number, bytes: readonly number[]) => [
  ...tagOf(number, 2),
  ...varint(BigInt(bytes.length)),
  ...bytes,
];

const { message } = fc.letrec<{ message: number[]; field: number[] }>((tie) => ({
  message: fc.array(tie('field'), { maxLength: 5 }).map((fields) => fields.flat()),
  field: fc.oneof(
    { depthSize: 'medium', withCrossShrink: true },
    {
      weight: 3,
      arbitrary: fc.tuple(fieldNums, integers).map(([n, i]) => [...tagOf(n, 0), ...varint(i)]),
    },
    {
      weight: 3,
      arbitrary: fc
        .tuple(fieldNums, fc.constantFrom('', 'a', 'b', '\0', '\xff'))
        .map(([n, text]) => delimited(n, [...Buffer.from(text, 'latin1')])),
    },
    {
      weight: 4,
      arbitrary: fc.tuple(fieldNums, tie('message')).map(([n, inner]) => delimited(n, inner)),
    },
    {
      weight: 1,
      arbitrary: fc
        .tuple(fieldNums, fc.constantFrom(1, 3, 4, 5), fc.uint8Array({ maxLength: 9 }))
        .map(([n, type, rest]) => [...tagOf(n, type), ...rest]),
    },
  ),
}));

const anyBytes = fc.oneof(
  { weight: 9, arbitrary: message.map((bytes) => Buffer.from(bytes)) },
  { weight: 1, arbitrary: fc.uint8Array({ maxLength: 40 }).map((bytes) => Buffer.from(bytes)) },
);

/** Acceptable status codes. grpc-js returns INTERNAL (13) for bytes that it cannot decode. */
const acceptableCodes: readonly Status[] = [
  Status.OK,
  Status.INVALID_ARGUMENT,
  Status.NOT_FOUND,
  Status.OUT_OF_RANGE,
  Status.FAILED_PRECONDITION,
  Status.UNIMPLEMENTED,
  Status.INTERNAL,
];

describe('the gRPC server, given arbitrary bytes,', () => {
  const internalErrors: unknown[] = [];
  let backend: SoloBackend;
  let server: RunningGrpcServer;
  let rawClient: Client;
  let client: EtcdClient;

  beforeAll(async () => {
    backend = new SoloBackend();
    server = await startGrpcServer(backend, {
      host: '127.0.0.1',
      port: 0,
      onDefect: (error) => internalErrors.push(error),
    });
    rawClient = new Client(`127.0.0.1:${server.port}`, credentials.createInsecure());
    client = new EtcdClient({ endpoints: [`127.0.0.1:${server.port}`], timeoutMs: 20_000 });
  });

  afterAll(async () => {
    rawClient.close();
    client.close();
    await server.close();
  });

  const identity = (bytes: Buffer) => bytes;
  const send = (path: string, bytes: Buffer) =>
    new Promise<{ readonly code: Status; readonly details: string }>((resolve) => {
      const onResponse = (error: ServiceError | null) => resolve(error ?? { code: 0, details: '' });
      rawClient.makeUnaryRequest(path, identity, identity, bytes, new Metadata(), onResponse);
    });

  test('responds to every unary call and keeps running', async () => {
    await fc.assert(
      fc.asyncProperty(fc.constantFrom(...unaryPaths), anyBytes, async (path, bytes) => {
        const { code, details } = await send(path, bytes);
        expect(internalErrors).toEqual([]);
        if (!acceptableCodes.includes(code)) throw new Error(`${path}: ${code} ${details}`);
      }),
      { numRuns: 1000 },
    );
    const put = await client.put({ key: 'alive', value: 'yes' });
    expect(put.type).toBe('ok');
    expect(await client.healthy()).toBe(true);
  });

  const sendAll = (path: string, messages: readonly Buffer[]) =>
    new Promise<Status>((resolve) => {
      const stream = rawClient.makeBidiStreamRequest(path, identity, identity, new Metadata());
      stream.on('error', (error: ServiceError) => resolve(error.code));
      stream.on('end', () => resolve(Status.OK));
      stream.resume();
      for (const message of messages) stream.write(message);
      stream.end();
    });

  test('at worst closes the stream that carried the bytes, and keeps running', async () => {
    await fc.assert(
      fc.asyncProperty(
        fc.constantFrom(...streamPaths),
        fc.array(anyBytes, { maxLength: 8 }),
        async (path, messages) => {
          const code = await sendAll(path, messages);
          expect(internalErrors).toEqual([]);
          if (!acceptableCodes.includes(code)) throw new Error(`${path}: ${code}`);
        },
      ),
      { numRuns: 150 },
    );
    expect(backend.watches.watcherCount).toBe(0);
    expect(await client.healthy()).toBe(true);
  });

  test('rejects deeply nested messages before the stack overflows', async () => {
    const { path } = KVService.txn;
    const nestedTxn = (levels: number) => {
      let bytes: number[] = [];
      // Nests a transaction as the first operation of a transaction.
      for (let i = 0; i < levels; i++) bytes = delimited(2, delimited(4, bytes));
      return Buffer.from(bytes);
    };
    expect((await send(path, nestedTxn(10))).code).toBe(Status.OK);
    expect((await send(path, nestedTxn(2000))).code).toBe(Status.INTERNAL);
    expect(internalErrors).toEqual([]);
    expect(await client.healthy()).toBe(true);
  });
});
