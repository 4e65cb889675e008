/** Turns a conformance table into check results, by which known.yaml can accept its failures. */
import { defineCheck, findingOf } from '../../../models';
import {
  failed,
  inconclusive,
  passed,
  withSteps,
  type ApiTable,
  type CheckResult,
} from '../../../reports';
import { isFailedRow } from '../../../reports/result/apiRows';
import { groupBy } from '../../../src/base/helpers/lists';
import { capitalized } from '../../../src/base/helpers/words';
import { kinds } from '../../plans/format/kinds';
import { numbered } from '../../plans/search/results';
import type { ProfileName } from '../../stage/workloads/profile';
import type { ProvenFinding } from '../../stage';
import type { Incident } from '../../stage/supervisor';
import { isCommon } from './mismatches';
import type { Row } from './profiles';
import type { Outcome } from './validation';

export type Outcomes = ReadonlyMap<Row, Outcome>;

export interface Validated {
  readonly table: ApiTable;
  readonly outcomes: Outcomes;
  /** The hangs and crashes that no single row causes. */
  readonly incidents: readonly Incident[];
}

export const API = 'api';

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

function findingOfRow(row: Row, outcome: Outcome, profile: ProfileName): ProvenFinding {
  const { area, title, category, source } = row;
  const { result, how = '', lines = [], isLate, mismatch } = outcome;
  const unserved = result === 'unsupported' ? kinds.rejected : kinds.broken;
  // Only Kubernetes, which reads few fields, depends on each of them.
  const isMild = profile === 'etcd' && mismatch && isCommon(mismatch) && !mismatch.kind;
  const wrong = { ...kinds.wrongResponse, category: isMild ? 'api' : category } as const;
  const kind = result === 'wrong' || (isLate && category !== 'api') ? wrong : unserved;
  const finding = findingOf(kind, {
    signature: signatureOfRow(row),
    row: title,
    title: `${capitalized(area)}: "${title}" ${rowFacts[result] ?? 'gets no response'}`,
    observed: `${how}; source: ${source}`,
    trigger: 'client',
    ...(profile === 'kubernetes' && { isSentByKubernetes: true }),
  });
  return { finding, lines };
}

export function resultsOfTable({ table, outcomes, incidents }: Validated): readonly CheckResult[] {
  const { findings, profile, stopReason } = table;
  const evidence = {
    counts: { behaviours: findings.filter(({ result }) => result === 'works').length },
  };
  const all = [
    ...incidents,
    ...[...outcomes].flatMap((one) => failureOfRow(...one, profile) ?? []),
  ];
  const distinct = [...groupBy(all, ({ finding }) => finding.signature).values()];
  const results = distinct.map(([first], i) => {
    const { finding, lines } = first!;
    return failed(numbered(behavioursCheck, i + 1), evidence, finding, {
      title: finding.title,
      ...withSteps(lines),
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
