/** Tests the watch stream protocol, and the bounded cost of a client that does not read. */
import { EtcdClient, FROM_KEY } from '../../../etcd/client';
import { startGrpcServer, type RunningGrpcServer } from './grpcServer';
import { SoloBackend } from './testing/soloBackend';
import { WatchRecorder } from './testing/watchLog';

describe('a watch stream', () => {
  let backend: SoloBackend;
  let server: RunningGrpcServer;
  let client: EtcdClient;
  let log: WatchRecorder;
  const internalErrors: unknown[] = [];

  beforeEach(async () => {
    backend = new SoloBackend();
    internalErrors.length = 0;
    server = await startGrpcServer(backend, {
      host: '127.0.0.1',
      port: 0,
      maxRequestBytes: 10_000,
      onDefect: (error) => internalErrors.push(error),
    });
    client = new EtcdClient({ endpoints: [`127.0.0.1:${server.port}`], timeoutMs: 10_000 });
    log = new WatchRecorder(client);
  });

  afterEach(async () => {
    log.stream.close();
    client.close();
    await server.close();
    expect(internalErrors).toEqual([]);
  });

  const put = (key: string, value = '') => client.put({ key, value });

  test('delivers past events and then new events', async () => {
    await put('a', 'one');
    log.stream.create({ key: 'a', revision: 2, prevKv: true });
    await log.until(() => log.events(0n).length === 1);
    await put('a', 'two');
    await client.deleteRange({ key: 'a' });
    await log.until(() => log.events(0n).length === 3);
    const events = log.events(0n).map(({ type, kv, prevKv }) => ({
      type,
      value: kv!.value.toString(),
      mod: kv!.modRevision,
      before: prevKv?.value.toString(),
    }));
    expect(events).toEqual([
      { type: 0, value: 'one', mod: 2n, before: undefined },
      { type: 0, value: 'two', mod: 3n, before: 'one' },
      { type: 1, value: '', mod: 4n, before: 'two' },
    ]);
    expect(log.responses[0]).toMatchObject({ created: true, watchId: 0n });
    expect(log.responses.at(-1)!.header).toMatchObject({ revision: 4n, raftTerm: 7n });
  });

  test('rejects invalid watches and cancels existing ones', async () => {
    log.stream.create({ key: 'b', end: 'a' });
    log.stream.create({ key: 'a', watchId: 5n });
    log.stream.create({ key: 'a', watchId: 5n });
    log.stream.cancel(99n);
    log.stream.cancel(5n);
    log.stream.send(undefined);
    log.stream.requestProgress();
    await log.until(() => log.responses.length === 5);
    expect(
      log.responses.map(({ watchId, created, canceled, cancelReason }) => ({
        watchId,
        created,
        canceled,
        cancelReason,
      })),
    ).toEqual([
      { watchId: -1n, created: true, canceled: true, cancelReason: 'mvcc: watcher range is empty' },
      { watchId: 5n, created: true, canceled: false, cancelReason: '' },
      {
        watchId: -1n,
        created: true,
        canceled: true,
        cancelReason: 'mvcc: duplicate watch ID provided on the WatchStream',
      },
      { watchId: 5n, created: false, canceled: true, cancelReason: '' },
      { watchId: -1n, created: false, canceled: false, cancelReason: '' },
    ]);
    expect(backend.watches.watcherCount).toBe(0);
  });

  test('cancels a watch that starts before the compacted revision', async () => {
    await put('a');
    await put('a');
    await client.compact({ revision: 3 });
    log.stream.create({ key: 'a', revision: 2 });
    await log.until(() => log.responses.length === 2);
    expect(log.responses[1]).toMatchObject({ canceled: true, compactRevision: 3n });
  });

  test('splits large responses into fragments on request', async () => {
    for (let i = 0; i < 5; i++) await put('a', 'x'.repeat(4000));
    log.stream.create({ key: 'a', revision: 2, fragment: true });
    log.stream.create({ key: 'a', revision: 2 });
    await log.until(() => log.events(0n).length === 5 && log.events(1n).length === 5);
    const fragments = log.responsesOf(0n).filter(({ events }) => events.length > 0);
    expect(fragments.map(({ fragment }) => fragment)).toEqual([true, true, false]);
    expect(log.responsesOf(1n).some(({ fragment }) => fragment)).toBe(false);
  });

  test('frees its watches when the client disconnects', async () => {
    log.stream.create({ key: 'a', end: FROM_KEY });
    await log.until(() => log.responses.length === 1);
    expect(backend.watches.watcherCount).toBe(1);
    log.stream.close();
    // Use round trips on the same connection to wait until the server has seen the close.
    await client.status();
    await client.status();
    expect(backend.watches.watcherCount).toBe(0);
  });

  test('ends with UNAVAILABLE when the member stops, so that clients fail over', async () => {
    log.stream.create({ key: 'a' });
    await log.until(() => log.responses.length === 1);
    await server.close();
    expect(await log.end()).toEqual({ code: 'unavailable', error: 'etcdserver: server stopped' });
  });

  test('is rejected if it requires a leader and there is none', async () => {
    backend.leader = 0n;
    const leaderWatch = new WatchRecorder(client, { requireLeader: true });
    expect(await leaderWatch.end()).toMatchObject({ error: 'etcdserver: no leader' });
  });

  test('is accepted before the first election even if it requires a leader', async () => {
    const newBackend = new SoloBackend();
    newBackend.leader = 0n;
    const newServer = await startGrpcServer(newBackend, { host: '127.0.0.1', port: 0 });
    const other = new EtcdClient({ endpoints: [`127.0.0.1:${newServer.port}`], timeoutMs: 10_000 });
    try {
      const leaderWatch = new WatchRecorder(other, { requireLeader: true });
      leaderWatch.stream.create({ key: 'a' });
      expect(await leaderWatch.end()).toMatchObject({ error: 'etcdserver: no leader' });
      expect(leaderWatch.responses).toMatchObject([{ created: true }]);
    } finally {
      other.close();
      await newServer.close();
    }
  });

  test('buffers a bounded number of events for a slow reader and loses none', async () => {
    const revisions = 1500;
    log.stream.create({ key: 'a' });
    await log.until(() => log.responses.length === 1);
    const value = 'x'.repeat(9000);
    // Propose everything in one turn, so that the client cannot read in between.
    for (let i = 0; i < revisions; i++) {
      void backend.propose({
        kind: 'put',
        request: {
          key: 'a',
          value: Buffer.from(value),
          lease: 0n,
          prevKv: false,
          ignoreValue: false,
          ignoreLease: false,
        },
      });
    }
    await client.status();
    expect(backend.watches.waitingBytes).toBeLessThanOrEqual(4 * 2 ** 20);
    await log.until(() => log.events(0n).length >= revisions);
    expect(log.events(0n).map(({ kv }) => Number(kv!.modRevision))).toEqual(
      Array.from({ length: revisions }, (_, i) => i + 2),
    );
    expect(backend.watches.waitingBytes).toBe(0);
  });

  test('buffers only a small part of a long event history for a paused reader', async () => {
    // Count the event bytes that the connection takes from the watch hub, which keeps no total.
    let takenBytes = 0;
    const open = backend.watches.open.bind(backend.watches);
    backend.watches.open = (onReady) => {
      const stream = open(onReady);
      const take = stream.take.bind(stream);
      stream.take = () => {
        const response = take();
        for (const { kv } of response?.events ?? []) takenBytes += kv.value.length;
        return response;
      };
      return stream;
    };
    const [count, valueBytes] = [150, 256 * 1024];
    for (let i = 0; i < count; i++) {
      const request = { key: 'a', value: Buffer.alloc(valueBytes), lease: 0n, prevKv: false };
      const flags = { ignoreValue: false, ignoreLease: false };
      void backend.propose({ kind: 'put', request: { ...request, ...flags } });
    }
    log.stream.create({ key: 'a', revision: 2 });
    await log.until(() => log.responses.length === 1);
    log.stream.pause();
    // Make round trips on the same connection until the watch stops advancing.
    for (let before = -1; before < takenBytes;) {
      before = takenBytes;
      for (let i = 0; i < 20; i++) await client.status();
    }
    const receivedBytes = log.events(0n).length * valueBytes;
    // The client's gRPC library buffers 16 messages.
    expect(takenBytes - receivedBytes).toBeLessThanOrEqual(16 * valueBytes + 2 * 2 ** 20);
    expect(backend.watches.sendingBytes).toBeLessThanOrEqual(2 ** 20);
    log.stream.resume();
    await log.until(() => log.events(0n).length >= count);
    const revisions = log.events(0n).map(({ kv }) => Number(kv!.modRevision));
    expect(revisions).toEqual(Array.from({ length: count }, (_, i) => i + 2));
    expect(backend.watches.waitingBytes).toBe(0);
  });
});
