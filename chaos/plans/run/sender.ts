/** Sends the requests of a plan as their users, and sorts the outcomes by what they prove. */
import {
  AlarmRequest_AlarmAction,
  AlarmType,
  AuthService,
  ElectionService,
  LockService,
  MaintenanceService,
  type AlarmMember,
  type AlarmResponse,
  type ResponseHeader,
} from '../../../src/api';
import {
  denials,
  FROM_KEY,
  isUnsupported,
  toBuffer,
  toText,
  type EtcdClient,
  type Failure,
  type Method,
  type Namespace,
  type RequestOptions,
  type RequestOutcome,
} from '../../../src/client';
import { mapOutcome } from '../../../src/client/outcome';
import { mapFields, op, type EtcdRequest, type OutputOf } from '../../../src/history';
import { hasResponse } from '../../stage';
import { rpcs } from '../calls/rpcs';
import { passwords, type Request, type StepOf } from '../format/plan';
import { nameOfGrant, type Call } from './expected';

export type Reply<T = object> =
  | { readonly type: 'served'; readonly value: T; readonly revision: number }
  /** `isCertain` is false for an error that etcd's client would not recognize. */
  | { type: 'rejected'; error: string; isDenial: boolean; isCertain: boolean }
  /** The store is out of space. The write may have taken effect, but cannot do so later. */
  | { readonly type: 'full'; readonly error: string }
  /** The request may take effect at any time. */
  | { readonly type: 'lost'; readonly error: string }
  /** The request had no effect, for a reason that says nothing about it. */
  | { type: 'void'; error: string; isUnsupported?: boolean; isTokenRejected?: boolean };

export const isAnswer = ({ type }: Reply): boolean => type !== 'lost' && type !== 'void';

type Pending = Promise<RequestOutcome<object>>;

/** Sends a request that has been given its member, timeout and token. */
export type Send<T> = (options: RequestOptions) => Promise<RequestOutcome<T>>;

/** The keys that a cluster starts with, and those that other clients write under load. */
export const backgroundKeys = { key: '!', end: '"' } as const;

export const allAlarms = {
  action: AlarmRequest_AlarmAction.GET,
  memberID: 0n,
  alarm: AlarmType.NONE,
};
/** A lease that no step names gets a name above those of all steps. */
const FIRST_UNPLANNED_LEASE = 1_000;
const LOGINS_MAX = 3;
const grantKinds = ['read', 'write', 'readwrite'] as const;

export class Sender {
  /** Whether authentication may be on, so that a user logs in before its first request. */
  logsIn = false;
  /** Old tokens are kept on purpose: they must not outlive the rights of their users. */
  private readonly tokens = new Map<string, string>();

  /** Makes the store look empty to a plan, by mapping its keys, leases and revisions. */
  readonly namespace: Namespace;
  private revisionOffset = 0;
  /** The ids that the store has chosen for the leases of the plan. */
  private readonly chosenLeases = new Map<string, string>();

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
        revision: (revision) => revision - this.revisionOffset,
      },
    };
  }

  /** A token names a Raft index, and a restored etcd would wait until it reaches that again. */
  forgetTokens(): void {
    this.tokens.clear();
  }

  /** Makes this revision of the store the first one of the plan. */
  startAt(revision: number): void {
    this.revisionOffset = revision - 1;
  }

  send({ request, user }: Call, endpoint: number, timeoutMs: number): Promise<Reply> {
    const sender = request.f === 'login' ? '' : user;
    return this.sendAs(sender, (options) => this.dispatch(request, options), endpoint, timeoutMs);
  }

  async sendAs<T>(
    user: string,
    send: Send<T>,
    endpoint: number,
    timeoutMs: number,
  ): Promise<Reply<T>> {
    for (let logins = 0; ; logins++) {
      const needsToken = user !== '' && (this.logsIn || logins > 0) && !this.tokens.has(user);
      const failure = needsToken ? await this.logIn(user, endpoint, timeoutMs) : undefined;
      if (failure !== undefined) return failure;
      const token = this.tokens.get(user);
      const outcome = await send({ endpoint, timeoutMs, ...(token !== undefined && { token }) });
      if (outcome.type === 'ok')
        return { type: 'served', value: outcome.value, revision: outcome.revision };
      if (user === '' || !needsLogin(outcome)) return replyOf(outcome);
      if (logins === LOGINS_MAX)
        return { type: 'void', error: outcome.error, isTokenRejected: true };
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
      if (outcome.type === 'ok') return void this.tokens.set(name, outcome.value);
      if (outcome.reason === 'authDisabled') return undefined;
      reply = replyOf(outcome);
      if (reply.type !== 'rejected') return { type: 'void', error: `login: ${outcome.error}` };
    }
    return reply;
  }

  private async dispatch(request: Request, options: RequestOptions): Pending {
    const { client, namespace } = this;
    const call = callerOf(client, options);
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
        return unread(rpcs[request.rpc]!.send(client, request.request, options));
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
          perm.map(({ permType, key, rangeEnd }) => {
            const [from, end] = [key, rangeEnd].map((bytes) =>
              namespace.fromStore.key!(toText(bytes)),
            );
            return nameOfGrant({ access: grantKinds[permType as 0], key: from!, end: end! });
          }),
        );
      case 'alarmRaise':
      case 'alarmDisarm':
        return this.changeAlarm(request, options);
      case 'alarmList':
        // The model cannot know when a corruption check raises the other alarm.
        return call(MaintenanceService.alarm, allAlarms, ({ alarms }) =>
          alarms.some(({ alarm }) => alarm === AlarmType.NOSPACE) ? ['NOSPACE'] : [],
        );
      case 'status':
      case 'defragment':
      case 'snapshot':
        return unread(client[request.f](options));
      case 'hashKv':
        return call(MaintenanceService.hashKv, { revision: 0n });
      case 'memberList':
        return unread(client.memberList({}, options));
      case 'scan':
        return unread(client.send(scanOf(request.value.times), options));
      default: {
        if (this.isKubernetes && request.f === 'leaseGrant' && this.leaseOffset === 0n)
          return this.grantAnyId(request.value, options);
        const sent = this.isKubernetes ? asKubernetesSends(request) : request;
        const outcome = await client.send(sent, { ...options, namespace });
        return mapOutcome(outcome, (output) => comparable(request, output));
      }
    }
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
    // The model has one alarm of each type, so those of all members are disarmed.
    const isOther = (one: AlarmMember): boolean => one.alarm === alarm && one.memberID !== memberID;
    const others = f === 'alarmDisarm' && (await disarm(this.client, options, isOther));
    if (others && !hasResponse(others)) return others;
    return callerOf(this.client, options)(MaintenanceService.alarm, { action, memberID, alarm });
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

/** Disarms the chosen alarms, and returns the list of all that were raised before. */
export async function disarm(
  client: EtcdClient,
  options: RequestOptions,
  isChosen: (alarm: AlarmMember) => boolean = () => true,
): Promise<RequestOutcome<AlarmResponse>> {
  const action = AlarmRequest_AlarmAction.DEACTIVATE;
  const list = await client.call(MaintenanceService.alarm, allAlarms, options);
  for (const alarm of list.type === 'ok' ? list.value.alarms.filter(isChosen) : []) {
    const outcome = await client.call(MaintenanceService.alarm, { action, ...alarm }, options);
    if (!hasResponse(outcome)) return outcome;
  }
  return list;
}

/** Returns a function that sends a message, and keeps only a list of names from its response. */
function callerOf(client: EtcdClient, options: RequestOptions) {
  return async <Message, Response extends { header: ResponseHeader | undefined }>(
    method: Method<Message, Response>,
    message: Message,
    namesIn?: (response: Response) => readonly string[],
  ): Pending =>
    mapOutcome(await client.call(method, message, options), (response) =>
      namesIn ? { names: namesIn(response).toSorted() } : {},
    );
}

/** Drops a response that the model does not predict. */
async function unread(pending: Promise<RequestOutcome<unknown>>): Pending {
  return mapOutcome(await pending, () => ({}));
}

/** A get of Kubernetes has a limit, and it does not wait for a compaction. */
function asKubernetesSends(request: EtcdRequest): EtcdRequest {
  if (request.f === 'compact') return { f: 'compact', value: { revision: request.value.revision } };
  const isGet = request.f === 'range' && !request.value.end;
  return isGet ? op.range(request.key, { ...request.value, limit: 1 }) : request;
}

function scanOf(times: number): EtcdRequest {
  const { key, end } = backgroundKeys;
  const read = op.range(key, { end, limit: 1, sortTarget: 'value', sortOrder: 'descend' });
  return times === 1 ? read : op.txn({ success: Array.from({ length: times }, () => read) });
}

/** Reduces the response of a lease request to what the model predicts. */
function comparable({ f }: EtcdRequest, output: OutputOf): object {
  if ('leases' in output) return { names: output.leases.toSorted() };
  if (f !== 'leaseKeepAlive' && f !== 'leaseTimeToLive') return output;
  const { ttlSeconds, grantedTtlSeconds = 0, keys } = output as OutputOf<'leaseTimeToLive'>;
  const exists = ttlSeconds > 0 || grantedTtlSeconds > 0;
  return { exists, ...(exists && keys && { keys: keys.toSorted() }) };
}

function needsLogin({ reason }: Failure): boolean {
  return reason === 'staleToken' || reason === 'noUser';
}

function replyOf(failure: Failure): Reply<never> {
  const { type, code, error, reason } = failure;
  if (reason === 'noSpace') return { type: 'full', error };
  if (reason === 'tooManyRequests' || reason === 'isLearner' || reason === 'blocked')
    return { type: 'void', error };
  if (isUnsupported(failure)) return { type: 'void', error, isUnsupported: true };
  if (!hasResponse(failure)) return { type: type === 'fail' ? 'void' : 'lost', error };
  const isDenial = denials.has(reason);
  const isCertain = type === 'fail' || isDenial || code === 'dataLoss';
  return { type: 'rejected', error, isDenial, isCertain };
}
