/**
 * Virtual time: an event queue ordered by (time, sequence), and a clock that jumps from one event
 * to the next. Events at the same microsecond run in scheduling order, so a run depends only on its
 * inputs. The events of processes and of the network are plain data in typed arrays (handler, kind,
 * number, payload) rather than closures, because the queue processes millions per second.
 */

/** Receives its events one at a time, in order. */
export interface EventHandler {
  handle(kind: number, value: number, payload: unknown): void;
}

/** All callbacks share one handler, because V8 inlines a call site only up to four classes. */
const callbackHandler: EventHandler = { handle: (_kind, _value, run) => (run as () => void)() };

/** Identifies a scheduled event, so that it can be cancelled. */
export type EventId = number;

const SLOT_BITS = 20;
const SLOTS_MAX = 1 << SLOT_BITS;

export class Scheduler {
  /** Virtual microseconds since the start; an integer. */
  nowUs = 0;
  /** Number of events run so far. */
  events = 0;

  private capacity = 256;
  private size = 0;
  private sequence = 0;
  /** Binary heap of the pending events' slots; cancelled events stay until they reach the top. */
  private heap = new Int32Array(this.capacity);
  /** Due time of each heap position, stored in heap order for cache locality. */
  private times = new Float64Array(this.capacity);
  private sequences = new Float64Array(this.capacity);
  private kinds = new Int32Array(this.capacity);
  private values = new Float64Array(this.capacity);
  private generations = new Float64Array(this.capacity);
  /**
   * Ring buffer of events scheduled for the current time, which bypass the heap. Heap events for
   * the same time were scheduled earlier, so they run first.
   */
  private immediate = new Int32Array(64);
  private immediateHead = 0;
  private immediateCount = 0;
  private readonly handlers: (EventHandler | undefined)[] = [];
  private readonly payloads: unknown[] = [];
  private readonly freeSlots: number[] = [];
  private slotCount = 0;

  /** Runs `handler.handle(kind, value, payload)` at `atUs`, or now if that time has passed. */
  schedule(
    atUs: number,
    handler: EventHandler,
    kind: number,
    value: number,
    payload: unknown,
  ): EventId {
    const slot = this.freeSlots.length > 0 ? this.freeSlots.pop()! : this.newSlot();
    this.kinds[slot] = kind;
    this.values[slot] = value;
    this.handlers[slot] = handler;
    this.payloads[slot] = payload;
    if (atUs > this.nowUs) this.push(slot, Math.ceil(atUs), this.sequence++);
    else this.pushImmediate(slot);
    return this.generations[slot]! * SLOTS_MAX + slot;
  }

  /** Calls `run` after `delayUs`; with 0, after the events that are already due. */
  after(delayUs: number, run: () => void): EventId {
    return this.schedule(this.nowUs + delayUs, callbackHandler, 0, 0, run);
  }

  /** Cancels an event. Does nothing if the event has already run. */
  cancel(id: EventId): void {
    const slot = id % SLOTS_MAX;
    if (this.generations[slot] !== Math.floor(id / SLOTS_MAX)) return;
    this.handlers[slot] = undefined;
    this.payloads[slot] = undefined;
  }

  /** Time of the next event, or Infinity when there is none. */
  nextUs(): number {
    while (this.size > 0 && this.handlers[this.heap[0]!] === undefined) this.release(this.pop());
    const heapUs = this.size > 0 ? this.times[0]! : Infinity;
    if (heapUs === this.nowUs) return heapUs;
    while (
      this.immediateCount > 0 &&
      this.handlers[this.immediate[this.immediateHead]!] === undefined
    ) {
      this.release(this.popImmediate());
    }
    return this.immediateCount > 0 ? this.nowUs : heapUs;
  }

  /** Runs the next event. Returns false if no event is due by `untilUs`. */
  step(untilUs = Number.MAX_VALUE): boolean {
    const atUs = this.nextUs();
    if (atUs > untilUs) return false;
    const isFromHeap = this.size > 0 && this.times[0]! === atUs;
    const slot = isFromHeap ? this.pop() : this.popImmediate();
    const handler = this.handlers[slot]!;
    const payload = this.payloads[slot];
    this.nowUs = atUs;
    this.events++;
    this.release(slot);
    handler.handle(this.kinds[slot]!, this.values[slot]!, payload);
    return true;
  }

  private pushImmediate(slot: number): void {
    const { length } = this.immediate;
    if (this.immediateCount === length) {
      const larger = new Int32Array(2 * length);
      for (let i = 0; i < length; i++)
        larger[i] = this.immediate[(this.immediateHead + i) & (length - 1)]!;
      this.immediate = larger;
      this.immediateHead = 0;
    }
    this.immediate[(this.immediateHead + this.immediateCount++) & (this.immediate.length - 1)] =
      slot;
  }

  private popImmediate(): number {
    const slot = this.immediate[this.immediateHead]!;
    this.immediateHead = (this.immediateHead + 1) & (this.immediate.length - 1);
    this.immediateCount--;
    return slot;
  }

  private newSlot(): number {
    if (this.slotCount === SLOTS_MAX) throw new Error(`more than ${SLOTS_MAX} events are pending`);
    if (this.slotCount === this.capacity) this.grow();
    return this.slotCount++;
  }

  private release(slot: number): void {
    this.handlers[slot] = undefined;
    this.payloads[slot] = undefined;
    this.generations[slot]!++;
    this.freeSlots.push(slot);
  }

  private grow(): void {
    this.capacity *= 2;
    this.heap = enlarged(this.heap, new Int32Array(this.capacity));
    this.times = enlarged(this.times, new Float64Array(this.capacity));
    this.sequences = enlarged(this.sequences, new Float64Array(this.capacity));
    this.kinds = enlarged(this.kinds, new Int32Array(this.capacity));
    this.values = enlarged(this.values, new Float64Array(this.capacity));
    this.generations = enlarged(this.generations, new Float64Array(this.capacity));
  }

  private push(slot: number, time: number, sequence: number): void {
    const { heap, times, sequences } = this;
    let hole = this.size++;
    while (hole > 0) {
      const parent = (hole - 1) >> 1;
      // Ties go to the event scheduled first, so the new event passes only later events.
      if (times[parent]! <= time) break;
      heap[hole] = heap[parent]!;
      times[hole] = times[parent]!;
      sequences[hole] = sequences[parent]!;
      hole = parent;
    }
    heap[hole] = slot;
    times[hole] = time;
    sequences[hole] = sequence;
  }

  private pop(): number {
    const { heap, times, sequences } = this;
    const topSlot = heap[0]!;
    const end = --this.size;
    const time = times[end]!;
    const sequence = sequences[end]!;
    let hole = 0;
    for (;;) {
      let child = 2 * hole + 1;
      if (child >= end) break;
      let childTime = times[child]!;
      if (child + 1 < end) {
        const rightTime = times[child + 1]!;
        const isEarlier = sequences[child + 1]! < sequences[child]!;
        if (rightTime < childTime || (rightTime === childTime && isEarlier)) {
          child++;
          childTime = rightTime;
        }
      }
      if (childTime > time || (childTime === time && sequences[child]! > sequence)) break;
      heap[hole] = heap[child]!;
      times[hole] = childTime;
      sequences[hole] = sequences[child]!;
      hole = child;
    }
    heap[hole] = heap[end]!;
    times[hole] = time;
    sequences[hole] = sequence;
    return topSlot;
  }
}

function enlarged<T extends Int32Array | Float64Array>(from: T, to: T): T {
  to.set(from);
  return to;
}
