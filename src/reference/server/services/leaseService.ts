/**
 * The Lease service. Grants and revocations go through the log; a renewal only moves a deadline on
 * the leader. The header of a renewal's response is built *before* the renewal, so its revision is
 * one at which the lease was still alive.
 */
import type { UntypedServiceImplementation } from '@grpc/grpc-js';
import type { LeaseKeepAliveRequest, LeaseKeepAliveResponse, LeaseService } from '../../../api';
import { NO_LEASE } from '../../kv/types';
import { toNumber } from './fromWire';
import { bidiHandler, headerAt, unaryHandlers, type UnaryMethods } from './handler';
import type { ServiceContext } from './serviceContext';
import { checkKeys } from './logins';
import { proposeCommand } from './proposing';

export function leaseHandlers(context: ServiceContext): UntypedServiceImplementation {
  return {
    ...unaryHandlers(context, methods),
    leaseKeepAlive: bidiHandler(context, async ({ ID }: LeaseKeepAliveRequest, login) => {
      const { leases } = context.backend;
      checkKeys(context, login, { kind: 'keepAlive', id: ID, leases });
      const header = headerAt(context);
      const ttlSeconds = await leases.renew(ID);
      return { header, ID, TTL: BigInt(ttlSeconds ?? 0) } satisfies LeaseKeepAliveResponse;
    }),
  };
}

const methods: UnaryMethods<typeof LeaseService> = {
  async leaseGrant(context, request, login) {
    const requestedTtl = toNumber(request.TTL);
    // An excessive TTL is not rejected until apply, so that alarm errors take priority, as in etcd.
    const id = request.ID === NO_LEASE ? context.backend.leases.newId() : request.ID;
    const ttlSeconds = Math.max(requestedTtl, context.backend.leases.ttlSecondsMin);
    const command = { kind: 'leaseGrant', id, ttlSeconds } as const;
    const { result, revision } = await proposeCommand(context, command, 0, login);
    const header = headerAt(context, revision);
    return { header, ID: result.id, TTL: BigInt(result.ttlSeconds), error: '' };
  },

  async leaseRevoke(context, request, login) {
    const command = { kind: 'leaseRevoke', id: request.ID } as const;
    const { revision } = await proposeCommand(context, command, 0, login);
    return { header: headerAt(context, revision) };
  },

  async leaseTimeToLive(context, { ID, keys: wantsKeys }, login) {
    checkKeys(context, login, { kind: 'timeToLive', shownKeys: [] });
    const leaseTime = await context.backend.leases.timeToLive(ID);
    const header = headerAt(context);
    if (leaseTime === undefined) return { header, ID, TTL: -1n, grantedTTL: 0n, keys: [] };
    const keys = wantsKeys ? context.backend.leases.keys(ID) : [];
    checkKeys(context, login, { kind: 'timeToLive', shownKeys: keys });
    return {
      header,
      ID,
      TTL: BigInt(leaseTime.remainingSeconds),
      grantedTTL: BigInt(leaseTime.grantedSeconds),
      keys: keys.map((key) => Buffer.from(key, 'latin1')),
    };
  },

  leaseLeases(context, _, login) {
    const ids = context.backend.leases.all();
    checkKeys(context, login, { kind: 'leases', ids, leases: context.backend.leases });
    return { header: headerAt(context), leases: ids.map((ID) => ({ ID })) };
  },
};
