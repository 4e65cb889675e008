/**
 * The simulator, the random requests and the generated cases of `verify` as tests. The simulator
 * blocks this process, so every test whose clients run here waits for it.
 */
import { skipped, type CheckResult } from '../../../reports';
import { describeInternalError, isInternalError } from '../../../src/base/helpers/internalError';
import { casesCheck } from '../../plans/search/results';
import type { Amount } from '../../time/schedule/job';
import { EXPLORE, exploreScenario, SHORT_CASES } from '../../suites/searches/explore/explore';
import { agreementCheck, responsesCheck } from '../../suites/searches/requests/checks';
import type { RequestsOptions } from '../../suites/searches/requests/requests';
import { inconclusiveResults } from '../../suites/searches/requests/results';
import { brokenBy, failedAmong, flawsForTests } from '../../suites/table/flaws';
import { API, signatureOfRow, type Outcomes } from '../../suites/table/results';
import { finishSecondsOf, shares } from '../../time/budget';
import { singleJobTest, skippedTest, type Session, type Test } from '../test';
import type { Sequence } from '../../plans/format/sequence';

export const SIMULATION = 'simulation';
export const REQUESTS = 'requests';
export const NOT_REQUESTED = 'this part was not requested';

/** The usual time of a simulated run, of a compared sequence, and of a case among several. */
const usualSeconds = { seed: 0.2, sequence: 0.5, case: 1.5 };
/** Restarts and shrinking roughly double the time that the user gave the requests. */
const TIME_FACTOR = 2;

/** The simulator is passed in, because black-box tests must not know the store. */
export type Simulate = (
  request: Pick<RequestsOptions, 'amount' | 'seed' | 'directory' | 'progress' | 'signal'>,
) => Promise<CheckResult>;

export function simulationTest(amount: Amount | undefined, simulate: Simulate): Test {
  const check = { id: SIMULATION, title: 'In simulation, the store keeps every invariant' };
  const skipping = (reason: string): Test => skippedTest(SIMULATION, skipped(check, reason));
  const testFor = ({ build }: Session): Test => {
    if (build.choice.kind !== 'reference')
      return skipping('only the reference store can be simulated');
    if (amount === undefined) return skipping('no simulation was requested');
    const seconds = 'count' in amount ? amount.count * usualSeconds.seed : amount.seconds;
    return singleJobTest({
      name: SIMULATION,
      job: () => ({ seconds, isFirstSlice: false }),
      run: async ({ settings, progress }, { signal, report: update }) => ({
        checks: [
          await simulate({ ...settings, amount, signal, progress: { ...progress, update } }),
        ],
      }),
      leftOut: ({ scheduler }) => ({ checks: [scheduler.leftOutResult(check, 'the simulator')] }),
    });
  };
  return { name: SIMULATION, queue: (session) => testFor(session).queue(session) };
}

function rowsIn({ outcomes }: Session): Outcomes {
  return outcomes.get(API)?.validated?.outcomes ?? new Map();
}

/** Returns the conditions that the searches draw rarely or never. */
function flawsIn({ settings, broken }: Session, rows: Outcomes): readonly string[] {
  const rejected = [...rows].flatMap(([{ tests = [] }, { result }]) =>
    result === 'unsupported' ? tests : [],
  );
  const flaws = flawsForTests(rows, settings.profile).map(({ feature }) => feature);
  // A plan counts the deletions of its transactions too, which a store may serve.
  return [...flaws, ...rejected, ...broken].filter((trait) => trait !== 'delete');
}

/**
 * Returns the requests of wrong rows, which have little to shrink. One that can be left out runs
 * only if known.yaml does not name its row, since older entries name its failure in `requests`.
 */
function leadsIn({ settings, isAccepted }: Session, rows: Outcomes): Map<string, Sequence> {
  return new Map(
    failedAmong(rows, settings.profile).flatMap(([row, outcome]) => {
      const isLeftOut = brokenBy([row, outcome]).length > 0;
      const isDue = isAccepted ? !isAccepted(signatureOfRow(row)) : !isLeftOut;
      return outcome.plan && isDue ? [[row.title, outcome.plan] as const] : [];
    }),
  );
}

interface TableResults {
  readonly rows: Outcomes;
  readonly leads: Map<string, Sequence>;
}

/** A rerun has no table and no known.yaml, so it is `given` what the first run made of them. */
export function requestsTest(wanted: Amount, given?: TableResults): Test {
  // In a comparison, each failure costs runs on both builds, so a count may never be reached.
  const amountIn = ({ other, deadlineSeconds }: Session): Amount =>
    other && deadlineSeconds !== undefined && 'count' in wanted
      ? { seconds: shares.requests * deadlineSeconds }
      : wanted;
  return singleJobTest({
    name: REQUESTS,
    job: (session) => {
      const amount = amountIn(session);
      const seconds =
        'count' in amount ? amount.count * usualSeconds.sequence : amount.seconds * TIME_FACTOR;
      return { seconds, after: session.jobs.get(SIMULATION) };
    },
    run: async (session, { signal, report, turn }, announce) => {
      const rows = given?.rows ?? rowsIn(session);
      const leads = given?.leads ?? leadsIn(session, rows);
      const again = (): Test => requestsTest(wanted, { rows, leads });
      const checks = await session.build
        .requests({
          ...session.settings,
          amount: amountIn(session),
          leads,
          flaws: flawsIn(session, rows),
          turn,
          signal,
          progress: { ...session.progress, update: report },
          onResults: (soFar) => announce({ checks: soFar, again }),
        })
        // If the target cannot start at all, the error of the first workload ends the run.
        .catch((error: Error) =>
          inconclusiveResults(
            isInternalError(error) ? describeInternalError(error) : error.message,
          ),
        );
      return { checks, again };
    },
    leftOut: ({ scheduler }) => ({
      checks: [responsesCheck, agreementCheck].map((one) => scheduler.leftOutResult(one, REQUESTS)),
    }),
  });
}

/** It gets all spare time. A comparison with a deadline needs fewer cases, unless `isExact`. */
export function casesTest(cases: number, isExact: boolean, mayBeLong = true): Test {
  const named = (result: CheckResult): CheckResult => ({
    ...result,
    id: `${EXPLORE}/${result.id === 'played' ? casesCheck.id : result.id}`,
  });
  if (cases === 0) return skippedTest(EXPLORE, named(skipped(casesCheck, NOT_REQUESTED)));
  return singleJobTest({
    name: EXPLORE,
    job: ({ jobs }) => ({
      seconds: cases * usualSeconds.case,
      isElastic: true,
      after: jobs.get(SIMULATION),
    }),
    run: async (session, { signal, report, secondsLeft, turn }) => {
      const { build, other, settings, scheduler, progress, deadlineSeconds = 0 } = session;
      // A comparison searches until its deadline, and must then have decided its last failures.
      const isTimed = deadlineSeconds > 0 && other !== undefined && !isExact;
      const finishSeconds = finishSecondsOf(deadlineSeconds, isTimed ? 2 : 1);
      const work = {
        cases: isTimed ? Math.min(SHORT_CASES, cases) : cases,
        flaws: flawsIn(session, rowsIn(session)),
        mayBeLong,
        hasTime: () => (isTimed ? scheduler.secondsLeft : secondsLeft()) > finishSeconds,
      };
      const listeners = { onProgress: report, onNotice: progress.line };
      const options = { ...settings, ...listeners, work, turn, signal };
      const { properties, notes, faults } = (await build.scenario(exploreScenario, options))
        .runs[0]!;
      return { checks: properties.map(named), notes, faults };
    },
    leftOut: ({ scheduler }) => ({ checks: [named(scheduler.leftOutResult(casesCheck, EXPLORE))] }),
  });
}
