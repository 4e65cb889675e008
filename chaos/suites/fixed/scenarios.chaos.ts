/**
 * Each scenario as a Jest test: `npm run chaos -- scenarios -t NAME` runs one for CHAOS_SECONDS.
 * CHAOS_TARGET (reference, etcd) and CHAOS_RUNTIME (process, container) select the store; the
 * defaults are listed first. Reports go to reports/runs, as with the command line.
 */
import { createRunDirectory, overallVerdict, writeAmongRuns } from '../../../reports';
import { reportOf } from '../../run/report';
import { makeTarget, type TargetChoice } from '../../cluster/targets/makeTarget';
import { scenarios } from '.';
import { runScenarioList } from '../../run/testing/parts';

const SECONDS_DEFAULT = 30;

const { CHAOS_TARGET, CHAOS_RUNTIME, CHAOS_SEED, CHAOS_SECONDS } = process.env;
const target: TargetChoice = {
  kind: CHAOS_TARGET === 'etcd' ? 'etcd' : 'reference',
  runtime: CHAOS_RUNTIME === 'container' ? 'container' : 'process',
};
const SEED = CHAOS_SEED ?? 'nightly';

// Each title contains only its own scenario's name, so that `-t` selects exactly one.
describe.each(scenarios)(`the $name scenario on ${target.kind}`, (scenario) => {
  it('passes all of its checks', async () => {
    const directory = createRunDirectory('reports/runs', new Date());
    const { signal } = new AbortController();
    const results = await runScenarioList({
      scenarios: [scenario],
      seed: SEED,
      directory,
      signal,
      seconds: Number(CHAOS_SECONDS ?? SECONDS_DEFAULT),
      makeCluster: (dir, options) => makeTarget(target, dir, options, signal),
      onProgress: () => undefined,
    });
    const title = `chaos ${scenario.name}`;
    const command = `crucible chaos ${scenario.name} --target ${target.kind} --seed ${SEED}`;
    const report = reportOf(results, { title, command, isNested: true });
    writeAmongRuns(report, directory);
    const problems = report.properties
      .filter(({ verdict }) => verdict === 'fail' || verdict === 'unknown')
      .map(({ id, verdict, reason }) => `${id}: ${verdict}: ${reason}`);
    expect(problems).toEqual([]);
    expect(overallVerdict(report.properties)).toBe('ok');
  });
});
