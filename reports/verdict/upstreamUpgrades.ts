/** Finds the etcd release that fixes the most findings of a run, using the upstream issue table. */
import type { RootCause } from './diagnose';
import { isEtcd, issueWithId, releasesOf, type TestedStore } from '../defects/upstream';
import {
  compareVersions,
  isFixedIn,
  releaseLineOf,
  newestReleases,
} from '../defects/upstreamIssue';

export interface FixingRelease {
  readonly version: string;
  /** The signatures of the findings that this release fixes. */
  readonly fixes: readonly string[];
}

export interface UpgradeAdvice {
  /** The target to upgrade, in a report of several targets. */
  readonly target?: string;
  readonly from: string;
  /** How many findings this store has, known ones included. */
  readonly findings: number;
  /** The newest known patch release. Missing if it fixes no finding. */
  readonly sameLine?: FixingRelease;
  /** The newest known release of the lowest minor version that fixes the most, if that is more. */
  readonly laterLine?: FixingRelease;
  /** Set when the store reports an etcd version but may not be etcd. */
  readonly assumesEtcd?: true;
}

/** Whether `version` fixes a finding. If several issues match it, all of them must be fixed. */
function isFixed({ upstream }: RootCause, version: string): boolean {
  if (upstream === undefined || upstream.isAmbiguous) return false;
  return [upstream.id, ...(upstream.alternatives ?? [])].every((id) =>
    isFixedIn(issueWithId(id)!, version),
  );
}

function bestRelease(
  versions: readonly string[],
  causes: readonly RootCause[],
  countToBeat: number,
) {
  let best: FixingRelease | undefined;
  for (const version of versions) {
    const fixes = causes.filter((one) => isFixed(one, version)).map(({ signature }) => signature);
    if (fixes.length > (best?.fixes.length ?? countToBeat)) best = { version, fixes };
  }
  return best;
}

function upgradeOf(
  causes: readonly RootCause[],
  runTarget: TestedStore | undefined,
): UpgradeAdvice | undefined {
  const stores = causes.flatMap(({ witness }) => witness.origin?.target ?? runTarget ?? []);
  const [store] = stores;
  // With mixed versions in a cluster, it is unclear which version has a defect.
  if (store === undefined || stores.some((one) => releasesOf(one).length !== 1)) return undefined;
  const from = stores.flatMap(releasesOf).sort(compareVersions).at(-1)!;
  const later = newestReleases.filter((release) => compareVersions(release, from) > 0);
  const patchReleases = later.filter((release) => releaseLineOf(release) === releaseLineOf(from));
  const sameLine = bestRelease(patchReleases, causes, 0);
  const laterLine = bestRelease(later, causes, sameLine?.fixes.length ?? 0);
  if (sameLine === undefined && laterLine === undefined) return undefined;
  const { target } = causes[0]!;
  return {
    ...(target !== undefined && { target }),
    from,
    findings: causes.length,
    ...(sameLine && { sameLine }),
    ...(laterLine && { laterLine }),
    ...(isEtcd(store) === 'maybe' && { assumesEtcd: true }),
  };
}

/** Returns upgrade advice for each target on which an upgrade fixes a finding. */
export function upgradeAdviceFor(
  causes: readonly RootCause[],
  runTarget?: TestedStore,
): readonly UpgradeAdvice[] {
  const byTarget = Map.groupBy(causes, ({ target }) => target ?? '');
  return [...byTarget.values()].flatMap((group) => upgradeOf(group, runTarget) ?? []);
}

/** Formats the advice: `Upgrading to 3.4.45 fixes 5 of these 9 findings; 3.7.5 fixes 7.` */
export function upgradeSentence(upgrade: UpgradeAdvice): string {
  const { target, from, findings, sameLine, laterLine, assumesEtcd } = upgrade;
  const { version, fixes } = (sameLine ?? laterLine)!;
  const fixed = findings === 1 ? 'this finding' : `${fixes.length} of these ${findings} findings`;
  const prefix = target === undefined ? '' : `${target}: `;
  const verb = assumesEtcd ? 'If this store is etcd, upgrading' : 'Upgrading';
  const first = `${prefix}${verb} to ${version} fixes ${fixed}`;
  if (sameLine === undefined) return `${first}; no ${releaseLineOf(from)} release has a known fix.`;
  if (laterLine === undefined) return `${first}.`;
  return `${first}; ${laterLine.version} fixes ${laterLine.fixes.length}.`;
}
