/** The requests of authenticated users in a plan, as plain data. */
import type { RequestOf, Write } from '../../history';
import type { AccessChange } from '../../reference/kv/access/accessChange';

export interface UserWatch {
  readonly f: 'watch';
  readonly key: string;
  readonly value: { readonly end: string; readonly revision: number; readonly prevKv: boolean };
}

/** The requests that a member serves without the log. A read-only transaction is one too. */
export type UserRead =
  | RequestOf<'range' | 'leaseKeepAlive' | 'leaseTimeToLive' | 'leaseLeases'>
  | UserWatch;

export type UserWrite = Write | { readonly f: 'access'; readonly value: AccessChange };

export type UserRequest = UserRead | UserWrite;

export interface PlannedUserRequest {
  readonly atMs: number;
  /** The member that receives the request. With `leader`, the request waits until there is one. */
  readonly member: number | 'leader';
  /** The user's name; empty for a client that has not logged in. */
  readonly user: string;
  readonly request: UserRequest | { readonly f: 'defragment' };
}

/** Nobody renews a lease with this TTL for long, so it must have expired when a run ends. */
export const SHORT_TTL_SECONDS = 1;

export function describeUserRequest(user: string, request: PlannedUserRequest['request']): string {
  return `${user === '' ? 'anonymous' : user}: ${describeArguments(request)}`;
}

export function describePlannedUserRequest(planned: PlannedUserRequest): string {
  const { atMs, member, user, request } = planned;
  const at = member === 'leader' ? 'the leader' : `n${member}`;
  return `${atMs} ms: ${describeUserRequest(user, request)} at ${at}`;
}

function describeArguments(request: PlannedUserRequest['request']): string {
  if (request.f === 'defragment') return request.f;
  if (request.f !== 'access') {
    const key = 'key' in request ? ` ${JSON.stringify(request.key)}` : '';
    return `${request.f}${key} ${JSON.stringify(request.value)}`;
  }
  const { change, user, role, permission } = request.value;
  const range = permission.key === '' ? '' : JSON.stringify(permission);
  return [change, user, role, range].filter((part) => part !== '').join(' ');
}
