/**
 * The network between members. Every directed link can lose, delay, duplicate, reorder, hold or cut
 * messages. Messages are immutable and passed by reference. With `encodesMessages`, they are
 * instead encoded with a checksum, as on a socket.
 *
 * A cut link also drops in-flight messages. A held link buffers messages and releases them at once,
 * so old messages meet new terms. Cuts and holds are counted, so overlapping faults heal in any
 * order. A sender learns after a delay that a peer is cut off or down, but not of random loss.
 *
 * As on real connections, a member can reach the peers that its transport knows, and can respond to
 * unknown members that know it. Unlike on real ones, messages from removed members still arrive.
 */
import { ByteWriter } from '../../reference/bytes/byteWriter';
import type { MemberRecord } from '../../reference/kv';
import type { MessageType, NodeId } from '../../reference/raft/types';
import type { PeerList } from '../../reference/member/membership/followMembership';
import { bytesOf, decodePeerMessage, encodePeerMessage } from '../../reference/transport/codec';
import type { PeerMessage, Transport } from '../../reference/transport/transport';
import type { NetworkPlan } from '../plan/plan';
import type { Prng } from '../plan/prng';
import type { EventHandler, Scheduler } from './scheduler';
import type { SimRuntime } from './simRuntime';

export type DropReason = 'lost' | 'cut' | 'down' | 'unknown';

export interface NetworkObserver {
  dropped(message: PeerMessage, reason: DropReason): void;
  doubled(): void;
  /** Called when a member responds to a member that is not one of its known peers. */
  respondedToStranger(): void;
  /** A message arrived before one that was sent earlier on its link. */
  overtook(): void;
  sent(from: NodeId, message: PeerMessage): void;
  /** A message reached a running member. */
  reached(message: PeerMessage, sentUs: number): void;
}

/** Receives a member's messages on behalf of its process, which may be paused. */
export interface Mailbox {
  deliver(message: PeerMessage): void;
  unreachable(peer: NodeId): void;
}

const NetworkEvent = { deliver: 1, unreachable: 2 } as const;

/** A broken connection is noticed after this long. */
const UNREACHABLE_AFTER_US = 20_000;

interface InFlightMessage {
  readonly message: PeerMessage;
  /** Position among the messages of its link, used to detect reordering. */
  readonly order: number;
  readonly sentUs: number;
}

/** Intercepts the next messages of one type to a member, to deliver them later. */
export interface Interceptor {
  readonly to: NodeId;
  readonly type: MessageType;
  /** If true, the messages are also delivered normally, so the release duplicates them. */
  readonly copies: boolean;
  left: number;
}

interface CaughtMessage {
  readonly link: Link;
  readonly flight: InFlightMessage;
}

/** How a transport sees another member: unknown, a peer, or a former peer that it ignores. */
type PeerStatus = 'stranger' | 'peer' | 'left';

interface Link {
  /** The link's index in `links`, which scheduler events use to refer to it. */
  readonly index: number;
  readonly from: NodeId;
  readonly to: NodeId;
  peerStatus: PeerStatus;
  cuts: number;
  holds: number;
  held: InFlightMessage[];
  sent: number;
  delivered: number;
  newestDeliveryUs: number;
  reportPending: boolean;
}

export class SimNetwork implements EventHandler {
  private readonly links: Link[] = [];
  private readonly mailboxes: (Mailbox | undefined)[] = [];
  private readonly interceptors = new Map<Interceptor, CaughtMessage[]>();
  /** Extra delay, indexed by receiver. */
  private readonly extraDelaysUs: number[];
  private extraLossPercent = 0;
  private extraDuplicatePercent = 0;

  private options: NetworkPlan;

  constructor(
    private readonly members: number,
    plan: NetworkPlan,
    private readonly scheduler: Scheduler,
    private readonly random: Prng,
    private readonly observer: NetworkObserver,
    private readonly encodesMessages = false,
  ) {
    this.options = withFixedShape(plan);
    this.extraDelaysUs = new Array<number>(members + 1).fill(0);
    for (let from = 1; from <= members; from++) {
      for (let to = 1; to <= members; to++) this.links.push(newLink(this.links.length, from, to));
    }
  }

  /** Connects a member. Passing undefined marks it as down, and it forgets its peers. */
  connect(member: NodeId, mailbox: Mailbox | undefined): void {
    this.mailboxes[member] = mailbox;
    if (mailbox !== undefined) return;
    for (const link of this.links) if (link.from === member) link.peerStatus = 'stranger';
  }

  /** Sets whether the transport of `from` sees `to` as unknown, a peer or a former peer. */
  setPeerStatus(from: NodeId, to: NodeId, peerStatus: PeerStatus): void {
    this.link(from, to).peerStatus = peerStatus;
  }

  /** Whether the transport of `from` knows `to` as a peer. */
  hasPeer(from: NodeId, to: NodeId): boolean {
    return this.link(from, to).peerStatus === 'peer';
  }

  send(from: NodeId, to: NodeId, sent: PeerMessage): void {
    if (to < 1 || to > this.members || to === from) return;
    this.observer.sent(from, sent);
    const message = this.encodesMessages ? encodeAndDecode(sent) : sent;
    const link = this.link(from, to);
    const flight = { message, order: ++link.sent, sentUs: this.scheduler.nowUs };
    if (link.cuts > 0 || this.mailboxes[to] === undefined) {
      this.drop(link, message, link.cuts > 0 ? 'cut' : 'down');
    } else if (link.peerStatus !== 'peer' && !this.mayRespond(link)) {
      this.drop(link, message, 'unknown');
    } else if (this.withChance(this.options.lossPercent + this.extraLossPercent)) {
      this.observer.dropped(message, 'lost');
    } else {
      this.launch(link, flight);
      const doublePercent = this.options.duplicatePercent + this.extraDuplicatePercent;
      if (mayBeDuplicated(message) && this.withChance(doublePercent)) {
        this.observer.doubled();
        this.launch(link, flight);
      }
    }
  }

  cut(from: NodeId, to: NodeId): void {
    this.link(from, to).cuts++;
  }

  healLink(from: NodeId, to: NodeId): void {
    const link = this.link(from, to);
    if (link.cuts > 0) link.cuts--;
  }

  isCut(from: NodeId, to: NodeId): boolean {
    return this.link(from, to).cuts > 0;
  }

  hold(from: NodeId, to: NodeId): void {
    this.link(from, to).holds++;
  }

  release(from: NodeId, to: NodeId): void {
    const link = this.link(from, to);
    if (link.holds > 0 && --link.holds === 0) this.releaseHeld(link);
  }

  intercept(interceptor: Interceptor): void {
    this.interceptors.set(interceptor, []);
  }

  /** Delivers the messages that `interceptor` intercepted, in order, and stops intercepting. */
  releaseCaught(interceptor: Interceptor): void {
    const caught = this.interceptors.get(interceptor) ?? [];
    this.interceptors.delete(interceptor);
    for (const { link, flight } of caught) this.deliverAt(this.scheduler.nowUs, link, flight);
  }

  /** Adds to the loss and duplication percentages; negative values undo that. */
  disturb(lossPercent: number, duplicatePercent: number): void {
    this.extraLossPercent += lossPercent;
    this.extraDuplicatePercent += duplicatePercent;
  }

  /** Adds latency to all messages to a member; a negative value undoes that. */
  slowDown(to: NodeId, delayMs: number): void {
    this.extraDelaysUs[to]! += delayMs * 1000;
  }

  /** Ends every fault: no message is cut, held, lost or duplicated from now on. */
  heal(): void {
    for (const interceptor of this.interceptors.keys()) this.releaseCaught(interceptor);
    for (const link of this.links) {
      link.cuts = 0;
      link.holds = 0;
      this.releaseHeld(link);
    }
    this.extraDelaysUs.fill(0);
    this.extraLossPercent = 0;
    this.extraDuplicatePercent = 0;
    this.options = withFixedShape({
      ...this.options,
      lossPercent: 0,
      duplicatePercent: 0,
      slowPercent: 0,
    });
  }

  handle(kind: number, index: number, payload: unknown): void {
    const link = this.links[index]!;
    if (kind === NetworkEvent.deliver) {
      this.arrive(link, payload as InFlightMessage);
      return;
    }
    link.reportPending = false;
    this.mailboxes[link.from]?.unreachable(link.to);
  }

  private arrive(link: Link, flight: InFlightMessage): void {
    if (link.cuts > 0) {
      this.drop(link, flight.message, 'cut');
      return;
    }
    if (link.holds > 0) {
      link.held.push(flight);
      return;
    }
    if (this.interceptors.size > 0 && this.catches(link, flight)) return;
    const mailbox = this.mailboxes[link.to];
    if (mailbox === undefined) {
      this.drop(link, flight.message, 'down');
      return;
    }
    if (flight.order < link.delivered) this.observer.overtook();
    else link.delivered = flight.order;
    this.observer.reached(flight.message, flight.sentUs);
    mailbox.deliver(flight.message);
  }

  /** A member can respond to an unknown member only if that member knows it, and so dials it. */
  private mayRespond({ from, to, peerStatus }: Link): boolean {
    if (peerStatus !== 'stranger' || this.link(to, from).peerStatus !== 'peer') return false;
    this.observer.respondedToStranger();
    return true;
  }

  private catches(link: Link, flight: InFlightMessage): boolean {
    const { message } = flight;
    const type = message.kind === 'raft' ? message.message.type : 'snapshot';
    for (const [interceptor, caught] of this.interceptors) {
      if (interceptor.left === 0 || interceptor.to !== link.to || interceptor.type !== type)
        continue;
      if (interceptor.copies && !mayBeDuplicated(message)) continue;
      interceptor.left--;
      caught.push({ link, flight });
      if (!interceptor.copies) return true;
      this.observer.doubled();
    }
    return false;
  }

  private launch(link: Link, flight: InFlightMessage): void {
    const { delayUsMin, delayUsMax, slowPercent, slowMsMax, ordered } = this.options;
    let delayUs = this.random.between(delayUsMin, delayUsMax) + this.extraDelaysUs[link.to]!;
    if (this.withChance(slowPercent)) delayUs += this.random.below(slowMsMax * 1000);
    let atUs = this.scheduler.nowUs + delayUs;
    if (ordered) atUs = Math.max(atUs, link.newestDeliveryUs);
    link.newestDeliveryUs = Math.max(atUs, link.newestDeliveryUs);
    this.deliverAt(atUs, link, flight);
  }

  private deliverAt(atUs: number, link: Link, flight: InFlightMessage): void {
    this.scheduler.schedule(atUs, this, NetworkEvent.deliver, link.index, flight);
  }

  private withChance(percent: number): boolean {
    return this.random.chance(percent / 100);
  }

  private releaseHeld(link: Link): void {
    for (const flight of link.held.splice(0)) this.deliverAt(this.scheduler.nowUs, link, flight);
  }

  private drop(link: Link, message: PeerMessage, reason: DropReason): void {
    this.observer.dropped(message, reason);
    if (link.reportPending) return;
    link.reportPending = true;
    const atUs = this.scheduler.nowUs + UNREACHABLE_AFTER_US;
    this.scheduler.schedule(atUs, this, NetworkEvent.unreachable, link.index, undefined);
  }

  private link(from: NodeId, to: NodeId): Link {
    return this.links[(from - 1) * this.members + to - 1]!;
  }
}

/**
 * A forwarded proposal is the only message that is not idempotent: a duplicate would be applied
 * twice. The transport guarantees at-most-once delivery for it, as a TCP stream does.
 */
function mayBeDuplicated(message: PeerMessage): boolean {
  return message.kind !== 'raft' || message.message.type !== 'propose';
}

/** Returns the message as the receiver would decode it from a socket. */
function encodeAndDecode(message: PeerMessage): PeerMessage {
  const parts = encodePeerMessage(message);
  const writer = new ByteWriter(bytesOf(parts));
  for (const part of parts) writer.raw(part);
  return decodePeerMessage(writer.release());
}

/** Copies the plan with a fixed field order, which keeps property access fast on every send. */
function withFixedShape(plan: NetworkPlan): NetworkPlan {
  const { delayUsMin, delayUsMax, lossPercent, duplicatePercent } = plan;
  const { slowPercent, slowMsMax, ordered } = plan;
  return {
    delayUsMin,
    delayUsMax,
    lossPercent,
    duplicatePercent,
    slowPercent,
    slowMsMax,
    ordered,
  };
}

function newLink(index: number, from: NodeId, to: NodeId): Link {
  return {
    index,
    from,
    to,
    peerStatus: 'stranger',
    cuts: 0,
    holds: 0,
    held: [],
    sent: 0,
    delivered: 0,
    newestDeliveryUs: 0,
    reportPending: false,
  };
}

/** The transport of one process of a member; a restart creates a new one. */
export class SimTransport implements Transport, Mailbox, PeerList {
  private receive: ((message: PeerMessage) => void) | undefined;
  private report: ((peer: NodeId) => void) | undefined;
  private closed = false;
  /** Maps each removed member that this transport rejects to the last known voters. */
  readonly removed = new Map<NodeId, readonly NodeId[]>();

  constructor(
    private readonly member: NodeId,
    private readonly network: SimNetwork,
    private readonly runtime: SimRuntime,
    private readonly delivered: (message: PeerMessage) => void,
  ) {
    runtime.onMessage = (message) => {
      if (this.closed || this.receive === undefined) return;
      this.delivered(message as PeerMessage);
      this.receive(message as PeerMessage);
    };
  }

  send(to: NodeId, message: PeerMessage): void {
    if (!this.closed) this.network.send(this.member, to, message);
  }

  setPeer({ id }: Pick<MemberRecord, 'id'>): void {
    this.network.setPeerStatus(this.member, id, 'peer');
  }

  leavePeer(id: NodeId): void {
    this.network.setPeerStatus(this.member, id, 'left');
  }

  removePeer(id: NodeId, voters: readonly NodeId[]): void {
    this.removed.set(id, voters);
    this.leavePeer(id);
  }

  onMessage(receive: (message: PeerMessage) => void): void {
    this.receive = receive;
  }

  onUnreachable(report: (peer: NodeId) => void): void {
    this.report = report;
  }

  close(): void {
    this.closed = true;
  }

  deliver(message: PeerMessage): void {
    this.runtime.deliver(message);
  }

  unreachable(peer: NodeId): void {
    this.runtime.enter(() => {
      if (!this.closed) this.report?.(peer);
    });
  }
}
