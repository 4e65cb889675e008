/** The round trips of a client that are more than one call and its undoing. */
import type * as api from '../../../src/api';
import { inParallel, unlessUnsupported, Unsupported } from '../../stage';
import type { Json } from '../record/calls/forms';
import { base64, leases } from '../record/calls/samples';
import { CONCURRENCY } from './clusterSampler';
import type { Amounts, Role } from './meters';
import { inBatches, newId, newKey, Port } from './port';
import type { RoundTrip } from './search';

/** A round trip for any process. It throws Unsupported if the store lacks a part of it. */
export interface Script extends Omit<RoundTrip, 'repeat' | 'way'> {
  /** Where it is sent. The leader stands in for a process that is missing. */
  readonly ways: readonly Role[];
  readonly repeat: (port: Port, count: number) => Promise<unknown>;
}

const everywhere: readonly Role[] = ['follower', 'proxy', 'leader'];

export const counts = {
  usual: { count: 1_000 },
  rare: { count: 300 },
  slow: { count: 8, proofCount: 100 },
} as const;

/** A store must remember each member that it has removed, and etcd keeps its metrics too. */
export const removedMember: Amounts = { objects: 200, bytes: 16_384, goroutines: 1 };

export function batched(batch: Script['repeat'], sizeMax?: number): Script['repeat'] {
  return (port, count) => inBatches(count, (size) => batch(port, size), sizeMax);
}

function script(
  id: string,
  what: string,
  ways: Script['ways'],
  once: (port: Port) => Promise<unknown>,
): Script {
  const repeat: Script['repeat'] = (port, count) =>
    inParallel(count, CONCURRENCY, () => once(port));
  return { id, what, ways, ...counts.rare, repeat };
}

export function times<T>(count: number, make: () => T): readonly T[] {
  return Array.from({ length: count }, make);
}

/** Some stores write only in the transactions that Kubernetes sends. Returns the new revision. */
async function guarded(port: Port, key: string, revision: bigint, put?: Json): Promise<bigint> {
  const { header } = await port.ask<api.TxnResponse>('Txn', {
    compare: [{ key, target: 'MOD', mod_revision: String(revision) }],
    success: [put ? { request_put: { key, ...put } } : { request_delete_range: { key } }],
    failure: revision ? [{ request_range: { key } }] : [],
  });
  return header?.revision ?? 0n;
}

export async function createAndDelete(port: Port, key: string, value = key): Promise<void> {
  await guarded(port, key, await guarded(port, key, 0n, { value }));
}

function abandoned(rpc: string, ways: Script['ways'], request: Json): Script {
  const batch = async (port: Port, size: number): Promise<void> => {
    const calls = times(size, () => port.open(rpc, request));
    // Half of them are canceled as soon as they are sent, and the rest once they have arrived.
    await new Promise(setImmediate);
    for (const call of calls.slice(size / 2)) call.cancel();
    await port.abandon(calls);
  };
  return {
    id: `abandoned-${rpc}`,
    what: `${rpc} request that its client abandons`,
    ways,
    ...counts.rare,
    repeat: batched(batch),
  };
}

async function expireLeases(port: Port, count: number): Promise<void> {
  const prefix = `n${newId()}`;
  await inParallel(count, CONCURRENCY, async (i) => {
    const { ID } = await port.ask<api.LeaseGrantResponse>('LeaseGrant', { TTL: 1 });
    // On a busy machine, the lease may already have expired.
    await guarded(port, base64(`${prefix}/${i}`), 0n, { lease: String(ID) }).catch(
      unlessUnsupported,
    );
  });
  const range = { key: base64(`${prefix}/`), range_end: base64(`${prefix}0`), limit: 1 };
  const areGone = async () => (await port.ask<api.RangeResponse>('Range', range)).kvs.length === 0;
  if (!(await port.stage.becomesTrue(port.stage.healLimitMs, areGone)))
    throw new Unsupported('the leases did not expire');
}

export const clientScripts: readonly Script[] = [
  script('Range', 'new range that is read', ['follower'], (port) =>
    port.ask('Range', { key: base64('a'), range_end: newKey(), limit: 1 }),
  ),
  script('Txn', 'key that is created and deleted in transactions', ['leader'], (port) =>
    createAndDelete(port, newKey()),
  ),
  script(
    'leased-key',
    'lease that is granted, given a key, renewed and revoked',
    ['leader'],
    async (port) => {
      const ID = String((await port.ask<api.LeaseGrantResponse>('LeaseGrant', { TTL: 600 })).ID);
      await port.ask('Put', { key: newKey(), lease: ID });
      await port.abandon([port.open('LeaseKeepAlive', { ID })]);
      await port.call('LeaseRevoke', { ID });
    },
  ),
  script(
    'attached-key',
    'key that is attached to a lease and deleted',
    ['follower'],
    async (port) => {
      const key = newKey();
      await guarded(port, key, await guarded(port, key, 0n, { lease: leases.own }));
    },
  ),
  script('Lock', 'lock that is acquired and released', ['leader'], async (port) => {
    const { key } = await port.ask<api.LockResponse>('Lock', { name: newKey(), lease: leases.own });
    await port.ask('Unlock', { key: Buffer.from(key).toString('base64') });
  }),
  script(
    'connection',
    'connection that is opened and closed',
    everywhere,
    async ({ stage, url }) => {
      using own = new Port(stage, url);
      own.open('Watch', { create_request: { key: newKey() } });
      await own.call('Range', { key: base64('a') });
    },
  ),
  abandoned('Put', everywhere, { key: base64('b') }),
  abandoned('Range', everywhere, { key: base64('b') }),
  // The fixture's election has a leader, so these wait for it.
  abandoned('Lock', ['leader'], { name: base64('e'), lease: leases.foreign }),
  {
    id: 'expired-lease',
    what: 'lease that expires',
    ways: ['leader'],
    count: 500,
    proofCount: 7_500,
    repeat: expireLeases,
  },
];
