/** Tests that a run on an unresponsive store ends early and passes no check without evidence. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beyondSample } from '../../properties/setup/sample';
import type { PropertyResult } from '../../reports';
import { ResponsiveTime } from '../time/clock';
import { FaultyStore } from '../testing/faultyStores/faultyStore';
import { runChaos } from '../suites/harness/underFaults';
import type { Cluster, RunningCluster } from '../cluster/targets/target';
import { endpoints } from '../cluster/targets/live/endpoints';
import { referenceProcess } from '../cluster/targets/processes/referenceProcess';
import { quickTimings } from '../testing';
import { OutOfTime } from '../time/errors';
import { pause } from '../time/wait';
import { registerWorkload } from './workloads';
import { Supervisor } from './supervisor';
import { stubCluster } from './testing';

let directory: string;
beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), 'crucible-liveness-'));
});
afterAll(() => rmSync(directory, { recursive: true, force: true }));

const defaults = () => ({ workload: registerWorkload(), faults: [], seed: 'silent', directory });

it('if the store hangs early, the availability check fails and no check passes', async () => {
  let responseCount = 0;
  let isRunOver = false;
  const hang = new Promise<never>(() => undefined);
  const any = <T>(response: T): T | Promise<T> => {
    responseCount += 1;
    return responseCount <= 40 || isRunOver ? response : hang;
  };
  const store = await FaultyStore.start({ any });
  try {
    const inner = endpoints({ urls: store.urls, isOwn: true });
    const target: Cluster = {
      ...inner,
      start: async () => {
        const running = await inner.start();
        const dispose = running[Symbol.asyncDispose].bind(running);
        // End the hang before disposal, which would otherwise wait long to delete the run's keys.
        running[Symbol.asyncDispose] = () => ((isRunOver = true), dispose());
        return running;
      },
    };
    const limits = { seconds: 3_600, healLimitMs: 4_000 };
    const { properties, notes } = await runChaos({
      target,
      ...defaults(),
      ...limits,
      // Force the hang before the final reads: a busy machine may not get 40 responses by then.
      onProgress: ({ phase }) => {
        if (phase === 'reading back') responseCount = Infinity;
      },
    });
    const idsWith = (verdict: PropertyResult['verdict']) =>
      properties.filter((inner) => inner.verdict === verdict).map(({ id }) => id);
    expect(idsWith('ok')).toEqual([]);
    expect(idsWith('fail')).toEqual(['available']);
    const { reason } = properties.find(({ id }) => id === 'linearizable')!;
    expect(reason).toMatch(/^only [\d,]+ of [\d,]+ operations got a response(?:, with none .*)?$/);
    expect(notes.join()).toMatch(/stopped early.*: m1 did not respond for 4 s$/);
  } finally {
    await store.close();
  }
});

beyondSample(describe)('a store that serves hardly any client', () => {
  afterEach(() => jest.restoreAllMocks());

  /** The probes of the supervisor are stubs, so that their duration does not depend on the load. */
  async function runWith(limits: { healLimitMs: number; deadlineMs: number; probeMs: number }) {
    const { healLimitMs, deadlineMs, probeMs } = limits;
    jest
      .spyOn(Supervisor.prototype, 'inspect')
      .mockImplementation(() => (probeMs > 0 ? pause(probeMs) : Promise.resolve()).then(() => []));
    // The first request finds the revision at which the history starts, and gets a response.
    let count = 0;
    let isWorking = true;
    const rarely = <Request, Response>(
      request: Request,
      next: (request: Request) => Promise<Response>,
    ): Promise<Response> =>
      !isWorking || count++ % 25 === 0 ? next(request) : new Promise(() => {});
    const store = await FaultyStore.start({ put: rarely, range: rarely, txn: rarely });
    const deadline = new AbortController();
    using time = new ResponsiveTime();
    const { properties } = await runChaos({
      target: stubCluster(store.urls[0]!),
      ...defaults(),
      operations: 2_000,
      timeoutMs: 200,
      healLimitMs,
      signal: deadline.signal,
      onProgress: ({ phase }) => {
        isWorking &&= phase !== 'reading back';
        if (time.elapsedMs > deadlineMs) deadline.abort(new OutOfTime());
      },
    }).finally(() => store.close());
    const reasons = properties.map(({ reason }) => reason).join();
    return { failures: properties.filter(({ verdict }) => verdict === 'fail'), reasons };
  }

  it.each([
    ['after the limit', 4_000, Infinity],
    ['at an earlier deadline', 15_000, 10_000],
  ])(
    'is hung %s, and needs no more minutes',
    async (_, healLimitMs, deadlineMs) => {
      const { failures, reasons } = await runWith({ healLimitMs, deadlineMs, probeMs: 0 });
      expect(failures).toMatchObject([{ id: 'responsive', finding: { kind: 'hang' } }]);
      expect(failures[0]!.reason).toMatch(/^only \d+ of [\d,]+ requests got a response/);
      expect(reasons).not.toContain('--minutes');
    },
    120_000,
  );

  it('is not hung if the probes are slow too', async () => {
    const { failures } = await runWith({ healLimitMs: 15_000, deadlineMs: 10_000, probeMs: 1_200 });
    expect(failures).toEqual([]);
  }, 120_000);
});

it('a chaos run reports a crash immediately, and stops early if restarts do not help', async () => {
  const inner = referenceProcess({ ...quickTimings, memberCount: 1 });
  let running: RunningCluster | undefined;
  const target: Cluster = {
    description: inner.description,
    capabilities: inner.capabilities,
    start: async (signal) => (running = await inner.start(signal)),
  };
  const notices: string[] = [];
  const { properties, faults } = await runChaos({
    target,
    ...defaults(),
    seconds: 3_600,
    // Collect only crash notices: a busy machine may also report an unresponsive store.
    onNotice: (text) => text.includes('crashed') && notices.push(text),
    onProgress: ({ operations }) => {
      const pid = running?.members()[0]!.pid;
      if (operations > 50 && pid !== undefined) process.kill(pid, 'SIGKILL');
    },
  });
  expect(notices[0]).toMatch(/^m1 crashed \(SIGKILL\)/);
  expect(faults.map(({ name }) => name)).toContain('restart after a failure');
  expect(properties.find(({ id }) => id === 'alive')!.verdict).toBe('fail');
  expect(properties.find(({ id }) => id === 'available')!.reason).toBe('m1: m1 has exited');
});

it('a run stops sending requests to a store that hangs during the final reads', async () => {
  let readsLeft = Infinity;
  const store = await FaultyStore.start({
    // Serve `readsLeft` reads, then hang. The first read of the read-back is a health check.
    range: (request, next) => (readsLeft-- > 0 ? next(request) : new Promise(() => undefined)),
  });
  try {
    const { properties } = await runChaos({
      target: endpoints({ urls: store.urls, isOwn: true }),
      ...defaults(),
      seconds: 0.1,
      clients: 1,
      watchers: 0,
      healLimitMs: 4_000,
      onProgress: ({ phase }) => {
        if (phase === 'reading back') readsLeft = 1;
      },
    });
    expect(properties.find(({ id }) => id === 'replay')?.reason).toMatch(
      /m1: the member did not respond$/,
    );
  } finally {
    await store.close();
  }
}, 240_000);
