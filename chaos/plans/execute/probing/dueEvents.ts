/** Checks the watches of a plan, once they have had the time to deliver their events. */
import type { Model } from '../checking/model';
import { correctEventsOf, failureOfStream, failureOfWatch } from '../checking/watchEvents';
import type { Execution } from '../execution';
import { CaseFailure, type Failure } from '../failure';
import type { Watch } from '../sending/watches';

/** Waits for the events that are due, and ends the case if a watch has anything else. */
export async function checkWatches(
  execution: Execution,
  watches: readonly Watch[],
  model: Model,
  isCalm: boolean,
  isKnown: (failure: Failure) => boolean,
): Promise<void> {
  for (const watch of watches) {
    const failureOf = (): Failure | undefined => {
      const other = failureOfStream(watch, isCalm);
      const failure = failureOfWatch(watch, model);
      return failure?.isTimeout ? (other ?? failure) : (failure ?? other);
    };
    await execution.problemAfterWait(
      () => (failureOf()?.isTimeout ? 'late' : undefined),
      execution.patienceMs / 2,
    );
    const failure = failureOf();
    const actual = `${execution.names[watch.stream.member]}, ${failure?.actual}`;
    if (failure === undefined || isKnown(failure)) continue;
    const correct = correctEventsOf(watch, model, execution.sender.namespace);
    throw new CaseFailure({ ...failure, actual }, watch.sentMs, correct);
  }
}
