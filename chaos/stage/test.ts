/** The shape of every cluster test: a name, a guarantee, required capabilities and a script. */
import type { Replay, StoredPlan } from '../../reports/changes';
import type { DiskModel } from '../../src/disk/crashState';
import type { Scope } from '../plans/draw/drawPlan';
import type { ProfileName } from '../workloads/profile';
import type { Turn } from '../schedule/job';
import type { Capability, Cluster } from '../targets/target';
import type { TargetChoice, TargetOptions } from '../targets/makeTarget';
import type { Stage } from './stage';
import type { TestVerdict } from './verdict';
import type { ActivityName } from '../plans/format/ledgerSteps';

export type Tag =
  /** The test runs as long as the user requests; its `seconds` field counts only overhead. */
  | 'timed'
  /** The test measures time or memory, so no other test runs at the same time. */
  | 'measured'
  /** The test can limit itself to Kubernetes' requests, so the Kubernetes profile includes it. */
  | 'kubernetes'
  /** The test generates many attempts, so it starts before the scripts. */
  | 'search'
  /** The test checks what nearly all others rely on, so it runs before them. */
  | 'basic'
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
  readonly work?: Partial<ExploreWork> | undefined;
}

export interface ExploreWork {
  /** How many cases must reach a verdict. Default 60, or 20 in a short run. */
  readonly cases: number;
  /** Whether there is time for more. Default: until the test's time is up. */
  readonly hasTime: () => boolean;
  /** The conditions that are known to fail, and would end many cases. Default none. */
  readonly flaws: readonly string[];
}

export interface EarlierDefects {
  /** The plans to replay. Of several with one signature, the most shrunk one is used. */
  readonly plans: readonly StoredPlan[];
  /** All names in known.yaml. A finding with one of them gets no control runs. Default none. */
  readonly accepted?: readonly string[] | undefined;
  /** Whether no case is derived from these plans, or from the saved ones. Default false. */
  readonly isBlind?: boolean | undefined;
  /** Whether no later run will get these plans as this one has shrunk them. Default false. */
  readonly isReadOnly?: boolean | undefined;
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
  /** Whether it is the accepted build of a nightly job, which excuses no defect. */
  readonly isAccepted: boolean;
  /** The names of the defects that we list for its release. */
  readonly listed: readonly string[];
  /** The activities in which the two builds sync or rename differently. Default none. */
  readonly changedActivities?: readonly ActivityName[];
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
