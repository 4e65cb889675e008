/** The watches of a case. They stay open until its end, and record all that they get. */
import type { OracleEvent } from '../../../../models/oracle/naiveModel';
import type { WatchResponse } from '../../../../src/api';
import {
  fromInt64,
  fromWire,
  reasonIn,
  type Namespace,
  type RequestOptions,
  type RequestOutcome,
  type WatchEnd,
  type WatchStream,
} from '../../../../src/etcd/client';
import { op, mapFields } from '../../../../src/history';
import { pauseResponsively } from '../../../time/wait';
import { WatchAudit } from '../checking/watchAudit';
import { FORGER, type Request, type StepOf } from '../../format/plan';
import type { Call } from '../checking/expected';
import { Renewals } from './renewals';
import { REQUEST_MS, type Execution } from '../execution';
import type { Reply } from '../checking/reply';
import { describePlanned } from '../../format/describe';
import type { RecordedStream, RecordedWatch, WatchRequest } from '../checking/recordedWatch';

export interface Watch extends RecordedWatch {
  readonly stream: Stream;
}

interface Stream extends RecordedStream {
  readonly name: string | undefined;
  readonly member: number;
  readonly call: WatchStream;
  /** What to do with the responses to create requests, which come in order. */
  readonly creations: ((response: WatchResponse | string) => void)[];
}

/** Returns the events of a response, with the keys, leases and revisions of the plan. */
export function eventsIn({ events }: WatchResponse, { fromStore }: Namespace): OracleEvent[] {
  return events.map(({ type, kv, prevKv }) => {
    const pairs = { kv: fromWire.kv(kv!), prevKv: prevKv && fromWire.kv(prevKv) };
    return { type: Number(type) === 0 ? 'put' : 'delete', ...mapFields(pairs, fromStore) };
  });
}

export class Watches implements Disposable {
  readonly all: Watch[] = [];
  /** The watches of one token at one member share a stream, as they do in etcd's client. */
  private readonly streams = new Map<string, Stream>();
  private readonly renewals = new Map<string, Renewals>();

  constructor(private readonly execution: Execution) {}

  /** Sends any request. If it is a watch, that stays open. */
  async send(call: Call, member: number, timeoutMs: number): Promise<Reply> {
    const { request, user } = call;
    const { sender } = this.execution;
    if (request.f === 'renew') return this.renew(request, user, member, timeoutMs);
    if (request.f !== 'watch') return sender.send(call, member, timeoutMs);
    let token: string | undefined;
    const create = (options: RequestOptions) => (
      (token = options.token),
      this.create(request, options)
    );
    const reply = await sender.sendAs(user, create, member, timeoutMs);
    if (reply.type !== 'rejected' || !reply.isDenial || user === FORGER) return reply;
    // A store may deny a watch whose token has expired, without naming that cause.
    const isValid = token === (await sender.validToken(user, member, REQUEST_MS));
    return isValid ? reply : { type: 'void', error: `${reply.error}, with an expired token` };
  }

  get counts(): Readonly<Record<'fragmented' | 'leaderless' | 'behind', number>> {
    const wasBehind = ({ events, createdAt, countAtRequest = Infinity }: Watch): boolean =>
      events.slice(countAtRequest).some(({ kv }) => kv.mod <= createdAt);
    return {
      behind: this.all.filter(wasBehind).length,
      fragmented: this.all.filter(({ wasFragmented }) => wasFragmented).length,
      leaderless: this.all.filter(
        ({ stream }) => reasonIn(stream.end?.error ?? '').reason === 'noLeader',
      ).length,
    };
  }

  requestProgress(): void {
    for (const watch of this.all) watch.countAtRequest ??= watch.events.length;
    for (const { call } of this.streams.values()) call.requestProgress();
  }

  /** Stops or resumes reading the streams with this name. Default: all streams. */
  read(isReading: boolean, name?: string): void {
    for (const stream of this.streams.values())
      if (name === undefined || stream.name === name) stream.call[isReading ? 'resume' : 'pause']();
  }

  unwatch({ stream: name, id }: StepOf<'unwatch'>): void {
    const chosen =
      name === undefined
        ? this.all.find(({ isUnwatched, cancellation }) => !isUnwatched && !cancellation)
        : this.all.findLast(({ stream }) => stream.name === name);
    if (chosen === undefined) return;
    const watchId = BigInt(id ?? chosen.id);
    const { stream } = chosen;
    const isLast = this.all.every(
      (one) => one === chosen || one.stream !== stream || one.isUnwatched,
    );
    // etcd's client, which Kubernetes uses, closes a stream with its last watch.
    if (isLast && id === undefined && this.execution.sender.isKubernetes) {
      stream.hasEnded = true;
      stream.call.close();
    } else stream.call.cancel(watchId);
    const watch = this.all.findLast((one) => one.stream === chosen.stream && one.id === watchId);
    if (watch === undefined) return;
    watch.isUnwatched = true;
    this.execution.lines.push(`cancel: ${describePlanned(watch.request)}`);
  }

  close(name?: string): void {
    for (const stream of this.streams.values()) {
      if (name !== undefined && stream.name !== name) continue;
      stream.hasEnded = true;
      stream.call.close();
    }
    if (name !== undefined) return;
    for (const { call } of this.renewals.values()) call.close();
    this.renewals.clear();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  private async renew(
    request: Request & { f: 'renew' },
    user: string,
    endpoint: number,
    timeoutMs: number,
  ): Promise<Reply> {
    const { sender } = this.execution;
    const { stream, requireLeader = false } = request.value;
    const token = sender.logsIn ? await sender.validToken(user, endpoint, timeoutMs) : undefined;
    const key = `${endpoint} ${token} ${stream}`;
    const options = { endpoint, requireLeader, ...(token !== undefined && { token }) };
    if (!this.renewals.has(key)) this.renewals.set(key, new Renewals(sender, options));
    const reply = await this.renewals.get(key)!.renew(request, timeoutMs);
    if (reply.type === 'void') this.renewals.delete(key);
    return reply;
  }

  private async create(
    request: WatchRequest,
    options: RequestOptions,
  ): Promise<RequestOutcome<object>> {
    const { client, namespace, isKubernetes } = this.execution.sender;
    const { toStore } = namespace;
    const value = isKubernetes ? await this.asKubernetesSends(request, options) : request.value;
    // The stream itself would end, and take the other watches with it.
    const leftOut = client.leftOut({ ...request, value });
    if (leftOut) return leftOut;
    const stream = this.streamFor(options, request.value);
    stream.call.resume();
    const sentMs = performance.now();
    const answered = new AbortController();
    const unanswered = { type: 'fail', code: 'unavailable', error: 'no response' } as const;
    let outcome: RequestOutcome<object> = unanswered;
    stream.creations.push((response) => {
      answered.abort();
      if (typeof response === 'string') outcome = { ...unanswered, error: response };
      else if (response.canceled)
        outcome = { type: 'fail', code: 'aborted', error: response.cancelReason };
      else {
        const revision = this.revisionOf(response.header?.revision);
        const start = value.revision || revision + 1;
        const id = response.watchId;
        this.all.push({
          request,
          stream,
          id,
          sentMs,
          start,
          createdAt: revision,
          events: [],
          notifications: [],
        });
        outcome = { type: 'ok', value: {}, revision: 0, memberId: 0n, clusterId: 0n, raftTerm: 0 };
      }
    });
    const { id, ...init } = mapFields({ key: request.key, ...value }, toStore);
    stream.call.create({ ...init, ...(id !== undefined && { watchId: BigInt(id) }) });
    await pauseResponsively(options.timeoutMs!, answered.signal);
    return { ...outcome, ...('error' in outcome && reasonIn(outcome.error)) };
  }

  /** Only the watch cache can do without previous values. The first revision comes from a read. */
  private async asKubernetesSends(
    { value }: WatchRequest,
    { endpoint = 0 }: RequestOptions,
  ): Promise<WatchRequest['value']> {
    const read = value.revision
      ? undefined
      : await this.execution.sendPlanned(endpoint, op.range('objects'));
    return {
      ...value,
      prevKv: value.prevKv === true || !value.progressNotify,
      ...(read?.type === 'served' && { revision: read.revision + 1 }),
    };
  }

  private streamFor(
    { endpoint: member = 0, token }: RequestOptions,
    { stream: name, requireLeader = this.execution.sender.isKubernetes }: WatchRequest['value'],
  ): Stream {
    const key = `${member} ${token} ${name}`;
    const open = this.streams.get(key);
    if (open !== undefined && !open.hasEnded) return open;
    const handlers = {
      onResponse: (response: WatchResponse) => this.receive(stream, response),
      onEnd: (end: WatchEnd): void => {
        if (!stream.hasEnded) stream.end = end;
        stream.hasEnded = true;
        for (const finish of stream.creations.splice(0)) finish(end.error);
      },
    };
    const options = { endpoint: member, requireLeader, ...(token !== undefined && { token }) };
    const call = this.execution.sender.client.watch(handlers, options);
    const audit = new WatchAudit();
    const stream: Stream = { name, audit, member, call, creations: [], hasEnded: false };
    this.streams.set(key, stream);
    return stream;
  }

  /** A watch may start right after the revision before the plan, so 0 is a real revision here. */
  private revisionOf(inStore = 0n): number {
    return fromInt64(inStore) - this.execution.sender.namespace.toStore.revision!(0);
  }

  private receive(stream: Stream, response: WatchResponse): void {
    stream.audit.observe(response);
    if (response.created) return stream.creations.shift()?.(response);
    const { namespace } = this.execution.sender;
    const { watchId, events, canceled, cancelReason, compactRevision, header } = response;
    for (const watch of this.all) {
      const isAddressed = watch.stream === stream && [-1n, watch.id].includes(watchId);
      if (!isAddressed || watch.cancellation || watch.isUnwatched) continue;
      const first = events[0] && this.revisionOf(events[0].kv?.modRevision);
      if (first && first === watch.events.at(-1)?.kv.mod && !watch.isIncomplete)
        watch.splitRevision ??= first;
      if (watchId === watch.id) watch.isIncomplete = response.fragment;
      watch.wasFragmented ||= response.fragment;
      for (const event of eventsIn(response, namespace)) watch.events.push(event);
      const compacted = compactRevision > 0n ? this.revisionOf(compactRevision) : 0;
      if (canceled) watch.cancellation = { reason: cancelReason, compacted };
      else if (events.length === 0)
        watch.notifications.push({
          revision: this.revisionOf(header?.revision),
          count: watch.events.length,
        });
    }
  }
}
