/**
 * The Watch service: forwards responses from the watch hub to client streams.
 *
 * Backpressure is by bytes (gRPC alone would buffer 16 responses of any size). While a connection
 * is full, responses stay in the bounded hub and requests are not read. A tick every second sends
 * due progress notifications, and ends streams that require a leader after three ticks without one.
 *
 * Before its first leader, a member accepts such streams instead of rejecting them: Kubernetes
 * retries at once, thousands of times a second, which would starve the election of CPU.
 */
import type { ServerDuplexStream, UntypedServiceImplementation } from '@grpc/grpc-js';
import {
  WatchCreateRequest_FilterType,
  type WatchCreateRequest,
  type WatchRequest as WireRequest,
  WatchService as WatchDefinition,
} from '../../../api';
import { KvError } from '../../kv/types';
import type { KvWatchRequest } from '../../kv/watch/watch';
import type { KvWatchStream } from '../../kv/watch/watchStream';
import { serviceRejections, toGrpcStatus } from '../errors';
import { NotServed } from '../../member/notServed';
import type { WatchBackend } from './backend';
import { toKey, toNumber } from './fromWire';
import { checkMember, withEncodedResponse, encodedHeaderAt } from './handler';
import type { ServiceContext } from './serviceContext';
import { checkKeys, loginOf } from './logins';
import { WatchWriter } from './watchWriter';

/** Watch method definitions; responses are encoded before they reach gRPC. */
export const watchMethods = { watch: withEncodedResponse(WatchDefinition.watch) } as const;

type WatchCall = ServerDuplexStream<WireRequest, Buffer>;

export interface WatchTiming {
  /** Time between two progress notifications. Default 10 minutes, as in etcd. */
  readonly progressIntervalMs?: number | undefined;
}

const TICK_MS = 1000;
const TICKS_WITHOUT_LEADER_MAX = 3;
const PROGRESS_INTERVAL_MS_DEFAULT = 10 * 60 * 1000;

export class WatchService {
  private readonly openStreams = new Set<OpenStream>();
  private readonly tickTimer: NodeJS.Timeout;
  private readonly progressTicks: number;
  private ticks = 0;
  private isPumping = false;
  private hadLeader: boolean;
  private readonly writer = new WatchWriter();

  constructor(
    private readonly context: ServiceContext,
    private readonly hub: WatchBackend,
    timing: WatchTiming,
  ) {
    this.hadLeader = context.backend.hasLeader;
    const intervalMs = timing.progressIntervalMs ?? PROGRESS_INTERVAL_MS_DEFAULT;
    this.progressTicks = Math.max(1, Math.round(intervalMs / TICK_MS));
    this.tickTimer = setInterval(() => this.tick(), TICK_MS);
    this.tickTimer.unref();
  }

  readonly handlers: UntypedServiceImplementation = {
    watch: (call: WatchCall) => this.accept(call),
  };

  /** Ends all streams and stops the timer. Clients resume their watches on another member. */
  close(): void {
    clearInterval(this.tickTimer);
    const stopped = new NotServed('stopped', true, 'the member is stopping');
    for (const stream of [...this.openStreams]) stream.end(stopped);
  }

  private accept(call: WatchCall): void {
    try {
      checkMember(this.context, call.metadata, { withoutLeader: !this.hadLeader });
    } catch (error) {
      call.emit('error', toGrpcStatus(error));
      return;
    }
    const stream: OpenStream = new OpenStream(this.context, this.hub, this.writer, call, {
      capacityFreed: () => this.pump(),
      closed: () => this.openStreams.delete(stream),
    });
    this.openStreams.add(stream);
  }

  /** Lets lagging watches read missed events, one batch per event loop turn, until full. */
  private pump(): void {
    if (this.isPumping || !this.hub.pumpDue) return;
    this.isPumping = true;
    setImmediate(() => {
      this.isPumping = false;
      try {
        this.hub.pump();
      } catch (error) {
        this.context.onDefect(error);
        for (const stream of [...this.openStreams]) stream.end(error);
        return;
      }
      this.pump();
    });
  }

  private tick(): void {
    this.ticks++;
    const leaderless = !this.context.backend.hasLeader;
    this.hadLeader ||= !leaderless;
    for (const stream of [...this.openStreams]) stream.tick(leaderless);
    if (this.ticks % this.progressTicks === 0) this.hub.notifyProgress();
    // Installing a snapshot can make watches lag, and nothing else would wake them.
    this.pump();
  }
}

interface StreamEvents {
  readonly capacityFreed: () => void;
  readonly closed: () => void;
}

class OpenStream {
  private readonly stream: KvWatchStream;
  private readonly requiresLeader: boolean;
  private ticksWithoutLeader = 0;

  constructor(
    private readonly context: ServiceContext,
    hub: WatchBackend,
    private readonly writer: WatchWriter,
    private readonly call: WatchCall,
    private readonly events: StreamEvents,
  ) {
    this.requiresLeader = call.metadata.get('hasleader')[0] === 'true';
    this.stream = hub.open(() => this.flush());
    call.on('data', (request: WireRequest) => this.handle(request));
    // When the client half-closes the stream, its watches end too.
    call.on('end', () => this.end());
    call.on('cancelled', () => this.closeWatches());
    call.on('error', () => this.closeWatches());
    call.on('close', () => this.closeWatches());
  }

  tick(leaderless: boolean): void {
    this.ticksWithoutLeader = leaderless ? this.ticksWithoutLeader + 1 : 0;
    if (this.requiresLeader && this.ticksWithoutLeader >= TICKS_WITHOUT_LEADER_MAX) {
      this.end(serviceRejections.noLeader());
    }
  }

  /** Ends the stream, with the status of the error if there is one. */
  end(error?: unknown): void {
    this.closeWatches();
    if (error === undefined) this.call.end();
    else this.call.emit('error', toGrpcStatus(error));
  }

  private handle({ requestUnion }: WireRequest): void {
    switch (requestUnion?.$case) {
      case 'createRequest':
        this.create(watchFromWire(requestUnion.value));
        break;
      case 'cancelRequest':
        this.stream.cancel(requestUnion.value.watchId);
        break;
      case 'progressRequest':
        this.stream.requestProgress();
        break;
      case undefined:
        // Ignore an empty request, as etcd does.
        break;
    }
    this.events.capacityFreed();
  }

  /** Creates a watch. As in etcd, permissions are checked only now, not while it runs. */
  private create(request: KvWatchRequest): void {
    const { context, call } = this;
    let refusal: string | undefined;
    try {
      const { key, rangeEnd } = request;
      checkKeys(context, loginOf(context, call.metadata), { kind: 'watch', key, rangeEnd });
    } catch (error) {
      if (!(error instanceof KvError)) throw error;
      // etcd sends the whole gRPC status as the cancel reason.
      const code = `${error.code[0]!.toUpperCase()}${error.code.slice(1)}`;
      refusal = `rpc error: code = ${code} desc = ${error.message}`;
    }
    this.stream.create({ ...request, refusal });
  }

  private flush(): void {
    const hadCapacity = !this.stream.full;
    while (!this.stream.full) {
      const response = this.stream.take();
      if (response === undefined) break;
      const header = encodedHeaderAt(this.context, response.revision);
      const encoded = this.writer.encode(header, response);
      this.stream.sending(encoded.length);
      this.call.write(encoded, () => this.onSent(encoded.length));
    }
    if (this.stream.full) this.call.pause();
    // Notify even if nothing was sent: a lagging watch may now need to read missed events.
    if (hadCapacity) this.events.capacityFreed();
  }

  private onSent(bytes: number): void {
    const wasFull = this.stream.full;
    this.stream.sent(bytes);
    if (!wasFull || this.stream.full) return;
    this.call.resume();
    this.flush();
  }

  private closeWatches(): void {
    this.stream.close();
    this.events.closed();
  }
}

function watchFromWire(request: WatchCreateRequest): KvWatchRequest {
  return {
    key: toKey(request.key),
    rangeEnd: toKey(request.rangeEnd),
    startRevision: toNumber(request.startRevision),
    progressNotify: request.progressNotify,
    // Unknown filters are ignored, as in etcd.
    noPut: request.filters.includes(WatchCreateRequest_FilterType.NOPUT),
    noDelete: request.filters.includes(WatchCreateRequest_FilterType.NODELETE),
    prevKv: request.prevKv,
    watchId: request.watchId,
    fragment: request.fragment,
  };
}
