/** Runs the supervisor beside a workload, in the time between its faults. */
import { defineCheck, findingKinds } from '../../models';
import { failed, withSteps, type CheckResult } from '../../reports';
import type { Stage } from '../stage';
import type { Liveness } from '../stage/liveness';
import { Supervisor, type Incident } from '../stage/supervisor';

const responsiveCheck = defineCheck({
  id: 'responsive',
  title: 'No member stops responding while no fault is active',
  ...findingKinds.hang,
  evidence: { members: 1 },
});

/** The clients get no response for this long before the members are probed. */
const SUSPICIOUS_MS = 2_000;
/** The members are also probed after this many timeouts, since only some requests may hang. */
const SUSPICIOUS_TIMEOUTS = 5;
const RESTARTS_MAX = 3;

export class Supervision {
  private readonly supervisor: Supervisor;
  /** The checks of the run's end report the crashes. */
  private readonly hangs: Incident[] = [];
  /** The number of requests without a response that a fault or an inspection accounts for. */
  private explainedTimeouts = 0;
  private inspection: Promise<void> | undefined;
  private isFaultActive = false;
  private hasGivenUp = false;

  constructor(
    private readonly stage: Stage,
    private readonly liveness: Liveness,
    private readonly signal: AbortSignal,
  ) {
    const silenceMs = stage.healLimitMs;
    this.supervisor = new Supervisor(stage, { silenceMs, restartsMax: RESTARTS_MAX });
  }

  /** Adds the first hang to the results. If the store still hangs, that check names the request. */
  withHang(results: readonly CheckResult[]): readonly CheckResult[] {
    const [first] = this.hangs;
    if (first === undefined) return results;
    const counterexample = { title: first.finding.observed, ...withSteps(first.lines) };
    const last = results.find(
      ({ finding, symptomOf }) => finding?.kind === first.finding.kind && symptomOf === undefined,
    );
    if (last !== undefined) {
      const { step } = first.finding;
      const finding = { ...last.finding!, ...(step && { step }) };
      return results.map((one) => (one === last ? { ...last, finding, counterexample } : one));
    }
    const evidence = { counts: { hangs: this.hangs.length } };
    const others = results.map((one) =>
      this.hasGivenUp && one.finding?.kind === 'noRecovery'
        ? { symptomOf: responsiveCheck.id, ...one }
        : one,
    );
    return [...others, failed(responsiveCheck, evidence, first.finding, counterexample)];
  }

  /** Resolves once all members respond, or the store is given up. */
  inspect(): Promise<void> {
    return (this.inspection ??= this.inspectOnce().finally(() => (this.inspection = undefined)));
  }

  inspectIfSuspicious(timeouts: number): void {
    const isSuspicious =
      this.liveness.silentMs >= SUSPICIOUS_MS ||
      timeouts >= this.explainedTimeouts + SUSPICIOUS_TIMEOUTS;
    if (isSuspicious || this.isFaultActive) this.explainedTimeouts = timeouts;
    // Whoever awaits the inspection gets its error.
    if (isSuspicious && !this.isFaultActive) this.inspect().catch(() => undefined);
  }

  /** Waits for a restart that is under way, which a fault must not overlap. */
  async beforeFault(): Promise<void> {
    await this.inspection;
  }

  onFault(isActive: boolean): void {
    this.isFaultActive = isActive;
    this.liveness.fault(isActive);
  }

  private async inspectOnce(): Promise<void> {
    const { stage, supervisor, liveness, signal } = this;
    if (this.hasGivenUp || signal.aborted) return;
    const incidents = await liveness.excused(supervisor.inspect(signal));
    if (!incidents.some(({ needsRestart }) => needsRestart)) return;
    const hangs = incidents.filter(({ finding }) => finding.crash === undefined);
    this.hasGivenUp = !(await liveness.excused(supervisor.recover(incidents)));
    // On a live cluster, a rate limit or the network could be the cause of the silence.
    if (stage.target.capabilities.has('ownStore')) this.hangs.push(...hangs);
    if (!this.hasGivenUp) liveness.fault(false);
    else if (hangs[0] !== undefined) liveness.onHang(hangs[0].member, stage.healLimitMs);
  }
}
