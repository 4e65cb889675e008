/**
 * Finds the upstream issue of a failure. Store, version and symptom must all match, and a crash
 * matches only by its panic or its shrunk requests, so that a new defect is never mistaken for an
 * old one.
 */
import type { Crash, Finding } from '../../models/check';
import type { TargetReport } from '../result/runReport';
import {
  affects,
  describeVersions,
  INCIDENTAL,
  isUnreported,
  type Panic,
  type Symptom,
  type UpstreamIssue,
} from './upstreamIssue';
import { upstreamIssues } from './upstreamIssues';

export interface Upstream {
  readonly id: string;
  readonly title: string;
  /** Missing if the defect is not reported upstream. */
  readonly url?: string;
  /** The affected and fixed versions as text, such as `fixed in 3.4.25, 3.5.8`. */
  readonly versions: string;
  /** The first fixed release of each minor version. Empty if unfixed, undefined if unknown. */
  readonly fixedIn?: readonly string[];
  /** A caveat to print with the match, such as `if this store is etcd`. */
  readonly condition?: string;
  /** The ids of other issues that match equally well. */
  readonly alternatives?: readonly string[];
  /** Whether a defect without a listed upstream issue could have the same symptom. */
  readonly isAmbiguous?: true;
  /** Set if the maintainers document this behaviour, or have chosen to keep it. */
  readonly isIntended?: true;
}

/** An issue whose symptom matches a finding, regardless of the store's version. */
export type Candidate = Pick<Upstream, 'id' | 'isAmbiguous'>;

export type TestedStore = Pick<TargetReport, 'name' | 'version' | 'members' | 'hasOwnApi'> &
  Partial<Pick<TargetReport, 'memberCount'>>;

/** etcd versions that other stores, including the reference store, report as their API level. */
const emulatedVersions = ['3.4.0', '3.4.31'];

/** A longer sequence has traits that have nothing to do with its crash. */
const SHRUNK_STEPS_MAX = 4;

export function issueWithId(id: string | undefined): UpstreamIssue | undefined {
  return (
    upstreamIssues.find((issue) => issue.id === id) ??
    upstreamIssues.find((issue) => id !== undefined && issue.formerId === id)
  );
}

export function idsOf({ id, formerId }: UpstreamIssue): readonly string[] {
  return formerId === undefined ? [id] : [id, formerId];
}

/** Replaces the former id of an issue with its current one, and keeps any other name. */
export function currentName(name: string): string {
  return issueWithId(name)?.id ?? name;
}

export function describeIssue(issue: UpstreamIssue): Upstream {
  const { id, title, fixedIn, isIntended } = issue;
  const path = id.includes('#')
    ? id.replace('#', '/issues/')
    : `etcd-io/etcd/security/advisories/${id}`;
  const versions = describeVersions(issue);
  return {
    id,
    title,
    ...(!isUnreported(issue) && { url: `https://github.com/${path}` }),
    versions: isUnreported(issue) ? `no upstream issue is known; ${versions}` : versions,
    ...(fixedIn && { fixedIn }),
    ...(isIntended && { isIntended }),
  };
}

/** Whether the store is etcd: `maybe` if it only reports an etcd version. */
export function isEtcd({ name, version = '' }: TestedStore): 'yes' | 'maybe' | 'no' {
  if (name === 'etcd' || /^image:(?:.*\/)?etcd(?:[:@][^/]*)?$/.test(name)) return 'yes';
  return /^(?:endpoints$|etcd )/.test(name) && !emulatedVersions.includes(version) ? 'maybe' : 'no';
}

/** Returns the etcd releases that the members ran, including pre-releases. */
export function releasesOf({ version = '', members = [] }: TestedStore): readonly string[] {
  const versions = [...version.split(', '), ...members.flatMap(({ versions }) => versions)];
  return [...new Set(versions)].filter((text) => /^3\.\d+\.\d+/.test(text));
}

function matchForStore(
  issue: UpstreamIssue,
  store: TestedStore,
  size: number | undefined,
): Upstream | undefined {
  const { name, memberCount = size } = issue.deployment ?? {};
  if (name?.test(store.name) === false || memberCount !== size) return undefined;
  if (issue.id.startsWith('k3s-io/kine')) {
    // kine reports the version of the etcd that it emulates, never its own.
    const condition = 'if this kine version is affected';
    return /\bkine\b/i.test(store.name) ? { ...describeIssue(issue), condition } : undefined;
  }
  const etcdMatch = isEtcd(store);
  if (etcdMatch === 'no' || !releasesOf(store).some((v) => affects(issue, v))) return undefined;
  const upstream = describeIssue(issue);
  return etcdMatch === 'yes' ? upstream : { ...upstream, condition: 'if this store is etcd' };
}

function symptomsOf({ checks }: UpstreamIssue, checkId: string): readonly Symptom[] {
  return checks
    .map((entry): Symptom => (typeof entry === 'string' ? { check: entry } : entry))
    .filter(({ check }) => check === checkId);
}

function hasTraits({ traits = [] }: Finding, requiredTraits: readonly string[] = []): boolean {
  return requiredTraits.every((trait) => traits.includes(trait));
}

function hasSymptom(finding: Finding, { kinds, traits, signature, fault }: Symptom): boolean {
  const signatures = [finding.signature, ...(finding.leak?.otherSignatures ?? [])];
  return (
    (kinds?.includes(finding.kind) ?? finding.kind !== 'hang') &&
    hasTraits(finding, traits) &&
    (signature === undefined || signatures.includes(signature)) &&
    !hasTraits(finding, [INCIDENTAL]) &&
    (fault === undefined || `${finding.fault?.name} `.startsWith(`${fault} `))
  );
}

/** Returns the source of each pattern in the table of issues that matches a panic message. */
export function reasonPatternsOf(message: string): readonly string[] {
  const all = upstreamIssues.flatMap(({ panics = [] }) => panics);
  return all.filter(({ reason }) => reason.test(message)).map(({ reason }) => reason.source);
}

function hasPanic(crash: Crash, panic: Panic): boolean {
  const { reason = '', reasonPatterns = [], function: functionName = '' } = crash;
  const hasReason = panic.reason.test(reason) || reasonPatterns.includes(panic.reason.source);
  return hasReason && (panic.function?.test(functionName) ?? true);
}

function candidateOf(issue: UpstreamIssue, checkId: string, finding: Finding): Candidate | false {
  const { id, panics = [], crashTriggers = [] } = issue;
  const symptoms = symptomsOf(issue, checkId);
  const { crash, counts, traits: own = [] } = finding;
  if (finding.leak?.mainAllocations.some((name) => issue.allocations?.test(name) === false))
    return false;
  if (issue.trait !== undefined && own.includes(issue.trait)) return { id };
  // A plan that the deadline left unshrunk may have the traits by chance.
  const isUnshrunk = counts?.['replays'] === 0;
  if (crash === undefined) {
    const symptom = symptoms.find((entry) => hasSymptom(finding, entry));
    const isAmbiguous = symptom?.isAmbiguous === true || isUnshrunk;
    return symptom !== undefined && { id, ...(isAmbiguous && { isAmbiguous }) };
  }
  const isShrunk = !isUnshrunk && (counts?.['steps'] ?? Infinity) <= SHRUNK_STEPS_MAX;
  if (isShrunk && crashTriggers.some((traits) => hasTraits(finding, traits))) return { id };
  const matching = panics.filter((entry) => hasPanic(crash, entry));
  if (matching.length === 0) return false;
  if (!matching[0]!.isShared) return { id };
  // If a finding has no trait but its symptom, nothing is known about the requests of its plan.
  const hasUnknownCause = counts?.['reproduced'] === 0 && own.length <= 1;
  if (symptoms.length === 0 || hasUnknownCause) return { id, isAmbiguous: true };
  const hasCause = matching.some(({ traits }) => hasTraits(finding, traits));
  return hasCause && { id, ...(isUnshrunk && { isAmbiguous: true }) };
}

export function candidateIssues(checkId: string, finding: Finding): readonly Candidate[] {
  // An issue that is accepted with its plan must not cover a failure that differs from that plan.
  const excluded = finding.crash ? [] : (finding.differsFrom ?? []).map(currentName);
  return upstreamIssues
    .filter((issue) => !excluded.includes(issue.id) && !('isShownBy' in issue))
    .flatMap((issue) => candidateOf(issue, checkId, finding) || []);
}

/** Returns the size of a finding's cluster, if a search has chosen it. */
export function clusterSizeOf({ attempt, counts }: Finding): number | undefined {
  return attempt?.memberCount ?? counts?.['clusterSize'];
}

/** Returns the first candidate issue that affects this store and version. */
export function upstreamOf(
  candidates: readonly Candidate[],
  store: TestedStore,
  clusterSize = store.memberCount,
): Upstream | undefined {
  const [first, ...others] = candidates.flatMap((candidate) => {
    const issue = issueWithId(candidate.id);
    const upstream = issue && matchForStore(issue, store, clusterSize);
    return upstream === undefined ? [] : [{ ...candidate, ...upstream }];
  });
  if (first === undefined) return undefined;
  const alternatives = others.map(({ id }) => id);
  const conditions = [
    first.condition,
    others.length > 0 && `or ${alternatives.join(' or ')}, with the same symptom`,
    first.isAmbiguous && 'or another defect with the same symptom',
  ].filter(Boolean);
  if (conditions.length === 0) return first;
  return { ...first, condition: conditions.join('; '), ...(others.length > 0 && { alternatives }) };
}

/** Returns the text that follows the issue id: affected versions and any condition. */
export function upstreamDetails({ versions, condition }: Upstream): string {
  return condition === undefined ? versions : `${versions} (${condition})`;
}
