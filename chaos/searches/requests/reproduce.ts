/**
 * Shrinks a failure and reproduces it in an empty store, so that it can be repeated by hand.
 * Sequences are first shrunk in the store where they failed, which is quick. If the result does not
 * fail in an empty store, the full sequence is shrunk again, with a new store per attempt.
 */
import { describeCrash } from '../../checks/crash';
import { offenceOfCrash, scriptOf } from '../../reproduce/script';
import { isOutage, type SequenceFailure } from './difference';
import { featuresOf, triggerOfStep } from '../../plans/format/requestFeatures';
import { shrink } from './shrink';
import { hasRestart, type Sequence } from '../../plans/draw/sequences';
import type { Rerun } from './trial';
import type { FailingSequence, Trials } from './trials';

export interface ShrinkOptions {
  /** How many quick attempts shrinking a finding may cost. Default 150. */
  readonly shrinkTries?: number | undefined;
  /** Called before each attempt. */
  readonly onProgress: () => void;
}

const SHRINK_TRIES_DEFAULT = 150;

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

/** Returns the failure as an empty store shows it; undefined if it does not recur there. */
export async function reproduce(
  trials: Trials,
  found: FailingSequence,
  shrunk: FailingSequence,
  options: ShrinkOptions,
): Promise<SequenceFailure | undefined> {
  const { store, signal } = trials.options;
  let prefix = '';
  const run = async (steps: Sequence, rerun?: Rerun): Promise<FailingSequence | undefined> => {
    if (signal.aborted) return undefined;
    await store.renew();
    const suspects = found.crash && { uncheckedRequests: steps.length - SUSPECTS_MAX };
    const failure = await trials.run(steps, { ...rerun, ...suspects, prefix });
    if (failure === undefined) return undefined;
    const offence = failure.crash ? offenceOfCrash(failure.crash) : (failure.offence ?? {});
    return { ...failure, steps, script: scriptOf(store.stage.cluster.transcript, offence) };
  };
  const repeat = async (failure: FailingSequence): Promise<FailingSequence | undefined> => {
    for (let tries = 0; tries < REPEATS_MAX; tries++) {
      // Also try with a key prefix, since some stores start with keys that reads would see.
      prefix = tries % 2 === 0 ? '' : 'empty/';
      const again = await run(failure.steps);
      if (again?.wrong === failure.wrong) return again;
    }
    return undefined;
  };
  try {
    let again = await repeat(shrunk);
    if (again === undefined && shrunk !== found) {
      again = await repeat(found);
      again &&= await minimize({ run }, again, options);
    }
    const afterRestart = again?.crash && (await store.restartCrashed());
    if (again?.crash === undefined || afterRestart === undefined) return again;
    const crash = { ...again.crash, afterRestart };
    return { ...again, crash, actual: describeCrash(crash) };
  } finally {
    // Use a new store afterwards: this one has unprefixed keys, and its members may have diverged.
    if (!signal.aborted) await store.renew();
  }
}

/** Counts the unusual features and privileged steps of a sequence; fewer is simpler. */
function complexityOf(steps: Sequence, { crash }: SequenceFailure): number {
  const privilegedCount = steps.filter((step) => triggerOfStep(step) !== 'client').length;
  return privilegedCount + (crash === undefined ? featuresOf(steps).flat().length : 0);
}

/** Finds fewer and simpler steps with the same failure, as far as the attempts allow. */
export async function minimize(
  trials: Pick<Trials, 'run'>,
  first: FailingSequence,
  { shrinkTries = SHRINK_TRIES_DEFAULT, onProgress }: ShrinkOptions,
): Promise<FailingSequence> {
  let best = first;
  let tries = 0;
  let complexity = complexityOf(first.steps, first);
  let extraTriesLeft = isOutage(first) ? extraTries.outage : extraTries.response;
  const stillFails = async (candidate: Sequence): Promise<boolean> => {
    const isLate = tries >= shrinkTries;
    tries += isOutage(first) || hasRestart(candidate) ? RESTART_TRIES : 1;
    if (isLate) {
      if (extraTriesLeft <= 0 || complexityOf(candidate, first) >= complexity) return false;
      extraTriesLeft -= isOutage(first) ? 1 : Math.ceil(candidate.length / STEPS_PER_EXTRA_TRY);
    }
    onProgress();
    const failure = await trials.run(candidate, { shrinks: first });
    if (failure === undefined) return false;
    // One defect can fail in several ways; accept a different mismatch if it is simpler.
    const isSimpler =
      !isOutage(first) && !isOutage(failure) && complexityOf(candidate, first) < complexity;
    if (failure.wrong !== best.wrong && !isSimpler) return false;
    best = { ...failure, steps: candidate };
    complexity = complexityOf(candidate, first);
    return true;
  };
  const last = Math.min(Math.max(first.sent.length, 1), first.steps.length) - 1;
  await shrink(first.steps, stillFails, last);
  return best;
}
