/** Turns a conformance table into check results, by which known.yaml can accept its failures. */
import { defineCheck, findingOf, type FindingKind } from '../../../models';
import {
  comparisonLines,
  failed,
  inconclusive,
  offendingAt,
  passed,
  withSteps,
  type ApiTable,
  type CheckResult,
} from '../../../reports';
import { isFailedRow } from '../../../reports/result/apiRows';
import { capitalized } from '../../../src/base/helpers/words';
import { kinds } from '../../plans/format/kinds';
import { numbered } from '../../plans/search/results';
import type { ProfileName } from '../../stage/workloads/profile';
import type { ProvenFinding } from '../../stage';
import type { Incident } from '../../stage/supervisor';
import { isCommon } from './mismatches';
import type { Row } from './profiles';
import type { Entry, Outcome } from './validation';

export type Outcomes = ReadonlyMap<Row, Outcome>;

export interface Validated {
  readonly table: ApiTable;
  readonly outcomes: Outcomes;
  /** The hangs and crashes that no single row causes. */
  readonly incidents: readonly Incident[];
}

export const API = 'api';
/** The trait of a finding that needs concurrent requests. */
export const RACE = 'race';

export const behavioursCheck = defineCheck({
  ...kinds.wrongResponse,
  id: `${API}/behaviours`,
  title: 'Each documented behaviour of the API works, or is rejected',
  evidence: { behaviours: 1 },
});

const rowFacts: Partial<Record<Outcome['result'], string>> = {
  wrong: 'does not work as documented',
  unsupported: 'is rejected as unsupported',
};

export function signatureOfRow({ area, what }: Row): string {
  return `${API}:${`${area} ${what}`.replaceAll(/\W+/g, '-')}`;
}

export function failureOfRow(
  row: Row,
  outcome: Outcome,
  profile: ProfileName,
): ProvenFinding | undefined {
  const { result, incident, isUnproven } = outcome;
  // With its row, a comparison can repeat a crash without the rest of the table.
  if (incident !== undefined)
    return { ...incident, finding: { ...incident.finding, row: row.title } };
  if (isUnproven || !isFailedRow({ ...row, result }, profile)) return undefined;
  return findingOfRow(row, outcome, profile);
}

function kindOf(row: Row, outcome: Outcome, profile: ProfileName): FindingKind {
  const { result, isLate, isOfFollower, mismatch } = outcome;
  if (result === 'unsupported' || isOfFollower) return kinds.rejected;
  if (result !== 'wrong' && !(isLate && row.category !== 'api')) return kinds.broken;
  // Only Kubernetes, which reads few fields, depends on each of them.
  const isMild = profile === 'etcd' && mismatch && isCommon(mismatch) && !mismatch.kind;
  return { ...kinds.wrongResponse, category: isMild ? 'api' : row.category };
}

/** A concurrent row without a plan has not failed when its requests were sent one by one. */
function isRace({ isConcurrent, needsFollowers }: Row, { result, shrunk }: Outcome): boolean {
  return isConcurrent === true && !needsFollowers && result === 'wrong' && shrunk === undefined;
}

function titleOf(row: Row, outcome: Outcome): string {
  if (outcome.isOfFollower) return 'A follower rejects requests, instead of passing them on';
  const subject = isRace(row, outcome) ? 'A race' : capitalized(row.area);
  const fact = rowFacts[outcome.result] ?? 'gets no response';
  return outcome.shrunk?.title ?? `${subject}: "${row.title}" ${fact}`;
}

/** One race can show in many ways, and no plan tells those apart. The link excuses none of them. */
function withRacesJoined(
  all: readonly ProvenFinding[],
  outcomes: Outcomes,
): readonly ProvenFinding[] {
  const [first, ...others] = all.filter(({ finding }) => finding.traits?.includes(RACE));
  if (first === undefined) return all;
  const alike = followerRowsLikeRaces([...outcomes]).map(signatureOfRow);
  const explainedBy = first.finding.signature;
  return all.map((one) =>
    others.includes(one) || alike.includes(one.finding.signature)
      ? { ...one, finding: { ...one.finding, explainedBy } }
      : one,
  );
}

/** Returns the follower rows that have failed without a plan, in a field that a race breaks. */
function followerRowsLikeRaces(entries: readonly Entry[]): readonly Row[] {
  const fields = entries.flatMap(([row, outcome]) =>
    isRace(row, outcome) ? (outcome.mismatch?.field ?? []) : [],
  );
  return entries.flatMap(([row, { mismatch, shrunk }]) =>
    row.needsFollowers && !shrunk && mismatch && fields.includes(mismatch.field) ? row : [],
  );
}

function findingOfRow(row: Row, outcome: Outcome, profile: ProfileName): ProvenFinding {
  const { how = '', lines = [], shrunk, script, sameAs, formerNames = [] } = outcome;
  const { actual, expected } = shrunk?.mismatch.evidence ?? {};
  const finding = findingOf(kindOf(row, outcome, profile), {
    signature: signatureOfRow(row),
    row: row.title,
    title: titleOf(row, outcome),
    observed: `${shrunk ? `in the row "${row.title}", ` : ''}${how}; source: ${row.source}`,
    trigger: 'client',
    ...(shrunk && { actual: actual!, expected: expected! }),
    ...(isRace(row, outcome) && { traits: [RACE] }),
    ...(sameAs && { explainedBy: signatureOfRow(sameAs) }),
    ...(formerNames.length > 0 && { aliases: formerNames }),
    ...(profile === 'kubernetes' && { isSentByKubernetes: true }),
  });
  if (shrunk === undefined) return { finding, lines };
  const isOfWatch = shrunk.mismatch.traits[0] === 'watch';
  const steps = offendingAt(shrunk.lines, isOfWatch ? -1 : shrunk.lines.length - 1);
  return { finding, lines: [...steps, ...comparisonLines(actual!, expected!)], script };
}

/** A failed set-up fails no row, so the table is incomplete unless some row reports that error. */
export function unexplainedSetUp(all: readonly Entry[]): string | undefined {
  const reported = all.flatMap(([, { result, code }]) =>
    result === 'wrong' || result === 'unsupported' ? [code] : [],
  );
  const [row, outcome] =
    all.find(
      ([, { result, isOfSetUp, code }]) =>
        result === 'notTested' && isOfSetUp && !reported.includes(code),
    ) ?? [];
  return row && `in "${row.title}", ${outcome!.how}`;
}

/** Says why some chosen rows prove nothing, although none of them has failed. */
export function whyUntested({ table, outcomes }: Validated): string | undefined {
  const untested = [...outcomes].filter(([, { result }]) => result === 'notTested');
  const [row, outcome] =
    untested.find(([, { isLeftOut }]) => isLeftOut || untested.length === outcomes.size) ?? [];
  if (!row || table.findings.some((one) => isFailedRow(one, table.profile))) return undefined;
  return `"${row.title}" was not tested: ${outcome!.how}`;
}

export function resultsOfTable({ table, outcomes, incidents }: Validated): readonly CheckResult[] {
  const { findings, profile, stopReason } = table;
  const evidence = {
    counts: { behaviours: findings.filter(({ result }) => result === 'works').length },
  };
  const ofRows = [...outcomes].flatMap((one) => failureOfRow(...one, profile) ?? []);
  const all = withRacesJoined([...incidents, ...ofRows], outcomes);
  const distinct = [...Map.groupBy(all, ({ finding }) => finding.signature).values()];
  const results = distinct.map(([first], i) => {
    const { finding, lines, script } = first!;
    return failed(numbered(behavioursCheck, i + 1), evidence, finding, {
      title: finding.title,
      ...withSteps(lines),
      ...(script && { script }),
    });
  });
  if (stopReason === undefined)
    return results.length > 0 ? results : [passed(behavioursCheck, evidence)];
  const tested = [...outcomes.values()].filter(({ isOfSetUp }) => !isOfSetUp);
  const reason = `only ${tested.length} of ${findings.length} rows were tested; ${stopReason}`;
  return [
    ...results,
    inconclusive(numbered(behavioursCheck, results.length + 1), evidence, reason),
  ];
}
