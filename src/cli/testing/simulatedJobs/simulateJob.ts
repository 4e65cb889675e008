/** Draws the life of a job on a fake store, and judges each of its exit codes by the truth. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import fc from 'fast-check';
import { parsePlan } from '../../../../chaos/plans/format/planFile';
import { Random } from '../../../../chaos/time/random';
import type { Finding } from '../../../../models';
import { rankOf } from '../../../../models/check';
import {
  FakeStore,
  firingsIn,
  includesTrigger,
  plantedDefects,
  type PlantedDefect,
  type Weather,
} from './fakeStore';
import { Job, type JobRun } from './job';

const sometimes = <T>(count: number, values: fc.Arbitrary<T>): fc.Arbitrary<T | undefined> =>
  fc.oneof(
    { weight: count - 1, arbitrary: fc.constant(undefined) },
    { weight: 1, arbitrary: values },
  );

/** Early moments are as likely as late ones, on a logarithmic scale. */
const moments = fc.integer({ min: 0, max: 900 }).map((power) => Math.round(2 ** (power / 100)));

const weathers: fc.Arbitrary<Weather> = fc.record({
  deadline: sometimes(4, moments),
  stall: sometimes(5, fc.record({ from: moments, length: fc.integer({ min: 1, max: 4 }) })),
});

/** These are drawn apart from the rest of a life, so that regression seeds keep their meaning. */
const endsOfShrinking = fc.noBias(sometimes(4, moments));

const laterRuns = fc.record({
  change: fc.constantFrom('none', 'none', 'none', 'new defect', 'new defect', 'fix'),
  added: plantedDefects,
  accepts: fc.constantFrom(false, false, false, true),
  weather: weathers,
});

const lives = fc.noBias(
  fc.record({
    isNightly: fc.boolean(),
    defects: fc.array(plantedDefects, { minLength: 1, maxLength: 3, size: 'max' }),
    firstWeather: weathers,
    laterRuns: fc.array(laterRuns, { minLength: 3, maxLength: 4, size: 'max' }),
  }),
);

/** What the runs of some jobs came to. Each list holds the runs, as `seed/run`. */
export const outcomes = [
  'runs',
  'saw a new defect',
  'false pass',
  'passed with a defect that needs an accepted trigger',
  'passed with a defect that fails an accepted plan',
  'passed with a timeout that does not always recur',
  'unchanged',
  'false alarm',
  'alarm for a worse symptom',
  'alarm for a stall',
  'unchanged, with enough time',
  'inconclusive',
] as const;
export type Outcome = (typeof outcomes)[number];

/** The findings that the user has accepted, or that an earlier night has reported. */
type Accepted = readonly { readonly defect: PlantedDefect; readonly finding: Finding }[];

export interface SimulatedRun extends JobRun {
  readonly present: readonly PlantedDefect[];
  readonly weather: Weather;
  readonly accepts: boolean;
  readonly runCount: number;
}

interface SimulationOptions {
  readonly onRun?: (name: string, run: SimulatedRun) => void;
  readonly hasShortBudgets?: boolean;
}

/** Simulates the job with this seed, and calls `onOutcome` for all that is true of each run. */
export async function simulateJob(
  seed: number,
  onOutcome: (outcome: Outcome, run: string) => void,
  { onRun, hasShortBudgets = true }: SimulationOptions = {},
): Promise<void> {
  const life = fc.sample(lives, { seed, numRuns: 1 })[0]!;
  const ends = hasShortBudgets ? fc.sample(endsOfShrinking, { seed: -seed, numRuns: 5 }) : [];
  const directory = mkdtempSync(join(tmpdir(), 'crucible-job-'));
  const job = new Job(directory, life.isNightly);
  const all: PlantedDefect[] = life.defects.map((defect, id) => ({ ...defect, id }));
  let present = [...all];
  let accepted: Accepted = [];
  const first = { change: 'none', accepts: true, weather: life.firstWeather } as const;
  try {
    for (const [i, next] of [first, ...life.laterRuns].entries()) {
      const name = `${seed}/${i}`;
      if (next.change === 'new defect')
        present.push((all[all.length] = { ...next.added, id: all.length }));
      if (next.change === 'fix') present = present.slice(1);
      const isAccepted = (one: PlantedDefect): number =>
        Number(accepted.some(({ defect }) => defect === one));
      // If an accepted defect fires at the same moment, the tool cannot have seen the new one.
      const defects = present.toSorted((a, b) => isAccepted(b) - isAccepted(a));
      const weather = { ...next.weather, endOfShrinking: ends[i] };
      const store = new FakeStore(defects, weather, new Random(name));
      const run = await job.run(store, name, next.accepts);
      onRun?.(name, { ...next, ...run, weather, present, runCount: store.runCount });
      const truth = { all, present, accepted, isUnchanged: next.change === 'none' };
      if (!next.accepts)
        for (const outcome of outcomesOf(run, store, truth)) onOutcome(outcome, name);
      const findings = next.accepts || life.isNightly ? run.findings : [];
      const added = findings.map((finding) => ({ finding, defect: defectOf(finding, all)! }));
      accepted = [...accepted, ...added.filter(({ defect }) => defect !== undefined)];
    }
  } catch (cause) {
    throw new Error(`job ${seed} did not end`, { cause });
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** A stall may have hit the last replay of a plan that has a timeout of its own. */
function defectOf(finding: Finding, all: readonly PlantedDefect[]): PlantedDefect | undefined {
  const timesOut = (defect: PlantedDefect): boolean =>
    defect.symptoms.includes('timeout') &&
    firingsIn(parsePlan(finding.plan!).plan, defect).length > 0;
  return all.find(({ id }) => finding.actual === `defect ${id}`) ?? all.find(timesOut);
}

interface Truth {
  readonly all: readonly PlantedDefect[];
  readonly present: readonly PlantedDefect[];
  readonly accepted: Accepted;
  readonly isUnchanged: boolean;
}

function outcomesOf(run: JobRun, store: FakeStore, truth: Truth): ReadonlySet<Outcome> {
  const { all, accepted, isUnchanged } = truth;
  const found = new Set<Outcome>(['runs']);
  const isAccepted = (one: PlantedDefect | undefined, rank = Infinity): boolean =>
    accepted.some(({ defect, finding }) => defect === one && rankOf(finding.category) <= rank);
  const unaccepted = [...store.seen.keys()].filter((defect) => !isAccepted(defect));
  if (unaccepted.length > 0) found.add('saw a new defect');
  if (run.code === 0) for (const defect of unaccepted) found.add(whyPassed(defect, store, truth));
  const causes = run.alarms.map((finding) => ({ finding, defect: defectOf(finding, all) }));
  if (causes.some(({ defect }) => defect === undefined)) found.add('alarm for a stall');
  if (!isUnchanged || accepted.length === 0) return found;
  found.add('unchanged');
  if (run.code === 1 && causes.every(({ defect }) => isAccepted(defect))) {
    const isNoWorse = ({ defect, finding }: (typeof causes)[number]): boolean =>
      isAccepted(defect, rankOf(finding.category));
    found.add(causes.every(isNoWorse) ? 'false alarm' : 'alarm for a worse symptom');
  }
  if (store.stop.signal.aborted) return found;
  found.add('unchanged, with enough time');
  if (run.code === 2) found.add('inconclusive');
  return found;
}

/** Says why a run could pass although it saw this defect, which nobody has accepted. */
function whyPassed(defect: PlantedDefect, store: FakeStore, { present, accepted }: Truth): Outcome {
  const failures = [...store.seen.get(defect)!.values()];
  const excuses = failures.map((failure): Outcome => {
    if (failure.isTimeout && defect.rate < 1)
      return 'passed with a timeout that does not always recur';
    const rank = rankOf(failure.kind.category);
    const noWorse = accepted.filter(({ finding }) => rankOf(finding.category) <= rank);
    if (noWorse.some((one) => present.includes(one.defect) && includesTrigger(defect, one.defect)))
      return 'passed with a defect that needs an accepted trigger';
    const isInPlan = noWorse.some(({ finding }) => {
      const { plan, shows } = finding.plan === undefined ? {} : parsePlan(finding.plan);
      const hasSymptom = failures.some(({ symptom }) => symptom === shows?.symptom);
      return hasSymptom && firingsIn(plan!, defect).length > 0;
    });
    return isInPlan ? 'passed with a defect that fails an accepted plan' : 'false pass';
  });
  return excuses.includes('false pass') ? 'false pass' : excuses[0]!;
}
