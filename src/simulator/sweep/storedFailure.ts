/** The file format of a failed simulation. */
import type { SimPlan, SimViolation } from '..';

export interface StoredFailure {
  readonly format: 'crucible-failure';
  readonly version: 1;
  readonly plan: SimPlan;
  readonly violation: SimViolation;
  readonly hash: string;
  readonly events: number;
  /** A description of the kind of failure; absent in older files. */
  readonly triage?: string;
  /** Size of the plan before shrinking. */
  readonly original: { readonly faults: number; readonly operations: number };
  readonly shrinkRuns: number;
  readonly shrinkMs: number;
  /** Set if shrinking stopped at a limit, before the plan was minimal. */
  readonly isShrunkPartly?: true;
}
