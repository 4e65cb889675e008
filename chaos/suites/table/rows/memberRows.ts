/** Rows of the membership API. No member is started, so each new one stays a learner. */
import { ClusterService, type Member } from '../../../../src/api';
import { pause } from '../../../time/wait';
import { assertAlike, assertEqual, assertThat, ifSupported } from '../assertions';
import { allWith, type RowDefinitions } from '../rowDefinition';
import type { RowContext } from '../rowContext';

/** Peer URLs of a member that never starts. The store dials them, so they must be on loopback. */
const unusedUrls = (port: number): string[] =>
  [port, port + 1].map((at) => `http://127.0.0.1:${at}`);
const UNKNOWN_ID = 7_777_777n;
const ADD_TRIES = 8;

function sorted(members: readonly Member[]): { readonly members: readonly Member[] } {
  const all = members.map((one) => ({ ...one, peerURLs: one.peerURLs.toSorted() }));
  return { members: all.sort((a, b) => Number(a.ID - b.ID)) };
}

async function listOf(ctx: RowContext, linearizable = true): Promise<readonly Member[]> {
  return sorted((await ctx.call(ClusterService.memberList, { linearizable })).members).members;
}

/** Expects the list in the response to a change, and returns the entry of the changed member. */
async function entryAfter(
  ctx: RowContext,
  { members }: { readonly members: readonly Member[] },
  id: bigint,
): Promise<Member | undefined> {
  const list = await listOf(ctx);
  assertAlike(sorted(members), sorted(list), 'the response differs from the member list');
  return list.find(({ ID }) => ID === id);
}

/** Adds a learner, and removes it again. */
async function withLearner(
  ctx: RowContext,
  peerUrls: readonly string[],
  use?: () => Promise<void>,
): Promise<void> {
  const { client, options } = ctx;
  const add = () => client.memberAdd({ peerUrls, isLearner: true }, options);
  let outcome = await add();
  // etcd accepts no new member until the others have been connected for five seconds.
  for (let tries = 1; tries < ADD_TRIES && outcome.type !== 'ok'; tries++) {
    if (outcome.code !== 'unavailable') break;
    await pause(1_000);
    outcome = await add();
  }
  const { value } = await ctx.served(Promise.resolve(outcome));
  const id = value.member?.ID ?? 0n;
  try {
    assertThat(value.member?.isLearner, 'the response shows no learner');
    const entry = await entryAfter(ctx, value, id);
    assertAlike(sorted([value.member]).members[0], entry, 'the new member differs from its entry');
    assertEqual(entry?.peerURLs, peerUrls, 'its peer URLs');
    await use?.();
    const removal = await ctx.call(ClusterService.memberRemove, { ID: id });
    assertThat(
      (await listOf(ctx)).every(({ ID }) => ID !== id),
      'the removed member is still listed',
    );
    await entryAfter(ctx, removal, id);
  } finally {
    await client.memberRemove(id, options);
  }
}

export const memberRows: RowDefinitions = {
  'member list': {
    source: 'Cluster.MemberList',
    tests: ['Cluster.MemberList'],
    run: async (ctx) => {
      const members = await listOf(ctx, false);
      const hasIds = members.length > 0 && members.every(({ ID }) => ID !== 0n);
      assertThat(hasIds, 'lists no members, or a member without an id');
      const isStarted = ({ name, clientURLs }: Member): boolean =>
        name !== '' && clientURLs.length > 0;
      assertThat(members.some(isStarted), 'lists no member with a name and a client URL');
    },
  },
  'linearizable member list': {
    source: 'MemberListRequest.linearizable',
    run: async (ctx) => {
      const ids = (await listOf(ctx)).map(({ ID }) => ID);
      const others = (await listOf(ctx, false)).map(({ ID }) => ID);
      assertThat(
        ids.length > 0 && String(ids) === String(others),
        'lists other members than the plain list',
      );
    },
  },
  ...allWith(
    { needs: 'ownStore', mayDestroy: 'the members' },
    {
      'add, list and remove a learner': {
        source: 'Cluster.MemberRemove',
        tests: ['Cluster.MemberAdd'],
        run: async (ctx) => {
          for (const port of [1, 3]) await withLearner(ctx, unusedUrls(port));
        },
      },
      'update the peer URLs of a member': {
        source: 'Cluster.MemberUpdate',
        run: async (ctx) => {
          const { ID, peerURLs: own } = (await listOf(ctx))[0] ?? { ID: 0n, peerURLs: [] };
          const updateTo = async (peerURLs: string[]): Promise<void> => {
            const entry = await entryAfter(
              ctx,
              await ctx.call(ClusterService.memberUpdate, { ID, peerURLs }),
              ID,
            );
            assertThat(
              String(entry?.peerURLs) === String(peerURLs.toSorted()),
              'the list has other URLs',
            );
          };
          try {
            await ifSupported(
              withLearner(ctx, unusedUrls(1), async () => {
                // Only a second response can show that a store repeats parts of the first.
                for (const port of [3, 7]) await updateTo([...own, ...unusedUrls(port)]);
              }),
            );
            await updateTo([...own, ...unusedUrls(5)]);
          } finally {
            await updateTo(own);
          }
        },
      },
    },
  ),
  'a transfer of leadership to an unknown member is rejected': {
    source: 'ErrBadLeaderTransferee',
    needs: 'ownStore',
    run: (ctx) =>
      ctx.rejects('bad leader transferee', ctx.client.moveLeader(UNKNOWN_ID, ctx.options)),
  },
  'promoting an unknown member is rejected': {
    source: 'ErrMemberNotFound',
    needs: 'ownStore',
    run: (ctx) =>
      ctx.rejects(
        'member not found',
        ctx.client.call(ClusterService.memberPromote, { ID: UNKNOWN_ID }, ctx.options),
      ),
  },
};
