/** Measures the leader and a follower of a cluster, once they have dropped its old revisions. */
import { sum } from '../../../src/base/helpers/lists';
import { isUnsupported, type EtcdClient } from '../../../src/etcd/client';
import type { Member } from '../../cluster/targets/target';
import { inParallel, type Stage } from '../../stage';
import { snapshotsInstalled } from '../../stage/gauges/snapshotLog';
import { meterOf, type Meter, type Role } from './meters';
import type { Sample, Sampler } from './search';

/** Old releases of etcd keep 5,000 log entries in memory, whatever their flags say. */
const LOG_ENTRIES = 5_200;
/** A store that always retains this many revisions, as kine does, has only another cache. */
export const RETAINED_REVISIONS = 1_200;
const OWN_KEY = 'raft-crucible/leaks';
/** A store may hold a request until its own timeout, which is 7 s in etcd. */
const REQUEST_HOLD_MS = 8_000;
/** etcd does not shorten its log for 30 s after it has sent a snapshot, as to a starved peer. */
const LOG_HOLD_MS = 31_000;
export const CONCURRENCY = 50;

export class ClusterSampler implements Sampler {
  /** The first process that is measured in each role. */
  readonly processes = new Map<Role, Member>();
  /** The processes that have failed. They keep their last reading. */
  readonly givenUp = new Set<Role>();
  /** Whether the store transfers its leadership on request. */
  canElect = false;
  private readonly meters: Meter[] = [];
  private keptRevisions = 0;
  private snapshotCount = 0;
  /** It is missing if the store has another API than etcd's. */
  private readonly client: EtcdClient | undefined;

  private constructor(
    private readonly stage: Stage,
    private readonly hasShortLog: boolean,
  ) {
    const { hasOwnApi } = stage.cluster.description;
    this.client = hasOwnApi ? undefined : stage.connect({ isRecorded: false });
  }

  static async open(stage: Stage, hasShortLog: boolean): Promise<ClusterSampler> {
    const { cluster, names } = stage;
    const sampler = new ClusterSampler(stage, hasShortLog);
    if (names.length > 1 && cluster.capabilities.has('leader')) {
      await sampler.addMember('leader', await stage.leader());
      await sampler.addMember('follower', await stage.follower());
      sampler.canElect = await sampler.acceptsTransfers();
    } else await sampler.addMember('member', names[0]!);
    if (hasShortLog && sampler.client) await sampler.fillLog();
    return sampler;
  }

  async add(role: Role, member: () => Member): Promise<void> {
    const { access, description } = this.stage.cluster;
    const read = await meterOf(role, member, access.tls, description.hasOwnApi);
    let last = await read();
    this.meters.push(async () => (this.givenUp.has(role) ? last : (last = await read())));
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

  async sample(idleMs: number): Promise<Sample> {
    const { stage } = this;
    // An unplanned election must not swap the roles that a finding names.
    await this.elect('leader');
    const entries = this.hasShortLog ? 0 : await stage.highest('raftIndex');
    await stage.sleep(idleMs);
    const readings = await Promise.all(this.meters.map((read) => read()));
    return { readings, keptWrites: Math.max(this.keptRevisions, entries) };
  }

  async untilReleased(sinceMs: number): Promise<void> {
    const { stage, snapshotCount } = this;
    await stage.sleep(Math.max(0, sinceMs + REQUEST_HOLD_MS - performance.now()));
    this.snapshotCount = sum(stage.names.map((one) => snapshotsInstalled(stage.cluster, one) ?? 0));
    if (this.snapshotCount === snapshotCount || !this.hasShortLog) return;
    await stage.sleep(LOG_HOLD_MS);
    await this.fillLog();
  }

  /** Transfers the leadership to the member that began in this role. */
  async elect(role: Role): Promise<void> {
    const { stage } = this;
    if (!this.canElect) return;
    const { name } = this.processes.get(role)!;
    await stage.until(`${name} to lead`, async () => {
      const { memberId, leaderId } = await stage.cluster.status(name);
      if (memberId === leaderId) return true;
      const endpoint = stage.names.indexOf(await stage.leader());
      return (await this.client!.moveLeader(memberId, { endpoint })).type === 'ok';
    });
  }

  private addMember(role: Role, name: string): Promise<void> {
    const { cluster, names } = this.stage;
    return this.add(role, () => cluster.members()[names.indexOf(name)]!);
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
  private fillLog(): Promise<void> {
    const { stage, client } = this;
    const key = OWN_KEY;
    return inParallel(LOG_ENTRIES, CONCURRENCY, () =>
      stage.retried(() => client!.deleteRange({ key })),
    );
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
