/** Checker options, stored in a history's metadata so that `crucible check` applies the same. */
import type { RunMetadata, JudgeOptions } from '../../../models';
import type { Workload } from '../workloads';

/** Returns the checker options known before the workload starts; even a killed run stores them. */
export function initialJudgeOptions(workload: Workload, watchers: number): JudgeOptions {
  const { model, revisionModel, rules = [], keys, compacts = false } = workload;
  const watchRules = watchers > 0 ? (['watch-complete', 'watches', 'watch-live'] as const) : [];
  // Only workloads that send etcd requests get structured responses, which can be malformed.
  const shapeRules = workload.vocabulary === 'etcd' ? (['response-shape'] as const) : [];
  const compactionRules = watchers > 0 && compacts ? (['watch-refused'] as const) : [];
  return {
    ...(model === undefined ? {} : { valueModel: model }),
    ...(revisionModel === undefined ? {} : { revisionModel }),
    rules: workload.demands
      ? [...shapeRules, ...workload.demands]
      : [
          ...shapeRules,
          ...rules,
          ...(['durable', 'headers', 'revisions', 'revisions-cluster'] as const),
          ...watchRules,
          ...compactionRules,
        ],
    keys,
  };
}

export interface EndOfRun extends Pick<RunMetadata, 'firstFinalProcess' | 'openWatches'> {
  readonly faults: number;
  /** Why revisions may have gaps; undefined when they have none. */
  readonly revisionGaps: string | undefined;
  /** Highest revision that the final reads saw, or 0 if none. */
  readonly revision: number;
  readonly hasWholePast: boolean;
}

/** Returns the full checker options, including the facts known only after the final reads. */
export function finalJudgeOptions(
  workload: Workload,
  watchers: number,
  end: EndOfRun,
): JudgeOptions {
  const { leaseOutliveMsMax } = workload;
  const { revisionGaps, revision, ...facts } = end;
  return {
    ...initialJudgeOptions(workload, watchers),
    ...facts,
    ...(leaseOutliveMsMax === undefined ? {} : { leaseOutliveMsMax }),
    ...(revisionGaps === undefined ? {} : { revisionGaps }),
    ...(revision > 0 ? { readUpTo: revision } : {}),
  };
}
