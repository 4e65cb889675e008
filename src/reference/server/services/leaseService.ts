/**
 * The Lease service. Grants and revocations go through the log; a renewal only moves a deadline on
 * the leader. The header of a renewal's response is built *before* the renewal, so its revision is
 * one at which the lease was still alive.
 */
import type { UntypedServiceImplementation } from '@grpc/grpc-js';
import type {
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseLeasesResponse,
  LeaseRevokeRequest,
  LeaseRevokeResponse,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
} from '../../../api';
import { NO_LEASE, type Login } from '../../kv/types';
import type { LeaseBackend } from './backend';
import { toNumber } from './fromWire';
import { bidiHandler, headerAt, unaryHandler } from './handler';
import type { ServiceContext } from './serviceContext';
import { checkKeys } from './logins';
import { proposeCommand } from './proposing';

export function leaseHandlers(
  context: ServiceContext,
  leases: LeaseBackend,
): UntypedServiceImplementation {
  const calls = new LeaseCalls(context, leases);
  return {
    leaseGrant: unaryHandler(context, (request: LeaseGrantRequest, _, login) =>
      calls.grant(request, login),
    ),
    leaseRevoke: unaryHandler(context, (request: LeaseRevokeRequest, _, login) =>
      calls.revoke(request, login),
    ),
    leaseKeepAlive: bidiHandler(context, (request: LeaseKeepAliveRequest, login) =>
      calls.keepAlive(request, login),
    ),
    leaseTimeToLive: unaryHandler(context, (request: LeaseTimeToLiveRequest, _, login) =>
      calls.timeToLive(request, login),
    ),
    leaseLeases: unaryHandler(context, (_request, _, login) => calls.leases(login)),
  };
}

class LeaseCalls {
  constructor(
    private readonly context: ServiceContext,
    private readonly backend: LeaseBackend,
  ) {}

  async grant(request: LeaseGrantRequest, login: Login | undefined): Promise<LeaseGrantResponse> {
    const requestedTtl = toNumber(request.TTL);
    // An excessive TTL is not rejected until apply, so that alarm errors take priority, as in etcd.
    const id = request.ID === NO_LEASE ? this.backend.newId() : request.ID;
    const ttlSeconds = Math.max(requestedTtl, this.backend.ttlSecondsMin);
    const command = { kind: 'leaseGrant', id, ttlSeconds } as const;
    const { result, revision } = await proposeCommand(this.context, command, 0, login);
    const header = headerAt(this.context, revision);
    return { header, ID: result.id, TTL: BigInt(result.ttlSeconds), error: '' };
  }

  async revoke(
    request: LeaseRevokeRequest,
    login: Login | undefined,
  ): Promise<LeaseRevokeResponse> {
    const command = { kind: 'leaseRevoke', id: request.ID } as const;
    const { revision } = await proposeCommand(this.context, command, 0, login);
    const header = headerAt(this.context, revision);
    return { header };
  }

  async keepAlive(
    request: LeaseKeepAliveRequest,
    login: Login | undefined,
  ): Promise<LeaseKeepAliveResponse> {
    checkKeys(this.context, login, { kind: 'keepAlive', id: request.ID, leases: this.backend });
    const header = this.header();
    const ttlSeconds = await this.backend.renew(request.ID);
    return { header, ID: request.ID, TTL: BigInt(ttlSeconds ?? 0) };
  }

  async timeToLive(
    request: LeaseTimeToLiveRequest,
    login: Login | undefined,
  ): Promise<LeaseTimeToLiveResponse> {
    const { ID } = request;
    checkKeys(this.context, login, { kind: 'timeToLive', shownKeys: [] });
    const leaseTime = await this.backend.timeToLive(ID);
    const header = this.header();
    if (leaseTime === undefined) return { header, ID, TTL: -1n, grantedTTL: 0n, keys: [] };
    const keys = request.keys ? this.backend.keys(ID) : [];
    checkKeys(this.context, login, { kind: 'timeToLive', shownKeys: keys });
    return {
      header,
      ID,
      TTL: BigInt(leaseTime.remainingSeconds),
      grantedTTL: BigInt(leaseTime.grantedSeconds),
      keys: keys.map((key) => Buffer.from(key, 'latin1')),
    };
  }

  leases(login: Login | undefined): LeaseLeasesResponse {
    const ids = this.backend.all();
    checkKeys(this.context, login, { kind: 'leases', ids, leases: this.backend });
    return { header: this.header(), leases: ids.map((ID) => ({ ID })) };
  }

  private header() {
    return headerAt(this.context, this.context.backend.view.revision);
  }
}
