/**
 * Leases in a simulated cluster under any faults: none expires early, whichever members lead or are
 * paused meanwhile, and every lease that is not renewed expires.
 */
import fc from 'fast-check';
import type { SimFault, SimPlan } from '../../src/simulator';
import { faultSchedule } from '../arbitraries/faultPlans';
import { plan } from '../arbitraries/plans';
import { checkLeases } from './leases';
import { LeaseCoverage, LeaseWorld, type PlannedLease } from './leaseWorld';

const SAFETY_MS = 8_000;

const lease: fc.Arbitrary<PlannedLease> = fc.record({
  ttlSeconds: fc.constantFrom(2, 1, 3),
  grantAtMs: fc.integer({ min: 800, max: 5_000 }),
  member: fc.integer({ min: 1, max: 5 }),
  everyPercent: fc.constantFrom(33, 15, 60),
  renewals: fc.nat({ max: 8 }),
});

/** Duration of a fault on the leader: often long enough for another leader to be elected. */
const forMs = fc.integer({ min: 200, max: 5_000 });
const atMs = fc.integer({ min: 1_000, max: SAFETY_MS });
const target = fc.constant('leader' as const);
const leaderFault: fc.Arbitrary<SimFault> = fc.oneof(
  fc.record({ kind: fc.constant('pause' as const), atMs, target, forMs }),
  fc.record({ kind: fc.constant('kill' as const), atMs, target, downMs: forMs }),
  fc.record({
    kind: fc.constant('partition' as const),
    atMs,
    shape: fc.constantFrom('split' as const, 'inbound' as const, 'outbound' as const),
    group: fc.constant(['leader' as const]),
    forMs,
  }),
);
const faults = fc
  .tuple(faultSchedule(SAFETY_MS, 3), fc.array(leaderFault, { maxLength: 4 }))
  .map((lists) => lists.flat());

/** Lease checkpoint intervals: 5 minutes (never, in a test), one renewal interval, and three. */
const checkpointMs = fc.constantFrom(300_000, 300, 900);

function assertLeasesCorrect(
  candidate: SimPlan,
  leases: readonly PlannedLease[],
  coverage: LeaseCoverage,
): void {
  const world = new LeaseWorld(candidate, leases, coverage);
  world.simulate();
  const { violation } = world;
  if (violation === undefined) return;
  throw new Error(`${violation.sentence}\n${violation.details} (at ${violation.timeMs} ms)`);
}

describe('leases of a simulated cluster', () => {
  it('expire after their TTL and never before', () => {
    const coverage = new LeaseCoverage();
    fc.assert(
      fc.property(
        plan({ safetyMs: SAFETY_MS, faultsMax: 0, operationsMax: 0 }),
        checkpointMs,
        faults,
        fc.array(lease, { minLength: 1, maxLength: 16, size: 'max' }),
        (candidate, leaseCheckpointMs, faults, leases) => {
          const { options } = candidate;
          const member = { ...options.member, leaseCheckpointMs };
          assertLeasesCorrect(
            { ...candidate, faults, options: { ...options, member } },
            leases,
            coverage,
          );
        },
      ),
      { numRuns: 70 },
    );
    for (const [scenario, count] of Object.entries(coverage)) {
      if (count === 0) throw new Error(`no run exercised the lease scenario ${scenario}`);
    }
  });

  it('may be reported as missing to a request that was sent before the grant', () => {
    // In seed 194 the leader reads before the grant is applied, and responds much later.
    expect(checkLeases(194)).toBeUndefined();
  });
});
