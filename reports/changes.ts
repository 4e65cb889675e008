/** What a run says about change: how it compares with stored plans, and with a baseline. */
import type { Tally } from '../models/check';

export type { Tally };

/** The plan of a defect that was accepted, or that an earlier run found. */
export interface StoredPlan {
  /** The names under which known.yaml or that run has the defect. */
  readonly names: readonly string[];
  /** The content of the plan file. */
  readonly text: string;
  /** Restricts the plan to the target with this name. Default: all targets. */
  readonly target?: string | undefined;
}

/** The result of running a stored plan again. */
export interface Replay {
  /** The names of its defect: in known.yaml or in an earlier run, and its signature. */
  readonly names: readonly string[];
  readonly signature: string;
  readonly title: string;
  readonly outcome: 'present' | 'fixed' | 'undecided';
  readonly tally: Tally;
  /** Why the outcome is `undecided`. */
  readonly reason?: string;
}

/** The result of trying one finding on both builds. */
export interface Trial {
  readonly signature: string;
  readonly title: string;
  /** An open failure is `untried` if the target showed it, and `undecided` if the baseline did. */
  readonly outcome: 'regression' | 'fixed' | 'both' | 'undecided' | 'untried';
  readonly target: Tally;
  readonly baseline: Tally;
  /** What kept the finding from being tried. */
  readonly reason?: string;
}

/** A response that differs between the builds in every run of a shrunk plan. */
export interface ResponseChange {
  /** Names what differs: a field such as `kvs.lease`, or the old and the new error. */
  readonly signature: string;
  /** One sentence with the request and both values. */
  readonly title: string;
  /** The cluster and the steps of the plan. */
  readonly lines: readonly string[];
  /** The plan for `crucible replay`, if the command stores a run. */
  readonly planFile?: string;
}

/** Which lines of a diff the tests have reached. It never affects the verdict. */
export interface Reach {
  /** The file of the coverage profile; missing if no member had counters that could be read. */
  readonly profile?: string;
  /** How many changed lines have counters. */
  readonly lineCount: number;
  /** The lines that no test has reached. They are missing if the whole file has no counters. */
  readonly files: readonly { readonly file: string; readonly lines?: readonly number[] }[];
}
