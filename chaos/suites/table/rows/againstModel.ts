/** Builds rows from requests for an empty store. The audit checks their responses. */
import { NaiveModel, OracleRejection } from '../../../../models/oracle/naiveModel';
import { shortened } from '../../../../src/base/helpers/words';
import {
  mapFields,
  op,
  type RangeInput,
  type RequestOf,
  type TxnOperation,
} from '../../../../src/history';
import { assertThat, ifSupported } from '../assertions';
import type { RowDefinition } from '../rowDefinition';

type Request = TxnOperation | RequestOf<'compact'>;

/** The range end that stands for the end of the row's keys. */
const END = '~';
/** Other clients cannot reach a revision this far ahead during a row. */
export const FAR_AHEAD = 1_000_000;
const TEXT_LENGTH_MAX = 120;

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
    const end = (name: string): string => (name === END ? ctx.all.end : ctx.key + name);
    const revision = (at: number): number => revisions[at] ?? revisions.at(-1)! + FAR_AHEAD;
    for (const planned of requests) {
      const named = mapFields(planned, { key, end });
      const expected = model.apply(named);
      const request = mapFields(named, { revision });
      // In a plan, an empty key is invalid.
      steps.push(mapFields(planned, { key: (name) => name || '0' }));
      ctx.plan = steps;
      if (expected instanceof OracleRejection) {
        const error = expected.message.replace('etcdserver: ', '');
        await ctx.rejects(error, ctx.client.send(request, ctx.options));
      } else await ctx.ask(request);
    }
    if (requests.every(({ f }) => f === 'range')) return;
    const texts = [await ctx.contentsOf(...[...names].sort()), ctx.formatKvs(model.current)];
    const [got, wanted] = texts.map((text) => shortened(text, TEXT_LENGTH_MAX) || 'nothing');
    assertThat(texts[0] === texts[1], `the keys afterwards: got ${got}; expected ${wanted}`);
  };
}

/** Sends a range with each of its options in another form. It leaves out those that fail anyway. */
export function withEachOption(
  formOf: (range: RequestOf<'range'>) => RequestOf<'txn' | 'rangeStream'>,
): RowDefinition['run'] {
  return async (ctx) => {
    const revision = await ctx.write('b=2 a=3', await ctx.anyLease());
    await ctx.write('c=1 b=4');
    const options: Required<Omit<RangeInput, 'end' | 'serializable' | 'sortTarget'>> = {
      limit: 2,
      revision,
      keysOnly: true,
      countOnly: true,
      sortOrder: 'descend',
      minModRevision: revision + 1,
      maxModRevision: revision,
      minCreateRevision: revision,
      maxCreateRevision: revision,
    };
    const ask = (option?: RangeInput) =>
      ctx.ask(formOf(op.range(ctx.key, { end: ctx.all.end, ...option })));
    await ask();
    for (const [name, value] of Object.entries(options))
      await ifSupported(
        ask({ [name]: value, ...(name === 'sortOrder' && { sortTarget: 'value' }) }),
      );
  };
}
