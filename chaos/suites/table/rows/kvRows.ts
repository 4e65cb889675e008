/** Rows of the KV API: puts, ranges with every option, deletes and compactions. */
import { FROM_KEY } from '../../../../src/etcd/client';
import { op, type EtcdRequest, type RangeInput } from '../../../../src/history';
import { FIELD } from '../../../cluster/targets/flaws';
import { pollUntil } from '../../../time/wait';
import { assertEqual, assertThat, ifSupported, Untestable } from '../assertions';
import { againstModel, readAll, withEachOption } from './againstModel';
import {
  allWith,
  compacting,
  keyFields,
  type RowDefinition,
  type RowDefinitions,
} from '../rowDefinition';
import { LONG_SECONDS, TIMEOUT_MS, type RowContext } from '../rowContext';

/** Each sort target puts these keys into another order. */
const MIXED = 'b=2 a=3 c=1 a=3 d=0';
const FUTURE = 99;
const REVISIONS = `${FIELD}revision`;

const keepValue = op.put('', '', { ignoreValue: true });
const compact = (revision: number) => ({ f: 'compact', value: { revision } }) as const;

function sortedBy(sortTarget: NonNullable<RangeInput['sortTarget']>, setup = MIXED): RowDefinition {
  const orders = ['ascend', 'descend'] as const;
  return {
    source: 'RangeRequest.sort_target',
    tests: [`range sorted by ${sortTarget}`],
    run: againstModel(setup, ...orders.map((sortOrder) => readAll({ sortTarget, sortOrder }))),
  };
}

/** Returns the revision in the header of a response; undefined if the store lacks the call. */
async function revisionOf(ctx: RowContext, request: EtcdRequest): Promise<number | undefined> {
  return (await ifSupported(ctx.served(ctx.client.send(request, ctx.options))))?.revision;
}

const revisionRows: RowDefinitions = {
  'versions, create and mod revisions': {
    source: 'KeyValue.version',
    fields: ['version', 'create', 'mod'],
    run: againstModel('a=x a=y a=y', op.range('a')),
  },
  'a deletion resets the version and the create revision': {
    source: 'KeyValue.version',
    fields: ['version', 'create'],
    run: async (ctx) => {
      await ctx.write('=x =y');
      await ctx.remove('');
      await ctx.write('=z');
    },
  },
  'each response has the current revision': {
    source: 'ResponseHeader.revision',
    fields: ['revision'],
    tests: [REVISIONS],
    run: async (ctx) => {
      ctx.use(REVISIONS);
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
    tests: [REVISIONS],
    needs: 'ownStore',
    mayDestroy: 'recent revisions',
    run: async (ctx) => {
      ctx.use(REVISIONS);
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
};

const putRows: RowDefinitions = {
  'put: the previous value': {
    source: 'PutRequest.prev_kv',
    fields: keyFields,
    tests: ['put with prevKv'],
    run: async (ctx) => {
      const put = (value: string) => op.put('', value, { prevKv: true });
      await againstModel('', put('x'), put('y'))(ctx);
      for (const lease of [await ctx.anyLease(), undefined]) {
        await ctx.write('a=1', lease);
        await ctx.ask({ ...put('2'), key: `${ctx.key}a` });
      }
    },
  },
  'put: ignore_value keeps the value': {
    source: 'PutRequest.ignore_value',
    tests: ['put with ignoreValue'],
    run: againstModel('', op.put('', 'x'), keepValue),
  },
  'put: ignore_value of a missing key is rejected': {
    source: 'PutRequest.ignore_value',
    run: againstModel('', keepValue),
  },
  'put: a binary value': {
    source: 'PutRequest.value',
    run: againstModel('', op.put('', '\0\udcff\udc80\n')),
  },
  'put: an empty value': {
    source: 'PutRequest.value',
    tests: ['put of an empty value'],
    run: againstModel('', op.put('', '')),
  },
  'put: a value of 1 MiB': {
    source: 'limits: request size limit',
    needs: 'ownStore',
    run: async (ctx) => {
      const value = ''.padEnd(1_048_576, 'abcdefg');
      await ctx.send(op.put(ctx.key, value));
      await ctx.ask(op.range(ctx.key));
    },
  },
  'put: an empty key is rejected': {
    source: 'KeyValue.key',
    needs: 'ownStore',
    run: (ctx) => ctx.rejects('key is not provided', ctx.client.send(op.put('', 'x'), ctx.options)),
  },
};

const rangeOptionRows: RowDefinitions = {
  'range: from the key, up to but not including the end': {
    source: 'RangeRequest.range_end',
    run: againstModel('a=1 b=2 bb=3 c=4', op.range('b', { end: 'c' }), op.range('b')),
  },
  'range: everything from a key on': {
    source: 'RangeRequest.range_end',
    needs: 'ownStore',
    tests: ['range to the end'],
    // The model does not know the keys of other rows, which this range may reach.
    run: async (ctx) => {
      await ctx.write(MIXED);
      const kvs = await ctx.read({ key: `${ctx.key}c`, end: FROM_KEY, limit: 2 });
      assertEqual(ctx.formatKvs(kvs), 'c=1 d=0');
    },
  },
  'range: limit, more and count': {
    source: 'RangeRequest.limit',
    tests: ['range with limit'],
    run: againstModel(MIXED, ...[2, 4, 5].map((limit) => readAll({ limit }))),
  },
  'range: count_only': {
    source: 'RangeRequest.count_only',
    tests: ['range with countOnly'],
    run: againstModel(MIXED, readAll({ countOnly: true }), op.range('a', { countOnly: true })),
  },
  'range: keys_only': {
    source: 'RangeRequest.keys_only',
    tests: ['range with keysOnly'],
    run: againstModel(MIXED, readAll({ keysOnly: true })),
  },
  'range: sorted by key': {
    source: 'RangeRequest.sort_order',
    tests: ['sorted range', 'range sorted by key'],
    run: sortedBy('key').run,
  },
  'range: sorted by value': sortedBy('value'),
  'range: sorted by create': sortedBy('create'),
  'range: sorted by mod': sortedBy('mod'),
  'range: sorted by version': sortedBy('version', 'c=1 c=1 c=1 b=3 a=2 a=2'),
  'range: sorted before the limit applies': {
    source: 'RangeRequest.sort_order',
    run: againstModel(MIXED, readAll({ sortTarget: 'value', sortOrder: 'ascend', limit: 2 })),
  },
  'range: min and max mod revision': {
    source: 'RangeRequest.min_mod_revision',
    tests: ['range with minModRevision', 'range with maxModRevision'],
    run: againstModel('b=0 a=1 b=2 c=3', readAll({ minModRevision: 4, maxModRevision: 4 })),
  },
  'range: min and max create revision': {
    source: 'RangeRequest.min_create_revision',
    tests: ['range with minCreateRevision', 'range with maxCreateRevision'],
    run: againstModel('a=1 b=2 b=3 c=3', readAll({ minCreateRevision: 3, maxCreateRevision: 3 })),
  },
  'range: a past revision': {
    source: 'RangeRequest.revision',
    tests: ['range with revision'],
    run: againstModel('a=1 b=2 a=9 c=3', readAll({ revision: 3 }), op.range('a', { revision: 3 })),
  },
  'range: a past revision has the keys that were deleted since': {
    source: 'RangeRequest.revision',
    tests: ['range with revision'],
    run: async (ctx) => {
      const revision = await ctx.write('a=1 b=1');
      await ctx.remove('a');
      await ctx.write('b=2');
      await ctx.ask(op.range(ctx.key, { end: ctx.all.end, revision }));
    },
  },
  'range: a future revision is rejected': {
    source: 'ErrFutureRev',
    run: againstModel('a=1', op.range('', { revision: FUTURE })),
  },
  'range: serializable': {
    source: 'RangeRequest.serializable',
    tests: ['range with serializable'],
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
    tests: ['rangeStream'],
    run: withEachOption((range) => ({ ...range, f: 'rangeStream' })),
  },
};

export const kvRows: RowDefinitions = {
  'put and get': {
    source: 'KV.Put',
    tests: ['put'],
    run: againstModel('', op.put('', 'w'), op.put('', 'x')),
  },
  'one revision for each change': {
    source: 'guarantees: revision',
    tests: [REVISIONS],
    run: async (ctx) => {
      const revisions = [await ctx.write('=x'), await ctx.write('=y')] as const;
      assertThat(revisions[1] > revisions[0], 'a write has no higher revision than the one before');
    },
  },
  ...revisionRows,
  ...putRows,
  'range: a prefix, in key order': {
    source: 'RangeRequest.range_end',
    tests: ['range of many'],
    run: againstModel(MIXED, readAll()),
  },
  ...rangeOptionRows,
  'delete: one key, with the deleted count': {
    source: 'DeleteRangeResponse.deleted',
    fields: ['deleted'],
    tests: ['delete'],
    run: againstModel('a=1 ab=2', op.delete('a')),
  },
  'delete: a range, with the deleted count': {
    source: 'DeleteRangeRequest.range_end',
    fields: ['deleted'],
    tests: ['delete of many'],
    run: againstModel(MIXED, op.delete('b', { end: 'd' })),
  },
  'delete: a range, with the previous values': {
    source: 'DeleteRangeRequest.prev_kv',
    fields: keyFields,
    tests: ['delete with prevKv'],
    run: async (ctx) => {
      await againstModel(MIXED, op.delete('b', { end: 'd', prevKv: true }))(ctx);
      await ctx.write('a=4', await ctx.anyLease());
      await ctx.ask(op.delete(ctx.key, { end: ctx.all.end, prevKv: true }));
    },
  },
  'delete: a missing key changes nothing': {
    source: 'DeleteRangeResponse.deleted',
    fields: ['deleted'],
    run: againstModel('a=1 ab=2', op.delete('a'), op.delete('a'), op.delete('')),
  },
  ...allWith(compacting, {
    'compact: drops old revisions, keeps current values': {
      source: 'KV.Compact',
      tests: ['compact'],
      run: againstModel(
        'a=1 a=2 b=1 a=3',
        compact(4),
        readAll({ revision: 4 }),
        readAll({ revision: 3 }),
      ),
    },
    'compact: the response has the current revision': {
      source: 'ResponseHeader.revision',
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
      run: againstModel('a=1 a=2', compact(3), compact(2)),
    },
    'compact: a future revision is rejected': {
      source: 'ErrFutureRev',
      mayDestroy: 'the past',
      run: againstModel('a=1', compact(FUTURE)),
    },
  }),
};
