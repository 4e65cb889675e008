/**
 * Marks the failures that known.yaml lists, so that a job passes until something new fails.
 *
 * An entry with the key `finding` covers one defect in any check. One with the key `promise` covers
 * one check, whatever makes it fail. Both also cover the failures that follow from theirs, except
 * crashes, which need their own entry. Known failures are still shown, with their reason.
 */
import type { Finding } from '../../../models/check';
import { describeTrial } from '../../result/changeText';
import { separateCauses, type RootCause } from '../diagnose';
import { failuresOf, type DiagnosisInput } from '../failures';
import { isRefuted, listedNamesOf } from '../../defects/listedDefects';
import { acceptingNames, currentName } from '../../defects/upstream';
import { storedSignature, type KnownFailure } from './knownLines';
import { readKnownFile } from './knownFile';
import { whyUnmatchable } from './knownNames';
import { checkNameOf, checkIdOf, targetNameOf } from '../../result/checkNames';
import type { PropertyResult, RunReport } from '../../result/runReport';

export { KnownFailuresError, type KnownFailure } from './knownLines';

/** Parses known.yaml. Throws a `KnownFailuresError` with the line number and the problem. */
export function parseKnownFailures(text: string): readonly KnownFailure[] {
  return readKnownFile(text).entries.map(({ entry }) => entry);
}

export type MarkableReport = DiagnosisInput & Pick<RunReport, 'notes' | 'target' | 'baseline'>;

/** The check result that a known.yaml entry is matched against. */
export interface MatchSubject {
  readonly property: Pick<PropertyResult, 'id' | 'promise'>;
  /** The names that known.yaml may use for the defect: signatures and upstream issue ids. */
  readonly names: readonly string[];
  readonly target: string;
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
  const issues = finding.crash === undefined && upstream ? acceptingNames(upstream) : [];
  return [
    ...new Set([signature, finding.signature, ...otherSignatures, ...issues].map(storedSignature)),
  ];
}

export function ownNames(finding: Finding): readonly string[] {
  const { signature, formerSignature = [], aliases = [] } = finding;
  return [storedSignature(signature), ...aliases.map(currentName)].concat(formerSignature);
}

/** Which operation the model blames for a torn transaction depends on timing. */
export function mayBeTorn({ kind }: Finding, places: readonly (string | undefined)[]): boolean {
  const hasTransactions = places.every((place) => place === 'txn' || place === 'compaction');
  return ['unordered', 'impossible'].includes(kind) && places.length > 0 && hasTransactions;
}

export function isCurrent({ until }: KnownFailure, today: string): boolean {
  return until === undefined || until >= today;
}

export function describeKnownFailure({ reason, until }: KnownFailure): string {
  return until === undefined ? reason : `${reason}, until ${until}`;
}

export function describeExpiry({ finding, promise, until, reason }: KnownFailure): string {
  return `the known failure ${finding ?? promise} expired after ${until} (${reason})`;
}

export function entriesFor(
  known: readonly KnownFailure[],
  { property, names, target }: MatchSubject,
): readonly KnownFailure[] {
  return known.filter(
    (entry) =>
      (entry.target ?? target) === target &&
      ((entry.finding !== undefined && names.includes(entry.finding)) ||
        matchesCheck(entry, property)),
  );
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

/** Whether the entry's check id depends on failure order, so it may later match another defect. */
export function dependsOnOrder(entry: KnownFailure, property: PropertyResult): boolean {
  if (entry.promise?.includes('*') !== false || !matchesCheck(entry, property)) return false;
  return /-\d+$/.test(entry.promise) || /^requests\b/.test(checkIdOf(property));
}

export function targetNameIn(property: PropertyResult, report: MarkableReport): string {
  return targetNameOf(property) ?? report.target.name;
}

/** Returns the report with no failure marked as known. The results keep their order. */
export function withoutKnownMarks<T extends MarkableReport>(report: T): T {
  return {
    ...report,
    properties: report.properties.map(({ known: _, expiry: __, ...rest }) => rest),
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
  return names.filter((name) => !results.some(({ finding }) => finding?.formerSignature === name));
}

/** Returns the names of the defect behind each failure, and an `isCrash` predicate. */
export function defectNamesIn(
  report: DiagnosisInput,
  namesOfCause = namesOf,
): {
  readonly names: ReadonlyMap<PropertyResult, readonly string[]>;
  readonly isCrash: (result: PropertyResult) => boolean;
} {
  const failures = new Map(failuresOf(report).map((failure) => [failure.property, failure]));
  const isCrash = (one: PropertyResult): boolean => failures.get(one)?.finding.crash !== undefined;
  const names = new Map<PropertyResult, readonly string[]>();
  for (const cause of separateCauses(report)) {
    const causeNames = namesOfCause(cause);
    for (const result of cause.properties) names.set(result, causeNames);
    for (const one of cause.symptoms) {
      const { finding, upstream } = failures.get(one)!;
      const issue = upstream === undefined || upstream.condition ? [] : acceptingNames(upstream);
      names.set(one, [...ownNames(finding), ...issue, ...(isCrash(one) ? [] : causeNames)]);
    }
  }
  return { names, isCrash };
}

/** Returns the mark that a comparison gave a result, which an entry may have overwritten since. */
function markOfTrial({ known, trial }: PropertyResult, report: MarkableReport): string | undefined {
  if (!known || !trial || trial.outcome === 'regression') return undefined;
  // A night accepts nothing by itself, even if the accepted build has the defect too.
  return report.baseline?.sinceAccepted ? undefined : describeTrial(trial);
}

/**
 * Marks the failures that these entries accept, and removes the marks of any earlier entries. Adds
 * notes about expired or unused entries.
 */
export function withKnown<T extends MarkableReport>(
  report: T,
  known: readonly KnownFailure[],
  today: string,
): T {
  const unmarked = withoutKnownMarks(report);
  const { names, isCrash } = defectNamesIn(unmarked, (cause) => [
    ...namesOf(cause),
    ...listedNamesOf(cause.finding),
    ...(mayBeTorn(cause.finding, cause.places) ? ['torn'] : []),
  ]);
  const notes = new Set<string>();
  const usedEntries = new Set<KnownFailure>();
  const expiries = new Map<PropertyResult, string>();
  const entryByResult = new Map<PropertyResult, KnownFailure>();
  for (const property of unmarked.properties) {
    const target = targetNameIn(property, report);
    const matching = entriesFor(known, { property, names: names.get(property) ?? [], target });
    const entries: KnownFailure[] = [];
    for (const entry of matching) {
      usedEntries.add(entry);
      if (entry.finding && isRefuted(entry.finding, report, property.target))
        notes.add(
          `the known failure ${entry.finding} accepts nothing, because its plans pass: ` +
            `delete it and its stored plans`,
        );
      else entries.push(entry);
    }
    const entry = entries.find((entry) => isCurrent(entry, today)) ?? entries[0];
    if (entry === undefined) continue;
    if (property.verdict === 'fail' && isCurrent(entry, today)) entryByResult.set(property, entry);
    else if (property.verdict === 'fail') expiries.set(property, describeExpiry(entry));
    const note = noteForEntry(entry, property, isCrash(property), today);
    if (note !== undefined) notes.add(note);
  }
  const entryOf = (one: PropertyResult, path: readonly unknown[]): KnownFailure | undefined => {
    const cause = unmarked.properties.find(({ id }) => id === one.symptomOf);
    if (entryByResult.has(one) || cause === undefined || path.includes(one))
      return entryByResult.get(one);
    const entry = entryOf(cause, [...path, one]);
    return isCrash(one) && entry?.promise === undefined ? undefined : entry;
  };
  const properties = unmarked.properties.map((property, i): PropertyResult => {
    const entry = entryOf(property, []);
    if (entry !== undefined) return { ...property, known: describeKnownFailure(entry) };
    const mark = markOfTrial(report.properties[i]!, report);
    const expiry = expiries.get(property);
    return { ...property, ...(mark && { known: mark }), ...(expiry && { expiry }) };
  });
  const targets = new Set([
    report.target.name,
    ...properties.map((one) => targetNameIn(one, report)),
  ]);
  const unusedEntries = known.filter(
    (entry) => !usedEntries.has(entry) && targets.has(entry.target ?? report.target.name),
  );
  const allNotes = new Set([...report.notes, ...notes, ...notesOnUnused(unusedEntries)]);
  return { ...report, properties, notes: [...allNotes] };
}

function noteForEntry(
  entry: KnownFailure,
  property: PropertyResult,
  isCrash: boolean,
  today: string,
): string | undefined {
  const { id, verdict } = property;
  const { promise } = entry;
  if (verdict === 'ok' && !promise?.includes('*')) {
    return `${id} passed: remove its known failure entry, unless the failure depends on timing`;
  }
  if (verdict !== 'fail') return undefined;
  if (!isCurrent(entry, today)) return describeExpiry(entry);
  if (!isCrash || !dependsOnOrder(entry, property)) return undefined;
  return (
    `the known failure ${promise} matches crashes by the order in which they are found, so it ` +
    'can hide a new one: run with --update-known to replace it with a signature'
  );
}

const LISTED_MAX = 5;

export function unmatchableNotes(entries: readonly KnownFailure[]): readonly string[] {
  return entries.flatMap((entry) => {
    const reason = whyUnmatchable(entry);
    return reason === undefined
      ? []
      : `the known failure ${entry.finding} can match nothing: ${reason}`;
  });
}

function notesOnUnused(unusedEntries: readonly KnownFailure[]): readonly string[] {
  const findings = unusedEntries.flatMap((entry) =>
    whyUnmatchable(entry) ? [] : (entry.finding ?? []),
  );
  const listedNames = findings.slice(0, LISTED_MAX).join(', ');
  const tail = findings.length > LISTED_MAX ? ` and ${findings.length - LISTED_MAX} more` : '';
  return [
    ...unmatchableNotes(unusedEntries),
    ...unusedEntries
      .filter(({ finding }) => finding === undefined)
      .map(({ promise }) => `known failure ${promise} matches no check of this run`),
    ...(findings.length > 0 ? [`known failures not seen in this run: ${listedNames}${tail}`] : []),
  ];
}
