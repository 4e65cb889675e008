/** Combines several runs: results with the same id become one result, and no failure is lost. */
import { worstOf } from '../result/checkNames';
import { withSteps } from '../result/checkResults';
import {
  faultCountOf,
  type Evidence,
  type FaultKind,
  type PropertyResult,
  type RunReport,
} from '../result/runReport';

type CombinedRun = Pick<
  RunReport,
  'seconds' | 'properties' | 'faults' | 'series' | 'histories' | 'notes'
>;

/** A run whose ids, names and paths have already been rewritten for the combined report. */
export interface NamedRun extends CombinedRun {
  readonly name: string;
}

/**
 * How runs are combined. For the `workloads` of one job, a conclusive result overrides an
 * inconclusive one. For independent `jobs`, a check that is inconclusive in one stays so.
 */
export type RunKind = 'workloads' | 'jobs';

interface RunResult {
  readonly run: string;
  readonly property: PropertyResult;
}

export function foldRuns(runs: readonly NamedRun[], kind: RunKind): CombinedRun {
  const runResults = runs.flatMap(({ name: run, properties }) =>
    properties.map((property) => ({ run, property })),
  );
  const groups = Map.groupBy(runResults, ({ property }) => property.id);
  return {
    seconds: runs.reduce((sum, { seconds }) => sum + seconds, 0),
    properties:
      kind === 'jobs' ? combineJobs([...groups.values()]) : combineWorkloads([...groups.values()]),
    faults: sumFaults(runs.flatMap(({ faults }) => faults)),
    series: runs.flatMap(({ series }) => series),
    histories: runs.flatMap(({ histories }) => histories),
    notes: runs.flatMap(({ notes }) => notes),
  };
}

const verdictOrder = ['fail', 'ok', 'unknown', 'skipped'];

/** Ranks a result by its verdict. A root failure ranks before a symptom of another failure. */
function rankOf({ property: { verdict, symptomOf } }: RunResult): number {
  return verdictOrder.indexOf(verdict) + (symptomOf === undefined ? 0 : 0.5);
}

/** Merges each check's results across workloads, keeping one result per distinct defect. */
function combineWorkloads(groups: readonly (readonly RunResult[])[]): readonly PropertyResult[] {
  const newIds = new Map<string, string>();
  const signatureOf = ({ property: { finding, symptomOf } }: RunResult): string | undefined =>
    symptomOf === undefined ? finding?.signature : undefined;
  const defectGroups = groups.flatMap((group) => {
    const defects = Map.groupBy(group.filter(signatureOf), signatureOf);
    const [, ...otherDefects] = defects.values();
    for (const sameDefect of otherDefects) {
      const id = `${sameDefect[0]!.run}/${sameDefect[0]!.property.id}`;
      for (const { run, property } of sameDefect) newIds.set(`${run} ${property.id}`, id);
    }
    return [group.filter((result) => !otherDefects.flat().includes(result)), ...otherDefects];
  });
  const withNewIds = ({ run, property }: RunResult): RunResult => {
    const id = newIds.get(`${run} ${property.id}`) ?? property.id;
    const symptomOf = newIds.get(`${run} ${property.symptomOf}`);
    return { run, property: { ...property, id, ...(symptomOf && { symptomOf }) } };
  };
  return defectGroups.map((group) => mergeResults(group.map(withNewIds)));
}

/** Merges the results of one check. Other failures are appended to the first counterexample. */
function mergeResults(group: readonly RunResult[]): PropertyResult {
  const sorted = group.toSorted((a, b) => rankOf(a) - rankOf(b)).map(({ property }) => property);
  const first = sorted[0]!;
  const sameVerdict = sorted.filter(({ verdict }) => verdict === first.verdict);
  if (sameVerdict.length === 1) return first;
  const counts = sumCounts(sameVerdict.map(({ evidence }) => evidence.counts ?? {}));
  const result = { ...first, evidence: { ...totalsOf(sameVerdict), counts } };
  const { counterexample } = first;
  if (counterexample === undefined) return result;
  const lines = [
    ...(counterexample.steps ?? counterexample.lines),
    ...sameVerdict.slice(1).map(({ reason }) => `also in ${reason}`),
  ];
  return { ...result, counterexample: { ...counterexample, ...withSteps(lines) } };
}

/** Merges each check's results across jobs. Failures stay separate, named after their run. */
function combineJobs(groups: readonly (readonly RunResult[])[]): readonly PropertyResult[] {
  const newIds = new Map<string, string>();
  const results = groups.flatMap((group): readonly RunResult[] => {
    // An inconclusive result outranks a known failure, whose entry may yet be deleted.
    const worst = worstOf(group.map(({ property }) => property));
    const kept = group.filter(({ property }) => property.verdict === 'fail' || property === worst);
    if (kept.length === 1) return [withTotals(kept[0]!, group)];
    return kept.map(({ run, property }, i) => {
      if (i === 0) return { run, property };
      const id = `${property.id} in ${run}`;
      newIds.set(`${run} ${property.id}`, id);
      const plain = property.plainTitle && { plainTitle: `${property.plainTitle} (${run})` };
      return { run, property: { ...property, id, title: `${property.title} (${run})`, ...plain } };
    });
  });
  return results.map(({ run, property }) => {
    const cause = newIds.get(`${run} ${property.symptomOf}`);
    return cause === undefined ? property : { ...property, symptomOf: cause };
  });
}

function withTotals({ run, property }: RunResult, group: readonly RunResult[]): RunResult {
  // Only operations, faults and seconds add up across jobs; the number of members does not.
  const evidence = { ...property.evidence, ...totalsOf(group.map((one) => one.property)) };
  return { run, property: { ...property, evidence } };
}

function totalsOf(results: readonly PropertyResult[]): Evidence {
  return sumCounts(
    results.map(({ evidence: { operations, faults, seconds } }) => ({
      operations,
      faults,
      seconds,
    })),
  );
}

function sumCounts(
  countSets: readonly Readonly<Record<string, number | undefined>>[],
): Record<string, number> {
  const sums: Record<string, number> = {};
  for (const [name, count] of countSets.flatMap((counts) => Object.entries(counts))) {
    if (count !== undefined) sums[name] = (sums[name] ?? 0) + count;
  }
  return sums;
}

function sumFaults(faults: readonly FaultKind[]): readonly FaultKind[] {
  const kinds = [...Map.groupBy(faults, ({ name }) => name).values()];
  return kinds.map((same) => ({ ...same[0]!, count: faultCountOf({ faults: same }) }));
}
