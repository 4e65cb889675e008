/** Distinguishes a race at the creation of a watch from other causes of missing previous values. */
import type { WatchLog } from '../../src/history';
import { eventsOf } from './watchExpectations';
import { causeOfKind } from '../check';
import { findingKinds } from '../findingKinds';

export const missingPrevious = causeOfKind(findingKinds.previous, 'missing', {
  failureTitle: 'An event lacked its previous value',
});

export const FIRST_WITHOUT_PREVIOUS = 'only the first events lack prev_kv';

/**
 * Returns the traits of a missing previous value. `hasPrevious` has an entry for each event of the
 * watch that should have such a value. A store that never sends one gets no trait.
 */
export function traitsOfMissingPrevious(hasPrevious: readonly boolean[]): readonly string[] {
  const first = hasPrevious.indexOf(true);
  return first > 0 && !hasPrevious.includes(false, first) ? [FIRST_WITHOUT_PREVIOUS] : [];
}

/** Like `traitsOfMissingPrevious`, for a recorded watch. A cancellation excuses later events. */
export function traitsOfWatchLog(log: WatchLog): readonly string[] {
  const responses = log.responses.filter(({ time = 0 }) => time < (log.cancelCall ?? Infinity));
  const changes = eventsOf({ ...log, responses }).filter(({ isCreate }) => isCreate !== true);
  return traitsOfMissingPrevious(changes.map(({ prev }) => prev !== undefined));
}
