/** Runs two real Kubernetes API servers on the store, first without faults and then with them. */
import { judgeRules } from '../../../models';
import {
  countDuringFaults,
  faultWindows,
  asInconclusive,
  requireEvidence,
  type CheckResult,
} from '../../../reports';
import type { HistoryRecorder } from '../../../src/history';
import { skippedFaults } from '../../stage/checks/checkChaosRun';
import { checkExercised } from '../../stage/checks/exercised';
import {
  checkAlive,
  checkHealed,
  isDownAfterCrash,
  markOutageSymptoms,
} from '../../stage/checks/recovery';
import { ruleCheckResults } from '../../stage/checks/rules';
import { missingCapabilities, type Fault } from '../../cluster/faults/fault';
import type { ChaosOptions } from '../../stage/options';
import type { ClusterTest, Stage } from '../../stage';
import { describeExit } from '../../cluster/targets/logs/exitReason';
import { pause, waitFor } from '../../time/wait';
import { Background } from '../../stage/background';
import { ApiServers, apiServerVersion } from './apiServers';
import { ApiInformer, Controller } from './apiUsers';

export const API_SERVER_TEST_NAME = 'apiserver';

export interface ApiServerTestOptions extends Pick<ChaosOptions, 'faults'> {
  readonly seconds: number;
  /** Path of a `kube-apiserver` binary. */
  readonly binary: string;
  readonly clients: number;
}

const INFORMER_COUNT = 4;
/** Fraction of the run without faults, during which informers should not need to relist. */
const FAULT_FREE_SHARE = 0.25;
/** Time limit for informers to catch up. An API server waits up to 30 s to refill its cache. */
const CATCH_UP_LIMIT_MS = 90_000;
/** An informer must have received every event once it has watched this long without errors. */
const UNDISTURBED_MS = 30_000;

export function apiServerTest(options: ApiServerTestOptions): ClusterTest<readonly CheckResult[]> {
  return {
    name: API_SERVER_TEST_NAME,
    promise: 'The guarantees of Kubernetes hold for clients of real API servers',
    // An API server compacts all keys and ignores rate limits, so it needs a dedicated store.
    needs: ['ownStore', 'compaction'],
    seconds: options.seconds,
    tags: ['kubernetes'],
    run: async (stage) => {
      const recorder = stage.record(stage.options.name, { judge: { rules: ['apiserver'] } });
      const skipReason = await runApiClients(stage, recorder, options);
      await stage.close();
      stage.progress('judging');
      return checkRun(stage, recorder, options.faults, skipReason);
    },
  };
}

/** Runs the clients. If the informer caches cannot be checked afterwards, returns the reason. */
async function runApiClients(
  stage: Stage,
  recorder: HistoryRecorder,
  options: ApiServerTestOptions,
): Promise<string | undefined> {
  stage.progress('starting API servers');
  const term = await stage.highest('raftTerm');
  await using servers = new ApiServers(stage, options.binary);
  await servers.start();
  stage.notes.push(`API server version: ${await apiServerVersion(options.binary)}`);
  const args = (process: number) =>
    [servers.clients, recorder, process, stage.random.stream(`client ${process}`)] as const;
  const informers = Array.from({ length: INFORMER_COUNT }, (_, i) => new ApiInformer(...args(i)));
  const controllers = Array.from(
    { length: options.clients },
    (_, i) => new Controller(...args(INFORMER_COUNT + i)),
  );
  // The informers may still catch up for a moment after an interruption.
  const signal = stage.patience;
  const start = (users: readonly (Controller | ApiInformer)[]): Background =>
    new Background({ signal }, { count: users.length }, (i, _, stop) => users[i]!.turn(stop));
  await using writing = start(controllers);
  await using watching = start(informers);
  stage.progress('working');
  const faults = supportedFaults(options.faults, stage);
  const faultsMs =
    faults.length === 0 ? 0 : Math.round(options.seconds * 1_000 * (1 - FAULT_FREE_SHARE));
  await pause(options.seconds * 1_000 - faultsMs, stage.signal);
  const id = recorder.invoke({ process: INFORMER_COUNT + options.clients, f: 'calmEnds' });
  const elections = Math.abs((await stage.highest('raftTerm')) - term);
  recorder.complete(id, { type: 'ok', value: { elections } });
  if (faultsMs > 0) await injectFaults(stage, faults, faultsMs);
  await writing.stop();
  stage.progress('waiting for informers');
  const skipReason = await catchUp(stage, controllers[0]!, informers);
  await watching.stop();
  const [exit] = servers.unexpectedExits;
  if (exit !== undefined) return `the API server ${describeExit(exit)}`;
  if (skipReason === undefined) for (const informer of informers) informer.recordCache();
  return skipReason;
}

function supportedFaults(faults: readonly Fault[], { target }: Stage): readonly Fault[] {
  return faults.filter((fault) => missingCapabilities(fault, target).length === 0);
}

async function injectFaults(
  stage: Stage,
  faults: readonly Fault[],
  totalMs: number,
): Promise<void> {
  const signal = AbortSignal.any([AbortSignal.timeout(totalMs), stage.signal]);
  await stage.faults.atRandom({
    faults,
    totalMs,
    signal,
    onFault: ({ name }, members, phase) =>
      stage.progress(phase === 'inject' ? `working, ${name} (${members.join(', ')})` : 'working'),
  });
  await pause(totalMs, signal);
}

/** Writes a final object and waits until all informers see it. Returns the reason if that fails. */
async function catchUp(
  { patience: signal, faults }: Stage,
  controller: Controller,
  informers: readonly ApiInformer[],
): Promise<string | undefined> {
  if (faults.notHealed.length > 0) return 'the store did not recover from a fault';
  const limit = { limitMs: CATCH_UP_LIMIT_MS, signal };
  let lastVersion: number | undefined;
  try {
    const what = 'an API server to accept a write';
    lastVersion = await waitFor(() => controller.change('last'), { what, ...limit });
    const isCaughtUp = () => informers.every(({ version }) => version >= lastVersion!) || undefined;
    await waitFor(isCaughtUp, { what: 'the informers to catch up', ...limit });
    return undefined;
  } catch (error) {
    if (signal.aborted) return 'the run was stopped before the informers had caught up';
    const isServed = informers.every(
      ({ failedAtMs }) => performance.now() - failedAtMs > UNDISTURBED_MS,
    );
    return lastVersion !== undefined && isServed ? undefined : (error as Error).message;
  }
}

function checkRun(
  stage: Stage,
  recorder: HistoryRecorder,
  faults: readonly Fault[],
  skipReason: string | undefined,
): readonly CheckResult[] {
  const { target, healLimitMs, crashes, recordings } = stage;
  const { target: kind, memberCount } = target.description;
  const history = recorder.history();
  const { operations } = history;
  const ruleChecks = ruleCheckResults(judgeRules(history), { history, name: stage.options.name });
  const properties = [
    ...ruleChecks.map((check) =>
      check.id === 'apiserver-informers' && check.verdict !== 'fail' && skipReason !== undefined
        ? asInconclusive(check, skipReason)
        : check,
    ),
    checkHealed(stage.faults, healLimitMs, history),
    ...checkAlive(crashes, memberCount, recordings.clock() / 1e9, {
      ownsMembers: kind !== 'endpoints',
      hasFaults: stage.faults.counts.size > 0,
    }),
    checkExercised({
      operations,
      faults: stage.faults.count,
      racing: countDuringFaults(operations, faultWindows(history.faults)),
      faultsPossible: supportedFaults(faults, stage).length > 0,
    }),
  ];
  const skippedChecks = skippedFaults({ target, faults }, stage.faults.unsupportedFaults);
  const markedChecks = markOutageSymptoms(properties, isDownAfterCrash(stage.cluster));
  return [...requireEvidence(markedChecks, history), ...skippedChecks];
}
