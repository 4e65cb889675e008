/**
 * Authorizes commands from replicated state alone, so all members reach the same decision.
 *
 * Commands that a member proposes itself (lease expiry, checkpoints, alarms, compactions) carry no
 * login and are allowed. The same commands from clients always carry a login, possibly empty.
 */
import { kvErrors } from '../kvErrors';
import {
  NO_LEASE,
  type Command,
  type Key,
  type LeaseId,
  type Login,
  type PutRequest,
  type KvError,
  type TxnRequest,
  type UserCommand,
} from '../types';
import { ROOT_NAME, type AccessState, type UserRecord } from './accessState';
import type { KeyPermission } from './accessChange';

export interface RequiredPermission {
  readonly to: 'read' | 'write';
  readonly key: Key;
  readonly rangeEnd: Key;
}

export type KeysOfLease = (id: LeaseId) => readonly Key[];

/** Returns the error if the command is not authorized at apply time, otherwise undefined. */
export function accessRejection(
  state: AccessState,
  command: Command,
  keysOfLease: KeysOfLease,
): KvError | undefined {
  if (!state.isEnabled) return undefined;
  if (command.kind !== 'as')
    return internalKinds.has(command.kind) ? undefined : kvErrors.userNameEmpty();
  const { login, command: userCommand } = command;
  switch (userCommand.kind) {
    case 'compact':
    case 'alarm':
    case 'access':
      return rootRejection(state, login);
    default:
      return keyAccessRejection(state, login, requiredPermissionsOf(userCommand, keysOfLease));
  }
}

const internalKinds: ReadonlySet<Command['kind']> = new Set([
  'leaseRevoke',
  'leaseCheckpoint',
  'memberAttributes',
  'alarm',
  'compact',
] as const);

/** Whether members propose commands of this kind by themselves, without a login. */
export function isInternalKind(kind: Command['kind']): boolean {
  return internalKinds.has(kind);
}

/** Returns an error unless the user has the root role or authentication is disabled. */
export function rootRejection(state: AccessState, login: Login | undefined): KvError | undefined {
  if (!state.isEnabled) return undefined;
  if (login === undefined || login.user === '') return kvErrors.userNameEmpty();
  const user = userOf(state, login);
  if (user === undefined) return kvErrors.userNotFound();
  return user.roles.includes(ROOT_NAME) ? undefined : kvErrors.permissionDenied();
}

/** Returns an error unless the user has all required permissions or authentication is disabled. */
export function keyAccessRejection(
  state: AccessState,
  login: Login | undefined,
  required: readonly RequiredPermission[],
): KvError | undefined {
  if (!state.isEnabled) return undefined;
  if (login === undefined || login.user === '') return kvErrors.userNameEmpty();
  if (login.revision < state.revision) return kvErrors.accessRevisionOld();
  const user = userOf(state, login);
  if (user?.roles.includes(ROOT_NAME)) return undefined;
  const permissions = state.roles
    .filter(({ name }) => user?.roles.includes(name))
    .flatMap((role) => role.permissions);
  return required.every((requirement) => isCovered(requirement, permissions))
    ? undefined
    : kvErrors.permissionDenied();
}

export function requiredPermissionsOf(
  command: UserCommand | { readonly kind: 'txn'; readonly request: TxnRequest },
  keysOfLease: KeysOfLease,
): readonly RequiredPermission[] {
  switch (command.kind) {
    case 'put':
      return putPermissions(command.request, keysOfLease);
    case 'deleteRange': {
      const { key, rangeEnd, prevKv } = command.request;
      const write = { to: 'write', key, rangeEnd } as const;
      return prevKv ? [write, { ...write, to: 'read' }] : [write];
    }
    case 'txn':
      return txnPermissions(command.request, keysOfLease);
    case 'leaseRevoke':
      return writePermissionsFor(keysOfLease(command.id));
    default:
      return [];
  }
}

export function writePermissionsFor(keys: readonly Key[]): readonly RequiredPermission[] {
  return keys.map((key) => ({ to: 'write', key, rangeEnd: '' }));
}

function putPermissions(
  { key, lease, prevKv }: PutRequest,
  keysOfLease: KeysOfLease,
): readonly RequiredPermission[] {
  return [
    { to: 'write', key, rangeEnd: '' },
    ...(prevKv ? [{ to: 'read', key, rangeEnd: '' } as const] : []),
    // Attaching a key to a lease requires write permission on the lease's other keys.
    ...(lease === NO_LEASE ? [] : writePermissionsFor(keysOfLease(lease))),
  ];
}

function txnPermissions(
  { compare, success, failure }: TxnRequest,
  keysOfLease: KeysOfLease,
): readonly RequiredPermission[] {
  const required: RequiredPermission[] = compare.map(({ key, rangeEnd }) => ({
    to: 'read',
    key,
    rangeEnd,
  }));
  for (const op of [...success, ...failure]) {
    if (op.kind === 'range') {
      const { key, rangeEnd } = op.request;
      required.push({ to: 'read', key, rangeEnd });
    } else if (op.kind !== 'none') {
      required.push(...requiredPermissionsOf(op, keysOfLease));
    }
  }
  return required;
}

function userOf(state: AccessState, login: Login): UserRecord | undefined {
  return state.users.find(({ name }) => name === login.user);
}

/** Whether the permissions together cover every key in the range. */
function isCovered(
  { to, key, rangeEnd }: RequiredPermission,
  permissions: readonly KeyPermission[],
): boolean {
  const end = endOf(key, rangeEnd);
  let coveredUpTo = key;
  const relevantPermissions = permissions
    .filter(({ access }) => access === to || access === 'readwrite')
    .sort((a, b) => (a.key < b.key ? -1 : 1));
  for (const permission of relevantPermissions) {
    if (permission.key > coveredUpTo) return false;
    const permissionEnd = endOf(permission.key, permission.rangeEnd);
    if (permissionEnd === undefined) return true;
    if (permissionEnd > coveredUpTo) coveredUpTo = permissionEnd;
    if (end !== undefined && coveredUpTo >= end) return true;
  }
  return false;
}

/** Returns the exclusive end of a range, or undefined if the range is unbounded. */
function endOf(key: Key, rangeEnd: Key): Key | undefined {
  if (rangeEnd === '') return `${key}\0`;
  return rangeEnd === '\0' ? undefined : rangeEnd;
}
