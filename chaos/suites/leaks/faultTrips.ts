/** The round trips in which a fault is injected and healed. None restarts a measured member. */
import type { Fault } from '../../cluster/faults/fault';
import { faults } from '../../cluster/faults/faults';
import type { Capability } from '../../cluster/targets/target';
import { inParallel, type Stage } from '../../stage';
import { snapshotsInstalled } from '../../stage/gauges/snapshotLog';
import { base64 } from '../record/calls/samples';
import type { ClusterSampler } from './clusterSampler';
import type { Role } from './meters';
import { Port } from './port';
import { counts, removedMember } from './scripts';
import type { RoundTrip } from './search';

/** After the short time the client gives up. Within the long one, the store does. */
const timeoutsMs = { short: 200, long: 7_500 };
const request = { key: base64('b') };

export class FaultTrips {
  constructor(
    private readonly stage: Stage,
    private readonly sampler: ClusterSampler,
    private readonly ports: ReadonlyMap<Role, Port>,
  ) {}

  /** `calls` need the first members, and so run before one of them is replaced. */
  around(calls: readonly RoundTrip[]): readonly RoundTrip[] {
    const { stage, sampler } = this;
    if (sampler.otherMembers.length === 0 || !sampler.processes.has('leader')) return calls;
    const given = (need: Capability, ...trips: readonly RoundTrip[]): readonly RoundTrip[] =>
      stage.cluster.capabilities.has(need) ? trips : [];
    const election: RoundTrip = {
      id: 'election',
      what: 'term in which it has led',
      ...counts.slow,
      repeat: (count) =>
        inParallel(2 * count, 1, (i) => sampler.elect(i % 2 ? 'leader' : 'follower')),
    };
    return [
      ...(sampler.canElect ? [election] : []),
      ...given('pause', this.timeout('leader', 'short'), this.timeout('follower', 'short')),
      ...given('pause', this.timeout('follower', 'long')),
      ...given('kill', this.restart('restart', 'restart of a peer', faults.kill())),
      ...calls,
      // This is last, because etcd keeps its whole log for a while after it has sent a snapshot.
      ...given('rejoin', {
        ...this.restart('snapshot', 'peer that gets a snapshot', faults.wipeAndRejoin()),
        allowance: removedMember,
      }),
    ];
  }

  private timeout(way: Role, length: keyof typeof timeoutsMs): RoundTrip {
    const { stage, sampler } = this;
    const others = stage.names.filter((name) => name !== sampler.processes.get(way)!.name);
    const send = (rpc: string) => this.ports.get(way)!.open(rpc, request, timeoutsMs[length]).ended;
    const batch = async (size: number): Promise<void> => {
      await sampler.elect('leader');
      await Promise.all(others.map((name) => stage.cluster.pause(name)));
      await inParallel(size, size, () => Promise.all(['Put', 'Range'].map(send)));
      await Promise.all(others.map((name) => stage.cluster.resume(name)));
      await stage.untilHealed();
    };
    const { count } = counts.rare;
    return {
      id: 'timeout',
      what: 'write and read that time out without a quorum',
      way,
      count,
      proofCount: (length === 'long' ? 7 : 30) * count,
      repeat: batch,
    };
  }

  private restart(id: string, what: string, fault: Fault): RoundTrip {
    const { stage } = this;
    const { cluster, names } = stage;
    const member = this.sampler.otherMembers[0]!;
    const once = async (): Promise<void> => {
      await fault.inject(cluster, [member]);
      const snapshots = snapshotsInstalled(cluster, member);
      await fault.heal(cluster, [member]);
      // That check knows nothing of the round trips' writes.
      stage.restartCheck?.due.clear();
      using peer = new Port(stage, cluster.members()[names.indexOf(member)]!.clientUrl);
      let timeoutMs = timeoutsMs.short;
      // A new member of etcd serves only after a further write, and often seconds after that.
      await stage.until(`${member} to catch up`, async () => {
        await this.ports.get('leader')!.call('Put', request);
        const read = peer.open('Range', request, (timeoutMs += 10));
        await read.ended;
        return read.error === undefined || snapshotsInstalled(cluster, member) !== snapshots;
      });
    };
    return { id, what, count: 5, proofCount: 75, repeat: (count) => inParallel(count, 1, once) };
  }
}
