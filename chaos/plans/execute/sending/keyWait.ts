/** Runs the step `until`: waits until a key exists, or ends the case if it does not disappear. */
import { op, type RangeOutput } from '../../../../src/history';
import { Undecided } from '../../../stage';
import { kinds } from '../../format/kinds';
import type { Execution } from '../execution';

export async function waitForKey(
  execution: Execution,
  member: number,
  { key, isGone }: { readonly key: string; readonly isGone: boolean },
  extraMs: number,
): Promise<void> {
  execution.lines.push(`wait until "${key}" ${isGone ? 'is gone' : 'exists'}`);
  const problemOf = async (): Promise<string | undefined> => {
    const reply = await execution.sendPlanned(member, op.range(key), execution.patienceMs);
    if (reply.type !== 'served') throw new Undecided(reply.error);
    const exists = (reply.value as RangeOutput).kvs.length > 0;
    return exists === isGone ? `"${key}" ${exists ? 'still exists' : 'is missing'}` : undefined;
  };
  const failure = {
    kind: kinds.lingering,
    symptom: 'lingering-key',
    expected: 'no such key',
  } as const;
  const limitMs = execution.patienceMs / 4 + extraMs;
  if (isGone)
    await execution.expect(failure, problemOf, limitMs, { type: 'response', message: {} });
  else await execution.waitFor(problemOf);
}
