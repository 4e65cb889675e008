/** Measures the leader and a follower of a cluster, once they have dropped its old revisions. */
import { sum } from '../../../src/base/helpers/lists';
import { isUnsupported, type EtcdClient } from '../../../src/etcd/client';
import { Login, type User } from '../../../src/etcd/client/login';
import type { MemberInfo } from '../../cluster/targets/addresses';
import { CATCH_UP_ENTRIES, SNAPSHOT_COUNT } from '../../cluster/targets/profiling';
import { clientOf } from '../../cluster/targets/storeClient';
import type { Member } from '../../cluster/targets/target';
import { inParallel, Undecided, type Stage } from '../../stage';
import { snapshotsInstalled } from '../../stage/gauges/snapshotLog';
import { meterOf, type LiveHeap, type Meter, type Role } from './meters';
import type { Sample, Sampler } from './roundTrip';

export interface SamplerOptions {
  /** Whether the members keep only a few entries of their Raft log. */
  readonly hasShortLog: boolean;
  /** Default: a member's heap profile, if it serves one. */
  readonly liveHeap?: ((member: MemberInfo) => Promise<LiveHeap>) | undefined;
}

/** Old releases of etcd keep 5,000 log entries in memory, whatever their flags say. */
const LOG_ENTRIES = 5_200;
/** A store that always retains this many revisions, as kine does, has only another cache. */
export const RETAINED_REVISIONS = 1_200;
const OWN_KEY = 'raft-crucible/leaks';
/** A store may hold a request until its own timeout, which is 7 s in etcd. */
const REQUEST_HOLD_MS = 8_000;
/** etcd does not shorten its log for 30 s after it has sent a snapshot, as to a starved peer. */
const LOG_HOLD_MS = 31_000;
const STATUS_MS = 1_000;
export const CONCURRENCY = 50;

export class ClusterSampler implements Sampler, Disposable {
  /** The first process that is measured in each role. */
  readonly processes = new Map<Role, Member>();
  /** Set once the proxy has crashed or hung. It then keeps its last reading. */
  proxyFailure: string | undefined;
  /** Whether the store transfers its leadership on request. */
  canElect = false;
  private readonly meters: Meter[] = [];
  private keptRevisions = 0;
  private snapshotCount = 0;
  private logHeldUntilMs = 0;
  private mayHaveLongLog = false;
  /** It is missing if the store has another API than etcd's. */
  private client: EtcdClient | undefined;

  private constructor(
    private readonly stage: Stage,
    private readonly options: SamplerOptions,
  ) {
    if (!stage.cluster.description.hasOwnApi) this.logIn(undefined);
  }

  static async open(stage: Stage, options: SamplerOptions): Promise<ClusterSampler> {
    const { cluster, names } = stage;
    const sampler = new ClusterSampler(stage, options);
    if (names.length > 1 && cluster.capabilities.has('leader')) {
      await sampler.addMember('leader', await stage.leader());
      await sampler.addMember('follower', await stage.follower());
      await sampler.writeAtFollower();
      sampler.canElect = await sampler.acceptsTransfers();
    } else await sampler.addMember('member', names[0]!);
    await sampler.fillLog();
    return sampler;
  }

  async add(role: Role, member: () => Member): Promise<void> {
    const { access, description } = this.stage.cluster;
    const { liveHeap } = this.options;
    const ownHeap =
      liveHeap && role !== 'proxy'
        ? () => liveHeap(this.stage.cluster.info!(member().name))
        : undefined;
    const read = await meterOf(role, member, access.tls, description.hasOwnApi, ownHeap);
    let last = await read();
    this.meters.push(async () =>
      role === 'proxy' && this.proxyFailure ? last : (last = await read()),
    );
    if (!this.processes.has(role)) this.processes.set(role, member());
  }

  /** The members that `open` has left unmeasured. */
  get otherMembers(): readonly string[] {
    const measured = [...this.processes.values()].map(({ name }) => name);
    return this.stage.running.filter((name) => !measured.includes(name));
  }

  async addOtherMembers(): Promise<void> {
    const role = this.processes.has('leader') ? 'follower' : 'member';
    for (const name of this.otherMembers) await this.addMember(role, name);
  }

  progress(text: string, doneShare: number): void {
    this.stage.progress(text, doneShare);
  }

  notice(text: string): void {
    this.stage.options.onNotice?.(text);
  }

  /** Makes our own requests use this login, or else that of the cluster, if it has one. */
  logIn(user: User | undefined): void {
    const { cluster } = this.stage;
    const login = user && new Login(user);
    const access = { ...cluster.access, ...(login && { login, rootLogin: login }) };
    this.client?.close();
    this.client = clientOf(
      { members: () => cluster.members(), access },
      { timeoutMs: REQUEST_HOLD_MS },
    );
  }

  [Symbol.dispose](): void {
    this.client?.close();
  }

  async sample(idleMs: number): Promise<Sample> {
    const { stage } = this;
    // An unplanned election must not swap the roles that a finding names.
    await this.elect('leader');
    const entries = this.options.hasShortLog ? 0 : await this.logIndex();
    // Entries differ in their objects, so a careful measurement first replaces those in the log.
    // The reference store bounds its log in bytes, so these few would only make that longer.
    const mayReplace = idleMs > 0 && !stage.isReference && this.logHoldMs() === 0;
    const replacing = mayReplace && this.fillLog(CATCH_UP_ENTRIES + SNAPSHOT_COUNT);
    await Promise.all([replacing, stage.sleep(idleMs)]);
    const readings = await Promise.all(this.meters.map((read) => read()));
    // The others may rightly keep more for a member that is down.
    if (stage.unexpectedExits.length > 0) throw new Undecided('a member crashed');
    return { readings, keptWrites: Math.max(this.keptRevisions, entries) };
  }

  async untilReleased(sinceMs: number): Promise<void> {
    const { stage } = this;
    await stage.sleep(Math.max(0, sinceMs + REQUEST_HOLD_MS - performance.now()));
    const holdMs = this.logHoldMs();
    if (!this.mayHaveLongLog || !this.options.hasShortLog) return;
    await stage.sleep(holdMs);
    await this.fillLog();
    this.mayHaveLongLog = false;
  }

  /** Returns for how much longer the leader may keep each entry, because it has sent a snapshot. */
  private logHoldMs(): number {
    const { names, cluster } = this.stage;
    const count = sum(names.map((name) => snapshotsInstalled(cluster, name) ?? 0));
    if (count !== this.snapshotCount) {
      this.snapshotCount = count;
      this.logHeldUntilMs = performance.now() + LOG_HOLD_MS;
      this.mayHaveLongLog = true;
    }
    return Math.max(0, this.logHeldUntilMs - performance.now());
  }

  /** Transfers the leadership to the member that began in this role. */
  async elect(role: Role): Promise<void> {
    const { stage } = this;
    if (!this.canElect) return;
    const { name } = this.processes.get(role)!;
    await stage.until(`${name} to lead`, async () => {
      const statuses = await Promise.all(stage.running.map((one) => this.statusOf(one)));
      const own = statuses.find((status) => status?.name === name);
      // A leader that was paused may not know yet that it has been deposed.
      if (!own || statuses.some((status) => status && status.leader !== own.leader)) return false;
      if (own.leader === own.id) return true;
      const leader = statuses.find((status) => status?.id === own.leader);
      if (leader === undefined) return false;
      const endpoint = stage.names.indexOf(leader.name);
      return (await this.client!.moveLeader(own.id, { endpoint })).type === 'ok';
    });
  }

  /** Waits until a member no longer follows this leader, or no longer is it. */
  async untilLeaderIsLost(name: string, leader: string, limitMs: number): Promise<void> {
    const { memberNames } = this.stage;
    await this.stage.becomesTrue(limitMs, async () => {
      const status = await this.statusOf(name);
      return status !== undefined && memberNames.get(status.leader) !== leader;
    });
  }

  /** The cluster's own probe has no login. */
  private async statusOf(name: string) {
    const options = { endpoint: this.stage.names.indexOf(name), timeoutMs: STATUS_MS };
    const outcome = await this.client!.status(options);
    if (outcome.type !== 'ok') return undefined;
    const { header, leader, raftIndex } = outcome.value;
    return { name, id: header?.memberId ?? 0n, leader, raftIndex: Number(raftIndex) };
  }

  private async logIndex(): Promise<number> {
    const { stage } = this;
    if (this.client === undefined) return 0;
    const statuses = await Promise.all(stage.running.map((name) => this.statusOf(name)));
    return Math.max(0, ...statuses.map((status) => status?.raftIndex ?? 0));
  }

  private addMember(role: Role, name: string): Promise<void> {
    const { cluster, names } = this.stage;
    return this.add(role, () => cluster.members()[names.indexOf(name)]!);
  }

  /** The cluster's route learns from this whether the round trips can go to a follower. */
  private async writeAtFollower(): Promise<void> {
    const endpoint = this.stage.names.indexOf(this.processes.get('follower')!.name);
    await this.client?.deleteRange({ key: OWN_KEY }, { endpoint });
  }

  private async acceptsTransfers(): Promise<boolean> {
    const { cluster, names } = this.stage;
    if (!cluster.capabilities.has('moveLeader')) return false;
    const { name } = this.processes.get('leader')!;
    const { memberId } = await cluster.status(name, this.stage.healLimitMs);
    const outcome = await this.client!.moveLeader(memberId, { endpoint: names.indexOf(name) });
    return outcome.type === 'ok' || !isUnsupported(outcome);
  }

  /** Deleting a missing key adds a log entry, and changes no data. */
  async fillLog(count = LOG_ENTRIES): Promise<void> {
    const { stage, client } = this;
    if (client === undefined || !this.options.hasShortLog) return;
    const key = OWN_KEY;
    await inParallel(count, CONCURRENCY, () => stage.retried(() => client.deleteRange({ key })));
  }

  /** Shrinks the files of the measured members. A failure only makes their snapshots slower. */
  async defragment(): Promise<void> {
    for (const { name } of this.processes.values())
      await this.client?.defragment({ endpoint: this.stage.names.indexOf(name) });
  }

  async compact(): Promise<void> {
    const { stage, client } = this;
    if (client === undefined) return;
    const key = OWN_KEY;
    const read = (endpoint: number) => stage.retried(() => client.range({ key }, { endpoint }));
    const members = [...this.processes.values()].map(({ name }) => stage.names.indexOf(name));
    const options = { endpoint: members[0]! };
    // A store may free some things only with its next write, as etcd does with a buffer.
    await client.put({ key, value: '' }, options);
    await client.deleteRange({ key }, options);
    const { revision } = await read(members[0]!);
    await client.compact({ revision, physical: true }, options);
    // A linearizable read waits until its member has applied the compaction.
    await Promise.all(members.map(read));
    const old = Math.max(1, revision - RETAINED_REVISIONS);
    const past = await client.range({ key, revision: old }, options);
    this.keptRevisions = past.type === 'ok' ? revision : 0;
  }
}
