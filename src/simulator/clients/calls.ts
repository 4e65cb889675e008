/**
 * Carries client requests to members and responses back, and records both in the history.
 *
 * Requests and responses take time, and the member may be down, paused or crash meanwhile. After a
 * timeout the outcome is `info`: the operation may have taken effect, or still may. The client then
 * continues as a new process, because the old process's operation stays open forever.
 */
import type { RecordedCompletion, HistoryRecorder } from '../../history';
import type { Command } from '../../reference/kv';
import { NotServed } from '../../reference/member/notServed';
import type { NodeId } from '../../reference/raft';
import type { SimMember } from '../cluster/simMember';
import type { EventId } from '../devices/scheduler';
import type { Prng } from '../plan/prng';
import type { SimWorld } from '../world';
import { completionOf } from '../plan/commands';
import { UNRECORDED } from '../trace/callFields';

/** `revision` is the store revision in the response; a rejected write reports one too. */
export type Respond = (completion: RecordedCompletion, revision?: number) => void;

interface Call {
  readonly id: number;
  readonly timeout: EventId;
  readonly done: Respond;
  /** The member that has received the request; 0 until it arrives. */
  receiver: NodeId;
}

/** One-way latency between a client and a member, in microseconds. */
const LATENCY_US_MIN = 50;
const LATENCY_US_MAX = 400;

export class ClientCalls {
  /** The calls that are waiting for a response. */
  readonly open = new Set<Call>();
  readonly random: Prng;
  private nextProcess = 0;

  constructor(private readonly world: SimWorld) {
    this.random = world.streams.get('clients');
  }

  newProcess(): number {
    return this.nextProcess++;
  }

  /**
   * Runs `serve` in the member's process, and calls `done` once. Returns the operation's id. A call
   * without an `invocation` is left out of the history.
   */
  send(
    to: NodeId,
    invocation: Parameters<HistoryRecorder['invoke']>[0] | undefined,
    serve: (member: SimMember, respond: Respond) => void,
    done: Respond,
  ): number {
    const { scheduler, recorder, members, plan } = this.world;
    const timeoutUs = plan.options.clientTimeoutMs * 1000;
    const timeout = scheduler.after(timeoutUs, () => this.giveUp(call, 'timeout'));
    const id = invocation === undefined ? UNRECORDED : recorder.invoke(invocation);
    const call: Call = { id, timeout, done, receiver: 0 };
    const respond: Respond = (completion, revision) =>
      this.afterLatency(() => this.complete(call, completion, revision));
    this.open.add(call);
    this.afterLatency(() => {
      if (!this.open.has(call)) return;
      const member = members[to - 1];
      if (member?.isUp !== true) return respond({ type: 'fail', error: 'connection refused' });
      call.receiver = to;
      member.runtime!.enter(() => serve(member, respond));
    });
    return call.id;
  }

  propose({ driver }: SimMember, command: Command, respond: Respond): void {
    driver!.propose(command, (outcome) => {
      if (outcome instanceof NotServed) this.reject(outcome, respond);
      else respond(completionOf(outcome.result, outcome.revision), outcome.revision);
    });
  }

  reject({ reason, certain }: NotServed, respond: Respond): void {
    if (reason === 'noLeader') this.world.marks.hit('write refused for want of a leader');
    respond({ type: certain ? 'fail' : 'info', error: reason });
  }

  /** Notifies the clients of a crashed member that their connections are broken. */
  memberDown(member: NodeId): void {
    for (const call of this.open) {
      if (call.receiver === member) this.afterLatency(() => this.giveUp(call, 'connection broken'));
    }
  }

  private giveUp(call: Call, error: string): void {
    if (this.open.has(call)) this.world.marks.hit('outcome unknown');
    this.complete(call, { type: 'info', error });
  }

  private complete(call: Call, completion: RecordedCompletion, revision?: number): void {
    if (!this.open.delete(call)) return;
    this.world.scheduler.cancel(call.timeout);
    if (call.id !== UNRECORDED) this.world.recorder.complete(call.id, completion);
    call.done(completion, revision);
  }

  private afterLatency(run: () => void): void {
    this.world.scheduler.after(this.random.between(LATENCY_US_MIN, LATENCY_US_MAX), run);
  }
}
