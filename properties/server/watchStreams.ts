/**
 * Runs the watch clients of kv/watches.ts through the Watch service and its wire encoding. Their
 * streams have small buffers, pause when full, and can disconnect abruptly.
 */
import { EventEmitter } from 'node:events';
import { Metadata } from '@grpc/grpc-js';
import fc from 'fast-check';
import { WatchService as definition, type WatchRequest as WireRequest } from '../../src/api';
import { watchCreateRequest } from '../../src/etcd/client/watchStream';
import { fromWire } from '../../src/etcd/client/wire';
import type {
  StateMachine,
  WatchHub,
  KvWatchRequest,
  KvWatchResponse,
} from '../../src/reference/kv';
import type { ReadView } from '../../src/reference/server/services';
import { SoloBackend } from '../../src/reference/server/services/testing/soloBackend';
import { watchMethods, WatchService } from '../../src/reference/server/services/watchService';
import { checkedRequests } from '../../src/reference/server/services/wireCheck';
import { assertTrue, assertSame } from '../checks/assertions';
import { withStringKeys, pairOf } from '../kv/machineModel';
import { watchActionLists, bufferLimits, type WatchAction } from '../kv/watchActions';
import { SENDING_BYTES_MAX, WatchHarness } from '../kv/watchHarness';
import type { ClientStream, WatchOpener } from '../kv/watchClient';
import { propertyCheck } from '../checks/check';
import { FakeEventLoop } from './fakeEventLoop';
import { contextOf } from './unaryCalls';

const claim = {
  check: 'watchStreams',
  sentence: 'A watch stream delivers the requested events to a slow client and ends exactly once.',
};
const RUNS = 3;
/** A stream that requires a leader ends after this many one-second checks that find none. */
const LEADERLESS_CHECKS = 3;

const server = checkedRequests(watchMethods)['watch']!;

/** Watch actions, the buffer limit, and whether the clients read nothing until the end. */
const inputs = fc.tuple(watchActionLists, bufferLimits, fc.boolean());
type Input = readonly [readonly WatchAction[], number, boolean];

export const checkWatchStreams = propertyCheck(claim, inputs, run, RUNS);

function run([list, totalBytesMax, readsLate]: Input): void {
  FakeEventLoop.during((loop) => {
    const openers: ServiceOpener[] = [];
    const harness = new WatchHarness(totalBytesMax, (hub, machine) => {
      openers.push(new ServiceOpener(loop, hub, machine));
      return openers[0]!;
    });
    const { backend, service, calls } = openers[0]!;
    for (const action of list) if (!readsLate || action.do !== 'take') harness.act(action);
    harness.clients[0]!.disconnect();
    harness.settle();
    harness.idleAndCheckProgress();
    const { leader } = backend;
    // Separate short periods without a leader must not add up.
    for (let i = 1; i < 2 * LEADERLESS_CHECKS; i++) {
      backend.leader = i % LEADERLESS_CHECKS === 0 ? leader : 0n;
      loop.tick();
    }
    assertSame('which streams ended after short outages', endCounts(calls), [1, 0, 0]);
    backend.leader = leader;
    loop.tick();
    backend.leader = 0n;
    for (let i = 0; i < LEADERLESS_CHECKS; i++) loop.tick();
    assertSame('which streams ended without a leader', endCounts(calls), [1, 1, 0]);
    service.close();
    assertSame('which streams ended after close()', endCounts(calls), [1, 1, 1]);
    const { streamCount, watcherCount, sendingBytes } = harness.hub;
    const remaining = { streamCount, watcherCount, sendingBytes };
    assertSame('the watch state left after close()', remaining, {
      streamCount: 0,
      watcherCount: 0,
      sendingBytes: 0,
    });
  });
}

const endCounts = (calls: readonly WatchCall[]): readonly number[] => calls.map(({ ends }) => ends);

/** A backend that reports the revision of an external state machine. */
class WatchedBackend extends SoloBackend {
  constructor(private readonly watched: StateMachine) {
    super();
  }

  override get view(): ReadView {
    return { ...super.view, revision: this.watched.revision };
  }
}

/** Opens streams through the Watch service, which runs on a fake event loop. */
class ServiceOpener implements WatchOpener {
  readonly backend: SoloBackend;
  readonly service: WatchService;
  readonly calls: WatchCall[] = [];

  constructor(
    private readonly loop: FakeEventLoop,
    hub: WatchHub,
    machine: StateMachine,
  ) {
    this.backend = new WatchedBackend(machine);
    const context = contextOf(this.backend, () => Infinity);
    this.service = new WatchService(context, hub, { progressIntervalMs: 1 });
  }

  open(onReady: () => void): ClientStream {
    // The second stream requires a leader (the `hasleader` metadata).
    const call = new WatchCall(onReady, this.calls.length === 1);
    this.calls.push(call);
    (this.service.handlers['watch'] as unknown as (call: WatchCall) => void)(call);
    return call;
  }

  turn(): boolean {
    return this.loop.next();
  }

  pause(): void {
    this.loop.tick();
  }
}

/** Both ends of a watch stream: the server's gRPC call object and the client's stream. */
class WatchCall extends EventEmitter implements ClientStream {
  readonly metadata = new Metadata();
  /** Number of times that either side ended the stream. */
  ends = 0;
  private readonly requests: WireRequest[] = [];
  private readonly responses: { readonly bytes: Buffer; readonly sent: () => void }[] = [];
  private isPaused = false;
  private isDrained = true;

  constructor(
    private readonly onReady: () => void,
    needsLeader: boolean,
  ) {
    super();
    if (needsLeader) this.metadata.set('hasleader', 'true');
    this.on('error', () => this.end());
  }

  write(bytes: Buffer, sent: () => void): void {
    assertTrue(this.ends === 0, 'a response was written after the stream ended');
    this.responses.push({ bytes: Buffer.from(bytes), sent });
    if (!this.isDrained) return;
    this.isDrained = false;
    this.onReady();
  }

  end(): void {
    this.ends++;
  }

  pause(): void {
    this.isPaused = true;
  }

  resume(): void {
    this.isPaused = false;
  }

  get waitingBytes(): number {
    return this.responses.reduce((sum, { bytes }) => sum + bytes.length, 0);
  }

  create(request: KvWatchRequest): void {
    const { noPut, noDelete, startRevision: revision, ...rest } = withStringKeys(request);
    const filters = (['noput', 'nodelete'] as const).filter((_, i) => [noPut, noDelete][i]);
    this.sendRequest({
      $case: 'createRequest',
      value: watchCreateRequest({ ...rest, revision, filters }),
    });
  }

  cancel(watchId: bigint): void {
    this.sendRequest({ $case: 'cancelRequest', value: { watchId } });
  }

  requestProgress(): void {
    this.sendRequest({ $case: 'progressRequest', value: {} });
  }

  take(): KvWatchResponse | undefined {
    const response = this.responses.shift();
    if (response === undefined) {
      this.isDrained = true;
      return undefined;
    }
    response.sent();
    this.passRequests();
    const { header, events, ...rest } = definition.watch.responseDeserialize(response.bytes);
    return {
      ...rest,
      revision: Number(header?.revision),
      compactRevision: Number(rest.compactRevision),
      events: events.map(({ type, kv, prevKv }) => ({
        type: Number(type) === 0 ? 'put' : 'delete',
        kv: pairOf(fromWire.kv(kv!)),
        prevKv: prevKv && pairOf(fromWire.kv(prevKv)),
      })),
    };
  }

  /** Ignores the byte count, which the service already reports to the hub; forwards requests. */
  sending(): void {
    this.passRequests();
  }

  /** Simulates a lost connection. */
  close(): void {
    this.end();
    this.emit('cancelled');
    this.emit('close');
  }

  private sendRequest(requestUnion: WireRequest['requestUnion']): void {
    const bytes = definition.watch.requestSerialize({ requestUnion });
    this.requests.push(server.requestDeserialize(bytes) as WireRequest);
    this.passRequests();
  }

  private passRequests(): void {
    while (!this.isPaused && this.requests.length > 0) {
      const { waitingBytes } = this;
      const isBelowLimit = waitingBytes < SENDING_BYTES_MAX;
      assertTrue(isBelowLimit, `a request was read with ${waitingBytes} response bytes buffered`);
      this.emit('data', this.requests.shift());
    }
  }
}
