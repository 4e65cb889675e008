/**
 * The runs that the triage asks for while it examines one failure.
 *
 * Invariant: the triage gets every other failure of a run, up to a new one that damages the state.
 */
import { alone, beside } from '../../time/quiet';
import type { Plan } from '../format/plan';
import { without } from '../format/shapes';
import { isSelfExplaining } from '../format/symptoms';
import type { Failure } from '../execute/failure';
import { needsRepeat } from './confirmation';
import type { Counterexample } from './defects';
import {
  observe,
  replayOnce,
  type Replayed,
  type ReplayOptions,
  type Runner,
  type FailurePattern,
} from './replay';

export interface RunsOptions {
  readonly executor: Runner;
  /** Whether plans share clusters where they can. Replays never do. Default false. */
  readonly mayReuse?: boolean;
  readonly signal: AbortSignal;
  /** Whether the triage has met this failure's symptom. */
  readonly hasKnownSymptom: (failure: Failure) => boolean;
  readonly goesPast: (failure: Failure) => boolean;
  /** Whether a run goes past the sought symptom at another step, as an old defect may cause it. */
  readonly needsSameStep: boolean;
  readonly onOther: (found: Counterexample) => void;
  /** Returns the same text for other failures that are alike, and none if `onOther` ignores one. */
  readonly kindOfOther: (found: Counterexample) => string | undefined;
  readonly onRun: () => void;
}

/** While a plan is shrunk, a wait fails sooner. The result is replayed with the whole time. */
const HASTY_PATIENCE_MS = 6_000;

export class Runs {
  readonly hasKnownSymptom: RunsOptions['hasKnownSymptom'];
  /** Set once the failure is known to depend on the past of its cluster. */
  needsNewClusters = false;
  /** Set for a proven regression, which does not wait while a mere timeout is confirmed. */
  isUrgent = false;
  /** The kinds of short waits that have been given the whole time once. */
  private readonly waitedFor = new Set<string>();

  constructor(private readonly options: RunsOptions) {
    this.hasKnownSymptom = options.hasKnownSymptom;
  }

  /** Runs a stored plan, and goes past every other failure. */
  stored(plan: Plan, sought: FailurePattern, options: ReplayOptions): Promise<Replayed> {
    const { executor, onOther } = this.options;
    return beside(() => replayOnce(executor, plan, sought, { ...options, onOther }));
  }

  /** Looks for a failure in this plan, with all checks and the whole time limits. */
  again(found: Counterexample, plan: Plan, options: ReplayOptions): Promise<Replayed> {
    const run = () => this.seek(found, plan, { lastPhase: 'probes', ...options });
    return this.isUrgent ? run() : beside(run);
  }

  async hastily(found: Counterexample, plan: Plan): Promise<Replayed> {
    const { mayReuse = false, onOther, kindOfOther } = this.options;
    const slow: Counterexample[] = [];
    const result = await this.again(found, plan, {
      lastPhase: found.phase,
      // On a used cluster, a smaller plan could fail because of the steps that it has lost.
      mayReuse: mayReuse && !plan.cluster.ledger && !this.needsNewClusters,
      mayMissFault: mayReuse,
      patienceMs: HASTY_PATIENCE_MS,
      onOther: (other) => (needsRepeat(other.failure) ? slow.push(other) : onOther(other)),
    });
    // A short wait that fails is no timeout of the store yet, so its plan gets the whole time.
    for (const other of slow.filter(({ failure }) => failure.symptom !== found.failure.symptom)) {
      const kind = kindOfOther(other);
      if (kind === undefined || this.waitedFor.has(kind)) continue;
      this.waitedFor.add(kind);
      await this.failuresOf(other.plan);
    }
    return result;
  }

  /** The run counts only if an idle cluster of the same kind responds before and after it. */
  alone(found: Counterexample, options: ReplayOptions): Promise<Replayed> {
    const { executor, signal } = this.options;
    const isIdleClusterSilent = async (): Promise<boolean> => {
      if (found.plan.steps.length === 0) return false;
      const goesPast = (failure: Failure): boolean => !needsRepeat(failure);
      const idle = { ...found.plan, steps: [] };
      const { failure, doubt } = await observe(executor, idle, { goesPast, lastPhase: 'steps' });
      return doubt !== undefined || (failure !== undefined && needsRepeat(failure));
    };
    const busy = { doubt: 'an idle cluster did not respond either' };
    return alone(async () => {
      if (await isIdleClusterSilent()) return busy;
      const result = await this.seek(found, found.plan, { lastPhase: 'probes', ...options });
      return result.found !== undefined && (await isIdleClusterSilent()) ? busy : result;
    }, signal);
  }

  async failuresOf(plan: Plan): Promise<readonly Counterexample[]> {
    const { executor, goesPast, onOther, onRun } = this.options;
    const all: Counterexample[] = [];
    onRun();
    await beside(() => observe(executor, plan, { onOther: (found) => all.push(found) }));
    for (const found of all) {
      onOther(found);
      if (found.failure.leavesWrongState && !goesPast(found.failure)) break;
    }
    return all;
  }

  /** A run that another failure ends does not have this one, and the triage gets the other. */
  private async seek(
    { failure }: Counterexample,
    plan: Plan,
    options: ReplayOptions,
  ): Promise<Replayed> {
    const { executor, needsSameStep, onOther, onRun } = this.options;
    const goesPast = (other: Failure): boolean =>
      isSelfExplaining(other.symptom) || this.options.goesPast(other);
    onRun();
    const step = plan.steps.find((one) => needsSameStep && one === failure.step);
    const sought = { symptom: failure.symptom, step };
    const { isBlocked, doubt, ...result } = await replayOnce(
      executor,
      without(plan, 'isUnfinished'),
      sought,
      {
        goesPast,
        onOther,
        ...options,
      },
    );
    // The same symptom at an earlier step may have another cause, unless a panic names its place.
    const { found } = result;
    if (found && !found.failure.crash?.isPanic && found.plan.steps.length < plan.steps.length)
      (options.onOther ?? onOther)(found);
    return { ...result, ...(doubt !== undefined && !isBlocked && { doubt }) };
  }
}
