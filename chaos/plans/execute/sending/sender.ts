/** Sends the requests of a plan as their users, and sorts the outcomes by what they prove. */
import type { Grant } from '../../../../models/etcd/permissions';
import {
  AlarmRequest_AlarmAction,
  AlarmType,
  AuthService,
  ElectionService,
  LockService,
  MaintenanceService,
  type AlarmResponse,
  type Permission,
  type ResponseHeader,
} from '../../../../src/api';
import {
  FROM_KEY,
  toBuffer,
  toText,
  type EtcdClient,
  type Failure,
  type Method,
  type Namespace,
  type RequestOptions,
  type RequestOutcome,
} from '../../../../src/etcd/client';
import { getsProgressRequests } from '../../../../src/etcd/client/progressSupport';
import { withoutOffset } from '../../../../src/etcd/client/keys';
import { progressRequest } from '../../../../src/etcd/client/watchStream';
import { mapOutcome } from '../../../../src/etcd/client/outcome';
import { mapFields, op, type EtcdRequest, type OutputOf } from '../../../../src/history';
import { hasResponse } from '../../../stage';
import { rpcs } from '../../calls/rpcs';
import { kinds } from '../../format/kinds';
import { FORGER, isBulkLease, passwords, type Request, type StepOf } from '../../format/plan';
import { claimCompaction } from './compactionClaim';
import { LeaseLimits } from './leaseLimits';
import { nameOfGrant, type Call } from '../checking/expected';
import type { Failure as Deviation } from '../failure';
import { replyOf, type Reply } from '../checking/reply';

type Pending = Promise<RequestOutcome<object>>;

/** Sends a request that has been given its member, timeout and token. */
export type Send<T> = (options: RequestOptions) => Promise<RequestOutcome<T>>;

/** The keys that a cluster starts with. */
export const backgroundKeys = { key: '!', end: '"' } as const;

export const allAlarms = {
  action: AlarmRequest_AlarmAction.GET,
  memberID: 0n,
  alarm: AlarmType.NONE,
};
/** A lease that no step names gets a name above those of all steps. */
const FIRST_UNPLANNED_LEASE = 1_000;
const LOGINS_MAX = 3;
/** It has the form of etcd's simple tokens, so that it gets as far as the lookup. */
const FORGED_TOKEN = 'ForgedForgedForg.1';
const deliveries: Readonly<Record<NonNullable<Call['via']>, RequestOptions>> = {
  gateway: { viaGateway: true },
  requireLeader: { requireLeader: true },
  apiVersion: { metadata: { 'client-api-version': '3.4' } },
};
const grantKinds = ['read', 'write', 'readwrite'] as const;

export class Sender {
  /** Whether authentication may be on, so that a user logs in before its first request. */
  logsIn = false;
  /** The highest Raft term in a response. */
  term = 0;
  /** What the store got wrong on the way to a reply, and the case has yet to report. */
  readonly deviations: Deviation[] = [];
  readonly leases = new LeaseLimits();
  /** How many requests that can raise each alarm were sent, and how many have a known outcome. */
  private readonly raises = { NOSPACE: { sent: 0, settled: 0 }, CORRUPT: { sent: 0, settled: 0 } };
  /** Old tokens are kept on purpose: they must not outlive the rights of their users. */
  private readonly tokens = new Map<string, string>();

  /** Makes the store look empty to a plan, by mapping its keys, leases and revisions. */
  readonly namespace: Namespace;
  private revisionOffset = 0;
  /** The ids that the store has chosen for the leases of the plan. */
  private readonly chosenLeases = new Map<string, string>();
  private trustsProgress: boolean | undefined;

  /** With `isKubernetes`, requests get the form in which an API server sends them. */
  constructor(
    readonly client: EtcdClient,
    readonly prefix: string,
    private readonly leaseOffset: bigint,
    readonly isKubernetes = false,
  ) {
    this.namespace = {
      toStore: {
        // An empty key and an open range end have special meanings, so they get no prefix.
        key: (key) => key && prefix + key,
        end: (end) => (end === FROM_KEY ? end : prefix + end),
        lease: (id) => this.chosenLeases.get(id) ?? String(BigInt(id) + leaseOffset),
        revision: (revision) => (revision < 0 ? revision : revision + this.revisionOffset),
      },
      fromStore: {
        key: (key) => (key.startsWith(prefix) ? key.slice(prefix.length) : key),
        lease: (id) => String(BigInt(id) - leaseOffset),
        revision: (revision) => withoutOffset(revision, this.revisionOffset),
      },
    };
  }

  /** A token names a Raft index, and a restored etcd would wait until it reaches that again. */
  forgetTokens(): void {
    this.tokens.clear();
  }

  /** Kubernetes sends no progress request to a version whose notifications it distrusts. */
  async requestsProgress(endpoint = 0): Promise<boolean> {
    if (!this.isKubernetes) return !this.client.leftOut(progressRequest);
    return (this.trustsProgress ??= await getsProgressRequests(this.client, { endpoint })) ?? false;
  }

  /** Makes this revision of the store the first one of the plan. */
  startAt(revision: number): void {
    this.revisionOffset = Math.max(0, revision - 1);
  }

  async send({ request, user, via }: Call, endpoint: number, timeoutMs: number): Promise<Reply> {
    const send: Send<object> = (options) =>
      this.dispatch(request, { ...options, ...(via && deliveries[via]) });
    if (this.leases.isMisdirected(request))
      return { type: 'void', error: 'not sent, as the lease got another id', isUnsupported: true };
    const sentMs = performance.now();
    const alarm = alarmRaisedBy(request);
    if (alarm) this.raises[alarm].sent += 1;
    const reply = await this.sendAs(request.f === 'login' ? '' : user, send, endpoint, timeoutMs);
    if (alarm && reply.type !== 'lost') this.raises[alarm].settled += 1;
    this.leases.observe(request, reply, sentMs);
    return reply;
  }

  async sendAs<T>(
    user: string,
    send: Send<T>,
    endpoint: number,
    timeoutMs: number,
  ): Promise<Reply<T>> {
    const canLogIn = user !== '' && user !== FORGER;
    let staleToken: string | undefined;
    let staleError: string | undefined;
    for (let logins = 0; ; logins++) {
      const needsToken = canLogIn && (this.logsIn || logins > 0) && !this.tokens.has(user);
      const failure = needsToken ? await this.logIn(user, endpoint, timeoutMs) : undefined;
      if (failure !== undefined) return failure;
      // A login that gives no token means that authentication is off, so the old one must do.
      const isNeedless = logins === 1 && staleToken !== undefined && !this.tokens.has(user);
      const own = user === FORGER ? FORGED_TOKEN : this.tokens.get(user);
      const token = isNeedless ? staleToken : own;
      const outcome = await send({ endpoint, timeoutMs, ...(token !== undefined && { token }) });
      // A request with an empty user name gets such an error with or without a token.
      if (staleError && token === undefined && (outcome.type === 'ok' || !needsLogin(outcome)))
        this.deviations.push(needlessToken(staleError));
      if (outcome.type === 'ok') this.term = Math.max(this.term, outcome.raftTerm);
      if (outcome.type === 'ok')
        return { type: 'served', value: outcome.value, revision: outcome.revision };
      if (!canLogIn || !needsLogin(outcome)) return replyOf(outcome);
      if (logins === LOGINS_MAX)
        return { type: 'void', error: outcome.error, isTokenRejected: true };
      staleError = isNeedless ? outcome.error : undefined;
      staleToken = token;
      this.tokens.delete(user);
    }
  }

  /** Returns the user's token, after a new login if the member no longer accepts the old one. */
  async validToken(user: string, endpoint: number, timeoutMs: number): Promise<string | undefined> {
    await this.send({ request: op.range('a', { serializable: true }), user }, endpoint, timeoutMs);
    return this.tokens.get(user);
  }

  /** Logs in, and returns the reply for a request that therefore cannot be sent. */
  private async logIn(
    name: string,
    endpoint: number,
    timeoutMs: number,
  ): Promise<Reply<never> | undefined> {
    let reply: Reply<never> | undefined;
    // The password may change between two attempts.
    for (const password of [...passwords, passwords[0]]) {
      const outcome = await this.client.authenticate({ name, password }, { endpoint, timeoutMs });
      if (outcome.type === 'ok') {
        this.tokens.set(name, outcome.value);
        return undefined;
      }
      const isOff = outcome.reason
        ? outcome.reason === 'authDisabled'
        : outcome.code === 'failedPrecondition';
      if (isOff) return undefined;
      reply = replyOf(outcome);
      if (reply.type !== 'rejected') return { type: 'void', error: `login: ${outcome.error}` };
    }
    return reply;
  }

  private async dispatch(request: Request, options: RequestOptions): Pending {
    const { client, namespace } = this;
    const call = callerOf(client, options, namespace);
    switch (request.f) {
      case 'watch':
      case 'renew':
        throw new Error(`${request.f} needs a stream`);
      case 'lock':
      case 'campaign': {
        const { key, value } = mapFields(request, namespace.toStore);
        const message = { name: toBuffer(key), lease: BigInt(value.lease), value: toBuffer('v') };
        return request.f === 'lock'
          ? call(LockService.lock, message)
          : call(ElectionService.campaign, message);
      }
      case 'call':
        return (
          this.leftOutGrant(request) ??
          unread(rpcs[request.rpc]!.send(client, request.request, options), namespace)
        );
      case 'access':
        return this.changeAccess(request, call);
      case 'login':
        return call(AuthService.authenticate, request.value);
      case 'userList':
        return call(AuthService.userList, {}, ({ users }) => users);
      case 'roleList':
        return call(AuthService.roleList, {}, ({ roles }) => roles);
      case 'userGet':
        return call(AuthService.userGet, request.value, ({ roles }) => roles);
      case 'roleGet':
        return call(AuthService.roleGet, { role: request.value.name }, ({ perm }) =>
          perm.map((one) => nameOfGrant(grantOf(one, namespace))),
        );
      case 'alarmRaise':
      case 'alarmDisarm':
        return this.changeAlarm(request, options);
      case 'alarmList':
        return call(MaintenanceService.alarm, allAlarms, ({ alarms }) => [
          ...new Set(alarms.map(({ alarm }) => AlarmType[alarm])),
        ]);
      case 'status':
      case 'defragment':
      case 'snapshot':
        return unread(client[request.f](options), namespace);
      case 'hashKv':
        return call(MaintenanceService.hashKv, { revision: 0n });
      case 'memberList':
        return unread(client.memberList({}, options), namespace);
      case 'claimCompaction':
        return unread(claimCompaction(client, options), namespace);
      case 'scan':
        return unread(client.send(scanOf(request.value.times), options), namespace);
      default: {
        if (this.isKubernetes && request.f === 'leaseGrant' && this.leaseOffset === 0n)
          return this.grantAnyId(request.value, options);
        const sent = this.isKubernetes ? asKubernetesSends(request) : request;
        const outcome = await client.send(sent, { ...options, namespace });
        if (this.isKubernetes && sent.f === 'rangeStream' && outcome.type !== 'ok')
          return outcome.code === 'unimplemented'
            ? this.dispatch({ ...sent, f: 'range' }, options)
            : withoutFallback(outcome);
        return mapOutcome(outcome, (output) => comparable(request, output));
      }
    }
  }

  /** The checks read back the lease of a raw grant, so they would find a flaw of leases again. */
  private leftOutGrant({ rpc, request }: StepOf<'call'>): Failure | undefined {
    if (rpc !== 'leaseGrant') return undefined;
    const ttlSeconds = Number((request as { TTL?: bigint }).TTL ?? 0);
    return this.client.leftOut({ f: rpc, value: { ttlSeconds } });
  }

  /** Lets the store choose the id, as Kubernetes does. A live cluster needs those of the run. */
  private async grantAnyId(
    {
      ttlSeconds,
      lease = String(FIRST_UNPLANNED_LEASE + this.chosenLeases.size),
    }: StepOf<'leaseGrant'>['value'],
    options: RequestOptions,
  ): Pending {
    return mapOutcome(await this.client.leaseGrant({ ttlSeconds }, options), (grant) => {
      this.chosenLeases.set(lease, grant.lease);
      return { ...grant, lease };
    });
  }

  private async changeAlarm(
    { f, value }: Request & { f: 'alarmRaise' | 'alarmDisarm' },
    options: RequestOptions,
  ): Pending {
    const action = AlarmRequest_AlarmAction[f === 'alarmRaise' ? 'ACTIVATE' : 'DEACTIVATE'];
    const alarm = AlarmType[value.alarm];
    const status = value.memberId === 'own' ? await this.client.status(options) : undefined;
    if (status !== undefined && status.type !== 'ok') return status;
    const memberID = status?.memberId ?? BigInt(value.memberId ?? 0);
    const call = callerOf(this.client, options, this.namespace);
    const raises = this.raises[value.alarm];
    const { settled } = raises;
    const outcome = await call(MaintenanceService.alarm, { action, memberID, alarm });
    if (f === 'alarmRaise' || outcome.type !== 'ok') return outcome;
    // The model has one alarm of each type, so those of all members are disarmed.
    const left = await disarm(this.client, options, alarm);
    if (left.type !== 'ok') return hasResponse(left) ? outcome : { ...left, type: 'info' };
    // A concurrent request may have raised the alarm again.
    const isAlone = raises.sent === settled;
    if (isAlone && memberID === 0n && left.value.alarms.some((one) => one.alarm === alarm))
      this.deviations.push(keptAlarms);
    return outcome;
  }

  private changeAccess({ value }: StepOf<'access'>, call: ReturnType<typeof callerOf>): Pending {
    const { change, user = '', role = '', password, permission } = value;
    const { toStore } = this.namespace;
    const { access = 'read', key = '', rangeEnd: end = '' } = permission ?? {};
    const range = {
      key: toBuffer(toStore.key!(key)),
      rangeEnd: toBuffer(end && toStore.end!(end)),
    };
    const login = { name: user, password: password ?? passwords[0], hashedPassword: '' };
    const perm = { ...range, permType: grantKinds.indexOf(access) };
    this.logsIn ||= change === 'enable';
    return {
      enable: () => call(AuthService.authEnable, {}),
      disable: () => call(AuthService.authDisable, {}),
      addUser: () => call(AuthService.userAdd, { ...login, options: { noPassword: false } }),
      deleteUser: () => call(AuthService.userDelete, { name: user }),
      changePassword: () => call(AuthService.userChangePassword, login),
      grantRole: () => call(AuthService.userGrantRole, { user, role }),
      revokeRole: () => call(AuthService.userRevokeRole, { name: user, role }),
      addRole: () => call(AuthService.roleAdd, { name: role }),
      deleteRole: () => call(AuthService.roleDelete, { role }),
      grantPermission: () => call(AuthService.roleGrantPermission, { name: role, perm }),
      revokePermission: () => call(AuthService.roleRevokePermission, { role, ...range }),
    }[change]();
  }
}

export function grantOf({ permType, key, rangeEnd }: Permission, { fromStore }: Namespace): Grant {
  const keyOf = (bytes: Buffer): string => fromStore.key!(toText(bytes));
  return { access: grantKinds[permType as 0], key: keyOf(key), end: keyOf(rangeEnd) };
}

/** Disarms the alarms of one type or of all, and lists all that were raised before. */
export async function disarm(
  client: EtcdClient,
  options: RequestOptions,
  type?: AlarmType,
): Promise<RequestOutcome<AlarmResponse>> {
  const action = AlarmRequest_AlarmAction.DEACTIVATE;
  const list = await client.call(MaintenanceService.alarm, allAlarms, options);
  const raised = list.type === 'ok' ? list.value.alarms : [];
  for (const alarm of raised.filter((one) => one.alarm === (type ?? one.alarm))) {
    const outcome = await client.call(MaintenanceService.alarm, { action, ...alarm }, options);
    if (!hasResponse(outcome)) return outcome;
  }
  return list;
}

/** Returns a function that sends a message, and keeps only a list of names from its response. */
function callerOf(client: EtcdClient, options: RequestOptions, namespace: Namespace) {
  return async <Message, Response extends { header: ResponseHeader | undefined }>(
    method: Method<Message, Response>,
    message: Message,
    namesIn?: (response: Response) => readonly string[],
  ): Pending =>
    mapOutcome(inPlan(await client.call(method, message, options), namespace), (response) =>
      namesIn ? { names: namesIn(response).toSorted() } : {},
    );
}

/** Drops a response whose fields the model does not check. */
async function unread(pending: Promise<RequestOutcome<unknown>>, namespace: Namespace): Pending {
  return mapOutcome(inPlan(await pending, namespace), () => ({}));
}

/** Gives an outcome the revision that the plan counts. */
function inPlan<T>(outcome: RequestOutcome<T>, { fromStore }: Namespace): RequestOutcome<T> {
  if (outcome.type !== 'ok' || outcome.revision === 0) return outcome;
  return { ...outcome, revision: fromStore.revision!(outcome.revision) };
}

/** Another request may enable authentication meanwhile, so this failure has to recur. */
function needlessToken(error: string): Deviation {
  return {
    kind: kinds.needlessToken,
    symptom: 'needless-token',
    actual: `a request with the token of an earlier login was rejected (${error})`,
    expected: 'a response, since the same member says that authentication is off',
    needsRepeat: true,
  };
}

const keptAlarms: Deviation = {
  kind: { ...kinds.wrongResponse, failureTitle: 'Disarming the alarms of all members left some' },
  symptom: 'kept-alarms',
  actual: "a member's alarm is still raised after a request to disarm it for member id 0",
  expected: 'no such alarm, since that id covers all members',
  needsRepeat: true,
};

/** A request that needs space raises an alarm if the quota is full. */
function alarmRaisedBy(request: Call['request']): 'NOSPACE' | 'CORRUPT' | undefined {
  if (request.f === 'alarmRaise') return request.value.alarm;
  const needsSpace = ['put', 'txn', 'leaseGrant'].includes(request.f);
  return needsSpace ? 'NOSPACE' : undefined;
}

/** To Kubernetes, an error that only says "unsupported" is a failed list like any other. */
function withoutFallback({ reason, ...failure }: Failure): Failure {
  if (reason === 'unsupported') return { ...failure, type: 'fail' };
  return { ...failure, ...(reason && { reason }) };
}

/** Kubernetes does not wait for a compaction. Its gets have a limit, unless a plan sets 0. */
function asKubernetesSends(request: EtcdRequest): EtcdRequest {
  if (request.f === 'compact') return { f: 'compact', value: { revision: request.value.revision } };
  const isGet = request.f === 'range' && !request.value.end;
  return isGet ? op.range(request.key, { limit: 1, ...request.value }) : request;
}

function scanOf(times: number): EtcdRequest {
  const { key, end } = backgroundKeys;
  const read = op.range(key, { end, limit: 1, sortTarget: 'value', sortOrder: 'descend' });
  return times === 1 ? read : op.txn({ success: Array.from({ length: times }, () => read) });
}

/** Reduces the response of a lease request to what the model predicts. */
function comparable({ f }: EtcdRequest, output: OutputOf): object {
  if ('leases' in output)
    return { names: output.leases.filter((id) => !isBulkLease(BigInt(id))).sort() };
  if (f !== 'leaseKeepAlive' && f !== 'leaseTimeToLive') return output;
  const { ttlSeconds, grantedTtlSeconds = 0, keys } = output as OutputOf<'leaseTimeToLive'>;
  const exists = ttlSeconds > 0 || grantedTtlSeconds > 0;
  return { exists, ...(exists && keys && { keys: keys.toSorted() }) };
}

function needsLogin({ reason }: Failure): boolean {
  return reason === 'staleToken' || reason === 'noUser';
}
