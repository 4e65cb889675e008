/** Rows of the KV API: puts, ranges with every option, deletes and compactions. */
import { FROM_KEY, toBuffer } from '../../../../src/etcd/client';
import { op, type EtcdRequest, type RangeInput } from '../../../../src/history';
import { pollUntil } from '../../../time/wait';
import { assertAlike, assertEqual, assertThat, ifSupported, Untestable } from '../assertions';
import { againstModel, readAll } from './againstModel';
import { allWith, compacting, type RowDefinition, type RowDefinitions } from '../rowDefinition';
import { LONG_SECONDS, TIMEOUT_MS, type RowContext } from '../rowContext';
import { sameRanges } from './sameRanges';

/** Each sort target puts these keys into another order. */
const MIXED = 'b=2 a=3 c=1 a=3 d=0';
const FUTURE = 99;
const REVISIONS = 'one revision for each change';
export const VERSIONS = 'versions, create and mod revisions';
const PREFIX = 'range: a prefix, in key order';
const LIMIT = 'range: limit, more and count';
const PAST = 'range: a past revision';
const DELETE = 'delete: one key, with the deleted count';
export const COMPACT = 'compact: drops old revisions, keeps current values';

const keepValue = op.put('', '', { ignoreValue: true });
const compact = (revision: number) => ({ f: 'compact', value: { revision } }) as const;

function sortedBy(sortTarget: NonNullable<RangeInput['sortTarget']>, setup = MIXED): RowDefinition {
  const orders = ['ascend', 'descend'] as const;
  return {
    source: 'RangeRequest.sort_target',
    basis: 'range: sorted by key',
    run: againstModel(setup, ...orders.map((sortOrder) => readAll({ sortTarget, sortOrder }))),
  };
}

/** Returns the revision in the header of a response; undefined if the store lacks the call. */
async function revisionOf(ctx: RowContext, request: EtcdRequest): Promise<number | undefined> {
  return (await ifSupported(ctx.served(ctx.client.send(request, ctx.options))))?.revision;
}

const revisionRows = allWith(
  { basis: REVISIONS },
  {
    [VERSIONS]: {
      source: 'KeyValue.version',
      run: async (ctx) => {
        const revisions = [await ctx.write('=x'), await ctx.write('=y'), await ctx.write('=y')];
        const kv = await ctx.get();
        // Other rows move the revision, so the text counts the writes of this one.
        const writeAt = (revision = 0): number => revisions.indexOf(revision) + 1;
        assertEqual(
          {
            createdByWrite: writeAt(kv?.create),
            changedByWrite: writeAt(kv?.mod),
            version: kv?.version,
          },
          { createdByWrite: 1, changedByWrite: 3, version: 3 },
        );
      },
    },
    'a deletion resets the version and the create revision': {
      source: 'KeyValue.version',
      basis: VERSIONS,
      run: async (ctx) => {
        await ctx.write('=x =y');
        await ctx.remove('');
        const revision = await ctx.write('=z');
        const kv = await ctx.get();
        assertEqual(kv?.version, 1, 'the version');
        assertThat(kv?.create === revision, 'the create revision is not that of the new key');
      },
    },
    'each response has the current revision': {
      source: 'ResponseHeader.revision',
      run: async (ctx) => {
        const read = op.range(ctx.key, { revision: await ctx.write('=x') });
        const others = [{ ...read, f: 'rangeStream' }, op.txn({ success: [read] })] as const;
        const requests = [read, ...others, op.delete(`${ctx.key}b`)];
        for (const request of [...requests, ...requests]) {
          const before = await ctx.write('a=1');
          const revision = (await revisionOf(ctx, request)) ?? before;
          assertThat(
            revision >= before,
            `a ${request.f} has an older revision than a write before it`,
          );
        }
        const last = (await revisionOf(ctx, read)) ?? 0;
        assertThat(last < (await ctx.write('a=2')), 'a range has the revision of a later write');
      },
    },
    'a request that changes nothing keeps the revision': {
      source: 'guarantees: revision',
      basis: 'each response has the current revision',
      needs: 'ownStore',
      mayDestroy: 'recent revisions',
      run: async (ctx) => {
        const read = op.range(ctx.key);
        const grant = { f: 'leaseGrant', value: { ttlSeconds: LONG_SECONDS } } as const;
        for (const request of [op.delete(ctx.key), op.txn({ success: [read] }), grant]) {
          const moves = async (): Promise<boolean> => {
            const before = await revisionOf(ctx, read);
            await revisionOf(ctx, request);
            return (await revisionOf(ctx, read)) !== before;
          };
          // The lease of another row may expire at any time.
          assertThat(
            !(await moves()) || !(await moves()),
            `a ${request.f} that changes no key raises it`,
          );
        }
      },
    },
  },
);

const putRows = allWith(
  { basis: 'put and get' },
  {
    'put: the previous value': {
      source: 'PutRequest.prev_kv',
      run: async (ctx) => {
        const put = (value: string) => op.put('', value, { prevKv: true });
        await againstModel('', put('x'), put('y'))(ctx);
        for (const lease of [await ctx.anyLease(), undefined]) {
          await ctx.write('a=1', lease);
          const before = await ctx.get('a');
          const { prevKv } = await ctx.send({ ...put('2'), key: `${ctx.key}a` });
          assertAlike(prevKv, before, 'it differs from an earlier read');
        }
      },
    },
    'put: ignore_value keeps the value': {
      source: 'PutRequest.ignore_value',
      run: async (ctx) => {
        await againstModel('', op.put('', 'x'), keepValue)(ctx);
        const before = await ctx.get();
        await ctx.send({ ...keepValue, key: ctx.key });
        assertThat((await ctx.get())?.mod !== before?.mod, 'the key is not updated');
      },
    },
    'put: ignore_value of a missing key is rejected': {
      source: 'PutRequest.ignore_value',
      basis: 'put: ignore_value keeps the value',
      run: againstModel('', keepValue),
    },
    'put: a binary value': {
      source: 'PutRequest.value',
      run: async (ctx) => {
        const value = '\0\udcff\udc80\n';
        await ctx.send(op.put(ctx.key, value));
        assertEqual([...toBuffer((await ctx.get())?.value)], [...toBuffer(value)]);
      },
    },
    'put: an empty value': { source: 'PutRequest.value', run: againstModel('', op.put('', '')) },
    'put: a value of 1 MiB': {
      source: 'limits: request size limit',
      needs: 'ownStore',
      run: async (ctx) => {
        const value = ''.padEnd(1_048_576, 'abcdefg');
        await ctx.send(op.put(ctx.key, value));
        assertThat((await ctx.get())?.value === value, 'a get returns other bytes');
      },
    },
    'put: an empty key is rejected': {
      source: 'KeyValue.key',
      needs: 'ownStore',
      run: (ctx) =>
        ctx.rejects('key is not provided', ctx.client.send(op.put('', 'x'), ctx.options)),
    },
  },
);

const rangeOptionRows = allWith(
  { basis: PREFIX },
  {
    'range: from the key, up to but not including the end': {
      source: 'RangeRequest.range_end',
      run: againstModel('a=1 b=2 bb=3 c=4', op.range('b', { end: 'c' }), op.range('b')),
    },
    'range: everything from a key on': {
      source: 'RangeRequest.range_end',
      basis: LIMIT,
      needs: 'ownStore',
      run: againstModel(MIXED, op.range('c', { end: FROM_KEY, limit: 2 })),
    },
    [LIMIT]: {
      source: 'RangeRequest.limit',
      run: againstModel(MIXED, ...[2, 4, 5].map((limit) => readAll({ limit }))),
    },
    'range: count_only': {
      source: 'RangeRequest.count_only',
      run: againstModel(MIXED, readAll({ countOnly: true }), op.range('a', { countOnly: true })),
    },
    'range: keys_only': {
      source: 'RangeRequest.keys_only',
      run: againstModel(MIXED, readAll({ keysOnly: true })),
    },
    'range: sorted by key': { source: 'RangeRequest.sort_order', run: sortedBy('key').run },
    'range: sorted by value': sortedBy('value'),
    'range: sorted by create': sortedBy('create'),
    'range: sorted by mod': sortedBy('mod'),
    'range: sorted by version': sortedBy('version', 'c=1 c=1 c=1 b=3 a=2 a=2'),
    'range: sorted before the limit applies': {
      source: 'RangeRequest.sort_order',
      basis: 'range: sorted by value',
      run: againstModel(MIXED, readAll({ sortTarget: 'value', sortOrder: 'ascend', limit: 2 })),
    },
    'range: min and max mod revision': {
      source: 'RangeRequest.min_mod_revision',
      run: againstModel('b=0 a=1 b=2 c=3', readAll({ minModRevision: 4, maxModRevision: 4 })),
    },
    'range: min and max create revision': {
      source: 'RangeRequest.min_create_revision',
      run: againstModel('a=1 b=2 b=3 c=3', readAll({ minCreateRevision: 3, maxCreateRevision: 3 })),
    },
    [PAST]: {
      source: 'RangeRequest.revision',
      run: againstModel(
        'a=1 b=2 a=9 c=3',
        readAll({ revision: 3 }),
        op.range('a', { revision: 3 }),
      ),
    },
    'range: a past revision has the keys that were deleted since': {
      source: 'RangeRequest.revision',
      basis: PAST,
      run: async (ctx) => {
        const revision = await ctx.write('a=1 b=1');
        const before = await ctx.read(ctx.all);
        await ctx.remove('a');
        await ctx.write('b=2');
        assertAlike(
          await ctx.read({ ...ctx.all, revision }),
          before,
          'a key differs from that of its time',
        );
      },
    },
    'range: a future revision is rejected': {
      source: 'ErrFutureRev',
      basis: PAST,
      run: againstModel('a=1', op.range('', { revision: FUTURE })),
    },
    'range: serializable': {
      source: 'RangeRequest.serializable',
      run: async (ctx) => {
        const read = () =>
          ctx.served(ctx.client.range({ ...ctx.all, serializable: true }, ctx.options));
        for (const pairs of ['a=1 b=1', 'a=2 b=2']) {
          const written = await ctx.write(pairs);
          let last = await read();
          const isCurrent = (): boolean =>
            last.revision >= written || ctx.formatKvs(last.value.kvs) === pairs;
          const poll = async (): Promise<boolean> => ((last = await read()), isCurrent());
          if (!isCurrent()) await pollUntil(poll, { limitMs: TIMEOUT_MS });
          if (!isCurrent()) throw new Untestable('the response stayed stale, which the API allows');
          assertEqual(ctx.formatKvs(last.value.kvs), pairs);
        }
      },
    },
    'RangeStream (since etcd 3.7)': {
      source: 'KV.RangeStream',
      run: sameRanges((ctx, request) => ctx.send({ ...request, f: 'rangeStream' })),
    },
  },
);

export const kvRows: RowDefinitions = {
  'put and get': { source: 'KV.Put', run: againstModel('', op.put('', 'w'), op.put('', 'x')) },
  [REVISIONS]: {
    source: 'guarantees: revision',
    run: async (ctx) => {
      const revisions = [await ctx.write('=x'), await ctx.write('=y')] as const;
      assertThat(revisions[1] > revisions[0], 'a write has no higher revision than the one before');
    },
  },
  ...revisionRows,
  ...putRows,
  [PREFIX]: { source: 'RangeRequest.range_end', run: againstModel(MIXED, readAll()) },
  ...rangeOptionRows,
  [DELETE]: {
    source: 'DeleteRangeResponse.deleted',
    run: againstModel('a=1 ab=2', op.delete('a')),
  },
  'delete: a range, with the deleted count': {
    source: 'DeleteRangeRequest.range_end',
    basis: DELETE,
    run: againstModel(MIXED, op.delete('b', { end: 'd' })),
  },
  'delete: a range, with the previous values': {
    source: 'DeleteRangeRequest.prev_kv',
    basis: 'delete: a range, with the deleted count',
    run: async (ctx) => {
      await againstModel(MIXED, op.delete('b', { end: 'd', prevKv: true }))(ctx);
      await ctx.write('a=4', await ctx.anyLease());
      const before = [await ctx.get('a'), await ctx.get('d')];
      const { prevKvs } = await ctx.send(op.delete(ctx.key, { end: ctx.all.end, prevKv: true }));
      assertAlike(prevKvs, before, 'they differ from an earlier read');
    },
  },
  'delete: a missing key changes nothing': {
    source: 'DeleteRangeResponse.deleted',
    basis: DELETE,
    run: againstModel('a=1 ab=2', op.delete('a'), op.delete('a'), op.delete('')),
  },
  ...allWith(compacting, {
    [COMPACT]: {
      source: 'KV.Compact',
      basis: PAST,
      run: againstModel(
        'a=1 a=2 b=1 a=3',
        compact(4),
        readAll({ revision: 4 }),
        readAll({ revision: 3 }),
      ),
    },
    'compact: the response has the current revision': {
      source: 'ResponseHeader.revision',
      basis: COMPACT,
      run: async (ctx) => {
        for (const name of ['a', 'b']) {
          const [old, current] = [await ctx.write(`${name}=1`), await ctx.write(`${name}=2`)];
          const { revision } = await ctx.served(ctx.client.send(compact(old), ctx.options));
          assertThat(revision >= current, 'it has an older revision than a write before it');
        }
      },
    },
    'compact: a compacted revision is rejected': {
      source: 'ErrCompacted',
      basis: COMPACT,
      run: againstModel('a=1 a=2', compact(3), compact(2)),
    },
    'compact: a future revision is rejected': {
      source: 'ErrFutureRev',
      basis: COMPACT,
      mayDestroy: 'the past',
      run: againstModel('a=1', compact(FUTURE)),
    },
  }),
};
