/** Tests that the watch situations fail on a store that sends too much or too little. */
import { sampled } from '../../../../properties/setup/sample';
import type { WatchResponse } from '../../../../src/api';
import { runTest, type TestVerdict } from '../../../stage';
import { stubCluster } from '../../../stage/testing';
import { FaultyStore, type WatchDefect } from '../../../testing/faultyStores/faultyStore';
import { situations } from '..';

type Deliver = NonNullable<WatchDefect['deliver']>;

async function verdictOf(name: string, deliver: Deliver): Promise<TestVerdict> {
  const store = await FaultyStore.start({ watch: () => ({ deliver }) });
  try {
    const makeCluster = () => Promise.resolve(stubCluster(store.urls[0]!));
    const situation = situations.find((one) => one.name === name)!;
    const run = await runTest(situation, { makeCluster, seed: 'exact', timeoutMs: 60_000 });
    return run.stop === undefined ? run.result : run.stop;
  } finally {
    await store.close();
  }
}

const twice =
  (matches: (response: WatchResponse) => boolean): Deliver =>
  (response) =>
    matches(response) ? [response, response] : [response];
const eventsTwice = twice(({ events }) => events.length > 0);
const createdTwice = twice(({ created }) => created);
const canceledTwice = twice(({ canceled }) => canceled);
const withoutRevision =
  (revision: bigint): Deliver =>
  (response) => [
    { ...response, events: response.events.filter(({ kv }) => kv?.modRevision !== revision) },
  ];
const eventAfterCancellation: Deliver = (response) => {
  const kv = { key: Buffer.from('old'), value: Buffer.alloc(0), lease: 0n, version: 1n };
  const events = [
    { type: 0, kv: { ...kv, createRevision: 2n, modRevision: 2n }, prevKv: undefined },
  ];
  return response.canceled ? [response, { ...response, canceled: false, events }] : [response];
};

describe('a watch situation', () => {
  sampled(2).each<readonly [string, string, Deliver, object]>([
    ['watch-from-compaction', 'repeats events', eventsTwice, {}],
    ['watch-from-minus-one', 'repeats events', eventsTwice, {}],
    ['progress-before-the-start', 'repeats events', eventsTwice, {}],
    ['previous-values-after-a-compaction', 'drops an event', withoutRevision(30n), {}],
    ['fragmented-watch-answers', 'drops an event', withoutRevision(3n), {}],
    [
      'watch-from-compaction',
      'confirms twice',
      createdTwice,
      { actual: expect.stringContaining('created a second time') as string },
    ],
    ['hundreds-of-late-watches', 'cancels twice', canceledTwice, { traits: ['canceled-again'] }],
    [
      'watch-ids-used-again',
      'sends an event after a cancellation',
      eventAfterCancellation,
      { traits: ['after-cancellation'] },
    ],
  ])(
    '%s fails on a store that %s',
    async (name, _, deliver, details) => {
      expect(await verdictOf(name, deliver)).toMatchObject({ verdict: 'fail', ...details });
    },
    120_000,
  );

  sampled(1).each(['watch-from-compaction', 'previous-values-after-a-compaction'])(
    '%s passes on a correct store',
    async (name) => {
      expect(await verdictOf(name, (response) => [response])).toMatchObject({ verdict: 'ok' });
    },
  );
});
