/**
 * Searches for request sequences that get a wrong response, and shrinks each one. Later sequences
 * avoid the defects already found (`known.ts`), and a crashed store is replaced.
 */
import fc from 'fast-check';
import type { Controls } from '../../../models/controls';
import type { Random } from '../../random';
import { unlessAborted } from '../../wait';
import type { SequenceFailure } from './difference';
import { minimize, reproduce, type ShrinkOptions } from './reproduce';
import type { Sequence } from '../../plans/draw/sequences';
import { Trials, type FailingSequence, type TrialsOptions } from './trials';

export interface SearchOptions extends TrialsOptions, ShrinkOptions {
  readonly random: Random;
  /** The search stops after this many findings. Default 12, since nobody reads a longer list. */
  readonly findingsMax?: number | undefined;
  /** Called after each new entry of `discoveries`. */
  readonly onDiscovery?: () => void;
  /** When the first request of the run was sent, on the clock of `performance`. */
  readonly startedMs: number;
}

export interface Discovery extends SequenceFailure {
  /** Time from the first request of the run until this failure was shrunk. */
  readonly seconds: number;
  /** Whether the failure did not reproduce in an empty store, so may have another cause. */
  readonly isUnrepeated: boolean;
  /** Set once the control runs of its plan are over. */
  controls?: Controls | undefined;
}

/** Number of random sequences that are drawn from one seed. */
const BATCH_SIZE = 5;
const FINDINGS_MAX_DEFAULT = 12;
/** The search stops once known crashes have recurred this many times `findingsMax`. */
const REPEATS_PER_FINDING = 3;
/** The search stops once half of its sequences, and this many more, have timed out. */
const TIMEOUTS_SLACK = 10;

/** A search ends when it has compared this many random sequences, and this time is up. */
export interface SearchWork {
  readonly sequences: number;
  readonly seconds?: number;
}

export class RequestSearch {
  readonly discoveries: Discovery[] = [];
  readonly trials: Trials;
  /** The number of random sequences whose responses were compared, and how many a pass needs. */
  readonly compared = { count: 0, min: 0 };
  private readonly repeated = new Set<Sequence>();
  private repeats = 0;

  constructor(private readonly options: SearchOptions) {
    this.trials = new Trials(options);
  }

  /**
   * Does the work and adds failures to `discoveries`. The fixed sequences in `first` run before the
   * random ones, and to completion even after a failure. A random sequence that is cut short by a
   * timeout, as on a busy machine, does not count.
   */
  async find(
    generator: fc.Arbitrary<Sequence>,
    { sequences, seconds = 0 }: SearchWork,
    first: readonly Sequence[] = [],
  ): Promise<void> {
    const { signal, known, random, onProgress, findingsMax = FINDINGS_MAX_DEFAULT } = this.options;
    const { trials, compared } = this;
    const endMs = performance.now() + seconds * 1_000;
    const queue = [...first];
    let batch: Sequence[] = [];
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
      if (fixedSteps === undefined && batch.length === 0)
        batch = fc.sample(generator, { numRuns: BATCH_SIZE, seed: random.integer(2 ** 31) });
      const found = await trials.run(known.without(fixedSteps ?? batch.shift()!));
      if (fixedSteps === undefined && trials.unanswered === unanswered) compared.count += 1;
      // After a failure, a fixed sequence stays in the queue so that its remaining steps run too.
      if (found !== undefined) {
        queue.push(...(await this.report(found)));
        // Report any other crash that shrinking ran into, instead of searching for it again.
        for (const [wrong, other] of trials.crashes) {
          const isNew = !this.discoveries.some((discovery) => discovery.wrong === wrong);
          if (!isNew || known.hasCrash(other)) continue;
          if (this.discoveries.length < findingsMax) await this.report(other);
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
  private restOf(steps: Sequence, isUnanswered: boolean): readonly Sequence[] {
    const { stepsSent } = this.trials;
    if (stepsSent !== undefined) return [this.options.known.without(steps).slice(stepsSent)];
    // A timeout before the first step or in the last one must not cost the whole sequence.
    if (!isUnanswered || this.repeated.has(steps)) return [];
    this.repeated.add(steps);
    return [steps];
  }

  /** Shrinks and records a failure. Returns follow-up sequences to try. */
  private async report(found: FailingSequence): Promise<readonly Sequence[]> {
    const { trials, options } = this;
    const { store, signal, known } = options;
    // The failure must be reported even if the run is stopped meanwhile.
    const shrunk = (await unlessAborted(minimize(trials, found, options), signal)) ?? found;
    if (known.hasCrash(found)) {
      this.repeats += 1;
      known.learn(shrunk);
      return [];
    }
    const again = store.isOwn
      ? await unlessAborted(reproduce(trials, found, shrunk, options), signal)
      : shrunk;
    const failure = again ?? shrunk;
    const seconds = (performance.now() - options.startedMs) / 1_000;
    this.discoveries.push({ ...failure, seconds, isUnrepeated: !again && !signal.aborted });
    options.onDiscovery?.();
    known.learn(failure);
    // Retry without the crashing request: a restart that hangs even then is a separate defect.
    const isHanging = failure.crash?.afterRestart === 'hangs';
    return isHanging ? [[...failure.sent.slice(0, -1), { f: 'restart' }]] : [];
  }
}
