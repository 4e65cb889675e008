/** What a sweep learns from running a plan with a ledger. */
import type { Finding } from '../../../models';
import type { Unsynced } from '../../../src/base/disk/crashState';
import type { CallTrace } from '../../cluster/faults/fileCallTrap';
import type { ProvenFinding } from '../../stage';
import type { Attempt } from './points';

/** What an activity looks like without faults. */
export interface Trace extends CallTrace {
  readonly durationMs: number;
  /** The error, if the store rejected the activity's request. */
  readonly rejection: string | undefined;
}

/** What one step with a ledger gives. */
export interface StepOutcome {
  readonly defect: ProvenFinding | undefined;
  /** What was injected, in words. Absent if nothing was. */
  readonly fault?: string;
  /** The faults of an activity that were injected, with the states that they built. */
  readonly injected?: Attempt;
  /** Whether unsynced data was discarded. A store may risk that, yet must survive a kill. */
  readonly lostPower?: boolean;
  readonly unsynced?: Unsynced | undefined;
  /** For an activity without a fault: its points. */
  readonly trace?: Trace | undefined;
  /** The points of the recovery from a single fault. */
  readonly recovery?: readonly string[];
  /** What the step adds to the evidence. */
  readonly counts?: Readonly<Record<string, number>>;
}

/** The outcomes of a plan's steps, of which the later ones prevail, and what its cluster showed. */
export interface LedgerOutcome extends StepOutcome {
  readonly clusterName: string;
  /** A defect in a state that only POSIX allows, unless the plan asks for such states. */
  readonly warning: Finding | undefined;
  /** Whether the cluster can run deletes and leases. Absent if the plan does not want them. */
  readonly hasChurn: boolean | undefined;
  /** Why some syncs cannot be seen. */
  readonly blindReason: string | undefined;
  readonly mappedFiles: readonly string[];
}
