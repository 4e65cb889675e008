/**
 * What a store may do with one request in one state. It joins the models of keys, users and
 * permissions, and adds alarms and limits. Where the documentation is silent, both a response and
 * a rejection are allowed; `exemptions.ts` lists those cases.
 */
import {
  noRules,
  permissionsOf,
  rulesAfter,
  type AccessRules,
} from '../../../../models/etcd/accessRules';
import {
  checkPermission,
  requirementsOf,
  ROOT_ROLE,
  type PermissionDecision,
} from '../../../../models/etcd/permissions';
import { NaiveModel, OracleRejection } from '../../../../models/oracle/naiveModel';
import {
  isReadOnly,
  leavesOf,
  type TxnInput,
  type TxnOperation,
  type Write,
} from '../../../../src/history';
import type { Limits } from '../../format/flags';
import {
  FORGER,
  isOpaque,
  LONG_TTL_SECONDS,
  passwords,
  SHORT_LEASE,
  type Request,
  type RequestStep,
} from '../../format/plan';
import { isEtcdRequest, type AlarmName } from '../../format/requestShapes';
import type { Symptom } from '../../format/symptoms';
import { errorsOfChanges, errorsOfCauses, type RejectionCause } from './expectedErrors';
import { mayOverlap, symptomOfOverlap } from './overlaps';
import type { Reply } from './reply';

export interface State {
  readonly kv: NaiveModel;
  readonly rules: AccessRules;
  readonly passwords: Readonly<Record<string, string>>;
  /** The alarms that a request has raised. A small quota can raise another at any time. */
  readonly alarms: readonly AlarmName[];
  /** The TTL with which each lease was last granted. */
  readonly ttls: Readonly<Record<string, number>>;
}

export const emptyState = (): State => ({
  kv: new NaiveModel(),
  rules: noRules,
  passwords: {},
  alarms: [],
  ttls: {},
});

export function hasShortLease({ kv, ttls }: State): boolean {
  return kv.leases.has(SHORT_LEASE) && ttls[SHORT_LEASE]! < LONG_TTL_SECONDS;
}

/** A request with the name of its sender, which is empty without a login. */
export interface Call {
  readonly request: Request;
  readonly user: string;
  readonly via?: RequestStep['via'];
  /** The store's reply, which decides what the documentation leaves open. Default none. */
  readonly reply?: Reply;
}

interface Rejection {
  readonly cause: RejectionCause;
  readonly text: string;
  /** The messages of the API's errors that fit. */
  readonly errors: readonly string[];
  /** The symptom of serving the request all the same. Default: that of the cause. */
  readonly symptom?: Symptom | undefined;
}

export interface Outcome {
  readonly state: State;
  /** Why the request is rejected. Absent if it is served. */
  readonly rejection?: Rejection;
  /** The response. Absent if it has no field that the model checks; see `responseFields.ts`. */
  readonly value?: object;
  /** For a valid request that is rejected: its outcome at a store that ignores the cause. */
  readonly ifIgnored?: Outcome;
}

/** A request this close to the size limit may be on either side, as the store adds a header. */
const SIZE_MARGIN_BYTES = 500;

/** Returns the allowed outcomes, the most usual one first. `compactedMax` is by retention. */
export function outcomesOf(
  state: State,
  call: Call,
  limits: Limits,
  compactedMax = -1,
): readonly Outcome[] {
  const { request } = call;
  const listsAlarms = request.f === 'alarmList' && !limits.hasSmallQuota;
  const executed: Outcome = listsAlarms
    ? { state, value: { names: state.alarms } }
    : execute(state, request, call.reply);
  const overlap = symptomOfOverlap(request, state.kv, executed.state.kv);
  const isChange = executed.state !== state;
  const decision = permissionOf(state, call);
  const excess = request.f === 'put' ? request.value.value.length - limits.requestBytes : -Infinity;
  const isAlarmed = (alarm: AlarmName): boolean =>
    state.alarms.includes(alarm) && !/^(?:access|login|alarm|user|role)/.test(request.f);
  const isGrowth = request.f === 'leaseGrant' || hasNewValue(executed.state.kv, state.kv);
  const causes: readonly (readonly [
    keyof typeof errorsOfCauses,
    isPossible: boolean,
    isCertain: boolean,
  ])[] = [
    ['denied', decision !== 'allowed', decision === 'denied'],
    ['large', excess > -SIZE_MARGIN_BYTES, excess > 0],
    ['large', request.f === 'txn' && mayBeLarge(request.value, limits), false],
    ['wide', isWide(request, limits.txnOps, true), isWide(request, limits.txnOps, false)],
    ['corrupt', isAlarmed('CORRUPT'), isChange],
    ['full', isAlarmed('NOSPACE') && addsData(request), isGrowth],
    ['duplicate', mayOverlap(request), overlap !== undefined],
    ['compacted', needsRevisionBefore(request, compactedMax), false],
  ];
  const possible = causes.filter(([, isPossible]) => isPossible);
  const certain = possible.filter(([, , isCertain]) => isCertain);
  const rejections = possible.map(([name]): Outcome => {
    const symptom = name === 'duplicate' && certain.length === 1 ? overlap : undefined;
    const rejection = { ...errorsOfCauses[name], symptom };
    return { state, rejection, ...(executed.rejection === undefined && { ifIgnored: executed }) };
  });
  const kept = limits.mayKeepPast && executed.rejection ? withoutCompaction(state, request) : [];
  if (certain.length === 0) return [executed, ...kept, ...rejections];
  const first = rejections[possible.indexOf(certain[0]!)]!;
  return [first, ...[executed, ...rejections].filter((one) => one !== first && one.rejection)];
}

/** Returns the response of a store that has kept its past, to a request that etcd rejects. */
function withoutCompaction(state: State, request: Request): readonly Outcome[] {
  const kv = Object.assign(state.kv.copy(), { compacted: -1 });
  const outcome = execute({ ...state, kv }, request);
  return outcome.rejection ? [] : [{ ...outcome, state }];
}

/** Returns the reads that show whether a store has the alarms and access rules of a state. */
export function inspectionsOf({ rules, passwords: current }: State): readonly Request[] {
  const login = { name: ROOT_ROLE, password: current[ROOT_ROLE] ?? passwords[0] };
  const users = [...rules.rolesByUser.keys()];
  const roles = [...rules.grantsByRole.keys()];
  return [
    { f: 'alarmList' },
    ...(users.includes(ROOT_ROLE) ? [{ f: 'login', value: login } as const] : []),
    ...users.map((name) => ({ f: 'userGet', value: { name } }) as const),
    ...roles.map((name) => ({ f: 'roleGet', value: { name } }) as const),
  ];
}

/** Whether etcd counts the request against its quota: it has a put in any branch, or is a grant. */
export function addsData(request: Request): boolean {
  if (!isEtcdRequest(request)) return false;
  return leavesOf(request).some(({ f }) => f === 'put' || f === 'leaseGrant');
}

/** Whether the request may change the state of the model. */
export function mayWrite(request: Request): boolean {
  if (isEtcdRequest(request)) return !isReadOnly(request) && request.f !== 'leaseKeepAlive';
  return ['access', 'alarmRaise', 'alarmDisarm'].includes(request.f) || isOpaque(request);
}

function hasNewValue(after: NaiveModel, before: NaiveModel): boolean {
  return (
    after.revision > before.revision && after.events.at(-1)!.some(({ type }) => type === 'put')
  );
}

/** Whether a compaction at this revision makes the store reject the request. */
export function needsRevisionBefore(request: Request, compacted: number): boolean {
  if (request.f === 'compact') return request.value.revision <= compacted;
  const leaves = isEtcdRequest(request) ? leavesOf(request) : [];
  return leaves.some(
    ({ value }) => 'revision' in value && value.revision > 0 && value.revision < compacted,
  );
}

/** The JSON of a transaction is longer than its message. */
function mayBeLarge(txn: TxnInput, { requestBytes }: Limits): boolean {
  return JSON.stringify(txn).length > requestBytes - SIZE_MARGIN_BYTES;
}

/** With `isShared`, a nested transaction has only the operations that the outer ones leave. */
function isWide(request: Request, txnOps: number, isShared: boolean): boolean {
  if (request.f !== 'txn') return request.f === 'scan' && request.value.times > txnOps;
  const { compare, success, failure } = request.value;
  const left = txnOps - Math.max(compare.length, success.length, failure.length);
  return (
    left < 0 ||
    [...success, ...failure].some((one) => isWide(one, isShared ? left : txnOps, isShared))
  );
}

function permissionOf(state: State, { request, user }: Call): PermissionDecision {
  const { rules, kv } = state;
  if (request.f === 'login') return 'allowed';
  if (!rules.isEnabled) return user === FORGER ? 'open' : 'allowed';
  if (request.f === 'renew')
    return permissionOf(state, { user, request: { ...request, f: 'leaseKeepAlive' } });
  if (request.f === 'lock' || request.f === 'campaign' || request.f === 'claimCompaction')
    return 'open';
  const permissions = permissionsOf(rules, user);
  if (request.f === 'access' || request.f === 'scan' || request.f === 'call') {
    const isOwnPassword = request.f === 'access' && request.value.change === 'changePassword';
    if (user === ROOT_ROLE) return 'allowed';
    return isOwnPassword && request.value.user === user ? 'open' : 'denied';
  }
  // A user who was deleted may still hold a token, so only access to keys must be denied.
  const deleted =
    user === '' || user === FORGER ? undefined : { name: user, roles: [], grants: [] };
  const leases = new Map([...kv.leases].map((id) => [id, kv.leaseKeys(id)]));
  const decision = checkPermission(requirementsOf(request, leases), permissions ?? deleted);
  return permissions === undefined && decision === 'allowed' ? 'open' : decision;
}

function invalidIn(state: State, ...errors: readonly string[]): Outcome {
  return { state, rejection: { cause: 'validity', text: errors[0]!, errors } };
}

function execute(state: State, request: Request, reply?: Reply): Outcome {
  const { kv, rules } = state;
  const served = (value?: object): Outcome => ({ state, ...(value && { value }) });
  const named = (list: readonly string[] | undefined, kind = 'user'): Outcome =>
    list === undefined
      ? invalidIn(state, `etcdserver: ${kind} name not found`)
      : served({ names: list.toSorted() });
  switch (request.f) {
    case 'rangeStream':
      return execute(state, { ...request, f: 'range' }, reply);
    case 'range':
    case 'put':
    case 'delete':
    case 'txn':
    case 'compact':
    case 'leaseGrant':
    case 'leaseRevoke':
      return applied(state, request, reply);
    case 'renew':
    case 'leaseKeepAlive':
    case 'leaseTimeToLive': {
      const { lease } = request.value;
      // An expired lease is reported as missing a moment before its keys are deleted.
      if (lease === SHORT_LEASE && hasShortLease(state)) return served();
      const exists = kv.leases.has(lease);
      if (request.f === 'renew') return served({ lease, seconds: exists ? state.ttls[lease] : 0 });
      const hasKeys = exists && 'keys' in request.value && request.value.keys;
      return served({ exists, ...(hasKeys && { keys: kv.leaseKeys(lease) }) });
    }
    case 'leaseLeases':
      return named([...kv.leases]);
    case 'access':
      return changeAccess(state, request) ?? invalidIn(state, ...errorsOfChanges(request.value));
    case 'login': {
      const { name, password } = request.value;
      const isKnown = rules.rolesByUser.has(name) && state.passwords[name] === password;
      if (!rules.isEnabled) return invalidIn(state, 'etcdserver: authentication is not enabled');
      return isKnown ? served() : { state, rejection: errorsOfCauses.noLogin };
    }
    case 'userList':
      return named([...rules.rolesByUser.keys()]);
    case 'roleList':
      return named([...rules.grantsByRole.keys()]);
    case 'userGet':
      return named(rules.rolesByUser.get(request.value.name));
    case 'roleGet':
      return named(rules.grantsByRole.get(request.value.name)?.map(nameOfGrant), 'role');
    case 'alarmRaise':
    case 'alarmDisarm': {
      const others = state.alarms.filter((alarm) => alarm !== request.value.alarm);
      const alarms = request.f === 'alarmRaise' ? [...others, request.value.alarm].sort() : others;
      return { state: { ...state, alarms } };
    }
    default:
      return served();
  }
}

function applied(state: State, request: Write | TxnOperation, reply: Reply | undefined): Outcome {
  const { kv } = state;
  const copy = kv.copy();
  const claimed = reply?.type === 'served' ? reply.value : undefined;
  // A serializable read may be stale, but must show the keys of the revision in its header.
  if (request.f === 'range' && request.value.serializable && reply?.type === 'served') {
    copy.states.length = Math.min(Math.max(reply.revision, 1), kv.revision) + 1;
  }
  const response = copy.apply(request, { claimed, allowsOverlaps: true });
  if (response instanceof OracleRejection) return invalidIn(state, ...response.messages);
  const isSame = copy.revision <= kv.revision && !/^(?:compact|lease)/.test(request.f);
  const granted = request.f === 'leaseGrant' && {
    [request.value.lease!]: request.value.ttlSeconds,
  };
  const changed = { ...state, kv: copy, ttls: { ...state.ttls, ...granted } };
  return { state: isSame ? state : changed, value: response };
}

function changeAccess(state: State, { value }: Request & { f: 'access' }): Outcome | undefined {
  const { change, user = '', password = passwords[0] } = value;
  const rules = rulesAfter(state.rules, value);
  const isNew = change === 'addUser' || change === 'changePassword';
  const newPasswords = { ...state.passwords, ...(isNew && { [user]: password }) };
  return rules && { state: { ...state, rules, passwords: newPasswords } };
}

export function nameOfGrant(grant: { access: string; key: string; end?: string }): string {
  return `${grant.access} ${JSON.stringify([grant.key, grant.end ?? ''])}`;
}

/** Whether a member responds from its own state, without asking the others if that is current. */
export function isAnsweredLocally(request: Request): boolean {
  if (request.f === 'range') return request.value.serializable === true;
  if (request.f === 'login' || request.f === 'leaseKeepAlive') return true;
  return !mayWrite(request) && !['rangeStream', 'txn', 'scan'].includes(request.f);
}
