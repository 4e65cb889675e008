/** What a search gives its triage. */
import type { Plan } from '../format/plan';
import type { CaseResult } from '../execute/caseResult';
import type { Failure } from '../execute/failure';
import type { ShrinkLimits } from '../shrink/shrinkPlan';
import type { Counterexample } from './defects';
import type { Budget } from './investigation';
import type { OtherBuild } from './otherBuild';
import type { RegisterOptions } from './register';
import type { KnownSymptoms } from './replay';
import type { RunsOptions } from './runs';

export interface TriageOptions
  extends ShrinkLimits, RegisterOptions, Pick<RunsOptions, 'executor' | 'mayReuse' | 'signal'> {
  /** The build with which this one is compared. Default none. */
  readonly otherBuild?: OtherBuild | undefined;
  /** Default: the cases run on `executor`, like all other plans. */
  readonly runCase?: RunCase | undefined;
  /** Where the plans and logs of defects are kept. */
  readonly directory: string;
  /** Adapts a stored plan to the target, or says why it cannot run there. Default: as it is. */
  readonly fit?: (plan: Plan) => Plan | string;
  /** If set, all other failures are ignored. */
  readonly isSought?: (failure: Failure) => boolean;
  /** What the shrinking of one failure may cost. It is `decisive` if a verdict waits for it. */
  readonly budgetOf: (failure: Failure, priority: Priority) => Budget;
  /** Whether several runs for one failure may overlap. */
  readonly isParallel: boolean;
  /** Whether there is time beyond the search's fixed work. Default: there is none. */
  readonly hasTime?: (() => boolean) | undefined;
  readonly onRun: () => void;
  /** A case whose failure did not recur, or is pending, has no verdict after all. */
  readonly onDoubt: (reason: string, found: Counterexample, caseNumber: number) => void;
}

export type Priority = 'decisive' | 'worst' | 'usual';

/** Runs a case, which goes on after failures with the `knownSymptoms` symptoms. */
export type RunCase = (
  plan: Plan,
  knownSymptoms: KnownSymptoms,
  onFailure: (found: Counterexample) => void,
) => Promise<CaseResult>;
