/**
 * The numeric trace of a run: a ring buffer of recent records, and a rolling hash of all records.
 * Two runs of one plan must end with the same hash; otherwise there is nondeterminism. Nothing is
 * rendered during a run; `traceTable.ts` turns the records into text on demand.
 */
import {
  messageTypes,
  type Message,
  type MessageType,
  type HardState,
} from '../../reference/raft/types';
import type { LogWork } from '../../reference/storage/logStore';

/** Kinds of trace record. The kind determines the fields `a` to `g` (see `traceTable.ts`). */
export const TraceKind = {
  timer: 1,
  turn: 2,
  sync: 3,
  deliver: 4,
  drop: 5,
  crash: 6,
  restart: 7,
  fault: 8,
  heal: 9,
  invoke: 10,
  complete: 11,
  state: 12,
  chunk: 13,
  watch: 14,
  write: 15,
  synced: 16,
} as const;

/** A state record stores a role as its index in this list. */
export const roleNames = ['follower', 'preCandidate', 'candidate', 'leader'] as const;

export type TraceCode = (typeof TraceKind)[keyof typeof TraceKind];

const messageCodes = Object.fromEntries(messageTypes.map((type, code) => [type, code])) as Readonly<
  Record<MessageType, number>
>;

/** One record of a simulation trace. The meaning of fields `a` to `g` depends on `kind`. */
export interface TraceRecord {
  readonly timeUs: number;
  readonly event: number;
  readonly kind: TraceCode;
  readonly member: number;
  readonly a: number;
  readonly b: number;
  readonly c: number;
  readonly d: number;
  readonly e: number;
  readonly f: number;
  readonly g: number;
}

const FIELDS_PER_RECORD = 11;
const TWO_TO_32 = 4294967296;

export class SimTrace {
  private readonly ring: Float64Array;
  private recordCount = 0;
  private low = 0x9e3779b9 | 0;
  private high = 0x85ebca6b | 0;

  /**
   * Keeps the last `recordsMax` records. The default is small, since a larger buffer would evict
   * data from the CPU cache when many seeds run. `clock` gives each record's time and event number.
   */
  constructor(
    private readonly clock: { readonly nowUs: number; readonly events: number },
    private readonly recordsMax = 256,
  ) {
    this.ring = new Float64Array(recordsMax * FIELDS_PER_RECORD);
  }

  /** Hash of everything recorded so far, as 16 hexadecimal digits. */
  get hash(): string {
    return hex(this.high) + hex(this.low);
  }

  record(kind: TraceCode, member: number, a = 0, b = 0, c = 0, d = 0, e = 0, f = 0, g = 0): void {
    this.recordUnhashed(kind, member, a, b, c, d, e, f, g);
    this.mix(this.clock.nowUs, kind * 64 + member);
    this.mix(a + b * 4096, c + d * 65536);
    this.mix(e + f * 65536, g);
  }

  /** Stores a record for display only, without affecting the hash. */
  recordUnhashed(
    kind: TraceCode,
    member: number,
    a = 0,
    b = 0,
    c = 0,
    d = 0,
    e = 0,
    f = 0,
    g = 0,
  ): void {
    const { ring } = this;
    const { nowUs, events } = this.clock;
    let at = (this.recordCount++ % this.recordsMax) * FIELDS_PER_RECORD;
    ring[at++] = nowUs;
    ring[at++] = events;
    ring[at++] = kind;
    ring[at++] = member;
    ring[at++] = a;
    ring[at++] = b;
    ring[at++] = c;
    ring[at++] = d;
    ring[at++] = e;
    ring[at++] = f;
    ring[at] = g;
  }

  /** Only updates the hash, for events that are too frequent and uninteresting to store. */
  note(kind: TraceCode, member: number): void {
    this.mix(this.clock.nowUs, kind * 64 + member);
  }

  message(kind: TraceCode, to: number, message: Message): void {
    const flags = messageCodes[message.type] * 2 + (message.reject ? 1 : 0);
    this.record(
      kind,
      to,
      message.from,
      flags,
      message.term,
      message.index,
      message.commit,
      message.entries.length,
      message.logTerm,
    );
  }

  /** Traces a log write, unless only the commit index changes. `stored` is the old hard state. */
  logWrite(member: number, { hard, entries = [], snapshot }: LogWork, stored?: HardState): void {
    const { length } = entries;
    const isVoteNew = hard?.term !== stored?.term || hard?.vote !== stored?.vote;
    const vote = isVoteNew ? hard : undefined;
    if (length === 0 && snapshot === undefined && vote === undefined) return;
    this.recordUnhashed(
      TraceKind.write,
      member,
      entries[0]?.index,
      length,
      entries[length - 1]?.term,
      vote?.term,
      vote?.vote,
      snapshot?.index,
    );
  }

  /** The newest records, oldest first. */
  records(): TraceRecord[] {
    const count = Math.min(this.recordCount, this.recordsMax);
    const records: TraceRecord[] = [];
    for (let i = this.recordCount - count; i < this.recordCount; i++) {
      const at = (i % this.recordsMax) * FIELDS_PER_RECORD;
      const field = (offset: number): number => this.ring[at + offset]!;
      records.push({
        timeUs: field(0),
        event: field(1),
        kind: field(2) as TraceCode,
        member: field(3),
        a: field(4),
        b: field(5),
        c: field(6),
        d: field(7),
        e: field(8),
        f: field(9),
        g: field(10),
      });
    }
    return records;
  }

  private mix(left: number, right: number): void {
    let low = this.low ^ (left | 0) ^ Math.imul((left / TWO_TO_32) | 0, 0x27d4eb2f);
    let high = this.high ^ (right | 0) ^ Math.imul((right / TWO_TO_32) | 0, 0x165667b1);
    low = Math.imul(low ^ (low >>> 15), 0x2c1b3c6d);
    high = Math.imul(high ^ (high >>> 13), 0x297a2d39);
    this.low = (low ^ (high >>> 16)) | 0;
    this.high = (high + Math.imul(low, 0x85ebca77)) | 0;
  }
}

function hex(value: number): string {
  return (value >>> 0).toString(16).padStart(8, '0');
}
