/**
 * Shrinks a failure and reproduces it in an empty store, so that it can be repeated by hand.
 * Sequences are first shrunk in the store where they failed, which is quick. If the result does not
 * fail in an empty store, the full sequence is shrunk again, with a new store per attempt.
 */
import { describeCrash } from '../../checks/crash';
import { offenceOfCrash, scriptOf } from '../../reproduce/script';
import { isOutage, type SequenceFailure } from './difference';
import { DisposableStore } from './disposableStore';
import { featuresOf, triggerOfStep } from './features';
import { shrink } from './shrink';
import type { SequenceStep } from './steps';
import type { RunSequence, SequenceRunner } from './trials';

export interface ShrinkContext {
  readonly trials: SequenceRunner;
  readonly store: unknown;
  readonly runner: RunSequence;
  readonly signal: AbortSignal;
  /** How many quick attempts shrinking may cost. */
  readonly shrinkTries: number;
  /** Called before each attempt. */
  readonly onProgress: () => void;
}

export interface Reproduced {
  readonly trouble: SequenceFailure;
  /** Whether the failure did not reproduce in an empty store, so may have another cause. */
  readonly isUnrepeated: boolean;
}

/** Attempts to reproduce a failure, since some defects depend on timing. */
const REPEATS_MAX = 4;

/** An attempt that restarts or crashes a member costs as much as this many quick ones. */
const RESTART_TRIES = 25;

/** To find the request that causes a crash, wait after each of this many last requests. */
const SUSPECTS_MAX = 10;

/**
 * Extra shrink attempts after the others, only for candidates that would simplify the finding.
 * There are fewer for a crash or hang, where each attempt needs a new store.
 */
const extraTries = { response: 200, outage: 10 };

/**
 * For a wrong response, this many steps of a candidate use up one extra attempt. A race in a long
 * sequence does not shrink, and would otherwise be repeated for minutes.
 */
const STEPS_PER_EXTRA_TRY = 10;

/** Shrinks a failure as far as its attempts allow, in the store where it was found. */
export async function shrinkInPlace(
  context: ShrinkContext,
  found: readonly SequenceStep[],
  first: SequenceFailure,
): Promise<SequenceFailure> {
  const { trials, runner } = context;
  return (await minimize(context, found, first, (steps) => trials.trouble(steps, runner))).trouble;
}

export async function shrinkAndReproduce(
  context: ShrinkContext,
  found: readonly SequenceStep[],
  first: SequenceFailure,
): Promise<Reproduced> {
  const { trials, runner, store, signal } = context;
  const shrunk = await minimize(context, found, first, (steps) => trials.trouble(steps, runner));
  if (!(store instanceof DisposableStore)) return { trouble: shrunk.trouble, isUnrepeated: false };
  let prefix = '';
  const runFresh = async (steps: readonly SequenceStep[]): Promise<SequenceFailure | undefined> => {
    if (signal.aborted) return undefined;
    await store.renew();
    store.uncheckedRequests = first.crash === undefined ? Infinity : steps.length - SUSPECTS_MAX;
    const failure = await trials.trouble(steps, runner, prefix);
    const offence = failure?.crash ? offenceOfCrash(failure.crash) : failure?.offence;
    return failure && { ...failure, script: scriptOf(store.cluster.transcript, offence ?? {}) };
  };
  const reproduce = async (
    steps: readonly SequenceStep[],
    { wrong }: SequenceFailure,
  ): Promise<SequenceFailure | undefined> => {
    for (let tries = 0; tries < REPEATS_MAX; tries++) {
      // Also try with a key prefix, since some stores start with keys that reads would see.
      prefix = tries % 2 === 0 ? '' : 'empty/';
      const repeat = await runFresh(steps);
      if (repeat?.wrong === wrong) return repeat;
    }
    return undefined;
  };
  try {
    let repeat = await reproduce(shrunk.steps, shrunk.trouble);
    if (repeat === undefined && shrunk.steps !== found) {
      repeat = await reproduce(found, first);
      if (repeat !== undefined) repeat = (await minimize(context, found, repeat, runFresh)).trouble;
    }
    const afterRestart = repeat?.crash && (await store.restartCrashed());
    if (repeat?.crash !== undefined && afterRestart !== undefined) {
      const crash = { ...repeat.crash, afterRestart };
      repeat = { ...repeat, crash, actual: describeCrash(crash) };
    }
    return {
      trouble: repeat ?? shrunk.trouble,
      isUnrepeated: repeat === undefined && !signal.aborted,
    };
  } finally {
    store.uncheckedRequests = Infinity;
    // Use a new store afterwards: this one has unprefixed keys, and its members may have diverged.
    if (!signal.aborted) await store.renew();
  }
}

/** Counts the unusual features and privileged steps of a sequence; fewer is simpler. */
function complexityOf(steps: readonly SequenceStep[], { crash }: SequenceFailure): number {
  const privilegedCount = steps.filter((step) => triggerOfStep(step) !== 'client').length;
  return privilegedCount + (crash === undefined ? featuresOf(steps).flat().length : 0);
}

/** Finds fewer and simpler steps with the same failure, as far as the attempts allow. */
async function minimize(
  { trials, shrinkTries, store, onProgress }: ShrinkContext,
  found: readonly SequenceStep[],
  first: SequenceFailure,
  failureOf: (steps: readonly SequenceStep[]) => Promise<SequenceFailure | undefined>,
): Promise<{ readonly steps: readonly SequenceStep[]; readonly trouble: SequenceFailure }> {
  let trouble = first;
  let tries = 0;
  let complexity = complexityOf(found, first);
  let extraTriesLeft = isOutage(first) ? extraTries.outage : extraTries.response;
  trials.waitsForCrash = first.crash !== undefined;
  if (store instanceof DisposableStore) store.hasShortTimeout = first.shows === 'hang';
  const stillFails = async (candidate: readonly SequenceStep[]): Promise<boolean> => {
    const isLate = tries >= shrinkTries;
    tries += isOutage(first) || candidate.some(({ f }) => f === 'restart') ? RESTART_TRIES : 1;
    if (isLate) {
      if (extraTriesLeft <= 0 || complexityOf(candidate, first) >= complexity) return false;
      extraTriesLeft -= isOutage(first) ? 1 : Math.ceil(candidate.length / STEPS_PER_EXTRA_TRY);
    }
    onProgress();
    const failure = await failureOf(candidate);
    if (failure === undefined) return false;
    // One defect can fail in several ways; accept a different mismatch if it is simpler.
    const isSimpler =
      !isOutage(first) && !isOutage(failure) && complexityOf(candidate, first) < complexity;
    if (failure.wrong !== trouble.wrong && !isSimpler) return false;
    trouble = failure;
    complexity = complexityOf(candidate, first);
    return true;
  };
  const last = Math.min(Math.max(first.sent.length, 1), found.length) - 1;
  const steps = await shrink(found, stillFails, last);
  trials.waitsForCrash = false;
  if (store instanceof DisposableStore) store.hasShortTimeout = false;
  return { steps, trouble };
}
