/** The conformance table as a test. It runs first and alone, and the searches start from it. */
import { join } from 'node:path';

import { inconclusive, type PropertyResult } from '../../../reports';
import { stopReasonOf } from '../../stage';
import {
  API,
  behavioursCheck,
  failureOfRow,
  resultsOfTable,
  type LostRows,
} from '../../validate/results';
import { rowsOf, type Row } from '../../validate/rows';
import type { Validated } from '../../validate/validate';
import { pause } from '../../waits/wait';
import { ROW_TRIALS_MS_MAX } from '../budget';
import { singleJobTest, type Session, type Test } from '../test';

/** The rows with these titles, or all. A row that the store rejects fails if it `mustBeServed`. */
export function tableTest(titles?: readonly string[], mustBeServed = false): Test {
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
        const validated = await build.table({
          ...settings,
          only: idsOf(named.some(({ isSummary }) => isSummary) ? safe : named),
          directory: join(settings.directory, API),
          signal,
          onProgress: (done, total) => report(`${API}: ${done} of ${total} rows`, done / total),
        });
        const rejected = rejectedIn(validated);
        const lost = mustBeServed ? { rows: rejected } : await lostRows(rejected, session, signal);
        const checks = resultsOfTable(validated, lost);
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
  return tableTest(own && alike.map(({ title }) => title), true);
}

function rejectedIn({ outcomes, table }: Validated): readonly Row[] {
  return [...outcomes]
    .filter(([row, one]) => one.result === 'unsupported' && !failureOfRow(row, one, table.profile))
    .map(([row]) => row);
}

/** The other parts leave out what a store rejects, so only the table can notice such a loss. */
async function lostRows(
  rejected: readonly Row[],
  { other, settings: { profile, directory } }: Session,
  signal: AbortSignal,
): Promise<LostRows> {
  if (other === undefined || rejected.length === 0) return { rows: [] };
  const unasked = 'the other build did not say whether it supports what this one rejects';
  try {
    const place = { profile, signal, directory: join(directory, API, 'other') };
    const { table } = await other.table({ ...place, only: idsOf(rejected) });
    const served = table.findings.filter(({ result }) => ['works', 'differs'].includes(result));
    // Without an incident, a row is untested only if that build lacks what the row needs.
    const untested = table.findings.find(({ result }) => result === 'notTested');
    const reason = table.stopReason ?? (table.incidents[0] && untested?.how);
    return {
      rows: rejected.filter((row) => served.some(({ what }) => what === row.what)),
      doubt: reason && `${unasked}: ${reason}`,
    };
  } catch (error) {
    return { rows: [], doubt: `${unasked}: ${reasonOf(error as Error, signal)}` };
  }
}

function idsOf(rows: readonly Row[]): readonly string[] {
  return rows.map(({ what }) => what);
}

function reasonOf({ message }: Error, signal: AbortSignal): string {
  return signal.aborted ? stopReasonOf(signal) : message.split('\n', 1)[0]!;
}
