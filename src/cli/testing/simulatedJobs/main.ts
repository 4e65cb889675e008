/**
 * Simulates jobs on fake stores, and prints how often the exit code was wrong:
 *
 *   node -r esbuild-register src/cli/testing/simulatedJobs/main.ts [COUNT] [FIRST_SEED]
 *
 * With a count of 1, it prints the truth and the findings of each run.
 */
import { parsePlan } from '../../../../chaos/plans/format/planFile';
import { addTo } from '../../../base/helpers/lists';
import { outcomes, simulateJob, type Outcome, type SimulatedRun } from './simulateJob';

const EXAMPLES_MAX = 12;

function printRun(name: string, { code, findings, alarms, doubts, ...run }: SimulatedRun): void {
  const { present, weather, accepts, runCount } = run;
  console.log(`${name}: exit code ${code}`, JSON.stringify({ accepts, weather, runCount }));
  for (const defect of present) console.log(`  planted: ${JSON.stringify(defect)}`);
  for (const { signature, actual, plan: text } of findings) {
    const { plan, shows } = text === undefined ? {} : parsePlan(text);
    const label = alarms.some((one) => one.signature === signature) ? 'alarm' : 'finding';
    const steps = plan?.steps.map(({ f }) => f).join(' ');
    const facts = [`${shows?.failures}/${shows?.runs}`, steps, shows?.trigger?.join(', ')];
    console.log(`  ${label}: ${actual}, ${signature}; ${facts.join('; ')}`);
  }
  for (const doubt of doubts) console.log(`  inconclusive: ${doubt}`);
}

async function main(count = 10_000, firstSeed = 1): Promise<void> {
  const runs = new Map<Outcome, string[]>();
  let planCount = 0;
  const onRun = (name: string, run: SimulatedRun): void => {
    planCount += run.runCount;
    if (count === 1) printRun(name, run);
  };
  for (let seed = firstSeed; seed < firstSeed + count; seed++)
    await simulateJob(seed, (outcome, run) => addTo(runs, outcome, run), { onRun });
  console.log(`plans that were run: ${planCount}`);
  for (const outcome of outcomes) {
    const all = runs.get(outcome) ?? [];
    console.log(`${outcome}: ${all.length} (${all.slice(0, EXAMPLES_MAX).join(' ')})`);
  }
}

// Every acceptance would print the entries that it adds to known.yaml.
process.stderr.write = () => true;
main(...process.argv.slice(2).map(Number)).catch((error: Error) => {
  console.log(error);
  process.exitCode = 1;
});
