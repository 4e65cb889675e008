/** Runs the controls of `explore` on the plans of the defects that request sequences found. */
import type { Controls } from '../../../models/controls';
import { openBuild } from '../../baseline/build';
import { isInternalError } from '../../../src/basics/internalError';
import type { TargetChoice } from '../../targets/makeTarget';
import { unlessAborted } from '../../wait';
import { fittedOrReason } from '../../plans/format/fit';
import { parsePlan, type Shown } from '../../plans/format/planFile';
import { runControls, type ControlOptions } from '../../plans/search/controls';
import { replayOnce } from '../../plans/search/replay';
import type { Discovery } from './search';

interface MeasureOptions {
  readonly target: TargetChoice;
  readonly directory: string;
  readonly signal: AbortSignal;
  readonly progress: { update(text: string): void };
}

/** Sets the `controls` of each discovery that has a plan. */
export async function measure(
  discoveries: readonly Discovery[],
  { target, directory, signal, progress }: MeasureOptions,
): Promise<void> {
  const planned = discoveries.filter(({ plan }) => plan !== undefined);
  if (planned.length === 0 || signal.aborted) return;
  const build = await openBuild(target, { profile: 'etcd', directory, signal }).catch(
    (error: Error) => (isInternalError(error) ? Promise.reject(error) : undefined),
  );
  if (build === undefined) return;
  const options = { ground: build.groundUntil(signal), scope: build.scope, signal };
  for (const [i, discovery] of planned.entries()) {
    progress.update(`requests: control runs for finding ${i + 1} of ${planned.length}`);
    discovery.controls = await unlessAborted(controlsOf(discovery.plan!, options), signal);
  }
}

async function controlsOf(text: string, options: ControlOptions): Promise<Controls> {
  const { plan, shows } = parsePlan(text);
  // A sequence ends with the request that crashes, and the final checks must not crash for it.
  const sought: Shown = shows!.crash ? { ...shows!, phase: 'steps' } : shows!;
  // Another runner found this failure, so a run must first show how the runner of plans sees it.
  // That begins with a single member, on which all further runs are cheaper.
  for (const members of new Set([1, plan.cluster.members])) {
    const sized = fittedOrReason({ ...plan, cluster: { members } }, options.scope);
    if (typeof sized === 'string') continue;
    const { found } = await replayOnce(options.ground, sized, sought);
    if (found === undefined) continue;
    const { symptom, isTimeout } = found.failure;
    const seen = { ...sought, symptom, phase: found.phase };
    return runControls({ plan: sized, shows: seen, isTimeout }, options);
  }
  return {};
}
