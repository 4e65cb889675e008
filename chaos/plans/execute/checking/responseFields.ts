/**
 * How each field of each response is checked. The types come from the protobuf definitions, so a
 * new field or RPC does not compile until it has an entry.
 */
import * as api from '../../../../src/api';
import type { Limits } from '../../format/flags';
import { each } from '../../format/shapes';

export const rpcDefinitions = {
  ...api.KVService,
  ...api.WatchService,
  ...api.LeaseService,
  ...api.ClusterService,
  ...api.MaintenanceService,
  ...api.AuthService,
  ...api.LockService,
  ...api.ElectionService,
};
type Definitions = typeof rpcDefinitions;
export type RpcName = keyof Definitions;
export type ResponseOf<R extends RpcName> = ReturnType<Definitions[R]['responseDeserialize']>;
export type RequestOf<R extends RpcName> = ReturnType<Definitions[R]['requestDeserialize']>;

/** What the calls of a case have shown about one lease id. */
export interface LeaseFacts {
  /** Each TTL that was granted. Absent if a grant has no response. */
  readonly ttls: readonly bigint[] | undefined;
  /** The time since the last acknowledged grant or renewal was sent, of those before this call. */
  readonly ageSeconds: number;
}

/** What is known about a member while nothing changes the cluster. */
export interface CalmFacts {
  readonly isLearner: boolean;
  /** The ids in the headers of the voters without a fault. Absent if the store has no leader. */
  readonly voterIds: readonly bigint[] | undefined;
  /** The leader that the first of those members reports. */
  readonly leader: bigint;
  readonly alarmCount: number;
  readonly revision: bigint;
  /** These are absent if the model does not know them. */
  readonly hasKeys: boolean | undefined;
  readonly isAuthEnabled: boolean | undefined;
  readonly compacted: bigint | undefined;
  readonly limits: Limits;
}

export interface CallFacts<Request = never, Response = never> {
  /** On a stream, the latest request. */
  readonly request: Request;
  /** The previous response of a stream. */
  readonly previous?: Response | undefined;
  readonly lease?: LeaseFacts | undefined;
  readonly calm?: CalmFacts;
}

export type FieldCheck<Response = never, Request = never> =
  | { readonly by: string }
  | { readonly unchecked: string }
  | {
      readonly must: string;
      readonly holds: (response: Response, facts: CallFacts<Request, Response>) => boolean;
    };

type Body<Message> = Exclude<keyof Message, 'header'>;
type ChecksOf<R extends RpcName> = Record<
  Body<ResponseOf<R>>,
  FieldCheck<ResponseOf<R>, RequestOf<R>>
>;
type Table = {
  readonly [R in RpcName as [Body<ResponseOf<R>>] extends [never] ? never : R]: ChecksOf<R>;
};

const model = { by: 'the model' };
const streamAudit = { by: 'the checks of watch streams' };
const hashes = { by: 'the comparison of members, and of revisions' };
const roles = { by: 'the comparison with the acknowledged changes' };

function must<Response, Request>(
  text: string,
  holds: (response: Response, facts: CallFacts<Request, Response>) => boolean,
): FieldCheck<Response, Request> {
  return { must: text, holds };
}

/** Only the step `inspect` applies such a check, since a change in progress can break it. */
function whenCalm<Response, Request>(
  text: string,
  holds: (response: Response, calm: CalmFacts, request: Request) => boolean,
): FieldCheck<Response, Request> {
  return must(text, (response, { calm, request }) => !calm || holds(response, calm, request));
}

const echoesId = must<{ ID: bigint }, { ID: bigint }>(
  'the id in the request',
  ({ ID }, { request }) => ID === request.ID,
);
const isGranted = (ttl: bigint, lease?: LeaseFacts): boolean => lease?.ttls?.includes(ttl) ?? true;
const haveSameUrls = (one: api.Member | undefined, other: { peerURLs: string[] }): boolean =>
  String(one?.peerURLs.toSorted()) === String(other.peerURLs.toSorted());
const entryOf = (members: readonly api.Member[], id: bigint | undefined) =>
  members.find(({ ID }) => ID === id);
const isBelow = (key: Buffer | undefined, name: Buffer): boolean =>
  key !== undefined && key.length > name.length && name.equals(key.subarray(0, name.length));
const leaderKey = must<api.LeaderResponse, api.LeaderRequest>(
  'a key below the name of the election',
  ({ kv }, { request }) => isBelow(kv?.key, request.name),
);

export const responseFields: Table = {
  range: each(['kvs', 'more', 'count'], model),
  rangeStream: { rangeResponse: model },
  put: { prevKv: model },
  deleteRange: each(['deleted', 'prevKvs'], model),
  txn: each(['succeeded', 'responses'], model),
  watch: {
    ...each(['watchId', 'created', 'canceled', 'fragment'], streamAudit),
    compactRevision: model,
    cancelReason: { unchecked: 'it is free text' },
    events: must(
      "the model's, and none beyond the revision in the header",
      ({ events, header }) =>
        !header || events.every(({ kv }) => kv!.modRevision <= header.revision),
    ),
  },
  leaseGrant: {
    ID: must('the id in the request, or a new one if that is 0', ({ ID }, { request }) =>
      request.ID === 0n ? ID !== 0n : ID === request.ID,
    ),
    TTL: must('positive', ({ TTL }) => TTL > 0n),
    error: must('empty', ({ error }) => error === ''),
  },
  leaseKeepAlive: {
    ID: echoesId,
    TTL: must(
      'the granted TTL, or at most 0',
      ({ TTL }, { lease }) => TTL <= 0n || isGranted(TTL, lease),
    ),
  },
  leaseTimeToLive: {
    ID: echoesId,
    TTL: must(
      'the granted TTL, less at most the time since the last renewal; -1 without a lease',
      ({ TTL, grantedTTL }, { lease }) => {
        if (grantedTTL === 0n) return TTL === -1n;
        const leastSeconds = Number(grantedTTL) - (lease?.ageSeconds ?? Infinity) - 2;
        return TTL <= grantedTTL + 1n && TTL >= Math.min(leastSeconds, Number(grantedTTL) * 0.999);
      },
    ),
    grantedTTL: must(
      'the granted TTL',
      ({ grantedTTL }, { lease }) => grantedTTL === 0n || isGranted(grantedTTL, lease),
    ),
    keys: model,
  },
  leaseLeases: { leases: model },
  memberAdd: {
    member: must(
      'a new id, with the peer URLs and the role in the request',
      ({ member }, { request }) =>
        haveSameUrls(member, request) &&
        member!.ID !== 0n &&
        member!.isLearner === request.isLearner,
    ),
    members: must('a list with the new member', ({ member, members }, { request }) =>
      haveSameUrls(entryOf(members, member?.ID), request),
    ),
  },
  memberRemove: {
    members: must(
      'a list without the removed member',
      ({ members }, { request }) => members.length > 0 && !entryOf(members, request.ID),
    ),
  },
  memberUpdate: {
    members: must('a list with the new peer URLs', ({ members }, { request }) =>
      haveSameUrls(entryOf(members, request.ID), request),
    ),
  },
  memberPromote: {
    members: must(
      'a list with the new voter',
      ({ members }, { request }) => entryOf(members, request.ID)?.isLearner === false,
    ),
  },
  memberList: {
    members: whenCalm(
      'each running voter, with its id, a name and client URLs',
      ({ members }, calm) =>
        (calm.voterIds ?? []).every(
          (id) => entryOf(members, id)?.name && entryOf(members, id)!.clientURLs[0],
        ),
    ),
  },
  alarm: {
    alarms: must(
      'only alarms of the type in the request, and a raised one',
      ({ alarms }, { request }) => {
        const { action, alarm, memberID } = request;
        if (alarm === api.AlarmType.NONE || !(alarm in api.AlarmType) || alarm < api.AlarmType.NONE)
          return true;
        const isListed = alarms.some((one) => one.memberID === memberID || memberID === 0n);
        const isRaised = action === api.AlarmRequest_AlarmAction.ACTIVATE;
        return alarms.every((one) => one.alarm === alarm) && (isListed || !isRaised);
      },
    ),
  },
  status: {
    version: whenCalm('a version', ({ version }) => /^\d+\.\d+/.test(version)),
    dbSize: whenCalm('at least `dbSizeInUse`', ({ dbSize, dbSizeInUse }) => dbSize >= dbSizeInUse),
    dbSizeInUse: whenCalm(
      'positive if a file holds keys',
      ({ dbSize, dbSizeInUse }, { hasKeys }) => dbSizeInUse > 0n || !dbSize || !hasKeys,
    ),
    dbSizeQuota: whenCalm(
      'the value of the flag, if there is one',
      ({ dbSizeQuota, storageVersion }, { limits: { quotaBytes } }) =>
        // The releases before this field have no storage version either.
        [Infinity, Number(dbSizeQuota)].includes(quotaBytes) || (!dbSizeQuota && !storageVersion),
    ),
    leader: whenCalm(
      'the same running voter at every member',
      ({ leader }, calm) =>
        !calm.voterIds || (calm.voterIds.includes(leader) && leader === calm.leader),
    ),
    raftTerm: whenCalm(
      'the term in the header',
      ({ raftTerm, header }) => raftTerm === header?.raftTerm,
    ),
    raftIndex: whenCalm('positive', ({ raftIndex }, { voterIds }) => !voterIds || raftIndex > 0n),
    raftAppliedIndex: whenCalm(
      '`raftIndex`',
      (status) => status.raftAppliedIndex === status.raftIndex,
    ),
    errors: whenCalm('one for each alarm', ({ errors }, calm) => errors.length === calm.alarmCount),
    isLearner: whenCalm("the member's role", ({ isLearner }, calm) => isLearner === calm.isLearner),
    downgradeInfo: whenCalm('no downgrade', ({ downgradeInfo }) => !downgradeInfo?.enabled),
    storageVersion: { unchecked: 'it follows the version with a delay that has no limit' },
  },
  hash: {
    hash: { unchecked: "it covers the member's own files, and is meant only for etcd's tests" },
  },
  hashKv: {
    hash: hashes,
    compactRevision: whenCalm(
      'the last compacted revision',
      ({ compactRevision: at }, { compacted = at }) =>
        at === compacted || (at <= 0n && compacted < 0n),
    ),
    hashRevision: whenCalm(
      'the revision in the request or the newest one, if the store has this field',
      ({ hashRevision }, calm, { revision }) =>
        [0n, revision || calm.revision].includes(hashRevision),
    ),
  },
  snapshot: {
    remainingBytes: must(
      'the bytes that follow, apart from a final checksum',
      ({ remainingBytes, blob }, { previous }) =>
        !previous?.remainingBytes ||
        previous.remainingBytes === remainingBytes + BigInt(blob.length),
    ),
    blob: { by: 'the short tests that restore a backup' },
    version: { unchecked: 'it is the storage version, which has no fixed value' },
  },
  downgrade: { version: { unchecked: 'no generated test asks for a downgrade that is valid' } },
  authStatus: {
    enabled: whenCalm(
      "the model's",
      ({ enabled }, { isAuthEnabled = enabled }) => enabled === isAuthEnabled,
    ),
    authRevision: { by: 'the comparison of members, and over restarts' },
  },
  authenticate: { token: must('not empty', ({ token }) => token !== '') },
  userGet: { roles: model },
  userList: { users: model },
  roleGet: { perm: model },
  roleList: { roles: model },
  lock: {
    key: must('a key below the name of the lock', ({ key }, { request }) =>
      isBelow(key, request.name),
    ),
  },
  campaign: {
    leader: must(
      'the name and lease in the request, with a key and its revision',
      ({ leader }, { request }) => {
        const { name, key, rev = 0n, lease } = leader ?? {};
        const isOwn = name?.equals(request.name) === true && lease === (request.lease || lease);
        return isOwn && isBelow(key, request.name) && rev > 0n;
      },
    ),
  },
  leader: { kv: leaderKey },
  observe: { kv: leaderKey },
};

type CheckedElsewhere<Message> = Record<keyof Message, FieldCheck>;
const parent = { by: 'the check of the field that has this message' };
const identity = { by: 'an invariant: it is set, and stays the same' };

/** The messages inside responses. Their fields are checked along with the field that has them. */
export const innerFields = {
  ResponseHeader: {
    ...each(['clusterId', 'memberId'], identity),
    revision: model,
    raftTerm: { by: "an invariant: it is set, and equals the member's term" },
  } satisfies CheckedElsewhere<api.ResponseHeader>,
  KeyValue: each(
    ['key', 'value', 'createRevision', 'modRevision', 'version', 'lease'],
    model,
  ) satisfies CheckedElsewhere<api.KeyValue>,
  Event: each(['type', 'kv', 'prevKv'], model) satisfies CheckedElsewhere<api.Event>,
  ResponseOp: { response: model } satisfies CheckedElsewhere<api.ResponseOp>,
  LeaseStatus: { ID: model } satisfies CheckedElsewhere<api.LeaseStatus>,
  Permission: each(
    ['permType', 'key', 'rangeEnd'],
    model,
  ) satisfies CheckedElsewhere<api.Permission>,
  Member: {
    ...each(['ID', 'name', 'clientURLs'], parent),
    ...each(['peerURLs', 'isLearner'], roles),
  } satisfies CheckedElsewhere<api.Member>,
  AlarmMember: { memberID: parent, alarm: model } satisfies CheckedElsewhere<api.AlarmMember>,
  LeaderKey: each(
    ['name', 'key', 'rev', 'lease'],
    parent,
  ) satisfies CheckedElsewhere<api.LeaderKey>,
  DowngradeInfo: {
    enabled: parent,
    targetVersion: { unchecked: 'no generated test starts a downgrade' },
  } satisfies CheckedElsewhere<NonNullable<api.StatusResponse['downgradeInfo']>>,
};
