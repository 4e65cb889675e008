/**
 * A plan describes one case of `explore` as plain data: a cluster and a list of steps.
 *
 * Invariant: any list of steps is a valid plan, so that shrinking may remove any of them. The
 * runner creates what a step needs, such as its lease or its user, and heals all faults at the end.
 *
 * A negative revision in a request counts back from the newest one, which is -1.
 */
import { categories } from '../../../models/check';
import { ruleChanges } from '../../../models/etcd/accessRules';
import type { EtcdRequest } from '../../../src/history';
import { rpcs } from '../calls/rpcs';
import { anyObject, byName, count, each, few, flag, integer, isWithin, listOf } from './shapes';
import { oneOf, record, shape, text, within } from './shapes';
import type { OptionsOf, Shape, VariantOf } from './shapes';

export interface Plan {
  readonly cluster: ClusterPlan;
  readonly steps: readonly Step[];
}

export type ClusterPlan = ReturnType<typeof clusterShape>;
export const clusterShape = record(
  { members: within('a number from 1 to 9', 1, 9) },
  {
    tls: flag,
    /** Flags for every member. The model reads the limits of the store from them. */
    flags: listOf(text),
    /** How many keys the store gets before the first step. Only `scan` reads them. */
    keys: count,
  },
);

export const alarmNames = ['NOSPACE', 'CORRUPT'] as const;
export type AlarmName = (typeof alarmNames)[number];
const faultNames = ['kill', 'stop', 'pause', 'partition', 'power'] as const;
export type FaultName = (typeof faultNames)[number];
export const membershipChanges = ['remove', 'addVoter', 'addLearner', 'promote', 'update'] as const;

/** The requests of the Maintenance, Cluster and Auth services that have no arguments. */
export const inspections = [
  'status',
  'hashKv',
  'defragment',
  'snapshot',
  'memberList',
  'alarmList',
  'userList',
  'roleList',
] as const;

const isMember = (value: unknown): boolean => isWithin(value, 0, 8);
const memberOr = <const Name extends string>(...names: readonly Name[]): Shape<number | Name> =>
  shape(
    `a member from 0 to 8, or one of ${names.join(', ')}`,
    (value) => isMember(value) || names.includes(value as Name),
  );
const someMembers = (max: number): Shape<readonly number[]> =>
  shape(
    `a list of members from 0 to 8, with 1 to ${max} items`,
    (value) => Array.isArray(value) && isWithin(value.length, 1, max) && value.every(isMember),
  );

/** A member by its number, where 0 is the first leader; or the one that recovered last. */
export type MemberChoice = ReturnType<typeof member>;
const member = memberOr('leader', 'recovered');

const isId = (value: unknown, wrap: 'asIntN' | 'asUintN'): boolean =>
  typeof value === 'string' &&
  /^-?\d+$/.test(value) &&
  String(BigInt[wrap](64, BigInt(value))) === value;
const lease = shape<string>('a 64-bit lease id as a string', (value) => isId(value, 'asIntN'));
/** `own` stands for the member that gets the request. Default 0. */
const memberId = shape<string>(
  '"own" or a member id as a string',
  (value) => value === 'own' || isId(value, 'asUintN'),
);
const ttlSeconds = within('a whole number below 2^63', 0, 2n ** 63n - 1n);

const compare: Shape = (value, path) => {
  const { target } = Object(value) as { readonly target?: string };
  const fields = {
    key: text,
    target: oneOf('version', 'create', 'mod', 'value', 'lease'),
    result: oneOf('equal', 'greater', 'less', 'notEqual'),
    value: target === 'value' ? text : target === 'lease' ? lease : integer,
  };
  return record(fields, { end: text })(value, path);
};

const rangeOptions = {
  end: text,
  sortOrder: oneOf('none', 'ascend', 'descend'),
  sortTarget: oneOf('key', 'version', 'create', 'mod', 'value'),
  ...each(['serializable', 'keysOnly', 'countOnly'], flag),
  ...each(['limit', 'revision'], integer),
  ...each(['minModRevision', 'maxModRevision', 'minCreateRevision', 'maxCreateRevision'], integer),
};
const putOptions = { lease, prevKv: flag, ignoreValue: flag, ignoreLease: flag };
const branch: Shape = listOf((value, path): unknown => byName(operations)(value, path));
const operations = {
  range: record({ key: text, value: record({}, rangeOptions) }),
  put: record({ key: text, value: record({ value: text }, putOptions) }),
  delete: record({ key: text, value: record({}, { end: text, prevKv: flag }) }),
  txn: record({ value: record({ compare: listOf(compare), success: branch, failure: branch }) }),
};

const etcdRequests = {
  ...operations,
  rangeStream: operations.range,
  compact: record({ value: record({ revision: integer }, { physical: flag }) }),
  leaseGrant: record({ value: record({ lease, ttlSeconds }) }),
  ...each(['leaseRevoke', 'leaseKeepAlive'], record({ value: record({ lease }) })),
  leaseTimeToLive: record({ value: record({ lease }, { keys: flag }) }),
  leaseLeases: record({ value: record({}) }),
} satisfies Record<EtcdRequest['f'], Shape>;

const streamOptions = {
  /** Requests with the same name, member and token share a stream. */
  stream: text,
  requireLeader: flag,
  /** Whether the store may end the stream or the watch. */
  mayEnd: flag,
};
const watchOptions = {
  ...streamOptions,
  id: count,
  /** Added to the start revision, to get one that is in the future or negative. */
  offset: integer,
  end: text,
  revision: integer,
  filters: listOf(oneOf('noput', 'nodelete')),
  ...each(['prevKv', 'progressNotify', 'fragment'], flag),
};
const access = oneOf('read', 'write', 'readwrite');
const permission = record({ access, key: text, rangeEnd: text });
const accessOptions = { user: text, role: text, password: text, permission };
const alarm = oneOf(...alarmNames);

const otherRequests = {
  /** Like `leaseKeepAlive`, but on a stream that stays open. */
  renew: record({ value: record({ lease }, streamOptions) }),
  /** Waits for a lock or an election. The model cannot follow its effect. */
  ...each(['lock', 'campaign'], record({ key: text, value: record({ lease }) })),
  watch: record({ key: text, value: record({}, watchOptions) }),
  access: record({ value: record({ change: oneOf(...ruleChanges) }, accessOptions) }),
  login: record({ value: record({ name: text, password: text }) }),
  ...each(['userGet', 'roleGet'], record({ value: record({ name: text }) })),
  ...each(['alarmRaise', 'alarmDisarm'], record({ value: record({ alarm }, { memberId }) })),
  ...each(inspections, record({})),
  /** A slow read: it sorts the cluster's initial keys, in a transaction if more than once. */
  scan: record({ value: record({ times: count }) }),
  /** A protobuf message of any RPC, which may be malformed. The model cannot follow its effect. */
  call: record({ rpc: oneOf(...Object.keys(rpcs)), request: anyObject }),
};

const timing = {
  /** If set, the step does not wait for the previous one, but starts this long after it. */
  afterMs: count,
};
/** How a request is sent. Shrinking removes these fields in this order. */
const delivery = {
  ...timing,
  /** The client gives up after this time. */
  cancelMs: count,
  /** Who sends the request; the empty name sends it without a login. Default: root. */
  user: text,
  /** The member that gets the request. Default 0. */
  member,
  /** For a put: how many bytes are appended to its value. */
  padding: count,
  /** If set, this many other clients send the request, and the later steps do not wait for them. */
  clients: few,
  /** How often the request is sent. Default 1. */
  times: few,
  /** The outcome, where the model allows both or is off. `either` allows any rejection. */
  expect: oneOf('served', 'rejected', 'either'),
};
/** `atOnce` says how many repetitions of a put are sent together. Default 1. */
const putDelivery = { ...delivery, atOnce: few };
export const deliveryFields = Object.keys(putDelivery);

const category = oneOf(...categories);
/** How a situation reports a failure. The defaults are the situation's own. */
export const label = { kind: text, title: text, category, traits: listOf(text) };
const victim = memberOr('leader', 'recovered', 'all');

const clusterSteps = {
  /** With `isUnderLoad`, other clients write at full speed when the fault comes. */
  ...each(faultNames, record({}, { member: victim, isUnderLoad: flag })),
  /** The leader gets the request, unless it is the changed member or `atFollower` is set. */
  ...each(membershipChanges, record({}, { member, atFollower: flag })),
  lead: record({}, { member }),
  /** Restarts a member with the newer of the target's two versions. */
  upgrade: record({}, { member }),
  /** Writes until the store is over its quota. */
  fill: record({}),
  /** Requests progress on every watch stream, or checks all that they have delivered. */
  ...each(['progress', 'check'], record({})),
  /** Cancels the oldest watch or, on a named stream, the newest one or the one with this id. */
  unwatch: record({}, { stream: text, id: count }),
  /** Closes the watch streams with this name. Default: all, and the keep-alive streams too. */
  close: record({}, { stream: text }),
  /** Waits until a key exists. With `isGone`, the key must disappear. */
  until: record({ key: text }, { isGone: flag }),
  /** Labels later failures in a situation. The Kubernetes profile omits it if `needsFullApi`. */
  section: record({}, { ...label, needsFullApi: flag }),
  /** Kills all members, and makes a new cluster from the data of this one. */
  force: record({ members: someMembers(1) }),
  /** Like `force`, but from a backup of the first. It skips and compacts `bump` revisions. */
  restore: record({ members: someMembers(9) }, { bump: few }),
  /** Heals all faults. `bySnapshot` first makes the others drop the entries that were missed. */
  recover: record({}, { bySnapshot: flag }),
  wait: record({ ms: count }),
};

export const stepShape = byName<Step>({ ...etcdRequests, ...otherRequests, ...clusterSteps }, (f) =>
  f in clusterSteps ? timing : f === 'put' ? putDelivery : delivery,
);

export type Request = EtcdRequest | VariantOf<typeof otherRequests>;
export type RequestStep = Request & OptionsOf<typeof putDelivery>;
export type ClusterStep = VariantOf<typeof clusterSteps> & OptionsOf<typeof timing>;
export type Step = RequestStep | ClusterStep;
export type StepOf<F extends Step['f']> = Extract<Step, { readonly f: F }>;
export type RebuildStep = StepOf<'force' | 'restore'> & { readonly bump?: number };
export type SectionStep = StepOf<'section'>;
export type Label = OptionsOf<typeof label>;

/** A request with the member that gets it. */
export interface Addressed {
  readonly step: RequestStep;
  readonly member: number;
}

export function isRequest(step: Step): step is RequestStep {
  return !(step.f in clusterSteps);
}

export function isFault(step: Step): step is StepOf<FaultName> {
  return (faultNames as readonly string[]).includes(step.f);
}

/** Returns the request of a step, without the fields that say how it is sent. */
export function requestOf(step: RequestStep): Request {
  const { padding = 0 } = step;
  const fields = Object.entries(step).filter(([name]) => !deliveryFields.includes(name));
  const request = Object.fromEntries(fields) as Request;
  if (request.f !== 'put' || padding === 0) return request;
  const { value } = request;
  return { ...request, value: { ...value, value: value.value + 'x'.repeat(padding) } };
}

export function isEtcdRequest(request: { readonly f: string }): request is EtcdRequest {
  return request.f in etcdRequests;
}

/** Whether the model cannot follow the effect of a step. It may write even if it fails. */
export function isOpaque({ f }: Pick<Step, 'f'>): boolean {
  return f === 'call' || f === 'lock' || f === 'campaign';
}

/** The leases that are granted when a step first names them. Any other needs its own step. */
export const implicitLeases = ['1', '2', '3'];

/** The key that `fill` overwrites. */
export const FILLED_KEY = 'full';
/** The one lease that expires during a case. All others outlast it. */
export const SHORT_LEASE = '3';
export const SHORT_TTL_SECONDS = 1;
export const LONG_TTL_SECONDS = 600;
/** Users start with the first password, and `changePassword` chooses between the two. */
export const passwords = ['first', 'second'] as const;
