/** Simulated clients. Each runs its planned operations one at a time. */
import type { EtcdOutput } from '../../history';
import type { Users } from '../access/users';
import { keyName } from '../plan/keyName';
import { plannedRequestOf, modRevisionIn, type SeenRevisions } from '../plan/operations';
import type { SimOperation } from '../plan/plan';
import type { PlannedRequest } from '../plan/requests';
import { isRecorded } from '../requests/recordedRequests';
import { RequestOracle } from '../requests/requestOracle';
import { resolveCall } from '../requests/resolveCall';
import { TraceKind } from '../trace/trace';
import type { SimWorld } from '../world';
import { ClientCalls } from './calls';
import { Serving } from './serving';
import { NO_KEY, operationKinds, outcomeNames } from '../trace/callFields';

type ClientStep = SimOperation | PlannedRequest;

interface Client {
  process: number;
  isBusy: boolean;
  readonly queue: ClientStep[];
  readonly seenRevisions: SeenRevisions;
  /** The highest revision seen in any response. */
  revision: number;
}

/** First client number of the final liveness probes; planned clients have lower numbers. */
export const PROBE_CLIENT = 1000;

export class SimClients {
  private readonly clients = new Map<number, Client>();
  readonly calls: ClientCalls;
  /** Set if the plan has `requests`. */
  readonly oracle: RequestOracle | undefined;
  private readonly serving: Serving;
  private unique = 0;
  private readonly nextValue = (): string => String(++this.unique);
  private isAccepting = true;

  constructor(
    private readonly world: SimWorld,
    users: Users | undefined,
  ) {
    this.calls = new ClientCalls(world);
    this.oracle = world.plan.requests && new RequestOracle(world, () => this.calls.newProcess());
    this.serving = new Serving(world, this.calls, users, this.oracle);
  }

  plan(operations: readonly ClientStep[]): void {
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
  send(operation: ClientStep, done?: (ok: boolean) => void): void {
    const { trace } = this.world;
    const { member: to } = operation;
    const key = keyNumberOf(operation);
    const client = this.client(operation.client);
    const request =
      'call' in operation
        ? resolveCall(operation.call, this.oracle!.model.newest, this.nextValue)
        : plannedRequestOf(operation, this.nextValue(), client);
    const { f, value } = request;
    const keyField = key === NO_KEY ? undefined : { key: keyName(key) };
    const invocation = { process: client.process, f, ...keyField, value, member: `n${to}` };
    const kind = operationKinds.indexOf(f);
    client.isBusy = true;
    const id = this.calls.send(
      to,
      isRecorded(request) ? invocation : undefined,
      (member, respond) => this.serving.serve(member, request, respond),
      ({ type, value: output }, revision = 0) => {
        client.revision = Math.max(client.revision, revision);
        // Track the key's mod revision, except from compactions and reads of past revisions.
        if (type === 'ok' && 'kind' in operation && !('revision' in value))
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

  private observe(client: Client, key: number, output: EtcdOutput, revision: number): void {
    client.seenRevisions.set(keyName(key), modRevisionIn(output, revision));
    if ('succeeded' in output) {
      this.world.marks.hit(output.succeeded ? 'compare succeeded' : 'compare failed');
    }
  }
}

function keyNumberOf(step: ClientStep): number {
  const named = 'call' in step ? step.call : step;
  return 'key' in named ? named.key : NO_KEY;
}
