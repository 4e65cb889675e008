/** Makes the attempts of a crash sweep on clusters of one size, and shrinks its findings. */
import { findingKinds } from '../../../models';
import { callFaults } from '../../faults/fileCallTrap';
import { Unsupported } from '../../stage';
import { unsupportedReason } from '../../target';
import type { AttemptResult } from '../../plans/ledger/search';
import type { Testbed } from '../../plans/ledger/testbed';
import { activities, isPossible, type ActivityName } from './activities';
import { traceActivity, visit, type Trace, type Visit } from './crashAttempt';
import { describePlan, nameOfPlan, type CrashPlan } from './crashPlan';
import { Schedule, visitsPoints, type Method, type ScheduleOptions } from './schedule';
import { Shrinker } from './shrinker';

/** What the sweepers of one run have learnt. */
export class Observations {
  /** The signatures of the defects that followed a crash state. */
  readonly signatures = new Set<string>();
  /** By signature, the defects in states that only POSIX allows, unless those were requested. */
  readonly warnings = new Map<string, string>();
  readonly mappedFiles = new Set<string>();
  /** For each cluster that was tried, whether it could run deletes and leases. */
  readonly churn = new Set<boolean>();
  blindReason: string | undefined;
}

export interface SweeperOptions extends ScheduleOptions {
  /** Whether clients also overwrite, delete and use leases. */
  readonly hasChurn: boolean;
  /** The one attempt to repeat, instead of a sweep. */
  readonly only: CrashPlan | undefined;
}

export class Sweeper {
  readonly schedule: Schedule;
  private readonly traces = new Map<ActivityName, Trace>();
  private readonly shrinkers: Shrinker[] = [];

  constructor(
    testbed: Testbed,
    private readonly options: SweeperOptions,
    private readonly seen: Observations,
  ) {
    const { target, random } = testbed.stage;
    this.observe(testbed);
    const isAvailable = (method: Method): boolean =>
      !(visitsPoints(method) && unsupportedReason(callFaults[method], target)) &&
      !(method === 'power' && seen.blindReason && !target.capabilities.has('disk'));
    const possible = options.activities.filter((name) => isPossible(testbed, activities[name]));
    const methods = options.methods.filter(isAvailable);
    this.schedule = new Schedule(
      { ...options, activities: possible, methods },
      random.stream('schedule'),
    );
  }

  async attempt(testbed: Testbed): Promise<AttemptResult> {
    const { only, hasChurn } = this.options;
    if (hasChurn && !testbed.isForKubernetes) this.seen.churn.add(await testbed.enableChurn());
    try {
      if (only === undefined) return await this.advance(testbed);
      if (!this.traces.has(only.activity)) return await this.trace(testbed, only.activity);
      const { rejection } = this.traces.get(only.activity)!;
      if (rejection !== undefined) throw new Unsupported(rejection);
      return this.resultOf(testbed, only, await this.visit(testbed, only));
    } finally {
      this.observe(testbed);
    }
  }

  private observe({ stage }: Testbed): void {
    for (const name of stage.names) {
      const gate = stage.cluster.gateOf?.(name);
      this.seen.blindReason ??= gate?.blindReason ?? gate?.log?.blindReason;
      for (const file of gate?.log?.mappedFiles ?? []) this.seen.mappedFiles.add(file);
    }
  }

  private async advance(testbed: Testbed): Promise<AttemptResult> {
    const { schedule, seen } = this;
    for (const shrinker of this.shrinkers) {
      const smaller = shrinker.isHang && schedule.isUrgent ? undefined : shrinker.next();
      if (smaller === undefined) continue;
      const visited = await this.visit(testbed, smaller);
      const { defect, state } = visited;
      const isSmaller = state !== undefined && defect?.finding.signature === shrinker.signature;
      if (isSmaller) shrinker.accept(state);
      return { ...this.resultOf(testbed, smaller, visited), isSmaller };
    }
    const activity = schedule.nextTrace();
    if (activity !== undefined) return this.trace(testbed, activity);
    const { plan, done } = schedule.next();
    const visited = await this.visit(testbed, plan).catch((error: unknown) => {
      done({ injected: undefined, recovery: [] });
      throw error;
    });
    done(visited);
    const { injected, state, defect } = visited;
    const result = this.resultOf(testbed, plan, visited);
    const signature = result.defect?.finding.signature;
    const isHang = defect?.finding.kind === findingKinds.hang.kind;
    // Each further hang costs its whole time limit.
    if (isHang) schedule.postpone(plan.activity);
    if (signature && state && !seen.signatures.has(signature))
      this.shrinkers.push(new Shrinker(signature, injected!, state, isHang));
    if (signature && state) seen.signatures.add(signature);
    return result;
  }

  private async trace(testbed: Testbed, activity: ActivityName): Promise<AttemptResult> {
    try {
      const { trace, defect } = await traceActivity(testbed, activity);
      if (trace !== undefined) this.traces.set(activity, trace);
      return { point: `${activity}:kill`, fault: undefined, defect };
    } finally {
      if (!this.options.only) this.schedule.addTrace(activity, this.traces.get(activity));
    }
  }

  private visit(testbed: Testbed, plan: CrashPlan): Promise<Visit> {
    const { model, methods } = this.options;
    const trace = this.traces.get(plan.activity)!;
    return visit(testbed, plan, { trace, model, tracesRecovery: methods.includes('twice') });
  }

  private resultOf(testbed: Testbed, plan: CrashPlan, { injected, defect }: Visit): AttemptResult {
    const steps = [injected?.first, injected?.second];
    const hasPower = testbed.stage.cluster.capabilities.has('power');
    // An I/O error is followed by a power failure, where that is possible.
    const lostPower = steps.some(
      (step) => step?.fault === 'power' || (step?.fault === 'error' && hasPower),
    );
    const aftermath =
      lostPower && injected?.first.fault === 'error' ? ', then a power failure' : '';
    const fault = injected && describePlan(injected) + aftermath;
    const point = nameOfPlan(injected ?? plan);
    const result = { point, fault, traits: [plan.activity], lostPower, defect };
    const isPosix = [plan.first, plan.second].some((step) => step?.state?.model === 'posix');
    if (this.options.model === 'posix' || !isPosix) return result;
    // Damage may show only after a later fault, which must not be blamed for it.
    testbed.retire();
    testbed.stage.excuseExits();
    if (defect && !this.seen.warnings.has(defect.finding.signature)) {
      const flags = `--disk posix --members ${testbed.endpoints.length} --point ${point}`;
      const text = `${defect.finding.title}, after ${fault}. To fail on it, use ${flags}`;
      this.seen.warnings.set(defect.finding.signature, text);
    }
    return { ...result, defect: undefined };
  }
}
