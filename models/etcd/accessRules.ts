/**
 * A model of users and roles, written from etcd's documentation. It shares no logic with the
 * reference store. `permissions.ts` says what each request requires.
 */
import { ROOT_ROLE, type Grant, type GrantAccess, type UserPermissions } from './permissions';

export const ruleChanges = [
  'enable',
  'disable',
  'addUser',
  'deleteUser',
  'changePassword',
  'grantRole',
  'revokeRole',
  'addRole',
  'deleteRole',
  'grantPermission',
  'revokePermission',
] as const;

/** A request that changes users, roles or permissions. Each kind needs only some of the fields. */
export interface RuleChange {
  readonly change: (typeof ruleChanges)[number];
  readonly user?: string;
  readonly role?: string;
  readonly permission?: {
    readonly access: GrantAccess;
    readonly key: string;
    readonly rangeEnd: string;
  };
}

export interface AccessRules {
  readonly isEnabled: boolean;
  /** Counts the changes that make earlier logins outdated. */
  readonly version: number;
  readonly rolesByUser: ReadonlyMap<string, readonly string[]>;
  readonly grantsByRole: ReadonlyMap<string, readonly Grant[]>;
}

export const noRules: AccessRules = {
  isEnabled: false,
  version: 0,
  rolesByUser: new Map(),
  grantsByRole: new Map(),
};

/** Returns the user with the grants of all its roles; undefined if there is no such user. */
export function permissionsOf(rules: AccessRules, name: string): UserPermissions | undefined {
  const roles = rules.rolesByUser.get(name);
  const grants = (roles ?? []).flatMap((role) => rules.grantsByRole.get(role) ?? []);
  return roles && { name, roles, grants };
}

/** Returns the rules after a change; undefined if the store must reject the change. */
export function rulesAfter(rules: AccessRules, request: RuleChange): AccessRules | undefined {
  const { change, user = '', role = '' } = request;
  if (change === 'enable') {
    const hasRoot = rules.rolesByUser.get(ROOT_ROLE)?.includes(ROOT_ROLE) === true;
    return hasRoot ? { ...rules, isEnabled: true } : undefined;
  }
  // While authentication is on, root must keep its role.
  const isOfRoot = { deleteUser: [user], deleteRole: [role], revokeRole: [user, role] }[
    change as string
  ]?.every((name) => name === ROOT_ROLE);
  if (rules.isEnabled && isOfRoot) return undefined;
  const version = rules.version + 1;
  if (change === 'disable') {
    return rules.isEnabled ? { ...rules, isEnabled: false, version } : rules;
  }
  if (change === 'grantRole' && rules.rolesByUser.get(user)?.includes(role) === true) return rules;
  const draft = {
    rolesByUser: new Map(rules.rolesByUser),
    grantsByRole: new Map(rules.grantsByRole),
  };
  return edit(draft, request) ? { ...rules, ...draft, version } : undefined;
}

interface Draft {
  readonly rolesByUser: Map<string, readonly string[]>;
  readonly grantsByRole: Map<string, readonly Grant[]>;
}

/** Makes the change, and returns whether it is valid. */
function edit({ rolesByUser, grantsByRole }: Draft, request: RuleChange): boolean {
  const { change, user = '', role = '', permission } = request;
  const roles = rolesByUser.get(user);
  const grants = grantsByRole.get(role);
  const without = (names: readonly string[] = []) => names.filter((name) => name !== role);
  const { access = 'read', key = '', rangeEnd: end = '' } = permission ?? {};
  const grant = { access, key, end };
  const others = (grants ?? []).filter((other) => other.key !== key || other.end !== end);
  switch (change) {
    case 'addUser':
      rolesByUser.set(user, []);
      return roles === undefined;
    case 'deleteUser':
      return rolesByUser.delete(user);
    case 'grantRole':
      rolesByUser.set(user, [...without(roles), role]);
      return roles !== undefined && (grants !== undefined || role === ROOT_ROLE);
    case 'revokeRole':
      rolesByUser.set(user, without(roles));
      return roles?.includes(role) === true;
    case 'addRole':
      grantsByRole.set(role, []);
      return grants === undefined;
    case 'deleteRole':
      for (const [name, held] of rolesByUser) rolesByUser.set(name, without(held));
      return grantsByRole.delete(role);
    case 'grantPermission':
      grantsByRole.set(role, [...others, grant]);
      return grants !== undefined;
    case 'revokePermission':
      grantsByRole.set(role, others);
      return others.length < (grants?.length ?? 0);
    default:
      // A new password changes no permission.
      return roles !== undefined;
  }
}
