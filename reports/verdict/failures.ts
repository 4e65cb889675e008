/** The failed checks of a run, each with its finding and its upstream issue. */
import type { Finding } from '../../models/check';
import type { CliInvocation } from '../result/invocation';
import { upgrade } from './legacy/upgrade';
import { checkIdOf } from '../result/checkNames';
import type { NamedHistory, PropertyResult, RunReport } from '../result/runReport';
import { isRefuted } from '../defects/listedDefects';
import {
  candidateIssues,
  clusterSizeOf,
  issueWithId,
  upstreamOf,
  type Candidate,
  type TestedStore,
  type Upstream,
} from '../defects/upstream';

/** The fields of a `RunReport` that the diagnosis reads. Only the results are required. */
export interface DiagnosisInput extends Pick<RunReport, 'properties' | 'replays'> {
  readonly target?: TestedStore;
  readonly histories?: readonly NamedHistory[];
  readonly command?: string;
  readonly invocation?: CliInvocation | undefined;
  readonly startedAt?: string;
}

export interface CheckFailure {
  readonly property: PropertyResult;
  readonly finding: Finding;
  readonly upstream: Upstream | undefined;
  /** The failure that probably caused this one. Inferred only for runs stored by older versions. */
  readonly explainedBy?: PropertyResult | undefined;
}

export function failuresOf(run: DiagnosisInput): readonly CheckFailure[] {
  const failedResults = run.properties.filter(({ verdict }) => verdict === 'fail');
  const upstreamFor = (
    { origin, finding, target }: PropertyResult,
    issues: readonly Candidate[],
  ) => {
    const store = origin?.target ?? run.target;
    const possible = issues.filter(({ id }) => !isRefuted(id, run, target));
    return store && upstreamOf(possible, store, finding && clusterSizeOf(finding));
  };
  const withFindings = failedResults.flatMap((property): readonly CheckFailure[] => {
    const { finding } = property;
    if (finding === undefined) return [];
    const upstream = upstreamFor(property, candidateIssues(checkIdOf(property), finding));
    const category = upstream?.condition ? undefined : issueWithId(upstream?.id)?.category;
    return [{ property, finding: category ? { ...finding, category } : finding, upstream }];
  });
  const legacyResults = failedResults.filter(({ finding }) => finding === undefined);
  const upgraded = [...upgrade(legacyResults, run)].map(([property, { issues, ...rest }]) => {
    const candidates = issues.map((id) => ({ id }));
    return { property, ...rest, upstream: upstreamFor(property, candidates) };
  });
  return [...withFindings, ...upgraded];
}
