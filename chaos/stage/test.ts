/** The shape of every cluster test: a name, a guarantee, required capabilities and a script. */
import type { Finding, FindingKind } from '../../models';
import type { TraceLine } from '../../reports';
import type { Replay, StoredPlan } from '../../reports/changes';
import type { Script } from '../../reports/runReport';
import type { DiskModel } from '../../src/disk/crashState';
import type { Scope } from '../plans/draw/drawPlan';
import type { ProfileName } from '../profile';
import type { Turn } from '../schedule/job';
import type { Capability, Cluster } from '../target';
import type { TargetChoice, TargetOptions } from '../targets/makeTarget';
import type { Stage } from './stage';
import type { StepMark } from './trace';

export type Tag =
  /** The test runs as long as the user requests; its `seconds` field counts only overhead. */
  | 'timed'
  /** The test measures time or memory, so no other test runs at the same time. */
  | 'measured'
  /** The test can limit itself to Kubernetes' requests, so the Kubernetes profile includes it. */
  | 'kubernetes'
  /** The test generates many attempts, so it starts before the scripts. */
  | 'search'
  /** The test works with any number of members, so `--members` applies to it. */
  | 'anySize'
  /** The test checks permissions, with users and roles that it creates itself. */
  | 'permissions';

/** Settings that apply to all tests of a run. */
export interface RunSettings {
  readonly seed: string;
  /** Duration of a test with the tag `timed`. It runs longer to do its minimum work. */
  readonly seconds: number;
  /** Whether to run a smaller version of the test, with the same checks. */
  readonly isShort: boolean;
  readonly profile: ProfileName;
  /** The number of members that the user chose for tests with the tag `anySize`. */
  readonly memberCount?: number | undefined;
  /** The one attempt of a search that the user wants repeated; see `Scenario.isPoint`. */
  readonly point?: string | undefined;
  /** The crash states that the user chose: those of an undo log, or that of a loop disk. */
  readonly disk?: DiskModel | 'loop' | undefined;
  /** The file of the one plan that the user wants `explore` to run. */
  readonly planFile?: string | undefined;
  /** The defects that the searches know from the start. Default none. */
  readonly earlier?: EarlierDefects | undefined;
  /** Lets workers start the target in a long search. Default: this process runs all cases. */
  readonly choice?: TargetChoice | undefined;
  /** Makes `explore` breadth first. Default: it is not. */
  readonly turn?: Turn | undefined;
}

export interface EarlierDefects {
  /** The plans to replay. Of several with one signature, the most shrunk one is used. */
  readonly plans: readonly StoredPlan[];
  /** All names in known.yaml. A finding with one of them gets no control runs. Default none. */
  readonly accepted?: readonly string[] | undefined;
  /** Whether no case is derived from these plans, or from the saved ones. Default false. */
  readonly isBlind?: boolean | undefined;
  /** The build that is asked about each failure. Default none. */
  readonly otherBuild?: ComparedBuild | undefined;
  readonly onReplays?: (replays: readonly Replay[]) => void;
}

/** It is plain data, since the searches of a worker process need it too. */
export interface ComparedBuild {
  readonly scope: Scope;
  readonly fixedFlags: readonly string[];
  readonly side: 'target' | 'baseline';
  readonly choice: TargetChoice;
  /** Whether it is the accepted build of a nightly job, which excuses no severe defect. */
  readonly isAccepted: boolean;
}

export type MakeCluster = (directory: string, clusterOptions: TargetOptions) => Promise<Cluster>;

export interface TestContext extends RunSettings {
  /** Starts another cluster, by default with the test's options. It is closed with the test. */
  readonly startCluster: (name: string, options?: TargetOptions) => Promise<Stage>;
  /** Describes another cluster with its files in `directory`. The test starts and removes it. */
  readonly makeCluster: MakeCluster;
}

/** A test on a cluster. `Result` is what `run` returns: by default, a single verdict. */
export interface ClusterTest<Result = TestVerdict> {
  /** Stable name, used in report ids and on the command line. */
  readonly name: string;
  /** The guarantee under test, in plain words. Reports use it as a title. */
  readonly promise: string;
  /** Required capabilities. If one is missing, the test is skipped and nothing is started. */
  readonly needs: readonly Capability[];
  /** Returns a reason to skip the test on a target, for conditions that `needs` cannot express. */
  readonly skipReason?: (target: Cluster, settings: RunSettings) => string | undefined;
  /** Cluster options. Default: three members with default settings. */
  readonly clusterOptions?: TargetOptions | ((settings: RunSettings) => TargetOptions);
  /** Approximate duration of the test. */
  readonly seconds: number;
  readonly tags?: readonly Tag[];
  /** How long the cluster may take to recover from a fault. Default 30,000 ms. */
  readonly healLimitMs?: number;
  run(stage: Stage, context: TestContext): Promise<Result>;
}

export function hasTag({ tags = [] }: Pick<ClusterTest, 'tags'>, tag: Tag): boolean {
  return tags.includes(tag);
}

export interface FailDetails {
  /** The request, watch or action that was wrong. Without one, the finding names no step. */
  readonly step?: StepMark | undefined;
  /** The kind of defect that this failure proves, if it differs from the test's default kind. */
  readonly kind?: FindingKind;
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
  /** Independent failures of the same run, each of another `kind`. Default none. */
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
