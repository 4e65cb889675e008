/**
 * Mutation testing of the suite: known bugs are patched into the sources, and the simulator must
 * find each within its seeds and give an actionable report. Benign changes are the controls: they
 * change behaviour without breaking it, so reporting one is a false alarm.
 *
 * CASES=all tests one or two mutants per class, and one that is known to go undetected.
 * MUTANTS=all tests every mutant, with its saved plans and from seed 1, like `crucible mutants`.
 */
import { beyondSample, sampled } from '../setup/sample';
import { readMutants } from './catalogue';
import { describeKill, testMutant } from './kill';
import { PATCH_DIRECTORY } from './loader';
import { scoreAll, summarize, type Score } from './score';
import { plansFor, storedPlan, storedPlanNames } from './storedPlans';

jest.setTimeout(600_000);

const catalogue = readMutants(PATCH_DIRECTORY);
const isFullRun = process.env['MUTANTS'] === 'all';

/** Ids of the mutants tested by default: elections, replication, reads, snapshots, disk, store. */
const defaultMutantIds = ['E2', 'E7', 'R1', 'R8', 'S1', 'D1', 'L1', 'K8'];
const mutants = catalogue.filter(({ kind, absent }) => kind === 'mutant' && absent === undefined);
const selected = isFullRun ? mutants : mutants.filter(({ id }) => defaultMutantIds.includes(id));
const SEEDS_MAX = 1_000;

describe('a mutant', () => {
  it('that random seeds miss is killed by a saved plan, named in the result', async () => {
    const missedBySeeds = mutants.filter(({ id }) => id === 'S20');
    const scores = await scoreAll(missedBySeeds, { seedsMax: 1, workers: 1 });
    const expected = { outcome: 'killed', killedBy: 'noFailure', expected: true, seeds: 0 };
    expect(scores).toMatchObject([{ ...expected, storedPlan: 'unsyncedSnapshotNote' }]);
    expect(scores[0]!.details).toMatch(/^noFailure \(stored plan unsyncedSnapshotNote\)\n/);
    expect(summarize(scores)).toMatchObject({
      killed: 1,
      killedByPlan: 1,
      medianSeedsToKill: null,
    });
  });

  it('selected for the default run exists in the mutant catalogue', () => {
    expect(mutants.map(({ id }) => id)).toEqual(expect.arrayContaining(defaultMutantIds));
  });

  sampled(2).each(selected.map((mutant) => [mutant.id, mutant] as const))(
    'is killed by an expected check, with a counterexample: %s',
    async (_id, mutant) => {
      const { swarm, expectedKillers, quickSeed } = mutant;
      const firstSeed = isFullRun ? 1 : quickSeed;
      const limits = { seedsMax: SEEDS_MAX, shrinkRunsMax: 40 };
      const plans = plansFor(mutant);
      const { caught } = await testMutant(mutant, { ...limits, plans, swarm, firstSeed });
      expect(caught).toBeDefined();
      expect(expectedKillers).toContain(caught!.finding.check);
      const text = describeKill(caught!);
      expect(text).toMatch(/^\w+ \((seed \d+|stored plan \w+)\)\n {2}claim: .+\n {2}fact: /);
      if (caught!.simulated === undefined) return;
      expect(text).toContain('swarm: members=');
      expect(caught!.simulated.plan.faults.length).toBeLessThanOrEqual(10);
    },
  );
});

describe('a saved simulator regression test', () => {
  sampled(3).each(storedPlanNames().map(storedPlan))(
    'fails when its bug (mutant $mutant) is reintroduced: $what',
    async (plan) => {
      const patch = catalogue.find(({ id }) => id === plan.mutant)!;
      const { caught } = await testMutant(patch, { seedsMax: 0, shrinkRunsMax: 0, plans: [plan] });
      expect(caught?.finding.check).toBe(plan.violation.invariant);
      // Error details include a stack trace, which depends on the checkout path.
      expect(caught?.finding.details).toContain(plan.violation.details);
    },
  );
});

describe('a mutant that is listed as undetected', () => {
  const undetected = catalogue.filter(({ kind }) => kind === 'known gap');
  const gaps = isFullRun ? undetected : undetected.slice(0, 1);
  beyondSample(it.each(gaps.map((gap) => [gap.id, gap] as const)))(
    'survives the simulator (if it is killed, change its kind to "mutant"): %s',
    async (_id, gap) => {
      const { caught } = await testMutant(gap, { seedsMax: isFullRun ? 100 : 2, shrinkRunsMax: 0 });
      expect(caught === undefined ? '' : describeKill(caught)).toBe('');
    },
  );
});

describe('the canary mutant, an obvious bug,', () => {
  it('is caught at the first seed, which shows that the checks work', async () => {
    const canary = catalogue.find(({ kind }) => kind === 'canary')!;
    const { caught } = await testMutant(canary, { seedsMax: 1, shrinkRunsMax: 0 });
    expect(canary.expectedKillers).toContain(caught?.finding.check);
  });
});

describe('a benign code change', () => {
  const benign = catalogue.filter(({ kind }) => kind === 'benign');
  sampled(1).each(benign.map((change, index) => [change.id, change, index] as const))(
    'causes no false alarm in random or saved simulator runs: %s',
    async (_id, change, index) => {
      // To save time, each saved plan runs against only one benign change, unless MUTANTS=all.
      const plans = plansFor(change).filter((_, i) => isFullRun || i % benign.length === index);
      expect(plans.length).toBeGreaterThan(0);
      const { caught } = await testMutant(change, { seedsMax: isFullRun ? 100 : 1, plans });
      expect(caught === undefined ? '' : describeKill(caught)).toBe('');
    },
  );
});

describe('an interrupted mutation run', () => {
  it('gives no score to the mutant that was being tested', async () => {
    const stop = new AbortController();
    const reported: Score[] = [];
    const onScore = (score: Score): void => void reported.push(score);
    const limits = { seedsMax: Number.MAX_SAFE_INTEGER, workers: 1, signal: stop.signal, onScore };
    const scoring = scoreAll([catalogue.find(({ id }) => id === 'B1')!], limits);
    stop.abort();
    expect(await scoring).toEqual([]);
    expect(reported).toEqual([]);
  });
});
