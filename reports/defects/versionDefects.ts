/** Looks up the version of a live etcd cluster in the table of upstream issues. */
import type { SharedAdvice } from '../../src/etcd/advice';
import { counted } from '../../src/base/helpers/words';
import { affects, compareVersions, newestReleaseOf, releaseLineOf } from './upstreamIssue';
import { upstreamIssues } from './upstreamIssues';

/** Returns the version's defects that a patch release fixes; the rest affect nearly all users. */
function fixesFor(version: string, memberCount: number) {
  return upstreamIssues.flatMap((issue) => {
    const fix = issue.fixedIn?.find((release) => releaseLineOf(release) === releaseLineOf(version));
    const applies = (issue.deployment?.memberCount ?? memberCount) === memberCount;
    return fix !== undefined && applies && affects(issue, version) ? [{ ...issue, fix }] : [];
  });
}

/** Returns at most one warning: for the oldest etcd version in use that has fixable defects. */
export function knownDefects(
  members: readonly { readonly url: string; readonly version: string }[],
): readonly SharedAdvice[] {
  const affectedMembers = members
    .filter(({ version }) => fixesFor(version, members.length).length > 0)
    .sort((a, b) => compareVersions(a.version, b.version));
  if (affectedMembers.length === 0) return [];
  const { version } = affectedMembers[0]!;
  const fixes = fixesFor(version, members.length);
  const newest = newestReleaseOf(version);
  const upgrade = `upgrade to ${newest}, the newest known ${releaseLineOf(version)} release`;
  return [
    {
      rule: 'known-defects',
      level: 'warning',
      urls: affectedMembers.map(({ url }) => url),
      what: `etcd ${version} has ${counted(fixes.length, 'known defect')} that ${newest} fixes`,
      details: fixes.map(({ id, title, fix }) => `${fix} fixes ${id}: ${title}`),
      remedies: [{ what: upgrade }],
    },
  ];
}
