/** Tests that every request goes through the `RequestGate`, and blocked ones are never sent. */
import { FaultyStore } from '../../../chaos/testing/faultyStores/faultyStore';
import { EtcdClient, type Admission, type RequestGate } from '.';

/** A gate that blocks the paths matching a pattern, and records every request. */
class RecordingGate implements RequestGate {
  readonly seen: string[] = [];
  readonly done: string[] = [];
  turns = 0;

  constructor(private readonly blockedPaths: RegExp) {}

  admit<Request>(path: string, request: Request): Admission<Request> {
    this.seen.push(path.replace(/^.*\//, ''));
    return this.blockedPaths.test(path) ? { refusal: 'closed' } : { request };
  }

  turn(): Promise<void> {
    this.turns += 1;
    return Promise.resolve();
  }

  answered(path: string): void {
    this.done.push(path.replace(/^.*\//, ''));
  }
}

describe('a client with a RequestGate (request filter and rate limit)', () => {
  let store: FaultyStore;
  let gate: RecordingGate;
  let client: EtcdClient;

  beforeAll(async () => {
    store = await FaultyStore.start({});
  });
  afterAll(() => store.close());
  beforeEach(() => {
    gate = new RecordingGate(/Compact|KeepAlive|Watch/);
    client = new EtcdClient({ endpoints: store.urls, gate, timeoutMs: 10_000 });
  });
  afterEach(() => client.close());

  it('sends admitted requests, taking one rate limit slot for each', async () => {
    expect((await client.put({ key: 'a', value: '1' })).type).toBe('ok');
    expect((await client.range({ key: 'a' })).type).toBe('ok');
    const methods = ['Put', 'Range'];
    expect(gate).toMatchObject({ seen: methods, done: methods, turns: 2 });
  });

  it('uses a rate limit slot reserved in advance instead of waiting again', async () => {
    await client.turn();
    await client.turn();
    await client.range({ key: 'a' });
    expect(gate.turns).toBe(1);
    await client.range({ key: 'a' });
    expect(gate.turns).toBe(2);
  });

  it('reports a blocked request as a definite failure', async () => {
    const blocked = {
      type: 'fail',
      code: 'permissionDenied',
      error: 'not sent: closed',
      reason: 'blocked',
    };
    expect(await client.compact({ revision: 1 })).toEqual(blocked);
    expect(await client.leaseKeepAlive('7')).toEqual(blocked);
    expect(gate.turns).toBe(0);
  });

  it('ends a watch stream when the watch request is blocked', async () => {
    const end = await new Promise((resolve) => {
      const stream = client.watch({ onResponse: () => undefined, onEnd: resolve });
      stream.create({ key: 'a' });
    });
    expect(end).toEqual({ code: 'permissionDenied', error: 'not sent: closed', reason: 'blocked' });
  });
});
