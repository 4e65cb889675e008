/** The leak check of a user's test, for the built-in round trips or for one of their own. */
import { checkOptions, type Schema } from '../cluster/targets/checkOptions';
import { inParallel, type Stage } from '../stage';
import { findLeaks, wholeScope } from '../suites/leaks/builtIn';
import { ClusterSampler } from '../suites/leaks/clusterSampler';
import { outcomeOf, type LeakOutcome } from '../suites/leaks/outcome';

export interface LeakOptions {
  /** The repetitions of the first round. More of them show a smaller leak. Default 1,000. */
  readonly count?: number;
  /** How many repetitions run at the same time. Default 20. */
  readonly concurrency?: number;
}

/** `i` differs in each repetition, so that it can name a new key. */
export type OwnRoundTrip = (i: number) => unknown;

const schema: Schema<LeakOptions> = {
  count: 'a positive integer',
  concurrency: 'a positive integer',
};

export async function checkLeaks(
  stage: Stage,
  hasShortLog: boolean,
  what?: string,
  roundTrip?: OwnRoundTrip,
  options: LeakOptions = {},
): Promise<LeakOutcome> {
  if (what === undefined) return findLeaks(stage, { ...wholeScope, leaksMax: 1 }, hasShortLog);
  if (typeof what !== 'string' || typeof roundTrip !== 'function') {
    const example = "noLeaks('session that is closed', (i) => openAndClose(i))";
    throw new TypeError(`noLeaks takes a name and a function, as in ${example}`);
  }
  checkOptions('noLeaks', options, schema);
  const { count = 1_000, concurrency = 20 } = options;
  let serial = 0;
  const repeat = (times: number): Promise<void> =>
    inParallel(times, concurrency, async () => {
      stage.signal.throwIfAborted();
      await roundTrip(serial++);
    });
  const sampler = await ClusterSampler.open(stage, hasShortLog);
  // The user's client may be connected to any member.
  await sampler.addOtherMembers();
  return outcomeOf(sampler, [{ id: what, what, count, repeat }], 1);
}
