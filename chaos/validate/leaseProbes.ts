/** Probes of the lease API: ids, TTLs, renewals, and the attached keys. */
import { waitFor } from '../wait';
import { differs, RequestFailed, unless, type ProbeContext, type Probes } from './probeContext';

const LONG_SECONDS = 300;
/** A short TTL that etcd still grants; its minimum is 1.5 times the election timeout. */
const SHORT_SECONDS = 2;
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

export const leaseProbes = {
  'grant with a client-chosen id': async (ctx) => differs(await newLease(ctx), ctx.leaseId),
  'a duplicate id is rejected': async (ctx) => {
    await newLease(ctx);
    const grant = { ttlSeconds: LONG_SECONDS, lease: ctx.leaseId };
    return ctx.rejects('lease already exists', ctx.client.leaseGrant(grant, ctx.options));
  },
  'a key shows its lease': async (ctx) => {
    const lease = await leaseWithKey(ctx);
    return differs((await ctx.get())?.lease, lease);
  },
  'a keys-only read shows the lease': async (ctx) => {
    const lease = await leaseWithKey(ctx);
    const [kv] = await ctx.read({ key: ctx.key, keysOnly: true });
    const difference =
      'omits the lease, as etcd 3.7 does (etcd-io/etcd#22209); etcd 3.6 returns it';
    return kv !== undefined && kv.lease === undefined ? difference : differs(kv?.lease, lease);
  },
  'a put with an unknown lease is rejected': (ctx) =>
    ctx.rejects(
      'requested lease not found',
      ctx.client.put({ key: ctx.key, value: '1', lease: ctx.leaseId }, ctx.options),
    ),
  'time to live, with the keys': async (ctx) => {
    const id = await leaseWithKey(ctx);
    const pending = ctx.client.leaseTimeToLive({ lease: id, keys: true }, ctx.options);
    const { ttlSeconds, grantedTtlSeconds, keys } = (await ctx.served(pending)).value;
    const isPlausible = ttlSeconds > 0 && ttlSeconds <= LONG_SECONDS;
    return differs([isPlausible, grantedTtlSeconds, keys?.length], [true, LONG_SECONDS, 1]);
  },
  'a renewal restores the full TTL': async (ctx) => {
    const { value } = await ctx.served(ctx.client.leaseKeepAlive(await newLease(ctx), ctx.options));
    return differs(value.ttlSeconds, LONG_SECONDS);
  },
  'renewing an unknown lease returns TTL 0': async (ctx) => {
    const { value } = await ctx.served(ctx.client.leaseKeepAlive(ctx.leaseId, ctx.options));
    return differs(value.ttlSeconds, 0);
  },
  'the keys of a revoked lease are gone': (ctx) => outlivesLease(ctx, 'b=1'),
  'a put without a lease detaches the key': (ctx) => outlivesLease(ctx, 'a=2'),
  'put: ignore_lease keeps the lease': async (ctx) => {
    const lease = await leaseWithKey(ctx);
    const put = ctx.client.put({ key: ctx.key, value: '2', ignoreLease: true }, ctx.options);
    await ctx.served(put);
    return differs((await ctx.get())?.lease, lease);
  },
  'an unrenewed lease expires and deletes its keys': async (ctx) => {
    // The TTL starts after this moment, however long the grant takes.
    const startMs = performance.now();
    await leaseWithKey(ctx, SHORT_SECONDS);
    const isGone = async (): Promise<true | undefined> =>
      (await ctx.read({ key: ctx.key })).length === 0 ? true : undefined;
    try {
      await waitFor(isGone, { what: 'the expiry', limitMs: EXPIRY_LIMIT_MS, intervalMs: 100 });
    } catch (error) {
      const { cause } = error as Error;
      if (cause instanceof RequestFailed && !cause.isRejection) throw cause;
      return (
        `the key still exists after ${EXPIRY_LIMIT_MS / 1_000} s; ` +
        `its TTL was ${SHORT_SECONDS} s`
      );
    }
    const seconds = (performance.now() - startMs) / 1_000;
    // Allow for a store that counts in coarser steps than this clock.
    if (seconds >= SHORT_SECONDS - 0.5) return undefined;
    return `the key was gone after ${seconds.toFixed(1)} s; its TTL was ${SHORT_SECONDS} s`;
  },
  'lease list': {
    needs: 'ownStore',
    run: async (ctx) => {
      const lease = await newLease(ctx);
      const { leases } = (await ctx.served(ctx.client.leaseLeases(ctx.options))).value;
      const { length } = leases.filter((id) => id === lease);
      return unless(length === 1, `lists the new lease ${length} times`);
    },
  },
} satisfies Probes;
