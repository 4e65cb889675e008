/**
 * Runs the CI templates on pairs of fake builds, and prints their exit codes by the truth:
 *
 *   node -r esbuild-register src/cli/testing/simulatedJobs/templates/main.ts \
 *     [COUNT] [SEED] [TEMPLATE]
 *
 * With a count of 1, it prints the job and the output of its run. A template, such as
 * `unchanged nights`, leaves out the jobs of the others.
 */
import { excuseReasons } from '../../../../../reports/result/excuses';
import { addTo } from '../../../../base/helpers/lists';
import { drawJob, simulateTemplate } from './simulateTemplate';

const EXAMPLES_MAX = 12;

async function main(count: number, firstSeed: number, template?: string): Promise<void> {
  const seeds = new Map<string, number[]>(
    Object.keys(excuseReasons).map((name) => [`green, with the excuse ${name}`, []]),
  );
  for (let seed = firstSeed; seed < firstSeed + count; seed++) {
    const job = drawJob(seed);
    if (template !== undefined && job.template !== template) continue;
    const { code, truth, excuses, output } = await simulateTemplate(job, seed);
    const defects = job.defects.map(({ name, planted }) => [name, planted?.symptoms].join());
    if (count === 1) console.log(JSON.stringify({ ...job, defects }), `\n${output}`);
    addTo(seeds, `${truth}: exit code ${code}`, seed);
    for (const name of excuses) addTo(seeds, `green, with the excuse ${name}`, seed);
  }
  for (const [name, all] of [...seeds].sort())
    if (count > 1 || all.length > 0)
      console.log(`${name}: ${all.length} (${all.slice(0, EXAMPLES_MAX).join(' ')})`);
}

const [count = 2_000, firstSeed = 1, template] = process.argv.slice(2);
void main(Number(count), Number(firstSeed), template);
