/** Rewrites the results of rules and models so that each defect is reported only once. */

import type { Operation } from '../../../src/history';
import { getOrInsert } from '../../lookups';
import { catalogue, type RuleName } from '../catalogue';
import {
  causeKeyOf,
  furtherResult,
  precedes,
  violationsOf,
  type RuleResult,
  type Violation,
} from '../rule';
import type { RuleInput } from '../subject';
import { SYSTEMATIC_MIN, withoutResponses, type Segments, type Suspect } from './defect';
import { findRollbacks } from './rollbacks';
import { hasWrongHeadersThroughout } from './headers';
import { Investigator, type RootCause } from './investigate';
import { proofOfRollbacks } from './loss';
import { segmentsOf } from './segments';

/** The results of one entry of the rule catalogue, with the name needed to rerun it. */
interface EntryResults {
  /** Undefined for extra results, such as `linearizable-2`, that report a second defect. */
  readonly name: RuleName | undefined;
  readonly results: readonly RuleResult[];
}

/** What a failed check reports: its own violation, or the id of the check that explains it. */
export type Attribution = { readonly violation: Violation } | { readonly follows: string };

export interface AttributedResults {
  /** The rule results, plus one such as `linearizable-2` for each further defect of a check. */
  readonly attributed: readonly EntryResults[];
  /** For each failed model, by id: its violation, or the check whose failure caused it. */
  readonly models: ReadonlyMap<string, Attribution>;
}

/** Separates root causes from symptoms. Costs nothing if no check has failed. */
export function attributeFailures(
  entries: readonly EntryResults[],
  subject: RuleInput,
  models: readonly Suspect[] = [],
): AttributedResults {
  const cache = new WeakMap<Segments, Partial<Record<RuleName, (readonly RuleResult[])[]>>>();
  const runEntry = (name: RuleName, segments: Segments): (readonly RuleResult[])[] =>
    (getOrInsert(cache, segments, () => ({}))[name] ??= segments.map(catalogue[name].check));
  const suspects = new Map<RuleResult, Suspect>();
  for (const { name, results } of entries) {
    for (const result of results) {
      const { check, rule: id, violation } = result;
      if (violation === undefined || name === undefined) continue;
      const recheck = (segments: Segments) =>
        violationFor(result, results, resultsFor(result, runEntry(name, segments)));
      suspects.set(result, { check, id, violation, recheck });
    }
  }
  if (suspects.size + models.length === 0) return { attributed: entries, models: new Map() };
  const investigator = new Investigator([...suspects.values(), ...models], [subject]);
  const allResults = entries.flatMap(({ results }) => results);
  investigateMalformed(investigator, subject);
  const loss = investigateRollbacks(investigator, investigator.segments[0]!, allResults);
  const segments = investigator.segments;
  const { attributions, extras } = attribute(investigator.run(), allResults, loss);
  const rewritten = entries.map(({ name, results }) => ({
    name,
    results: results.flatMap((result): RuleResult | [] => {
      const attribution = attributions.get(result.rule);
      if (attribution === undefined) return result;
      // A rule may have failed only because data loss reused revisions, so rerun it per segment.
      const isSymptom = !result.onLoss && loss?.symptoms.includes(suspects.get(result)!);
      const rerun =
        isSymptom &&
        'follows' in attribution &&
        merge(resultsFor(result, runEntry(name!, segments)));
      if (rerun && rerun.verdict !== 'fail') return result.partOf === undefined ? rerun : [];
      return { ...result, verdict: 'fail', ...attribution };
    }),
  }));
  const extraEntries = extras.length === 0 ? [] : [{ name: undefined, results: extras }];
  return { attributed: [...rewritten, ...extraEntries], models: attributions };
}

function resultsFor(
  { check }: RuleResult,
  bySegment: readonly (readonly RuleResult[])[],
): readonly RuleResult[] {
  return bySegment.flat().filter((result) => result.check.id === check.id);
}

/** A repair may uncover a cause that no result has yet. The first result of the rule takes that. */
function violationFor(
  own: RuleResult,
  all: readonly RuleResult[],
  rechecked: readonly RuleResult[],
): Violation | undefined {
  const found = rechecked.flatMap(violationsOf);
  const keyOf = (violation: Violation): string => causeKeyOf(own, violation);
  const same = found.find((one) => keyOf(one) === keyOf(own.violation!));
  if (same !== undefined || own.partOf !== undefined) return same;
  const taken = all.flatMap((one) => (one.partOf === own.rule ? keyOf(one.violation!) : []));
  return found.find((one) => !taken.includes(keyOf(one)));
}

/** Merges a rule's results on all history segments; a failure wins, then an inconclusive one. */
function merge(results: readonly RuleResult[]): RuleResult {
  const worst =
    results.find(({ verdict }) => verdict === 'fail') ??
    results.find(({ verdict, looked }) => verdict === 'unknown' && looked > 0) ??
    results.find(({ verdict }) => verdict === 'ok') ??
    results.at(-1)!;
  return { ...worst, looked: results.reduce((sum, { looked }) => sum + looked, 0) };
}

/**
 * Handles malformed responses, which may belong to another request. Concurrent requests of the same
 * type (all of that type, if this is frequent) are then also treated as having no response.
 */
function investigateMalformed(investigator: Investigator, subject: RuleInput): void {
  const [suspect, proof] =
    [...investigator.failing].find(([entry]) => hasId('response-shape')(entry)) ?? [];
  if (proof === undefined) return;
  const { malformed } = subject.shapes;
  const kinds = new Set(malformed.map(({ operation }) => operation.f));
  const isConcurrent = (entry: Operation): boolean =>
    malformed.some(({ operation }) => !precedes(entry, operation) && !precedes(operation, entry));
  const repaired = withoutResponses(subject, (entry) => {
    const isAlike = kinds.has(entry.f) && entry.outcome === 'ok';
    return isAlike && (malformed.length >= SYSTEMATIC_MIN || isConcurrent(entry));
  });
  investigator.apply({ proof, checks: [suspect!.check.id], repaired: [repaired] });
}

const signsOfLoss: readonly RuleResult['onLoss'][] = ['counts', 'shows', 'shows at a member'];

/** Splits the history into segments at each rollback, before other detectors run. */
function investigateRollbacks(
  investigator: Investigator,
  subject: RuleInput,
  results: readonly RuleResult[],
): RootCause | undefined {
  const checks = signsOfLoss.flatMap((sign) =>
    results.filter(({ onLoss }) => onLoss === sign).map(({ rule }) => rule),
  );
  const rollbacks =
    checks.length === 0 || hasWrongHeadersThroughout(subject) ? [] : findRollbacks(subject);
  if (rollbacks.length === 0) return undefined;
  const repaired = segmentsOf(subject, rollbacks);
  const isShownBy = (part: RuleInput): boolean => findRollbacks(part).length > 0;
  const proof = proofOfRollbacks(rollbacks, subject);
  return investigator.apply({ proof, checks, repaired, isShownBy });
}

function attribute(causes: readonly RootCause[], results: readonly RuleResult[], loss?: RootCause) {
  const attributions = new Map<string, Attribution>();
  const extras: RuleResult[] = [];
  const suspects = causes.flatMap(({ symptoms }) => symptoms);
  const ownerOf = (id: string) => causes.find((entry) => entry.symptoms.some(hasId(id)));
  for (const cause of causes) {
    const { proof: violation, checks, symptoms } = cause;
    // A check that passed, because later writes hid the data loss, can also report that loss.
    const canReportCause = (id: string): boolean => (ownerOf(id) ?? loss) === cause;
    let leader = checks.find(canReportCause) ?? (symptoms[0] && idOf(symptoms[0]));
    if (leader === undefined) {
      const check =
        checks.flatMap((id) => suspects.find(hasId(id))?.check ?? [])[0] ??
        (results.find(({ rule }) => checks.includes(rule)) ?? results[0]!).check;
      const isFurther = (one: RuleResult): boolean =>
        one.check.id === check.id && one.rule !== check.id;
      const extra = furtherResult(
        check,
        [...results, ...extras].filter(isFurther).length + 2,
        violation,
      );
      extras.push(extra);
      leader = extra.rule;
    }
    for (const symptom of symptoms) attributions.set(idOf(symptom), { follows: leader });
    attributions.set(leader, { violation });
  }
  return { attributions, extras };
}

function hasId(id: string): (suspect: Suspect) => boolean {
  return (suspect) => idOf(suspect) === id;
}

function idOf({ check, id = check.id }: Suspect): string {
  return id;
}
