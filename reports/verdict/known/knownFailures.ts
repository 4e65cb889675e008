/**
 * Finds the entries of known.yaml that name each result of a run.
 *
 * An entry with the key `finding` names one defect in any check. One with `check` names a check,
 * whatever makes it fail. One with `release` names each defect that we list for a release of etcd.
 */
import { normalize } from 'node:path';

import type { Finding } from '../../../models/check';
import { separateCauses, type RootCause } from '../diagnose';
import { failuresOf, type DiagnosisInput } from '../failures';
import { isRefuted, listedNamesOf } from '../../defects/listedDefects';
import { currentName, isEtcd } from '../../defects/upstream';
import { excessOver } from './bounds';
import { storedSignature, type KnownFailure } from './knownLines';
import { readKnownFile } from './knownFile';
import { namesOfEntry } from './knownNames';
import { checkNameOf, targetNameOf } from '../../result/checkNames';
import type { Excuse } from '../../result/excuses';
import type { PropertyResult, RunReport } from '../../result/runReport';

export { KnownFailuresError, type KnownFailure } from './knownLines';

/** Parses known.yaml. Throws a `KnownFailuresError` with the line number and the problem. */
export function parseKnownFailures(text: string, file?: string): readonly KnownFailure[] {
  return readKnownFile(text, file).entries;
}

export type MarkableReport = DiagnosisInput & Pick<RunReport, 'notes' | 'target' | 'baseline'>;

/** The check result that a known.yaml entry is matched against. */
export interface MatchSubject {
  readonly property: Pick<PropertyResult, 'id' | 'promise' | 'finding'>;
  /** The names that known.yaml may use for the defect: signatures and upstream issue ids. */
  readonly names: readonly string[];
  readonly target: string;
}

/** An entry that names a result. It may have expired. */
export interface Match {
  readonly entry: KnownFailure;
  /** The name or the pattern by which it does. */
  readonly name: string;
  readonly reason: Excuse['reason'];
  /** Whether the run shows that its build lacks the defect with that name. */
  readonly isRefuted: boolean;
  /** How the finding exceeds the bounds of the entry, if it does. */
  readonly excess?: string | undefined;
  /** Whether the entry accepts more than one would that was written for this finding today. */
  readonly isWide?: boolean;
}

/** Whether a match accepts its result, unless the entry has expired. */
export function isFitting({ isRefuted, excess }: Match): boolean {
  return !isRefuted && excess === undefined;
}

function isWide(entry: KnownFailure, name: string, finding: Finding | undefined): boolean {
  if (finding === undefined || finding.crash || !namesOfEntry(entry).includes(name)) return false;
  if (entry.release !== undefined || entry.size !== undefined) return false;
  const isCurrentName = name === finding.signature || finding.aliases?.includes(name);
  return finding.size !== undefined || (!isCurrentName && formerNamesOf(finding).includes(name));
}

/** The names by which known.yaml can refer to a defect, its signature first. */
export function namesOf({
  signature,
  finding,
  upstream,
  properties,
}: RootCause): readonly string[] {
  const otherSignatures = properties.flatMap((one) => (one.finding ? ownNames(one.finding) : []));
  // A crash that only resembles an upstream issue may be a new defect, so it gets no issue id.
  const issues = finding.crash === undefined && upstream ? [upstream.id] : [];
  return [
    ...new Set([signature, finding.signature, ...otherSignatures, ...issues].map(storedSignature)),
  ];
}

export function ownNames(finding: Finding): readonly string[] {
  const { signature, aliases = [] } = finding;
  return [storedSignature(signature), ...aliases.map(currentName), ...formerNamesOf(finding)];
}

/** Returns the signatures that earlier releases gave a finding. */
export function formerNamesOf({
  formerSignature,
  crash,
  leak,
}: Partial<Finding> = {}): readonly string[] {
  return [formerSignature ?? [], crash?.formerSignatures ?? [], leak?.otherSignatures ?? []].flat();
}

/** Which operation the model blames for a torn transaction depends on timing. */
export function mayBeTorn({ kind }: Finding, places: readonly (string | undefined)[]): boolean {
  const hasTransactions = places.every((place) => place === 'txn' || place === 'compaction');
  return ['unordered', 'impossible'].includes(kind) && places.length > 0 && hasTransactions;
}

export function isCurrent({ until }: KnownFailure, today: string): boolean {
  return until === undefined || until >= today;
}

export function describeKnownFailure({ reason, until, file, line }: KnownFailure): string {
  const text = until === undefined ? reason : `${reason}, until ${until}`;
  return file === undefined ? text : `${text} (accepted by ${file}, line ${line})`;
}

export function describeExpiry({ finding, promise, release, until, reason }: KnownFailure): string {
  return `the known failure ${finding ?? promise ?? release} expired after ${until} (${reason})`;
}

/** A cluster file without a name is known by its path, however that was typed. */
export function isForTarget({ target, release }: KnownFailure, name: string): boolean {
  if (release !== undefined && isEtcd({ name }) === 'no') return false;
  return normalize(target ?? name) === normalize(name);
}

/** Returns the entries for a result, each with the name that matches. */
export function entriesFor(
  known: readonly KnownFailure[],
  { property, names, target }: MatchSubject,
): readonly Pick<Match, 'entry' | 'name'>[] {
  const { facts = [] } = property.finding ?? {};
  return known.flatMap((entry) => {
    const name =
      namesOfEntry(entry).find((one) => names.includes(one)) ??
      (matchesCheck(entry, property) && entry.promise);
    const hasAllFacts = facts.every((fact) => entry.facts?.includes(fact) ?? true);
    return name && hasAllFacts && isForTarget(entry, target) ? { entry, name } : [];
  });
}

/** Whether the entry's check id matches, with or without a prefix as in `kv/linearizable`. */
function matchesCheck({ promise }: KnownFailure, property: MatchSubject['property']): boolean {
  if (promise === undefined) return false;
  const pattern = promise
    .split(/\*+/)
    .map((part) => part.replaceAll(/[.+?^${}()|[\]\\]/g, '\\$&'))
    .join('.*');
  const expected = new RegExp(`^(?:.*[/:] ?)?${pattern}$`);
  return expected.test(property.id) || expected.test(checkNameOf(property));
}

export function targetNameIn(property: PropertyResult, report: MarkableReport): string {
  return targetNameOf(property) ?? report.target.name;
}

/** Returns the report with no failure marked as known. The results keep their order. */
export function withoutKnownMarks<T extends MarkableReport>(report: T): T {
  return {
    ...report,
    properties: report.properties.map(({ known: _, excuse: __, expiry: ___, ...rest }) => rest),
  };
}

/** Like `namesOf`, but without an upstream issue that only resembles the defect. */
export function certainNamesOf(cause: RootCause): readonly string[] {
  return namesOf(cause.upstream?.condition ? { ...cause, upstream: undefined } : cause);
}

/** Leaves out the former signatures, which would join the defects that once shared one. */
export function withoutFormer(
  names: readonly string[],
  results: readonly PropertyResult[],
): readonly string[] {
  return names.filter(
    (name) => !results.some(({ finding }) => formerNamesOf(finding).includes(name)),
  );
}

/** Returns the names of the defect behind each failure. */
export function defectNamesIn(
  report: DiagnosisInput,
  namesOfCause: (cause: RootCause) => readonly string[],
): ReadonlyMap<PropertyResult, readonly string[]> {
  const failures = new Map(failuresOf(report).map((failure) => [failure.property, failure]));
  const names = new Map<PropertyResult, readonly string[]>();
  for (const cause of separateCauses(report)) {
    const causeNames = namesOfCause(cause);
    for (const result of cause.properties) names.set(result, causeNames);
    for (const one of cause.symptoms) {
      const { finding, upstream } = failures.get(one)!;
      const issue = upstream === undefined || upstream.condition ? [] : [upstream.id];
      names.set(one, [...ownNames(finding), ...issue, ...(finding.crash ? [] : causeNames)]);
    }
  }
  return names;
}

/** Returns the match by which a failure is accepted only because an entry is too wide. */
export function wideMatchIn(matches: readonly Match[], today: string): Match | undefined {
  const accepting = matches.filter((match) => isFitting(match) && isCurrent(match.entry, today));
  return accepting.every((match) => match.isWide) ? accepting[0] : undefined;
}

/** Returns the entries that name each result of a report without marks. */
export function matchesIn(
  report: MarkableReport,
  known: readonly KnownFailure[],
): ReadonlyMap<PropertyResult, readonly Match[]> {
  const names = defectNamesIn(report, (cause) => [
    ...namesOf(cause),
    ...listedNamesOf(cause.finding),
    ...(mayBeTorn(cause.finding, cause.places) ? ['torn'] : []),
  ]);
  const matchesOf = (property: PropertyResult): readonly Match[] => {
    const { finding } = property;
    const { signature, aliases } = finding ?? {};
    const target = targetNameIn(property, report);
    const entries = entriesFor(known, { property, names: names.get(property) ?? [], target });
    return entries.map(({ entry, name }) => {
      const isAlias = name !== signature && aliases?.includes(name);
      const reason = entry.release ? 'release' : isAlias ? 'trigger' : 'entry';
      return {
        entry,
        name,
        reason,
        isRefuted: isRefuted(name, report, property.target),
        excess: excessOver(entry, name, finding),
        isWide: isWide(entry, name, finding),
      };
    });
  };
  return new Map(report.properties.map((property) => [property, matchesOf(property)]));
}
