/** No built-in test may pass on a store that hangs, rejects all or returns empty responses. */
import { sampled } from '../../../properties/setup/sample';
import { RawClient } from '../../../src/etcd/client/rawClient';
import type { Situation } from '../harness/situation';
import { runTest } from '../../stage';
import { clientOf } from '../../cluster/targets/storeClient';
import { situations } from '.';
import {
  noOpCluster,
  silentClient,
  silentRawClient,
  type ResponseMode,
} from './testing/silentStore';

// Mock the metrics and the client, which would otherwise need a real store.
jest.mock('../harness/gauges', () => {
  const fixedGauges = new Map([
    ...(['go_goroutines', 'process_open_fds', 'go_memstats_next_gc_bytes'] as const).map(
      (name) => [name, 1] as const,
    ),
  ]);
  return { gaugesOf: () => Promise.resolve(fixedGauges) };
});
// No memory ever grows, so only the responses can keep the leak check from passing.
jest.mock('../leaks/meters', () => {
  const reading = { role: 'member', amounts: { bytes: 0 }, noise: { bytes: 1 }, sites: {} };
  return { meterOf: () => Promise.resolve(() => Promise.resolve(reading)) };
});
jest.mock('../../../src/etcd/client/rawClient');
jest.mock('../../cluster/targets/storeClient');
jest.mock('../../time/machine', () => ({
  ...jest.requireActual<object>('../../time/machine'),
  touchDisk: () => Promise.resolve(),
}));
jest.mock('../../plans/execute/acting/restoreTool');

const HOUR_MS = 3_600_000;
const STEP_MS = 500;

beforeEach(() => jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate', 'queueMicrotask'] }));
afterEach(() => jest.useRealTimers());

async function verdictOf(
  situation: Situation,
  responseMode: (request: number) => ResponseMode,
): Promise<string> {
  let verdict: string | undefined;
  jest
    .mocked(clientOf)
    .mockClear()
    .mockImplementation(() => silentClient(responseMode));
  const rawClient = silentRawClient(responseMode);
  jest.mocked(RawClient).mockImplementation(() => rawClient);
  const makeCluster = () => Promise.resolve(noOpCluster());
  void runTest(situation, { makeCluster, seed: 'silent' }).then((run) => {
    ({ verdict } = run.stop === undefined ? run.result : run.stop);
  });
  for (let ms = 0; verdict === undefined && ms < HOUR_MS; ms += STEP_MS) {
    await jest.advanceTimersByTimeAsync(STEP_MS);
    // Otherwise the virtual hour could pass during one call to a slow disk.
    while (process.getActiveResourcesInfo().some((name) => name.startsWith('FSReq')))
      await new Promise(setImmediate);
  }
  return verdict ?? 'never ended';
}

const uselessStores: readonly (readonly [string, (request: number) => ResponseMode])[] = [
  ['never responds', () => 'not answered'],
  ['rejects every request', () => 'refused'],
  ['returns only empty responses', () => 'served, and says nothing'],
  ...[5, 40].map((count) => {
    const responseMode = (request: number): ResponseMode =>
      request < count ? 'served, and says nothing' : 'not answered';
    return [`stops responding after ${count} requests`, responseMode] as const;
  }),
  [
    'rejects all but the first few requests',
    (request) => (request < 10 ? 'served, and says nothing' : 'refused'),
  ],
];

describe.each(uselessStores)('against a store that %s', (_, responseMode) => {
  sampled(5).each(situations.map((situation) => [situation.name, situation] as const))(
    'the built-in test %s terminates and does not pass',
    async (__, situation) => {
      const verdict = await verdictOf(situation, responseMode);
      expect(clientOf).toHaveBeenCalled();
      expect(verdict).not.toBe('never ended');
      expect(verdict).not.toBe('ok');
    },
  );
});
