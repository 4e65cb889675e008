/** The Auth service. Changes go through the Raft log; passwords are hashed before proposing. */
import { randomBytes } from 'node:crypto';
import type { UntypedServiceImplementation } from '@grpc/grpc-js';
import type { Permission_Type, AuthService } from '../../../api';
import { noPermission, ROOT_NAME, type AccessState } from '../../kv/access/accessState';
import type { PermissionType, AccessChange, KeyPermission } from '../../kv/access/accessChange';
import { rootRejection } from '../../kv/access/accessChecks';
import { kvErrors } from '../../kv/kvErrors';
import type { Login } from '../../kv/types';
import { toKey } from './fromWire';
import { headerAt, unaryHandlers, type UnaryMethods } from './handler';
import type { ServiceContext } from './serviceContext';
import { makeToken } from './logins';
import { hashPassword, isPassword } from './passwords';
import { proposeCommand } from './proposing';

const SECRET_BYTES = 32;
const accessTypes = ['read', 'write', 'readwrite'] as const satisfies readonly PermissionType[];

export function authHandlers(context: ServiceContext): UntypedServiceImplementation {
  return unaryHandlers(context, methods, (name) => ({ withoutLogin: name === 'authenticate' }));
}

type Change = Partial<AccessChange> & Pick<AccessChange, 'change'>;

/** Creates a method that proposes one change to users, roles or the auth setting. */
function changing<Request>(
  changeOf: (request: Request, context: ServiceContext) => Change | Promise<Change>,
) {
  return async (context: ServiceContext, wire: Request, login: Login | undefined) => {
    const { user = '', role = '', ...change } = await changeOf(wire, context);
    const names = { user: encodeName(user), role: encodeName(role) };
    const request = { ...names, secret: '', permission: noPermission, ...change };
    const { revision } = await proposeCommand(context, { kind: 'access', request }, 0, login);
    return { header: headerAt(context, revision) };
  };
}

const methods: UnaryMethods<typeof AuthService> = {
  authEnable: changing(() => ({ change: 'enable', secret: toKey(randomBytes(SECRET_BYTES)) })),
  authDisable: changing(() => ({ change: 'disable' })),
  userAdd: changing(async ({ name, password, options }, { hashCost }) => ({
    change: 'addUser',
    user: name,
    secret: options?.noPassword === true ? '' : await hashPassword(password, hashCost),
  })),
  userDelete: changing(({ name }) => ({ change: 'deleteUser', user: name })),
  userChangePassword: changing(async ({ name, password }, { hashCost }) => ({
    change: 'changePassword',
    user: name,
    secret: await hashPassword(password, hashCost),
  })),
  userGrantRole: changing(({ user, role }) => ({ change: 'grantRole', user, role })),
  userRevokeRole: changing(({ name, role }) => ({ change: 'revokeRole', user: name, role })),
  roleAdd: changing(({ name }) => ({ change: 'addRole', role: name })),
  roleDelete: changing(({ role }) => ({ change: 'deleteRole', role })),
  roleGrantPermission: changing(({ name, perm }) => {
    if (perm === undefined) throw kvErrors.permissionNotGiven();
    const access = (accessTypes as readonly PermissionType[])[perm.permType] ?? 'read';
    const permission = { access, key: toKey(perm.key), rangeEnd: toKey(perm.rangeEnd) };
    return { change: 'grantPermission', role: name, permission };
  }),
  roleRevokePermission: changing(({ role, key, rangeEnd }) => {
    const permission = { ...noPermission, key: toKey(key), rangeEnd: toKey(rangeEnd) };
    return { change: 'revokePermission', role, permission };
  }),

  async authStatus(context, _, login) {
    const { isEnabled, revision } = await readAccessState(context);
    if (isEnabled && login?.user === '') throw kvErrors.userNameEmpty();
    return { header: headerAt(context), enabled: isEnabled, authRevision: BigInt(revision) };
  },

  async authenticate(context, { name, password }) {
    const stateBefore = await readAccessState(context);
    if (!stateBefore.isEnabled) throw kvErrors.loginNotEnabled();
    const candidate = stateBefore.users.find((item) => item.name === encodeName(name));
    const passwordMatches = await isPassword(password, candidate?.password ?? '', context.hashCost);
    // Hashing took time, so check the user against the current state again.
    const state = context.backend.access;
    const user = state.users.find((item) => item.name === candidate?.name);
    if (!passwordMatches || user === undefined || user.since !== candidate?.since)
      throw kvErrors.loginFailed();
    return { header: headerAt(context), token: makeToken(state, user, Date.now()) };
  },

  async userGet(context, { name }, login) {
    const { users } = await readAccessState(context, login, login?.user === encodeName(name));
    const user = users.find((item) => item.name === encodeName(name));
    if (user === undefined) throw kvErrors.userNotFound();
    return { header: headerAt(context), roles: user.roles.map(decodeName) };
  },

  async userList(context, _, login) {
    const { users } = await readAccessState(context, login, false);
    return { header: headerAt(context), users: users.map((item) => decodeName(item.name)) };
  },

  async roleGet(context, { role: name }, login) {
    const currentUser = context.backend.access.users.find((item) => item.name === login?.user);
    const isOwnRole = currentUser?.roles.includes(encodeName(name)) ?? false;
    const { roles } = await readAccessState(context, login, isOwnRole);
    const role = roles.find((item) => item.name === encodeName(name));
    if (role === undefined) throw kvErrors.roleNotFound();
    const allKeys = { access: 'readwrite', key: '', rangeEnd: '\0' } as const;
    const perm = (role.name === ROOT_NAME ? [allKeys] : role.permissions).map(permissionToWire);
    return { header: headerAt(context), perm };
  },

  async roleList(context, _, login) {
    const { roles } = await readAccessState(context, login, false);
    return { header: headerAt(context), roles: roles.map((item) => decodeName(item.name)) };
  },
};

/** Reads the auth state linearizably. Requires root, unless the caller reads its own record. */
async function readAccessState(
  { backend }: ServiceContext,
  login?: Login,
  isOwnRecord = true,
): Promise<AccessState> {
  await backend.linearizableRead();
  const rejection = isOwnRecord ? undefined : rootRejection(backend.access, login);
  if (rejection !== undefined) throw rejection;
  return backend.access;
}

function permissionToWire({ access, key, rangeEnd }: KeyPermission) {
  return {
    permType: accessTypes.indexOf(access) as Permission_Type,
    key: Buffer.from(key, 'latin1'),
    rangeEnd: Buffer.from(rangeEnd, 'latin1'),
  };
}

/** Converts a name to the binary string (one character per byte) that the state stores. */
function encodeName(name: string): string {
  return toKey(Buffer.from(name));
}

function decodeName(text: string): string {
  return Buffer.from(text, 'latin1').toString();
}
