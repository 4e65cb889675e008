/** Runs the supervisor beside a workload, in the time between its faults. */
import { defineCheck, findingKinds, findingOf } from '../../../models';
import { failed, withSteps, type CheckResult } from '../../../reports';
import { MachineBusy } from '../../time/clock';
import { chaosDefaults } from '../../stage/options';
import type { Stage } from '../../stage';
import type { Liveness } from '../../stage/liveness';
import { Supervisor, type Incident } from '../../stage/supervisor';
import { areFewAnswered, Starvation, type RequestCounts } from './starvation';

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
/** A store that served hardly anything in a whole run is hung after this share of the limit. */
const SHORT_RUN_SHARE = 1 / 3;

export class Supervision implements Disposable {
  private readonly starvation = new Starvation();
  /** Says how few requests the store served, once that is proven. */
  private starved: string | undefined;
  private readonly supervisor: Supervisor;
  /** The checks of the run's end report the crashes. */
  private readonly hangs: Incident[] = [];
  /** The number of requests without a response that a fault or an inspection accounts for. */
  private explainedTimeouts = 0;
  private inspection: Promise<void> | undefined;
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
    if (first === undefined) return this.withStarvation(results);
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

  inspectIfSuspicious(counts: RequestCounts): void {
    const { unanswered } = counts;
    const { isFaultActive } = this.starvation;
    this.starvation.update(counts);
    const isSuspicious =
      this.liveness.silentMs >= SUSPICIOUS_MS ||
      unanswered >= this.explainedTimeouts + SUSPICIOUS_TIMEOUTS;
    if (isSuspicious || isFaultActive) this.explainedTimeouts = unanswered;
    // Whoever awaits the inspection gets its error.
    if (isSuspicious && !isFaultActive) this.inspect().catch(() => undefined);
  }

  /** Call this when the clients stop, with the counts of all their requests. */
  onEnd(counts: RequestCounts): void {
    const share = areFewAnswered(counts) ? SHORT_RUN_SHARE : 1;
    this.starved ??= this.starvation.describe(share * this.stage.healLimitMs);
  }

  /** Waits for a restart that is under way, which a fault must not overlap. */
  async beforeFault(): Promise<void> {
    await this.inspection;
  }

  onFault(isActive: boolean): void {
    this.starvation.isFaultActive = isActive;
    this.liveness.fault(isActive);
  }

  [Symbol.dispose](): void {
    this.starvation[Symbol.dispose]();
  }

  /** Adds a failure for a store that hardly responded, unless another outage explains that. */
  private withStarvation(results: readonly CheckResult[]): readonly CheckResult[] {
    const { starved: observed, stage } = this;
    const isExplained = results.some(
      ({ finding }) => finding?.crash ?? finding?.category === 'outage',
    );
    // On a live cluster, a rate limit or the network could be the cause.
    if (observed === undefined || isExplained || !stage.target.capabilities.has('ownStore'))
      return results;
    const title = 'The store responded to almost no request';
    const evidence = { counts: { members: stage.names.length } };
    return [
      ...results,
      failed(responsiveCheck, evidence, findingOf(responsiveCheck, { observed, title })),
    ];
  }

  private async inspectOnce(): Promise<void> {
    const { stage, supervisor, liveness, signal } = this;
    if (this.hasGivenUp || signal.aborted) return;
    const startMs = performance.now();
    const incidents = await liveness.excused(supervisor.inspect(signal)).catch((error: Error) => {
      if (!(error instanceof MachineBusy)) throw error;
      liveness.giveUp(error);
      return [];
    });
    if (!incidents.some(({ needsRestart }) => needsRestart)) {
      // The probes are the control. If they are served as slowly, the load may be the cause.
      const isSlow = performance.now() - startMs > chaosDefaults.timeoutMs;
      if (isSlow && !signal.aborted) this.starvation.restart();
      this.starved ??= this.starvation.describe(stage.healLimitMs);
      if (this.starved !== undefined) liveness.giveUp(new Error(this.starved));
      return;
    }
    const hangs = incidents.filter(({ finding }) => finding.crash === undefined);
    this.hasGivenUp = !(await liveness.excused(supervisor.recover(incidents)));
    // On a live cluster, a rate limit or the network could be the cause of the silence.
    if (stage.target.capabilities.has('ownStore')) this.hangs.push(...hangs);
    this.starvation.restart();
    if (!this.hasGivenUp) liveness.fault(false);
    else if (hangs[0] !== undefined) liveness.onHang(hangs[0].member, stage.healLimitMs);
  }
}
