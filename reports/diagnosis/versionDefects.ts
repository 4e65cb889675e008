/** What the table of upstream issues says of the version of an etcd that is in use. */
import type { SharedAdvice } from '../../src/advice';
import { affects, compare, lineOf } from './upstream';
import { upstreamIssues } from './upstreamIssues';

/** Defects that a release of the same line repairs: against others an operator can do nothing. */
function repairsFor(version: string) {
  return upstreamIssues.flatMap((issue) => {
    const fix = issue.fixedIn?.find((one) => lineOf(one) === lineOf(version));
    return fix !== undefined && affects(issue, version) ? [{ ...issue, fix }] : [];
  });
}

/** One warning, in the words of the oldest version that has such defects; or none. */
export function knownDefects(
  members: readonly { readonly url: string; readonly version: string }[],
): readonly SharedAdvice[] {
  const affected = members
    .filter(({ version }) => repairsFor(version).length > 0)
    .sort((a, b) => compare(a.version, b.version));
  if (affected.length === 0) return [];
  const { version } = affected[0]!;
  const repairs = repairsFor(version);
  const fixes = repairs.map(({ fix }) => fix).sort(compare);
  return [
    {
      rule: 'known-defects',
      level: 'warning',
      urls: affected.map(({ url }) => url),
      what: `etcd ${version} has known defects, which ${fixes.at(-1)} no longer has`,
      remedies: repairs.map(({ id, title, fix }) => ({ what: `${fix} repairs ${id}: ${title}` })),
    },
  ];
}
