/** Checks that a member that was added begins to respond, even if no client writes meanwhile. */
import { findingKinds } from '../../../../models';
import { hasResponse } from '../../../stage';
import { REQUEST_MS, type Execution } from '../execution';
import { CaseFailure } from '../failure';
import { emptyWrite, START_FACTOR, type Members } from '../members';

const named = { kind: findingKinds.hang, symptom: 'no-joining', expected: 'a response' } as const;

export async function expectJoining(
  execution: Execution,
  members: Members,
  member: number,
): Promise<void> {
  const { sender, names, patienceMs } = execution;
  const problem = `${names[member]} does not respond after it was added`;
  const problemOf = async (): Promise<string | undefined> => {
    const outcome = await sender.client.status({ endpoint: member, timeoutMs: REQUEST_MS });
    return hasResponse(outcome) ? undefined : problem;
  };
  if ((await execution.problemAfterWait(problemOf)) === undefined) return;
  const sinceMs = execution.lastPollMs;
  // A member that is only slow is unlikely to be ready at just this moment, in each of three runs.
  const writer = members.serving.find((one) => one !== member);
  if (writer !== undefined) await execution.send(writer, emptyWrite);
  if (writer === undefined || (await execution.problemAfterWait(problemOf, REQUEST_MS)))
    return execution.expect(named, problemOf, (START_FACTOR - 1) * patienceMs);
  const actual = `${problem}, until a write comes after ${patienceMs / 1_000} s`;
  const traits = ['joins after a write'];
  throw new CaseFailure({ ...named, actual, traits, needsRepeat: true, isTimeout: true }, sinceMs);
}
