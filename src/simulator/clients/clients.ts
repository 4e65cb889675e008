/** Simulated clients. Each runs its planned operations one at a time. */
import { allNamesOf } from '../../reference/bytes/allNamesOf';
import type { EtcdOutput, RecordedCompletion } from '../../history';
import type { Users } from '../access/users';
import {
  keyName,
  plannedRequestOf,
  modRevisionIn,
  type SimRequest,
  type SeenRevisions,
} from '../plan/operations';
import type { SimOperation } from '../plan/plan';
import type { SimMember } from '../cluster/simMember';
import { TraceKind } from '../trace/trace';
import type { SimWorld } from '../world';
import { ClientCalls, type Respond } from './calls';
import { toCommand, readFrom } from './commands';

interface Client {
  process: number;
  isBusy: boolean;
  readonly queue: SimOperation[];
  readonly seenRevisions: SeenRevisions;
  /** The highest revision seen in any response. */
  revision: number;
}

/** First client number of the final liveness probes; planned clients have lower numbers. */
export const PROBE_CLIENT = 1000;

export class SimClients {
  private readonly clients = new Map<number, Client>();
  readonly calls: ClientCalls;
  private unique = 0;
  private isAccepting = true;

  /** If the cluster has `users`, the clients write as root. */
  constructor(
    private readonly world: SimWorld,
    private readonly users: Users | undefined,
  ) {
    this.calls = new ClientCalls(world);
  }

  plan(operations: readonly SimOperation[]): void {
    for (const operation of operations) {
      this.world.scheduler.after(operation.atMs * 1000, () => {
        if (!this.isAccepting) return;
        const client = this.client(operation.client);
        if (client.isBusy) client.queue.push(operation);
        else this.send(operation);
      });
    }
  }

  /** Drops all planned operations that have not started yet. */
  stopPlanned(): void {
    this.isAccepting = false;
    for (const client of this.clients.values()) client.queue.length = 0;
  }

  private client(clientNumber: number): Client {
    let client = this.clients.get(clientNumber);
    if (client === undefined) {
      client = {
        process: this.calls.newProcess(),
        isBusy: false,
        queue: [],
        seenRevisions: new Map(),
        revision: 1,
      };
      this.clients.set(clientNumber, client);
    }
    return client;
  }

  /** Sends an operation at once. `done` reports whether it succeeded. */
  send(operation: SimOperation, done?: (ok: boolean) => void): void {
    const { trace } = this.world;
    const { member: to, key } = operation;
    const client = this.client(operation.client);
    const request = plannedRequestOf(operation, String(++this.unique), client);
    const { f, value } = request;
    const kind = operationKinds.indexOf(f);
    client.isBusy = true;
    const id = this.calls.send(
      to,
      { process: client.process, f, key: keyName(key), value, member: `n${to}` },
      (member, respond) => this.serve(member, request, respond),
      ({ type, value: output }, revision = 0) => {
        client.revision = Math.max(client.revision, revision);
        // Track the key's mod revision, except from compactions and reads of past revisions.
        if (type === 'ok' && !('revision' in value))
          this.observe(client, key, output as EtcdOutput, revision);
        const outcome = outcomeNames.indexOf(type) + 1;
        trace.record(TraceKind.complete, to, client.process, kind, key, outcome, id);
        if (type === 'info') client.process = this.calls.newProcess();
        client.isBusy = false;
        done?.(type === 'ok');
        const next = client.queue.shift();
        if (next !== undefined && !client.isBusy) this.send(next);
      },
    );
    trace.record(TraceKind.invoke, to, client.process, kind, key, 0, id);
  }

  private serve(member: SimMember, request: SimRequest, respond: Respond): void {
    const { plan, marks, invariants } = this.world;
    if (request.f !== 'range') {
      const { valueBytes } = plan.options;
      const command = this.users?.asRoot(member, request) ?? toCommand(request, valueBytes);
      return this.calls.propose(member, command, respond);
    }
    const driver = member.driver!;
    const read = (): void => {
      const completion = readFrom(driver.machine, request.key, request.value);
      if (completion.type === 'fail') marks.hit('read of a compacted revision');
      respond(completion, completion.rev);
    };
    if (request.value.serializable) return read();
    const { requiredIndex } = invariants.freshReads;
    driver.readBarrier((rejection) => {
      if (rejection !== undefined) return this.calls.reject(rejection, respond);
      invariants.freshReads.served(member.id, driver.machine.appliedIndex, requiredIndex);
      read();
    });
  }

  private observe(client: Client, key: number, output: EtcdOutput, revision: number): void {
    client.seenRevisions.set(keyName(key), modRevisionIn(output, revision));
    if ('succeeded' in output) {
      this.world.marks.hit(output.succeeded ? 'compare succeeded' : 'compare failed');
    }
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
