/** Checks that the Snapshot stream reads no further ahead than the connection has sent. */
import { Writable } from 'node:stream';
import { Metadata, type handleServerStreamingCall } from '@grpc/grpc-js';
import { maintenanceHandlers } from './maintenanceService';
import { ResponseBufferPool } from './rangeWriter';
import { SoloBackend } from './testing/soloBackend';
import { HeaderWriter } from './wireWriter';

test('a snapshot is streamed one chunk at a time, at the pace of the client', async () => {
  const backend = new SoloBackend();
  const chunkCount = 40;
  let read = 0;
  let isClosed = false;
  const snapshotFile = () =>
    Promise.resolve({
      next: () =>
        read === chunkCount ? undefined : { blob: Buffer.alloc(1), remaining: chunkCount - ++read },
      close: () => {
        isClosed = true;
      },
    });
  Object.assign(backend, { snapshotFile });
  const handlers = maintenanceHandlers({
    backend,
    limits: { requestBytesMax: 1, txnOpsMax: 1 },
    hashCost: 4,
    headers: new HeaderWriter(1n, 1n),
    bufferPool: new ResponseBufferPool(),
    onDefect: (error) => {
      throw error;
    },
  });
  // Like a real gRPC stream, this one buffers 16 messages before it reports being full.
  let completeWrite: () => void = () => undefined;
  const call = new Writable({ objectMode: true, write: (_, __, done) => (completeWrite = done) });
  Object.assign(call, { metadata: new Metadata(), cancelled: false });
  const snapshot = handlers.snapshot as handleServerStreamingCall<object, object>;
  snapshot(call as unknown as Parameters<typeof snapshot>[0]);
  for (let sentCount = 1; sentCount <= chunkCount; sentCount++) {
    await new Promise(setImmediate);
    expect(read).toBe(sentCount);
    completeWrite();
  }
  await new Promise((done) => call.once('finish', done));
  expect(isClosed).toBe(true);
});
