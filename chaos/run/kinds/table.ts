/** The conformance table as a test. It runs first and alone, and the searches start from it. */
import { join } from 'node:path';

import { inconclusive, type PropertyResult } from '../../../reports';
import { stopReasonOf } from '../../stage';
import { flawsForTests } from '../../suites/table/flaws';
import { API, behavioursCheck, resultsOfTable } from '../../suites/table/results';
import { rowsOf, type Row } from '../../suites/table/profiles';
import { pause } from '../../time/wait';
import { ROW_TRIALS_MS_MAX } from '../../time/budget';
import { singleJobTest, type Test } from '../test';

/** The rows with these titles, or all. */
export function tableTest(titles?: readonly string[]): Test {
  return singleJobTest({
    name: [API, ...(titles ?? [])].join(),
    rerunsAtOnce: 10,
    job: () => ({ isAlone: true, seconds: 15 }),
    run: async (session, { signal, report }, announce) => {
      const { build, settings } = session;
      const { profile } = settings;
      // A cluster that the run did not start keeps its members, users and past for the other parts.
      const safe = rowsOf(profile).filter(
        ({ needs }) => build.choice.kind !== 'endpoints' || !needs,
      );
      const named = safe.filter(({ title }) => titles?.includes(title) ?? true);
      try {
        const validated =
          session.table ??
          (await build.table({
            ...settings,
            only: idsOf(named.some(({ isSummary }) => isSummary) ? safe : named),
            directory: join(settings.directory, API),
            signal,
            // A rerun only asks whether its rows still fail.
            shrinks: titles === undefined,
            clusterForScript: build.choice.kind === 'endpoints' ? undefined : build.makeCluster,
            onProgress: (done, total) => report(`${API}: ${done} of ${total} rows`, done / total),
          }));
        // In a comparison, both builds must get the same requests, and the other one excuses them.
        if (!session.other) build.leaveOut(flawsForTests(validated.outcomes, profile));
        const checks = resultsOfTable(validated);
        const failed = safe.filter(({ title }) => checks.some((one) => one.finding?.row === title));
        const outcome = { validated, checks, again: (one: PropertyResult) => rerunOf(one, failed) };
        const tried = new AbortController();
        void Promise.resolve(announce(outcome)).then(() => tried.abort());
        await pause(ROW_TRIALS_MS_MAX, AbortSignal.any([signal, tried.signal]));
        return outcome;
      } catch (error) {
        return { checks: [inconclusive(behavioursCheck, {}, reasonOf(error as Error, signal))] };
      }
    },
    leftOut: ({ scheduler }) => ({
      checks: [scheduler.leftOutResult(behavioursCheck, 'the conformance table')],
    }),
  });
}

/** The failed rows share a cluster, but one that takes seconds must not delay the others. */
function rerunOf({ finding }: PropertyResult, failed: readonly Row[]): Test {
  const own = failed.find(({ title }) => title === finding?.row);
  const alike = failed.filter(
    (row) => row.isSlow === own?.isSlow && row.isSummary === own?.isSummary,
  );
  return tableTest(own && alike.map(({ title }) => title));
}

function idsOf(rows: readonly Row[]): readonly string[] {
  return rows.map(({ what }) => what);
}

function reasonOf({ message }: Error, signal: AbortSignal): string {
  return signal.aborted ? stopReasonOf(signal) : message.split('\n', 1)[0]!;
}
