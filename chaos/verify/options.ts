/** What `verify` is asked to do, and what its parts share. */
import type { CheckResult, TargetReport } from '../../reports';
import type { ProfileName } from '../profile';
import type { Announce } from '../schedule/announcer';
import type { Slot } from '../schedule/job';
import type { EarlierDefects } from '../stage/test';
import type { TargetChoice } from '../targets/makeTarget';
import type { Amount, Amounts } from './amounts';

export interface VerifyOptions {
  readonly target: TargetChoice;
  /** Whether to run only the steps of `quick.ts`. Default false. */
  readonly isQuick?: boolean;
  /** The steps of a quick run. Default: all. */
  readonly steps?: readonly string[] | undefined;
  /** Whether a full run makes the conformance table. Default true. */
  readonly hasTable?: boolean;
  /** The titles of the only rows that the table has. Default: all. */
  readonly rows?: readonly string[] | undefined;
  /** Whether a comparison repeats failed tests. An unsupported row then fails. Default false. */
  readonly isRerun?: boolean;
  readonly amounts: Amounts;
  /** Whether the user chose `amounts.cases`, even if it equals the default. Default false. */
  readonly hasCaseCount?: boolean;
  readonly workloads: readonly string[];
  /** Names of the situations to run. Default: all. */
  readonly situations?: readonly string[] | undefined;
  /** The time from now until the run must have ended. Default: no deadline. */
  readonly deadlineSeconds?: number | undefined;
  /** The kind of client that the store is tested for. Default `etcd`. */
  readonly profile?: ProfileName;
  readonly clients: number;
  /** Number of members. Default 3. */
  readonly memberCount?: number | undefined;
  /** Path of the `kube-apiserver` binary for the `apiserver` workload. */
  readonly apiServer?: string | undefined;
  /** Whether the report may accept findings, whose scripts then must not run. Default false. */
  readonly hasKnownFindings?: boolean;
  readonly earlier?: EarlierDefects | undefined;
  readonly seed: string;
  readonly directory: string;
  readonly signal: AbortSignal;
  readonly progress: {
    /** Replaces the status, which may have a line for each part. */
    update(text: string, parts?: readonly string[]): void;
    /** Prints a permanent line. */
    line(text: string): void;
  };
  /** Gets the results of a test when it has failed. Default: their findings are printed. */
  readonly announce?: Announce | undefined;
  readonly onTarget?: (target: TargetReport) => void;
  /** Runs the simulator, which is passed in because black-box tests must not know the store. */
  readonly simulate: (amount: Amount, slot: Slot) => Promise<CheckResult>;
}

export interface PartOptions extends VerifyOptions {
  readonly announce: Announce;
}
