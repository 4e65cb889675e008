/**
 * The defects found so far in a run, so that each is reported once and hides no other.
 *
 * If a defect needs an unusual request, such as a nested transaction, later sequences omit that
 * request. If it affects one comparison, such as the header revision, that comparison is dropped.
 * Plain requests cannot be avoided, so later failures that follow from a defect in them are not
 * reported. A crash counts as known only if the same crash was seen before.
 */
import { ALL_VERSIONS, isRecurring } from '../../plans/run/comparison';
import { comparisonNameOf, isOutage, type SequenceFailure } from './difference';
import { isOpenRangeFailure } from '../../plans/format/requestFeatures';
import { isKnown, patternOf, withoutPatterns, type Pattern } from './patterns';
import {
  confineToOwnKeys,
  isRead,
  type Sequence,
  type SequenceStep,
} from '../../plans/draw/sequences';
import { arePlainTraits, isUsual } from '../../plans/format/requestTraits';

export class KnownFailures {
  /** A hang after a restart with only ordinary requests. If set, later sequences omit restarts. */
  plainHang: SequenceFailure | undefined;
  private avoidsCompactions = false;
  /** Whether to bound all reads, because a read without an upper bound got a wrong response. */
  private avoidsOpenEnds = false;
  private readonly byPattern = new Map<Pattern, SequenceFailure>();
  /** The names of the comparisons that are dropped. */
  readonly leftOut = new Set<string>();

  learn(failure: SequenceFailure): void {
    const { sent, wrong, shows } = failure;
    if (shows === 'compactionIgnored') this.avoidsCompactions = true;
    else if (isOutage(failure)) {
      const pattern = patternOf(sent, wrong);
      if (shows === 'hang' && pattern.traits.every(isUsual)) this.plainHang = failure;
      else this.byPattern.set(pattern, failure);
    } else if (isRecurring(wrong)) this.leftOut.add(wrong);
    else this.learnDifference(failure);
  }

  private learnDifference(failure: SequenceFailure): void {
    const { sent, wrong } = failure;
    // Describe the defect without the reads before the last step, which got correct responses.
    const pattern = patternOf(
      sent.filter((step, i) => !isRead(step) || i === sent.length - 1),
      wrong,
    );
    const [last, endsWithRead] = [pattern.traits.at(-1)!, isRead(sent.at(-1)!)];
    const isAllOrdinary = pattern.traits.every(arePlainTraits);
    this.avoidsOpenEnds ||= isOpenRangeFailure(failure);
    if (wrong === 'version' && pattern.traits.every(isUsual)) this.leftOut.add(ALL_VERSIONS);
    else if (wrong === 'revision' || (isAllOrdinary && !endsWithRead)) {
      this.leftOut.add(comparisonNameOf(sent, wrong));
    } else if (
      endsWithRead &&
      !arePlainTraits(last) &&
      pattern.traits.slice(0, -1).every(isUsual)
    ) {
      // This read fails whichever writes precede it, so omit it from all later sequences.
      this.byPattern.set({ traits: [last] }, failure);
    } else this.byPattern.set(pattern, failure);
  }

  /** Returns the already recorded failure that explains this failure, if there is one. */
  explanationOf(failure: SequenceFailure): SequenceFailure | undefined {
    const { sent, wrong } = failure;
    return [...this.byPattern].find(([pattern, earlier]) => {
      const isComparable = isOutage(failure) || isOutage(earlier) ? earlier.wrong === wrong : true;
      return isComparable && isKnown(sent, wrong, [pattern]);
    })?.[1];
  }

  /** Whether a panic at the same source location was found before, by any requests. */
  hasCrash({ crash, wrong }: SequenceFailure): boolean {
    const isPanic = crash?.isPanic === true;
    return isPanic && [...this.byPattern.values()].some((earlier) => earlier.wrong === wrong);
  }

  without(steps: Sequence): Sequence {
    const isAvoided = ({ f }: SequenceStep): boolean =>
      (f === 'compact' && this.avoidsCompactions) ||
      (f === 'restart' && this.plainHang !== undefined);
    const boundRange = (step: SequenceStep): SequenceStep =>
      this.avoidsOpenEnds && step.f === 'range' ? confineToOwnKeys(step) : step;
    return withoutPatterns(steps.filter((step) => !isAvoided(step)).map(boundRange), [
      ...this.byPattern.keys(),
    ]);
  }
}
