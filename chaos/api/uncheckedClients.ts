/** Checks the clients that a test started and never passed to `toHold`. */
import { healEverything } from '../faults/healing';
import { overallVerdict } from '../../reports';
import { messageOf } from './matcher';
import type { TestState } from './testState';

const ADVICE =
  'The test did not call toHold() on these clients, so they were checked when it ended. ' +
  'If they are only load, start them with { loadOnly: true }.';

/**
 * Returns the failure message for the first group of unchecked clients that fails. An inconclusive
 * check fails only if no operation succeeded, because the test did not ask for a verdict.
 */
export async function checkUncheckedClients(state: TestState): Promise<string | undefined> {
  const unchecked = state.clientsToCheck.filter(({ name }) => !state.checkResults.has(name));
  if (unchecked.length === 0) return undefined;
  // The final reads need the members that the test stopped or cut off through `control`.
  await healEverything(state.stage.cluster);
  for (const clients of unchecked) {
    const results = await clients.properties();
    state.checkResults.set(clients.name, results);
    const verdict = overallVerdict(results);
    if (verdict === 'ok') continue;
    const message = `${messageOf(results, state)}\n\n${ADVICE}`;
    const hasSucceeded = clients.history().operations.some(({ outcome }) => outcome === 'ok');
    if (verdict === 'fail' || !hasSucceeded) return message;
    process.stderr.write(`${message}\n`);
  }
  return undefined;
}
