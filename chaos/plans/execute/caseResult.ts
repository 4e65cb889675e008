/** What one run of a plan gives, whether the model or a ledger has checked it. */
import { copyFile, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Script } from '../../../reports/result/runReport';
import type { Unsynced } from '../../../src/base/disk/crashState';
import { maskFile } from '../../../src/base/runtime/secretFiles';
import type { RunningCluster } from '../../cluster/targets/target';
import type { Plan, Step } from '../format/plan';
import type { LedgerOutcome } from '../ledger/outcome';
import type { Failure } from './failure';
import type { FeatureName } from '../format/features';

export type Phase = 'steps' | 'checks' | 'probes';

export interface CaseResult {
  readonly failure?: Failure;
  readonly script?: Script;
  /** Why the case ended without a verdict. */
  readonly doubt?: string;
  /** The first step whose request the store does not support. */
  readonly unsupported?: string | undefined;
  /** Why the case proves less than its plan means to. A search does not mind that. */
  readonly shortfall?: string | undefined;
  /** How many steps were begun. */
  readonly stepCount: number;
  /** The steps with the crash states that they built. Default: those of the plan. */
  readonly steps?: readonly Step[];
  /** What was unsynced at the last power failure, for shrinking its state. */
  readonly unsynced?: Unsynced | undefined;
  /** The labels of the changes that the power failures have undone. Default none. */
  readonly lost?: ReadonlySet<string>;
  /** Whether the cluster had run another plan before. Default false. */
  readonly isReused?: boolean;
  /** If so, the steps that do to a new cluster all that was done to this one. */
  readonly stepsOnCluster?: readonly Step[] | undefined;
  /** What a sweep learns from the run, if the plan has a ledger. */
  readonly ledger?: LedgerOutcome;
  /** The phase in which the case ended. */
  readonly phase: Phase;
  readonly lines: readonly string[];
  readonly used: ReadonlySet<FeatureName>;
  readonly counts: {
    readonly answered: number;
    readonly compared: number;
    readonly denied: number;
    /** The keys that were right in the final reads, and after the last restart. */
    readonly keys?: number;
    readonly keptKeys?: number;
    readonly events?: number;
    readonly notifications?: number;
    /** The watches that got fragments, and those whose stream ended for lack of a leader. */
    readonly fragmented?: number;
    readonly leaderless?: number;
    /** The watches that still lacked past events when progress was requested. */
    readonly behind?: number;
  };
}

export const noCounts = { answered: 0, compared: 0, denied: 0 };

export function unrunCase(doubt: string): CaseResult {
  return { doubt, stepCount: 0, phase: 'steps', lines: [], used: new Set(), counts: noCounts };
}

/** Returns the part of a plan that a run has begun, as it has run it. */
export function planAsRun(plan: Plan, { steps = plan.steps, stepCount }: CaseResult): Plan {
  return { ...plan, steps: steps.slice(0, stepCount) };
}

/** Copies the logs of a case that has failed. */
export async function keepLogs(cluster: RunningCluster, directory: string): Promise<void> {
  await mkdir(directory, { recursive: true });
  for (const { name } of cluster.members()) {
    const log = cluster.log(name);
    if (log === undefined) continue;
    const copy = join(directory, `${name}.log`);
    await copyFile(log, copy);
    maskFile(copy);
  }
}
