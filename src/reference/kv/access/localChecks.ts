/**
 * The access control that a member performs by itself: for requests that never enter the log, and
 * before it proposes a command. The gRPC services and the simulator share this code.
 */
import type { Command, Key, KvError, LeaseId, Login, TxnRequest, UserCommand } from '../types';
import {
  isInternalKind,
  keyAccessRejection,
  requiredPermissionsOf,
  writePermissionsFor,
  type RequiredPermission,
} from './accessChecks';
import { noAccessControl, type AccessState } from './accessState';

/** A request that a member serves from its own state, with the facts that its check needs. */
export type LocalRequest =
  | { readonly kind: 'range' | 'watch'; readonly key: Key; readonly rangeEnd: Key }
  | { readonly kind: 'readTxn'; readonly request: TxnRequest }
  | { readonly kind: 'keepAlive'; readonly id: LeaseId; readonly leases: AttachedKeys }
  | { readonly kind: 'timeToLive'; readonly shownKeys: readonly Key[] }
  | { readonly kind: 'leases'; readonly ids: readonly LeaseId[]; readonly leases: AttachedKeys };

/** Looks up the keys of a lease. That takes a scan, so it is done only if auth is enabled. */
export interface AttachedKeys {
  keys(id: LeaseId): readonly Key[];
}

/** Returns an error unless the user may make the request or authentication is disabled. */
export function localRejection(
  state: AccessState,
  login: Login | undefined,
  request: LocalRequest,
): KvError | undefined {
  if (!state.isEnabled) return undefined;
  return keyAccessRejection(state, login, permissionsFor(request));
}

function permissionsFor(request: LocalRequest): readonly RequiredPermission[] {
  switch (request.kind) {
    case 'range':
      return [{ to: 'read', key: request.key, rangeEnd: request.rangeEnd }];
    case 'watch': {
      const key = request.key === '' ? '\0' : request.key;
      return [{ to: 'read', key, rangeEnd: request.rangeEnd }];
    }
    case 'readTxn':
      return requiredPermissionsOf({ kind: 'txn', request: request.request }, () => []);
    case 'keepAlive':
      return writePermissionsFor(request.leases.keys(request.id));
    case 'timeToLive':
      return readAccess(request.shownKeys);
    case 'leases':
      // As in etcd, listing leases requires read permission on every key attached to them.
      return request.ids.flatMap((id) => readAccess(request.leases.keys(id)));
  }
}

function readAccess(keys: readonly Key[]): readonly RequiredPermission[] {
  return keys.map((key) => ({ to: 'read', key, rangeEnd: '' }));
}

/**
 * Attaches the login to a client's command. Auth may be enabled by the time the command is applied,
 * even if this member, which may lag, knows of no user yet. A command that members also propose
 * themselves therefore always gets a login: without one, it would count as the member's own.
 */
export function withLogin(
  { revision }: AccessState,
  command: UserCommand,
  login: Login | undefined,
): Command {
  const hasNoUsers = login === undefined && revision === noAccessControl.revision;
  if (hasNoUsers && !isInternalKind(command.kind)) return command;
  return { kind: 'as', login: login ?? { user: '', revision }, command };
}
