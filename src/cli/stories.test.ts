/** The short form of the simulated triage. docs/benchmarks.md has the rates of 10,000 stories. */
import { addTo } from '../basics/lists';
import { tellStory, type Outcome } from './testing/stories/story';

const SEEDS = 25;

it(`the exit codes agree with the truth in the stories with the seeds 1 to ${SEEDS}`, async () => {
  const warnings = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
  const runs = new Map<Outcome, string[]>();
  try {
    for (let seed = 1; seed <= SEEDS; seed++)
      await tellStory(seed, (outcome, run) => addTo(runs, outcome, run));
  } finally {
    warnings.mockRestore();
  }
  const wrong = ['false pass', 'false alarm', 'alarm for a stall'] as const;
  expect(
    wrong.flatMap((outcome) => (runs.get(outcome) ?? []).map((run) => `${run}: ${outcome}`)),
  ).toEqual([]);
  expect(runs.get('saw a new defect')!.length).toBeGreaterThan(10);
  expect(runs.get('unchanged')!.length).toBeGreaterThan(10);
}, 600_000);
