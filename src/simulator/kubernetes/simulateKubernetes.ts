/**
 * Runs Kubernetes-style clients against a simulated cluster under random faults, and records their
 * history for the Kubernetes rules. The invariants are checked throughout. After healing and lease
 * expiry, everything is read again and every informer must catch up.
 */
import type { History } from '../../history';
import { prefixEnd } from '../../history/watches';
import {
  Compactor,
  oncePerInterval,
  ROOT,
  ObjectReader,
  ObjectWriter,
  type Draw,
  type KubernetesClient,
} from '../../etcd/kubernetes';
import type { JudgeOptions } from '../../../models';
import { isMember } from '../../reference/raft/membership';
import type { SimPlan } from '../plan/plan';
import { swarmPlan } from '../swarm/swarm';
import type { SwarmOptions } from '../swarm/randomPlan';
import { SimWorld, type SimViolation } from '../world';
import { ObjectClients } from './objectClients';
import { ObjectInformers } from './objectInformers';

export interface KubernetesOutcome {
  /** The violated simulator invariant, if any. */
  readonly violation: SimViolation | undefined;
  /** Why the run is inconclusive; undefined if it completed. */
  readonly reason: string | undefined;
  readonly history: History;
  readonly hash: string;
}

const TTL_SECONDS = 1;
/** How long a lease may outlive its TTL: elections, a TTL reset, and the expiry check interval. */
const LEASE_OVERRUN_MS_MAX = 10_000;
/** Idle time after which every lease must have expired. Few runs wait this long, to save time. */
const LONG_IDLE_MS = 2 * TTL_SECONDS * 1_000 + LEASE_OVERRUN_MS_MAX + 1_000;
const LONG_IDLE_CHANCE = 0.05;
const SHORT_IDLE_MS = 1_000;
const SAFETY_MS_DEFAULT = 4_000;
const FINAL_LIMIT_MS = 30_000;
const POLL_MS = 200;
const INFORMER_COUNT = 3;
const ROUND_MS = 600;

/** Returns the cluster and faults of a seed's random plan, without its clients. */
export function kubernetesPlan(seed: string, options: SwarmOptions = {}): SimPlan {
  const plan = swarmPlan(seed, { safetyMs: SAFETY_MS_DEFAULT, ...options });
  // The lease rules assume that all clocks run at the same rate.
  const clock = { driftPercent: 0 };
  const faults = plan.faults.filter(({ kind }) => kind !== 'clock');
  return {
    ...plan,
    faults,
    operations: [],
    watchers: [],
    outsiders: [],
    options: { ...plan.options, clock },
  };
}

export function simulateKubernetes(plan: SimPlan): KubernetesOutcome {
  return new KubernetesRun(plan).run();
}

class KubernetesRun {
  private readonly world: SimWorld;
  private readonly clients: ObjectClients;
  private readonly informers: ObjectInformers;

  constructor(private readonly plan: SimPlan) {
    this.world = new SimWorld(plan, { memberDown: (member) => this.informers.memberDown(member) });
    this.clients = new ObjectClients(this.world);
    this.informers = new ObjectInformers(this.world, this.clients);
  }

  run(): KubernetesOutcome {
    const { world, plan, clients, informers } = this;
    const { safetyMs } = plan.options;
    world.begin();
    clients.begin(this.newClients());
    informers.begin(INFORMER_COUNT);
    world.run(safetyMs);
    clients.end();
    world.nemesis.heal();
    world.recorder.fault({ fault: 'all', phase: 'healed', targets: [] });
    const isLongIdle = world.streams.get('rest').chance(LONG_IDLE_CHANCE);
    const readMs = safetyMs + (isLongIdle ? LONG_IDLE_MS : SHORT_IDLE_MS);
    world.run(readMs);
    const revision = this.readAll(readMs);
    const isComplete = this.until(world.scheduler.nowUs / 1_000, () => {
      this.followMembership();
      return informers.hasReached(revision);
    });
    const judge: JudgeOptions = {
      rules: ['kubernetes'],
      leaseOutliveMsMax: LEASE_OVERRUN_MS_MAX,
      ...(isComplete ? { openWatches: informers.openWatchNames(), readUpTo: revision } : {}),
    };
    informers.close();
    world.recorder.addMeta({ judge });
    world.recorder.close();
    const reason = isComplete ? undefined : 'the final read did not complete in time';
    return {
      violation: world.violation,
      history: world.recorder.history(),
      hash: world.trace.hash,
      reason: world.violation === undefined ? reason : undefined,
    };
  }

  /** Moves informers off removed members, which may keep running without receiving updates. */
  private followMembership(): void {
    const { members, leader } = this.world;
    const current = members.filter(({ id }) => leader === undefined || isMember(leader.conf, id));
    this.informers.restrictTo(current);
  }

  private newClients(): readonly KubernetesClient[] {
    const random = this.world.streams.get('objects');
    const draw: Draw = (n) => random.below(n);
    const nowMs = (): number => this.world.scheduler.nowUs / 1_000;
    const writers = [0, 1, 2].map((i) => {
      return new ObjectWriter({
        draw,
        name: `w${i}`,
        eventTtlSeconds: TTL_SECONDS,
        largeOneIn: 10,
      });
    });
    const compactors = [0, 1].map(() => new Compactor(draw, oncePerInterval(ROUND_MS, nowMs)));
    return [...writers, ...compactors, new ObjectReader(draw)];
  }

  /** Lists all objects, retrying on each member. Returns the revision; 0 if no member responds. */
  private readAll(fromMs: number): number {
    const [key, end] = [ROOT, prefixEnd(ROOT)];
    let revision = 0;
    let isPending = false;
    let attempt = 0;
    this.until(fromMs, () => {
      if (revision > 0 || isPending) return revision > 0;
      isPending = true;
      const { members } = this.world;
      const member = members[attempt++ % members.length]!;
      const request = { f: 'range', key, value: { end } } as const;
      this.clients.send(this.clients.calls.newProcess(), member, request, ({ type, rev = 0 }) => {
        isPending = false;
        if (type === 'ok') revision = rev;
      });
      return false;
    });
    return revision;
  }

  private until(fromMs: number, isDone: () => boolean): boolean {
    const { world } = this;
    for (let atMs = fromMs; atMs < fromMs + FINAL_LIMIT_MS; atMs += POLL_MS) {
      if (isDone()) return true;
      if (world.violation !== undefined) return false;
      world.run(atMs + POLL_MS);
    }
    return isDone();
  }
}
