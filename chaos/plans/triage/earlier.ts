/** What a search knows from the start: the defects of earlier runs, and the other build. */
import type { KnownFailure } from '../../../reports';
import type { Replay, StoredPlan } from '../../../reports/result/changes';
import type { RunSettings, TestContext } from '../../stage';
import type { TargetChoice } from '../../cluster/targets/makeTarget';
import type { Scope } from '../draw/drawPlan';
import type { ActivityName } from '../format/ledgerSteps';

export type SearchSettings = RunSettings<EarlierDefects>;
export type SearchContext = TestContext<EarlierDefects>;

export interface EarlierDefects {
  /** The plans to replay. Of several with one signature, the most shrunk one is used. */
  readonly plans: readonly StoredPlan[];
  /** All names in known.yaml. A finding with one of them gets no control runs. Default none. */
  readonly accepted?: readonly string[] | undefined;
  /** Whether no case is derived from these plans, or from the saved ones. Default false. */
  readonly isBlind?: boolean | undefined;
  /** The entries of known.yaml that have not expired. Default none. */
  readonly entries?: readonly KnownFailure[] | undefined;
  /**
   * What becomes of the plans. Without a later reader they are `dropped`. The default is that they
   * are `kept` as far as they got. For known.yaml they are `finished`, whatever that costs.
   */
  readonly planUse?: 'dropped' | 'kept' | 'finished' | undefined;
  /** Whether the comparison of failures with these plans has a time limit. Default false. */
  readonly limitsComparisons?: boolean | undefined;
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
  /** The signatures of the panics that the records of both builds have. Default none. */
  readonly sharedCrashes?: readonly string[];
  /** The activities in which the two builds sync or rename differently. Default none. */
  readonly changedActivities?: readonly ActivityName[];
}
