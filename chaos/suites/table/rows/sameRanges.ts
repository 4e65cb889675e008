/**
 * Compares another form of a range with the store's own plain one. An option that is wrong in both
 * forms then fails only its own row.
 */
import { op, type RangeInput, type RequestOf } from '../../../../src/history';
import { assertAlike, ifSupported } from '../assertions';
import type { RowDefinition } from '../rowDefinition';
import type { RowContext } from '../rowContext';

export function sameRanges(
  send: (ctx: RowContext, request: RequestOf<'range'>) => Promise<unknown>,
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
    const rangeWith = (option?: RangeInput) => op.range(ctx.key, { end: ctx.all.end, ...option });
    const difference = 'differs from that of a plain range';
    assertAlike(
      await send(ctx, rangeWith()),
      await ctx.send(rangeWith()),
      `the response ${difference}`,
    );
    for (const [name, value] of Object.entries(options)) {
      const request = rangeWith({
        [name]: value,
        ...(name === 'sortOrder' && { sortTarget: 'value' }),
      });
      const both = await ifSupported(Promise.all([send(ctx, request), ctx.send(request)]));
      if (both) assertAlike(...both, `with ${name}, the response ${difference}`);
    }
  };
}
