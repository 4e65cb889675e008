/** The Maintenance service: local, non-linearizable operations. */
import type { ServerWritableStream, UntypedServiceImplementation } from '@grpc/grpc-js';
import {
  AlarmRequest_AlarmAction,
  AlarmType,
  type AlarmRequest,
  type AlarmResponse,
  type HashKVRequest,
  type HashKVResponse,
  type SnapshotResponse,
  type StatusResponse,
  type MaintenanceService,
} from '../../../api';
import { kvErrors } from '../../kv/kvErrors';
import type { AlarmMember, Login } from '../../kv/types';
import { Unimplemented } from '../errors';
import { toNumber } from './fromWire';
import { headerAt, unaryHandlers, type UnaryMethods } from './handler';
import type { ServiceContext } from './serviceContext';
import { checkAudience } from './logins';
import { proposeCommand } from './proposing';
import { serverStreaming, writeAndFlush } from './serverStreaming';

export function maintenanceHandlers(context: ServiceContext): UntypedServiceImplementation {
  const rootOnly = { audience: 'root' } as const;
  return {
    ...unaryHandlers(context, methods, (name) => {
      if (name === 'status') return { onLearner: true, beforeJoining: true, audience: 'users' };
      return name === 'alarm' ? {} : rootOnly;
    }),
    snapshot: serverStreaming(context, sendSnapshot.bind(undefined, context), rootOnly),
  };
}

const methods: UnaryMethods<typeof MaintenanceService> = {
  alarm,
  status,
  async defragment(context) {
    await context.backend.defragment();
    return { header: headerAt(context, 0) };
  },
  /** Returns the hash of the latest state; etcd hashes its database file. */
  hash(context) {
    return { header: headerAt(context), hash: toUint32(context.backend.view.hashKv(0).hash) };
  },
  hashKv,
  async moveLeader(context, { targetID }) {
    await context.backend.moveLeader(targetID);
    return { header: headerAt(context, 0) };
  },
};

/** Serves the Alarm RPC. Alarms are replicated, and any member can raise any alarm. */
async function alarm(
  context: ServiceContext,
  request: AlarmRequest,
  login: Login | undefined,
): Promise<AlarmResponse> {
  const { backend } = context;
  const { action, memberID: memberId } = request;
  const requestedType = alarmType(request.alarm);
  const isRead = action === AlarmRequest_AlarmAction.GET;
  checkAudience(context, login, isRead ? 'users' : 'root');
  if (isRead) {
    await backend.linearizableRead();
    const alarms = backend
      .raisedAlarms()
      .filter((raised) => !requestedType || raised.alarm === requestedType);
    return { header: headerAt(context), alarms: alarms.map(alarmToWire) };
  }
  const raised = action === AlarmRequest_AlarmAction.ACTIVATE;
  if (!raised && action !== AlarmRequest_AlarmAction.DEACTIVATE) {
    throw new Unimplemented(`alarm action ${action}`);
  }
  // Raising or disarming the alarm type NONE has no effect.
  if (requestedType === undefined) return { header: headerAt(context), alarms: [] };
  const memberIds =
    raised || memberId !== 0n ? [memberId] : await membersWith(context, requestedType);
  const alarms: AlarmMember[] = [];
  for (const id of memberIds) {
    const command = {
      kind: 'alarm',
      raised,
      alarm: { memberId: id, alarm: requestedType },
    } as const;
    alarms.push(...(await proposeCommand(context, command, 0, login)).result.alarms);
  }
  return { header: headerAt(context), alarms: alarms.map(alarmToWire) };
}

/** Returns the ids under which an alarm is raised, since disarming id 0 covers all members. */
async function membersWith(
  { backend }: ServiceContext,
  type: AlarmMember['alarm'],
): Promise<readonly bigint[]> {
  await backend.linearizableRead();
  return backend.raisedAlarms().flatMap((one) => (one.alarm === type ? one.memberId : []));
}

function alarmType(type: AlarmType): AlarmMember['alarm'] | undefined {
  switch (type) {
    case AlarmType.NONE:
      return undefined;
    case AlarmType.NOSPACE:
      return 'nospace';
    case AlarmType.CORRUPT:
      return 'corrupt';
    default:
      throw new Unimplemented(`alarm type ${type}`);
  }
}

function alarmToWire({ memberId, alarm }: AlarmMember) {
  const type = alarm === 'nospace' ? AlarmType.NOSPACE : AlarmType.CORRUPT;
  return { memberID: memberId, alarm: type };
}

/** Streams a snapshot with backpressure: at most one chunk is buffered at a time. */
async function sendSnapshot(
  context: ServiceContext,
  call: ServerWritableStream<object, SnapshotResponse>,
): Promise<void> {
  const file = await context.backend.snapshotFile();
  try {
    const header = headerAt(context);
    for (let chunk = file.next(); chunk !== undefined && !call.cancelled; chunk = file.next()) {
      const { blob, remaining } = chunk;
      const response = { header, remainingBytes: BigInt(remaining), blob, version: '' };
      await writeAndFlush(call, response);
    }
  } finally {
    file.close();
  }
}

function status(context: ServiceContext): StatusResponse {
  const { backend } = context;
  const memberStatus = backend.status();
  return {
    header: headerAt(context),
    version: memberStatus.version,
    dbSize: BigInt(memberStatus.dbSize),
    leader: memberStatus.leader,
    raftIndex: BigInt(memberStatus.raftIndex),
    raftTerm: BigInt(memberStatus.raftTerm),
    raftAppliedIndex: BigInt(memberStatus.raftAppliedIndex),
    errors: [...memberStatus.errors],
    dbSizeInUse: BigInt(memberStatus.dbSizeInUse),
    isLearner: memberStatus.isLearner,
    storageVersion: '',
    dbSizeQuota: BigInt(memberStatus.dbSizeQuota),
    downgradeInfo: undefined,
  };
}

function hashKv(context: ServiceContext, request: HashKVRequest): HashKVResponse {
  const { view } = context.backend;
  const revision = toNumber(request.revision);
  const hashResult = view.hashKv(revision);
  // etcd hashes only revisions after the compaction, so it rejects the compact revision too.
  if (revision > 0 && revision <= hashResult.compactRevision) throw kvErrors.compacted();
  return {
    header: headerAt(context),
    hash: toUint32(hashResult.hash),
    compactRevision: BigInt(hashResult.compactRevision),
    hashRevision: BigInt(hashResult.revision),
  };
}

function toUint32(hash: number): number {
  return hash % 2 ** 32;
}
