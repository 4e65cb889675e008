/** What the scheduler knows about a job, and what a running job gets from it. */

/** The kinds of jobs, in the order in which they start. A `repeat` gets only spare time. */
export const jobKinds = ['generated', 'fixed', 'repeat'] as const;

export interface Job {
  readonly name: string;
  readonly kind: (typeof jobKinds)[number];
  /** The part of the run that it belongs to. It matters only in a breadth-first run. */
  readonly part?: string;
  /** Whether it is in the first slice of its part. Default false. */
  readonly isFirstSlice?: boolean;
  /** Whether the other jobs wait for it, since they learn from its result. Default false. */
  readonly isBasic?: boolean;
  /** The usual duration. It affects only the estimate of the time left, and time limits. */
  readonly seconds: number;
  /** Among the jobs of one kind, those with a higher priority start first. Default 0. */
  readonly priority?: number;
  /** Whether no other job may run at the same time. Default false. */
  readonly isAlone?: boolean;
  /** Whether the job goes on after its work while its slot has time left. Default false. */
  readonly isElastic?: boolean;
  /** When an elastic job stops by itself, if it does. It affects only the estimated time left. */
  readonly elasticSecondsMax?: number | undefined;
  /** Multiplies its part of the spare time, and the time kept for its first slice. Default 1. */
  readonly weight?: number | undefined;
  /** Whether the job is left out if it would not end in time. Default: it is started anyway. */
  readonly isOptional?: boolean;
  /** How much time must be left after an optional job. Default 0. */
  readonly followUpSeconds?: number;
  /** A time limit for starting jobs, which this job shares with others. Default none. */
  readonly budget?: Budget | undefined;
  /** A job that must have ended, or have been left out, before this one starts. */
  readonly after?: Job | undefined;
  run(slot: Slot): Promise<void>;
}

/** A time limit that begins with the first job that has it. */
export interface Budget {
  readonly seconds: number;
}

/** What a running job gets from the scheduler. */
export interface Slot {
  /** Aborts at an interrupt, or with `OutOfTime` shortly before the deadline. */
  readonly signal: AbortSignal;
  /** How much longer an elastic job may run without displacing others; 0 without a deadline. */
  readonly secondsLeft: () => number;
  /** The deadline itself, on the clock of `performance`; infinite if there is none. */
  readonly deadlineMs: number;
  /**
   * Says what the job is doing, for the progress line. The text begins with the job's name. With
   * `doneShare`, the share of its work that is done, the time left follows the job's own pace.
   */
  readonly report: (status: string, doneShare?: number) => void;
  /** Present in a breadth-first run. */
  readonly turn?: Turn | undefined;
}

/** Tells a search when it may go into depth. */
export interface Turn {
  /** Whether shrinking may begin. A search that has done its first slice says so. */
  readonly mayShrink: (hasDoneSlice: boolean) => boolean;
  /** How long shrinking may go on. Without a deadline, the worst failures get their own time. */
  readonly shrinkMsLeft: (isAmongWorst?: boolean) => number;
  /** The time until the job is stopped. Default: it has no deadline. */
  readonly msLeft?: () => number;
  /** Whether other jobs wait for CPU time. */
  readonly isContested: () => boolean;
}

/** A test does a number of things or, if the user asks for that, works for a time. */
export type Amount = { readonly count: number } | { readonly seconds: number };
