/** The verdicts that a test on a cluster can reach. */
import type { Finding, FindingKind } from '../../models';
import type { TraceLine } from '../../reports';
import type { Script } from '../../reports/result/runReport';
import type { Correct } from './script/correct';
import type { StepMark } from './trace';
import type { Operation } from '../../src/history';

export interface FailDetails {
  /** The request, watch or action that was wrong. Without one, the finding names no step. */
  readonly step?: StepMark | undefined;
  /** What that request must get for a script to pass. Default: a script can only fail. */
  readonly correct?: Correct;
  /** The other requests that the trace must show. Default: those that `step` depends on. */
  readonly proof?: readonly Operation[];
  /** The kind of defect that this failure proves, if it differs from the test's default kind. */
  readonly kind?: FindingKind;
  /** Gives a milder failure a signature of its own, so that its entry accepts no worse one. */
  readonly cause?: string | undefined;
  /** Headline for this failure, if it should be more exact than the default. */
  readonly title?: string;
  /** Whether the failure has nothing to do with this test, so that all tests share a finding. */
  readonly isShared?: boolean;
  /** Stable tags that tell apart the upstream issues that one test can reproduce. */
  readonly traits?: readonly string[];
}

export interface ProvenFinding {
  readonly finding: Finding;
  /** The lines of the counterexample. */
  readonly lines: readonly TraceLine[];
  readonly script?: Script | undefined;
}

export interface FailVerdict extends FailDetails {
  readonly verdict: 'fail';
  /** Complete findings, crashes included, of a test that uses several clusters. Default none. */
  readonly findings?: readonly ProvenFinding[];
  /** Set if `findings` lacks the crashes, which the runner must then add. Default false. */
  readonly omitsCrashes?: boolean;
  /** Independent failures of the same run, each of another `kind` or `cause`. Default none. */
  readonly others?: readonly FailVerdict[];
  /** Why the test has no verdict even if all its findings are accepted. */
  readonly doubt?: string | undefined;
  /** What the store did in the offending step; `expected` is what it should have done. */
  readonly actual: string;
  readonly expected: string;
}

export type TestVerdict =
  | {
      readonly verdict: 'ok';
      readonly counts: Readonly<Record<string, number>>;
      /** The event that the target could not show. It completes "no proof that". */
      readonly unproven?: string;
      /** How small a defect it could have seen. It completes "passed with". */
      readonly limits?: string;
    }
  | FailVerdict
  | {
      readonly verdict: 'unknown';
      readonly reason: string;
      readonly isSuspicious?: true;
      readonly isUnconfirmed?: true;
    }
  | { readonly verdict: 'skipped'; readonly reason: string };

/** Returns a pass with `counts` as its evidence, or inconclusive if any count is 0. */
export function pass(counts: Readonly<Record<string, number>>): TestVerdict {
  const zeroCount = Object.keys(counts).find((name) => !(counts[name]! > 0));
  if (zeroCount === undefined) return { verdict: 'ok', counts };
  return noVerdict(`too little evidence for a verdict: the run counted no ${zeroCount}`);
}

/**
 * Qualifies a pass whose event was not observed. It is inconclusive if the target would have shown
 * the event. Otherwise no rerun could do better, so it stands, and the report says what it lacks.
 */
export function withoutProof(
  verdict: TestVerdict,
  event: string,
  isObservable = false,
): TestVerdict {
  if (verdict.verdict !== 'ok') return verdict;
  return isObservable ? noVerdict(`no proof that ${event}`) : { ...verdict, unproven: event };
}

export function violation(
  actual: string,
  expected: string,
  details: FailDetails = {},
): FailVerdict {
  return { verdict: 'fail', actual, expected, ...details };
}

/** Joins independent failures, so that accepting one hides no other. The worst must be first. */
export function allOf(failures: readonly (FailVerdict | undefined)[]): FailVerdict | undefined {
  const [first, ...others] = failures.filter((failure) => failure !== undefined);
  return first && { ...first, others };
}

/** Returns an inconclusive verdict: the run did not get far enough, as on a busy machine. */
export function noVerdict(reason: string): TestVerdict {
  return { verdict: 'unknown', reason };
}

/** Returns an inconclusive verdict for suspicious behaviour. Passing reruns do not override it. */
export function suspiciousVerdict(reason: string): TestVerdict {
  return { verdict: 'unknown', reason, isSuspicious: true };
}

/** Returns the verdict for a failure that was observed, but whose retries did not finish. */
export function unconfirmedVerdict(reason: string): TestVerdict {
  return { verdict: 'unknown', reason, isSuspicious: true, isUnconfirmed: true };
}
