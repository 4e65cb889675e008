/** The ways in which people name a defect in known.yaml, and the names that no finding can have. */
import { cached } from '../../../src/base/helpers/cached';
import { isListedFor } from '../../defects/listedDefects';
import { currentName, idsOf, issueWithId } from '../../defects/upstream';
import { upstreamIssues } from '../../defects/upstreamIssues';
import type { KnownFailure } from './knownLines';

const ISSUE_URL =
  /^(?:https?:\/\/)?(?:www\.)?github\.com\/([\w.-]+\/[\w.-]+)\/(?:issues|pull)\/(\d+)\b/i;
const ADVISORY = /^(?:https?:\/\/\S+\/)?GHSA((?:-\w{4}){3})\/?$/i;
const ISSUE = /^((?:[\w.-]+\/)?[\w.-]+(?=#))?#?(\d+)$/;

/** Returns the id of the upstream issue that a number or a URL stands for, or else the name. */
export function canonicalName(name: string): string {
  const advisory = ADVISORY.exec(name)?.[1];
  if (advisory !== undefined) return `GHSA${advisory.toLowerCase()}`;
  const [, repository = '', number] = ISSUE_URL.exec(name) ?? ISSUE.exec(name) ?? [];
  if (number === undefined) return name;
  const ending = `${repository.toLowerCase()}#${number}`;
  const ids = upstreamIssues.flatMap(idsOf).filter((id) => id.endsWith(ending));
  const [only, ...others] = new Set(ids.map(currentName));
  return only !== undefined && others.length === 0 ? only : name;
}

/** Returns the names of the findings that an entry accepts. */
export const namesOfEntry = cached(({ finding, also = [], release }: KnownFailure) => {
  const store = { name: 'etcd', version: release?.slice('etcd '.length) ?? '' };
  const listed = upstreamIssues.filter((issue) => isListedFor(issue, store));
  return [finding ?? [], also, listed.map(({ id }) => id)].flat();
});

/** Says why no finding can have the name of this entry, if that is so. */
export function whyUnmatchable({ finding, promise }: KnownFailure): string | undefined {
  if (finding === undefined || /^(?:crash|stored):/.test(finding) || issueWithId(finding))
    return undefined;
  const advice = 'copy the entry from the report of the finding, or use --update-known';
  if (ISSUE.test(finding) || ADVISORY.test(finding) || /^https?:/.test(finding))
    return `raft-crucible cannot recognize that issue; ${advice}`;
  // An entry that is a plain string may also name a check.
  if (promise !== undefined) return undefined;
  if (/[*/]/.test(finding)) return 'a check id or a pattern needs the key "check"';
  return /^[A-Z]\w* \w+ \w+ /.test(finding)
    ? `that is a title, not a signature; ${advice}`
    : undefined;
}
