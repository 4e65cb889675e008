/** Prepares a search: finds out what its plans may use, and where they run. */
import { setMaxListeners } from 'node:events';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { StoredPlan } from '../../../reports/result/changes';
import { stopReasonOf, type Stage } from '../../stage';
import { makeTarget, type TargetOptions } from '../../cluster/targets/makeTarget';
import type { Scope } from '../draw/drawPlan';
import { survey } from './survey';
import { fittedOrReason, withRejectedFeatures } from '../draw/fit';
import { unrunCase } from '../execute/caseResult';
import type { EarlierDefects, SearchContext } from '../triage/earlier';
import type { OtherBuild } from '../triage/otherBuild';
import type { TriageOptions } from '../triage/options';
import { Executor, type ExecutorOptions } from '../execute/executor';

export interface OpenedExecutor {
  readonly scope: Scope;
  readonly executor: Executor;
  readonly directory: string;
  readonly signal: AbortSignal;
  /** Says why the search was stopped, if it was. */
  readonly stopReason: () => string | undefined;
}

/** Returns the defects that a search on this stage knows from the start. */
export function earlierOn(
  { target: { description } }: Stage,
  earlier: EarlierDefects = { plans: [] },
): TriageOptions['earlier'] {
  const isOwn = ({ target = description.target }: StoredPlan): boolean =>
    target === description.target;
  return { ...earlier, plans: earlier.plans.filter(isOwn) };
}

/** Returns the other build of a comparison, which runs plans as this executor does. */
export function otherBuildOf(
  { options }: Executor,
  stage: Stage,
  { otherBuild }: EarlierDefects = { plans: [] },
  clusterOptions: TargetOptions = {},
): OtherBuild | undefined {
  if (otherBuild === undefined) return undefined;
  const { side, choice, scope, fixedFlags, isAccepted, listed, sharedCrashes } = otherBuild;
  const executor = new Executor({
    ...options,
    fixedFlags,
    directory: join(options.directory, side),
    makeCluster: (place, own) =>
      makeTarget(choice, place, { ...own, ...clusterOptions }, options.signal),
  });
  return {
    run: async (plan, settings) => {
      const fitted = fittedOrReason(plan, withRejectedFeatures(scope));
      if (typeof fitted !== 'string') return executor.run(fitted, settings);
      return unrunCase(fitted);
    },
    isAccepted,
    listed,
    sharedCrashes,
    onDifference: (title) =>
      stage.options.onNotice?.(`${side === 'baseline' ? 'REGRESSION' : 'FIXED'}: ${title}`),
  };
}

/** Closes the stage, unless its cluster is a live one. The caller must dispose of the executor. */
export async function openExecutor(
  stage: Stage,
  context: SearchContext,
  search: ExecutorOptions['search'],
): Promise<OpenedExecutor> {
  const { directory = tmpdir(), signal: ofRun = new AbortController().signal } = stage.options;
  const { scope, ...store } = await survey(stage, context);
  const live = scope.isLive ? stage.cluster : undefined;
  if (live === undefined) await stage.close();
  // A search also stops when it has used up its allowance on a live cluster.
  const signal = AbortSignal.any([ofRun, live?.part?.spent ?? ofRun]);
  // Every waiting request adds listeners to this signal.
  setMaxListeners(0, signal);
  const executor = new Executor({
    ...context,
    ...store,
    ...scope,
    live,
    search,
    directory,
    signal,
  });
  const stopReason = (): string | undefined =>
    ofRun.aborted ? stopReasonOf(ofRun) : (signal.reason as Error | undefined)?.message;
  return { scope, executor, directory, signal, stopReason };
}
