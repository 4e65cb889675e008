/** The round trips in which the members change. None of them restarts a measured member. */
import { faults } from '../../../cluster/faults/faults';
import { wholeLog } from '../../../cluster/targets/logs/logFiles';
import type { Capability } from '../../../cluster/targets/target';
import { inParallel, type Stage } from '../../../stage';
import { isReceivingSnapshot, snapshotsInstalled } from '../../../stage/gauges/snapshotLog';
import { pollUntil } from '../../../time/wait';
import { base64 } from '../../sampleCalls/samples';
import type { ClusterSampler } from '../clusterSampler';
import type { RoundTrip } from '../roundTrip';
import { Port } from './port';
import { counts, removedMember } from './script';

const FIRST_TIMEOUT_MS = 200;
/** A transfer of the ballast takes some tens of milliseconds. */
const transferPoll = { limitMs: 10_000, intervalMs: 2 };
const restartCounts = { count: 4, proofCount: 60 };
const request = { key: base64('b') };

export class PeerTrips {
  /** How many transfers of a snapshot have really ended in the middle. */
  interruptedCount = 0;
  private readonly peer: string | undefined;

  /** `port` is one of a member that stays. */
  constructor(
    private readonly stage: Stage,
    private readonly sampler: ClusterSampler,
    private readonly port: Port,
  ) {
    this.peer = sampler.processes.has('leader') ? sampler.otherMembers[0] : undefined;
  }

  get electionsAndRestarts(): readonly RoundTrip[] {
    const { sampler } = this;
    const election: RoundTrip = {
      id: 'election',
      what: 'term in which it has led',
      ...counts.slow,
      repeat: (count) =>
        inParallel(2 * count, 1, (i) => sampler.elect(i % 2 ? 'leader' : 'follower')),
    };
    const restart: RoundTrip = {
      id: 'restart',
      what: 'restart of a peer',
      ...restartCounts,
      repeat: (count) => inParallel(count, 1, () => this.restart()),
    };
    return [
      ...this.given('moveLeader', sampler.canElect ? [election] : []),
      ...this.given('kill', [restart]),
    ];
  }

  /** These must be last, because etcd keeps its whole log for a while after it has sent one. */
  get snapshots(): readonly RoundTrip[] {
    const shared = { id: 'snapshot', ...restartCounts, allowance: removedMember };
    let attemptCount = 0;
    const interrupt = async (count: number): Promise<void> => {
      attemptCount += count;
      await inParallel(count, 1, () => this.interruptTransfer());
      await this.replace();
    };
    return this.given('rejoin', [
      {
        ...shared,
        what: 'peer that gets a snapshot',
        repeat: (count) => inParallel(count, 1, () => this.replace()),
      },
      {
        ...shared,
        what: 'peer that is killed while it gets a snapshot',
        reachedShare: () => this.interruptedCount / Math.max(1, attemptCount),
        repeat: interrupt,
      },
    ]);
  }

  private given(need: Capability, trips: readonly RoundTrip[]): readonly RoundTrip[] {
    return this.peer !== undefined && this.stage.cluster.capabilities.has(need) ? trips : [];
  }

  private async restart(): Promise<void> {
    const { cluster } = this.stage;
    await cluster.kill(this.peer!);
    const snapshots = snapshotsInstalled(cluster, this.peer!);
    await cluster.start(this.peer!);
    await this.untilCaughtUp(snapshots);
  }

  private async replace(): Promise<void> {
    await this.untilCaughtUp((await this.startAnew()).snapshots);
  }

  private async interruptTransfer(): Promise<void> {
    const { cluster, signal } = this.stage;
    const { snapshots, logLength } = await this.startAnew();
    const isReceiving = (): boolean => isReceivingSnapshot(this.log.slice(logLength));
    const hasBegun = (): boolean =>
      isReceiving() || snapshotsInstalled(cluster, this.peer!) !== snapshots;
    if (snapshots !== undefined) await pollUntil(hasBegun, { ...transferPoll, signal });
    await cluster.kill(this.peer!);
    this.interruptedCount += Number(isReceiving());
  }

  /** Replaces the peer by an empty member, and returns what its log had before. */
  private async startAnew(): Promise<{ snapshots: number | undefined; logLength: number }> {
    const { cluster } = this.stage;
    const fault = faults.wipeAndRejoin();
    await fault.inject(cluster, [this.peer!]);
    const before = {
      snapshots: snapshotsInstalled(cluster, this.peer!),
      logLength: this.log.length,
    };
    await fault.heal(cluster, [this.peer!]);
    return before;
  }

  private get log(): string {
    return wholeLog(this.stage.cluster.log(this.peer!)) ?? '';
  }

  private async untilCaughtUp(snapshots: number | undefined): Promise<void> {
    const { stage, peer } = this;
    const { cluster, names } = stage;
    // That check knows nothing of the round trips' writes.
    stage.restartCheck?.due.clear();
    using own = new Port(stage, cluster.members()[names.indexOf(peer!)]!.clientUrl);
    let timeoutMs = FIRST_TIMEOUT_MS;
    // A new member of etcd serves only after a further write, and often seconds after that.
    await stage.until(`${peer} to catch up`, async () => {
      await this.port.call('Put', request);
      const read = own.open('Range', request, (timeoutMs += 10));
      await read.ended;
      return read.error === undefined || snapshotsInstalled(cluster, peer!) !== snapshots;
    });
  }
}
