/**
 * Rows of what a Kubernetes API server asks of objects, lists and compactions. They send only its
 * requests. The keys of a row are the objects of one namespace of a resource of its own.
 */
import { toBuffer } from '../../../../src/etcd/client';
import { kvsOf, op, type RequestOf } from '../../../../src/history';
import { COMPACTION_KEY, trustsProgress } from '../../../../src/etcd/kubernetes';
import { compactionClaim } from '../../../../src/etcd/kubernetes/compactor';
import { create, get, remove, update } from '../../../../src/etcd/kubernetes/requests';
import { COMPACTED } from '../../../plans/execute/expectedErrors';
import { assertEqual, assertThat, ifSupported, RequestFailed } from '../assertions';
import { expiresInTime, grantsFullTtl, leaseWithKey } from './leaseRows';
import { FAR_AHEAD, againstModel, readAll } from './againstModel';
import { compacting, type RowDefinition, type RowDefinitions } from '../rowDefinition';
import { FUTURE_ERROR, type RowContext } from '../rowContext';

export const EXPIRY = 'create: an object with a TTL expires';

/** Writes the objects in `setup` without a lease, and then the object `a` with a short one. */
function expiring(setup: string): RowDefinition['run'] {
  return async (ctx) => {
    if (setup !== '') await ctx.write(setup);
    ctx.isSettingUp = false;
    await expiresInTime(ctx, 'a', await leaseWithKey(ctx, ctx.shortSeconds));
  };
}

/** Deletes an object, and expects a write with its old revision to fail and to find nothing. */
function afterDeletion(
  write: (key: string, mod: number) => RequestOf<'txn'>,
): RowDefinition['run'] {
  return async (ctx) => {
    const [key, mod] = [`${ctx.key}a`, await ctx.write('a=1')];
    assertThat((await ctx.send(remove(key, mod))).succeeded, 'the first deletion fails');
    const { succeeded, results } = await ctx.send(write(key, mod));
    assertEqual({ succeeded, objects: kvsOf(results[0]).length }, { succeeded: false, objects: 0 });
    assertEqual(await ctx.contentsOf('a'), '', 'the objects afterwards');
  };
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
    run: async (ctx) => {
      const revision = await ctx.write('a=1');
      assertThat((await ctx.get('a'))?.mod === revision, 'a get returns another mod revision');
    },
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
  [EXPIRY]: {
    source: 'RunTestCreateWithTTL',
    category: 'locks',
    isSlow: true,
    run: expiring(''),
  },
  'create: a lease has at least the requested TTL': {
    source: 'apiserver: etcd3/lease_manager.go',
    category: 'locks',
    run: grantsFullTtl,
  },
  'get: a missing object has the current revision': {
    source: 'RunTestConsistentList',
    run: async (ctx) => {
      const read = () => ctx.served(ctx.client.send(get(`${ctx.key}b`), ctx.options));
      const before = (await read()).revision;
      const written = await ctx.write('a=1');
      const { revision } = await read();
      const isCurrent = revision > before && revision >= written;
      assertThat(isCurrent, 'the revision is older than an acknowledged write');
    },
  },
  'get: a past revision': {
    source: 'RunTestGetListNonRecursive',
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
    category: 'data',
    run: againstModel('a=1 a=2', update('a', 2, '3')),
  },
  'update: a deleted object is not found': {
    source: 'RunTestGuaranteedUpdateWithSuggestionAndConflict',
    run: afterDeletion((key, mod) => update(key, mod, '2')),
  },
  'update: a TTL makes the object expire': {
    source: 'RunTestGuaranteedUpdateWithTTL',
    category: 'locks',
    isSlow: true,
    run: expiring('a=0'),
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
    run: afterDeletion(remove),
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
    run: againstModel('a=1 b=2 c=3 d=4', readAll({ limit: 2 }), readAll({ limit: 4 })),
  },
  'the next page is read at the revision of the first': {
    source: 'RunTestListContinuation',
    run: async (ctx) => {
      const revision = await ctx.write('a=1 b=1 c=1 d=1');
      await ctx.write('b=2 bb=2 e=2');
      await ctx.remove('c');
      const page = op.range(`${ctx.key}a\0`, { end: ctx.all.end, limit: 2, revision });
      const { kvs, more, count } = await ctx.send(page);
      assertEqual(
        { page: ctx.formatKvs(kvs), more, count },
        { page: 'b=1 c=1', more: true, count: 3 },
      );
    },
  },
  'a past revision': {
    source: 'RunTestListResourceVersionMatch',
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
    run: async (ctx) => {
      await ctx.write('a=1 b=2 a=3');
      assertEqual(
        (await ctx.send(op.range(ctx.key, { end: ctx.all.end, countOnly: true }))).count,
        2,
      );
    },
  },
  keys_only: {
    source: 'RunTestStats',
    run: async (ctx) => {
      await ctx.write('a=1 b=2');
      // Kubernetes ignores the values, so a store may send them.
      const kvs = await ctx.read({ ...ctx.all, keysOnly: true });
      assertEqual(
        kvs.map(({ key }) => key.slice(ctx.key.length)),
        ['a', 'b'],
      );
    },
  },
};

/** Compacts the first versions of two objects, and lists those. */
async function compactedList(ctx: RowContext): ReturnType<RowContext['client']['range']> {
  const revision = await ctx.write('a=1 b=1');
  await ctx.send({ f: 'compact', value: { revision: await ctx.write('a=2 a=3') } });
  return ctx.client.range({ ...ctx.all, revision }, ctx.options);
}

export const compactionRows: RowDefinitions = {
  'one API server wins each round on compact_rev_key': {
    source: 'RunTestCompactRevision',
    needs: 'ownStore',
    mayDestroy: 'recent revisions',
    run: async (ctx) => {
      const current = async (): Promise<number> =>
        (await ctx.read({ key: COMPACTION_KEY }))[0]?.version ?? 0;
      const version = await current();
      const winner = await ctx.send(compactionClaim(version, 0));
      const { succeeded, results } = await ctx.send(compactionClaim(version, 0));
      const seen = {
        winner: winner.succeeded,
        loser: succeeded,
        version: kvsOf(results[0])[0]?.version,
      };
      assertEqual(seen, { winner: true, loser: false, version: version + 1 });
    },
  },
  'a compacted list is rejected or still right, and current objects stay': {
    ...compacting,
    source: 'RunTestListInconsistentContinuation',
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
      if (outcome.type === 'ok') throw new RequestFailed({ code: 'unimplemented', error });
      await ifSupported(ctx.served(Promise.resolve(outcome)));
    },
  },
  'the status has a version whose watch progress Kubernetes trusts': {
    source: 'apiserver: feature/feature_support_checker.go',
    isOptional: true,
    run: async (ctx) => {
      const { version } = (await ctx.served(ctx.client.status(ctx.options))).value;
      if (trustsProgress(version)) return;
      const error = `with version "${version}", consistent lists bypass the watch cache`;
      throw new RequestFailed({ code: 'unimplemented', error });
    },
  },
};
