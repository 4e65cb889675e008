/**
 * The keys of the traffic, as its clients and the check of progress use them. They lie outside the
 * keys of the plan, whose model sees only gaps in its revisions. Every exchange is recorded.
 */
import { ROOT_ROLE } from '../../../../../models/etcd/permissions';
import { get } from '../../../../../src/etcd/kubernetes/requests';
import { op, prefixEnd, type EtcdKeyValue, type OutputOf } from '../../../../../src/history';
import { clientOf } from '../../../../cluster/targets/storeClient';
import { FIRST_TRAFFIC_LEASE, SHORT_TTL_SECONDS, type Request } from '../../../format/plan';
import type { Members } from '../../members';
import {
  hasWritten,
  isServedKeyRequest,
  type Recorded,
  type Recording,
} from '../../checking/replay/recording';
import type { Execution } from '../../execution';
import { ChangeWatches } from '../changeWatches';
import { isAnswer, type Reply } from '../../checking/reply';
import { Sender } from '../sender';
import { creation, KEYS, type View } from './collisions';

export interface ShortLease {
  readonly lease: string;
  /** The TTL that the store has granted, which may be longer than the requested one. */
  readonly ttlMs: number;
  readonly sentMs: number;
}

/** Sorts between the initial keys and those of any plan, which an open-ended range must not see. */
const PREFIX = '#';

/** Returns a prefix for keys that the requests of the plan never reach. */
export function prefixBeside({ prefix, isKubernetes }: Sender, folder: string): string {
  return `${isKubernetes ? '' : PREFIX}${prefix}${folder}/`;
}

export class TrafficStore implements View, AsyncDisposable {
  readonly watches: ChangeWatches;
  /** Whether `begin` has been called. */
  hasBegun = false;
  writtenRevision = 1;
  answeredCount = 0;
  private readonly sender: Sender;
  private readonly exchanges: Recorded[] = [];
  private readonly allKeys = op.range(KEYS, { end: prefixEnd(KEYS) });
  private count = 0;

  constructor(
    private readonly execution: Execution,
    members: Members,
  ) {
    const { cluster, sender: ofPlan } = execution;
    const prefix = prefixBeside(ofPlan, 'traffic');
    this.sender = new Sender(clientOf(cluster), prefix, 0n, ofPlan.isKubernetes);
    const { sender, allKeys } = this;
    const isHealthy = (member: number): boolean => members.isHealthy(member);
    this.watches = new ChangeWatches(execution, { sender, allKeys, isHealthy });
  }

  get recording(): Recording {
    const { allKeys, exchanges, watches, execution } = this;
    // A raw call may write any key.
    const hasOtherWriters = execution.uses('calls');
    return { allKeys, exchanges, watches: watches.recorded, hasOtherWriters };
  }

  /** Writes the first key. The watches start before it, so that they have a past to catch up on. */
  async begin(member: number, isWatched: boolean): Promise<void> {
    const { execution, sender } = this;
    this.hasBegun = true;
    sender.startAt(execution.sender.namespace.toStore.revision!(1));
    const read = await this.send(get(`${KEYS}absent`), member, execution.patienceMs);
    await this.send(creation(this), member, execution.patienceMs);
    if (isWatched && read.type === 'served') this.watches.startAfter(Math.max(1, read.revision));
  }

  latestOf(key: string): EtcdKeyValue | undefined {
    const event = this.watches.latest.get(key);
    return event?.type === 'put' ? event.kv : undefined;
  }

  unique(): number {
    return ++this.count;
  }

  readAll(member: number, timeoutMs: number): Promise<Reply> {
    return this.send(this.allKeys, member, timeoutMs);
  }

  /** A response after `dueMs` is recorded as none. */
  async send(
    request: Request,
    member: number,
    timeoutMs: number,
    dueMs = Infinity,
  ): Promise<Reply> {
    const { sender, execution } = this;
    const call = { request, user: ROOT_ROLE };
    const startMs = performance.now();
    const actual = await sender.send(call, member, timeoutMs);
    const endMs = performance.now();
    const reply: Reply = endMs < dueMs ? actual : { type: 'lost', error: 'too late' };
    const exchange = { ...call, reply, startMs, endMs, member: execution.names[member]! };
    this.exchanges.push(exchange);
    if (isAnswer(reply)) this.answeredCount += 1;
    if (isServedKeyRequest(exchange) && hasWritten(exchange, sender.isKubernetes))
      this.writtenRevision = Math.max(this.writtenRevision, exchange.reply.revision);
    return reply;
  }

  /** Asks for the shortest lease. Returns the reply if it was not granted. */
  async grant(member: number, timeoutMs: number): Promise<ShortLease | Reply> {
    const lease = String(FIRST_TRAFFIC_LEASE + BigInt(this.unique()));
    const request = { f: 'leaseGrant', value: { lease, ttlSeconds: SHORT_TTL_SECONDS } } as const;
    const sentMs = performance.now();
    const reply = await this.send(request, member, timeoutMs);
    if (reply.type !== 'served') return reply;
    return { lease, sentMs, ttlMs: (reply.value as OutputOf<'leaseGrant'>).ttlSeconds * 1_000 };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const closing = this.watches[Symbol.asyncDispose]();
    this.sender.client.close();
    await closing;
  }
}
