/** The short form of the simulated triage. docs/benchmarks.md has the rates of 10,000 jobs. */
import { addTo } from '../base/helpers/lists';
import { simulateJob, type Outcome } from './testing/simulatedJobs/simulateJob';

jest.setTimeout(600_000);

async function runsIn(seeds: readonly number[], hasShortBudgets = false) {
  const warnings = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
  const runs = new Map<Outcome, string[]>();
  try {
    for (const seed of seeds)
      await simulateJob(seed, (outcome, run) => addTo(runs, outcome, run), { hasShortBudgets });
  } finally {
    warnings.mockRestore();
  }
  return runs;
}

it('the exit codes agree with the truth for the jobs with the seeds 1 to 25', async () => {
  const runs = await runsIn(
    Array.from({ length: 25 }, (_, i) => i + 1),
    true,
  );
  const wrong = ['false pass', 'false alarm', 'alarm for a stall'] as const;
  expect(
    wrong.flatMap((outcome) => (runs.get(outcome) ?? []).map((run) => `${run}: ${outcome}`)),
  ).toEqual([]);
  expect(runs.get('saw a new defect')!.length).toBeGreaterThan(10);
  expect(runs.get('unchanged')!.length).toBeGreaterThan(10);
});

it('the jobs that once had a false pass have none', async () => {
  const runs = await runsIn([
    11_015, 11_956, 12_269, 20_292, 20_627, 30_863, 32_383, 51_186, 60_632, 68_734, 106_791,
  ]);
  expect(runs.get('false pass')).toBeUndefined();
  expect(runs.get('saw a new defect')!.length).toBeGreaterThan(7);
});

it('the triage comes to an end with three accepted forms of one race', async () => {
  expect((await runsIn([73_284])).get('runs')!.length).toBeGreaterThan(1);
});

it('a stall while a timeout is examined is no finding, even if a deadline follows', async () => {
  const runs = await runsIn([68_130, 102_263]);
  expect((await runsIn([302_403], true)).get('alarm for a stall')).toBeUndefined();
  expect(runs.get('alarm for a stall')).toBeUndefined();
  expect(runs.get('runs')!.length).toBeGreaterThan(2);
});

it('an accepted race that never recurred hides no other race that can recur', async () => {
  expect((await runsIn([409_988], true)).get('false pass')).toBeUndefined();
});
