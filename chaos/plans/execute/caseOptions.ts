/** The settings of one run of a plan against the model. */
import type { Phase } from './caseResult';
import type { Failure } from './failure';
import type { ModelOptions } from './checking/responses';
import type { FeatureName } from '../format/features';

export interface CaseOptions extends ModelOptions {
  /** Whether a failure is a known defect. The case then goes on, if it can. */
  readonly isKnown: (failure: Failure, used: ReadonlySet<FeatureName>) => boolean;
  /** The phase of the failure that is sought. Later ones are left out. Default: none is. */
  readonly lastPhase?: Phase;
  /** The symptom that is sought. It is checked even if a failed row has switched its field off. */
  readonly soughtSymptom?: string | undefined;
  /** Whether member 0 is the cluster's first one, and not its leader. Default false. */
  readonly keepsOrder?: boolean;
  /** Whether a request that the store does not support ends the case. Default false. */
  readonly needsEveryStep?: boolean;
}
