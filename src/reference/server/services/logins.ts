/**
 * Auth tokens and permission checks. A token holds its user and expiry, and is signed with a
 * replicated secret, so every member accepts it, even after a restart. It becomes invalid when
 * authentication is enabled again, or when the user is deleted or changes password.
 */
import { createHmac, timingSafeEqual } from 'node:crypto';
import type { Metadata } from '@grpc/grpc-js';
import { keyAccessRejection, rootRejection } from '../../kv/access/accessChecks';
import type { AccessState, UserRecord } from '../../kv/access/accessState';
import { localRejection, type LocalRequest } from '../../kv/access/localChecks';
import { kvErrors } from '../../kv/kvErrors';
import type { Login } from '../../kv/types';
import type { ServiceContext } from './serviceContext';

/** Token lifetime: etcd's default for simple tokens. */
const TTL_MS = 300_000;

/** Who may call a method: any authenticated user, or only root. */
export type Audience = 'users' | 'root';

export function makeToken(state: AccessState, { name, since }: UserRecord, nowMs: number): string {
  const claim = `${Buffer.from(name, 'latin1').toString('base64url')}.${since}.${nowMs + TTL_MS}`;
  return `${claim}.${signatureOf(state, claim)}`;
}

/** Returns the caller's login; undefined if auth is off. Throws KvError for an invalid token. */
export function loginOf(context: ServiceContext, metadata: Metadata): Login | undefined {
  const state = context.backend.access;
  if (!state.isEnabled) return undefined;
  const { revision } = state;
  const token = metadata.get('token')[0] ?? metadata.get('authorization')[0];
  if (token === undefined) return { user: '', revision };
  return { user: userOfToken(state, token.toString().replace(/^Bearer /, '')), revision };
}

/** Returns the login at the current auth revision, which may change during a long call. */
export function renewedLogin(context: ServiceContext, login: Login | undefined): Login | undefined {
  return login && { ...login, revision: context.backend.access.revision };
}

function userOfToken(state: AccessState, token: string): string {
  const lastDot = token.lastIndexOf('.');
  const claim = token.slice(0, Math.max(lastDot, 0));
  const actual = Buffer.from(token.slice(lastDot + 1));
  const expected = Buffer.from(signatureOf(state, claim));
  const [encodedName = '', since, expiresAtMs] = claim.split('.');
  const name = Buffer.from(encodedName, 'base64url').toString('latin1');
  const user = state.users.find((candidate) => candidate.name === name);
  const isGenuine = actual.length === expected.length && timingSafeEqual(actual, expected);
  if (!isGenuine || user?.since !== Number(since) || Number(expiresAtMs) < Date.now()) {
    throw kvErrors.invalidToken();
  }
  return name;
}

function signatureOf({ secret }: AccessState, claim: string): string {
  return createHmac('sha256', Buffer.from(secret, 'latin1')).update(claim).digest('base64url');
}

/** Throws KvError unless the caller belongs to `audience`: root only, or any logged-in user. */
export function checkAudience(
  context: ServiceContext,
  login: Login | undefined,
  audience: Audience,
): void {
  const state = context.backend.access;
  const rejection =
    audience === 'root' ? rootRejection(state, login) : keyAccessRejection(state, login, []);
  if (rejection !== undefined) throw rejection;
}

/** Throws KvError unless the local state permits the user to make this request. */
export function checkKeys(
  context: ServiceContext,
  login: Login | undefined,
  request: LocalRequest,
): void {
  const rejection = localRejection(context.backend.access, login, request);
  if (rejection !== undefined) throw rejection;
}
