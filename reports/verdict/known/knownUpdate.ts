/**
 * Adds the findings of a run to the text of known.yaml.
 *
 * The file belongs to its users: it is edited in place, so comments, order, layout and reasons are
 * preserved. No entry is removed, because one run does not reach every defect, but one that is
 * too wide is narrowed. No entry is extended,
 * because the expiry date exists to make someone review the failure again.
 */
import { isSeq } from 'yaml';

import { isFailedRestore } from '../../result/checkNames';
import { decide } from '../decide';
import { diagnose } from '../diagnose';
import { isListedFor } from '../../defects/listedDefects';
import { releasesOf } from '../../defects/upstream';
import { upstreamIssues } from '../../defects/upstreamIssues';
import { parseKnownFailures, type MarkableReport, type KnownFailure } from './knownFailures';
import { readKnownFile } from './knownFile';
import { knownLine, expiryDateFrom } from './knownLines';
import { namesOfEntry } from './knownNames';
import { narrowed } from './narrowing';

export interface KnownUpdate {
  readonly text: string;
  /** What was changed, and what the user has to decide: one sentence each. */
  readonly messages: readonly string[];
}

/** Earlier versions wrote this above the defects of a release. New entries do not belong there. */
const HEADING = '# Expected in this release, but not seen when they were added';

/**
 * Adds the findings of one run, or of several with the newest first, to known.yaml. Throws a
 * `KnownFailuresError` if the text is invalid.
 */
export function updateKnown(
  text: string,
  input: MarkableReport | readonly MarkableReport[],
  today: string,
  acceptsRelease = true,
): KnownUpdate {
  const runs = [input].flat();
  const narrowing = narrowed(text, runs, today);
  const messages = [...narrowing.messages];
  text = withEntries(narrowing.text, narrowing.added);
  for (const run of runs) text = withFindings(text, run, today, messages);
  if (acceptsRelease) for (const run of runs) text = withRelease(text, run, today, messages);
  return { text, messages };
}

function withFindings(
  text: string,
  run: MarkableReport,
  today: string,
  messages: string[],
): string {
  const known = parseKnownFailures(text);
  // Use today's date, so that new entries do not expire early if the run is old.
  const decided = decide({ ...run, startedAt: today }, known, today);
  for (const result of decided.properties) {
    if (result.expiry) messages.push(`${result.expiry}: set a later date, or delete it`);
    if (isFailedRestore(result)) messages.push('a backup that does not restore cannot be accepted');
  }
  // An entry whose plans pass accepts nothing, and neither would a copy of it.
  const keyOf = (entry: KnownFailure): string => knownLine({ ...entry, reason: '', until: '' });
  const entries = diagnose(decided)
    .flatMap((cause) => cause.entries)
    .filter((entry) => !known.map(keyOf).includes(keyOf(entry)));
  messages.push(...new Set(entries.map(({ finding, reason }) => `added ${finding}: ${reason}`)));
  return withEntries(text, entries);
}

/** Adds one entry for the defects that we list for a release, since a later run may meet any. */
function withRelease(
  text: string,
  { properties, target }: MarkableReport,
  today: string,
  messages: string[],
): string {
  const isMixed = properties.some(
    ({ origin }) => origin && origin.target.version !== target.version,
  );
  const defects = upstreamIssues.filter((issue) => isListedFor(issue, target));
  const covered = parseKnownFailures(text).flatMap(namesOfEntry);
  if (isMixed || defects.every(({ id }) => covered.includes(id))) return text;
  const release = `etcd ${releasesOf(target).join(', ')}`;
  const losses = defects.filter(({ damagesData }) => damagesData);
  const reason = `all its known defects${losses.length > 0 ? ', including losses of data' : ''}`;
  messages.push(
    `added the release ${release}: ${reason}; delete that line to accept only the findings`,
    ...losses.map(({ id, title }) => `of those, ${id} loses or corrupts data: ${title}`),
  );
  return withEntries(text, [{ release, reason, until: expiryDateFrom(today) }]);
}

function withEntries(original: string, entries: readonly KnownFailure[]): string {
  if (entries.length === 0) return original;
  const text = asBlockList(original);
  const indent = /^ *(?=-\s)/m.exec(text)?.[0] ?? '';
  const lines = text === '' ? [] : text.replace(/\r?\n?$/, '').split(/\r?\n/);
  const position = lines.findIndex((line) => line.includes(HEADING));
  const added = entries.map((entry) => indent + knownLine(entry));
  lines.splice(position < 0 ? lines.length : position, 0, ...added);
  return [...lines, ''].join(original.includes('\r\n') ? '\r\n' : '\n');
}

/** Reformats a file to which no line can be added: one with a `[...]` list or a `...` marker. */
function asBlockList(text: string): string {
  const { document } = readKnownFile(text);
  const { contents, directives } = document;
  if (isSeq(contents) && contents.flow) contents.flow = false;
  else if (!directives!.docEnd) return text;
  directives!.docEnd = false;
  return document.toString({ lineWidth: 0 }).replace(/^\[\] ?/m, '');
}
