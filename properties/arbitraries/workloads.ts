/** Replaces the clients of a simulator plan with arbitrary requests and watches. */
import fc from 'fast-check';
import type { PlannedWatcher, SimPlan } from '../../src/simulator';
import type { PlannedWatch } from '../../src/simulator/plan/plan';
import { requestsFor } from './requests';

const watchedKeys = fc.constantFrom(
  {},
  { key: 0 },
  { key: 1 },
  { key: 0, end: 1 },
  { key: 1, end: 2 },
  { key: 0, end: 10 },
  { key: 10, end: 'last' },
);
const watchOptions = fc.record(
  {
    from: fc.constantFrom('now', 'now', 'first', 'future'),
    prevKv: fc.boolean(),
    fragment: fc.boolean(),
    progressNotify: fc.boolean(),
  },
  { requiredKeys: ['from'] },
);
const rareOptions = fc.constantFrom(
  {},
  {},
  {},
  { filter: 'noPut' },
  { filter: 'noDelete' },
  { cancelMs: 250 },
);
const watch: fc.Arbitrary<PlannedWatch> = fc
  .tuple(watchedKeys, watchOptions, rareOptions)
  .map(([watched, options, rare]) => ({ ...watched, ...options, ...rare }));

/** A watcher has up to three watches on one stream. It may read slowly, and change its member. */
function watcherFor({ members, options }: SimPlan): fc.Arbitrary<PlannedWatcher> {
  const stream = fc.record({
    atMs: fc.nat({ max: options.safetyMs }),
    member: fc.integer({ min: 1, max: members }),
    takeMs: fc.constantFrom(0, 0, 20, 200),
    reconnectMs: fc.constantFrom(0, 0, 300, 1_500),
    others: fc.array(watch, { maxLength: 2 }),
  });
  return fc.tuple(watch, stream).map(([first, rest]) => ({ ...first, ...rest }));
}

/** A short run reaches the limits of watches and the checkpoints of leases only if they are low. */
const watchLimits = fc.constantFrom(
  {},
  { fragmentBytes: 1, sendingBytesMax: 1 },
  { totalBytesMax: 1_024 },
);
const leaseCheckpointMs = fc.constantFrom(300_000, 300, 900);

export function withRequestsAndWatches(plan: SimPlan): fc.Arbitrary<SimPlan> {
  const watchers = fc.array(watcherFor(plan), { maxLength: 3 });
  return fc
    .record({ requests: requestsFor(plan), watchers, watchLimits, leaseCheckpointMs })
    .map((drawn) => ({
      ...plan,
      options: {
        ...plan.options,
        member: { ...plan.options.member, leaseCheckpointMs: drawn.leaseCheckpointMs },
        watches: drawn.watchLimits,
      },
      operations: [],
      requests: drawn.requests,
      watchers: drawn.watchers,
    }));
}
