/** Compares authorization decisions with a model while root changes users, roles and grants. */
import fc from 'fast-check';
import { op, type Write } from '../../src/history';
import { KvError, StateMachine, type Command } from '../../src/reference/kv';
import { noPermission } from '../../src/reference/kv/access/accessState';
import type { AccessChange, KeyPermission } from '../../src/reference/kv/access/accessChange';
import type { UserCommand } from '../../src/reference/kv/types';
import { assertTrue, assertSame } from '../checks/assertions';
import {
  checkPermission,
  requirementsOf,
  ROOT_ROLE,
  type UserPermissions,
} from '../../models/etcd/permissions';
import { toCommand } from '../../src/simulator/plan/commands';
import { listOf } from '../arbitraries/lists';
import { propertyCheck, type ValueOf } from '../checks/check';

const claim = {
  check: 'permissions',
  sentence: 'Users may do exactly what their roles allow at that moment.',
};
const RUNS = 10;
const LEASE = 1n;

const names = fc.constantFrom('u', 'v');
const roles = fc.constantFrom('r', 's');
const keys = fc.constantFrom('a', 'a\0', 'b', 'bb', 'c');
const rangeEnds = fc.constantFrom('', '', '\0', 'b', 'bb', 'c', 'd');
const rarely = fc.integer({ min: 0, max: 5 }).map((n) => n === 0);

const permissions: fc.Arbitrary<KeyPermission> = fc.record({
  access: fc.constantFrom('read', 'write', 'readwrite'),
  key: keys,
  rangeEnd: rangeEnds,
});
const changes = fc.record({
  change: fc.constantFrom(
    ...(['addUser', 'deleteUser', 'changePassword', 'addRole', 'deleteRole'] as const),
    ...(['grantRole', 'grantRole', 'revokeRole', 'revokePermission'] as const),
    ...new Array<'grantPermission'>(8).fill('grantPermission'),
  ),
  user: names,
  role: roles,
  secret: fc.constantFrom('old', 'new'),
  permission: permissions,
});

const puts = fc
  .tuple(keys, rarely, fc.constantFrom('0', '0', `${LEASE}`))
  .map(([key, prevKv, lease]) => op.put(key, '1', { prevKv, lease }));
const deletes = fc
  .tuple(keys, rangeEnds, fc.boolean())
  .map(([key, end, prevKv]) => op.delete(key, { end, prevKv }));
const ranges = fc.tuple(keys, rangeEnds).map(([key, end]) => op.range(key, { end }));
const exists = fc
  .tuple(keys, rangeEnds)
  .map(([key, end]) => op.compare(key, 'version', 0, { end, result: 'greater' }));
const ops = fc.array(fc.oneof(puts, deletes, ranges), { maxLength: 2 });
const txns = fc.record({ compare: fc.array(exists, { maxLength: 1 }), success: ops, failure: ops });
const requests: fc.Arbitrary<Write> = fc.oneof(
  puts,
  deletes,
  txns.map((txn) => op.txn(txn)),
  fc.constant({ f: 'leaseRevoke', value: { lease: `${LEASE}` } }),
  fc.constant({ f: 'compact', value: { revision: 1 } }),
);

const steps = fc.oneof(
  { weight: 2, arbitrary: changes },
  {
    weight: 3,
    arbitrary: fc.record({
      user: fc.constantFrom('u', 'u', 'v', ROOT_ROLE),
      request: requests,
      /** Whether the request was authenticated before the latest auth change. */
      isStale: rarely,
    }),
  },
);

const inputs = listOf(steps, 10, 60);

export const checkPermissions = propertyCheck(claim, inputs, run, RUNS);

function run(list: readonly ValueOf<typeof steps>[]): void {
  const harness = new AuthHarness();
  for (const step of list) {
    if ('change' in step) harness.change(step);
    else harness.checkRequest(step.user, step.request, step.isStale);
  }
}

interface User {
  password: string;
  since: number;
  readonly roles: Set<string>;
}

class AuthHarness {
  private readonly machine = new StateMachine();
  /** The model: users and roles by name. A role's permissions are keyed by their key range. */
  private readonly users = new Map<string, User>();
  private readonly roles = new Map<string, Map<string, KeyPermission>>();

  constructor() {
    this.apply(change({ change: 'addUser', user: ROOT_ROLE }));
    this.apply(change({ change: 'grantRole', user: ROOT_ROLE, role: ROOT_ROLE }));
    this.apply(change({ change: 'enable', secret: 'secret' }));
    this.apply(this.asUser(ROOT_ROLE, { kind: 'leaseGrant', id: LEASE, ttlSeconds: 60 }));
    // Start with users that have roles, so that most requests come from a user with permissions.
    for (const [user, role] of [
      ['u', 'r'],
      ['v', 's'],
    ] as const) {
      const request = { user, role, secret: '', permission: noPermission };
      for (const kind of ['addUser', 'addRole', 'grantRole'] as const) {
        this.change({ ...request, change: kind });
      }
    }
  }

  change(request: AccessChange): void {
    const oldRevision = this.revision;
    const outcome = this.apply(this.asUser(ROOT_ROLE, change(request)));
    const isAccepted = this.updateModel(request, oldRevision + 1);
    assertSame(`the rejection of ${request.change}`, outcome !== 'ok', !isAccepted);
    const { users, roles } = this.machine.cluster.access;
    const expectedUsers = [...this.users].map(([name, { roles: granted, ...user }]) => {
      return { name, ...user, roles: [...granted].sort() };
    });
    assertSame('the users', users.slice(1), expectedUsers.sort(byName));
    const expectedRoles = [...this.roles].map(([name, granted]) => {
      return { name, permissions: [...granted.values()].sort(byRange) };
    });
    assertSame('the roles', roles, expectedRoles.sort(byName));
  }

  checkRequest(user: string, request: Write, isStale: boolean): void {
    const leases = new Map([[`${LEASE}`, this.machine.leaseKeys(LEASE)]]);
    const expected = checkPermission(requirementsOf(request, leases), this.permissionsOf(user));
    const outcome = this.apply(this.asUser(user, toCommand(request), isStale ? 1 : 0));
    if (isStale && request.f !== 'compact') {
      return assertTrue(
        outcome.includes('revision of auth store is old'),
        `a request with an old auth revision was not rejected as such: ${outcome}`,
      );
    }
    if (expected === 'open') return;
    const isDenied = outcome.includes('permission denied') || outcome.includes('user name');
    assertSame(`${user} is denied ${request.f}`, isDenied, expected === 'denied');
  }

  private get revision(): number {
    return this.machine.cluster.access.revision;
  }

  private permissionsOf(name: string): UserPermissions | undefined {
    if (name === ROOT_ROLE) return { name, roles: [ROOT_ROLE], grants: [] };
    const granted = this.users.get(name)?.roles ?? new Set<string>();
    const grants = [...granted].flatMap((role) => [...(this.roles.get(role)?.values() ?? [])]);
    return {
      name,
      roles: [...granted],
      grants: grants.map((grant) => ({ ...grant, end: grant.rangeEnd })),
    };
  }

  /** Applies a command and returns `ok` or the error message. */
  private apply(command: Command): string {
    const { result } = this.machine.apply(command, this.machine.appliedIndex + 1)!;
    return result instanceof KvError ? result.message : 'ok';
  }

  private asUser(user: string, command: UserCommand, revisionLag = 0): Command {
    return { kind: 'as', login: { user, revision: this.revision - revisionLag }, command };
  }

  /** Applies an auth change to the model. Returns false if the store must reject it. */
  private updateModel(
    { change: kind, user: name, role, ...request }: AccessChange,
    revision: number,
  ): boolean {
    const user = this.users.get(name);
    const granted = this.roles.get(role);
    const rangeKey = `${request.permission.key} ${request.permission.rangeEnd}`;
    switch (kind) {
      case 'addUser':
        if (user !== undefined) return false;
        this.users.set(name, { password: request.secret, since: revision, roles: new Set() });
        return true;
      case 'deleteUser':
        return this.users.delete(name);
      case 'changePassword':
        if (user !== undefined) Object.assign(user, { password: request.secret, since: revision });
        return user !== undefined;
      case 'addRole':
        if (granted === undefined) this.roles.set(role, new Map());
        return granted === undefined;
      case 'deleteRole':
        for (const each of this.users.values()) if (granted !== undefined) each.roles.delete(role);
        return this.roles.delete(role);
      case 'grantRole':
        if (granted !== undefined) user?.roles.add(role);
        return granted !== undefined && user !== undefined;
      case 'revokeRole':
        return user?.roles.delete(role) ?? false;
      case 'grantPermission':
        if (!isRange(request.permission)) return false;
        granted?.set(rangeKey, request.permission);
        return granted !== undefined;
      default:
        return granted?.delete(rangeKey) ?? false;
    }
  }
}

const byName = (a: { name: string }, b: { name: string }): number => (a.name < b.name ? -1 : 1);

function byRange(a: KeyPermission, b: KeyPermission): number {
  if (a.key !== b.key) return a.key < b.key ? -1 : 1;
  return a.rangeEnd < b.rangeEnd ? -1 : 1;
}

function isRange({ key, rangeEnd }: KeyPermission): boolean {
  return rangeEnd === '' || rangeEnd === '\0' || key < rangeEnd;
}

function change(request: Partial<AccessChange>): UserCommand {
  const defaults = { user: '', role: '', secret: '', permission: noPermission };
  return { kind: 'access', request: { ...defaults, ...request } as AccessChange };
}
