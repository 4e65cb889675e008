/** Adapts the Raft driver for the gRPC services: promises instead of callbacks, 64-bit ids. */
import type {
  AlarmMember,
  Applied,
  Command,
  LeaseId,
  KeySink,
  RangeCursor,
  RangeRequest,
  KvError,
  Revision,
  StateMachine,
  TxnRequest,
  TxnResult,
  WatchHub,
} from '../../kv';
import type { AccessState } from '../../kv/access/accessState';
import { isMember } from '../../raft/membership';
import type { SnapshotStore } from '../../storage/snapshotStore';
import type { Driver } from '../../member/driver';
import { serviceRejections } from '../errors';
import type { LeaseRequestKind, LeaseLookup } from '../../member/leases/leaseRequests';
import { memberInfo, transferee } from './membershipOperations';
import { NotServed } from '../../member/notServed';
import { Quota } from '../maintenance/quota';
import { SavedSnapshotWriter } from '../maintenance/savedSnapshot';
import { RangeReads, type RangeOutcome, type RangeReader } from '../maintenance/rangeReads';
import type {
  AlarmName,
  Backend,
  HashKv,
  LeaseBackend,
  LeaseTime,
  MemberInfo,
  MembershipBackend,
  MemberStatus,
  ReadView,
  SnapshotFile,
} from '../services';
import { untilResult, untilDone } from './promises';

/**
 * The etcd version reported to clients, which enable features by version. With an older version,
 * Kubernetes sends no watch progress requests and disables consistent cached lists and watch-lists.
 */
const API_VERSION = '3.4.31';

/** Size of one message of the Snapshot stream, as in etcd. */
const SNAPSHOT_CHUNK_BYTES = 32 * 1024;

export interface MemberBackendConfig {
  readonly clusterId: number;
  readonly memberId: number;
  readonly membership: MembershipBackend;
  readonly snapshots: SnapshotStore;
  /** Size of the state file in bytes; undefined if there is no state file. */
  readonly diskBytes: () => number | undefined;
  readonly quotaBytes: number;
  /** Runs a callback in a later turn of the event loop. */
  readonly defer: (run: () => void) => void;
}

export class MemberBackend implements Backend {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  readonly view: ReadView;
  readonly leases: LeaseBackend;
  readonly membership: MembershipBackend;
  private readonly quota: Quota;
  private readonly rangeReads: RangeReads;

  constructor(
    private readonly driver: Driver,
    readonly watches: WatchHub,
    private readonly config: MemberBackendConfig,
  ) {
    this.clusterId = BigInt(config.clusterId);
    this.memberId = BigInt(config.memberId);
    this.membership = config.membership;
    const { machine } = driver;
    const start = (request: RangeRequest, sink?: KeySink): RangeCursor =>
      machine.startRange(request, sink);
    this.rangeReads = new RangeReads({ start, defer: config.defer });
    this.view = new MachineView(machine, this.rangeReads);
    this.leases = this.leaseBackend();
    this.quota = new Quota({
      limitBytes: config.quotaBytes,
      stateBytes: () => this.stateBytes,
    });
  }

  get raftTerm(): number {
    return this.driver.node.term;
  }

  get hasLeader(): boolean {
    return this.driver.node.leader !== 0;
  }

  get isMember(): boolean {
    const { conf, id } = this.driver.node;
    return isMember(conf, id);
  }

  get isLearner(): boolean {
    const { conf, id } = this.driver.node;
    return conf.learners.includes(id);
  }

  /** Aborts the large range reads in progress, which would keep the state database open. */
  stop(): void {
    this.rangeReads.stop();
  }

  propose(command: Command): Promise<Applied> {
    const rejection = this.quota.rejectionOf(command);
    return rejection === undefined ? this.submit(command) : this.rejectNoSpace(rejection);
  }

  /** Raises the NOSPACE alarm before rejecting the request, as etcd does. */
  private async rejectNoSpace(rejection: KvError): Promise<never> {
    const alarm = { memberId: this.memberId, alarm: 'nospace' } as const;
    const isRaised = this.raisedAlarms().some(
      (activeAlarm) => activeAlarm.memberId === alarm.memberId && activeAlarm.alarm === alarm.alarm,
    );
    // A failure to raise the alarm is ignored: the next request that needs space tries again.
    if (!isRaised) await this.submit({ kind: 'alarm', raised: true, alarm }).catch(() => undefined);
    throw rejection;
  }

  private submit(command: Command): Promise<Applied> {
    return untilResult((done) => this.driver.propose(command, done));
  }

  linearizableRead(): Promise<void> {
    if (!this.isMember) return Promise.reject(serviceRejections.notJoined());
    return untilDone((done) => this.driver.readBarrier(done));
  }

  get access(): AccessState {
    return this.driver.machine.cluster.access;
  }

  status(): MemberStatus {
    const status = this.driver.status();
    return {
      version: API_VERSION,
      leader: BigInt(status.leader),
      raftTerm: status.term,
      raftIndex: status.commitIndex,
      raftAppliedIndex: status.appliedIndex,
      dbSize: this.stateBytes,
      dbSizeInUse: status.stateBytes,
      isLearner: this.isLearner,
      dbSizeQuota: this.quota.limitBytes === Infinity ? 0 : this.quota.limitBytes,
      errors: [
        ...(this.isMember ? [] : ['etcdserver: not capable']),
        ...(status.leader === 0 ? ['etcdserver: no leader'] : []),
        ...this.raisedAlarms().map(alarmText),
      ],
    };
  }

  members(): readonly MemberInfo[] {
    return this.driver.machine.cluster.members.map(memberInfo);
  }

  raisedAlarms(): readonly AlarmMember[] {
    return this.driver.machine.cluster.alarms;
  }

  alarmNames(): readonly AlarmName[] {
    return [...new Set(this.raisedAlarms().map(alarmName))];
  }

  snapshotFile(): Promise<SnapshotFile> {
    const { snapshots } = this.config;
    return new Promise((resolve, reject) => {
      this.driver.requestSnapshot((metadata) => {
        if (metadata === undefined) {
          reject(new NotServed('stopped', true, 'the member is stopping'));
          return;
        }
        const reader = snapshots.open(metadata);
        const content = {
          index: metadata.index,
          totalBytes: reader.totalBytes,
          read: (offset: number, bytesMax: number) => reader.read(offset, bytesMax),
        };
        const { revision } = metadata;
        const writer = new SavedSnapshotWriter(
          content,
          this.clusterId,
          revision,
          SNAPSHOT_CHUNK_BYTES,
        );
        resolve({ next: () => writer.next(), close: () => reader.close() });
      });
    });
  }

  defragment(): Promise<void> {
    return untilDone((done) => this.driver.defragment(done));
  }

  private get stateBytes(): number {
    // Take the larger size, because the file may lack the most recently applied entries.
    return Math.max(this.config.diskBytes() ?? 0, this.driver.machine.bytes);
  }

  async moveLeader(target: bigint): Promise<void> {
    const { node, machine } = this.driver;
    if (node.role !== 'leader') throw serviceRejections.notLeader();
    const to = transferee(machine.cluster.members, target);
    await untilDone((done) => this.driver.transferLeader(to, done));
  }

  private leaseBackend(): LeaseBackend {
    const { machine, leases } = this.driver;
    return {
      ttlSecondsMin: leases.ttlSecondsMin,
      newId: () => leases.newId(),
      all: () => machine.leases().map(({ id }) => id),
      keys: (id) => machine.leaseKeys(id),
      renew: async (id) => {
        const { outcome, grantedSeconds } = await this.queryLease('renew', id);
        return outcome === 'known' ? grantedSeconds : undefined;
      },
      timeToLive: async (id): Promise<LeaseTime | undefined> => {
        const { outcome, ...ttls } = await this.queryLease('timeToLive', id);
        if (outcome === 'missing') return undefined;
        // The TTL comes from the leader but the keys are read locally, so catch up first.
        await this.linearizableRead();
        return ttls;
      },
    };
  }

  private queryLease(query: LeaseRequestKind, id: LeaseId): Promise<LeaseLookup> {
    return untilResult((done) => this.driver.leases.sendRequest(query, id, done));
  }
}

function alarmName({ alarm }: AlarmMember): AlarmName {
  return alarm === 'nospace' ? 'NOSPACE' : 'CORRUPT';
}

/** Formats an alarm as etcd does. */
function alarmText(alarm: AlarmMember): string {
  return `memberID:${alarm.memberId} alarm:${alarmName(alarm)} `;
}

/** Adapts the state machine to the `ReadView` interface of the services. */
class MachineView implements ReadView {
  constructor(
    private readonly machine: StateMachine,
    private readonly rangeReads: RangeReads,
  ) {}

  get revision(): Revision {
    return this.machine.revision;
  }

  range(request: RangeRequest, reader?: RangeReader): Promise<RangeOutcome> {
    return untilResult((done) => this.rangeReads.read(request, done, reader));
  }

  readTxn(request: TxnRequest): TxnResult {
    return this.machine.readTxn(request);
  }

  hashKv(revision: Revision): HashKv {
    const { machine } = this;
    return {
      hash: machine.hashKv(revision),
      compactRevision: machine.compactedRevision,
      revision: revision === 0 ? machine.revision : revision,
    };
  }
}
