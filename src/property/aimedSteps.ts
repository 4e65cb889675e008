/** Starts each step of a plan at its time, or after the event that it awaits. */

import type { Plan, PlannedFault, PlannedOperation } from './plan';
import type { StoreEnvironment } from './storeEnvironment';

type PlanStep = PlannedOperation | PlannedFault;

/** Receives the member at which the awaited event happened, if it did. */
type OnDue = (member: number | undefined) => void;

interface Aim {
  /** Set once the step is due. */
  outcome?: { readonly member: number | undefined };
  onDue?: OnDue;
}

/** A step whose event has not come after this many client timeouts starts without it. */
const PATIENCE_TIMEOUTS = 2;

export class StepTimes {
  private readonly startMs: number;
  private readonly aims = new Map<PlanStep, Aim>();

  /** Starts the clock of the plan. A step notices its event even while its client is busy. */
  constructor(
    private readonly world: StoreEnvironment,
    { operations, faults }: Plan,
  ) {
    this.startMs = world.time.now;
    for (const step of [...operations, ...faults]) {
      if (step.on === 'leader') world.events.tracksLeaders = true;
      if (step.on !== undefined) world.after(step.at, this.watcherOf(step));
    }
  }

  /** Calls `run` when the step is due, with the delays that the plan gives to its messages. */
  whenDue(step: PlanStep, client: number, run: OnDue): void {
    const { world } = this;
    const after = (ms: number, member?: number): void =>
      world.runAsStep(step.held, client, () => world.after(ms, () => run(member)));
    const aim = this.aims.get(step);
    if (aim === undefined) after(Math.max(0, this.startMs + step.at - world.time.now));
    else if (aim.outcome === undefined) aim.onDue = (member) => after(0, member);
    else after(0, aim.outcome.member);
  }

  private watcherOf(step: PlanStep): () => void {
    const { world } = this;
    const aim: Aim = {};
    this.aims.set(step, aim);
    const release: OnDue = (member) => {
      if (aim.outcome !== undefined) return;
      aim.outcome = { member };
      aim.onDue?.(member);
    };
    return () => {
      world.events.onNext(step.on!, (at) => world.after(step.after ?? 0, () => release(at)));
      world.after(PATIENCE_TIMEOUTS * world.timeoutMs + (step.after ?? 0), () =>
        release(undefined),
      );
    };
  }
}
