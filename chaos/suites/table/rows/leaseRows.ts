/** Rows of the lease API: ids, TTLs, renewals, and the attached keys. */
import { LeaseService } from '../../../../src/api';
import { op, type OutputOf } from '../../../../src/history';
import { MachineBusy } from '../../../time/clock';
import { pause, pollUntil } from '../../../time/wait';
import { assertEqual, assertThat, ifSupported, Untestable } from '../assertions';
import type { RowDefinitions } from '../rowDefinition';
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
    // Kubernetes does not read this field, so a store may leave it out.
    if (ttlSeconds === 0 && ctx.isKubernetes) return;
    const how = `grants ${ttlSeconds} s instead of ${asked} s`;
    assertThat(ttlSeconds > 0, how);
    if (ttlSeconds < asked) ctx.differs(how, 'Kubernetes');
  }
}

const grantRows: RowDefinitions = {
  'grant with a client-chosen id': {
    source: 'LeaseGrantRequest.ID',
    tests: ['leaseGrant with an id'],
    run: async (ctx) => {
      ctx.isSettingUp = false;
      assertThat((await ctx.grant()).lease === ctx.leaseId, 'the lease gets another id');
      const written = await ifSupported(ctx.write('a=1', { lease: ctx.leaseId }));
      assertThat(written !== undefined, 'a write with the new lease is rejected');
    },
  },
  'grant with an id that the store chooses': {
    source: 'LeaseGrantResponse.ID',
    needs: 'ownStore',
    run: async (ctx) => {
      const grant = { f: 'leaseGrant', value: { ttlSeconds: LONG_SECONDS } } as const;
      // The store's ids must also differ from those of its clients.
      ctx.use('leaseGrant with an id');
      const taken = await ifSupported(ctx.grant());
      const ids = [(await ctx.send(grant)).lease, (await ctx.send(grant)).lease];
      assertThat(
        new Set([...ids, '0', taken?.lease]).size === 4,
        `two grants got the ids ${ids.join(' and ')}`,
      );
      for (const lease of ids) await ctx.write('a=1', { lease });
    },
  },
  'a grant has at least the requested TTL': {
    source: 'LeaseGrantResponse.TTL',
    run: grantsFullTtl,
  },
  'a duplicate id is rejected': {
    source: 'ErrLeaseExist',
    run: async (ctx) => {
      await ctx.grant();
      const grant = { ttlSeconds: LONG_SECONDS, lease: ctx.leaseId };
      await ctx.rejects('lease already exists', ctx.client.leaseGrant(grant, ctx.options));
    },
  },
  'lease list': {
    source: 'Lease.LeaseLeases',
    tests: ['leaseLeases'],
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

const keyRows: RowDefinitions = {
  'a keys-only read shows the lease': {
    source: 'KeyValue.lease',
    fields: ['keys-only-lease'],
    run: async (ctx) => {
      await leaseWithKey(ctx);
      ctx.plan = [op.put('a', '1', { lease: '1' }), op.range('a', { keysOnly: true })];
      await ctx.ask(op.range(`${ctx.key}a`, { keysOnly: true }));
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
  'the keys of a revoked lease are gone': {
    source: 'Lease.LeaseRevoke',
    tests: ['leaseRevoke'],
    category: 'locks',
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
    run: async (ctx) => {
      const { lease } = await ctx.grant();
      await revoke(ctx, lease);
      await ctx.rejects(NOT_FOUND, ctx.client.leaseRevoke(lease, ctx.options));
    },
  },
  'a put without a lease detaches the key': {
    source: 'PutRequest.lease',
    category: 'locks',
    fields: ['lease'],
    run: async (ctx) => {
      const { lease } = await leaseWithKey(ctx);
      await ctx.write('a=2');
      await ctx.get('a');
      await revoke(ctx, lease);
      assertEqual(await ctx.contentsOf('a'), 'a=2');
    },
  },
  'put: ignore_lease keeps the lease': {
    source: 'PutRequest.ignore_lease',
    fields: ['lease'],
    tests: ['put with ignoreLease'],
    run: async (ctx) => {
      await leaseWithKey(ctx);
      await ctx.send(op.put(`${ctx.key}a`, '2', { ignoreLease: true }));
      await ctx.ask(op.range(`${ctx.key}a`));
    },
  },
};

const timeRows: RowDefinitions = {
  'time to live, with the keys': {
    source: 'Lease.LeaseTimeToLive',
    tests: ['leaseTimeToLive', 'Lease.LeaseTimeToLive'],
    run: async (ctx) => {
      ctx.use('leaseTimeToLive');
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
    tests: ['leaseTimeToLive'],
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
  'an unrenewed lease expires and deletes its keys': {
    source: 'Lease.LeaseGrant',
    tests: ['short lease'],
    category: 'locks',
    isSlow: true,
    run: async (ctx) => expiresInTime(ctx, 'a', await leaseWithKey(ctx, ctx.shortSeconds)),
  },
  'a renewal restores the full TTL': {
    source: 'Lease.LeaseKeepAlive',
    tests: ['leaseKeepAlive'],
    category: 'locks',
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
  'a key shows its lease': {
    source: 'KeyValue.lease',
    tests: ['put with lease'],
    fields: ['lease'],
    category: 'locks',
    run: async (ctx) => {
      await leaseWithKey(ctx);
      await ctx.get('a');
      const { lease } = await leaseWithKey(ctx, LONG_SECONDS / 2);
      if ((await ctx.get('a'))?.lease === lease) return;
      // A revocation tells a missing field from a lease that has no effect.
      await ifSupported(revoke(ctx, lease));
      assertThat(!(await ctx.get('a')), 'it lacks the lease of its last write, and outlasts it');
    },
  },
  ...keyRows,
  ...timeRows,
};
