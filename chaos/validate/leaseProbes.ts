/** Probes of the lease API: ids, TTLs, renewals, and the attached keys. */
import { op } from '../../src/history';
import { waitFor, WaitTimeout } from '../wait';
import { differs, unless, type ProbeContext, type ProbeResult, type Probes } from './probeContext';

export const LONG_SECONDS = 300;
const EXPIRY_LIMIT_MS = 15_000;

async function newLease(ctx: ProbeContext, ttlSeconds = LONG_SECONDS): Promise<string> {
  const grant = ctx.client.leaseGrant({ ttlSeconds, lease: ctx.leaseId }, ctx.options);
  return (await ctx.served(grant)).value.lease;
}

/** Grants a lease, and attaches the probe's key to it. */
async function leaseWithKey(ctx: ProbeContext, ttlSeconds?: number, name = ''): Promise<string> {
  const lease = await newLease(ctx, ttlSeconds);
  await ctx.write(`${name}=1`, { lease });
  return lease;
}

/** Leases the key `a`, writes a pair without a lease, and expects only that after a revocation. */
async function outlivesLease(ctx: ProbeContext, pair: string): Promise<string | undefined> {
  const lease = await leaseWithKey(ctx, LONG_SECONDS, 'a');
  await ctx.write(pair);
  await ctx.send({ f: 'leaseRevoke', value: { lease } });
  return differs(ctx.formatKvs(await ctx.read(ctx.all)), pair);
}

/** Waits for a key with a short lease to disappear. The lease was granted after `startMs`. */
export async function expiresInTime(
  ctx: ProbeContext,
  key: string,
  startMs: number,
): Promise<ProbeResult> {
  const isGone = async (): Promise<true | undefined> =>
    (await ctx.read({ key, limit: 1 })).length === 0 ? true : undefined;
  try {
    await waitFor(isGone, {
      what: 'the expiry',
      limitMs: EXPIRY_LIMIT_MS,
      intervalMs: 100,
      isFinal: () => true,
    });
  } catch (error) {
    if (!(error instanceof WaitTimeout)) throw error;
    return (
      `the key still exists after ${EXPIRY_LIMIT_MS / 1_000} s; ` +
      `its TTL was ${ctx.shortSeconds} s`
    );
  }
  const seconds = (performance.now() - startMs) / 1_000;
  // Allow for a store that counts in coarser steps than this clock.
  if (seconds >= ctx.shortSeconds - 0.5) return undefined;
  return `the key was gone after ${seconds.toFixed(1)} s; its TTL was ${ctx.shortSeconds} s`;
}

export const leaseProbes: Probes = {
  'grant with a client-chosen id': {
    source: 'LeaseGrantRequest.ID',
    run: async (ctx) => differs(await newLease(ctx), ctx.leaseId),
  },
  'grant with an id that the store chooses': {
    source: 'LeaseGrantRequest.ID',
    needs: 'ownStore',
    run: async (ctx) => {
      const grant = { f: 'leaseGrant', value: { ttlSeconds: LONG_SECONDS } } as const;
      const ids = [(await ctx.send(grant)).lease, (await ctx.send(grant)).lease];
      return unless(
        new Set([...ids, '0']).size === 3,
        `two grants got the ids ${ids.join(' and ')}`,
      );
    },
  },
  'revoking an unknown lease is rejected': {
    source: 'ErrLeaseNotFound',
    run: (ctx) =>
      ctx.rejects(
        'requested lease not found',
        ctx.client.send({ f: 'leaseRevoke', value: { lease: ctx.leaseId } }, ctx.options),
      ),
  },
  'a duplicate id is rejected': {
    source: 'ErrLeaseExist',
    run: async (ctx) => {
      await newLease(ctx);
      const grant = { ttlSeconds: LONG_SECONDS, lease: ctx.leaseId };
      return ctx.rejects('lease already exists', ctx.client.leaseGrant(grant, ctx.options));
    },
  },
  'a key shows its lease': {
    source: 'KeyValue.lease',
    run: async (ctx) => {
      const lease = await leaseWithKey(ctx);
      return differs((await ctx.get())?.lease, lease);
    },
  },
  'a keys-only read shows the lease': {
    source: 'RangeRequest.keys_only',
    run: async (ctx) => {
      const lease = await leaseWithKey(ctx);
      ctx.plan = { steps: [op.put('a', '1', { lease: '1' }), op.range('a', { keysOnly: true })] };
      const [kv] = await ctx.read({ key: ctx.key, keysOnly: true });
      const difference =
        'omits the lease, as etcd 3.7 does (etcd-io/etcd#22209); etcd 3.6 returns it';
      return kv !== undefined && kv.lease === undefined ? difference : differs(kv?.lease, lease);
    },
  },
  'a put with an unknown lease is rejected': {
    source: 'ErrLeaseNotFound',
    run: (ctx) =>
      ctx.rejects(
        'requested lease not found',
        ctx.client.put({ key: ctx.key, value: '1', lease: ctx.leaseId }, ctx.options),
      ),
  },
  'time to live, with the keys': {
    source: 'Lease.LeaseTimeToLive',
    run: async (ctx) => {
      const id = await leaseWithKey(ctx);
      const pending = ctx.client.leaseTimeToLive({ lease: id, keys: true }, ctx.options);
      const { ttlSeconds, grantedTtlSeconds, keys } = (await ctx.served(pending)).value;
      const isPlausible = ttlSeconds > 0 && ttlSeconds <= LONG_SECONDS;
      return differs(
        { isPlausible, grantedTtlSeconds, keys: keys?.length },
        { isPlausible: true, grantedTtlSeconds: LONG_SECONDS, keys: 1 },
      );
    },
  },
  'a renewal restores the full TTL': {
    source: 'Lease.LeaseKeepAlive',
    run: async (ctx) => {
      const { value } = await ctx.served(
        ctx.client.leaseKeepAlive(await newLease(ctx), ctx.options),
      );
      return differs(value.ttlSeconds, LONG_SECONDS);
    },
  },
  'renewing an unknown lease returns TTL 0': {
    source: 'LeaseKeepAliveResponse.TTL',
    run: async (ctx) => {
      const { value } = await ctx.served(ctx.client.leaseKeepAlive(ctx.leaseId, ctx.options));
      return differs(value.ttlSeconds, 0);
    },
  },
  'the keys of a revoked lease are gone': {
    source: 'Lease.LeaseRevoke',
    run: (ctx) => outlivesLease(ctx, 'b=1'),
  },
  'a put without a lease detaches the key': {
    source: 'PutRequest.lease',
    run: (ctx) => outlivesLease(ctx, 'a=2'),
  },
  'put: ignore_lease keeps the lease': {
    source: 'PutRequest.ignore_lease',
    run: async (ctx) => {
      const lease = await leaseWithKey(ctx);
      const put = ctx.client.put({ key: ctx.key, value: '2', ignoreLease: true }, ctx.options);
      await ctx.served(put);
      return differs((await ctx.get())?.lease, lease);
    },
  },
  'an unrenewed lease expires and deletes its keys': {
    source: 'Lease.LeaseGrant',
    run: async (ctx) => {
      // The TTL starts after this moment, however long the grant takes.
      const startMs = performance.now();
      await leaseWithKey(ctx, ctx.shortSeconds);
      return expiresInTime(ctx, ctx.key, startMs);
    },
  },
  'lease list': {
    source: 'Lease.LeaseLeases',
    needs: 'ownStore',
    run: async (ctx) => {
      const lease = await newLease(ctx);
      const { leases } = (await ctx.served(ctx.client.leaseLeases(ctx.options))).value;
      const { length } = leases.filter((id) => id === lease);
      return unless(length === 1, `lists the new lease ${length} times`);
    },
  },
};
