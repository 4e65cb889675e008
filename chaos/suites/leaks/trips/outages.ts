/**
 * Round trips whose requests time out without a quorum, or are cut off by the loss of the leader.
 * An outage takes seconds, so the requests of all calls share one.
 */
import { sum } from '../../../../src/base/helpers/lists';
import type { RawCall } from '../../../../src/etcd/client/rawClient';
import type { Stage } from '../../../stage';
import { settleAll } from '../../../time/wait';
import type { ClusterSampler } from '../clusterSampler';
import type { Role } from '../meters';
import type { RoundTrip, Setting, Work } from '../roundTrip';
import { rpcOf, type Variant } from './calls';
import { endingOf, requestOf, type Endings } from './endings';
import { times, type Port } from './port';
import { tripsOf, type Script, type Way } from './script';

export type OutageEnding = 'timed out' | 'cut off';

/** The requests of one round trip in one outage. */
interface Volley {
  readonly variant: Variant;
  readonly port: Port;
  readonly role: Role;
  readonly next: () => string;
  readonly count: number;
  readonly calls: RawCall[];
}

const texts: Readonly<Record<OutageEnding, string>> = {
  'timed out': 'times out without a quorum',
  'cut off': 'is cut off by the loss of the leader',
};
/** The first is short of an election, and the second outlasts one. */
const deadlinesMs: Readonly<Record<OutageEnding, number>> = { 'timed out': 300, 'cut off': 3_500 };
const proofCounts: Readonly<Record<OutageEnding, number>> = {
  'timed out': 9_000,
  'cut off': 2_100,
};
/** An outage takes seconds, so it has only this share of the usual requests. */
const shares: Readonly<Record<OutageEnding, number>> = { 'timed out': 0.5, 'cut off': 0.25 };
/** A store's buffers grow with the requests in flight, so no round may have more than the first. */
const inFlightMax = { all: 2_400, ofTrip: 300, overHttp: 100 };
/** A store that keeps a leader without a quorum is not waited for any longer. */
const LOSS_LIMIT_MS = 5_000;

export class Outages implements Setting {
  private readonly sources = new Map<RoundTrip, Pick<Volley, 'variant' | 'port' | 'role'>>();
  private readonly tallies = new Map<RoundTrip, { sent: number; reached: number }>();

  constructor(
    private readonly ending: OutageEnding,
    private readonly stage: Stage,
    private readonly sampler: ClusterSampler,
    private readonly endings: Endings,
  ) {}

  tripsOf(variants: readonly Variant[], ways: readonly Way[]): readonly RoundTrip[] {
    const ofMembers = ways.filter(({ role }) => role !== 'proxy');
    return variants.flatMap((variant) => ofMembers.map((way) => this.tripOf(variant, way)));
  }

  async run(work: readonly Work[]): Promise<void> {
    const shareOf = ({ trip, count }: Work): number =>
      count / inFlightMax[this.sources.get(trip)!.port.entrance.isHttp ? 'overHttp' : 'ofTrip'];
    const total = sum(work.map(({ count }) => count));
    const outageCount = Math.ceil(Math.max(total / inFlightMax.all, ...work.map(shareOf)));
    const part = work.map(({ trip, count }) => ({ trip, count: Math.ceil(count / outageCount) }));
    for (let i = 0; i < outageCount; i += 1) await this.runOnce(part);
  }

  private tripOf(variant: Variant, way: Way): RoundTrip {
    const usual = this.endings.unfinished(variant);
    const script: Script = {
      ...usual,
      count: Math.ceil(usual.count * shares[this.ending]),
      id: 'timeout',
      what: `${requestOf(variant)} that ${texts[this.ending]}`,
      proofCount: proofCounts[this.ending],
      setting: this,
      repeat: (_, count) => this.run([{ trip, count }]),
    };
    const tally = { sent: 0, reached: 0 };
    const reachedShare = (): number => tally.reached / Math.max(1, tally.sent);
    const trip: RoundTrip = { ...tripsOf([script], [way])[0]!, reachedShare };
    this.sources.set(trip, { variant, ...way });
    this.tallies.set(trip, tally);
    return trip;
  }

  private async runOnce(work: readonly Work[]): Promise<void> {
    const { endings, ending } = this;
    const volleys: Volley[] = [];
    for (const { trip, count } of work) {
      const source = this.sources.get(trip)!;
      volleys.push({
        ...source,
        next: await endings.calls.requestsOf(source.variant),
        count,
        calls: [],
      });
    }
    for (const role of ['follower', 'leader'] as const)
      await this.strand(
        role,
        volleys.filter((volley) => volley.role === role),
      );
    await Promise.all(volleys.flatMap(({ calls }) => calls).map(({ ended }) => ended));
    for (const [i, { calls }] of volleys.entries()) {
      const tally = this.tallies.get(work[i]!.trip)!;
      tally.sent += calls.length;
      tally.reached += endings.tally(
        ending,
        calls.map((call) => endingOf(call) ?? ending),
      );
    }
    const variants = volleys.map(({ variant }) => variant);
    for (const port of new Set(volleys.map((volley) => volley.port)))
      await port.use(() => endings.undoUnfinished(variants, port));
  }

  /** Sends the requests to one member, while the peers that it needs for them are paused. */
  private async strand(role: Role, volleys: readonly Volley[]): Promise<void> {
    const { stage, sampler, ending } = this;
    if (volleys.length === 0) return;
    await sampler.elect('leader');
    for (const port of new Set(volleys.map((volley) => volley.port))) await port.ensureLogin();
    const { name } = sampler.processes.get(role)!;
    const leader = sampler.processes.get('leader')!.name;
    const paused = role === 'leader' ? stage.names.filter((one) => one !== name) : [leader];
    await settleAll(paused.map((one) => stage.cluster.pause(one)));
    try {
      for (const { variant, port, next, count, calls } of volleys)
        calls.push(...times(count, () => port.start(rpcOf(variant), next(), deadlinesMs[ending])));
      if (ending === 'cut off') await sampler.untilLeaderIsLost(name, leader, LOSS_LIMIT_MS);
      else await Promise.all(volleys.flatMap(({ calls }) => calls).map(({ ended }) => ended));
    } finally {
      await settleAll(paused.map((one) => stage.cluster.resume(one)));
    }
    await sampler.elect('leader');
  }
}
