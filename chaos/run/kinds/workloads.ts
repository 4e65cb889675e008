/** A workload as a test: its clients work on a new cluster, under every kind of fault. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';

import { groupDigits, hasResponse, inconclusive, skipped } from '../../../reports';
import { describeInternalError, isInternalError } from '../../../src/base/helpers/internalError';
import { sum } from '../../../src/base/helpers/lists';
import { counted } from '../../../src/base/helpers/words';
import { API_SERVER_TEST_NAME } from '../../suites/apiserver/apiServerTest';
import {
  chaosDefaults,
  OPERATIONS_MIN,
  type ChaosOptions,
  type ChaosResult,
} from '../../stage/options';
import type { Amount, Slot } from '../../time/schedule/job';
import { agreementCheck } from '../../suites/searches/requests/checks';
import { TargetError } from '../../cluster/targets/target';
import { shares } from '../../time/budget';
import type { WorkloadOptions } from '../build';
import { singleJobTest, type Outcome, type Session, type Test } from '../test';
import { REQUESTS, SIMULATION } from './searches';

export const WORKLOADS = 'workloads';

/** The usual time of a workload with counted operations, most of which it waits for elections. */
const COUNTED_SECONDS = 40;
/** The usual time to start, heal, read back and check. */
const OVERHEAD_SECONDS = 8;
/** Even a workload whose time the user chose goes on until it has this many responses. */
const TIMED_OPERATIONS_MIN = 200;
/** The default time of the API server test, whose requests to the store cannot be counted. */
const API_SERVER_SECONDS = 30;
/** No more workloads start after this many failed starts. One failure may be a busy machine. */
const START_FAILURES_MAX = 2;

export interface Load extends Partial<
  Pick<WorkloadOptions, 'clients' | 'apiserver' | 'isolatesPastReads'>
> {
  /** The operations that must get a response, or the time. */
  readonly amount: Amount;
  /** Whether it gets the spare time of a deadline. */
  readonly isElastic: boolean;
  readonly isFirstSlice: boolean;
  /** Whether its files have a folder of their own in the run. */
  readonly isNested: boolean;
}

/** Describes the work of a finished workload: `3,030 operations, 10 faults`. */
export function describeWork({ history, faults }: ChaosResult): string {
  const operations = groupDigits(history.history.operations.filter(hasResponse).length);
  return `${operations} operations, ${counted(sum(faults.map(({ count }) => count)), 'fault')}`;
}

export function workloadTest(name: string, load: Load): Test {
  const { amount, isElastic, isFirstSlice } = load;
  const check = { id: `${name}/run`, title: `${name}: the workload under faults` };
  return singleJobTest({
    name,
    rerunsAtOnce: 2,
    job: ({ jobs }) => ({
      part: WORKLOADS,
      isFirstSlice,
      isElastic,
      seconds: 'count' in amount ? COUNTED_SECONDS : amount.seconds + OVERHEAD_SECONDS,
      // This workload must avoid requests that make replicas diverge, or they would hide its bugs.
      after: (name === 'compaction' && jobs.get(REQUESTS)) || jobs.get(SIMULATION),
    }),
    run: async (session, slot) => {
      if (cannotStart(session)) return undefined;
      const directory = join(session.settings.directory, load.isNested ? name : '');
      return runWorkload(name, load, session, { ...slot, directory }).catch((error: Error) => {
        if (!isInternalError(error))
          return { error, checks: [inconclusive(check, {}, error.message)] };
        const file = join(directory, 'history.jsonl');
        const reason = describeInternalError(error, existsSync(file) ? file : undefined);
        session.progress.line(`${name}: no verdict. ${reason}`);
        return { checks: [inconclusive(check, {}, reason)] };
      });
    },
    leftOut: (session) => ({
      checks: [
        cannotStart(session) && !session.settings.signal.aborted
          ? skipped(check, `the store failed to start ${START_FAILURES_MAX} times`)
          : session.scheduler.leftOutResult(check, `workload ${name}`),
      ],
    }),
  });
}

function cannotStart({ outcomes }: Session): boolean {
  const failures = [...outcomes.values()].filter(({ error }) => error instanceof TargetError);
  return failures.length >= START_FAILURES_MAX;
}

async function runWorkload(
  name: string,
  load: Load,
  { build, settings, progress, outcomes }: Session,
  slot: Slot & { readonly directory: string },
): Promise<Outcome | undefined> {
  const hasDiverged = (outcomes.get(REQUESTS)?.checks ?? []).some(
    ({ id, verdict }) => verdict === 'fail' && id.startsWith(agreementCheck.id),
  );
  const fixed = { clients: chaosDefaults.clients, isolatesPastReads: hasDiverged, ...load };
  const { seed, memberCount, onTarget } = settings;
  const result = await build.workload(name, {
    ...fixed,
    ...slot,
    ...workOf(name, load, slot),
    seed: `${seed}/${name}`,
    memberCount,
    onTarget,
    onNotice: (text) => progress.line(`${name}: ${text}`),
  });
  // A workload that was stopped before its cluster had started counts as not run.
  if (slot.signal.aborted && result.history.file === undefined) return undefined;
  progress.line(`${name}: checked ${describeWork(result)}`);
  const note = 'the compaction workload avoided the transactions that make these replicas diverge';
  return {
    runs: [result],
    notes: hasDiverged && name === 'compaction' ? [note] : [],
    again: () => workloadTest(name, fixed),
  };
}

function workOf(
  name: string,
  { amount, isElastic }: Load,
  { secondsLeft }: Slot,
): Partial<ChaosOptions> {
  if ('seconds' in amount) return { ...amount, operationsMin: TIMED_OPERATIONS_MIN };
  if (name === API_SERVER_TEST_NAME)
    return { seconds: Math.max(API_SERVER_SECONDS, shares.apiServer * secondsLeft()) };
  const overheadSeconds = OVERHEAD_SECONDS + shares.checking * secondsLeft();
  return {
    operations: amount.count,
    operationsMin: Math.min(amount.count, OPERATIONS_MIN),
    spareSeconds: () => (isElastic ? secondsLeft() - overheadSeconds : 0),
  };
}
