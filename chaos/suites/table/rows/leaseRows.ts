/** Rows of the lease API: ids, TTLs, renewals, and the attached keys. */
import { LeaseService } from '../../../../src/api';
import { op, type OutputOf } from '../../../../src/history';
import { MachineBusy } from '../../../time/clock';
import { pause, pollUntil } from '../../../time/wait';
import { assertEqual, assertThat, ifSupported, Untestable } from '../assertions';
import { allWith, type RowDefinitions } from '../rowDefinition';
import { LONG_SECONDS, type Grant, type RowContext } from '../rowContext';

/** How long a key may outlast its TTL. */
const GRACE_SECONDS = 13;
/** A store may grant a longer TTL than a row has asked for, but the table must come to an end. */
const WAIT_SECONDS_MAX = 40;
/** A store may count in whole seconds, so a TTL has visibly changed only after this time. */
const AGE_MS = 2_100;
const NOT_FOUND = 'requested lease not found';

/** Grants a lease, and attaches the key `a` to it. */
export async function leaseWithKey(ctx: RowContext, ttlSeconds?: number): Promise<Grant> {
  const grant = await ctx.grant(ttlSeconds);
  await ctx.write('a=1', { lease: grant.lease });
  return grant;
}

const revoke = (ctx: RowContext, lease: string) => ctx.send({ f: 'leaseRevoke', value: { lease } });
const renew = (ctx: RowContext, lease: string) =>
  ctx.send({ f: 'leaseKeepAlive', value: { lease } });

function timeToLive(ctx: RowContext, lease: string): Promise<OutputOf<'leaseTimeToLive'>> {
  return ctx.send({ f: 'leaseTimeToLive', value: { lease, keys: true } });
}

/** Waits for a key to disappear at the end of the TTL that the store has granted. */
export async function expiresInTime(
  ctx: RowContext,
  name: string,
  { ttlSeconds, sentMs }: Grant,
): Promise<void> {
  if (ttlSeconds > Math.max(WAIT_SECONDS_MAX, 2 * ctx.shortSeconds))
    throw new Untestable(
      `the store grants a TTL of ${ttlSeconds} s, which is too long to wait for`,
    );
  const isGone = async (): Promise<boolean> => (await ctx.get(name)) === undefined;
  await pollUntil(isGone, { limitMs: (ttlSeconds + GRACE_SECONDS) * 1_000, intervalMs: 100 });
  // A store may count in coarser steps than this clock.
  const hasLasted = performance.now() - sentMs >= ttlSeconds * 1_000 - 500;
  assertThat(
    await isGone(),
    `the key still exists ${GRACE_SECONDS} s after its TTL of ${ttlSeconds} s`,
  );
  assertThat(hasLasted, `the key was gone before its TTL of ${ttlSeconds} s had elapsed`);
}

export async function grantsFullTtl(ctx: RowContext): Promise<void> {
  for (const asked of [LONG_SECONDS / 2, LONG_SECONDS]) {
    const { ttlSeconds } = await ctx.grant(asked);
    const how = `grants ${ttlSeconds} s instead of ${asked} s`;
    assertThat(ttlSeconds > 0, how);
    if (ttlSeconds < asked) ctx.differs(how, 'Kubernetes');
  }
}

const CHOSEN_ID = 'grant with a client-chosen id';
const SHOWN = 'a key shows its lease';
const REVOKED = 'the keys of a revoked lease are gone';
const EXPIRES = 'an unrenewed lease expires and deletes its keys';
const TIME_TO_LIVE = 'time to live, with the keys';

const grantRows: RowDefinitions = {
  [CHOSEN_ID]: {
    source: 'LeaseGrantRequest.ID',
    run: async (ctx) => {
      ctx.isSettingUp = false;
      assertThat((await ctx.grant()).lease === ctx.leaseId, 'the lease gets another id');
      const written = await ifSupported(ctx.write('a=1', { lease: ctx.leaseId }));
      assertThat(written !== undefined, 'a write with the new lease is rejected');
    },
  },
  'grant with an id that the store chooses': {
    source: 'LeaseGrantResponse.ID',
    basis: CHOSEN_ID,
    needs: 'ownStore',
    run: async (ctx) => {
      const grant = { f: 'leaseGrant', value: { ttlSeconds: LONG_SECONDS } } as const;
      const ids = [(await ctx.send(grant)).lease, (await ctx.send(grant)).lease];
      assertThat(new Set([...ids, '0']).size === 3, `two grants got the ids ${ids.join(' and ')}`);
      for (const lease of ids) await ctx.write('a=1', { lease });
    },
  },
  'a grant has at least the requested TTL': {
    source: 'LeaseGrantResponse.TTL',
    run: grantsFullTtl,
  },
  'a duplicate id is rejected': {
    source: 'ErrLeaseExist',
    basis: CHOSEN_ID,
    run: async (ctx) => {
      await ctx.grant();
      const grant = { ttlSeconds: LONG_SECONDS, lease: ctx.leaseId };
      await ctx.rejects('lease already exists', ctx.client.leaseGrant(grant, ctx.options));
    },
  },
  'lease list': {
    source: 'Lease.LeaseLeases',
    basis: REVOKED,
    needs: 'ownStore',
    run: async (ctx) => {
      const ids = [(await ctx.grant()).lease, (await ctx.grant()).lease];
      const counts = async (): Promise<readonly number[]> => {
        const { leases } = await ctx.send({ f: 'leaseLeases', value: {} });
        return ids.map((id) => leases.filter((one) => one === id).length);
      };
      assertEqual(await counts(), [1, 1], 'the entries for two new leases');
      await revoke(ctx, ids[0]!);
      assertEqual(await counts(), [0, 1], 'the entries after the first is revoked');
    },
  },
};

const keyRows = allWith(
  { basis: SHOWN },
  {
    'a keys-only read shows the lease': {
      source: 'KeyValue.lease',
      run: async (ctx) => {
        const { lease } = await leaseWithKey(ctx);
        ctx.plan = [op.put('a', '1', { lease: '1' }), op.range('a', { keysOnly: true })];
        const [kv] = await ctx.read({ key: `${ctx.key}a`, keysOnly: true });
        assertThat(
          kv?.lease === lease,
          'omits the lease, as etcd 3.7 does (etcd-io/etcd#22209); etcd 3.6 returns it',
        );
      },
    },
    'a put with an unknown lease is rejected': {
      source: 'ErrLeaseNotFound',
      run: async (ctx) => {
        const put = op.put(ctx.key, '1', { lease: ctx.leaseId });
        await ctx.rejects(NOT_FOUND, ctx.client.send(put, ctx.options));
        assertThat(!(await ctx.get()), 'the rejected put takes effect');
      },
    },
    [REVOKED]: {
      source: 'Lease.LeaseRevoke',
      run: async (ctx) => {
        await leaseWithKey(ctx, LONG_SECONDS / 2);
        const { lease } = await ctx.grant();
        await ctx.write('b=1 c=1', { lease });
        await revoke(ctx, lease);
        assertEqual(await ctx.contentsOf('a', 'b', 'c'), 'a=1');
      },
    },
    'revoking an unknown lease is rejected': {
      source: 'ErrLeaseNotFound',
      basis: REVOKED,
      run: async (ctx) => {
        const { lease } = await ctx.grant();
        await revoke(ctx, lease);
        await ctx.rejects(NOT_FOUND, ctx.client.leaseRevoke(lease, ctx.options));
      },
    },
    'a put without a lease detaches the key': {
      source: 'PutRequest.lease',
      run: async (ctx) => {
        const { lease } = await leaseWithKey(ctx);
        await ctx.write('a=2');
        assertThat(!(await ctx.get('a'))?.lease, 'the key still shows the lease');
        await revoke(ctx, lease);
        assertEqual(await ctx.contentsOf('a'), 'a=2');
      },
    },
    'put: ignore_lease keeps the lease': {
      source: 'PutRequest.ignore_lease',
      run: async (ctx) => {
        const { lease } = await leaseWithKey(ctx);
        await ctx.send(op.put(`${ctx.key}a`, '2', { ignoreLease: true }));
        assertThat((await ctx.get('a'))?.lease === lease, 'the key loses its lease');
        assertEqual(await ctx.contentsOf('a'), 'a=2');
      },
    },
  },
);

const timeRows: RowDefinitions = {
  [TIME_TO_LIVE]: {
    source: 'Lease.LeaseTimeToLive',
    basis: SHOWN,
    run: async (ctx) => {
      for (const name of ['a', 'b']) {
        const { lease, ttlSeconds } = await ctx.grant();
        await ctx.write(`${name}=1 c=1 d=1`, { lease });
        await ctx.remove('d');
        const { ID, grantedTTL, keys } = await ctx.call(LeaseService.leaseTimeToLive, {
          ID: BigInt(lease),
          keys: true,
        });
        assertThat(String(ID) === lease, 'the response has another id');
        assertEqual(grantedTTL, ttlSeconds, 'the granted TTL');
        assertEqual(keys.map((key) => String(key).slice(ctx.key.length)).sort(), [name, 'c']);
      }
    },
  },
  'time to live: the remaining time falls, and is -1 after a revocation': {
    source: 'LeaseTimeToLiveResponse.TTL',
    basis: TIME_TO_LIVE,
    isSlow: true,
    run: async (ctx) => {
      const { lease, ttlSeconds: granted, sentMs } = await ctx.grant(LONG_SECONDS / 2);
      const first = await timeToLive(ctx, lease);
      const falls = async () => (await timeToLive(ctx, lease)).ttlSeconds < first.ttlSeconds;
      // An election renews all leases, so a single comparison would not do.
      assertThat(
        await pollUntil(falls, { limitMs: 3 * AGE_MS, intervalMs: 500 }),
        'the remaining time does not fall',
      );
      const isPlausible =
        Math.abs(granted - first.ttlSeconds) * 1_000 <= performance.now() - sentMs + AGE_MS;
      assertThat(isPlausible, `a new lease of ${granted} s has ${first.ttlSeconds} s left`);
      assertEqual(first.grantedTtlSeconds, granted, 'the granted TTL');
      await revoke(ctx, lease);
      assertEqual((await timeToLive(ctx, lease)).ttlSeconds, -1, 'the TTL of a revoked lease');
    },
  },
  [EXPIRES]: {
    source: 'Lease.LeaseGrant',
    basis: SHOWN,
    isSlow: true,
    run: async (ctx) => expiresInTime(ctx, 'a', await leaseWithKey(ctx, ctx.shortSeconds)),
  },
  'a renewal restores the full TTL': {
    source: 'Lease.LeaseKeepAlive',
    basis: EXPIRES,
    isSlow: true,
    run: async (ctx) => {
      const grant = await leaseWithKey(ctx, 2 * ctx.shortSeconds);
      await renew(ctx, grant.lease);
      await pause(Math.min(AGE_MS, grant.ttlSeconds * 500));
      const sentMs = performance.now();
      const { ttlSeconds } = await renew(ctx, grant.lease);
      if (ttlSeconds <= 0 && performance.now() - grant.sentMs > grant.ttlSeconds * 1_000)
        throw new MachineBusy();
      assertEqual(ttlSeconds, grant.ttlSeconds, 'the new TTL');
      await expiresInTime(ctx, 'a', { ...grant, sentMs });
    },
  },
  'one stream renews several leases': {
    source: 'LeaseKeepAliveResponse.ID',
    run: async (ctx) => {
      const ids = [(await ctx.grant()).lease, (await ctx.grant(LONG_SECONDS / 2)).lease];
      await renew(ctx, ids[0]!);
      const renewed: string[] = [];
      const onResponse = (lease: string): unknown => renewed.push(lease);
      const stream = ctx.client.keepAliveStream(
        { onResponse, onEnd: () => undefined },
        ctx.options,
      );
      for (const id of ids) stream.renew(id);
      await pollUntil(() => renewed.length >= ids.length, { limitMs: ctx.options.timeoutMs! });
      stream.close();
      assertThat(
        ids.every((id) => renewed.includes(id)),
        'a renewal gets no response with its id',
      );
    },
  },
  'renewing an unknown lease returns TTL 0': {
    source: 'LeaseKeepAliveResponse.TTL',
    run: async (ctx) => {
      const { ttlSeconds } = await renew(ctx, ctx.leaseId);
      assertThat(ttlSeconds <= 0, `returns a TTL of ${ttlSeconds} s`);
      if (ttlSeconds < 0) ctx.differs(`returns the TTL ${ttlSeconds}`);
    },
  },
};

export const leaseRows: RowDefinitions = {
  ...grantRows,
  [SHOWN]: {
    source: 'KeyValue.lease',
    run: async (ctx) => {
      for (const ttlSeconds of [LONG_SECONDS, LONG_SECONDS / 2]) {
        const { lease } = await leaseWithKey(ctx, ttlSeconds);
        assertThat((await ctx.get('a'))?.lease === lease, 'it lacks the lease of its last write');
      }
    },
  },
  ...keyRows,
  ...timeRows,
};
