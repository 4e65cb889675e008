/** The requests that a plan can send, without the fields that say how they are sent. */
import { ruleChanges } from '../../../models/etcd/accessRules';
import {
  rangeOptions,
  type EtcdRequest,
  type OptionType,
  type TxnOperation,
} from '../../../src/history';
import { rpcs } from '../calls/rpcs';
import {
  anyObject,
  byName,
  count,
  each,
  flag,
  integer,
  listOf,
  oneOf,
  record,
  shape,
  text,
  within,
  type Shape,
  type VariantOf,
} from './shapes';

export const alarmNames = ['NOSPACE', 'CORRUPT'] as const;
export type AlarmName = (typeof alarmNames)[number];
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

const optionShapes: Readonly<Record<OptionType, Shape>> = {
  key: text,
  flag,
  ...each(['count', 'revision', 'lowerBound', 'upperBound'], integer),
};
const rangeFields = Object.fromEntries(
  rangeOptions.map(({ name, type }) => [
    name,
    typeof type === 'string' ? optionShapes[type] : oneOf(...type),
  ]),
);
const putOptions = { lease, prevKv: flag, ignoreValue: flag, ignoreLease: flag };
const branch: Shape = listOf((value, path): unknown => byName(operations)(value, path));
const operations = {
  range: record({ key: text, value: record({}, rangeFields) }),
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
  /** Claims a round of compaction as a Kubernetes API server does, outside the plan's keys. */
  claimCompaction: record({}),
  /** A slow read: it sorts the cluster's initial keys, in a transaction if more than once. */
  scan: record({ value: record({ times: count }) }),
  /** A protobuf message of any RPC, which may be malformed. The model cannot follow its effect. */
  call: record({ rpc: oneOf(...Object.keys(rpcs)), request: anyObject }),
};

export type Request = EtcdRequest | VariantOf<typeof otherRequests>;
export const requestShapes = { ...etcdRequests, ...otherRequests };
export const requestNames = Object.keys(requestShapes);

export function isEtcdRequest(request: { readonly f: string }): request is EtcdRequest {
  return request.f in etcdRequests;
}

/** Whether the request is a key operation that can appear in a transaction. */
export function isTxnOperation(request: { readonly f: string }): request is TxnOperation {
  return ['range', 'put', 'delete', 'txn'].includes(request.f);
}
