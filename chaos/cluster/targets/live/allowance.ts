/**
 * Limits what a run may do to a live cluster: request rate, bytes written, and operations that
 * affect other clients. All workloads of a run share one instance, and thus one limit.
 */
import { formatMib } from '../../../../models/memory';
import { pause } from '../../../time/wait';

/** Operations that affect other clients, by their `--allow` name, with their side effects. */
export const intrusions = {
  compaction: 'removes the history of all keys: reads and watches of older revisions then fail',
  defragment: 'rewrites the database of a member, which does not respond meanwhile',
  'move-leader': 'transfers leadership: requests of all clients stall briefly',
  hash: 'compares all keys: each member reads its whole database, which blocks writes',
} as const;

export type Intrusion = keyof typeof intrusions;

export const intrusionNames = Object.keys(intrusions) as readonly Intrusion[];

/** The fraction of the free quota that a run may write. */
export const QUOTA_SHARE = 0.05;
/** Estimated storage overhead per key. `PAGE_FACTOR` allows for half-empty database pages. */
const RECORD_BYTES = 128;
const PAGE_FACTOR = 2;

const BLOCKED_REQUESTS_MAX = 20;

export interface AllowanceOptions {
  readonly intrusions?: readonly Intrusion[];
  /** Requests per second across all clients. Default: no limit. */
  readonly rate?: number;
  /** Receives notices about the store for the user. */
  readonly say?: (line: string) => void;
  /** Clock in milliseconds. Default `performance.now`. */
  readonly now?: () => number;
}

export class Allowance {
  readonly intrusions: ReadonlySet<Intrusion>;
  readonly rate: number | undefined;
  private readonly now: () => number;
  private readonly budgetController = new AbortController();
  private bytesMax: number | undefined;
  private writtenBytes = 0;
  private nextSlotMs = 0;
  private readonly blockedRequests = new Set<string>();

  constructor(private readonly options: AllowanceOptions = {}) {
    this.intrusions = new Set(options.intrusions);
    this.rate = options.rate;
    this.now = options.now ?? (() => performance.now());
  }

  /** Records a request that was not sent because it was not allowed or exceeded the budget. */
  recordBlocked(request: string): void {
    if (this.blockedRequests.size < BLOCKED_REQUESTS_MAX) this.blockedRequests.add(request);
  }

  get notSent(): readonly string[] {
    return [...this.blockedRequests];
  }

  /** Resolves when the next request may be sent. Slots are evenly spaced and given in order. */
  async turn(): Promise<void> {
    if (this.rate === undefined) return;
    const now = this.now();
    const slotMs = Math.max(now, this.nextSlotMs);
    this.nextSlotMs = slotMs + 1_000 / this.rate;
    // Skip waits under 1 ms: timers fire about that late, so the average rate stays right.
    if (slotMs - now >= 1) await pause(slotMs - now);
  }

  /** Signal that is aborted when the run has used up its write budget. */
  get budgetSignal(): AbortSignal {
    return this.budgetController.signal;
  }

  /** Sets the write budget from the free quota. Only the first call has an effect. */
  limitBytes(freeBytes: number, describe: (bytesMax: number) => string): void {
    if (this.bytesMax !== undefined) return;
    this.bytesMax = Math.floor(freeBytes * QUOTA_SHARE);
    this.say(describe(this.bytesMax));
  }

  say(line: string): void {
    this.options.say?.(line);
  }

  /** Charges a write to the budget. Returns false if it would exceed the budget. */
  spend(bytes: number): boolean {
    const cost = (bytes + RECORD_BYTES) * PAGE_FACTOR;
    if (this.bytesMax !== undefined && this.writtenBytes + cost > this.bytesMax) {
      this.budgetController.abort(new Error(this.spentReason));
      return false;
    }
    this.writtenBytes += cost;
    return true;
  }

  /** The message that explains that the write budget is used up. */
  get spentReason(): string {
    const share = `${QUOTA_SHARE * 100}% of the free quota`;
    return `the run has used up its write budget (${share}: ${formatMib(this.bytesMax ?? 0)})`;
  }
}
