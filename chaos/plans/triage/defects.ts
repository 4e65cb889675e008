/**
 * The names of a failure on its way to the report. A run of a plan ends in a `Failure`. With that
 * plan, it is a `Counterexample`. Once the triage has confirmed it, it is a `Defect`.
 */
import type { Finding } from '../../../models';
import type { BuildRuns, Tally } from '../../../models/check';
import type { Script } from '../../../reports/result/runReport';
import { panicFields } from '../../stage/checks/crash';
import type { Plan } from '../format/plan';
import type { Shown } from '../format/planFile';
import type { CaseResult, Phase } from '../execute/caseResult';
import type { Failure } from '../execute/failure';
import type { FeatureName } from '../format/features';

export interface Counterexample extends Pick<CaseResult, 'unsynced' | 'lost' | 'stepsOnCluster'> {
  /** The plan up to the failure. */
  readonly plan: Plan;
  readonly failure: Failure;
  readonly used: ReadonlySet<FeatureName>;
  readonly script?: Script;
  readonly lines: readonly string[];
  readonly phase: Phase;
  /** Whether an earlier step had the same symptom, which a run of the plan would show first. */
  readonly isShadowed?: boolean;
}

export interface Defect extends Counterexample {
  /** How often the plan was run again, and how many of those runs failed in the same way. */
  readonly replays: Tally;
  /** The conditions without which the plan passes. Missing until they have been measured. */
  readonly trigger?: readonly string[] | undefined;
  /** Whether the plan always fails, and its shrinking came to an end. */
  readonly isMinimal: boolean;
  /** For an unfinished plan: hashes of the smaller ones that passed, which need no further run. */
  readonly tried?: readonly string[] | undefined;
  readonly builds?: BuildRuns | undefined;
  /** Set if no time was left to tell it from the stored defects. */
  readonly isPossiblyNew?: boolean;
  /** The number of the case that showed it first, from 1; 0 if a stored plan did. */
  readonly caseNumber: number;
  readonly seconds: number;
  /** Where the plan is stored. */
  readonly planFile: string;
  /** What the triage has changed in the names of its finding. */
  readonly names?: Partial<
    Pick<Finding, 'signature' | 'formerSignature' | 'aliases' | 'differsFrom'>
  >;
  /** Set if the defect needed no shrinking: its plan is stored, or its name or build excuses it. */
  readonly knownBy?: 'plan' | 'name' | 'build';
  /** The file of its stored plan, unless this run has taken that further. */
  readonly storedText?: string | undefined;
}

/** What a plan file says about its defect, apart from its name. */
export type DefectFacts = Omit<Shown, 'signature' | 'title'>;

export function factsOfDefect(
  defect: Omit<Defect, 'caseNumber' | 'seconds' | 'planFile'>,
): DefectFacts {
  const { failure, replays, phase, isMinimal, trigger, tried } = defect;
  const { symptom, crash, kind } = failure;
  return {
    ...replays,
    symptom,
    category: kind.category,
    phase,
    isMinimal,
    ...(crash && { crash: panicFields(crash) }),
    ...(trigger && { trigger }),
    ...(tried?.length && { tried }),
  };
}

/** Returns a counterexample whose shrinking has not come to an end. */
export function unfinished<Found extends Counterexample>(found: Found): Found {
  return { ...found, plan: { ...found.plan, isUnfinished: true } };
}
