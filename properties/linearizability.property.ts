/**
 * fast-check checks the reference Raft KV against a linearizability model.
 *
 * Each case runs a real cluster's code on a simulated network, disk and clock, so it is fast and
 * deterministic, and a failure shrinks to the few operations and faults that cause it.
 *
 *   npm test -- linearizability.property
 *   PROPERTY_RUNS=10000 PROPERTY_SEED=random npm test -- linearizability.property
 */
import fc from 'fast-check';
import { linearizabilityMatchers, models, type LinearizabilityMatchers } from '../src';
import {
  addMarks,
  calmOptions,
  noMarks,
  shrunkError,
  simulate,
  type MarkCounts,
  type SimFault,
  type SimOperation,
  type SimPlan,
} from '../src/simulator';
import { propertyRuns } from './setup/propertyRuns';

expect.extend(linearizabilityMatchers);
declare global {
  // oxlint-disable-next-line typescript/no-namespace
  namespace jest {
    interface Matchers<R, T> extends LinearizabilityMatchers<R> {}
  }
}

const RUN_MS = 3_000;
const atMs = fc.nat({ max: RUN_MS });
const duration = fc.integer({ min: 20, max: 2_000 });
const target = fc.constantFrom('leader', 'follower');

// Five clients share three keys, so that their operations conflict.
const operation = fc.record<SimOperation>({
  atMs,
  client: fc.nat({ max: 4 }),
  kind: fc.constantFrom('read', 'write', 'cas', 'delete'),
  key: fc.nat({ max: 2 }),
  member: fc.integer({ min: 1, max: 3 }),
});

const fault: fc.Arbitrary<SimFault> = fc.oneof(
  // A crash, unlike a kill, also loses whatever the member had not synced to its disk.
  fc.record({ kind: fc.constantFrom('kill', 'crash'), atMs, target, downMs: duration }),
  fc.record({ kind: fc.constant('pause'), atMs, target, forMs: duration }),
  fc.record({
    kind: fc.constant('partition'),
    atMs,
    shape: fc.constantFrom('split', 'inbound', 'outbound'),
    group: fc.tuple(target),
    forMs: duration,
  }),
);

// The limits are small, so that a member which misses a few writes needs a snapshot.
const settings = fc.record({
  snapshotEntries: fc.integer({ min: 2, max: 30 }),
  catchUpEntries: fc.integer({ min: 1, max: 10 }),
  snapshotChunkBytes: fc.constantFrom(65_536, 256),
  applyBatchEntries: fc.constantFrom(256, 1),
  preVote: fc.boolean(),
  leaseReads: fc.boolean(),
});

const drawnCase = fc.record({
  faults: fc.array(fault, { maxLength: 6 }),
  operations: fc.array(operation, { maxLength: 120, size: 'max' }),
  members: fc.constantFrom(3, 5),
  settings,
  network: fc.record({
    ordered: fc.constantFrom(true, false),
    delayUsMax: fc.constantFrom(1_000, 30_000),
  }),
  // The seed decides message delays and election timeouts.
  seed: fc.nat().map(String),
});
type DrawnCase = typeof drawnCase extends fc.Arbitrary<infer Drawn> ? Drawn : never;

function planOf(drawn: DrawnCase): SimPlan {
  const member = { ...calmOptions.member, ...drawn.settings };
  const network = { ...calmOptions.network, ...drawn.network };
  return { ...drawn, options: { ...calmOptions, safetyMs: RUN_MS, member, network } };
}

/** Throws if the plan fails. Otherwise it returns how often each notable state was reached. */
function check(plan: SimPlan): MarkCounts {
  const { history, violation, marks } = simulate(plan);
  // The simulator checks Raft's invariants, so it often sees a bug before any client does.
  if (violation) throw new Error(`${violation.details}\nExpected: ${violation.sentence}`);
  expect(history).toBeLinearizable(models.etcd());
  return marks;
}

test('the reference store is linearizable under crashes, pauses and partitions', () => {
  let reached = noMarks();
  const property = fc.property(drawnCase, (drawn) => {
    reached = addMarks(reached, check(planOf(drawn)));
  });
  // The simulator's shrinker needs seconds where that of fast-check would need minutes.
  const run = fc.check(property, { numRuns: Math.max(50, propertyRuns(200)), endOnFailure: true });
  if (run.failed)
    throw shrunkError(planOf(run.counterexample![0]), check, `PROPERTY_SEED=${run.seed}`);
  expect(reached['snapshot installed']).toBeGreaterThan(0);
  expect(reached['restart from a snapshot']).toBeGreaterThan(0);
});
