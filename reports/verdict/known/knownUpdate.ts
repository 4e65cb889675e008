/**
 * Adds the findings of a run to the text of known.yaml.
 *
 * The file belongs to its users: it is edited in place, so comments, order, layout and reasons are
 * preserved. No entry is removed, because one run does not reach every defect. No entry is
 * extended, because the expiry date exists to make someone review the failure again.
 */
import { isMap, isSeq, type Scalar } from 'yaml';

import { isFailedRestore } from '../../result/drills';
import { decide } from '../decide';
import { diagnose, separateCauses, type RootCause } from '../diagnose';
import { isListedFor } from '../../defects/listedDefects';
import { releasesOf } from '../../defects/upstream';
import { upstreamIssues } from '../../defects/upstreamIssues';
import {
  dependsOnOrder,
  namesOf,
  targetNameIn,
  withoutKnownMarks,
  type MarkableReport,
  type KnownFailure,
} from './knownFailures';
import { parseKnownFailures, readKnownFile, type ParsedEntry } from './knownFile';
import { knownLine, expiryDateFrom, yamlScalar } from './knownLines';
import { namesOfEntry } from './knownNames';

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
  const messages: string[] = [];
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
  // Use today's date, so that new entries do not expire early if the run is old.
  const report = { ...withoutKnownMarks(run), startedAt: today };
  const causes = separateCauses(report);
  let updatedText = text;
  // Edit from the end, so that the positions of the other entries stay valid.
  for (const parsed of readKnownFile(text).entries.toReversed()) {
    const { promise } = parsed.entry;
    const signature = signatureFor(parsed.entry, causes, report);
    if (signature !== undefined) {
      updatedText = replaceWithSignature(updatedText, parsed, signature);
      messages.unshift(`replaced check id ${promise} with finding ${signature}`);
    } else if (/^requests[a-z-]*-(?:alive|\d+)$/.test(promise ?? '')) {
      messages.unshift(`kept entry ${promise}: it matched nothing and can hide new failures`);
    }
  }
  const known = parseKnownFailures(updatedText);
  const decided = decide(report, known, today);
  for (const result of decided.properties) {
    if (result.expiry) messages.push(`${result.expiry}: set a later date, or delete it`);
    if (isFailedRestore(result)) messages.push('a backup that does not restore cannot be accepted');
  }
  // An entry whose plans pass accepts nothing, and neither would a copy of it.
  const keyOf = (entry: KnownFailure): string => knownLine({ ...entry, reason: '', until: '' });
  const entries = diagnose(decided).flatMap(({ entry }) =>
    entry && !known.map(keyOf).includes(keyOf(entry)) ? entry : [],
  );
  messages.push(...entries.map(({ finding, reason }) => `added ${finding}: ${reason}`));
  return withEntries(updatedText, entries);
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

/**
 * Returns the signature that should replace an order-dependent id such as `requests-alive-2`. If
 * the entry's reason names a defect, that one wins, since the id may now belong to another.
 */
function signatureFor(
  entry: KnownFailure,
  causes: readonly RootCause[],
  report: MarkableReport,
): string | undefined {
  const onTarget = causes.filter(({ witness }) => {
    return entry.target === undefined || entry.target === targetNameIn(witness, report);
  });
  const byId = onTarget.find(({ properties }) => properties.some((p) => dependsOnOrder(entry, p)));
  const isRequestCheck = /^requests\b[^*]*$/.test(entry.promise ?? '');
  if (byId === undefined && !isRequestCheck) return undefined;
  const { reason } = entry;
  const namedInReason = onTarget.find((cause) => {
    const request = cause.finding.step?.text;
    return namesOf(cause).includes(reason) || (request && reason.endsWith(`: ${request}`));
  });
  if (namedInReason !== undefined) return namesOf(namedInReason)[0];
  if (byId === undefined) return undefined;
  const isIssue = /^(?:[\w-]+\/[\w-]+#\d+|GHSA(?:-\w{4}){3})$/.test(reason);
  return isIssue ? reason : namesOf(byId)[0];
}

function replaceWithSignature(text: string, { node }: ParsedEntry, signature: string): string {
  const replaceSpan = (from: Scalar, to: Scalar, replacement: string): string =>
    `${text.slice(0, from.range![0])}${replacement}${text.slice(to.range![1])}`;
  if (!isMap(node)) return replaceSpan(node, node, yamlScalar(signature));
  const { key, value } = node.items.find((pair) => String(pair.key) === 'promise')!;
  const lineEnd = /\r?\n$/.exec(text.slice(0, (value as Scalar).range![1]))?.[0] ?? '';
  return replaceSpan(key as Scalar, value as Scalar, `finding: ${yamlScalar(signature)}${lineEnd}`);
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
