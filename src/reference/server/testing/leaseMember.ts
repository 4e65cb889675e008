/** The leases of one member, with a clock and a log that the test controls. */
import { StateMachine, type Command } from '../../kv';
import type { LeaseResponse, LeaseRequest } from '../../transport/transport';
import { resolveDriverOptions } from '../../member/driverOptions';
import type { LeaseLookup } from '../../member/leases/leaseRequests';
import { Leases } from '../../member/leases/leases';
import type { NotServed } from '../../member/notServed';
import type { CommandOutcome } from '../../member/proposals';
import type { BarrierOutcome } from '../../member/readBarriers';
import { TestRuntime } from './testRuntime';

export const TICK_MS = 100;
export const ELECTION_MS = 1_000;
export const CHECKPOINT_MS = 5_000;
export const SELF_ID = 1;

interface Proposal {
  readonly command: Command;
  readonly term: number;
  readonly done: (outcome: CommandOutcome) => void;
}

/** One member's lease logic. Its proposals and messages are recorded for the test to apply. */
export class LeaseMember {
  readonly runtime = new TestRuntime();
  readonly machine = new StateMachine();
  readonly node = { role: 'follower', term: 1, leader: 0 };
  readonly proposed: Proposal[] = [];
  readonly sent: (LeaseRequest | LeaseResponse)[] = [];
  readonly unappliedRevocations = new Set<bigint>();
  barriers: ((outcome: BarrierOutcome) => void)[] = [];
  readonly leases: Leases;
  private index = 0;

  constructor(waitingRequestsMax = 3) {
    const options = resolveDriverOptions({
      id: SELF_ID,
      tickMs: TICK_MS,
      electionTicks: ELECTION_MS / TICK_MS,
      leaseCheckpointMs: CHECKPOINT_MS,
      requestTimeoutMs: 4_000,
      waitingRequestsMax,
    });
    this.leases = new Leases(options, {
      node: this.node,
      machine: this.machine,
      runtime: this.runtime,
      propose: (command, term, done) => this.proposed.push({ command, term, done }),
      flushProposals: () => undefined,
      unappliedRevocations: () => this.unappliedRevocations,
      readBarrier: (done) => this.barriers.push(done),
      send: (message) => this.sent.push(message),
    });
  }

  /** Applies a command as a log entry of `term`, by default the current term. */
  apply(command: Command, term = this.node.term): CommandOutcome {
    const applied = this.machine.apply(command, ++this.index)!;
    this.leases.applied(term, command, applied);
    return applied;
  }

  grant(id: bigint, ttlSeconds: number): void {
    this.apply({ kind: 'leaseGrant', id, ttlSeconds });
  }

  lead(term: number): void {
    Object.assign(this.node, { role: 'leader', term, leader: SELF_ID });
    this.leases.leaderChanged();
    this.leases.applied(term);
  }

  follow(term: number, leader: number): void {
    Object.assign(this.node, { role: 'follower', term, leader });
    this.leases.leaderChanged();
  }

  /** Advances the clock, running every tick. */
  advance(ms: number): void {
    for (let remainingMs = ms; remainingMs > 0; remainingMs -= TICK_MS) {
      this.runtime.advance(Math.min(remainingMs, TICK_MS));
      this.leases.tick(this.runtime.nowMs());
    }
  }

  /** Completes all pending read barriers, or fails them with `outcome`. */
  confirm(outcome?: NotServed): void {
    for (const done of this.barriers.splice(0)) done(outcome);
  }

  request(request: 'renew' | 'timeToLive', id: bigint): (LeaseLookup | NotServed)[] {
    const outcomes: (LeaseLookup | NotServed)[] = [];
    this.leases.sendRequest(request, id, (outcome) => outcomes.push(outcome));
    return outcomes;
  }

  commands(): readonly Command[] {
    return this.proposed.map(({ command }) => command);
  }
}
