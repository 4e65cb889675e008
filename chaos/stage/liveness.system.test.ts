/** Tests that a run on an unresponsive store ends early and passes no check without evidence. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { PropertyResult } from '../../reports';
import { ResponsiveTime } from '../clock';
import { FaultyStore } from '../testing/faultyStores/faultyStore';
import { runChaos } from '../runners/underFaults';
import type { Cluster, RunningCluster } from '../target';
import { endpoints } from '../targets/endpoints';
import { referenceProcess } from '../targets/referenceProcess';
import { quickTimings } from '../testing';
import { registerWorkload } from '../workloads';
import { OutOfTime } from './errors';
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

it.each([
  ['until the run gives up', 4_000, Infinity],
  ['until the deadline', 15_000, 10_000],
])(
  'a store that serves its probes but hardly any client is hung: %s',
  async (_, healLimitMs, deadlineMs) => {
    let count = 0;
    let isWorking = true;
    const rarely = <Request extends { key: Buffer }, Response>(
      request: Request,
      next: (request: Request) => Promise<Response>,
    ): Promise<Response> => {
      const isOfClient = isWorking && !String(request.key).includes('health');
      const isServed = !isOfClient || ++count % 25 === 0;
      return isServed ? next(request) : new Promise(() => {});
    };
    const store = await FaultyStore.start({
      put: rarely,
      range: rarely,
      txn: (request, next) => rarely({ key: request.compare[0]!.key }, () => next(request)),
    });
    try {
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
      });
      const failures = properties.filter(({ verdict }) => verdict === 'fail');
      expect(failures).toMatchObject([{ id: 'responsive', finding: { kind: 'hang' } }]);
      expect(failures[0]!.reason).toMatch(/^only \d+ of \d+ requests got a response/);
      expect(properties.map(({ reason }) => reason).join()).not.toContain('--minutes');
    } finally {
      await store.close();
    }
  },
  120_000,
);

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
