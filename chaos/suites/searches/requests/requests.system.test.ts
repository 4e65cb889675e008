/** Tests that random requests alone, without injected faults, expose each faulty store. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { status } from '@grpc/grpc-js';
import { describeSearch } from '../../../../properties/setup/describeSearch';
import { beyondSample, sampled } from '../../../../properties/setup/sample';
import type { PropertyResult } from '../../../../reports';
import { RangeRequest_SortTarget, type TxnRequest } from '../../../../src/api';
import { op } from '../../../../src/history';
import { Executor } from '../../../plans/execute/executor';
import {
  FaultyStore,
  type ResponseWithHeader,
  type StoreDefect,
} from '../../../testing/faultyStores/faultyStore';
import { withRevision } from '../../../testing/faultyStores/namedDefect';
import { EtcdClient } from '../../../../src/etcd/client';
import { stubCluster } from '../../../stage/testing';
import { findOnPath } from '../../../cluster/targets/processes/etcdProcess';
import { planOf } from './plans';
import { checkRequests } from './requests';

jest.setTimeout(600_000);

/** Most tests stop at their first finding, long before this many sequences. */
const SEQUENCES_MAX = 3_000;
const { signal } = new AbortController();

const SCRATCH = mkdtempSync(join(tmpdir(), 'crucible-requests-'));
afterAll(() => rmSync(SCRATCH, { recursive: true, force: true }));

async function runSearch(urls: readonly string[], count: number, seed = 'requests') {
  const properties = await checkRequests({
    target: { kind: 'endpoints', urls },
    amount: { count },
    seed,
    directory: mkdtempSync(join(SCRATCH, 'run-')),
    findingsMax: 1,
    shrinkMs: Infinity,
    progress: { update: () => undefined, line: () => undefined },
    signal,
  });
  const byId = new Map(properties.map((property) => [property.id, property]));
  return (id: string): PropertyResult => byId.get(id)!;
}

async function searchFaulty(defect: StoreDefect, count = SEQUENCES_MAX) {
  const store = await FaultyStore.start(defect);
  try {
    return await runSearch(store.urls, count);
  } finally {
    await store.close();
  }
}

/** Drops the failure branch of every nested transaction. */
function withoutNestedFailures(request: TxnRequest, depth = 0): TxnRequest {
  const inner = (ops: TxnRequest['success']): TxnRequest['success'] =>
    ops.map(({ request: op }) =>
      op?.$case === 'requestTxn'
        ? { request: { ...op, value: withoutNestedFailures(op.value, depth + 1) } }
        : { request: op },
    );
  const { compare, success, failure } = request;
  return { compare, success: inner(success), failure: depth > 0 ? [] : inner(failure) };
}

const faultyStores: readonly (readonly [string, string, StoreDefect])[] = [
  [
    'sorts by create revision instead of mod revision',
    'wrong-response:range-sorted-by-mod',
    {
      range: (request, next) => {
        const { sortTarget: target } = request;
        const { MOD, CREATE } = RangeRequest_SortTarget;
        return next({ ...request, sortTarget: target === MOD ? CREATE : target });
      },
    },
  ],
  [
    'never sets `more` on a limited range',
    'wrong-response:range-with-limit:more-of-range',
    { range: async (request, next) => ({ ...(await next(request)), more: false }) },
  ],
  [
    'compares only the first key of a range',
    'wrong-response:txn-compare-many',
    {
      txn: (request, next) => {
        const compare = request.compare.map((item) => ({ ...item, rangeEnd: Buffer.alloc(0) }));
        return next({ ...request, compare });
      },
    },
  ],
  [
    'ignores the failure branch of nested transactions',
    'wrong-response:nested-txn',
    { txn: (request, next) => next(withoutNestedFailures(request)) },
  ],
  [
    'returns prevKv from a put that did not request it',
    'wrong-response:prevKv-of-put',
    { put: (request, next) => next({ ...request, prevKv: true }) },
  ],
];

describe('the random request test', () => {
  sampled(1).each(faultyStores)(
    'reports the defect of a store that %s',
    async (_, signature, defect) => {
      const { verdict, finding, counterexample } = (await searchFaulty(defect))('requests');
      expect(verdict).toBe('fail');
      expect(finding).toMatchObject({ signature, trigger: 'client' });
      expect(counterexample!.lines.length).toBeLessThanOrEqual(12);
    },
  );

  it('fails on a store that sends malformed responses, without aborting the run', async () => {
    const resultOf = await searchFaulty({
      txn: async (request, next) => {
        const response = await next(request);
        return { ...response, responses: response.responses.map(() => ({ response: undefined })) };
      },
    });
    expect(resultOf('requests')).toMatchObject({
      verdict: 'fail',
      reason: expect.stringContaining('an empty operation') as string,
    });
  });

  it('fails on a store that accepts requests that etcd rejects', async () => {
    const resultOf = await searchFaulty({
      put: (request, next) => next({ ...request, ignoreLease: false, ignoreValue: false }),
    });
    expect(resultOf('requests').verdict).toBe('fail');
  });

  beyondSample(it)('fails on a store that rejects requests that etcd accepts', async () => {
    const rejection = Object.assign(new Error(), {
      code: status.INVALID_ARGUMENT,
      details: 'invalid limit',
    });
    const resultOf = await searchFaulty({
      range: (request, next) => (request.limit > 1n ? Promise.reject(rejection) : next(request)),
    });
    expect(resultOf('requests')).toMatchObject({
      verdict: 'fail',
      reason: expect.stringMatching(/limit/) as string,
    });
  });

  beyondSample(it)(
    'passes on a store without leases, and counts the unsupported requests',
    async () => {
      const resultOf = await searchFaulty({ without: ['LeaseService'] }, 30);
      expect(resultOf('requests').verdict).toBe('ok');
      expect(resultOf('requests').evidence.counts!['unsupported']).toBeGreaterThan(0);
    },
  );

  beyondSample(it)(
    'tolerates concurrent compactions and lease responses without a revision',
    async () => {
      let reads = 0;
      const compacted = Object.assign(new Error(), {
        code: status.OUT_OF_RANGE,
        details: 'etcdserver: mvcc: required revision has been compacted',
      });
      const noRevision = <R extends ResponseWithHeader>(response: R): R =>
        withRevision(response, () => 0n);
      const resultOf = await searchFaulty(
        {
          range: (request, next) =>
            request.revision > 0n && ++reads % 3 === 0 ? Promise.reject(compacted) : next(request),
          leaseGrant: async (request, next) => noRevision(await next(request)),
          leaseRevoke: async (request, next) => noRevision(await next(request)),
        },
        60,
      );
      expect(resultOf('requests')).toMatchObject({ verdict: 'ok' });
    },
  );

  it('passes on a correct store, and leaves no keys behind', async () => {
    const store = await FaultyStore.start({}, {});
    const client = new EtcdClient({ endpoints: store.urls });
    try {
      await client.put({ key: 'of others', value: '1' });
      const resultOf = await runSearch(store.urls, 30);
      expect(resultOf('requests').verdict).toBe('ok');
      expect(resultOf('requests').evidence.counts!['random sequences']).toBe(30);
      expect(resultOf('requests-agreement')).toMatchObject({
        verdict: 'skipped',
        reason: expect.stringContaining('diverge permanently') as string,
      });
      const remainingKeys = await client.range({ key: '\0', end: '\0' });
      expect(remainingKeys).toMatchObject({ type: 'ok', value: { count: 1 } });
    } finally {
      client.close();
      await store.close();
    }
  });
});

it('an interrupted random request test does not mark unfinished checks as passed', async () => {
  const interruption = new AbortController();
  const directory = mkdtempSync(join(tmpdir(), 'crucible-requests-'));
  try {
    const properties = await checkRequests({
      target: { kind: 'reference', runtime: 'process' },
      amount: { count: 100 },
      seed: 'ended',
      directory,
      signal: interruption.signal,
      // Use a stub: the real progress line throttles updates, which would delay the abort.
      progress: {
        update: (text) => void (/requests: [1-9]/.test(text) && interruption.abort()),
        line: () => undefined,
      },
    });
    expect(properties.map(({ id, verdict }) => `${id} ${verdict}`)).toEqual([
      'requests-lasting unknown',
      'requests-calls unknown',
      'requests unknown',
      'requests-agreement unknown',
      'requests-alive unknown',
    ]);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
});

describeSearch('the random request test', () => {
  it.each(faultyStores)(
    'reports the same signature with other seeds, for a store that %s',
    async (_, signature, defect) => {
      const store = await FaultyStore.start(defect);
      try {
        for (const seed of ['a', 'b', 'c']) {
          const resultOf = await runSearch(store.urls, SEQUENCES_MAX, seed);
          expect(resultOf('requests').finding!.signature).toBe(signature);
        }
      } finally {
        await store.close();
      }
    },
  );

  if (findOnPath('etcd') === undefined) {
    it.todo('skipped: no etcd on PATH');
    return;
  }
  it('finds a request that crashes etcd, and shrinks it', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'crucible-requests-'));
    try {
      const properties = await checkRequests({
        target: { kind: 'etcd', runtime: 'process' },
        amount: { count: 20 },
        seed: 'ends',
        directory,
        signal,
        findingsMax: 1,
        shrinkMs: Infinity,
        progress: { update: () => undefined, line: () => undefined },
      });
      const alive = properties.find(({ id }) => id === 'requests-alive')!;
      expect(alive.verdict).toBe('fail');
      expect(alive.finding).toMatchObject({ kind: 'crash', trigger: 'client' });
      expect(alive.counterexample!.lines.length).toBeLessThanOrEqual(12);
    } finally {
      rmSync(directory, { recursive: true, force: true });
    }
  });
});

it("the random request test shows each member's data if the members diverge", async () => {
  const store = await FaultyStore.start(
    {},
    {
      range: async (request, next) => {
        const response = await next(request);
        return { ...response, kvs: response.kvs.slice(1) };
      },
    },
  );
  const members = () =>
    store.urls.map((clientUrl, i) => ({
      name: `m${i + 1}`,
      clientUrl,
      pid: undefined,
      state: 'running' as const,
    }));
  try {
    const makeCluster = () => Promise.resolve(stubCluster('', { members }));
    const place = { directory: mkdtempSync(join(SCRATCH, 'run-')), signal };
    const executor = new Executor({
      ...place,
      makeCluster,
      live: undefined,
      hasOwnKeys: false,
      fixedFlags: [],
      isKubernetes: false,
    });
    const { failure } = await executor.run(planOf([op.put('a', '1')], 2), { isKnown: () => false });
    expect(failure!.actual).toMatch(/^m1 has "a" = "1".*; m2 has no keys$/);
  } finally {
    await store.close();
  }
});
