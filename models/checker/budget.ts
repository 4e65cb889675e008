/**
 * Resource limits of a check. When one is exceeded, the verdict is `unknown`, never a guess.
 *
 * The checker has no access to a clock or the heap: without `now` there is no time limit, and
 * without `heap` only the search's own data is counted. All partitions of a history share one
 * budget, so the limits apply to the whole check.
 */

import { plural } from '../../src/base/helpers/words';
import { MIB } from '../../src/base/helpers/sizes';

export interface BudgetOptions {
  /** Maximum number of search nodes to visit. Default 20,000,000. */
  readonly nodesMax?: number;
  /**
   * Memory limit for the search of one partition, such as one key. Default 512 MiB.
   *
   * It covers configurations, states and steps. The size of a state is estimated from the length of
   * its hash.
   */
  readonly bytesMax?: number;
  /**
   * Time limit in milliseconds. Default: none.
   *
   * The time is measured with `now`.
   */
  readonly budgetMs?: number;
  /** Milliseconds of the time limit that are already spent. Default 0. */
  readonly spentMs?: number;
  /** A clock in milliseconds. Without one, there is no time limit, duration or progress. */
  readonly now?: () => number;
  /** Returns the heap usage of the process. The check stops above 90% of the heap limit. */
  readonly heap?: () => HeapUse;
  /** An AbortSignal or similar object. Aborting it ends the check with `unknown`. */
  readonly signal?: { readonly aborted: boolean };
  /** Called periodically with the progress of the search. */
  readonly onProgress?: (progress: SearchProgress) => void;
}

export interface HeapUse {
  readonly usedBytes: number;
  readonly limitBytes: number;
}

/** Progress of the search of one partition. */
export interface SearchProgress {
  /** Number of search nodes visited so far, in all partitions. */
  readonly nodes: number;
  /** Bytes held by the search of this partition. */
  readonly bytes: number;
  /** The most completed operations that the search has got past in this partition so far. */
  readonly reached: number;
  /** Total number of completed operations in the partition. */
  readonly returns: number;
}

const NODES_MAX_DEFAULT = 20_000_000;
const BYTES_MAX_DEFAULT = 512 * 1024 * 1024;
const HEAP_SHARE_MAX = 0.9;
/** Number of search nodes visited between two checks of the time and heap limits. */
const NODES_PER_LIMIT_CHECK = 256;
const OPERATIONS_PER_HEAP_CHECK = 1024;
const PROGRESS_EVERY_MS = 200;

/** Returns the current progress of a running search. */
export type ProgressSource = () => Omit<SearchProgress, 'nodes'>;

/** The limits at which a search gives up. */
export type SearchLimit = 'nodes' | 'time' | 'bytes' | 'heap';

export class Budget {
  /** The limit that stopped the last search. */
  limit: SearchLimit | undefined;
  readonly bytesMax: number;
  /** Number of search nodes visited so far. */
  nodes = 0;
  private readonly nodesMax: number;
  private readonly budgetMs: number;
  private readonly now: () => number;
  private readonly startMs: number;
  private lastReportMs: number;
  private progressSource: ProgressSource | undefined;
  private reason: string | undefined;

  constructor(private readonly options: BudgetOptions = {}) {
    this.nodesMax = options.nodesMax ?? NODES_MAX_DEFAULT;
    this.bytesMax = options.bytesMax ?? BYTES_MAX_DEFAULT;
    this.now = options.now ?? (() => 0);
    this.budgetMs = options.now === undefined ? Infinity : (options.budgetMs ?? Infinity);
    this.startMs = this.now() - (options.spentMs ?? 0);
    this.lastReportMs = this.now();
  }

  get elapsedMs(): number {
    return this.now() - this.startMs;
  }

  /** Message that says which limit was exceeded; undefined while budget remains. */
  get exhausted(): string | undefined {
    return this.reason;
  }

  /** Registers the running search as the source of progress reports. */
  follow(progressSource: ProgressSource | undefined): void {
    this.progressSource = progressSource;
  }

  /** Charges one search node to the budget; returns false when the budget is used up. */
  spend(): boolean {
    this.nodes++;
    if (this.nodes % NODES_PER_LIMIT_CHECK === 0 || this.nodes >= this.nodesMax) this.look();
    return this.reason === undefined;
  }

  /** Checks all limits now, without charging a node; returns false if one is exceeded. */
  look(): boolean {
    this.reportProgress();
    this.reason ??= this.exceededLimit();
    return this.reason === undefined;
  }

  /**
   * Returns false when the heap is nearly full. For fast checkers that allocate per operation and
   * need no other limit; `count` is the number of operations that they have processed so far.
   */
  hasRoom(count: number): boolean {
    if (count % OPERATIONS_PER_HEAP_CHECK !== OPERATIONS_PER_HEAP_CHECK - 1) return true;
    const fullHeapReason = this.checkHeap();
    this.reason ??= fullHeapReason;
    return fullHeapReason === undefined;
  }

  /** Calls `run` with a sub-budget of at most `nodesMax` nodes, charged to this budget. */
  attempt<Result>(nodesMax: number, run: (budget: Budget) => Result): Result {
    const nodesLeft = Math.max(0, this.nodesMax - this.nodes);
    const subBudget = new Budget({
      ...this.options,
      nodesMax: Math.min(nodesLeft, nodesMax),
      spentMs: this.elapsedMs,
    });
    const result = run(subBudget);
    this.nodes += subBudget.nodes;
    return result;
  }

  private exceededLimit(): string | undefined {
    const { nodesMax, budgetMs } = this;
    if (this.nodes >= nodesMax) {
      const limit = `${nodesMax.toLocaleString('en-US')} ${plural(nodesMax, 'configuration')}`;
      return this.stopAt('nodes', `the search reached its limit of ${limit}`);
    }
    if (this.elapsedMs > budgetMs)
      return this.stopAt('time', `the search timed out (${budgetMs} ms)`);
    if (this.options.signal?.aborted === true) return 'the check was cancelled';
    return this.checkHeap();
  }

  private checkHeap(): string | undefined {
    const heap = this.options.heap?.();
    if (heap === undefined || heap.usedBytes <= HEAP_SHARE_MAX * heap.limitBytes) return undefined;
    const [usedMib, limit] = [heap.usedBytes, heap.limitBytes].map((n) => Math.round(n / MIB));
    return this.stopAt('heap', `the heap is over 90% full (${usedMib} of ${limit} MiB)`);
  }

  private stopAt(limit: SearchLimit, reason: string): string {
    this.limit = limit;
    return reason;
  }

  private reportProgress(): void {
    const { onProgress } = this.options;
    if (onProgress === undefined || this.progressSource === undefined) return;
    const now = this.now();
    if (now - this.lastReportMs < PROGRESS_EVERY_MS) return;
    this.lastReportMs = now;
    onProgress({ nodes: this.nodes, ...this.progressSource() });
  }
}
