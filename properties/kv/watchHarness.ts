/**
 * Compares the watches of a state machine with small limits against the naive model. Like a server,
 * it calls `WatchHub.pump` only after `onPumpDue`, so a missing callback is detected.
 */
import {
  StateMachine,
  WatchHub,
  type Applied,
  type KeyCommand,
  type KvEvent,
} from '../../src/reference/kv';
import { bytesOfEvent } from '../../src/reference/kv/history';
import { assertTrue } from '../checks/assertions';
import { MachineModel } from './machineModel';
import { STREAM_COUNT, type WatchAction } from './watchActions';
import { WatchClient, type WatchOpener } from './watchClient';

export const bytesOfEvents = (events: readonly KvEvent[]): number =>
  events.reduce((sum, event) => sum + bytesOfEvent(event), 0);

/** Bytes that a connection buffers before the watch hub stops sending to it. */
export const SENDING_BYTES_MAX = 200;

export class WatchHarness {
  readonly machine = new StateMachine({ compactionChangesPerCommand: 1 });
  readonly hub: WatchHub;
  readonly clients: readonly WatchClient[];
  private readonly model = new MachineModel();
  private readonly opener: WatchOpener;
  private isPumpDue = false;
  private index = 0;

  /**
   * Above `totalBytesMax`, streams drop their buffered events. `serve` puts a layer, such as the
   * gRPC service, between the watch hub and its clients.
   */
  constructor(
    private readonly totalBytesMax = 3000,
    serve: (hub: WatchHub, machine: StateMachine) => WatchOpener = (hub) => hub,
  ) {
    this.hub = new WatchHub(this.machine, {
      streamBytesMax: 900,
      streamEventsMax: 4,
      totalBytesMax,
      // A watch that replays old events gets them in responses of about this size.
      sendingBytesMax: SENDING_BYTES_MAX,
      fragmentBytes: 300,
      catchUpRevisions: 3,
      catchUpBytes: 500,
      catchUpWatchers: 2,
      onPumpDue: () => {
        this.isPumpDue = true;
      },
    });
    this.opener = serve(this.hub, this.machine);
    this.clients = Array.from(
      { length: STREAM_COUNT },
      () => new WatchClient(this.opener, this.model),
    );
  }

  put(key: string): Applied {
    const flags = { lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };
    const request = { ...flags, key, value: new Uint8Array(1) };
    return this.apply({ kind: 'put', request });
  }

  act(action: WatchAction): void {
    switch (action.do) {
      case 'apply': {
        const { revision, events } = this.apply(action.command);
        this.hub.publish(revision, events);
        break;
      }
      case 'jump':
        for (const command of action.commands) this.apply(command);
        this.hub.restored();
        // Simulate the service's periodic check for watches that fell behind after a snapshot.
        this.opener.pause?.();
        break;
      case 'create':
        this.clients[action.stream]!.create(action.request);
        break;
      case 'cancel':
        this.clients[action.stream]!.stream.cancel(action.id);
        break;
      case 'progress':
        this.clients[action.stream]!.requestProgress();
        break;
      case 'take':
        this.clients[action.stream]!.take(action.count);
        break;
      case 'pump':
        this.pump();
        break;
      case 'notify':
        this.notify();
    }
    // Allow for the largest single response, which may exceed the total buffer limit on its own.
    const largestBytes = Math.max(...this.model.events.map(bytesOfEvents));
    const { waitingBytes } = this.hub;
    const isBounded = waitingBytes <= Math.max(this.totalBytesMax, 500 + largestBytes);
    assertTrue(isBounded, `${waitingBytes} bytes of buffered events exceed the limit`);
  }

  /** Lets every client read until it has caught up, then checks that it received every event. */
  settle(): void {
    for (let round = 0; round < 1000; round++) {
      this.pump();
      for (const client of this.clients) client.take(1000);
      if (this.isPumpDue || this.clients.some((client) => client.ready)) continue;
      for (const client of this.clients) client.checkComplete();
      return;
    }
    throw new Error('the watches never caught up');
  }

  /** Waits two progress intervals, as the first may still deliver events, and checks progress. */
  idleAndCheckProgress(): void {
    for (let i = 0; i < 2; i++) this.notify();
    this.settle();
    for (const client of this.clients) client.checkProgress();
  }

  private notify(): void {
    if (this.opener.pause === undefined) this.hub.notifyProgress();
    else this.opener.pause();
  }

  private pump(): void {
    if (this.opener.turn !== undefined) this.isPumpDue = this.opener.turn();
    else if (this.isPumpDue) this.isPumpDue = this.hub.pump();
  }

  private apply(command: KeyCommand): Applied {
    this.model.apply(command);
    return this.machine.apply(command, ++this.index)!;
  }
}
