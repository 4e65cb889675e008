/**
 * Simulated clients. Each runs its planned operations one at a time, and records invocations and
 * completions in virtual nanoseconds.
 *
 * Requests and responses take time, and the member may be down, paused or crash meanwhile. After a
 * timeout the outcome is `info`: the operation may have taken effect, or still may. The client then
 * continues as a new process, because the old process's operation stays open forever.
 */
import { allNamesOf } from '../../reference/bytes/allNamesOf';
import type { EtcdOutput, HistoryRecorder, RecordedCompletion, RequestOf } from '../../history';
import type { Write } from '../../history';
import type { Command } from '../../reference/kv';
import { NotServed } from '../../reference/member/notServed';
import type { FreshReads } from '../invariants/reads';
import type { Marks } from '../nemesis/marks';
import { keyName, plannedRequestOf, modRevisionIn } from '../plan/operations';
import type { SimRequest, SeenRevisions } from '../plan/operations';
import type { SimOperation } from '../plan/plan';
import type { Prng } from '../plan/prng';
import type { EventHandler, EventId, Scheduler } from '../devices/scheduler';
import type { SimMember } from '../cluster/simMember';
import { TraceKind, type SimTrace } from '../trace/trace';
import { toCommand, completionOf, readFrom } from './commands';

export interface SimClientsContext {
  readonly scheduler: Scheduler;
  readonly recorder: HistoryRecorder;
  readonly trace: SimTrace;
  readonly marks: Marks;
  readonly random: Prng;
  readonly members: readonly SimMember[];
  readonly timeoutMs: number;
  readonly valueBytes: number;
  readonly freshReads: FreshReads;
  /** Builds the command for a write with a login, if the cluster has users. */
  readonly withLogin?: ((member: SimMember, request: Write) => Command) | undefined;
}

/** A client's request to a member, for one planned operation or one final liveness probe. */
interface Call {
  readonly id: number;
  readonly operation: SimOperation;
  readonly request: SimRequest;
  readonly client: Client;
  /** Which start (incarnation) of the member received the request; 0 until it arrives. */
  incarnation: number;
  timeout: EventId;
  isOpen: boolean;
  readonly done: ((ok: boolean) => void) | undefined;
}

interface Client {
  process: number;
  isBusy: boolean;
  readonly queue: SimOperation[];
  readonly seenRevisions: SeenRevisions;
  /** The highest revision seen in any response. */
  revision: number;
}

const ClientEvent = { due: 1, arrive: 2, answer: 3, timeout: 4, broken: 5 } as const;

/** One-way latency between a client and a member, in microseconds. */
const LATENCY_US_MIN = 50;
const LATENCY_US_MAX = 400;

/** First client number of the final liveness probes; planned clients have lower numbers. */
export const PROBE_CLIENT = 1000;

interface ClientResponse {
  readonly call: Call;
  readonly completion: RecordedCompletion;
  /** The store revision in the response; a rejected write reports one too. */
  readonly revision: number;
}

export class SimClients implements EventHandler {
  private readonly clients = new Map<number, Client>();
  private readonly calls = new Set<Call>();
  private nextProcess = 0;
  private unique = 0;
  private isAccepting = true;

  constructor(private readonly parts: SimClientsContext) {}

  /** Number of operations that are waiting for a response. */
  get openCount(): number {
    return this.calls.size;
  }

  plan(operations: readonly SimOperation[]): void {
    for (const operation of operations) {
      this.parts.scheduler.schedule(
        operation.atMs * 1000,
        this,
        ClientEvent.due,
        operation.client,
        operation,
      );
    }
  }

  /** Drops all planned operations that have not started yet. */
  stopPlanned(): void {
    this.isAccepting = false;
    for (const client of this.clients.values()) client.queue.length = 0;
  }

  /** Sends an unplanned operation at once. `done` reports whether it succeeded. */
  probe(operation: SimOperation, done: (ok: boolean) => void): void {
    this.send(this.client(operation.client), operation, done);
  }

  /** Notifies the clients of a crashed member that their connections are broken. */
  memberDown(member: number): void {
    const { scheduler } = this.parts;
    for (const call of this.calls) {
      if (call.operation.member !== member || call.incarnation === 0) continue;
      scheduler.schedule(
        scheduler.nowUs + this.latencyUs(),
        this,
        ClientEvent.broken,
        member,
        call,
      );
    }
  }

  handle(kind: number, value: number, payload: unknown): void {
    switch (kind) {
      case ClientEvent.due:
        this.onDue(value, payload as SimOperation);
        return;
      case ClientEvent.arrive:
        this.arrive(payload as Call);
        return;
      case ClientEvent.answer:
        this.onResponse(payload as ClientResponse);
        return;
      case ClientEvent.timeout:
        this.giveUp(payload as Call, 'timeout');
        return;
      case ClientEvent.broken:
        this.giveUp(payload as Call, 'connection broken');
        return;
    }
  }

  private onDue(clientNumber: number, operation: SimOperation): void {
    if (!this.isAccepting) return;
    const client = this.client(clientNumber);
    if (client.isBusy) client.queue.push(operation);
    else this.send(client, operation, undefined);
  }

  private client(clientNumber: number): Client {
    let client = this.clients.get(clientNumber);
    if (client === undefined) {
      client = {
        process: this.nextProcess++,
        isBusy: false,
        queue: [],
        seenRevisions: new Map(),
        revision: 1,
      };
      this.clients.set(clientNumber, client);
    }
    return client;
  }

  private send(
    client: Client,
    operation: SimOperation,
    done: ((ok: boolean) => void) | undefined,
  ): void {
    const { scheduler, recorder, timeoutMs } = this.parts;
    const unique = String(++this.unique);
    const request = plannedRequestOf(operation, unique, client);
    const { f, value } = request;
    const key = keyName(operation.key);
    const member = `n${operation.member}`;
    const id = recorder.invoke({ process: client.process, f, key, value, member });
    const call: Call = {
      id,
      operation,
      request,
      client,
      incarnation: 0,
      timeout: 0,
      isOpen: true,
      done,
    };
    client.isBusy = true;
    this.calls.add(call);
    this.traceCall(TraceKind.invoke, call, 0);
    const nowUs = scheduler.nowUs;
    call.timeout = scheduler.schedule(nowUs + timeoutMs * 1000, this, ClientEvent.timeout, 0, call);
    scheduler.schedule(nowUs + this.latencyUs(), this, ClientEvent.arrive, 0, call);
  }

  private arrive(call: Call): void {
    if (!call.isOpen) return;
    const member = this.parts.members[call.operation.member - 1];
    if (member?.runtime === undefined || member.driver === undefined) {
      this.respond(call, { type: 'fail', error: 'connection refused' });
      return;
    }
    call.incarnation = member.incarnations;
    member.runtime.enter(() => this.serve(member, call));
  }

  private serve(member: SimMember, call: Call): void {
    const driver = member.driver;
    if (driver === undefined) return;
    const { request } = call;
    if (request.f !== 'range') {
      const { withLogin, valueBytes } = this.parts;
      driver.propose(withLogin?.(member, request) ?? toCommand(request, valueBytes), (outcome) => {
        if (outcome instanceof NotServed) this.respond(call, this.completionOfRejection(outcome));
        else this.respond(call, completionOf(outcome.result, outcome.revision), outcome.revision);
      });
    } else if (request.value.serializable) {
      this.read(member, call, request);
    } else {
      const { freshReads } = this.parts;
      const { requiredIndex } = freshReads;
      driver.readBarrier((outcome) => {
        if (outcome === undefined) {
          freshReads.served(member.id, driver.machine.appliedIndex, requiredIndex);
          this.read(member, call, request);
        } else this.respond(call, this.completionOfRejection(outcome));
      });
    }
  }

  private read(member: SimMember, call: Call, { key, value }: RequestOf<'range'>): void {
    const completion = readFrom(member.driver!.machine, key, value);
    if (completion.type === 'fail') this.parts.marks.hit('read of a compacted revision');
    this.respond(call, completion, completion.rev);
  }

  private completionOfRejection(reason: NotServed): RecordedCompletion {
    if (reason.reason === 'noLeader') this.parts.marks.hit('write refused for want of a leader');
    return { type: reason.certain ? 'fail' : 'info', error: reason.reason };
  }

  private respond(call: Call, completion: RecordedCompletion, revision = 0): void {
    const { scheduler } = this.parts;
    const reply: ClientResponse = { call, completion, revision };
    scheduler.schedule(scheduler.nowUs + this.latencyUs(), this, ClientEvent.answer, 0, reply);
  }

  private onResponse({ call, completion, revision }: ClientResponse): void {
    if (call.isOpen) call.client.revision = Math.max(call.client.revision, revision);
    // Track the key's mod revision, except from compactions and reads of past revisions.
    if (call.isOpen && completion.type === 'ok' && !('revision' in call.request.value)) {
      const output = completion.value as EtcdOutput;
      call.client.seenRevisions.set(keyName(call.operation.key), modRevisionIn(output, revision));
      if ('succeeded' in output) {
        this.parts.marks.hit(output.succeeded ? 'compare succeeded' : 'compare failed');
      }
    }
    this.complete(call, completion);
  }

  private giveUp(call: Call, error: string): void {
    if (!call.isOpen) return;
    this.parts.marks.hit('outcome unknown');
    this.complete(call, { type: 'info', error });
  }

  private complete(call: Call, completion: RecordedCompletion): void {
    if (!call.isOpen) return;
    call.isOpen = false;
    this.calls.delete(call);
    const { recorder, scheduler } = this.parts;
    scheduler.cancel(call.timeout);
    recorder.complete(call.id, completion);
    this.traceCall(TraceKind.complete, call, outcomeNames.indexOf(completion.type) + 1);
    const { client } = call;
    if (completion.type === 'info') client.process = this.nextProcess++;
    client.isBusy = false;
    call.done?.(completion.type === 'ok');
    const next = client.queue.shift();
    if (next !== undefined && !client.isBusy) this.send(client, next, undefined);
  }

  private traceCall(
    kind: typeof TraceKind.invoke | typeof TraceKind.complete,
    call: Call,
    outcome: number,
  ): void {
    const { operation } = call;
    const f = operationKinds.indexOf(call.request.f);
    this.parts.trace.record(
      kind,
      operation.member,
      call.client.process,
      f,
      operation.key,
      outcome,
      call.id,
    );
  }

  private latencyUs(): number {
    return this.parts.random.between(LATENCY_US_MIN, LATENCY_US_MAX);
  }
}

/** The operation kinds. Trace records store a kind as its index in this list. */
export const operationKinds = allNamesOf<SimRequest['f']>()([
  'range',
  'put',
  'delete',
  'txn',
  'compact',
]);
export const outcomeNames = allNamesOf<RecordedCompletion['type']>()(['ok', 'fail', 'info']);
