/** The watches of a case. They stay open until its end, and record all that they get. */
import type { OracleEvent } from '../../../../models/oracle/naiveModel';
import type { WatchResponse } from '../../../../src/api';
import { fromInt64, fromWire, reasonIn } from '../../../../src/client';
import type { RequestOptions, RequestOutcome, WatchStream } from '../../../../src/client';
import { mapFields } from '../../../../src/history';
import { pause } from '../../../wait';
import type { Request } from '../plan/plan';
import type { Call } from './expected';
import { REQUEST_MS, type Scene } from './scene';
import type { Reply } from './sender';

type WatchRequest = Extract<Request, { f: 'watch' }>;

export interface Watch {
  readonly request: WatchRequest;
  readonly stream: Stream;
  readonly id: bigint;
  readonly sentMs: number;
  /** The first revision whose events are due. */
  readonly start: number;
  readonly events: OracleEvent[];
  /** Each progress notification, with the number of events that came before it. */
  readonly marks: { readonly revision: number; readonly count: number }[];
  /** Why the store cancelled the watch, unless the client had asked for that. */
  cancellation?: { readonly reason: string; readonly isCompacted: boolean };
  isUnwatched?: boolean;
}

interface Stream {
  readonly member: number;
  readonly call: WatchStream;
  /** What to do with the responses to create requests, which come in order. */
  readonly creations: ((response: WatchResponse | string) => void)[];
  hasEnded: boolean;
}

export class Watches implements Disposable {
  readonly all: Watch[] = [];
  /** The watches of one token at one member share a stream, as they do in etcd's client. */
  private readonly streams = new Map<string, Stream>();

  constructor(private readonly scene: Scene) {}

  /** Sends any request. If it is a watch, that stays open. */
  async send({ request, user }: Call, member: number, timeoutMs: number): Promise<Reply> {
    const { sender } = this.scene;
    if (request.f !== 'watch') return sender.send({ request, user }, member, timeoutMs);
    let token: string | undefined;
    const create = (options: RequestOptions) => (
      (token = options.token),
      this.create(request, options)
    );
    const reply = await sender.sendAs(user, create, member, timeoutMs);
    if (reply.type !== 'rejected' || !reply.isDenial) return reply;
    // A store may deny a watch whose token has expired, without naming that cause.
    const isValid = token === (await sender.validToken(user, member, REQUEST_MS));
    return isValid ? reply : { type: 'void', error: `${reply.error}, with an expired token` };
  }

  requestProgress(): void {
    for (const { call } of this.streams.values()) call.requestProgress();
  }

  /** Cancels the oldest watch that is still open, and returns it. */
  unwatch(): Watch | undefined {
    const watch = this.all.find(({ isUnwatched, cancellation }) => !isUnwatched && !cancellation);
    if (watch === undefined) return undefined;
    watch.isUnwatched = true;
    watch.stream.call.cancel(watch.id);
    return watch;
  }

  [Symbol.dispose](): void {
    for (const { call } of this.streams.values()) call.close();
  }

  private async create(
    request: WatchRequest,
    options: RequestOptions,
  ): Promise<RequestOutcome<object>> {
    const { toStore, fromStore } = this.scene.sender.namespace;
    const stream = this.streamFor(options);
    const sentMs = performance.now();
    const answered = new AbortController();
    let outcome: RequestOutcome<object> = {
      type: 'fail',
      code: 'unavailable',
      error: 'no response',
    };
    stream.creations.push((response) => {
      answered.abort();
      if (typeof response === 'string')
        outcome = { type: 'fail', code: 'unavailable', error: response };
      else if (response.canceled)
        outcome = { type: 'fail', code: 'aborted', error: response.cancelReason };
      else {
        const revision = fromStore.revision!(fromInt64(response.header?.revision ?? 0n));
        const start = request.value.revision || revision + 1;
        this.all.push({
          request,
          stream,
          id: response.watchId,
          sentMs,
          start,
          events: [],
          marks: [],
        });
        outcome = { type: 'ok', value: {}, revision: 0, memberId: 0n, clusterId: 0n, raftTerm: 0 };
      }
    });
    stream.call.create(mapFields({ key: request.key, ...request.value }, toStore));
    await pause(options.timeoutMs!, answered.signal);
    return { ...outcome, ...('error' in outcome && reasonIn(outcome.error)) };
  }

  private streamFor({ endpoint: member = 0, token }: RequestOptions): Stream {
    const name = `${member} ${token}`;
    const open = this.streams.get(name);
    if (open !== undefined && !open.hasEnded) return open;
    const handlers = {
      onResponse: (response: WatchResponse) => this.receive(stream, response),
      onEnd: ({ error }: { readonly error: string }): void => {
        stream.hasEnded = true;
        for (const finish of stream.creations.splice(0)) finish(error);
      },
    };
    const options = { endpoint: member, ...(token !== undefined && { token }) };
    const call = this.scene.sender.client.watch(handlers, options);
    const stream: Stream = { member, call, creations: [], hasEnded: false };
    this.streams.set(name, stream);
    return stream;
  }

  private receive(stream: Stream, response: WatchResponse): void {
    if (response.created) return stream.creations.shift()?.(response);
    const { fromStore } = this.scene.sender.namespace;
    const { watchId, events, canceled, cancelReason, compactRevision, header } = response;
    const addressed = this.all.filter(
      (one) => one.stream === stream && [-1n, one.id].includes(watchId),
    );
    for (const watch of addressed.filter(
      ({ cancellation, isUnwatched }) => !cancellation && !isUnwatched,
    )) {
      for (const { type, kv, prevKv } of events) {
        const pairs = { kv: fromWire.kv(kv!), prevKv: prevKv && fromWire.kv(prevKv) };
        watch.events.push({
          type: Number(type) === 0 ? 'put' : 'delete',
          ...mapFields(pairs, fromStore),
        });
      }
      if (canceled)
        watch.cancellation = { reason: cancelReason, isCompacted: compactRevision > 0n };
      else if (events.length === 0) {
        const revision = fromStore.revision!(fromInt64(header?.revision ?? 0n));
        watch.marks.push({ revision, count: watch.events.length });
      }
    }
  }
}
