/**
 * Adds the findings of a run to the text of known.yaml.
 *
 * The file belongs to its users: it is edited in place, so comments, order, layout and reasons are
 * preserved. No entry is removed, because one run does not reach every defect. No entry is
 * extended, because the expiry date exists to make someone review the failure again.
 */
import { isMap, isSeq, parseDocument, type Document, type Scalar, type YAMLSeq } from 'yaml';

import { separateCauses, type RootCause } from './diagnosis/diagnose';
import { isListedFor, isRefuted } from './diagnosis/listedDefects';
import { hasTargets } from './diagnosis/overview';
import { upstreamIssues } from './diagnosis/upstreamIssues';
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

/** Adds a run's findings to known.yaml. Throws a `KnownFailuresError` if the text is invalid. */
export function updateKnown(text: string, run: MarkableReport, today: string): KnownUpdate {
  // Use today's date, so that new entries do not expire early if the run is old.
  const report = { ...withoutKnownMarks(run), startedAt: today };
  const messages: string[] = [];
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
  const listed = new Set([...known, ...addedEntries.values()].map(({ finding }) => finding));
  const expected = expectedIssues(report, today).filter(
    ({ finding }) => !listed.has(finding) && !causes.some(({ signature }) => signature === finding),
  );
  const entries = [...addedEntries.values(), ...expected];
  messages.push(...entries.map(({ finding, reason }) => `added ${finding}: ${reason}`));
  return { text: appendEntries(updatedText, entries.map(knownLine)), messages };
}

/** Returns all defects that we list for this etcd release, since a later run may meet any. */
function expectedIssues(report: MarkableReport, today: string): readonly KnownFailure[] {
  const { properties, target } = report;
  const isMixed = properties.some(
    ({ origin }) => origin && origin.target.version !== target.version,
  );
  if (isMixed || hasTargets(properties)) return [];
  const label = properties.find((one) => one.target)?.target;
  const issues = upstreamIssues.filter(
    (one) => isListedFor(one, target) && !isRefuted(one.id, report, label),
  );
  return issues.map(({ id, title, panics }) => ({
    finding: id,
    reason: `expected in etcd ${target.version}: ${panics ? 'a crash' : title}`,
    until: expiryDateFrom(today)!,
  }));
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

function appendEntries(text: string, lines: readonly string[]): string {
  if (lines.length === 0) return text;
  const { document } = readKnownFile(text);
  const list = isSeq(document.contents) ? document.contents : undefined;
  const newline = text.includes('\r\n') ? '\r\n' : '\n';
  if (list?.flow || document.directives?.docEnd) {
    return reformatWithEntries(document, list, lines).replaceAll('\n', newline);
  }
  const indent = list === undefined ? '' : / *$/.exec(text.slice(0, list.range![0]))![0];
  const terminatedText = text === '' || text.endsWith('\n') ? text : `${text}${newline}`;
  return `${terminatedText}${lines.map((line) => `${indent}${line}${newline}`).join('')}`;
}

/** Appends entries by reformatting the YAML, as needed for a `[...]` list or a `...` marker. */
function reformatWithEntries(
  document: Document,
  list: YAMLSeq | undefined,
  lines: readonly string[],
): string {
  const newEntries = parseDocument(lines.join('\n'), { schema: 'failsafe' }).contents as YAMLSeq;
  if (list === undefined) document.contents = newEntries;
  else Object.assign(list, { flow: false, items: [...list.items, ...newEntries.items] });
  return document.toString({ lineWidth: 0 });
}
