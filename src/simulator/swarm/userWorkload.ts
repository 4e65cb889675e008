/**
 * Random requests of users with different permissions. A missing check shows only in a request that
 * lacks just that one permission, so requests are small, and most of their keys are permitted.
 */
import { op, type Compare, type RequestOf, type TxnOperation } from '../../history';
import type { AccessChange, KeyPermission } from '../../reference/kv/access/accessChange';
import { noPermission } from '../../reference/kv/access/accessState';
import type { Prng } from '../plan/prng';
import { SHORT_TTL_SECONDS, type UserRequest } from '../plan/userRequests';

export interface DrawnRequest {
  readonly user: string;
  readonly request: UserRequest;
}

const keys = ['a', 'a', 'a', 'b', 'b', 'bb', 'c', 'c', 'd', 'e'];
const rangeEnds = ['b', 'bb', 'c', 'c', 'd', 'e', 'f', '\0'];
const users = ['ann', 'bob'];
const roles = ['r', 's'];
const senders = ['ann', 'ann', 'ann', 'ann', 'bob', 'bob', 'bob', 'root', 'root', ''];
const accessTypes = ['read', 'write', 'readwrite'] as const;
const leases = ['1', '1', '2', '3'];
/** The one lease that expires during a run. */
const SHORT_LEASE = '3';
const LONG_TTL_SECONDS = 600;
const TXN_DEPTH_MAX = 3;

/** Returns root's requests that create the users, roles and leases, and then enable auth. */
export function drawSetup(random: Prng): DrawnRequest[] {
  const grants: readonly (readonly [string, KeyPermission])[] = [
    ['r', { access: 'readwrite', key: 'a', rangeEnd: random.pick(['bb', 'c']) }],
    ['r', { access: 'read', key: 'c', rangeEnd: random.pick(['', 'd']) }],
    ['r', { access: 'write', key: 'd', rangeEnd: random.pick(['', '\0']) }],
    ['s', { access: random.pick(accessTypes), key: random.pick(['\0', 'a']), rangeEnd: 'e' }],
    ['s', drawPermission(random)],
  ];
  return [
    ...['root', ...users].map((user) => change({ change: 'addUser', user })),
    ...roles.map((role) => change({ change: 'addRole', role })),
    ...grants.map(([role, permission]) => change({ change: 'grantPermission', role, permission })),
    change({ change: 'grantRole', user: 'root', role: 'root' }),
    ...users.map((user, i) => change({ change: 'grantRole', user, role: roles[i]! })),
    leaseGrant('1'),
    change({ change: 'enable', secret: 'secret' }),
  ].map((request) => ({ user: 'root', request }));
}

export function drawUserRequest(random: Prng): DrawnRequest {
  const user = random.pick(senders);
  const roll = random.below(100);
  if (roll < 6) return { user: random.chance(0.8) ? 'root' : user, request: drawChange(random) };
  if (roll < 7) return { user, request: { f: 'compact', value: { revision: random.below(20) } } };
  // Root attaches keys that the other users may not read or write.
  if (roll < 15) return { user: 'root', request: drawPut(random, 0.8) };
  if (roll < 42) return { user, request: drawLeaseRequest(random) };
  if (roll < 52) return { user, request: drawWatch(random) };
  if (roll < 70) return { user, request: drawOperation(random, TXN_DEPTH_MAX, false) };
  return { user, request: drawTxn(random, 1, random.chance(0.25)) };
}

function change(fields: Partial<AccessChange> & Pick<AccessChange, 'change'>): UserRequest {
  const defaults = { user: '', role: '', secret: '', permission: noPermission };
  return { f: 'access', value: { ...defaults, ...fields } };
}

function drawChange(random: Prng): UserRequest {
  const [user, role] = [random.pick(users), random.pick(roles)];
  const roll = random.below(20);
  if (roll < 7) {
    return change({ change: 'grantPermission', role, permission: drawPermission(random) });
  }
  if (roll < 10) {
    // These are the ranges that the setup may have granted.
    const [key, rangeEnd] = random.pick(['ac', 'ae', 'c', 'cd', 'd']);
    const permission = { ...noPermission, key: key!, rangeEnd: rangeEnd ?? '' };
    return change({ change: 'revokePermission', role, permission });
  }
  if (roll < 15) {
    return change({ change: random.pick(['grantRole', 'grantRole', 'revokeRole']), user, role });
  }
  if (roll < 17) return change({ change: random.pick(['addRole', 'addRole', 'deleteRole']), role });
  if (roll < 19) {
    return change({ change: random.pick(['addUser', 'deleteUser', 'changePassword']), user });
  }
  return change({ change: random.pick(['enable', 'enable', 'disable']), secret: 'secret' });
}

function drawPermission(random: Prng): KeyPermission {
  const { key, end } = drawRange(random);
  return { access: random.pick(accessTypes), key, rangeEnd: end };
}

/** Draws a single key, or a range that is not empty. */
function drawRange(random: Prng): { readonly key: string; readonly end: string } {
  const key = random.pick(keys);
  const end = random.pick(rangeEnds);
  return { key, end: random.chance(0.5) && (end > key || end === '\0') ? end : '' };
}

function leaseGrant(lease: string): UserRequest {
  const ttlSeconds = lease === SHORT_LEASE ? SHORT_TTL_SECONDS : LONG_TTL_SECONDS;
  return { f: 'leaseGrant', value: { lease, ttlSeconds } };
}

function drawLeaseRequest(random: Prng): UserRequest {
  const lease = random.pick(leases);
  const roll = random.below(12);
  if (roll < 3) return leaseGrant(lease);
  if (roll < 5) return { f: 'leaseRevoke', value: { lease } };
  if (roll < 8) return { f: 'leaseKeepAlive', value: { lease } };
  if (roll < 11) return { f: 'leaseTimeToLive', value: { lease, keys: random.chance(0.75) } };
  return { f: 'leaseLeases', value: {} };
}

function drawWatch(random: Prng): UserRequest {
  const { key, end } = drawRange(random);
  const value = { end, revision: random.pick([0, 0, 1]), prevKv: random.chance(0.5) };
  return { f: 'watch', key: end !== '' && random.chance(0.15) ? '' : key, value };
}

function drawPut(random: Prng, leaseChance: number): TxnOperation {
  const [key, prevKv] = [random.pick(keys), random.chance(0.3)];
  const lease = random.chance(leaseChance) ? { lease: random.pick(leases) } : undefined;
  if (random.chance(0.15)) return op.put(key, '', { prevKv, ignoreValue: true, ...lease });
  const ignoreLease = lease === undefined && random.chance(0.2);
  return op.put(key, String(random.below(1_000)), { prevKv, ignoreLease, ...lease });
}

function drawOperation(random: Prng, depth: number, isReadOnly: boolean): TxnOperation {
  if (depth < TXN_DEPTH_MAX && random.chance(0.4)) return drawTxn(random, depth + 1, isReadOnly);
  const { key, end } = drawRange(random);
  const roll = random.below(4);
  if (isReadOnly || roll === 0) {
    const options = random.pick([{}, {}, { countOnly: true }, { keysOnly: true }, { limit: 1 }]);
    return op.range(key, { end, ...options });
  }
  return roll === 1 ? op.delete(key, { end, prevKv: random.chance(0.5) }) : drawPut(random, 0.4);
}

function drawTxn(random: Prng, depth: number, isReadOnly: boolean): RequestOf<'txn'> {
  const some = <T>(draw: () => T): T[] =>
    Array.from({ length: random.pick([0, 0, 0, 1, 1, 1, 1, 2]) }, draw);
  const branch = () => some(() => drawOperation(random, depth, isReadOnly));
  return op.txn({ compare: some(() => drawCompare(random)), success: branch(), failure: branch() });
}

function drawCompare(random: Prng): Compare {
  const { key, end } = drawRange(random);
  const target = random.pick(['version', 'create', 'mod', 'value', 'lease'] as const);
  const value = target === 'value' || target === 'lease' ? '1' : 0;
  return op.compare(key, target, value, { end, result: random.pick(['equal', 'greater']) });
}
