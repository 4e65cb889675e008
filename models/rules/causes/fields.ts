/**
 * Finds response fields that a store gets wrong, by elimination: if a check passes without one kind
 * of field, that field is wrong and nothing more severe happened.
 *
 * Versions, create revisions, counts and some kinds of reads are removed, as if not recorded. Mod
 * revisions and delete counts are corrected from the full history.
 */

import type {
  Operation,
  RangeInput,
  RangeOutput,
  TxnInput,
  TxnOperation,
  TxnOutput,
} from '../../../src/history';
import { getOrInsert } from '../../lookups';
import type { RuleInput } from '../subject';
import {
  mapResponses,
  withCorrectedDeleteCounts,
  mapEvents,
  withoutCompares,
  withCorrectedRevisions,
  type ResponseRewrite,
} from './responses';
import type { Detector, ProvenDefect, Segments, Suspect } from './defect';
import type { FindingKind } from '../../check';
import { findingKinds } from '../../findingKinds';

interface SuspectField {
  readonly kind: FindingKind;
  readonly without: (subject: RuleInput) => RuleInput;
}

function apiDetail(kind: string, failureTitle: string): FindingKind {
  return { kind, failureTitle, category: 'api' };
}

/** Copies an object without the named fields, which then count as not recorded. */
function omit<T extends object>(source: T, ...names: readonly (keyof T)[]): T {
  const rest = { ...source };
  for (const name of names) delete rest[name];
  return rest;
}

/** Removes a field of keys from all responses, comparisons and events. */
function withoutField(subject: RuleInput, field: 'version' | 'create'): RuleInput {
  const stripped = mapResponses(subject.operations, { mapKey: (kv) => omit(kv, field) });
  const operations = stripped.map((operation) => withoutCompares(operation, field, subject.replay));
  const watches = mapEvents(subject.watches, (event) => {
    if (field === 'create') return omit(event, field, 'isCreate');
    return { ...omit(event, field), ...(event.prev && { prev: omit(event.prev, field) }) };
  });
  return { ...subject, operations, watches };
}

const suspectFields: readonly SuspectField[] = [
  { kind: findingKinds.versions, without: (subject) => withoutField(subject, 'version') },
  {
    kind: apiDetail('creationRevisions', 'The store got the creation revision of a key wrong'),
    without: (subject) => withoutField(subject, 'create'),
  },
  {
    kind: apiDetail('keyCounts', 'A range response had the wrong count of keys'),
    without: (subject) => {
      const mapRange: ResponseRewrite['mapRange'] = ({ kvs }) => ({ kvs }) as RangeOutput;
      return { ...subject, operations: mapResponses(subject.operations, { mapRange }) };
    },
  },
  {
    kind: {
      ...findingKinds.wrongRevisions,
      failureTitle: 'A key was returned with the wrong revision',
    },
    without: (subject) => ({ ...subject, operations: withCorrectedRevisions(subject) }),
  },
  {
    kind: apiDetail('deletionCounts', 'A delete response had the wrong count of deleted keys'),
    without: (subject) => ({ ...subject, operations: withCorrectedDeleteCounts(subject) }),
  },
  {
    kind: findingKinds.snapshots,
    without: (subject) => withoutReads(subject, ({ revision = 0 }) => revision > 0),
  },
  {
    kind: findingKinds.snapshots,
    without: (subject) => withoutReads(subject, ({ serializable = false }) => serializable),
  },
];

/** The kinds of violation that a wrong field can cause in a watch, a read or a transaction. */
const explainableKinds = new Set([
  'missed',
  'previous',
  'creations',
  'snapshots',
  'pages',
  'impossible',
  'wrongRevisions',
]);

export const wrongFields: Detector = ({ segments, failing }) => {
  const variants = new Map<string, Segments>();
  const without = (removed: readonly SuspectField[]): Segments => {
    const name = removed.map((field) => suspectFields.indexOf(field)).join();
    return getOrInsert(variants, name, () =>
      segments.map((subject) => removed.reduce((rest, field) => field.without(rest), subject)),
    );
  };
  const proofOf = (kind: FindingKind, suspect: Suspect, isolated: Segments) => {
    // For wrong create revisions, prefer a watch that confuses creations and updates as proof.
    const [events, proof] = [...failing].find(([, one]) => one.kind.kind === 'creations') ?? [];
    if (proof && kind.kind === 'creationRevisions') return { proof, checks: [events!.check.id] };
    const found = suspect.minimize?.(isolated) ?? suspect.recheck(isolated) ?? suspect.violation;
    return { proof: { ...found, kind }, checks: [suspect.check.id] };
  };
  const suspects = [...failing].filter(([, { kind }]) => explainableKinds.has(kind.kind));
  let wrongSoFar: readonly SuspectField[] = [];
  const defects: ProvenDefect[] = [];
  for (const [suspect] of suspects) {
    const passes = (additional: readonly SuspectField[]): boolean =>
      suspect.recheck(without([...wrongSoFar, ...additional])) === undefined;
    if (wrongSoFar.length > 0 && passes([])) continue;
    const needed = minimalFields(
      suspectFields.filter((field) => !wrongSoFar.includes(field)),
      passes,
    );
    const [before, all] = [wrongSoFar, [...wrongSoFar, ...needed]];
    for (const [i, field] of needed.entries()) {
      const isolated = without(all.filter((other) => other !== field));
      const repaired = without([...before, ...needed.slice(0, i + 1)]);
      defects.push({ ...proofOf(field.kind, suspect, isolated), repaired });
    }
    wrongSoFar = all;
  }
  return defects;
};

/** Returns a minimal set of fields whose removal makes the check pass; empty if none does. */
function minimalFields(
  all: readonly SuspectField[],
  passes: (removed: readonly SuspectField[]) => boolean,
): readonly SuspectField[] {
  if (!passes(all)) return [];
  // Go backwards, to prefer keeping whole reads: removing them would hide their wrong fields.
  let needed = all;
  for (const field of all.toReversed()) {
    const fewer = needed.filter((other) => other !== field);
    if (fewer.length > 0 && passes(fewer)) needed = fewer;
  }
  return needed;
}

/** Removes the matching reads, including those inside transactions. */
function withoutReads(subject: RuleInput, matches: (range: RangeInput) => boolean): RuleInput {
  const isKept = ({ f, value }: TxnOperation): boolean => f !== 'range' || !matches(value);
  const operations = subject.operations.flatMap((operation): readonly Operation[] => {
    const { f, input, output } = operation;
    if (f.startsWith('range')) return matches(input ?? {}) ? [] : [operation];
    if (f !== 'txn') return [operation];
    const { compare, success, failure } = input as TxnInput;
    if ([...success, ...failure].every(isKept)) return [operation];
    const kept = { compare, success: success.filter(isKept), failure: failure.filter(isKept) };
    if (output === undefined) return [{ ...operation, input: kept }];
    const { succeeded, results } = output as TxnOutput;
    const branch = succeeded ? success : failure;
    const shown = { succeeded, results: results.filter((_, i) => isKept(branch[i]!)) };
    return [{ ...operation, input: kept, output: shown }];
  });
  const isSame = operations.every((operation, i) => operation === subject.operations[i]);
  return isSame && operations.length === subject.operations.length
    ? subject
    : { ...subject, operations };
}
