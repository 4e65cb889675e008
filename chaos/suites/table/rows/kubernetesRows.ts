/**
 * Rows of what a Kubernetes API server asks of objects, lists and compactions. They send only its
 * requests. The keys of a row are the objects of one namespace of a resource of its own.
 */
import { toBuffer, type WatchEnd } from '../../../../src/etcd/client';
import { KVService, RangeRequest, type WatchResponse } from '../../../../src/api';
import { kvsOf, op } from '../../../../src/history';
import { COMPACTION_KEY, trustsProgress } from '../../../../src/etcd/kubernetes';
import { compactionClaim } from '../../../../src/etcd/kubernetes/compactor';
import { create, get, remove, update, withoutRead } from '../../../../src/etcd/kubernetes/requests';
import { COMPACTED } from '../../../plans/execute/checking/expectedErrors';
import { pollUntil } from '../../../time/wait';
import {
  assertEqual,
  assertThat,
  ifSupported,
  Late,
  RequestFailed,
  Untestable,
} from '../assertions';
import { expiresInTime, grantsFullTtl, leaseWithKey } from './leaseRows';
import { FAR_AHEAD, againstModel, readAll } from './againstModel';
import { compacting, type RowDefinitions } from '../rowDefinition';
import { FUTURE_ERROR, TIMEOUT_MS, type RowContext } from '../rowContext';

/** Ends an optional row with what the store lacks. */
function lacks(error: string): never {
  throw new RequestFailed({ code: 'unimplemented', error });
}

export const objectRows: RowDefinitions = {
  'create, then get': { source: 'RunTestCreate', run: againstModel('', create('a', '1')) },
  'create: an object that exists is kept': {
    source: 'RunTestCreateWithKeyExist',
    category: 'data',
    run: againstModel('a=1', create('a', '2')),
  },
  'create: the response has the revision of the object': {
    source: 'RunTestCreate',
    fields: ['mod', 'revision'],
    run: againstModel('a=1', get('a')),
  },
  'create: a binary object of 1 MiB': {
    source: 'limits: request size limit',
    needs: 'ownStore',
    run: async (ctx) => {
      const [key, value] = [`${ctx.key}a`, 'k8s\0\udcff\udc80'.padEnd(1_048_576, 'x')];
      await ctx.send(create(key, value));
      const [kv] = (await ctx.send(get(key))).kvs;
      assertThat(toBuffer(kv?.value).equals(toBuffer(value)), 'a get returns other bytes');
    },
  },
  'create: an object with a TTL expires': {
    source: 'RunTestCreateWithTTL',
    tests: ['short lease'],
    category: 'locks',
    isSlow: true,
    run: async (ctx) => {
      ctx.isSettingUp = false;
      await expiresInTime(ctx, 'a', await leaseWithKey(ctx, ctx.shortSeconds));
    },
  },
  'create: a lease has at least the requested TTL': {
    source: 'apiserver: etcd3/lease_manager.go',
    category: 'locks',
    run: grantsFullTtl,
  },
  'get: a missing object has the current revision': {
    source: 'RunTestConsistentList',
    fields: ['revision'],
    run: againstModel('a=1', get('b')),
  },
  'get: a past revision': {
    source: 'RunTestGetListNonRecursive',
    tests: ['range with revision'],
    run: againstModel('a=1 a=2', get('a', 2)),
  },
  update: {
    source: 'RunTestGuaranteedUpdate',
    run: againstModel('a=1', update('a', 2, '2')),
  },
  'update: revision 0 creates a missing object': {
    source: 'RunTestGuaranteedUpdate',
    run: againstModel('', update('a', 0, '1'), update('a', 0, '2')),
  },
  'update: a conflict returns the current object': {
    source: 'RunTestGuaranteedUpdateWithConflict',
    fields: ['responses'],
    category: 'data',
    run: againstModel('a=1 a=2', update('a', 2, '3')),
  },
  'update: a deleted object is not found': {
    source: 'RunTestGuaranteedUpdateWithSuggestionAndConflict',
    run: againstModel('a=1', remove('a', 2), update('a', 2, '2')),
  },
  'update: a TTL makes the object expire': {
    source: 'RunTestGuaranteedUpdateWithTTL',
    category: 'locks',
    isSlow: true,
    run: async (ctx) => {
      await ctx.write('a=0');
      ctx.isSettingUp = false;
      const grant = await leaseWithKey(ctx, ctx.shortSeconds);
      // An API server creates its own lease object with an update.
      await ctx.send(update(`${ctx.key}b`, 0, '1', grant.lease));
      await Promise.all(['a', 'b'].map((name) => expiresInTime(ctx, name, grant)));
    },
  },
  'update: a new lease replaces the old one': {
    source: 'apiserver: etcd3/lease_manager.go',
    category: 'locks',
    isSlow: true,
    run: async (ctx) => {
      const { lease } = await ctx.grant();
      const old = await leaseWithKey(ctx, 2 * ctx.shortSeconds);
      await ctx.write('a=3', { lease });
      // The object `b` was written last, so its expiry shows that the old lease is over.
      await ctx.write('b=1', { lease: old.lease });
      await expiresInTime(ctx, 'b', old);
      assertEqual(await ctx.contentsOf('a'), 'a=3');
    },
  },
  delete: {
    source: 'RunTestUnconditionalDelete',
    run: againstModel('a=1 b=1', remove('a', 2), get('a'), create('a', '2')),
  },
  'delete: a conflict returns the current object': {
    source: 'RunTestDeleteWithSuggestionAndConflict',
    category: 'data',
    run: againstModel('a=1 a=2', remove('a', 2)),
  },
  'delete: a deleted object is not found': {
    source: 'RunTestDeleteWithSuggestionOfDeletedObject',
    run: againstModel('a=1', remove('a', 2), remove('a', 2)),
  },
  'update and delete without a failure branch (since 1.38)': {
    source: 'apiserver: cacher/txn_delegator.go',
    tests: ['guard without a failure branch'],
    category: 'data',
    run: againstModel(
      'a=1 b=1',
      ...[update('a', 2, '2'), update('a', 2, '3'), remove('a', 2)].map(withoutRead),
      ...[remove('b', 3), update('b', 3, '2')].map(withoutRead),
    ),
  },
  'a conflict without a failure branch has the revision of its cause (since 1.38)': {
    source: 'apiserver: cacher/txn_delegator.go',
    run: async (ctx) => {
      const [key, mod] = [`${ctx.key}a`, await ctx.write('a=1')];
      for (const change of [() => ctx.write('a=2'), () => ctx.remove('a')]) {
        const changed = await change();
        for (const write of [update(key, mod, '3'), remove(key, mod)].map(withoutRead)) {
          const { revision } = await ctx.served(ctx.client.send(write, ctx.options));
          // The watch cache reads the object at that revision, or at the newest if there is none.
          assertThat(revision >= changed || revision === 0, 'it has an older revision');
        }
      }
    },
  },
};

/** The order of these names differs between bytes, most collations, and numbers. */
const NAMES = 'b=1 a9=2 a-b=3 a10=4 a.b=5 B=6';

export const listRows: RowDefinitions = {
  'in the order of bytes': { source: 'RunTestList', run: againstModel(NAMES, readAll()) },
  'one namespace, beside others with a similar name': {
    source: 'RunTestGetListRecursivePrefix',
    run: againstModel('a/x=1 a-b/x=2 a0/x=3 ab/x=4', op.range('a/', { end: 'a0' })),
  },
  'a page has the count of all objects': {
    source: 'RunTestListPaging',
    tests: ['range with limit'],
    run: againstModel('a=1 b=2 c=3 d=4', readAll({ limit: 2 }), readAll({ limit: 4 })),
  },
  'the next page is read at the revision of the first': {
    source: 'RunTestListContinuation',
    run: async (ctx) => {
      const revision = await ctx.write('a=1 b=1 c=1 d=1');
      await ctx.write('b=2 bb=2 e=2');
      await ctx.remove('c');
      for (const key of [ctx.key, `${ctx.key}a\0`])
        for (const page of [{ limit: 2 }, {}])
          await ctx.send(op.range(key, { end: ctx.all.end, revision, ...page }));
    },
  },
  'a past revision': {
    source: 'RunTestListResourceVersionMatch',
    tests: ['range with revision'],
    run: againstModel('a=1 b=2 a=9 c=3', readAll({ revision: 3 })),
  },
  'a future revision is rejected': {
    source: 'RunTestList',
    run: async (ctx) => {
      const revision = (await ctx.write('a=1')) + FAR_AHEAD;
      return ctx.rejects(FUTURE_ERROR, ctx.client.range({ ...ctx.all, revision }, ctx.options));
    },
  },
  count_only: {
    source: 'RunTestStats',
    tests: ['range with countOnly'],
    run: async (ctx) => {
      await ctx.write('a=1 b=2 a=3');
      const { kvs } = await ctx.ask(op.range(ctx.key, { end: ctx.all.end, countOnly: true }));
      if (kvs.length > 0) ctx.lacksEffect('count_only');
    },
  },
  keys_only: {
    source: 'RunTestStats',
    isOptional: true,
    run: async (ctx) => {
      await ctx.write('a=1 b=2');
      const [key, rangeEnd] = [toBuffer(ctx.key), toBuffer(ctx.all.end)];
      // No recorded release sends it, so it is a raw call, which the audit does not see.
      const request = RangeRequest.create({ key, rangeEnd, keysOnly: true });
      const response = await ifSupported(ctx.call(KVService.range, request));
      if (response?.kvs.length !== 2) lacks('it lists no keys, which Kubernetes does not need');
      if (response.kvs.some(({ value }) => value.length > 0)) ctx.lacksEffect('keys_only');
    },
  },
};

/** Compacts the first versions of two objects, and lists those. */
async function compactedList(ctx: RowContext): ReturnType<RowContext['client']['range']> {
  const revision = await ctx.write('a=1 b=1');
  await ctx.send({ f: 'compact', value: { revision: await ctx.write('a=2 a=3') } });
  return ctx.client.range({ ...ctx.all, revision }, ctx.options);
}

async function roundSoFar(ctx: RowContext): Promise<number> {
  return (await ctx.read({ key: COMPACTION_KEY }))[0]?.version ?? 0;
}

/** The key lies outside those of the row, so the audit cannot check its events. */
async function watchesRounds(ctx: RowContext): Promise<void> {
  const round = await ctx.setUp(roundSoFar(ctx));
  const revision = await ctx.write('a=1');
  // A store that keeps only the number of the round would return 1, or the next round.
  const claimed = revision + round + 2;
  const responses: WatchResponse[] = [];
  let end: WatchEnd | undefined;
  const stream = ctx.client.watch(
    { onResponse: (response) => responses.push(response), onEnd: (one) => (end = one) },
    ctx.options,
  );
  const next = async (what: string, isIt: (response: WatchResponse) => boolean) => {
    await pollUntil(() => end !== undefined || responses.some(isIt), { limitMs: TIMEOUT_MS });
    if (responses.some(isIt)) return responses.find(isIt)!;
    throw end ? new RequestFailed(end) : new Late(`timed out waiting for ${what}`);
  };
  try {
    stream.create({ key: COMPACTION_KEY, revision });
    await next('the watch to be created', ({ created }) => created);
    const { succeeded } = await ctx.setUp(ctx.send(compactionClaim(round, claimed)));
    if (!succeeded) throw new Untestable('the store lets no API server win the round');
    const { events } = await next('the event', (one) => one.events.length > 0);
    const isClaimed = String(events.at(-1)!.kv?.value) === String(claimed);
    assertThat(isClaimed, 'the event has another value than the revision that was claimed');
  } finally {
    stream.close();
  }
}

export const compactionRows: RowDefinitions = {
  'one API server wins each round on compact_rev_key': {
    source: 'RunTestCompactRevision',
    needs: 'ownStore',
    mayDestroy: 'recent revisions',
    run: async (ctx) => {
      const first = await roundSoFar(ctx);
      for (const round of [first, first + 1]) {
        const winner = (await ctx.send(compactionClaim(round, 0))).succeeded;
        const { succeeded: loser, results } = await ctx.send(compactionClaim(round, 0));
        const version = kvsOf(results[0])[0]?.version;
        assertEqual({ winner, loser, version }, { winner: true, loser: false, version: round + 1 });
      }
    },
  },
  'a watch of compact_rev_key has the compacted revision': {
    source: 'apiserver: etcd3/compact.go',
    needs: 'ownStore',
    mayDestroy: 'recent revisions',
    run: watchesRounds,
  },
  'a compacted list is rejected or still right, and current objects stay': {
    ...compacting,
    source: 'RunTestListInconsistentContinuation',
    tests: ['compact'],
    run: async (ctx) => {
      const outcome = await compactedList(ctx);
      if (outcome.type === 'ok') assertEqual(ctx.formatKvs(outcome.value.kvs), 'a=1 b=1');
      else await ctx.rejects(COMPACTED, Promise.resolve(outcome));
      assertEqual(await ctx.contentsOf('a', 'b'), 'a=3 b=1');
    },
  },
  'a compaction removes the old revisions (optional)': {
    ...compacting,
    source: 'RunTestListInconsistentContinuation',
    isOptional: true,
    run: async (ctx) => {
      const outcome = await compactedList(ctx);
      const error = 'the request has no effect, so the store grows unless it compacts by itself';
      if (outcome.type === 'ok') lacks(error);
      await ifSupported(ctx.served(Promise.resolve(outcome)));
    },
  },
  'the status has a version whose watch progress Kubernetes trusts': {
    source: 'apiserver: feature/feature_support_checker.go',
    isOptional: true,
    run: async (ctx) => {
      const { version } = (await ctx.served(ctx.client.status(ctx.options))).value;
      if (!trustsProgress(version))
        lacks(`with version "${version}", consistent lists bypass the watch cache`);
    },
  },
};
