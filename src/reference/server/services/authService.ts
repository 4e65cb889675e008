/** The Auth service. Changes go through the Raft log; passwords are hashed before proposing. */
import { randomBytes } from 'node:crypto';
import type { UntypedServiceImplementation } from '@grpc/grpc-js';
import type { Permission_Type } from '../../../api';
import {
  type AuthenticateRequest,
  type AuthenticateResponse,
  type AuthRoleAddRequest,
  type AuthRoleDeleteRequest,
  type AuthRoleGetRequest,
  type AuthRoleGrantPermissionRequest,
  type AuthRoleRevokePermissionRequest,
  type AuthUserAddRequest,
  type AuthUserChangePasswordRequest,
  type AuthUserDeleteRequest,
  type AuthUserGetRequest,
  type AuthUserGrantRoleRequest,
  type AuthUserRevokeRoleRequest,
} from '../../../api';
import { noPermission, ROOT_NAME } from '../../kv/access/accessState';
import type { PermissionType, AccessChange, KeyPermission } from '../../kv/access/accessChange';
import { rootRejection } from '../../kv/access/accessChecks';
import { kvErrors } from '../../kv/kvErrors';
import type { Login } from '../../kv/types';
import { toKey } from './fromWire';
import { headerAt, unaryHandler } from './handler';
import type { ServiceContext } from './serviceContext';
import { accessStateOf, makeToken } from './logins';
import { hashPassword, isPassword } from './passwords';
import { proposeCommand } from './proposing';

const SECRET_BYTES = 32;
const accessTypes = ['read', 'write', 'readwrite'] as const satisfies readonly PermissionType[];

export function authHandlers(context: ServiceContext): UntypedServiceImplementation {
  const auth = new AuthCalls(context);
  /** Creates a handler that proposes one change to users, roles or the auth setting. */
  const changeHandler = <Request>(
    changeOf: (request: Request) => Partial<AccessChange> | Promise<Partial<AccessChange>>,
  ) =>
    unaryHandler(context, async (request: Request, _, login) =>
      auth.change(await changeOf(request), login),
    );
  return {
    authEnable: changeHandler(() => ({
      change: 'enable',
      secret: binaryString(randomBytes(SECRET_BYTES)),
    })),
    authDisable: changeHandler(() => ({ change: 'disable' })),
    authStatus: unaryHandler(context, (_request, _, login) => auth.status(login)),
    authenticate: unaryHandler(
      context,
      (request: AuthenticateRequest) => auth.authenticate(request),
      { withoutLogin: true },
    ),
    userAdd: changeHandler(async ({ name, password, options }: AuthUserAddRequest) => ({
      change: 'addUser',
      user: encodeName(name),
      secret: options?.noPassword === true ? '' : await hashPassword(password, context.hashCost),
    })),
    userGet: unaryHandler(context, (request: AuthUserGetRequest, _, login) =>
      auth.user(request, login),
    ),
    userList: unaryHandler(context, (_request, _, login) => auth.users(login)),
    userDelete: changeHandler(({ name }: AuthUserDeleteRequest) => {
      return { change: 'deleteUser', user: encodeName(name) };
    }),
    userChangePassword: changeHandler(
      async ({ name, password }: AuthUserChangePasswordRequest) => ({
        change: 'changePassword',
        user: encodeName(name),
        secret: await hashPassword(password, context.hashCost),
      }),
    ),
    userGrantRole: changeHandler(({ user, role }: AuthUserGrantRoleRequest) => {
      return { change: 'grantRole', user: encodeName(user), role: encodeName(role) };
    }),
    userRevokeRole: changeHandler(({ name, role }: AuthUserRevokeRoleRequest) => {
      return { change: 'revokeRole', user: encodeName(name), role: encodeName(role) };
    }),
    roleAdd: changeHandler(({ name }: AuthRoleAddRequest) => {
      return { change: 'addRole', role: encodeName(name) };
    }),
    roleGet: unaryHandler(context, (request: AuthRoleGetRequest, _, login) =>
      auth.role(request, login),
    ),
    roleList: unaryHandler(context, (_request, _, login) => auth.roles(login)),
    roleDelete: changeHandler(({ role }: AuthRoleDeleteRequest) => {
      return { change: 'deleteRole', role: encodeName(role) };
    }),
    roleGrantPermission: changeHandler(({ name, perm }: AuthRoleGrantPermissionRequest) => {
      if (perm === undefined) throw kvErrors.permissionNotGiven();
      const access = (accessTypes as readonly PermissionType[])[perm.permType] ?? 'read';
      const permission = { access, key: toKey(perm.key), rangeEnd: toKey(perm.rangeEnd) };
      return { change: 'grantPermission', role: encodeName(name), permission };
    }),
    roleRevokePermission: changeHandler(
      ({ role, key, rangeEnd }: AuthRoleRevokePermissionRequest) => {
        const permission = { ...noPermission, key: toKey(key), rangeEnd: toKey(rangeEnd) };
        return { change: 'revokePermission', role: encodeName(role), permission };
      },
    ),
  };
}

class AuthCalls {
  constructor(private readonly context: ServiceContext) {}

  async change(change: Partial<AccessChange>, login: Login | undefined) {
    const defaults = { user: '', role: '', secret: '', permission: noPermission };
    const request = { ...defaults, ...change } as AccessChange;
    const { revision } = await proposeCommand(this.context, { kind: 'access', request }, 0, login);
    return { header: headerAt(this.context, revision) };
  }

  async status(login: Login | undefined) {
    const { isEnabled, revision } = await this.readAccessState();
    if (isEnabled && login?.user === '') throw kvErrors.userNameEmpty();
    return { header: this.header(), enabled: isEnabled, authRevision: BigInt(revision) };
  }

  async authenticate({ name, password }: AuthenticateRequest): Promise<AuthenticateResponse> {
    const stateBefore = await this.readAccessState();
    if (!stateBefore.isEnabled) throw kvErrors.loginNotEnabled();
    const candidate = stateBefore.users.find((item) => item.name === encodeName(name));
    const passwordMatches = await isPassword(
      password,
      candidate?.password ?? '',
      this.context.hashCost,
    );
    // Hashing took time, so check the user against the current state again.
    const state = accessStateOf(this.context);
    const user = state.users.find((item) => item.name === candidate?.name);
    if (!passwordMatches || user === undefined || user.since !== candidate?.since)
      throw kvErrors.loginFailed();
    return { header: this.header(), token: makeToken(state, user, Date.now()) };
  }

  async user({ name }: AuthUserGetRequest, login: Login | undefined) {
    const { users } = await this.readAccessState(login, login?.user === encodeName(name));
    const user = users.find((item) => item.name === encodeName(name));
    if (user === undefined) throw kvErrors.userNotFound();
    return { header: this.header(), roles: user.roles.map(decodeName) };
  }

  async users(login: Login | undefined) {
    const { users } = await this.readAccessState(login, false);
    return { header: this.header(), users: users.map((item) => decodeName(item.name)) };
  }

  async role({ role: name }: AuthRoleGetRequest, login: Login | undefined) {
    const currentUser = accessStateOf(this.context).users.find((item) => item.name === login?.user);
    const { roles } = await this.readAccessState(
      login,
      currentUser?.roles.includes(encodeName(name)) ?? false,
    );
    const role = roles.find((item) => item.name === encodeName(name));
    if (role === undefined) throw kvErrors.roleNotFound();
    const allKeys = { access: 'readwrite', key: '', rangeEnd: '\0' } as const;
    const perm = (role.name === ROOT_NAME ? [allKeys] : role.permissions).map(permissionToWire);
    return { header: this.header(), perm };
  }

  async roles(login: Login | undefined) {
    const { roles } = await this.readAccessState(login, false);
    return { header: this.header(), roles: roles.map((item) => decodeName(item.name)) };
  }

  /** Reads the auth state linearizably. Requires root, unless the caller reads its own record. */
  private async readAccessState(login?: Login, isOwnRecord = true) {
    await this.context.backend.linearizableRead();
    const state = accessStateOf(this.context);
    const rejection = isOwnRecord ? undefined : rootRejection(state, login);
    if (rejection !== undefined) throw rejection;
    return state;
  }

  private header() {
    return headerAt(this.context, this.context.backend.view.revision);
  }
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
  return binaryString(Buffer.from(name));
}

function decodeName(text: string): string {
  return Buffer.from(text, 'latin1').toString();
}

function binaryString(bytes: Buffer): string {
  return bytes.toString('latin1');
}
