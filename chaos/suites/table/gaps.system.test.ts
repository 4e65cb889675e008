/** Tests whole tables of stores with gaps: each gap fails one row, and hides no further defect. */
import { beyondSample, sampled } from '../../../properties/setup/sample';
import { WatchResponse, type TxnResponse, type WatchRequest } from '../../../src/api';
import { isFailedRow } from '../../../reports/result/apiRows';
import type { ProfileName } from '../../stage/workloads/profile';
import { combined, type Alteration } from '../../testing/alteredStores/front';
import { generatedStores } from '../../testing/alteredStores/generatedStores';
import { alteredStore } from '../../testing/alteredStores/rowBench';
import { rowIds } from './rowIds';
import { validate } from './validate';

jest.setTimeout(600_000);

const generated = (id: string): Alteration =>
  generatedStores.find((one) => one.id === id)!.create();
const noReplay = generated('Watch.Watch ignores WatchCreateRequest.start_revision');

/** Only the rows with concurrent writers have the key `d`. */
const losesEvents: Alteration = (rpc) => ({
  onResponse: (message) => {
    const response = message as unknown as WatchResponse;
    if (rpc !== 'watch') return;
    const events = response.events.filter(({ kv }) => !String(kv!.key).endsWith('/after-d'));
    if (events.length < response.events.length && events.length === 0) response.watchId = 9_999n;
    response.events = events;
  },
});

const zeroProgress: Alteration = (rpc) => {
  let count = 0;
  return {
    onRequest: (message) => {
      const { requestUnion } = message as Partial<WatchRequest>;
      const isFirst = rpc === 'watch' && requestUnion?.$case === 'progressRequest' && count++ === 0;
      return isFirst ? { ...WatchResponse.create({ watchId: -1n, header: {} }) } : undefined;
    },
  };
};

const noResponseForMissingKey: Alteration = (rpc) => ({
  onResponse: (message) => {
    const response = message as unknown as TxnResponse;
    const first = rpc === 'txn' ? response.responses[0]?.response : undefined;
    if (first?.$case === 'responseRange' && first.value.kvs.length === 0) response.responses = [];
  },
});

async function tableOf(profile: ProfileName, gaps: readonly Alteration[], only?: string[]) {
  await using cluster = await alteredStore(combined(gaps));
  const ids = only?.map((title) => rowIds[title] ?? title);
  const { findings } = await validate({ cluster, profile, only: ids });
  const failed = findings.filter((row) => isFailedRow(row, profile)).map(({ title }) => title);
  return { failed, rows: new Map(findings.map((row) => [row.title, row])) };
}

it('a store that cannot replay still fails for the events that it loses', async () => {
  const { failed, rows } = await tableOf('kubernetes', [noReplay, losesEvents]);
  expect(failed).toEqual([
    'from a past revision',
    'events of concurrent writes are in the order of revisions',
  ]);
  expect(rows.get('keys that differ in case')).toMatchObject({
    result: 'works',
    how: 'tested without "watch with revision"',
  });
  expect(rows.get('replayed events are the same as live ones')).toMatchObject({
    result: 'notTested',
    how: expect.stringContaining('from a past revision') as string,
  });
});

it('a row alone leaves out what it leaves out in the whole table', async () => {
  const title = 'keys with ordinary names';
  const { rows } = await tableOf('etcd', [noReplay], [title]);
  expect(rows.get(title)!.result).toBe('works');
});

it.each<[string, Alteration, string]>([
  ['progress with revision 0', zeroProgress, 'progress on request'],
  [
    'a branch without its response',
    noResponseForMissingKey,
    'update: a deleted object is not found',
  ],
  [
    'no periodic progress',
    generated('Watch.Watch ignores WatchCreateRequest.progress_notify'),
    'progress at intervals',
  ],
])('a store with %s fails for Kubernetes', async (_, gap, title) => {
  expect((await tableOf('kubernetes', [gap], [title])).failed).toEqual([title]);
});

it('a branch without its response fails the etcd profile too', async () => {
  const title = 'else: the failure branch reads the current value';
  expect((await tableOf('etcd', [noResponseForMissingKey], [title])).failed).toEqual([title]);
});

beyondSample(it)('a store that rejects current reads as compacted fails', async () => {
  let hasCompacted = false;
  const nowIsCompacted: Alteration = (rpc) => ({
    onRequest: (request) => {
      hasCompacted ||= rpc === 'compact';
      if (rpc === 'range' && hasCompacted && request['revision'] === 0n) request['revision'] = 1n;
    },
  });
  const { failed } = await tableOf('etcd', [nowIsCompacted]);
  expect(failed).toContain('compact: drops old revisions, keeps current values');
});

sampled(1).each([
  [
    [
      'KV.Range ignores RangeRequest.keys_only',
      'KV.Range drops RangeResponse.kvs.version',
      'Watch.Watch drops Event.prev_kv',
    ],
    ['versions, create and mod revisions', 'range: keys_only', 'previous values'],
  ],
  [['KV.Range ignores RangeRequest.revision'], ['range: a past revision']],
  [
    ['KV.Compact does nothing', 'Lease.LeaseRevoke does nothing'],
    ['compact: drops old revisions, keeps current values', 'the keys of a revoked lease are gone'],
  ],
])('the gaps %j fail one row each', async (ids, titles) => {
  expect((await tableOf('etcd', ids.map(generated))).failed).toEqual(titles);
});
