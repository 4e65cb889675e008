/** Simulated Kubernetes clients that send the requests of `src/etcd/kubernetes` and record them. */
import type { Write } from '../../history';
import type { KubernetesClient, KubernetesRequest } from '../../etcd/kubernetes';
import { ClientCalls, type Respond } from '../clients/calls';
import { toCommand, readFrom } from '../plan/commands';
import type { SimMember } from '../cluster/simMember';
import type { SimWorld } from '../world';

interface ClientState {
  readonly client: KubernetesClient;
  process: number;
  member: number;
}

/** Backoff after a failure: a member that is down rejects at once, and clients must not spin. */
const BACKOFF_MS = 50;
/** Mean pause between two requests. */
const PAUSE_MS = 20;

export class ObjectClients {
  readonly calls: ClientCalls;
  private nextLease = 1n;
  private isStopped = false;

  constructor(private readonly world: SimWorld) {
    this.calls = new ClientCalls(world);
  }

  begin(clients: readonly KubernetesClient[]): void {
    for (const [i, client] of clients.entries()) {
      const member = i % this.world.members.length;
      const state: ClientState = { client, process: this.calls.newProcess(), member };
      this.world.scheduler.after(this.calls.random.below(PAUSE_MS * 1_000), () =>
        this.sendNext(state),
      );
    }
  }

  /** Stops the clients from starting new requests. */
  end(): void {
    this.isStopped = true;
  }

  /** Sends one request. `done` is called exactly once, whatever the outcome. */
  send(process: number, { id }: SimMember, request: KubernetesRequest, done: Respond): void {
    const invocation = { process, member: `n${id}`, ...request };
    this.calls.send(
      id,
      invocation,
      (member, respond) => this.serve(member, request, respond),
      done,
    );
  }

  private sendNext(state: ClientState): void {
    if (this.isStopped) return;
    const { members, scheduler } = this.world;
    const { random } = this.calls;
    const request = state.client.next();
    this.send(state.process, members[state.member]!, request, (completion) => {
      state.client.observe(request, completion);
      if (completion.type === 'info') state.process = this.calls.newProcess();
      const isRejected = completion.type === 'fail';
      if (isRejected || random.chance(0.1)) state.member = random.below(members.length);
      const pauseMs = isRejected ? BACKOFF_MS : PAUSE_MS;
      scheduler.after(random.below(2 * pauseMs * 1_000), () => this.sendNext(state));
    });
  }

  private serve(member: SimMember, request: KubernetesRequest, respond: Respond): void {
    const driver = member.driver!;
    const { f, key, value } = request;
    if (f === 'range' || f === 'rangeStream') {
      return driver.readBarrier((rejection) => {
        if (rejection === undefined) respond(readFrom(driver.machine, key!, value ?? {}));
        else this.calls.reject(rejection, respond);
      });
    }
    // Values are not padded to a realistic size; other simulator tests cover large values.
    let command = toCommand(request as Write);
    if (command.kind === 'leaseGrant') command = { ...command, id: this.nextLease++ };
    this.calls.propose(member, command, respond);
  }
}
