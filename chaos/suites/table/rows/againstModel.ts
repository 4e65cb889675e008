/** Builds rows from requests for an empty store. The model computes the expected responses. */
import { NaiveModel, OracleRejection } from '../../../../models/oracle/naiveModel';
import { FROM_KEY } from '../../../../src/etcd/client';
import {
  mapFields,
  op,
  type EtcdOutput,
  type OutputOf,
  type RangeInput,
  type RequestOf,
  type TxnOperation,
} from '../../../../src/history';
import { assertEqual } from '../assertions';
import type { RowDefinition } from '../rowDefinition';
import type { RowContext } from '../rowContext';

type Request = TxnOperation | RequestOf<'compact'>;

/** The range end that stands for the end of the row's keys. */
const END = '~';
/** Other clients cannot reach a revision this far ahead during a row. */
export const FAR_AHEAD = 1_000_000;

export const readAll = (options?: RangeInput): Request => op.range('', { end: END, ...options });

/**
 * `setup` lists writes such as `a=1 b=2`, which are made in any way that the store supports. The
 * first has revision 2. A revision after the last of them is one in the future. If a request
 * may write, all keys are read back at the end.
 */
export function againstModel(setup: string, ...requests: readonly Request[]): RowDefinition['run'] {
  return async (ctx) => {
    const names = new Set<string>();
    const key = (name: string): string => (names.add(name), ctx.key + name);
    const model = new NaiveModel();
    const revisions = [0, 1];
    const steps: Request[] = [];
    for (const [pair, name, value] of setup.matchAll(/(\S+)=(\w)/g)) {
      model.apply(op.put(key(name!), value!));
      revisions.push(await ctx.write(pair));
      steps.push(op.put(name!, value!));
    }
    const end = (name: string): string =>
      ({ [FROM_KEY]: name, [END]: ctx.all.end })[name] ?? ctx.key + name;
    const revision = (at: number): number => revisions[at] ?? revisions.at(-1)! + FAR_AHEAD;
    for (const planned of requests) {
      const request = mapFields(planned, { key, end });
      const expected = model.apply(request);
      // In a plan, an empty key is invalid.
      steps.push(mapFields(planned, { key: (name) => name || '0' }));
      ctx.plan = steps;
      const pending = ctx.client.send(mapFields(request, { revision }), ctx.options);
      const view = (output: OutputOf | EtcdOutput): string => viewOf(ctx, request, output);
      if (expected instanceof OracleRejection)
        await ctx.rejects(expected.message.replace('etcdserver: ', ''), pending);
      else assertEqual(view((await ctx.served(pending)).value), view(expected));
    }
    if (requests.every(({ f }) => f === 'range')) return;
    const contents = await ctx.contentsOf(...[...names].sort());
    assertEqual(contents, ctx.formatKvs(model.current), 'the keys afterwards');
  };
}

/** Prints only the fields that a request asks for, so that one defect fails few rows. */
function viewOf(
  ctx: RowContext,
  { f, value }: Request,
  output: OutputOf | EtcdOutput = {},
): string {
  const {
    kvs = [],
    more,
    count,
    prevKv,
    prevKvs = [],
    deleted,
    succeeded,
    results = [],
  } = output as Partial<OutputOf<'range'> & OutputOf<'put'> & OutputOf<'delete'> & OutputOf<'txn'>>;
  switch (f) {
    case 'range':
      if (value.countOnly) return `${kvs.length} keys, count ${count}`;
      // An open range also counts the keys of other rows.
      if (!value.limit || !value.end || value.end === FROM_KEY || value.sortOrder)
        return ctx.formatKvs(kvs);
      return `${ctx.formatKvs(kvs)}, more ${more}, count ${count}`;
    case 'put':
      return value.prevKv && prevKv ? ctx.formatKvs([prevKv]) : '';
    case 'delete':
      return value.prevKv ? ctx.formatKvs(prevKvs) : `${deleted} deleted`;
    case 'txn': {
      const isUnconditional = value.compare.length === 0 && value.success.length > 0;
      const branch = succeeded || isUnconditional ? value.success : value.failure;
      const reads = branch.flatMap((one, i) =>
        one.f === 'range' ? viewOf(ctx, one, results[i]) || 'no keys' : [],
      );
      // Without a comparison, only the row of an empty transaction is about `succeeded`.
      if (isUnconditional) return reads.join(', ');
      const tests = value.compare.map(({ target, result }) => ` for ${target} ${result}`);
      return [`succeeded ${succeeded}${tests.join()}`, ...reads].join(', ');
    }
    case 'compact':
      return '';
  }
}
