/** What a run says about change: how it compares with stored plans, and with a baseline. */
import type { Tally } from '../../models/check';
import type { Excused } from './excuses';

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
export interface Trial extends Excused {
  readonly signature: string;
  readonly title: string;
  /** An open failure is `untried` if the target showed it, and `undecided` if the baseline did. */
  readonly outcome: 'regression' | 'fixed' | 'both' | 'undecided' | 'untried';
  readonly target: Tally;
  readonly baseline: Tally;
  /** What kept the finding from being tried. */
  readonly reason?: string;
  /** The signature of the regression that explains it. */
  readonly partOf?: string;
  /** In a table: the request and the log of a crash, or what a row has observed. */
  readonly lines?: readonly string[];
  /** For a crash or a row of the record: what `example` is for a change. */
  readonly example?: readonly string[];
}

/** How the rolling upgrade from the baseline has ended, and the rollback after it. */
export interface Rolls {
  readonly upgrade: 'passed' | 'failed' | 'untested';
  readonly rollback: Rolls['upgrade'];
  /** Why one of them is untested, unless that follows from the other. */
  readonly reason?: string | undefined;
}

/** How much of two records was compared. */
export interface RecordSummary {
  readonly parts: number;
  readonly facts: number;
  /** How many of those facts differed between runs of one build. */
  readonly varying: number;
  /** The requests, rows and parts that the store or the target lacks. */
  readonly skipped: readonly { readonly reason: string; readonly count: number }[];
  /** The parts for which there was no time, or which a stored record predates. */
  readonly omitted?: { readonly parts: readonly string[]; readonly advice: string };
  /** How many parts of the baseline's record came from the cache, if any. */
  readonly cachedParts?: number;
  readonly rolls?: Rolls;
}

/** Precedes the signature of a change where it is a finding. */
export const CHANGED = 'changed:';

/** A change in the record of a build, other than a crash or the result of a row. */
export interface ResponseChange {
  /** Names what differs: a field such as `kvs.lease`, or the old and the new error. */
  readonly signature: string;
  /** One line of release notes. */
  readonly title: string;
  /** A request, and lines with `-` and `+` for its two responses. Older results lack it. */
  readonly example?: readonly string[];
  /** Set if only requests that no correct client sends have changed. */
  readonly isMalformed?: true;
  /** Set for the version that a store reports, unless that change fails the run. */
  readonly isVersion?: true;
  /** Some of the facts that it touches. */
  readonly lines: readonly string[];
  /** The plan for `crucible replay`, if a plan shows the change and the command stores a run. */
  readonly planFile?: string;
}

/** Which lines of a diff the tests have reached. It never affects the verdict. */
export interface Reach {
  /** The file of the coverage profile; missing if no member had counters that could be read. */
  readonly profile?: string;
  /** How many changed lines have counters. */
  readonly lineCount: number;
  /** How many processes ended before their last counters were read. Older runs lack it. */
  readonly lostCount?: number;
  /** The lines that were not seen to run. They are missing if the whole file has no counters. */
  readonly files: readonly { readonly file: string; readonly lines?: readonly number[] }[];
}
