/** Chooses the plans of a crash sweep for clusters of one size. */
import { callFaults } from '../../../cluster/faults/fileCallTrap';
import type { FaultAtCall } from '../../../plans/format/faultShapes';
import type { ActivityName } from '../../../plans/format/ledgerSteps';
import type { ClusterPlan } from '../../../plans/format/plan';
import type { Trace } from '../../../plans/ledger/outcome';
import { nameOfAttempt, stepsOfAttempt, type Attempt } from '../../../plans/ledger/points';
import type { CaseResult } from '../../../plans/execute/caseResult';
import type { Choice } from '../../../plans/search/search';
import type { Random } from '../../../time/random';
import { Unsupported } from '../../../stage';
import { unsupportedReason, type Cluster } from '../../../cluster/targets/target';
import { activities, isPossible } from '../../../plans/ledger/activities';
import { Schedule, visitsPoints, type Method, type ScheduleOptions } from './schedule';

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
  readonly target: Cluster;
  readonly isKubernetes: boolean;
  readonly random: Random;
  /** The one attempt to repeat, instead of a sweep. */
  readonly only: Attempt | undefined;
}

/** A second fault without a point comes at most this long after the restart. */
const RECOVERY_MS = 200;

export class Sweeper {
  readonly schedule: Schedule;
  private readonly traces = new Map<ActivityName, Trace>();

  constructor(
    private readonly cluster: ClusterPlan,
    private readonly options: SweeperOptions,
    private readonly seen: Observations,
  ) {
    const { target, isKubernetes, random } = options;
    const isAvailable = (method: Method): boolean =>
      !(visitsPoints(method) && unsupportedReason(callFaults[method], target)) &&
      !(method === 'power' && seen.blindReason && !target.capabilities.has('disk'));
    const possible = {
      ...options,
      activities: options.activities.filter((name) =>
        isPossible(activities[name], target, isKubernetes),
      ),
      // Only the first trace shows whether the syncs of a store can be seen.
      get methods() {
        return options.methods.filter(isAvailable);
      },
    };
    this.schedule = new Schedule(possible, random.stream('schedule'));
  }

  next(): Choice {
    const { schedule } = this;
    const { only } = this.options;
    if (only !== undefined) {
      const trace = this.traces.get(only.activity);
      if (trace?.rejection !== undefined) throw new Unsupported(trace.rejection);
      return trace === undefined ? this.trace(only.activity) : this.visit(only);
    }
    const activity = schedule.nextTrace();
    if (activity !== undefined) return this.trace(activity);
    const { attempt, done } = schedule.next();
    return this.visit(attempt, ({ ledger, failure }) => {
      done(ledger ?? {});
      // Each further hang costs its whole time limit.
      if (failure?.isTimeout) schedule.postpone(attempt.activity);
    });
  }

  private trace(name: ActivityName): Choice {
    const onResult = (result: CaseResult): void => {
      const trace = result.ledger?.trace;
      this.observe(result);
      if (trace !== undefined) this.traces.set(name, trace);
      if (!this.options.only) this.schedule.addTrace(name, trace);
    };
    return { plan: { cluster: this.cluster, steps: [{ f: 'activity', name }] }, onResult };
  }

  private visit({ activity, first, second }: Attempt, done?: (result: CaseResult) => void): Choice {
    const { points, durationMs } = this.traces.get(activity)!;
    const callCount = points.get(first.point ?? '') ?? 1;
    const steps = stepsOfAttempt({
      activity,
      first: this.completed(first, callCount, durationMs),
      second: second && this.completed(second, 1, RECOVERY_MS),
    });
    const onResult = (result: CaseResult): void => {
      this.observe(result);
      done?.(result);
    };
    return { plan: { cluster: this.cluster, steps }, onResult };
  }

  /** Draws what the name of a fault leaves open: which call or moment, and which state. */
  private completed(fault: FaultAtCall, callCount: number, durationMs: number): FaultAtCall {
    const { random } = this.options;
    const skip = random.integer(Math.ceil(callCount / 2));
    const isTimed = fault.point === undefined && !('state' in fault);
    return {
      ...fault,
      ...(skip > 0 && { skip }),
      ...(isTimed && { afterMs: random.integer(durationMs) }),
      ...(fault.f === 'power' && !('state' in fault) && { seed: random.integer(1e6) }),
    };
  }

  private observe({ ledger, failure }: CaseResult): void {
    const { seen, cluster } = this;
    if (ledger === undefined) return;
    const { blindReason, mappedFiles, hasChurn, warning, injected, fault } = ledger;
    seen.blindReason ??= blindReason;
    for (const file of mappedFiles) seen.mappedFiles.add(file);
    if (hasChurn !== undefined) seen.churn.add(hasChurn);
    if (failure !== undefined && ledger.unsynced)
      seen.signatures.add(ledger.defect!.finding.signature);
    if (warning === undefined || injected === undefined || seen.warnings.has(warning.signature))
      return;
    const flags = `--disk posix --members ${cluster.members} --point ${nameOfAttempt(injected)}`;
    seen.warnings.set(
      warning.signature,
      `${warning.title}, after ${fault}. To fail on it, use ${flags}`,
    );
  }
}
