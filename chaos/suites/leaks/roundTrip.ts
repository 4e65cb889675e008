/** What the search for leaks repeats, and how it reaches the store that it measures. */
import type { Amounts, Reading } from './meters';

/** Work that leaves the data as it was, so that whatever a process keeps of it is suspect. */
export interface RoundTrip {
  /** A stable name, by which known.yaml can refer to a leak. Several round trips may share it. */
  readonly id: string;
  /** Completes "for each", as in "lease that is granted and revoked". */
  readonly what: string;
  /** How its requests arrive, as in "sent to a follower over HTTP". Default: in no special way. */
  readonly way?: string;
  /** The repetitions of the first round. More of them show a smaller leak. */
  readonly count: number;
  /** How many repetitions prove a leak. Only a slow round trip sets it. Default: `PROOF_COUNT`. */
  readonly proofCount?: number;
  /** Set if an earlier search has proven its leak. It then runs alone, and need only grow again. */
  readonly isProven?: boolean;
  /** What each repetition must add to the store. Default nothing. */
  readonly allowance?: Amounts | undefined;
  /** How long the store may rightly keep what a repetition has added. Default: not at all. */
  readonly lingersMs?: number | undefined;
  /** Default: it needs nothing, and shares its measurements with any other such round trip. */
  readonly setting?: Setting | undefined;
  /** The share of its repetitions so far that have really ended as `what` says. Default: all. */
  readonly reachedShare?: () => number;
  readonly repeat: (count: number) => Promise<unknown>;
}

/** Some repetitions of one round trip. */
export interface Work {
  readonly trip: RoundTrip;
  readonly count: number;
}

/** A state of the cluster that is costly to reach, and that several round trips therefore share. */
export interface Setting {
  /** Reaches the state, repeats the round trips in it, and leaves it. */
  run(work: readonly Work[]): Promise<void>;
}

/** Round trips that need the same lasting state, such as authentication being on. */
export interface Phase {
  readonly trips: readonly RoundTrip[];
  /** Its share of the time of all phases. */
  readonly share: number;
}

export interface Sample {
  readonly readings: readonly Reading[];
  /** How many of the writes so far may still be in memory, in a long log or as old revisions. */
  readonly keptWrites: number;
}

export interface Sampler {
  /** Makes the store drop its old revisions. */
  compact(): Promise<void>;
  /** Waits for `idleMs`, and measures each process. */
  sample(idleMs: number): Promise<Sample>;
  /** Waits until the store's timers have freed what it held at `sinceMs`. */
  untilReleased(sinceMs: number): Promise<void>;
  progress(text: string, doneShare: number): void;
  /** Prints a line that stays. */
  notice?(text: string): void;
}

/** A cache that still grows after this many repetitions counts as a leak. */
export const PROOF_COUNT = 30_000;

/** A round trip whose ending seldom occurs has run, but proves too little about that ending. */
export function isReached({ reachedShare }: RoundTrip): boolean {
  return (reachedShare?.() ?? 1) >= 0.25;
}
