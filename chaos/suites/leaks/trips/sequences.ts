/** The round trips in which a call needs the response to another one, so that no form has them. */
import { connect } from 'node:net';

import type * as api from '../../../../src/api';
import { inParallel, unlessUnsupported, Unsupported } from '../../../stage';
import type { Json } from '../../sampleCalls/forms';
import { base64, leases, PASSWORD } from '../../sampleCalls/samples';
import { CONCURRENCY } from '../clusterSampler';
import { newId, newKey, type Port } from './port';
import { counts, isOfGrpc, type Script } from './script';

function sequence(id: string, what: string, once: (port: Port) => Promise<unknown>): Script {
  const repeat: Script['repeat'] = (port, count) =>
    inParallel(count, CONCURRENCY, () => once(port));
  return { id, what, ...counts.rare, repeat };
}

/** Some stores write only in the transactions that Kubernetes sends. Returns the new revision. */
export async function guarded(
  port: Port,
  key: string,
  revision: bigint,
  put?: Json,
): Promise<bigint> {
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

function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('base64');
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

/** A load balancer probes a port in this way, and a client that gives up early looks the same. */
function connectAndClose({ url }: Port): Promise<unknown> {
  const { hostname, port } = new URL(url);
  const socket = connect(Number(port), hostname, () => socket.end());
  // A store may reset such a connection, or keep its own half open.
  socket.on('error', () => undefined).on('finish', () => socket.destroy());
  return new Promise((resolve) => socket.on('close', resolve));
}

/** A store may check a token only when it is used, and then remember the result. */
export const usedLogin = sequence('Authenticate', 'login whose token is used', async (port) => {
  const request = { name: port.entrance.user, password: PASSWORD };
  const { token } = await port.ask<api.AuthenticateResponse>('Authenticate', request);
  await port.readWith(token);
});

export const sequences: readonly Script[] = [
  sequence('Range', 'new range that is read', (port) =>
    port.ask('Range', { key: newKey(), range_end: newKey(), limit: 1 }),
  ),
  sequence('Txn', 'key that is created and deleted in transactions', (port) =>
    createAndDelete(port, newKey()),
  ),
  sequence(
    'leased-key',
    'lease that is granted, given a key, renewed and revoked',
    async (port) => {
      const ID = String((await port.ask<api.LeaseGrantResponse>('LeaseGrant', { TTL: 600 })).ID);
      await port.ask('Put', { key: newKey(), lease: ID });
      await port.abandon([port.start('LeaseKeepAlive', { ID })]);
      await port.call('LeaseRevoke', { ID });
    },
  ),
  sequence('attached-key', 'key that is attached to a lease and deleted', async (port) => {
    const key = newKey();
    await guarded(port, key, await guarded(port, key, 0n, { lease: leases.own }));
  }),
  sequence('Lock', 'lock that is acquired and released', async (port) => {
    const { key } = await port.ask<api.LockResponse>('Lock', { name: newKey(), lease: leases.own });
    await port.ask('Unlock', { key: textOf(key) });
  }),
  sequence('Campaign', 'election that is won and given up', async (port) => {
    const request = { name: newKey(), lease: leases.own };
    const { leader } = await port.ask<api.CampaignResponse>('Campaign', request);
    if (leader === undefined) throw new Unsupported('a campaign returned no leader');
    const names = { name: textOf(leader.name), key: textOf(leader.key) };
    await port.ask('Resign', { leader: { ...names, rev: String(leader.rev), lease: leases.own } });
  }),
  sequence('connection', 'connection that is opened and closed', async (port) => {
    using own = port.reconnected();
    own.start('Watch', { create_request: { key: newKey() } });
    await own.call('Range', { key: base64('a') });
  }),
  {
    ...sequence(
      'connection',
      'connection that is closed before its first request',
      connectAndClose,
    ),
    canTake: (way) => isOfGrpc(way) && way.port.entrance.user === undefined,
  },
  {
    id: 'expired-lease',
    what: 'lease that expires',
    count: 500,
    proofCount: 7_500,
    takesOneWay: true,
    repeat: expireLeases,
  },
];
