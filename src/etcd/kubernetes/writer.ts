/**
 * Writes objects like a controller: creates, updates and deletes at the last seen revision, and
 * retries after a conflict. It sometimes deletes a missing object or creates an existing one, which
 * a store must reject. Events share a lease. A heartbeat gets a new lease with each update and must
 * outlive its previous lease.
 */
import {
  kvsOf,
  type LeaseGrantOutput,
  type RangeOutput,
  type RecordedCompletion,
  type TxnInput,
} from '../../history';
import { weighted, type Draw } from './draw';
import { drawObject, eventKey, heartbeatKey, type DrawnObject } from './objects';
import {
  txnOutputOf,
  create,
  get,
  isUnimplemented,
  remove,
  update,
  withoutRead,
  type KubernetesClient,
  type KubernetesRequest,
} from './requests';
import { valueName } from './values';

export interface WriterOptions {
  readonly draw: Draw;
  /** The client's name, which makes its values unique among all clients. */
  readonly name: string;
  /** TTL of Kubernetes Event objects in seconds; 0 writes none. */
  readonly eventTtlSeconds: number;
  /** One in this many secrets is large. */
  readonly largeOneIn: number;
}

/** Maximum number of Kubernetes Event objects that share a lease. */
const EVENTS_PER_LEASE = 1_000;
const EVENT_BYTES = 512;
/** One in this many requests updates a leased heartbeat key: several times per lease TTL. */
const HEARTBEAT_ONE_IN = 30;

export class ObjectWriter implements KubernetesClient {
  private readonly draw: Draw;
  /** The mod revision at which this client last saw each object; 0 if it did not exist. */
  private readonly modRevisions = new Map<string, number>();
  /** The most recently deleted object, with its last mod revision. */
  private lastDeleted: { readonly key: string; readonly mod: number } | undefined;
  private lease: { readonly id: string; left: number } | undefined;
  /** Whether the most recent lease grant was for a heartbeat key, which is written next. */
  private isHeartbeatDue = false;
  private valueCount = 0;
  private hasLeases = true;

  constructor(private readonly options: WriterOptions) {
    this.draw = options.draw;
  }

  next(): KubernetesRequest {
    const { draw, lastDeleted: deleted } = this;
    if (this.isHeartbeatDue && this.lease !== undefined) return this.heartbeat(this.lease.id);
    if (deleted !== undefined && draw(100) === 0) return this.removeUnknownKey(deleted.mod);
    const { eventTtlSeconds, largeOneIn } = this.options;
    if (eventTtlSeconds > 0 && this.hasLeases) {
      this.isHeartbeatDue = draw(HEARTBEAT_ONE_IN) === 0;
      if (this.isHeartbeatDue) return { f: 'leaseGrant', value: { ttlSeconds: eventTtlSeconds } };
      if (draw(4) === 0) return this.event(eventTtlSeconds);
    }
    if (deleted !== undefined && draw(10) === 0) {
      const again = remove(deleted.key, deleted.mod);
      return draw(2) === 0 ? again : withoutRead(again);
    }
    return this.change(drawObject(draw, largeOneIn));
  }

  observe(request: KubernetesRequest, completion: RecordedCompletion): void {
    const { f, key } = request;
    if (f === 'leaseGrant') {
      const { lease: id } = (completion.value ?? {}) as Partial<LeaseGrantOutput>;
      this.hasLeases = !isUnimplemented(completion);
      this.lease = id === undefined ? undefined : { id, left: EVENTS_PER_LEASE };
    } else if (f === 'range' && completion.type === 'ok') {
      this.modRevisions.set(key!, (completion.value as RangeOutput).kvs[0]?.mod ?? 0);
    } else if (f === 'txn') this.onTxnResponse(request.value as TxnInput, completion);
  }

  /** Deletes a key that never existed, like a client whose object was compacted away long ago. */
  private removeUnknownKey(mod: number): KubernetesRequest {
    return remove(eventKey(this.draw, `forgotten.${this.options.name}.${this.valueCount++}`), mod);
  }

  private change({ key, bytes }: DrawnObject): KubernetesRequest {
    const { draw } = this;
    const mod = this.modRevisions.get(key);
    // For an object not seen yet, either read it first or update it expecting mod revision 0.
    if (mod === undefined) return draw(3) === 0 ? update(key, 0, this.value(bytes)) : get(key);
    if (mod === 0) return create(key, this.value(bytes));
    const request = weighted<() => KubernetesRequest>(draw, [
      [6, () => update(key, mod, this.value(bytes))],
      [6, () => withoutRead(update(key, mod, this.value(bytes)))],
      [2, () => remove(key, mod)],
      [2, () => withoutRead(remove(key, mod))],
      [1, () => create(key, this.value(bytes))],
      [3, () => get(key)],
    ]);
    return request();
  }

  private heartbeat(lease: string): KubernetesRequest {
    const key = heartbeatKey(this.options.name);
    this.isHeartbeatDue = false;
    return update(key, this.modRevisions.get(key) ?? 0, this.value(EVENT_BYTES), lease);
  }

  private event(ttlSeconds: number): KubernetesRequest {
    const { lease } = this;
    if (lease === undefined || lease.left === 0) return { f: 'leaseGrant', value: { ttlSeconds } };
    lease.left -= 1;
    const value = this.value(EVENT_BYTES);
    return create(eventKey(this.draw, value.split('+')[0]!), value, lease.id);
  }

  private onTxnResponse({ success, failure }: TxnInput, completion: RecordedCompletion): void {
    const [action] = success;
    if (action === undefined || action.f === 'txn') return;
    const { key } = action;
    const output = txnOutputOf(completion);
    const isLeased = action.f === 'put' && action.value.lease !== undefined;
    // The lease may have expired, so the next event gets a new one.
    if (isLeased && completion.type !== 'ok') this.lease = undefined;
    if (isLeased && key !== heartbeatKey(this.options.name)) return;
    if (output === undefined || (!output.succeeded && failure.length === 0)) {
      this.modRevisions.delete(key);
    } else if (output.succeeded) {
      const mod = this.modRevisions.get(key) ?? 0;
      if (action.f === 'delete') this.lastDeleted = { key, mod };
      this.modRevisions.set(key, action.f === 'delete' ? 0 : (completion.rev ?? 0));
    } else this.modRevisions.set(key, kvsOf(output.results[0])[0]?.mod ?? 0);
  }

  private value(bytes: number): string {
    return valueName(`${this.options.name}.${this.valueCount++}`, bytes);
  }
}
