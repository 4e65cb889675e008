/** Defines an entry of the upstream issue table, and computes which releases an issue affects. */
import type { Category, Size, Trigger } from '../../models/check';

/** The trait of a failure that a test met, but was not written for. It matches no symptom. */
export const INCIDENTAL = 'incidental';

/** How a defect shows in a check, other than by a crash. A finding must match every set field. */
export interface Symptom {
  readonly check: string;
  /** The kinds of finding that match. Default: all except `hang`, which has many causes. */
  readonly kinds?: readonly string[];
  readonly traits?: readonly string[];
  readonly signature?: string;
  /** The kind of fault that must precede the failure, on any member: `kill`, `pause`. */
  readonly fault?: string;
  /** Set if other defects have the same symptom; a report then only suggests this issue. */
  readonly isAmbiguous?: true;
}

/** Patterns that identify an issue by the store's panic output, whichever check was running. */
export interface Panic {
  readonly reason: RegExp;
  readonly function?: RegExp;
  /**
   * Set if other defects cause the same panic. A match is then certain only if `traits` match and
   * the crash happened in one of the issue's checks; otherwise the issue is only suggested.
   */
  readonly isShared?: true;
  readonly traits?: readonly string[];
}

export interface UpstreamIssue {
  /** `owner/repository#number`, the id of a security advisory, or `etcd:NAME` if unreported. */
  readonly id: string;
  /** The id that earlier versions reported, such as that of a backport. It remains valid. */
  readonly formerId?: string;
  readonly title: string;
  /** Set if the defect is known to be more severe than the failures by which it is found. */
  readonly category?: Category;
  /** Set if it loses or corrupts stored data, which a user must hear of before accepting it. */
  readonly damagesData?: true;
  /** The checks that detect the defect. A string is short for `{ check: id }`. */
  readonly checks: readonly (string | Symptom)[];
  /** The situations in `chaos/plans/saved` that fail on every affected build. A race has none. */
  readonly savedPlans?: readonly string[];
  /** A trait that identifies the defect, whichever check was running. */
  readonly trait?: string;
  /** For a leak: the functions that allocate it. Whatever leaks beside them is another defect. */
  readonly allocations?: RegExp;
  /** For a leak: the largest size that we have measured in any affected release. */
  readonly size?: Size;
  /** The same for the gRPC proxy. */
  readonly proxySize?: Size;
  readonly panics?: readonly Panic[];
  /** The traits of the requests that cause the crash, whatever a release prints for it. */
  readonly crashTriggers?: readonly (readonly string[])[];
  /** Set if the maintainers document this behaviour, or have chosen to keep it. */
  readonly isIntended?: true;
  /** Set when only some deployments have the defect. */
  readonly deployment?: { readonly name?: RegExp; readonly memberCount?: number };
  /** Default: unknown. */
  readonly trigger?: Trigger;
  /** Whether Kubernetes sends the triggering requests. Default: unknown. */
  readonly isSentByKubernetes?: boolean;
  /** The first release of each line that is known to be affected, oldest first. Default: all. */
  readonly introducedIn?: readonly string[];
  /**
   * The first fixed release of each minor version, oldest first. An unlisted minor version has the
   * fix only if it is newer than all listed ones. An empty list means that none of `newestReleases`
   * has a fix. Undefined means that the fix is unknown.
   */
  readonly fixedIn?: readonly string[];
}

/** The list says nothing about earlier releases. */
const OLDEST_RELEASE = '3.4.0';

/** The newest etcd releases that the issues were checked against. 3.4.45 is the final 3.4. */
export const newestReleases = ['3.4.45', '3.5.37', '3.6.18', '3.7.5'] as const;

/** The day on which the issues and `newestReleases` were last compared with etcd's changelogs. */
export const UPSTREAM_CHECKED_ON = '2026-12-26';

/** Returns the release to recommend in the minor version of `version`: the newest known one. */
export function newestReleaseOf(version: string): string {
  const line = releaseLineOf(version);
  return newestReleases.find((release) => releaseLineOf(release) === line) ?? version;
}

export function isUnreported({ id }: UpstreamIssue): boolean {
  return id.startsWith('etcd:');
}

export function releaseLineOf(version: string): string {
  return version.split('.', 2).join('.');
}

export function compareVersions(a: string, b: string): number {
  return a.localeCompare(b, 'en', { numeric: true });
}

/** Whether `version` includes a commit; `releases` has its first release in each minor version. */
function includesChange(releases: readonly string[], version: string): boolean {
  const firstRelease =
    releases.find((release) => releaseLineOf(release) === releaseLineOf(version)) ??
    releases.at(-1);
  return firstRelease !== undefined && compareVersions(version, firstRelease) >= 0;
}

export function isFixedIn({ fixedIn = [] }: UpstreamIssue, version: string): boolean {
  return includesChange(fixedIn, version);
}

/** A defect applies until its fix is recorded. A pre-release counts as the release it leads to. */
export function affects(issue: UpstreamIssue, version: string): boolean {
  const { introducedIn = [OLDEST_RELEASE] } = issue;
  return includesChange(introducedIn, version) && !isFixedIn(issue, version);
}

/** Describes the affected and fixed versions, such as `since 3.5.0; fixed in 3.5.6`. */
export function describeVersions(issue: UpstreamIssue): string {
  const { introducedIn, fixedIn } = issue;
  const sinceText = introducedIn === undefined ? '' : `since ${introducedIn.join(', ')}; `;
  if (fixedIn === undefined) return `${sinceText}fix unknown`;
  if (fixedIn.length === 0)
    return `${sinceText}not fixed in any release up to ${newestReleases.at(-1)}`;
  const unfixed = newestReleases.filter((release) => affects(issue, release)).map(releaseLineOf);
  const unfixedText = unfixed.length === 0 ? '' : `; not fixed in ${unfixed.join(', ')}`;
  return `${sinceText}fixed in ${fixedIn.join(', ')}${unfixedText}`;
}
