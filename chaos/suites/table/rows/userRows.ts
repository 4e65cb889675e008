/** Rows of users, roles and authentication. Each leaves the store as it found it. */
import { AuthService, Permission_Type as Access, type Permission } from '../../../../src/api';
import { toBuffer } from '../../../../src/etcd/client';
import { op, type EtcdRequest } from '../../../../src/history';
import { assertEqual, assertThat, ifSupported, Untestable } from '../assertions';
import { allWith, type RowDefinition } from '../rowDefinition';
import type { RowContext } from '../rowContext';

const ROOT = 'root';
const PASSWORD = 'first';

/** The users and roles of one row. */
class Accounts implements AsyncDisposable {
  /** Two names that no other row has. */
  readonly names: readonly [string, string];
  private readonly undos: (() => Promise<unknown>)[] = [];

  constructor(private readonly ctx: RowContext) {
    this.names = [`crucible-${ctx.leaseId}-a`, `crucible-${ctx.leaseId}-b`];
  }

  /** Returns the row's own entries of a list as `a b`. */
  among(list: readonly string[]): string {
    return list
      .flatMap((name) => (this.names.includes(name) ? name.at(-1) : []))
      .sort()
      .join(' ');
  }

  async addUser(name: string, noPassword = false): Promise<void> {
    const user = {
      name,
      password: noPassword ? '' : PASSWORD,
      options: { noPassword },
      hashedPassword: '',
    };
    await this.ctx.call(AuthService.userAdd, user);
    this.undos.push(() => this.ctx.call(AuthService.userDelete, { name }));
  }

  async addRole(role: string, user?: string): Promise<void> {
    await this.ctx.call(AuthService.roleAdd, { name: role });
    this.undos.push(() => this.ctx.call(AuthService.roleDelete, { role }));
    if (user !== undefined) await this.ctx.call(AuthService.userGrantRole, { user, role });
  }

  /** Lets a role use the range from `a` to `c`, and read the key `d`. */
  async permit(name: string): Promise<Permission> {
    const key = (suffix: string): Buffer => toBuffer(this.ctx.key + suffix);
    const range = { permType: Access.READWRITE, key: key('a'), rangeEnd: key('c') };
    for (const perm of [{ permType: Access.READ, key: key('d'), rangeEnd: toBuffer('') }, range])
      await this.ctx.call(AuthService.roleGrantPermission, { name, perm });
    return range;
  }

  /** Returns undefined if the store rejects the login. */
  async tokenOf(name: string, password = PASSWORD): Promise<string | undefined> {
    return (await ifSupported(this.ctx.call(AuthService.authenticate, { name, password })))?.token;
  }

  async isServed(request: EtcdRequest, token?: string): Promise<boolean> {
    const pending = this.ctx.client.send(request, { ...this.ctx.options, ...(token && { token }) });
    return (await ifSupported(this.ctx.served(pending))) !== undefined;
  }

  async whileEnabled(use: (rootToken: string) => Promise<void>): Promise<void> {
    const { ctx } = this;
    if (ctx.settings.hasLogin) throw new Untestable('authentication must stay on for this run');
    await this.addUser(ROOT);
    await this.addRole(ROOT, ROOT);
    await ctx.call(AuthService.authEnable, {});
    const token = await this.tokenOf(ROOT);
    assertThat(token, 'root gets no token after authentication is enabled');
    try {
      await use(token);
    } finally {
      await ctx.served(ctx.client.call(AuthService.authDisable, {}, { ...ctx.options, token }));
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const undo of this.undos) await undo().catch(() => undefined);
  }
}

function withAccounts(
  run: (ctx: RowContext, accounts: Accounts, a: string, b: string) => Promise<void>,
): RowDefinition['run'] {
  return async (ctx) => {
    await using accounts = new Accounts(ctx);
    await run(ctx, accounts, ...accounts.names);
  };
}

const loginRows = allWith(
  { mayDestroy: 'all access' },
  {
    'enable and disable authentication': {
      source: 'Auth.AuthEnable',
      tests: ['Auth.AuthEnable'],
      category: 'access',
      run: withAccounts(async (ctx, accounts) => {
        const read = op.range(ctx.key);
        await accounts.whileEnabled(async (token) => {
          assertThat(!(await accounts.isServed(read)), 'a read without a token is served');
          assertThat(
            await accounts.isServed(read, token),
            'a read with the token of root is rejected',
          );
        });
        assertThat(
          await accounts.isServed(read),
          'a read still needs a token after it is disabled',
        );
      }),
    },
    'auth status': {
      source: 'Auth.AuthStatus',
      run: withAccounts(async (ctx, accounts) => {
        const before = await ctx.call(AuthService.authStatus, {});
        await accounts.whileEnabled(async (token) => {
          const { value } = await ctx.served(
            ctx.client.call(AuthService.authStatus, {}, { ...ctx.options, token }),
          );
          assertThat(value.enabled, 'reports that it is off while it is on');
          assertThat(
            value.authRevision > before.authRevision,
            'a new user does not raise the revision',
          );
        });
        assertThat(
          !(await ctx.call(AuthService.authStatus, {})).enabled,
          'reports that it is on while it is off',
        );
      }),
    },
    'a login needs the current password': {
      source: 'Auth.UserChangePassword',
      category: 'access',
      run: withAccounts(async (ctx, accounts, name, other) => {
        await accounts.addUser(name);
        await ifSupported(accounts.addUser(other, true));
        await ctx.call(AuthService.userChangePassword, {
          name,
          password: 'second',
          hashedPassword: '',
        });
        await accounts.whileEnabled(async () => {
          assertThat(!(await accounts.tokenOf(name)), 'the old password is accepted');
          assertThat(await accounts.tokenOf(name, 'second'), 'the new password is rejected');
          assertThat(!(await accounts.tokenOf(other, '')), 'a user without a password can log in');
        });
      }),
    },
    'a user may do only what its roles permit': {
      source: 'Auth.RoleGrantPermission',
      category: 'access',
      run: withAccounts(async ({ key }, accounts, name) => {
        await accounts.addUser(name);
        await accounts.addRole(name, name);
        await accounts.permit(name);
        await accounts.whileEnabled(async () => {
          const token = await accounts.tokenOf(name);
          const served: string[] = [];
          for (const suffix of ['b', 'c', 'd'])
            for (const request of [op.range(key + suffix), op.put(key + suffix, '1')])
              if (await accounts.isServed(request, token)) served.push(`${request.f} ${suffix}`);
          assertEqual(served, ['range b', 'put b', 'range d'], 'the requests that are served');
        });
      }),
    },
  },
);

export const userRows = allWith(
  { needs: 'ownStore' },
  {
    'add, list and delete a user': {
      source: 'Auth.UserDelete',
      tests: ['Auth.UserAdd'],
      run: withAccounts(async (ctx, accounts, a, b) => {
        const list = async () => accounts.among((await ctx.call(AuthService.userList, {})).users);
        for (const name of [a, b]) await accounts.addUser(name);
        assertEqual(await list(), 'a b', 'the new users');
        await ctx.call(AuthService.userDelete, { name: a });
        assertEqual(await list(), 'b', 'the users after a is deleted');
      }),
    },
    'add, list and delete a role': {
      source: 'Auth.RoleDelete',
      tests: ['Auth.RoleAdd'],
      run: withAccounts(async (ctx, accounts, a, b) => {
        const list = async () => accounts.among((await ctx.call(AuthService.roleList, {})).roles);
        for (const name of [a, b]) await accounts.addRole(name);
        assertEqual(await list(), 'a b', 'the new roles');
        await ctx.call(AuthService.roleDelete, { role: a });
        assertEqual(await list(), 'b', 'the roles after a is deleted');
      }),
    },
    'grant a permission to a role': {
      source: 'Auth.RoleRevokePermission',
      run: withAccounts(async (ctx, accounts, role) => {
        const textOf = ({ permType, key, rangeEnd }: Permission): string =>
          [Access[permType], key, rangeEnd].join(' ').replaceAll(ctx.key, '').trim();
        const list = async () =>
          (await ctx.call(AuthService.roleGet, { role })).perm.map(textOf).sort();
        await accounts.addRole(role);
        const range = await accounts.permit(role);
        assertEqual(await list(), ['READ d', 'READWRITE a c']);
        await ctx.call(AuthService.roleRevokePermission, { role, ...range });
        assertEqual(await list(), ['READ d'], 'after the other is revoked');
      }),
    },
    'grant and revoke the roles of a user': {
      source: 'Auth.UserRevokeRole',
      tests: ['Auth.UserGrantRole'],
      run: withAccounts(async (ctx, accounts, a, b) => {
        const list = async () =>
          accounts.among((await ctx.call(AuthService.userGet, { name: a })).roles);
        await accounts.addUser(a);
        for (const role of [a, b]) await accounts.addRole(role, a);
        assertEqual(await list(), 'a b', 'the granted roles');
        await ctx.call(AuthService.userRevokeRole, { name: a, role: a });
        assertEqual(await list(), 'b', 'the roles after a is revoked');
      }),
    },
    ...loginRows,
  },
);
