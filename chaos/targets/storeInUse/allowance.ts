/**
 * What a run may do to a store that others use, all of its parts together: how many requests a
 * second, how many bytes, and which operations that affect other clients.
 *
 * One object goes through the whole run, so that five workloads have one limit and not five.
 */
import { mib } from '../../../models/memory';
import { pause } from '../../wait';

/** What reaches beyond the keys of a run: the name that permits it, and what it does to others. */
export const intrusions = {
  compaction: 'removes the history of all keys: reads and watches of the past are refused after it',
  defragment: 'rewrites the database of a member, which does not answer meanwhile',
  'move-leader': 'makes another member lead: requests of all clients wait for a moment',
  hash: 'has each member read its whole database, for which writes wait, to compare all keys',
} as const;

export type Intrusion = keyof typeof intrusions;

export const intrusionNames = Object.keys(intrusions) as readonly Intrusion[];

/** Of the free quota, this part may be written in all. */
export const quotaShare = 0.05;
/** What a stored key costs beside its bytes, and the half-empty pages of the database. */
const recordBytes = 128;
const pageFactor = 2;

const keptMax = 20;

export interface AllowanceOptions {
  readonly intrusions?: readonly Intrusion[];
  /** Requests a second, of all clients together. Default: no limit. */
  readonly rate?: number;
  /** Told what people should know of their store. */
  readonly say?: (line: string) => void;
  /** Milliseconds; default the process's. */
  readonly now?: () => number;
}

export class Allowance {
  readonly intrusions: ReadonlySet<Intrusion>;
  readonly rate: number | undefined;
  private readonly now: () => number;
  private readonly spent = new AbortController();
  private bytesMax: number | undefined;
  private writtenBytes = 0;
  private nextTurn = 0;
  private readonly kept = new Set<string>();

  constructor(private readonly options: AllowanceOptions = {}) {
    this.intrusions = new Set(options.intrusions);
    this.rate = options.rate;
    this.now = options.now ?? (() => performance.now());
  }

  /** Notes a request that was not sent: in a right run there is none but for want of quota. */
  keptBack(request: string): void {
    if (this.kept.size < keptMax) this.kept.add(request);
  }

  get notSent(): readonly string[] {
    return [...this.kept];
  }

  /** Resolves when the next request may leave. Turns are given out evenly, in the order asked. */
  async turn(): Promise<void> {
    if (this.rate === undefined) return;
    const now = this.now();
    const mine = Math.max(now, this.nextTurn);
    this.nextTurn = mine + 1_000 / this.rate;
    // A timer is late by a millisecond or so, which evens out.
    if (mine - now >= 1) await pause(mine - now);
  }

  /** Aborted when the run has written what it may. */
  get isSpent(): AbortSignal {
    return this.spent.signal;
  }

  /** Sets the limit of bytes from the free quota; the first part of a run that asks decides. */
  limitBytes(freeBytes: number, describe: (bytesMax: number) => string): void {
    if (this.bytesMax !== undefined) return;
    this.bytesMax = Math.floor(freeBytes * quotaShare);
    this.say(describe(this.bytesMax));
  }

  say(line: string): void {
    this.options.say?.(line);
  }

  /** Counts a write; false when it would be more than the run may. */
  spend(bytes: number): boolean {
    const cost = (bytes + recordBytes) * pageFactor;
    if (this.bytesMax !== undefined && this.writtenBytes + cost > this.bytesMax) {
      this.spent.abort(new Error(this.spentReason));
      return false;
    }
    this.writtenBytes += cost;
    return true;
  }

  /** The limit in words, for a reason or a note. */
  get spentReason(): string {
    const share = `${quotaShare * 100} % of the free quota`;
    return `the run has written as much as it may (${share}: ${mib(this.bytesMax ?? 0)})`;
  }
}
