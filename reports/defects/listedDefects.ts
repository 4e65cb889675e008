/** Says which listed defects a build has: by its release, and by the plans that ran on it. */
import type { Finding } from '../../models/check';
import { checkNameOf } from '../result/checkNames';
import type { RunReport } from '../result/runReport';
import { namedDefects, type NamedDefect } from './namedDefects';
import {
  candidateIssues,
  clusterSizeOf,
  currentName,
  describeIssue,
  issueWithId,
  upstreamOf,
  type TestedStore,
  type Upstream,
} from './upstream';
import type { UpstreamIssue } from './upstreamIssue';

/** Whether the store is certainly a release of etcd with this defect, in a cluster of some size. */
export function isListedFor({ id, deployment }: UpstreamIssue, store: TestedStore): boolean {
  const upstream = upstreamOf([{ id }], store, deployment?.memberCount);
  return upstream !== undefined && upstream.condition === undefined;
}

/** Returns those defects of the store's release that `listedNamesOf` can name. */
export function defectsListedFor(store: TestedStore): readonly NamedDefect[] {
  return namedDefects.filter((defect) => isListedFor(defect, store));
}

/**
 * A regression gets no name. A failure that differs from a stored plan gets one only if the run has
 * seen its cause.
 */
export function listedNamesOf(finding: Finding): readonly string[] {
  if (finding.builds?.outcome === 'only') return [];
  const matches = ({ isShownBy, isCauseOf }: NamedDefect): boolean =>
    isCauseOf?.(finding) === true || (finding.differsFrom === undefined && isShownBy(finding));
  return namedDefects.filter(matches).map(({ id }) => id);
}

/** Returns the defects whose cause the run has seen in this finding. */
export function seenCausesOf(finding: Finding): readonly string[] {
  return namedDefects.filter(({ isCauseOf }) => isCauseOf?.(finding)).map(({ id }) => id);
}

/** Returns the first defect of the store's release by whose name known.yaml accepts a finding. */
export function namedDefectOf(
  finding: Finding,
  store: TestedStore,
  isAbsent: (id: string) => boolean,
): Upstream | undefined {
  const names = listedNamesOf(finding).filter((id) => !isAbsent(id));
  const defect = defectsListedFor(store).find(({ id }) => names.includes(id));
  return defect && describeIssue(defect);
}

/** Returns the id of the defect that a failure certainly matches on the store's release. */
export function listedDefectOf(
  checkId: string,
  finding: Finding,
  // The size in the report of a store says nothing about the cluster of this failure.
  { memberCount: _, ...store }: TestedStore,
): string | undefined {
  const upstream = upstreamOf(candidateIssues(checkId, finding), store, clusterSizeOf(finding));
  if (upstream !== undefined && upstream.condition === undefined) return upstream.id;
  return defectsListedFor(store).find((one) => one.isShownBy(finding) || one.isCauseOf?.(finding))
    ?.id;
}

/** Returns the saved situations that fail on every build with this defect. */
export function savedPlansOf(id: string): readonly string[] {
  return issueWithId(id)?.savedPlans ?? [];
}

/**
 * Whether a run shows that its build lacks the defect with this name: a saved plan of it passed, or
 * all of its stored plans did. `target` selects the build in a merged report.
 */
export function isRefuted(
  name: string,
  { properties, replays = [] }: Pick<RunReport, 'properties' | 'replays'>,
  target?: string,
): boolean {
  const saved = savedPlansOf(name).map((plan) => `situations/${plan}`);
  const results = properties.filter(
    (one) => one.target === target && saved.includes(checkNameOf(one)),
  );
  if (results.some(({ verdict }) => verdict === 'fail')) return false;
  // A pass has a reason only if it lacks the proof that its event occurred.
  if (results.some(({ verdict, reason }) => verdict === 'ok' && !reason)) return true;
  const stored = replays.filter(
    (one) => one.target === target && one.names.map(currentName).includes(name),
  );
  return stored.length > 0 && stored.every(({ outcome }) => outcome === 'fixed');
}
