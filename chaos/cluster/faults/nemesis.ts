/**
 * The nemesis: injects one fault after the other while clients work, and heals each.
 *
 * The plan (faults, order and pauses) is derived from the seed alone. Invariant: when `runNemesis`
 * returns, even after an abort or an error, every member runs and every link is healed, or the
 * result names the fault that could not be healed.
 */
import type { Random } from '../../time/random';
import { isNotCapable, TestMistake } from '../targets/target';
import { pause } from '../../time/wait';
import { resolveAim } from './aim';
import { untilAllFollowOneLeader, type Fault } from './fault';
import { healEverything } from './healing';
import { Injector, type InjectorOptions } from './injector';

export interface NemesisStep {
  /** Quiet time before the fault. */
  readonly quietMs: number;
  readonly fault: Fault;
  /** How long the fault lasts before it is healed. */
  readonly holdMs: number;
}

export interface NemesisPlanOptions {
  readonly faults: readonly Fault[];
  readonly random: Random;
  /** Approximate total duration of the steps, excluding the time spent healing. */
  readonly totalMs: number;
  /** Mean quiet time between two faults. Default 1500 ms: more than one election. */
  readonly quietMs?: number;
  /** Mean duration of a fault. Default 2000 ms: two elections. */
  readonly holdMs?: number;
  /** Whether the plan has whole rounds, at least one, however long that takes. Default false. */
  readonly hasWholeRounds?: boolean;
}

/**
 * Builds a schedule from the seed. Faults come in shuffled rounds, so each occurs once before any
 * repeats. If one round does not fit, durations are scaled down, to a quarter at most.
 */
export function planNemesis(options: NemesisPlanOptions): readonly NemesisStep[] {
  const { faults, random, totalMs, quietMs = 1_500, holdMs = 2_000 } = options;
  if (faults.length === 0) return [];
  const roundMs = faults.length * (quietMs + holdMs);
  const scale = Math.min(1, Math.max(0.25, totalMs / roundMs));
  const steps: NemesisStep[] = [];
  const roundCount = options.hasWholeRounds ? Math.max(1, Math.floor(totalMs / roundMs)) : Infinity;
  let leftMs = options.hasWholeRounds ? Infinity : totalMs;
  for (let round = 0; round < roundCount; round += 1) {
    for (const fault of random.shuffled(faults)) {
      const step = {
        quietMs: Math.round(random.around(quietMs * scale)),
        fault,
        holdMs: Math.round(random.around(holdMs * scale)),
      };
      leftMs -= step.quietMs + step.holdMs;
      if (leftMs < 0 && steps.length > 0) return steps;
      steps.push(step);
    }
  }
  return steps;
}

export interface NemesisOptions extends InjectorOptions {
  readonly plan: readonly NemesisStep[];
  /** Random generator that picks the target members at injection time. */
  readonly random: Random;
  readonly signal?: AbortSignal | undefined;
  /** Resolves when the next fault may be injected. Default: at once. */
  readonly beforeFault?: () => Promise<void>;
  /** Resolves when a fault whose time is up may be healed. Default: at once. */
  readonly beforeHeal?: (members: readonly string[]) => Promise<void>;
  /** Aborts when the store is known to hang, so that waiting for it again would add nothing. */
  readonly hung?: AbortSignal;
  readonly onFault?: (fault: Fault, members: readonly string[], phase: 'inject' | 'healed') => void;
}

export type NemesisResult = Pick<
  Injector,
  'counts' | 'notHealed' | 'unsupportedFaults' | 'isRecoveryUnverified'
>;

const RETRY_HEAL_MS = 5_000;

/** Injects and heals each fault of the plan. Errors are recorded, except for a `TestMistake`. */
export async function runNemesis(
  options: NemesisOptions,
  injector = new Injector(options),
): Promise<NemesisResult> {
  const { cluster, plan, random, signal, onFault } = options;
  const { notHealed, healOptions } = injector;
  for (const { quietMs, fault, holdMs } of plan) {
    await pause(quietMs, signal);
    if (signal?.aborted) break;
    if (injector.unsupportedFaults.has(fault.name)) continue;
    let targets: readonly string[] | undefined;
    let isStarted = false;
    try {
      targets = await resolveAim(fault.aim, cluster, random, signal);
      await options.beforeFault?.();
      // Time may have run out during these waits.
      if (signal?.aborted) break;
      isStarted = true;
      onFault?.(fault, targets, 'inject');
      const members = targets;
      await injector.inject(fault, members, async () => {
        await pause(holdMs, signal);
        await options.beforeHeal?.(members);
      });
      await injector.heal(fault, targets);
      onFault?.(fault, targets, 'healed');
    } catch (error) {
      if (error instanceof TestMistake) throw error;
      if (signal?.aborted && !isStarted) break;
      injector.failed(fault.name, targets ?? [], error, isNotCapable(error));
      if (notHealed.length > 0) break;
    }
  }
  // Without planned faults there is nothing to heal, and the store may not report leaders.
  if (plan.length === 0) return injector;
  try {
    await healEverything(cluster);
    if (options.hung?.aborted) return injector;
    // A cluster that has already failed to recover does not get the full limit again.
    const limitMs = Math.min(
      healOptions.limitMs,
      notHealed.length === 0 ? Infinity : RETRY_HEAL_MS,
    );
    await untilAllFollowOneLeader(cluster, { ...healOptions, limitMs });
  } catch (error) {
    const allNames = cluster.members().map(({ name }) => name);
    injector.failed('final heal', allNames, error);
  }
  return injector;
}
