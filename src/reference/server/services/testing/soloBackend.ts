/** A test backend without consensus: applies commands at once, and fails when a test says so. */
import type { AccessState } from '../../../kv/access/accessState';
import { type AlarmMember, StateMachine, type Applied, type Command } from '../../../kv';
import { WatchHub } from '../../../kv/watch/watchHub';
import type { NotServed } from '../../../member/notServed';
import { Unimplemented } from '../../errors';
import type {
  AlarmName,
  Backend,
  LeaseBackend,
  MemberInfo,
  MemberStatus,
  ReadView,
  MembershipBackend,
  SnapshotFile,
} from '../backend';

const noScanLimit = { entries: Infinity, bytes: Infinity };

export class SoloBackend implements Backend {
  readonly clusterId = 0xfedcba9876543210n;
  readonly memberId = 0x8123456789abcdefn;
  readonly machine = new StateMachine();
  readonly moveLeaderTargets: bigint[] = [];
  /** If set, proposals and read barriers are rejected with this error. */
  injectedError: NotServed | Error | undefined;
  leader = this.memberId;
  isMember = true;
  isLearner = false;
  clientUrls: readonly string[] = ['http://127.0.0.1:2'];
  alarms: AlarmName[] = [];
  /** Ids of leases to treat as expired. */
  readonly expired = new Set<bigint>();
  barrierCount = 0;
  proposalCount = 0;

  /** Hook that every range read awaits first. */
  beforeRange: (isWanted: () => boolean) => Promise<void> = () => Promise.resolve();

  raftTerm = 7;

  get hasLeader(): boolean {
    return this.leader !== 0n;
  }

  get access(): AccessState {
    return this.machine.cluster.access;
  }

  get view(): ReadView {
    const { machine } = this;
    return {
      revision: machine.revision,
      range: async (request, { isWanted = () => true, sink } = {}) => {
        await this.beforeRange(isWanted);
        const cursor = machine.startRange(request, sink);
        return { revision: cursor.revision, result: cursor.step(noScanLimit)! };
      },
      readTxn: (request) => machine.readTxn(request),
      hashKv: (revision) => ({
        hash: machine.hashKv(revision),
        compactRevision: machine.compactedRevision,
        revision: revision === 0 ? machine.revision : revision,
      }),
    };
  }

  alarmNames(): readonly AlarmName[] {
    return this.alarms;
  }

  /** Leases never count down; they expire only when added to `expired`. */
  readonly leases: LeaseBackend = {
    ttlSecondsMin: 2,
    newId: () => {
      let id = 1000n + BigInt(this.machine.leaseCount);
      while (this.machine.lease(id) !== undefined) id++;
      return id;
    },
    all: () => this.machine.leases().map((lease) => lease.id),
    keys: (id) => this.machine.leaseKeys(id),
    renew: async (id) => {
      await this.failIfInjected();
      return this.liveLease(id)?.ttlSeconds;
    },
    timeToLive: async (id) => {
      await this.failIfInjected();
      const lease = this.liveLease(id);
      if (lease === undefined) return undefined;
      return { grantedSeconds: lease.ttlSeconds, remainingSeconds: lease.ttlSeconds };
    },
  };

  readonly watches: WatchHub = new WatchHub(this.machine, { fragmentBytes: 10_000 });

  async propose(command: Command): Promise<Applied> {
    await this.failIfInjected();
    this.proposalCount++;
    const applied = this.machine.apply(command, this.machine.appliedIndex + 1);
    if (applied === undefined) throw new Error('an index was applied twice');
    if (applied.events.length > 0) this.watches.publish(applied.revision, applied.events);
    return applied;
  }

  async linearizableRead(): Promise<void> {
    await this.failIfInjected();
    this.barrierCount++;
  }

  status(): MemberStatus {
    return {
      version: '3.4.31',
      leader: this.leader,
      raftTerm: this.raftTerm,
      raftIndex: this.machine.appliedIndex,
      raftAppliedIndex: this.machine.appliedIndex,
      dbSize: this.machine.bytes,
      dbSizeInUse: this.machine.bytes,
      dbSizeQuota: 0,
      isLearner: this.isLearner,
      errors: [],
    };
  }

  raisedAlarms(): readonly AlarmMember[] {
    return this.machine.cluster.alarms;
  }

  members(): readonly MemberInfo[] {
    return [
      {
        id: this.memberId,
        name: 'solo',
        peerUrls: ['http://127.0.0.1:1'],
        clientUrls: this.clientUrls,
        isLearner: this.isLearner,
      },
    ];
  }

  readonly membership: MembershipBackend = {
    add: unsupported,
    promote: unsupported,
    remove: unsupported,
    update: unsupported,
  };

  snapshotFile(): Promise<SnapshotFile> {
    return unsupported();
  }

  defragment(): Promise<void> {
    return unsupported();
  }

  moveLeader(target: bigint): Promise<void> {
    this.moveLeaderTargets.push(target);
    return Promise.resolve();
  }

  private liveLease(id: bigint) {
    return this.expired.has(id) ? undefined : this.machine.lease(id);
  }

  private failIfInjected(): Promise<void> {
    return this.injectedError === undefined
      ? Promise.resolve()
      : Promise.reject(this.injectedError);
  }
}

function unsupported(): Promise<never> {
  return Promise.reject(new Unimplemented('this call'));
}
