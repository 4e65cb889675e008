import { Client, credentials, Metadata } from '@grpc/grpc-js';
import { WatchRequest, WatchResponse, WatchService } from '../../../../src/api';
import { EtcdClient } from '../../../../src/etcd/client';
import { anonymousMiB } from '../../../stage/gauges/memorySampler';
import type { RunningCluster } from '../../../cluster/targets/target';
import { referenceProcess } from '../../../cluster/targets/processes/referenceProcess';
import { quickTimings } from '../../../testing';
import { MIB } from '../../../../src/base/helpers/sizes';

const STREAM_COUNT = 6;
const PUT_COUNT = 80;
/**
 * Allowed growth for six unread streams: 64 MiB of events in total, plus one 1 MiB response per
 * stream, held both encoded and framed. Without a limit they would take 80 MiB of events, and as
 * much again for each stream.
 */
const GROWTH_MIB_MAX = 250;

describe('watch streams that are not read', () => {
  if (anonymousMiB(process.pid) === null) {
    it.todo('skipped: needs Linux');
    return;
  }
  let cluster: RunningCluster;
  let client: EtcdClient;
  let rawClient: Client;

  beforeAll(async () => {
    cluster = await referenceProcess({ ...quickTimings, memberCount: 1 }).start();
    const [{ clientUrl } = { clientUrl: '' }] = cluster.members();
    client = new EtcdClient({ endpoints: [clientUrl], timeoutMs: 20_000 });
    rawClient = new Client(new URL(clientUrl).host, credentials.createInsecure(), {
      'grpc.max_receive_message_length': -1,
    });
  });
  afterAll(async () => {
    client.close();
    rawClient.close();
    await cluster[Symbol.asyncDispose]();
  });

  /** Watches the key `big`, and pauses the stream once the watch is created. */
  async function watch() {
    const stream = rawClient.makeBidiStreamRequest(
      WatchService.watch.path,
      (request: WatchRequest) => Buffer.from(WatchRequest.encode(request).finish()),
      (bytes: Buffer) => WatchResponse.decode(bytes),
      new Metadata(),
    );
    stream.on('error', () => undefined);
    const value = { key: Buffer.from('big') };
    stream.write(WatchRequest.fromPartial({ requestUnion: { $case: 'createRequest', value } }));
    await new Promise<void>((created) => stream.once('data', () => created()));
    stream.pause();
    return stream;
  }

  it('use bounded memory, delay no other client, and lose no event when resumed', async () => {
    const pid = cluster.members()[0]!.pid;
    const value = 'x'.repeat(MIB);
    // Warm up, so that the memory for the writes themselves is not blamed on the watches.
    for (let i = 0; i < 20; i++) await client.put({ key: 'other', value });
    const beforeMib = anonymousMiB(pid)!;
    const paused = [];
    for (let i = 0; i < STREAM_COUNT; i++) paused.push(await watch());
    const reading = await watch();
    const seenVersions: bigint[] = [];
    const allSeen = new Promise<void>((done) => {
      reading.on('data', ({ events }: WatchResponse) => {
        for (const { kv } of events) seenVersions.push(kv!.version);
        if (seenVersions.length === PUT_COUNT) done();
      });
    });
    reading.resume();
    let peak = beforeMib;
    for (let i = 0; i < PUT_COUNT; i++) {
      expect((await client.put({ key: 'big', value })).type).toBe('ok');
      peak = Math.max(peak, anonymousMiB(pid)!);
    }
    await allSeen;
    const expected = Array.from({ length: PUT_COUNT }, (_, i) => BigInt(i + 1));
    expect(seenVersions).toEqual(expected);
    if (peak - beforeMib > GROWTH_MIB_MAX) {
      throw new Error(`anonymous memory grew from ${beforeMib} to ${peak} MiB`);
    }
    // The last paused stream resumes and gets every event, in order.
    const resumed = paused.pop()!;
    const versions: bigint[] = [];
    await new Promise<void>((done) => {
      resumed.on('data', ({ events }: WatchResponse) => {
        for (const { kv } of events) versions.push(kv!.version);
        if (versions.length >= PUT_COUNT) done();
      });
      resumed.resume();
    });
    expect(versions).toEqual(expected);
    for (const stream of [...paused, resumed, reading]) stream.cancel();
  });
});
