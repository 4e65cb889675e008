/**
 * Clients that repeat one request each while the later steps of a case go on. A race inside a
 * member needs many overlapping requests. The model cannot order that many, so the replay does.
 */
import { ROOT_ROLE } from '../../../../models/etcd/permissions';
import { pause } from '../../../time/wait';
import type { Addressed } from '../../format/plan';
import type { Recorded } from '../checking/replay/recording';
import type { Model } from '../checking/model';
import { assertExpected } from '../checking/responses';
import { REQUEST_MS, type Execution } from '../execution';
import { Watches } from './watches';

/** How long a client waits after a request that got no response. */
const RETRY_MS = 100;
/** Each client has a connection of its own, so further clients wait for earlier ones to end. */
const CLIENTS_AT_ONCE_MAX = 1_000;

export class Contention implements AsyncDisposable {
  private readonly clients = new Set<Promise<unknown>>();
  /** The clients that have been started last, oldest first. */
  private readonly latest: Promise<unknown>[] = [];
  private phase: 'running' | 'finishing' | 'ended' = 'running';
  private error: Error | undefined;

  constructor(
    private readonly execution: Execution,
    private readonly model: Model,
    private readonly record: (exchange: Recorded) => void,
  ) {}

  get isActive(): boolean {
    return this.clients.size > 0;
  }

  start(addressed: Addressed): void {
    this.phase = 'running';
    for (let i = 0; i < addressed.step.clients!; i++) {
      const earlier = this.latest.length < CLIENTS_AT_ONCE_MAX ? undefined : this.latest.shift();
      const work = earlier?.then(() => this.repeat(addressed)) ?? this.repeat(addressed);
      const client: Promise<unknown> = work
        .catch((error: Error) => (this.error ??= error))
        .finally(() => this.clients.delete(client));
      this.clients.add(client);
      this.latest.push(client);
    }
  }

  /** Waits until each client has sent all its requests, or gets no response. */
  async finish(): Promise<void> {
    this.phase = 'finishing';
    await Promise.all(this.clients);
    this.execution.assertAlive();
    if (this.error !== undefined) throw this.error;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.phase = 'ended';
    await Promise.all(this.clients);
  }

  /** A client waits for a member that is away, so that its requests also meet the recovery. */
  private async repeat({ step, member }: Addressed): Promise<void> {
    const { execution, model } = this;
    const { user = ROOT_ROLE, via, times = 1, cancelMs } = step;
    for (let count = 0; count < times && this.phase !== 'ended';) {
      const request = model.requestFor(step);
      using watches = new Watches(execution);
      const startMs = performance.now();
      const reply = await watches.send({ request, user, via }, member, cancelMs ?? REQUEST_MS);
      const exchange = { request, user, reply, startMs, endMs: performance.now() };
      if (!model.isOn) model.observe([exchange]);
      this.record({ ...exchange, step, member: execution.names[member]! });
      assertExpected(step, exchange);
      const isAway = reply.type === 'void' || (reply.type === 'lost' && cancelMs === undefined);
      if (!isAway) count += 1;
      else if (this.phase !== 'running' || 'isUnsupported' in reply) return;
      else await pause(RETRY_MS);
    }
  }
}
