/** Alters one value in a member's files, and checks that the store's safeguards report that. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { AlarmType, MaintenanceService } from '../../../../src/api';
import { listed } from '../../../../src/base/helpers/words';
import { op, type RangeOutput } from '../../../../src/history';
import { dataFiles } from '../../../cluster/faults/fileDamage';
import type { Limits } from '../../format/flags';
import { kinds } from '../../format/kinds';
import { LONG_TTL_SECONDS } from '../../format/plan';
import { CaseFailure } from '../failure';
import type { Members } from '../members';
import type { Requester } from '../sending/requester';
import type { Execution } from '../execution';
import { allAlarms } from '../sending/sender';

export const MARKED_KEY = 'marked';
export const MARK = 'a value as it was written';
const ALTERED = 'a value as it was altered';

/** Leaves the logs alone, since their checksums would keep the member from starting. */
export async function alterMark({ cluster, names }: Execution, member: number): Promise<string> {
  const directory = cluster.dataDirectory!(names[member]!);
  const altered: string[] = [];
  for (const file of await dataFiles(directory)) {
    if (/wal|log|\.tmp$/.test(file)) continue;
    const text = await readFile(join(directory, file), 'latin1');
    if (!text.includes(MARK)) continue;
    await writeFile(join(directory, file), text.replaceAll(MARK, ALTERED), 'latin1');
    altered.push(file);
  }
  const files = listed(altered) || 'no file';
  return `alter the value of "${MARKED_KEY}" at ${names[member]} in ${files}`;
}

/** If the member serves the altered value, its hash and each enabled check must show that. */
export async function assertAlterationNoticed(
  execution: Execution,
  { serving }: Members,
  requester: Requester,
  member: number,
  { corruptionChecks: checks, checksOften, compactsItself, retainedMs }: Limits,
): Promise<void> {
  const read = await execution.sendPlanned(member, op.range(MARKED_KEY));
  if (read.type !== 'served' || (read.value as RangeOutput).kvs[0]?.value !== ALTERED) return;
  const served = `${execution.names[member]} serves "${ALTERED}"`;
  const missedBy = (check: string, expected: string) => {
    const kind = { ...kinds.silentSafeguard, failureTitle: `The ${check} missed an altered value` };
    return { kind, symptom: `safeguard:silent ${check}`, expected } as const;
  };
  const hashAt = async (one: number): Promise<number | undefined> => {
    const reply = await execution.call(one, MaintenanceService.hashKv, { revision: 0n });
    return reply.type === 'served' ? reply.value.hash : undefined;
  };
  const hash = await hashAt(member);
  if (hash !== undefined && hash === (await hashAt(serving[0]!)))
    throw new CaseFailure({
      ...missedBy('hash', 'another hash'),
      actual: `${served}, with the hash of its peers`,
    });
  // A check compares only members that have compacted the same revision.
  if (compactsItself && retainedMs < LONG_TTL_SECONDS * 1_000) return;
  if (checks.includes('initial')) {
    const failure = missedBy('initial corruption check', 'it refuses to start');
    throw new CaseFailure({ ...failure, actual: served, needsRepeat: true });
  }
  const isPeriodic = checks.includes('periodic');
  if (!isPeriodic) {
    if (!checks.includes('compaction') || !checksOften) return;
    const step = { f: 'compact', value: { revision: -1, physical: true } } as const;
    if ((await requester.sendAlone({ step, member: serving[0]! })).type !== 'served') return;
  }
  const check = isPeriodic ? 'periodic corruption check' : 'check after a compaction';
  await execution.expect(missedBy(check, 'the CORRUPT alarm'), async () => {
    const list = await execution.call(serving[0]!, MaintenanceService.alarm, allAlarms);
    const alarms = list.type === 'served' ? list.value.alarms : [];
    return alarms.some(({ alarm }) => alarm === AlarmType.CORRUPT)
      ? undefined
      : `${served}, and there is no alarm`;
  });
}
