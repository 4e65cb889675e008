/**
 * Shrinks the crash state of a finding, by repeating its attempt with fewer changes undone. Each
 * candidate needs a crash of its own, because peers remember what a member did after the last one.
 */
import { nameOfState, smallerStates, type BuiltState, type CrashState } from '../../crashState';
import type { CrashPlan } from './crashPlan';

const ATTEMPTS_MAX = 12;

export class Shrinker {
  private readonly tried = new Set<string>();
  private candidates: readonly CrashState[];

  /**
   * `state` is that of the plan's last power failure. Each hang costs its whole time limit, so a
   * hang ends at the first candidate that shows it. The smallest candidates come first.
   */
  constructor(
    readonly signature: string,
    private readonly plan: CrashPlan,
    state: BuiltState,
    readonly isHang = false,
  ) {
    this.candidates = smallerStates(state);
  }

  /** Returns the next plan to try; undefined if no smaller one is left. */
  next(): CrashPlan | undefined {
    const { plan, tried } = this;
    const state = this.candidates.find((one) => !tried.has(nameOfState(one)));
    if (state === undefined || tried.size >= ATTEMPTS_MAX) return undefined;
    tried.add(nameOfState(state));
    if (plan.second?.state) return { ...plan, second: { ...plan.second, state } };
    return { ...plan, first: { ...plan.first, state } };
  }

  /** Continues from a smaller state that has shown the same defect. */
  accept(state: BuiltState): void {
    this.candidates = this.isHang ? [] : smallerStates(state);
  }
}
