/**
 * Lists the regressions of one cause as one. Each search has done that for its own failures, but
 * it knows neither the other searches nor the situations, the rows and the record.
 *
 * Invariant: this changes only how a report reads. Every regression still fails the run.
 */
import type { Finding } from '../../models';
import { bySeverity } from '../../models/findingKinds';
import { diagnose, type RunReport } from '../../reports';
import { CHANGED, type Trial } from '../../reports/changes';
import type { Plan } from '../plans/format/plan';
import { parsePlan, readPlan, type Shown } from '../plans/format/planFile';
import { isSelfExplaining } from '../plans/format/symptoms';
import { mayFollowFrom } from '../plans/triage/consequences';
import type { Counterexample } from '../plans/triage/defects';
import { passesNeeded } from '../plans/triage/rates';
import { observe, replayOnce, type Runner } from '../plans/triage/replay';
import { runWithout } from '../plans/triage/sameness';
import type { Outcomes } from '../validate/validate';
import { allSettled, type OpenedBuild } from './openBuild';

interface Regression {
  readonly finding: Finding;
  readonly trial: Trial;
  readonly plan: Plan;
  /** Missing for a row or a change in the record, whose plan the model has not checked. */
  readonly shows?: Shown | undefined;
}

/** Returns the regressions that have a plan. Those that need least come first. */
function regressionsIn(
  { properties, baseline }: RunReport,
  { scope }: OpenedBuild,
  rows: Outcomes,
): readonly Regression[] {
  const all = properties.flatMap(({ finding, trial, known }): Regression | [] => {
    if (trial?.outcome !== 'regression' || trial.signature !== finding?.signature || known)
      return [];
    if (finding.plan !== undefined) return { finding, trial, ...parsePlan(finding.plan) };
    const [, row] = [...rows].find(([{ title }]) => title === finding.row) ?? [];
    const cluster = { members: Math.min(...scope.features.keys()) };
    // A plan must name each lease itself.
    const steps = row?.requests?.filter((one) => one.f !== 'leaseGrant' || one.value.lease);
    if (steps) return { finding, trial, plan: { cluster, steps } };
    const change = baseline!.responses.find((one) => CHANGED + one.signature === trial.signature);
    return change?.planFile ? { finding, trial, plan: readPlan(change.planFile) } : [];
  });
  const sizeOf = ({ shows }: Regression): number => shows?.trigger?.length ?? Infinity;
  return all.sort((a, b) => sizeOf(a) - sizeOf(b) || bySeverity(a.finding, b.finding));
}

/** Returns the first failure of a plan that leaves the state wrong, or else its last one. */
async function firstDamage(ground: Runner, plan: Plan): Promise<Counterexample | undefined> {
  const all: Counterexample[] = [];
  await observe(ground, plan, {
    lastPhase: 'checks',
    goesPast: ({ leavesWrongState }) => !leavesWrongState,
    onOther: (found) => all.push(found),
  });
  return all.findLast(({ failure }) => !isSelfExplaining(failure.symptom));
}

/** Returns the first of these causes without whose trigger a regression goes away. */
async function causeAmong(
  causes: readonly Regression[],
  { plan, shows, trial, finding }: Regression,
  { groundUntil, scope }: OpenedBuild,
  signal: AbortSignal,
): Promise<Regression | undefined> {
  if (causes.length === 0 || finding.breaks || signal.aborted) return undefined;
  const ground = groundUntil(signal);
  const found = shows
    ? (await replayOnce(ground, plan, shows)).found
    : await firstDamage(ground, plan);
  if (found === undefined) return undefined;
  const sought = { symptom: found.failure.symptom, phase: found.phase };
  for (const cause of causes.filter((one) => mayFollowFrom(one.shows!, found))) {
    const { remaining, doubt } = await runWithout(cause.shows!.trigger!, found, {
      run: async (smaller) => {
        const result = await replayOnce(ground, smaller, sought, { goesPast: () => true });
        return result.isBlocked ? {} : result;
      },
      passCount: passesNeeded(trial.target),
      sizes: [...scope.features.keys()],
      keepsRequests: scope.isKubernetes,
      isParallel: true,
    });
    if (remaining.length === 0 && doubt === undefined) return cause;
  }
  return undefined;
}

export async function withSameCauses(
  report: RunReport,
  target: OpenedBuild,
  signal: AbortSignal,
  rows: Outcomes = new Map(),
): Promise<RunReport> {
  const links = new Map<string | undefined, string>();
  const causes: Regression[] = [];
  const link = async (): Promise<void> => {
    for (const regression of regressionsIn(report, target, rows)) {
      const { finding, shows } = regression;
      if (causes.some((one) => one.finding.signature === finding.signature)) continue;
      const cause = await causeAmong(causes, regression, target, signal);
      if (cause !== undefined) links.set(finding.signature, rootOf(cause.finding));
      else if (shows?.trigger !== undefined) causes.push(regression);
    }
  };
  await allSettled([link()], signal);
  const properties = report.properties.map((result) => {
    const { finding } = result;
    const explainedBy = finding && (links.get(finding.signature) ?? links.get(rootOf(finding)));
    return explainedBy ? { ...result, finding: { ...finding, explainedBy } } : result;
  });
  return withJoinedTrials({ ...report, properties });
}

function rootOf({ explainedBy, signature }: Finding): string {
  return explainedBy ?? signature;
}

/** Makes the list of regressions agree with the findings, of which several may have been joined. */
function withJoinedTrials(report: RunReport): RunReport {
  const leaders = new Map<string, string>();
  for (const { properties, symptoms } of diagnose(report)) {
    const [first, ...others] = new Set(
      [...properties, ...symptoms].flatMap(({ trial }) =>
        trial?.outcome === 'regression' && !trial.partOf ? trial.signature : [],
      ),
    );
    for (const signature of leaders.has(first!) ? [] : others) leaders.set(signature, first!);
  }
  const findings = report.baseline!.findings.map((trial) => {
    const partOf = leaders.get(trial.partOf ?? trial.signature);
    return partOf === undefined ? trial : { ...trial, partOf };
  });
  return { ...report, baseline: { ...report.baseline!, findings } };
}
