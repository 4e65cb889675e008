/**
 * Lists the regressions of one cause as one. Each search has done that for its own failures, but
 * it knows neither the other searches nor the situations, the rows and the record.
 *
 * Invariant: this changes only how a report reads. Every regression still fails the run.
 */
import type { Finding } from '../../../models';
import { bySeverity } from '../../../models/findingKinds';
import { diagnose, type RunReport } from '../../../reports';
import { CHANGED, type Trial } from '../../../reports/result/changes';
import type { Plan } from '../../plans/format/plan';
import { parsePlan, readPlan, type Shown } from '../../plans/format/planFile';
import type { ShrinkLimits } from '../../plans/shrink/shrinkPlan';
import { meetsAll } from '../../plans/triage/conditions';
import { mayFollowFrom } from '../../plans/triage/consequences';
import type { Counterexample } from '../../plans/triage/defects';
import { alwaysFails, passesNeeded } from '../../plans/triage/rates';
import { replayOnce, type Runner } from '../../plans/triage/replay';
import { isAlike, runWithout } from '../../plans/triage/sameness';
import type { Pair } from '../../plans/triage/sides';
import { ConcurrencyLimiter, allSettled } from '../../time/schedule/limiter';
import type { Machine } from '../../time/machine';
import { culpritOf, damageOf, firstDamage, triggerOfDamage } from './firstDamage';
import type { OpenedBuild } from '../../plans/search/openBuild';
import { cached } from '../../../src/base/helpers/cached';
import { signatureOfRow, type Outcomes } from '../../suites/table/results';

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
  const all = properties.flatMap(({ finding, trial }): Regression | [] => {
    if (trial?.outcome !== 'regression' || trial.signature !== finding?.signature) return [];
    if (finding.plan !== undefined) return { finding, trial, ...parsePlan(finding.plan) };
    const [, row] = [...rows].find(([one]) => signatureOfRow(one) === finding.signature) ?? [];
    const cluster = { members: Math.min(...scope.features.keys()) };
    // A plan must name each lease itself.
    const steps = row?.requests?.filter((one) => one.f !== 'leaseGrant' || one.value.lease);
    if (steps) return { finding, trial, plan: { cluster, steps } };
    const change = baseline!.responses.find((one) => CHANGED + one.signature === trial.signature);
    return change?.planFile ? { finding, trial, plan: readPlan(change.planFile) } : [];
  });
  const sizeOf = ({ shows }: Regression): number => shows?.trigger?.length ?? Infinity;
  all.sort((a, b) => sizeOf(a) - sizeOf(b) || bySeverity(a.finding, b.finding));
  return [...Map.groupBy(all, ({ finding }) => finding.signature).values()].map(
    ([first]) => first!,
  );
}

/** The experiments on the regressions of one run. Each is made once, when it is first needed. */
class Experiments {
  private readonly failureOf = cached(async ({ plan, shows }: Regression) =>
    shows ? (await replayOnce(this.builds.target, plan, shows)).found : damageOf(this.builds, plan),
  );

  /** One run decides each step of the bisection, which a race would mislead. */
  private readonly damageOf = cached(async (regression: Regression) => {
    const found = alwaysFails(regression.trial.target) && (await this.failureOf(regression));
    return found && !found.failure.crash?.isPanic ? firstDamage(this.builds, found) : undefined;
  });

  private readonly triggerOfDamage = cached(({ plan }: Counterexample) =>
    triggerOfDamage(this.builds, plan, this.limits),
  );

  constructor(
    private readonly builds: Pair<Runner>,
    private readonly limits: ShrinkLimits,
  ) {}

  async needsTriggerOf(cause: Regression, effect: Regression): Promise<boolean> {
    const { shows } = cause;
    if (shows?.trigger === undefined) return false;
    const found = await this.failureOf(effect);
    if (found === undefined || !mayFollowFrom(shows, found)) return false;
    // Another symptom may be a second bug that needs more. A bisection can tell, if it is possible.
    const mayBisect = alwaysFails(cause.trial.target) && alwaysFails(effect.trial.target);
    return (isAlike(shows, found.failure) || !mayBisect) && this.goesAway(effect, shows.trigger);
  }

  /** Whether the same kind of step first damages the state of both, under the same conditions. */
  async needsDamageOf(cause: Regression, effect: Regression): Promise<boolean> {
    const own = await this.damageOf(effect);
    const other = own && (await this.damageOf(cause));
    if (own === undefined || other === undefined) return false;
    const shared = culpritOf(own).filter((condition) => culpritOf(other).includes(condition));
    const trigger = shared.length > 0 ? await this.triggerOfDamage(other) : [];
    if (!shared.some((condition) => trigger.includes(condition))) return false;
    return meetsAll(own, trigger) && this.goesAway(effect, trigger);
  }

  private async goesAway(effect: Regression, conditions: readonly string[]): Promise<boolean> {
    const found = (await this.failureOf(effect))!;
    const sought = { symptom: found.failure.symptom, phase: found.phase };
    const { remaining, doubt } = await runWithout(conditions, found, {
      ...this.limits,
      run: async (plan) => {
        const result = await replayOnce(this.builds.target, plan, sought, { goesPast: () => true });
        return result.isBlocked ? {} : result;
      },
      passCount: passesNeeded(effect.trial.target),
      isParallel: true,
    });
    return remaining.length === 0 && doubt === undefined;
  }
}

interface JoinOptions {
  readonly builds: Pair<OpenedBuild>;
  readonly signal: AbortSignal;
  readonly machine?: Machine | undefined;
  readonly rows?: Outcomes | undefined;
}

/** Returns the signature of the cause for that of each regression which follows from another. */
async function linksOf(
  report: RunReport,
  { builds, signal, machine, rows = new Map() }: JoinOptions,
): Promise<ReadonlyMap<string, string>> {
  const { features, isKubernetes } = builds.target.scope;
  const turns = new ConcurrencyLimiter(machine);
  const runnerOf = ({ executorUntil }: OpenedBuild): Runner => {
    const executor = executorUntil(signal);
    return { run: (...given) => turns.take(() => executor.run(...given)) };
  };
  const experiments = new Experiments(
    { target: runnerOf(builds.target), baseline: runnerOf(builds.baseline) },
    { sizes: [...features.keys()], keepsRequests: isKubernetes },
  );
  const links = new Map<string, string>();
  const isUnlinked = ({ finding }: Regression): boolean => !links.has(finding.signature);
  const all = regressionsIn(report, builds.target, rows);
  // The first question takes fewer runs, and the deadline may come at any moment.
  for (const question of ['needsTriggerOf', 'needsDamageOf'] as const) {
    const link = async (effect: Regression, at: number): Promise<void> => {
      for (const cause of effect.finding.breaks ? [] : all.slice(0, at)) {
        if (signal.aborted || !isUnlinked(effect) || !isUnlinked(cause)) continue;
        if (await experiments[question](cause, effect))
          links.set(effect.finding.signature, rootOf(cause.finding));
      }
    };
    await allSettled(all.map(link), signal);
  }
  // A cause may have turned out to follow from an earlier one.
  for (const { finding } of all) {
    const root = links.get(links.get(finding.signature) ?? '');
    if (root !== undefined) links.set(finding.signature, root);
  }
  return links;
}

export async function withSameCauses(report: RunReport, options: JoinOptions): Promise<RunReport> {
  const links = await linksOf(report, options);
  const properties = report.properties.map((result) => {
    const { finding } = result;
    const explainedBy = finding && (links.get(finding.signature) ?? links.get(rootOf(finding)));
    const isExplained = explainedBy !== undefined && explainedBy !== finding!.signature;
    return isExplained ? { ...result, finding: { ...finding!, explainedBy } } : result;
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
