/** Fills a cluster with all that a recovery must preserve, and reads it back as text. */
import { ROOT_ROLE } from '../../../models/etcd/permissions';
import {
  AlarmRequest_AlarmAction as AlarmAction,
  AlarmType,
  AuthService,
  MaintenanceService,
  type AlarmMember,
} from '../../../src/api';
import { prefixEnd, toText, type RequestOutcome } from '../../../src/client';
import type { Stage, StepMark } from '../../stage';
import { grantCall, PASSWORD, userAddRequest } from '../permissions/calls';
import { WORK_LIMIT_MS } from '../stalls';

/** A member, and root's token for it. */
export interface Access {
  readonly endpoint: number;
  readonly token: string;
}

export type Aspect = 'members' | 'data' | 'history' | 'leases' | 'users' | 'alarms';
export type Contents = Readonly<Record<Aspect, Reading>>;

interface Reading {
  readonly text: string;
  /** The keys or alarms that the text lists. */
  readonly items?: readonly string[];
  readonly step: StepMark;
}

export const LEASE = '7001';
export const LEASED_KEY = 'data/leased';
export const COMPACTED = 'compacted';
const PREFIX = 'data/';
const everyKey = { key: PREFIX, end: prefixEnd(PREFIX) };
const READER = 'reader';
const LEASE_SECONDS = 3_600;

/** Writes keys, leases and users. Returns the revision at which the store is then compacted. */
export async function fill(stage: Stage): Promise<number> {
  const { client } = stage;
  const put = (name: string, value: string) =>
    stage.done(client.put({ key: PREFIX + name, value }));
  for (const lease of [LEASE, '7002', '7003']) {
    await stage.done(client.leaseGrant({ lease, ttlSeconds: LEASE_SECONDS }));
  }
  await put('changed', '1');
  const { revision } = await put('deleted', '1');
  await put('changed', '2');
  await stage.done(client.deleteRange({ key: `${PREFIX}deleted` }));
  await stage.done(client.put({ key: LEASED_KEY, value: '1', lease: LEASE }));
  await stage.done(client.put({ key: `${PREFIX}revoked`, value: '1', lease: '7003' }));
  await stage.done(client.leaseRevoke('7003'));
  await stage.done(client.compact({ revision, physical: true }));
  for (const name of [ROOT_ROLE, READER]) {
    await stage.done(client.call(AuthService.userAdd, userAddRequest(name)));
    await stage.done(client.call(AuthService.roleAdd, { name }));
    await stage.done(client.call(AuthService.userGrantRole, { user: name, role: name }));
  }
  const context = { client, options: {}, revision };
  await stage.done(grantCall(context, READER, { ...everyKey, access: 'read' }));
  return revision;
}

/** Lists, raises or disarms NOSPACE alarms. */
export function alarmCall(stage: Stage, access: Access, action: AlarmAction, memberID = 0n) {
  const alarm = action === AlarmAction.GET ? AlarmType.NONE : AlarmType.NOSPACE;
  const request = { action, memberID, alarm };
  return stage.retried(() => stage.client.call(MaintenanceService.alarm, request, access));
}

export function describeAlarm({ alarm, memberID }: AlarmMember): string {
  return `${AlarmType[alarm]} of ${memberID.toString(16)}`;
}

export function listed(texts: readonly string[]): string {
  return texts.toSorted().join(', ') || 'none';
}

/** Sends a request until it is served, or rejected with an error that `rejection` matches. */
export async function servedOrRejected<T>(
  stage: Stage,
  send: () => Promise<RequestOutcome<T>>,
  rejection: RegExp,
): Promise<RequestOutcome<T>> {
  const endMs = performance.now() + WORK_LIMIT_MS;
  for (;;) {
    const pending = send();
    const outcome = await pending;
    if (outcome.type === 'ok' || rejection.test(outcome.error)) return outcome;
    const hasCrashed = stage.unexpectedExits.length > 0;
    if (hasCrashed || performance.now() > endMs) return stage.done(pending);
    await stage.sleep(100);
  }
}

async function readKeys(stage: Stage, access: Access, revision: number) {
  const send = () => stage.client.range({ ...everyKey, revision }, access);
  const step = await servedOrRejected(stage, send, /required revision/);
  if (step.type !== 'ok')
    return { text: step.reason === 'compacted' ? COMPACTED : step.error, step };
  const texts = step.value.kvs.map(
    ({ key, value, create, mod, version, lease }) =>
      `${key}=${value} (revisions ${create}..${mod}, version ${version}, lease ${lease ?? 0})`,
  );
  return { text: listed(texts), items: texts, step };
}

async function readLeases(stage: Stage, access: Access) {
  const { client } = stage;
  const step = await stage.retried(() => client.leaseLeases(access));
  const texts = [];
  for (const lease of step.value.leases) {
    const { value } = await stage.retried(() =>
      client.leaseTimeToLive({ lease, keys: true }, access),
    );
    texts.push(`${lease} (TTL ${value.grantedTtlSeconds}, keys: ${listed(value.keys ?? [])})`);
  }
  return { text: listed(texts), step };
}

/** Describes the users, the reader's permissions, and whether they are enforced. */
async function readUsers(stage: Stage, access: Access) {
  const { client } = stage;
  const { endpoint } = access;
  const denial = /permission denied|user name is empty|authentication|not found/;
  const ask = <T>(send: () => Promise<RequestOutcome<T>>) => servedOrRejected(stage, send, denial);
  const step = await ask(() => client.call(AuthService.userList, {}, access));
  const role = await ask(() => client.call(AuthService.roleGet, { role: READER }, access));
  const login = await ask(() =>
    client.authenticate({ name: READER, password: PASSWORD }, { endpoint }),
  );
  const reader = { endpoint, ...(login.type === 'ok' && { token: login.value }) };
  const reads = [
    await ask(() => client.range(everyKey, reader)),
    await ask(() => client.range({ key: 'other' }, reader)),
    await ask(() => client.range(everyKey, { endpoint })),
  ].map(({ type }) => (type === 'ok' ? 'served' : 'denied'));
  const users = step.type === 'ok' ? listed(step.value.users) : step.error;
  const keys =
    role.type === 'ok' ? listed(role.value.perm.map(({ key }) => toText(key))) : role.error;
  const enforcement = `permitted, forbidden and anonymous read: ${reads.join(', ')}`;
  return { text: `users ${users}; ${READER} may read ${keys}; ${enforcement}`, step };
}

/** Reads everything from one member. `compacted` is the revision that `fill` returned. */
export async function readContents(
  stage: Stage,
  access: Access,
  compacted: number,
): Promise<Contents> {
  // This linearizable read comes first, so that the member has applied all membership changes.
  const data = await readKeys(stage, access, 0);
  const older = await readKeys(stage, access, compacted - 1);
  const oldest = await readKeys(stage, access, compacted);
  const members = await stage.retried(() => stage.client.memberList({}, access));
  const roles = members.value.members.map(({ peerURLs, isLearner }) => {
    const name = stage.names.find((one) => peerURLs.includes(stage.cluster.peerUrl(one)));
    return `${name ?? peerURLs.join(' ')}${isLearner ? ' (learner)' : ''}`;
  });
  const alarms = await alarmCall(stage, access, AlarmAction.GET);
  const raised = alarms.value.alarms.map(describeAlarm);
  return {
    members: { text: listed(roles), step: members },
    data,
    history: { text: `${older.text}, then ${oldest.text}`, step: oldest.step },
    leases: await readLeases(stage, access),
    users: await readUsers(stage, access),
    alarms: { text: listed(raised), items: raised, step: alarms },
  };
}
