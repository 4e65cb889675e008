/**
 * Adds the findings of a run to the text of known.yaml.
 *
 * The file belongs to its users: it is edited in place, so comments, order, layout and reasons are
 * preserved. No entry is removed, because one run does not reach every defect. No entry is
 * extended, because the expiry date exists to make someone review the failure again.
 */
import { isMap, isSeq, type Scalar } from 'yaml';

import { groupBy } from '../../../src/base/helpers/lists';
import { counted } from '../../../src/base/helpers/words';
import { targetText } from '../../result/checkNames';
import { separateCauses, type RootCause } from '../diagnose';
import { isListedFor, isRefuted, listedNamesOf } from '../../defects/listedDefects';
import { hasTargets } from '../overview';
import { upstreamIssues } from '../../defects/upstreamIssues';
import {
  dependsOnOrder,
  entriesFor,
  isCurrent,
  namesOf,
  targetNameIn,
  withoutKnownMarks,
  withKnown,
  parseKnownFailures,
  type MarkableReport,
  type KnownFailure,
} from './knownFailures';
import { readKnownFile, type ParsedEntry } from './knownFile';
import { knownLine, expiryDateFrom, yamlScalar } from './knownLines';

export interface KnownUpdate {
  readonly text: string;
  /** What was changed, and what the user has to decide: one sentence each. */
  readonly messages: readonly string[];
}

/** Later updates find the second group of entries by this comment, so it must never change. */
const HEADING = '# Expected in this release, but not seen when they were added';

/**
 * Adds the findings of one run, or of several with the newest first, to known.yaml. Throws a
 * `KnownFailuresError` if the text is invalid.
 */
export function updateKnown(
  text: string,
  input: MarkableReport | readonly MarkableReport[],
  today: string,
): KnownUpdate {
  const runs = [input].flat();
  const messages: string[] = [];
  for (const run of runs) text = withFindings(text, run, today, messages);
  for (const same of groupBy(runs, ({ target }) => targetText(target)).values())
    text = withExpected(text, same, today, messages);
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
  const addedEntries = new Map<string, KnownFailure>();
  for (const cause of separateCauses(withKnown(report, known, today))) {
    if (cause.known !== undefined) continue;
    const expiredEntry = entriesFor(known, {
      property: cause.witness,
      names: namesOf(cause),
      target: targetNameIn(cause.witness, report),
    }).find((entry) => !isCurrent(entry, today));
    if (expiredEntry !== undefined) {
      const { finding, promise, until } = expiredEntry;
      messages.push(`${finding ?? promise} expired after ${until}: set a later date, or delete it`);
      continue;
    }
    for (const entry of parseKnownFailures(cause.knownYaml.join('\n'))) {
      const isListed = known.some(
        (other) => other.finding === entry.finding && other.target === entry.target,
      );
      if (!isListed) addedEntries.set(`${entry.finding} ${entry.target}`, entry);
    }
  }
  const entries = [...addedEntries.values()];
  messages.push(...entries.map(({ finding, reason }) => `added ${finding}: ${reason}`));
  return withLines(updatedText, entries.map(knownLine), []);
}

/** Adds all defects that we list for the release of these runs, as a later run may meet any. */
function withExpected(
  text: string,
  runs: readonly MarkableReport[],
  today: string,
  messages: string[],
): string {
  const report = runs[0]!;
  const { properties, target } = report;
  const isMixed = properties.some(
    ({ origin }) => origin && origin.target.version !== target.version,
  );
  if (isMixed || hasTargets(properties)) return text;
  const label = properties.find((one) => one.target)?.target;
  const causes = runs.flatMap(separateCauses);
  const covered = [
    ...parseKnownFailures(text).map(({ finding }) => finding),
    ...causes.map(({ signature }) => signature),
  ];
  const issues = upstreamIssues.filter(
    (one) =>
      isListedFor(one, target) && !covered.includes(one.id) && !isRefuted(one.id, report, label),
  );
  const seenNames = causes.flatMap(({ finding }) => listedNamesOf(finding));
  const seen: string[] = [];
  const unseen: string[] = [];
  const losses: string[] = [];
  for (const { id, title, panics, damagesData } of issues) {
    const reason = `expected in etcd ${target.version}: ${panics ? 'a crash' : title}`;
    const line = knownLine({ finding: id, reason, until: expiryDateFrom(today)! });
    if (seenNames.includes(id)) {
      seen.push(line);
      messages.push(`added ${id}: ${title}`);
    } else {
      unseen.push(line);
      if (damagesData) losses.push(`of these, ${id} loses or corrupts data: ${title}`);
    }
  }
  const summary = `added ${counted(unseen.length, 'defect')} of etcd ${target.version}`;
  if (unseen.length > 0) messages.push(`${summary} as expected, but not seen`, ...losses);
  return withLines(text, seen, unseen);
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

/** Adds the entries of seen defects above the heading, and those of the others below it. */
function withLines(original: string, seen: readonly string[], unseen: readonly string[]): string {
  if (seen.length + unseen.length === 0) return original;
  const text = asBlockList(original);
  const indent = /^ *(?=-\s)/m.exec(text)?.[0] ?? '';
  const lines = text === '' ? [] : text.replace(/\r?\n?$/, '').split(/\r?\n/);
  const indented = (line: string): string => indent + line;
  if (unseen.length > 0 && !text.includes(HEADING)) lines.push(indented(HEADING));
  const position = lines.findIndex((line) => line.includes(HEADING));
  lines.splice(position + 1, 0, ...unseen.map(indented));
  lines.splice(position < 0 ? lines.length : position, 0, ...seen.map(indented));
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
