/**
 * Clients at every member that send colliding requests at full speed. They run in bursts, alone or
 * around one step, so that a plan is budgeted in requests and is quiet while progress is judged.
 */
import { counted, listed } from '../../../../../src/base/helpers/words';
import { Random } from '../../../../time/random';
import { pause } from '../../../../time/wait';
import type { StepOf } from '../../../format/plan';
import type { Members } from '../../members';
import type { Execution } from '../../execution';
import { isAnswer, type Reply } from '../../checking/reply';
import { EtcdCollisions, KubernetesCollisions, type Collisions } from './collisions';
import type { TrafficStore } from './trafficStore';

type Workload = Required<Omit<StepOf<'workload'>, 'f' | 'afterMs'>>;

/** A step may be under load without any `workload` before it. */
const usualWorkload: Workload = { kinds: ['creations'], clients: 4, requests: 80, seed: 0 };

const REQUEST_MS = 1_000;
/** The timeout at a member that cannot be expected to respond. */
const DOUBTFUL_MS = 300;
/** How long a client waits after a request that got no response. */
const RETRY_MS = 100;
/** How often a client that has used up its share looks for the next phase. */
const IDLE_MS = 20;
/** However long a step takes, the clients send at most so many times their `requests` during it. */
const DURING_FACTOR_MAX = 4;
/** A lease takes several requests, and later a revocation, so it is drawn less often. */
const LEASE_WEIGHT = 0.3;

interface Burst {
  phase: 'before' | 'during' | 'after';
  /** How many more requests the clients of each member may send in this phase. */
  left: number[];
  readonly endLeadIn: () => void;
}

export class Traffic {
  isActive = false;
  private workload = usualWorkload;
  private random = new Random('0');

  constructor(
    private readonly execution: Execution,
    private readonly members: Members,
    private readonly store: TrafficStore,
  ) {}

  get hasLeases(): boolean {
    return this.workload.kinds.includes('leases');
  }

  /** Runs a `workload` step. */
  async run(step: StepOf<'workload'>): Promise<void> {
    this.workload = { ...usualWorkload, ...step };
    this.random = new Random(String(this.workload.seed));
    this.describe(counted(this.workload.requests, 'request'));
    await this.burst(() => Promise.resolve());
  }

  /** Starts `work` after half of the requests, and sends the other half once it is done. */
  async around(work: () => Promise<void>): Promise<void> {
    this.describe('around the next step');
    await this.burst(work);
  }

  private describe(what: string): void {
    const { kinds, clients } = this.workload;
    const who = `traffic of ${counted(clients, 'client')} at each member`;
    this.execution.lines.push(`${who}, ${what}: ${listed(kinds) || 'none'}`);
  }

  private async burst(work: () => Promise<void>): Promise<void> {
    const { execution, members } = this;
    const { requests, clients, kinds } = this.workload;
    if (kinds.length === 0) return work();
    execution.cluster.transcript?.endAt('concurrent traffic');
    const voters = members.withRole('voter');
    const sharesOf = (count: number) => execution.names.map(() => Math.ceil(count / voters.length));
    let endLeadIn!: () => void;
    const leadIn = new Promise<void>((resolve) => (endLeadIn = resolve));
    const burst: Burst = { phase: 'before', left: sharesOf(requests / 2), endLeadIn };
    this.isActive = true;
    const running = Promise.allSettled(
      voters.flatMap((member) => Array.from({ length: clients }, () => this.client(member, burst))),
    );
    try {
      if (members.serving.length > 0) await Promise.race([leadIn, running]);
      Object.assign(burst, { phase: 'during', left: sharesOf(DURING_FACTOR_MAX * requests) });
      await work();
    } finally {
      Object.assign(burst, { phase: 'after', left: sharesOf(requests / 2) });
      await running;
      this.isActive = false;
    }
    for (const end of await running) if (end.status === 'rejected') throw end.reason;
    execution.assertAlive();
  }

  /** A client waits for a member that is away, so that its requests also meet the recovery. */
  private async client(member: number, burst: Burst): Promise<void> {
    const { signal } = this.execution;
    while (!signal.aborted) {
      const isServing = this.members.serving.includes(member);
      const hasShare = burst.left[member]! > 0;
      if (!hasShare && burst.phase === 'after') return;
      if (!hasShare) burst.endLeadIn();
      // The step must find requests in flight, so nobody rests before it has begun.
      if (hasShare || burst.phase === 'before') {
        burst.left[member]! -= 1;
        const reply = await this.sendOne(member, isServing ? REQUEST_MS : DOUBTFUL_MS);
        if (isAnswer(reply) || 'isUnsupported' in reply) continue;
        if (burst.phase === 'after') return;
        burst.left[member]! += 1;
        if (isServing) burst.endLeadIn();
      }
      await pause(hasShare ? RETRY_MS : IDLE_MS, signal);
    }
  }

  private sendOne(member: number, timeoutMs: number): Promise<Reply> {
    const { store, random } = this;
    const { isKubernetes } = this.execution.sender;
    const collisions = new (isKubernetes ? KubernetesCollisions : EtcdCollisions)(store, random);
    const kind = random.weighted(
      this.workload.kinds.map((one) => [one === 'leases' ? LEASE_WEIGHT : 1, one] as const),
    );
    if (kind === 'leases') return this.useLease(member, timeoutMs, collisions);
    return store.send(collisions.draw(kind), member, timeoutMs);
  }

  /** Attaches keys to a new lease, and then renews it, revokes it, or leaves it to expire. */
  private async useLease(member: number, timeoutMs: number, of: Collisions): Promise<Reply> {
    const { store, random } = this;
    const grant = await store.grant(member, timeoutMs);
    if ('type' in grant) return grant;
    const { lease, sentMs, ttlMs } = grant;
    const put = (): Promise<Reply> => store.send(of.leased(lease), member, timeoutMs);
    const reply = await put();
    // Kubernetes neither renews nor revokes a lease.
    if (reply.type !== 'served' || this.execution.sender.isKubernetes) return reply;
    const end = random.pick(['expiry', 'renewal', 'revocation'] as const);
    if (end === 'expiry') return put();
    // A store may already have decided to revoke a lease whose renewal comes too late.
    if (end === 'renewal')
      return store.send(
        { f: 'leaseKeepAlive', value: { lease } },
        member,
        timeoutMs,
        sentMs + ttlMs,
      );
    const revocation = store.send({ f: 'leaseRevoke', value: { lease } }, member, timeoutMs);
    return (await Promise.all([revocation, put()]))[0];
  }
}
