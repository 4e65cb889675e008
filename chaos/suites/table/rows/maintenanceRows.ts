/** Rows of the maintenance API, and of the headers of all responses. */
import { createHash, randomBytes } from 'node:crypto';

import {
  AlarmRequest_AlarmAction as Action,
  AlarmType,
  MaintenanceService,
} from '../../../../src/api';
import { listed } from '../../../../src/base/helpers/words';
import { op } from '../../../../src/history';
import { allAlarms, disarm } from '../../../plans/execute/sending/sender';
import { pollUntil } from '../../../time/wait';
import { assertEqual, assertThat, ifSupported } from '../assertions';
import { compacting, type RowDefinition, type RowDefinitions } from '../rowDefinition';
import { TIMEOUT_MS, type RowContext } from '../rowContext';

const garbage = { count: 8, bytes: 400_000 };
/** `explore` reports etcd's missing headers here. A row that etcd fails would hide all others. */
const headerlessInEtcd = ['Maintenance.Alarm', 'Maintenance.Defragment', 'Maintenance.Snapshot'];

const statusOf = (ctx: RowContext) => ctx.call(MaintenanceService.status, {});
const hashAt = (ctx: RowContext, at: number) =>
  ctx.call(MaintenanceService.hashKv, { revision: BigInt(at) });

/** A store may put a write into its file a little after it has acknowledged it. */
function changesWithWrite(
  name: string,
  read: (ctx: RowContext) => Promise<unknown>,
): RowDefinition['run'] {
  return async (ctx) => {
    const before = await read(ctx);
    await ctx.write('a=1');
    const hasChanged = await pollUntil(async () => (await read(ctx)) !== before, {
      limitMs: TIMEOUT_MS,
      intervalMs: 200,
    });
    assertThat(hasChanged, `a write does not change ${name}`);
  };
}

/** Leaves unused space in the database, if the store can compact. */
async function makeGarbage(ctx: RowContext): Promise<void> {
  for (let i = 0; i < garbage.count; i++)
    await ctx.write(`b=${randomBytes(garbage.bytes / 2).toString('hex')}`);
  const revision = await ctx.write('b=1 b=2');
  await ifSupported(ctx.send({ f: 'compact', value: { revision, physical: true } }));
}

async function alarmsWork(ctx: RowContext): Promise<void> {
  const memberID = (await statusOf(ctx)).header?.memberId ?? 0n;
  const alarm = { memberID, alarm: AlarmType.NOSPACE };
  const list = async (): Promise<readonly string[]> =>
    (await ctx.call(MaintenanceService.alarm, allAlarms)).alarms.map(
      (one) =>
        `${AlarmType[one.alarm]} of ${one.memberID === memberID ? 'this' : 'another'} member`,
    );
  assertEqual(await list(), [], 'at first');
  try {
    await ctx.call(MaintenanceService.alarm, { ...alarm, action: Action.ACTIVATE });
    assertEqual(await list(), ['NOSPACE of this member'], 'after one is raised');
    assertThat((await statusOf(ctx)).errors.length > 0, 'the status does not show the alarm');
    const put = await ctx.client.send(op.put(ctx.key, '1'), ctx.options);
    assertThat(put.type !== 'ok', 'a put succeeds although NOSPACE is raised');
    const other = { memberID, alarm: AlarmType.CORRUPT };
    if (
      await ifSupported(ctx.call(MaintenanceService.alarm, { ...other, action: Action.ACTIVATE }))
    ) {
      assertEqual(new Set(await list()).size, 2, 'the alarms after a second one is raised');
      await ctx.call(MaintenanceService.alarm, { ...other, action: Action.DEACTIVATE });
    }
    await ctx.call(MaintenanceService.alarm, { ...alarm, action: Action.DEACTIVATE });
    assertEqual([...(await list()), ...(await statusOf(ctx)).errors], [], 'after it is disarmed');
    assertThat(
      await ifSupported(ctx.write('a=1')),
      'writes are still rejected after it is disarmed',
    );
  } finally {
    await disarm(ctx.client, ctx.options);
  }
}

export const maintenanceRows: RowDefinitions = {
  status: {
    source: 'Maintenance.Status',
    run: async (ctx) => {
      const { version, dbSize } = await statusOf(ctx);
      assertThat(version !== '', 'reports no version');
      if (!/^\d+\.\d+\.\d+/.test(version))
        ctx.differs(`reports the version "${version}"`, "etcd's client");
      assertThat(dbSize > 0n, 'reports a size of 0 bytes');
    },
  },
  'status includes the leader': {
    source: 'StatusResponse.leader',
    tests: ['Maintenance.Status'],
    run: async (ctx) => {
      const { leader, raftTerm } = await statusOf(ctx);
      assertThat(leader !== 0n && raftTerm > 0n, 'reports no leader, or no term');
      const list = await ifSupported(ctx.served(ctx.client.memberList({}, ctx.options)));
      assertThat(
        list?.value.members.some(({ ID }) => ID === leader) ?? true,
        'the leader is no member',
      );
    },
  },
  'status: the Raft indexes follow the writes': {
    source: 'StatusResponse.raftIndex',
    run: async (ctx) => {
      for (const field of ['raftIndex', 'raftAppliedIndex'] as const)
        await changesWithWrite(field, async () => (await statusOf(ctx))[field])(ctx);
    },
  },
  alarms: {
    source: 'Maintenance.Alarm',
    needs: 'ownStore',
    mayDestroy: 'all access',
    run: alarmsWork,
  },
  'hash of all keys at a revision': {
    source: 'HashKVResponse.hash',
    needs: 'hash',
    run: async (ctx) => {
      const revision = await ctx.write('a=1');
      const { hash } = await hashAt(ctx, revision);
      const next = await ctx.write('a=2');
      const later = await hashAt(ctx, next);
      assertThat(later.hash !== hash, 'two revisions have the same hash');
      assertThat([0, next].includes(Number(later.hashRevision)), 'it names another revision');
      assertThat((await hashAt(ctx, revision)).hash === hash, 'a later write changes the hash');
    },
  },
  'hash of all keys: the compacted revision': {
    ...compacting,
    source: 'HashKVResponse.compact_revision',
    run: async (ctx) => {
      await hashAt(ctx, 0);
      const revision = await ctx.write('a=1');
      await ctx.send({ f: 'compact', value: { revision, physical: true } });
      const { compactRevision } = await hashAt(ctx, await ctx.write('a=2'));
      assertThat(Number(compactRevision) === revision, 'it is not that of the last compaction');
    },
  },
  'hash of the database': {
    source: 'Maintenance.Hash',
    needs: 'hash',
    run: changesWithWrite(
      'the hash',
      async (ctx) => (await ctx.call(MaintenanceService.hash, {})).hash,
    ),
  },
  defragment: {
    source: 'Maintenance.Defragment',
    needs: 'defragment',
    mayDestroy: 'recent revisions',
    run: async (ctx) => {
      await ctx.write('a=1');
      if (!ctx.settings.isLive) await makeGarbage(ctx);
      await ctx.call(MaintenanceService.defragment, {});
      assertEqual(await ctx.contentsOf('a'), 'a=1', 'the keys afterwards');
      // A store may count its free space only when it next writes.
      await ctx.write('a=2');
      await ifSupported(ctx.call(MaintenanceService.hash, {}));
      const { dbSize = 0n, dbSizeInUse = 0n } = (await ifSupported(statusOf(ctx))) ?? {};
      const isWasteful =
        dbSizeInUse > 0n && dbSize - dbSizeInUse > (garbage.count * garbage.bytes) / 2;
      assertThat(!isWasteful || ctx.settings.isLive, 'the status still reports the unused space');
    },
  },
  snapshot: {
    source: 'Maintenance.Snapshot',
    needs: 'ownStore',
    run: changesWithWrite('the snapshot', async (ctx) => {
      const hash = createHash('sha256');
      const { value } = await ctx.served(
        ctx.client.snapshot(ctx.options, (chunk) => hash.update(chunk)),
      );
      assertThat(value.bytes > 0 && value.missingBytes === 0, 'it is empty, or ends early');
      return hash.digest('hex');
    }),
  },
  'headers name the cluster, the member and the term': {
    source: 'api: response header',
    isSummary: true,
    run: async (ctx) => {
      await ctx.get();
      const calls = [...(ctx.settings.headerless ?? [])].filter(
        (f) => !headerlessInEtcd.includes(f),
      );
      assertThat(calls.length === 0, `one of them is missing for ${listed(calls.sort(), 3)}`);
    },
  },
};
