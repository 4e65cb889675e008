/**
 * Searches for request sequences that get a wrong response, and shrinks each one. Later sequences
 * avoid the defects already found (`known.ts`), and a crashed store is replaced.
 */
import fc from 'fast-check';
import type { Random } from '../../random';
import type { SequenceFailure } from './difference';
import { KnownFailures } from './known';
import type { SequenceStep } from './steps';
import { shrinkInPlace, shrinkAndReproduce } from './reproduce';
import {
  SequenceRunner,
  type FailingSequence,
  type RunSequence,
  type SequenceRunnerOptions,
} from './trials';

export interface SearchOptions extends Omit<SequenceRunnerOptions, 'known'> {
  readonly random: Random;
  readonly onProgress: () => void;
  /** Defects that were already found, also by other searches. Default: none. */
  readonly known?: KnownFailures;
  /** The search stops after this many findings. Default 12, since nobody reads a longer list. */
  readonly findingsMax?: number | undefined;
  /** How many quick attempts shrinking a finding may cost. Default 150. */
  readonly shrinkTries?: number | undefined;
  /** Called after each new entry of `discoveries`. */
  readonly onDiscovery?: () => void;
  /** When the first request of the run was sent, on the clock of `performance`. Default: now. */
  readonly startedMs?: number;
}

export interface Discovery extends SequenceFailure {
  /** Time from the first request of the run until this failure was shrunk. */
  readonly seconds: number;
  /** Whether the failure did not reproduce in an empty store, so may have another cause. */
  readonly isUnrepeated: boolean;
}

/** Number of random sequences per fast-check run. */
const BATCH_SIZE = 5;
const FINDINGS_MAX_DEFAULT = 12;
/** The search stops once known crashes have recurred this many times `findingsMax`. */
const REPEATS_PER_FINDING = 3;
/** The search stops once half of its sequences, and this many more, have timed out. */
const TIMEOUTS_SLACK = 10;
const SHRINK_TRIES_DEFAULT = 150;

/** A search ends when it has compared this many random sequences, and this time is up. */
export interface SearchWork {
  readonly sequences: number;
  readonly seconds?: number;
}

export class RequestSearch {
  readonly discoveries: Discovery[] = [];
  readonly trials: SequenceRunner;
  /** The number of random sequences whose responses were compared, and how many a pass needs. */
  readonly compared = { count: 0, min: 0 };
  private readonly known: KnownFailures;
  private readonly startedMs: number;
  private readonly repeated = new Set<readonly SequenceStep[]>();
  private repeats = 0;

  constructor(private readonly options: SearchOptions) {
    this.known = options.known ?? new KnownFailures();
    this.trials = new SequenceRunner({ ...options, known: this.known });
    this.startedMs = options.startedMs ?? performance.now();
  }

  /**
   * Does the work and adds failures to `discoveries`. The fixed sequences in `first` run before the
   * random ones, and to completion even after a failure. A random sequence that is cut short by a
   * timeout, as on a busy machine, does not count.
   */
  async find(
    generator: fc.Arbitrary<readonly SequenceStep[]>,
    runner: RunSequence,
    { sequences, seconds = 0 }: SearchWork,
    first: readonly (readonly SequenceStep[])[] = [],
  ): Promise<void> {
    const { signal, onProgress, findingsMax = FINDINGS_MAX_DEFAULT } = this.options;
    const { trials, compared } = this;
    const endMs = performance.now() + seconds * 1_000;
    const queue = [...first];
    compared.min += sequences;
    const isOver = (): boolean => {
      const isEnough =
        this.discoveries.length >= findingsMax || this.repeats >= findingsMax * REPEATS_PER_FINDING;
      const isHopeless =
        trials.isSilent || trials.unanswered > TIMEOUTS_SLACK + trials.sequences / 2;
      const isDone = compared.count >= compared.min && performance.now() >= endMs;
      return (queue.length === 0 && isDone) || signal.aborted || isHopeless || isEnough;
    };
    while (!isOver()) {
      onProgress();
      const fixedSteps = queue[0];
      const { unanswered } = trials;
      const found = await (fixedSteps === undefined
        ? this.findRandomFailure(generator, runner, isOver)
        : this.failureOf(fixedSteps, runner));
      // After a failure, a fixed sequence stays in the queue so that its remaining steps run too.
      if (found !== undefined) {
        queue.push(...(await this.report(found, runner)));
        // Report any other crash that shrinking ran into, instead of searching for it again.
        for (const [wrong, other] of trials.crashes) {
          const isNew = !this.discoveries.some((discovery) => discovery.wrong === wrong);
          if (!isNew || this.known.hasCrash(other.trouble) || signal.aborted) continue;
          if (this.discoveries.length < findingsMax) await this.report(other, runner);
        }
      } else if (fixedSteps !== undefined) {
        queue.splice(0, 1, ...this.restOf(fixedSteps, trials.unanswered > unanswered));
      }
    }
    // Fixed sequences that were left out must prevent a pass, even if no random one is needed.
    if (queue.length > 0) compared.min = Math.max(compared.min, 1);
    if (trials.isUnanswered && !trials.isSilent && !signal.aborted) await trials.retryOnce();
  }

  /** Returns what is left to run of a fixed sequence that showed no new failure. */
  private restOf(
    steps: readonly SequenceStep[],
    isUnanswered: boolean,
  ): readonly (readonly SequenceStep[])[] {
    const { stepsSent } = this.trials;
    if (stepsSent !== undefined) return [this.known.without(steps).slice(stepsSent)];
    // A timeout before the first step or in the last one must not cost the whole sequence.
    if (!isUnanswered || this.repeated.has(steps)) return [];
    this.repeated.add(steps);
    return [steps];
  }

  private async failureOf(
    fixedSteps: readonly SequenceStep[],
    runner: RunSequence,
  ): Promise<FailingSequence | undefined> {
    const steps = this.known.without(fixedSteps);
    const trouble = await this.trials.trouble(steps, runner);
    return trouble && { steps, trouble };
  }

  private async findRandomFailure(
    generator: fc.Arbitrary<readonly SequenceStep[]>,
    runner: RunSequence,
    isOver: () => boolean,
  ): Promise<FailingSequence | undefined> {
    let found: FailingSequence | undefined;
    const details = await fc.check(
      fc.asyncProperty(generator, async (steps) => {
        if (isOver()) return true;
        const { unanswered } = this.trials;
        found = await this.failureOf(steps, runner);
        if (this.trials.unanswered === unanswered) this.compared.count += 1;
        return found === undefined;
      }),
      { numRuns: BATCH_SIZE, seed: this.options.random.integer(2 ** 31), endOnFailure: true },
    );
    if (details.failed && found === undefined) throw details.errorInstance;
    return found;
  }

  /** Shrinks and records a failure. Returns follow-up sequences to try. */
  private async report(
    { steps, trouble: first }: FailingSequence,
    runner: RunSequence,
  ): Promise<readonly (readonly SequenceStep[])[]> {
    const { trials, known } = this;
    const { store, signal, onProgress, shrinkTries = SHRINK_TRIES_DEFAULT } = this.options;
    // If the member was already down before the first request, blame the previous sequence.
    const culprit = first.sent.length === 0 ? trials.previous : steps;
    const context = { trials, store, runner, signal, shrinkTries, onProgress };
    if (known.hasCrash(first)) {
      this.repeats += 1;
      known.learn(await shrinkInPlace(context, culprit, first));
      return [];
    }
    const { trouble, isUnrepeated } = await shrinkAndReproduce(context, culprit, first);
    const seconds = (performance.now() - this.startedMs) / 1_000;
    this.discoveries.push({ ...trouble, seconds, isUnrepeated });
    this.options.onDiscovery?.();
    known.learn(trouble);
    // Retry without the crashing request: a restart that hangs even then is a separate defect.
    const isHanging = trouble.crash?.afterRestart === 'hangs';
    return isHanging ? [[...trouble.sent.slice(0, -1), { f: 'restart' }]] : [];
  }
}
