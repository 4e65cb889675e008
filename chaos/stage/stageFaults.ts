/**
 * Injects and counts the faults of a test: one around a callback (`during`), or many from a plan
 * (`atRandom`). Even if the callback throws, the fault is healed or listed in `notHealed`.
 */
import type { FaultKind } from '../../reports';
import { resolveAim } from '../cluster/faults/aim';
import { defineFault, type Fault } from '../cluster/faults/fault';
import { Injector } from '../cluster/faults/injector';
import {
  planNemesis,
  runNemesis,
  type NemesisOptions,
  type NemesisPlanOptions,
} from '../cluster/faults/nemesis';
import {
  interleave,
  planUpgrade,
  remainingSteps,
  UPGRADE_STEP_MS,
} from '../cluster/faults/upgrade';
import { isNotCapable, TestMistake, type RunningCluster } from '../cluster/targets/target';
import { Unsupported } from './errors';
import type { Session } from './session';

export type RandomFaults = Omit<NemesisPlanOptions, 'random'> &
  Pick<NemesisOptions, 'signal' | 'beforeFault' | 'beforeHeal' | 'hung' | 'onFault'> & {
    /** Further rounds of faults follow the plan until this aborts. Default: none follow. */
    readonly spareTime?: AbortSignal;
  };

export class StageFaults extends Injector {
  private readonly faultsByName = new Map<string, Pick<Fault, 'name' | 'shading'>>();
  /** The target members of each fault that `during` has injected and not yet healed. */
  private readonly active = new Set<readonly string[]>();

  /** `cluster` must not log its calls, so that a fault appears as a single step in the trace. */
  constructor(
    private readonly session: Session,
    cluster: RunningCluster,
  ) {
    const { recordings: recorder, healLimitMs, patience } = session;
    const random = session.random.stream('faults');
    super({ cluster, recorder, random, healLimitMs, recoverySignal: patience });
  }

  get count(): number {
    return [...this.counts.values()].reduce((sum, count) => sum + count, 0);
  }

  get kinds(): readonly FaultKind[] {
    return [...this.faultsByName.values()].map(({ name, shading }) => {
      return { name, ...shading, count: this.counts.get(name) ?? 0 };
    });
  }

  /** The members that are currently under a fault injected by `during`. */
  get faultedMembers(): readonly string[] {
    return [...this.active].flat();
  }

  async during<T>(fault: Fault, work: (members: readonly string[]) => T | Promise<T>): Promise<T> {
    const { session, cluster } = this;
    session.signal.throwIfAborted();
    session.require(fault.needs);
    const targets = await resolveAim(fault.aim, cluster, session.random, session.signal);
    this.faultsByName.set(fault.name, fault);
    this.active.add(targets);
    let result: T;
    try {
      result = await this.inject(fault, targets, () => work(targets));
    } catch (error) {
      // The first error is the root cause, unless healing finds a mistake in the test's set-up.
      await this.end(fault, targets).catch((healError: unknown) => {
        if (healError instanceof TestMistake) throw healError;
      });
      throw isNotCapable(error) ? new Unsupported(error.message, { cause: error }) : error;
    }
    await this.end(fault, targets);
    return result;
  }

  /** Runs `work` and shows it in the history and charts like a fault, but injects nothing. */
  mark<T>(name: string, member: string, colour: string, work: () => Promise<T>): Promise<T> {
    const noop = (): Promise<void> => Promise.resolve();
    const steps = { inject: noop, heal: noop, verifyHealed: noop };
    return this.during(defineFault({ name, colour, needs: [], aim: { member }, ...steps }), work);
  }

  /** Counts faults that the test injected by itself, and that are in no history. */
  countUnrecorded(name: string, count: number): void {
    this.faultsByName.set(name, { name, shading: { label: name, colour: '#6b7280' } });
    this.counts.set(name, count);
  }

  /** Injects seeded random faults one at a time, interleaved with the upgrade steps, if any. */
  async atRandom(options: RandomFaults): Promise<void> {
    const { session, cluster } = this;
    const { random, names } = session;
    const { faults, totalMs, hasWholeRounds = false, spareTime } = options;
    const upgrade = cluster.versions && planUpgrade(names, random.stream('upgrade'), totalMs);
    const upgradeMs = hasWholeRounds ? 0 : (upgrade?.steps.length ?? 0) * UPGRADE_STEP_MS;
    const restMs = totalMs - upgradeMs;
    const faultPlan = planNemesis({
      ...options,
      faults: upgradeMs > 0 && restMs < UPGRADE_STEP_MS ? [] : faults,
      random: random.stream('plan'),
      totalMs: restMs,
    });
    const plan = upgrade ? interleave(upgrade, faultPlan, random.stream('upgrade')) : faultPlan;
    const nemesis = {
      ...options,
      cluster,
      recorder: session.recordings,
      random: random.stream('nemesis'),
    };
    await runNemesis({ ...nemesis, plan }, this);
    const stepsLeft =
      upgrade && this.notHealed.length === 0 ? remainingSteps(upgrade, cluster) : [];
    // An upgrade is completed even after the run's time is up; the clients keep running.
    const { signal } = session;
    if (!signal.aborted) await runNemesis({ ...nemesis, plan: stepsLeft, signal }, this);
    if (spareTime !== undefined && faults.length > 0) {
      const end = AbortSignal.any([spareTime, options.signal ?? signal]);
      const more = { ...options, random: random.stream('spare time') };
      while (!end.aborted && this.notHealed.length === 0)
        await runNemesis({ ...nemesis, plan: planNemesis(more), signal: end }, this);
    }
    const steps = [...plan, ...stepsLeft].map(({ fault }) => fault);
    const injectedFaults = steps.filter(({ name }) => this.counts.has(name));
    for (const fault of [...faults, ...injectedFaults]) this.faultsByName.set(fault.name, fault);
  }

  private async end(fault: Fault, targets: readonly string[]): Promise<void> {
    const { active } = this;
    try {
      // Do not heal after the test has ended: that would restart members of a disposed cluster.
      if (this.session.isClosed) return;
      await this.heal(fault, targets, () => active.delete(targets) && active.size === 0);
    } catch (error) {
      if (!(error instanceof TestMistake)) this.failed(fault.name, targets, error);
      throw error;
    } finally {
      active.delete(targets);
    }
  }
}
