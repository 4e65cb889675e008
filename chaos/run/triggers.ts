/** Measures the triggers of the short tests' plans before they go into known.yaml. */
import { join } from 'node:path';

import type { Finding } from '../../models';
import type { PropertyResult, RunReport } from '../../reports';
import { parsePlan } from '../plans/format/planFile';
import { exploreScenario } from '../suites/searches/explore/explore';
import { runTests, singleJobTest, type SessionOptions } from './test';

const TRIGGERS = 'triggers';

function lacksTrigger({ plan }: Finding): boolean {
  const shows = plan === undefined ? undefined : parsePlan(plan).shows;
  return shows?.situation !== undefined && shows.trigger === undefined;
}

/** A search measures those of its own plans. Without this, each later search would do these too. */
export async function withMeasuredTriggers(
  report: RunReport,
  session: SessionOptions,
): Promise<RunReport> {
  const { build, settings } = session;
  const { plans: stored = [], planUse } = settings.earlier ?? {};
  const findings = report.properties.flatMap(({ finding }) => finding ?? []);
  if (planUse !== 'finished' || settings.signal.aborted) return report;
  const measured = stored.flatMap(({ text }) => {
    const { trigger, signature } = parsePlan(text).shows!;
    return trigger ? signature : [];
  });
  const plans = findings
    .filter((finding) => lacksTrigger(finding) && !measured.includes(finding.signature))
    .map(({ signature, plan }) => ({ names: [signature], text: plan! }));
  if (plans.length === 0) return report;
  const test = singleJobTest({
    name: TRIGGERS,
    job: () => ({ seconds: 60 * plans.length }),
    run: async (_, { signal, report: onProgress }) => {
      const { runs } = await build.scenario(exploreScenario, {
        ...settings,
        directory: join(settings.directory, TRIGGERS),
        earlier: { plans, planUse },
        work: { cases: 0, flaws: [], hasTime: () => false },
        onProgress,
        signal,
      });
      return { checks: runs[0]!.properties.filter(({ finding }) => finding !== undefined) };
    },
  });
  const [outcome] = await runTests({ tests: [test] }, session);
  return { ...report, properties: merged(report.properties, outcome!.checks ?? []) };
}

/** The runs may have met further defects, which the report must not lose. */
function merged(
  own: readonly PropertyResult[],
  measured: readonly PropertyResult[],
): readonly PropertyResult[] {
  const twinIn = (all: readonly PropertyResult[], { finding }: PropertyResult) =>
    finding && all.find((one) => one.finding?.signature === finding.signature)?.finding;
  const updated = own.map((result) => {
    const { plan } = twinIn(measured, result) ?? {};
    const isMeasured = plan !== undefined && lacksTrigger(result.finding!);
    return isMeasured ? { ...result, finding: { ...result.finding!, plan } } : result;
  });
  const others = measured.filter((result) => twinIn(own, result) === undefined);
  return [...updated, ...others.map((result) => ({ ...result, id: `${TRIGGERS}/${result.id}` }))];
}
