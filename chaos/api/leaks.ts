/** The leak check of a user's test, for the built-in round trips or for one of their own. */
import { inspect } from 'node:util';

import { checkOptions, type Schema } from '../cluster/targets/checkOptions';
import { TestMistake } from '../cluster/targets/target';
import { inParallel, type Stage } from '../stage';
import { findLeaks, wholeScope } from '../suites/leaks/builtIn';
import { ClusterSampler, type SamplerOptions } from '../suites/leaks/clusterSampler';
import { outcomeOf, type LeakOutcome } from '../suites/leaks/outcome';
import type { StoreOptions } from './store';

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

function checked(liveHeap: NonNullable<StoreOptions['liveHeap']>): SamplerOptions['liveHeap'] {
  const isAmount = (one: unknown): boolean => typeof one === 'number' && one >= 0 && one < Infinity;
  return async (member) => {
    const given = await liveHeap(member);
    const heap = typeof given === 'object' && given !== null ? given : { bytes: given };
    if (isAmount(heap.bytes) && isAmount(heap.objects ?? 0))
      return { bytes: heap.bytes, objects: heap.objects };
    throw new TestMistake(
      `liveHeap must return a number of bytes or { bytes, objects }, not ${inspect(given)}`,
    );
  };
}

export async function checkLeaks(
  stage: Stage,
  hasShortLog: boolean,
  { liveHeap }: StoreOptions,
  what?: string,
  roundTrip?: OwnRoundTrip,
  options: LeakOptions = {},
): Promise<LeakOutcome> {
  const measures = { hasShortLog, liveHeap: liveHeap && checked(liveHeap) };
  if (what === undefined) return findLeaks(stage, { ...wholeScope, proofsMax: 1 }, measures);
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
  using sampler = await ClusterSampler.open(stage, measures);
  // The user's client may be connected to any member.
  await sampler.addOtherMembers();
  return await outcomeOf(sampler, [{ id: what, what, count, repeat }], { proofsMax: 1 });
}
