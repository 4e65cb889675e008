/** Checks the clients that a test started and never passed to `toHold`, however the test ended. */
import { healEverything } from '../cluster/faults/healing';
import { MemberCrash, Undecided, type Clients, type Stage } from '../stage';
import { WaitTimeout, waitUntil } from '../time/wait';
import { findingKinds } from '../../models';
import { overallVerdict, type CheckResult } from '../../reports';
import { checkRunningClients } from './customChecks';
import { awaitProgress } from './evidence';
import { withCause, withParagraphs } from './failure';
import { messageOf } from './matcher';
import { findBuiltInGap } from './readEvidence';
import { warn } from './vacuityCheck';
import type { ClientGroup, TestState } from './testState';

const ADVICE =
  'The test did not call toHold() on these clients, so they were checked when it ended. ' +
  'If they are only load, start them with { loadOnly: true }.';

const HEAL_AFTER_TIMEOUT_MS = 5_000;

export function builtInGroup(clients: Clients, stage: Stage): ClientGroup {
  const { faults } = stage;
  return {
    name: clients.name,
    get okCount() {
      return clients.successes;
    },
    acknowledged: (count, limitMs) => clients.acknowledged(count, limitMs),
    stop: () => clients.close(),
    async checkSoFar() {
      // Revisions reveal a loss to the next requests, even if they overwrite the key.
      const { successes } = clients;
      await awaitProgress(stage, () => clients.successes - successes);
      return checkRunningClients(stage, clients.name, clients.history());
    },
    findGap: (tested) => findBuiltInGap(clients.history(), tested),
    history: () => clients.history(),
    properties: () => clients.properties(),
    async propertiesAfterFailure() {
      // After a timeout, the fault that was active is still being healed.
      const isHealed = (): boolean => faults.faultedMembers.length === 0;
      await waitUntil('the end of the fault', HEAL_AFTER_TIMEOUT_MS, isHealed);
      return clients.properties();
    },
  };
}

function uncheckedClients({ clientsToCheck, checkResults }: TestState): readonly ClientGroup[] {
  return clientsToCheck.filter(({ name }) => !checkResults.has(name));
}

/** Throws if clients that the test has left unchecked fail, or if it never injected its fault. */
export async function checkAtEnd(state: TestState, isSkipped: boolean): Promise<void> {
  await checkForgotten(state, isSkipped);
  const hasClients = state.clientsToCheck.length > 0 || state.groups.some((one) => !one.isRunning);
  if (!isSkipped) state.vacuity.check(state.stage, hasClients);
}

/** An inconclusive check only warns, unless no operation succeeded: the test did not ask for it. */
async function checkForgotten(state: TestState, isSkipped: boolean): Promise<void> {
  const hasSucceeded = (clients: ClientGroup): boolean =>
    clients.history().operations.some(({ outcome }) => outcome === 'ok');
  const unchecked = uncheckedClients(state).filter((group) => !isSkipped || hasSucceeded(group));
  if (unchecked.length === 0) return checkLaterFault(state, isSkipped);
  // The final reads need the members that the test stopped or cut off through `control`.
  await healEverything(state.stage.cluster);
  for (const clients of unchecked) {
    const results = await state.evidence.check(clients);
    state.checkResults.set(clients.name, results);
    const verdict = overallVerdict(results);
    if (verdict === 'ok') continue;
    const message = `${messageOf(results, state)}\n\n${ADVICE}`;
    if (verdict === 'fail' || !hasSucceeded(clients)) throw new Error(message);
    if (!isSkipped) warn(message);
  }
}

/** Reads the data back once more, if a fault came after the last `toHold`. */
async function checkLaterFault(state: TestState, isSkipped: boolean): Promise<void> {
  const { stage, checkResults, vacuity } = state;
  const clients = state.clientsToCheck.at(-1);
  if (!clients || overallVerdict(checkResults.get(clients.name) ?? []) !== 'ok') return;
  const faults = state.evidence.faultsAfterChecks();
  if (faults.length === 0) return;
  const advice = `"${faults[0]!.name}" came after toHold(). Call it after the last fault.`;
  const canRead = stage.running.length === stage.names.length;
  const results = (canRead ? await clients.readAgain?.() : undefined) ?? [];
  // The test may have written to the keys itself, so only a loss is certainly a violation.
  const losses = results.filter(({ finding }) => finding?.kind === findingKinds.lost.kind);
  if (losses.length > 0) {
    checkResults.set(clients.name, losses);
    throw new Error(`${messageOf(losses, state)}\n\n${advice}`);
  }
  if (overallVerdict(results) === 'fail') return warn(`${messageOf(results, state)}\n\n${advice}`);
  const hasEvidence = results.length > 0 && clients.findGap(faults) === undefined;
  if (!hasEvidence && !isSkipped && vacuity.clusterCheck !== 'comparedData') warn(advice);
}

/**
 * Checks the clients of a test that has failed, and adds what they found to its error. A wait
 * that ran out is only a symptom of such a finding, so it goes second.
 */
export async function checkAfterFailure(state: TestState, error: Error): Promise<void> {
  const { stage, checkResults } = state;
  const failures: CheckResult[] = [];
  for (const clients of uncheckedClients(state)) {
    const results = await clients.propertiesAfterFailure();
    checkResults.set(
      clients.name,
      results.filter(({ verdict }) => verdict !== 'unknown'),
    );
    // The error already says that the store is unavailable, or the test has left it so.
    failures.push(...results.filter((result) => result.verdict === 'fail' && !isOutage(result)));
  }
  const isCrashOnly = failures.every(({ finding }) => finding?.crash !== undefined);
  if (failures.length === 0 || (error instanceof MemberCrash && isCrashOnly)) return;
  const findings = messageOf(failures, state);
  const isSymptom =
    stage.faults.notHealed.length > 0 ||
    stage.options.signal?.aborted === true ||
    [WaitTimeout, Undecided, MemberCrash].some((type) => error instanceof type);
  if (isSymptom) withCause(error, findings);
  else withParagraphs(error, [`The check of the clients found:\n${findings}`]);
}

function isOutage({ finding }: CheckResult): boolean {
  return finding?.category === 'outage' && finding.kind !== findingKinds.crash.kind;
}
