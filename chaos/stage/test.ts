/** The shape of every cluster test: a name, a guarantee, required capabilities and a script. */
import type { DiskModel } from '../../src/base/disk/crashState';
import type { ProfileName } from './workloads/profile';
import type { Turn } from '../time/schedule/job';
import type { Capability, Cluster } from '../cluster/targets/target';
import type { TargetChoice, TargetOptions } from '../cluster/targets/makeTarget';
import type { Stage } from './stage';
import type { TestVerdict } from './verdict';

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

/** Settings that apply to all tests of a run. Only the searches look into `Earlier`. */
export interface RunSettings<Earlier = unknown> {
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
  readonly earlier?: Earlier | undefined;
  /** Lets workers start the target in a long search. Default: this process runs all cases. */
  readonly choice?: TargetChoice | undefined;
  /** Makes `explore` breadth first. Default: it is not. */
  readonly turn?: Turn | undefined;
  readonly work?: Partial<ExploreWork> | undefined;
}

export interface ExploreWork {
  /** Whether a plan may have several rounds and closing steps. Default true. */
  readonly mayBeLong?: boolean;
  /** How many cases must reach a verdict. Default 60, or 20 in a short run. */
  readonly cases: number;
  /** Whether there is time for more. Default: until the test's time is up. */
  readonly hasTime: () => boolean;
  /** The conditions that are known to fail, and would end many cases. Default none. */
  readonly flaws: readonly string[];
}

export type MakeCluster = (directory: string, clusterOptions: TargetOptions) => Promise<Cluster>;

export interface TestContext<Earlier = unknown> extends RunSettings<Earlier> {
  /** Starts another cluster, by default with the test's options. It is closed with the test. */
  readonly startCluster: (name: string, options?: TargetOptions) => Promise<Stage>;
  /** Describes another cluster with its files in `directory`. The test starts and removes it. */
  readonly makeCluster: MakeCluster;
}

/** A test on a cluster. `Result` is what `run` returns: by default, a single verdict. */
export interface ClusterTest<Result = TestVerdict, Earlier = unknown> {
  /** Stable name, used in report ids and on the command line. */
  readonly name: string;
  /** The guarantee under test, in plain words. Reports use it as a title. */
  readonly promise: string;
  /** Required capabilities. If one is missing, the test is skipped and nothing is started. */
  readonly needs: readonly Capability[];
  /** Returns a reason to skip the test on a target, for conditions that `needs` cannot express. */
  readonly skipReason?: (target: Cluster, settings: RunSettings<Earlier>) => string | undefined;
  /** Cluster options. Default: three members with default settings. */
  readonly clusterOptions?: TargetOptions | ((settings: RunSettings<Earlier>) => TargetOptions);
  /** Approximate duration of the test. */
  readonly seconds: number;
  readonly tags?: readonly Tag[];
  /** How long the cluster may take to recover from a fault. Default 30,000 ms. */
  readonly healLimitMs?: number;
  run(stage: Stage, context: TestContext<Earlier>): Promise<Result>;
}

export function hasTag({ tags = [] }: Pick<ClusterTest, 'tags'>, tag: Tag): boolean {
  return tags.includes(tag);
}
