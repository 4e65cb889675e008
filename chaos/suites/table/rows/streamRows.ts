/**
 * Rows of the lists that Kubernetes streams, as it does since 1.37. It falls back to Range only
 * after the code Unimplemented, so any other error of RangeStream fails its lists.
 */
import type { RangeStreamResponse } from '../../../../src/api';
import { op, type RangeInput } from '../../../../src/history';
import { COMPACTED } from '../../../plans/execute/checking/expectedErrors';
import { assertThat, RequestFailed } from '../assertions';
import { FAR_AHEAD } from './againstModel';
import { allWith, compacting, type RowDefinition, type RowDefinitions } from '../rowDefinition';
import { FUTURE_ERROR, type RowContext } from '../rowContext';

const SOURCE = 'apiserver: etcd3/store.go';
/** etcd puts ten objects into the first chunk. */
const OBJECT_COUNT = 24;

function stream(ctx: RowContext, options?: RangeInput & { readonly key?: string }) {
  return ctx.client.rangeStream({ ...ctx.all, ...options }, ctx.options);
}

function streaming(run: RowDefinition['run']): RowDefinition['run'] {
  return async (ctx) => {
    await run(ctx).catch((error: Error) => {
      const isFatal =
        error instanceof RequestFailed && error.isRejection && error.code !== 'unimplemented';
      assertThat(!isFatal, `${error.message}; Kubernetes falls back only after "unimplemented"`);
      throw error;
    });
    const innerChunks = ctx.settings.calls
      ?.filter(({ rpc }) => rpc === 'RangeStream')
      .flatMap(({ messages }) =>
        (messages as RangeStreamResponse[]).filter(
          ({ rangeResponse }, i) => i < messages.length - 1 || rangeResponse?.more,
        ),
      );
    assertThat(
      !innerChunks?.some(({ rangeResponse }) => !rangeResponse?.kvs.length),
      'a chunk has no objects although more follow, which fails a list of Kubernetes',
    );
  };
}

export const streamRows: RowDefinitions = {
  'RangeStream (optional)': {
    source: SOURCE,
    tests: ['rangeStream'],
    isOptional: true,
    run: streaming(async (ctx) => {
      await ctx.served(stream(ctx));
      await ctx.write('a=1 b=2 c=3');
      await ctx.ask({ ...op.range(ctx.key, { end: ctx.all.end, limit: 2 }), f: 'rangeStream' });
    }),
  },
  ...allWith(
    { isOptional: true },
    {
      'RangeStream: pages of many objects, at the revision of the first': {
        source: SOURCE,
        run: streaming(async (ctx) => {
          await ctx.served(stream(ctx));
          let revision = 0;
          for (let i = 0; i < OBJECT_COUNT; i++) revision = await ctx.write(`n${i}=1`);
          await ctx.write('n8=2');
          await ctx.remove('n9');
          for (const options of [{}, { revision }]) await ctx.served(stream(ctx, options));
          // A page may end just where a chunk does.
          for (let limit = 0; limit <= OBJECT_COUNT; limit++)
            for (const key of [ctx.key, `${ctx.key}n0\0`])
              await ctx.served(stream(ctx, { key, limit, revision }));
        }),
      },
      'RangeStream: a future revision is rejected': {
        source: SOURCE,
        run: streaming(async (ctx) => {
          const revision = (await ctx.write('a=1')) + FAR_AHEAD;
          await ctx.rejects(FUTURE_ERROR, stream(ctx, { revision }));
        }),
      },
      'RangeStream: a compacted list is rejected or still right': {
        ...compacting,
        source: SOURCE,
        run: streaming(async (ctx) => {
          const revision = await ctx.write('a=1 b=1');
          await ctx.served(stream(ctx, { revision }));
          await ctx.send({ f: 'compact', value: { revision: await ctx.write('a=2 a=3') } });
          const pending = stream(ctx, { revision });
          if ((await pending).type !== 'ok') await ctx.rejects(COMPACTED, pending);
        }),
      },
    },
  ),
};
