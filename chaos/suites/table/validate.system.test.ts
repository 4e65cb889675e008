/** Tests the API rows of `validate` on a real etcd and on faulty stores. */
import { status } from '@grpc/grpc-js';
import { beyondSample } from '../../../properties/setup/sample';
import { RangeRequest } from '../../../src/api';
import { trustsProgress } from '../../../src/etcd/kubernetes';
import { FaultyStore, type StoreDefect } from '../../testing/faultyStores/faultyStore';
import { stubCluster } from '../../stage/testing';
import { endpoints } from '../../cluster/targets/live/endpoints';
import { etcdProcess } from '../../cluster/targets/processes/etcdProcess';
import { describeWithEtcd, quickTimings } from '../../testing';
import { rowsOf } from './profiles';
import { validate } from './validate';
import { rowIds } from './rowIds';

jest.setTimeout(600_000);

const unimplemented = { code: status.UNIMPLEMENTED };

/** Returns a store's result for each row, by row title. */
async function tableOf(defect: StoreDefect): Promise<ReadonlyMap<string, string>> {
  const store = await FaultyStore.start(defect);
  try {
    const { findings } = await validate({ cluster: stubCluster(store.urls[0]!) });
    return new Map(findings.map(({ title, answer }) => [title, answer]));
  } finally {
    await store.close();
  }
}

// The stores run in this process, so several at once would starve each other on a slow machine.
describe('API validation of a store with one defect', () => {
  let normalTable: ReturnType<typeof tableOf> | undefined;

  /** Returns the rows whose result differs from that of the store without the defect. */
  async function changedBy(defect: StoreDefect): Promise<readonly string[]> {
    const [normal, table] = await Promise.all([(normalTable ??= tableOf({})), tableOf(defect)]);
    expect([...table.keys()]).toEqual([...normal.keys()]);
    return [...table]
      .filter(([title, answer]) => answer !== normal.get(title))
      .map(([title]) => title);
  }

  beyondSample(it)('fails exactly one row if a future revision can be compacted', async () => {
    let isCompacted = false;
    const compacted = Object.assign(new Error(), {
      code: status.OUT_OF_RANGE,
      details: 'etcdserver: mvcc: required revision has been compacted',
    });
    const changed = await changedBy({
      compact: async (request, next, store) => {
        if (request.revision < 1_000_000n) return next(request);
        isCompacted = true;
        return store.range(RangeRequest.create({ key: Buffer.from('a') }));
      },
      range: (request, next) =>
        isCompacted && request.revision > 0n ? Promise.reject(compacted) : next(request),
      watch: () => {
        return { create: (request) => (isCompacted ? { ...request, prevKv: false } : request) };
      },
    });
    expect(changed).toEqual(['compact: a future revision is rejected']);
  });

  beyondSample(it)('fails only the row about case if ranges ignore it', async () => {
    const changed = await changedBy({
      range: (request, next) => {
        const key = request.key.toString('latin1').replace(/[KW]/, (one) => one.toLowerCase());
        return next({ ...request, key: Buffer.from(key, 'latin1') });
      },
    });
    expect(changed).toEqual(['keys that differ in case']);
  });

  beyondSample(
    it.each<readonly [string, StoreDefect]>([
      [
        'rejects puts',
        { put: () => Promise.reject(Object.assign(new Error('no'), unimplemented)) },
      ],
      [
        'ignores puts that overwrite a value',
        {
          put: async (request, next, store) => {
            const { kvs } = await store.range(RangeRequest.create({ key: request.key }));
            return next(kvs.length === 0 ? request : { ...request, key: Buffer.from('elsewhere') });
          },
        },
      ],
      [
        'rejects deletes outside transactions',
        { deleteRange: () => Promise.reject(Object.assign(new Error('no'), unimplemented)) },
      ],
    ]),
  )('fails only put and delete rows if the store %s', async (_, defect) => {
    const changed = await changedBy(defect);
    expect(changed.length).toBeGreaterThan(0);
    expect(changed.filter((title) => !/\b(?:put|delete|deletion)\b/.test(title))).toEqual([]);
  });
});

beyondSample(it.concurrent)('validate distinguishes a timeout from a rejection', async () => {
  const details = 'etcdserver: unhealthy cluster';
  const store = await FaultyStore.start({
    compact: () => new Promise(() => undefined),
    hashKv: () => Promise.reject(Object.assign(new Error(), { code: status.UNAVAILABLE, details })),
  });
  const cluster = stubCluster(store.urls[0]!);
  const only = [
    'compact: the past below is refused, what is current stays',
    'a hash of all keys at a revision',
  ];
  const { findings } = await validate({ cluster, only }).finally(() => store.close());
  const resultsOf = (pattern: RegExp) => findings.filter(({ title }) => pattern.test(title));
  const unanswered = { result: 'noResponse', answer: 'other', how: 'no response (timed out)' };
  expect(resultsOf(/compact/)).toMatchObject([unanswered]);
  expect(resultsOf(/^hash of all keys at/)).toMatchObject([{ answer: 'refused' }]);
});

beyondSample(it.concurrent)('validate reports no timeout that does not recur', async () => {
  // The first compaction gets no response, as may happen on a busy machine.
  let compactions = 0;
  const store = await FaultyStore.start({
    compact: (request, next) => (++compactions === 1 ? new Promise(() => {}) : next(request)),
  });
  const cluster = stubCluster(store.urls[0]!);
  const only = ['compact: a compacted revision is rejected'];
  const { findings } = await validate({ cluster, only }).finally(() => store.close());
  expect(compactions).toBeGreaterThan(1);
  expect(findings.filter(({ result }) => result === 'noResponse')).toEqual([]);
});

describeWithEtcd('the API table of a real etcd', () => {
  const oneMember = { ...quickTimings, memberCount: 1, byVersion: { progressSeconds: 1 } };

  it('has only the rows in which etcd departs from its documentation', async () => {
    const cluster = etcdProcess(oneMember);
    const { findings, version } = await validate({ cluster });
    expect(version).toMatch(/^3\./);
    // Releases before 3.4.25 also have etcd-io/etcd#15220.
    const others = findings.filter(({ title }) => title !== 'progress does not overtake events');
    expect(others.filter(({ answer }) => answer === 'other')).toMatchObject([
      { title: 'a negative revision means the newest' },
    ]);
    const unsupported = findings
      .filter(({ answer }) => answer !== 'etcd' && answer !== 'other')
      .map(({ title }) => title);
    // Features that are newer than the installed version.
    const newerFeatures = ['RangeStream (since etcd 3.7)', 'auth status'];
    expect(newerFeatures).toEqual(expect.arrayContaining(unsupported));
  });

  it('has every behaviour that Kubernetes needs', async () => {
    const cluster = etcdProcess(oneMember);
    const { findings, version } = await validate({ cluster, profile: 'kubernetes' });
    const others = findings.filter(({ result, isOptional }) => result !== 'works' && !isOptional);
    const unasked = { result: 'notTested', title: expect.stringMatching(/^progress/) as string };
    expect(others).toMatchObject(trustsProgress(version) ? [] : [unasked, unasked]);
  });

  it('does not report a request as rejected if it was withheld from a live cluster', async () => {
    await using running = await etcdProcess({ ...quickTimings, memberCount: 1 }).start();
    const urls = running.members().map(({ clientUrl }) => clientUrl);
    for (const isOwn of [true, false]) {
      const { findings } = await validate({ cluster: endpoints({ urls, isOwn }) });
      const failures = findings.filter(({ answer }) => answer === 'refused' || answer === 'other');
      expect(failures.filter(({ how = '' }) => /not sent/.test(how))).toEqual([]);
      expect(findings.some(({ answer }) => answer === 'notAsked')).toBe(true);
    }
  });
});

it('every title that has a stable id belongs to an existing row', () => {
  const titles = rowsOf('etcd').map(({ title }) => title);
  expect(titles).toEqual(expect.arrayContaining(Object.keys(rowIds)));
});
