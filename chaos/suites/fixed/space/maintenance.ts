/**
 * Operator maintenance while a client keeps writing: defragment each member, reach the quota,
 * compact, defragment again and disarm the alarm. The time without writes must stay in a budget.
 */
import { defineCheck } from '../../../../models';
import { formatMib } from '../../../../models/memory';
import { passed, inconclusive, type CheckResult } from '../../../../reports';
import { AlarmRequest_AlarmAction, AlarmType, MaintenanceService } from '../../../../src/api';
import { MIB } from '../../../../src/base/helpers/sizes';
import type { RunSettings, Stage } from '../../../stage';
import { ResponsiveTime } from '../../../time/clock';
import { SteadyWriter } from '../../../stage/workloads/clients/steadyWriter';
import { scenarioOf, decided } from '../../harness/scenario';

const VALUE_BYTES = 100_000;
/** Half of the quota is for live data, and the other half for old revisions. */
const quotaOf = ({ isShort }: RunSettings): number => (isShort ? 32 : 256) * MIB;
const CALL_LIMIT_MS = 60_000;
const COLOUR = '#a36f3f';

export const maintenance = scenarioOf({
  name: 'maintenance',
  promise: 'Defragmentation and recovery from a full quota stay within their time limits',
  needs: ['ownStore', 'compaction', 'defragment'],
  clusterOptions: (settings) => ({ quotaBytes: quotaOf(settings) }),
  seconds: 240,
  run: (stage, settings) => runMaintenance(stage, quotaOf(settings)),
});

async function runMaintenance(stage: Stage, quota: number): Promise<readonly CheckResult[]> {
  const { client } = stage;
  const keys = Math.floor(quota / 4 / VALUE_BYTES);
  const key = (i: number): string => `data-${i % keys}`;
  stage.progress(`${formatMib(keys * VALUE_BYTES)} of data`);
  await stage.write({ count: keys, valueBytes: VALUE_BYTES, key });
  const writer = new SteadyWriter(client, stage.storeKey('steady'));
  try {
    writer.takeLongestMs();
    await defragmentAll(stage);
    const pauseSeconds = writer.takeLongestMs() / 1_000;
    const pauseCheck = checkWritePause(pauseSeconds, stage.names.length, writer.writes);
    stage.progress('filling the quota');
    const putCount = await fill(stage, key, (2 * quota) / VALUE_BYTES);
    using time = new ResponsiveTime();
    const writesBefore = writer.writes;
    await freeSpace(stage);
    const isRecovered = await stage.becomesTrue(
      RECOVERY_LIMIT_SECONDS * 1_000,
      () => writer.writes > writesBefore + 1,
    );
    return [pauseCheck, checkQuota(putCount), checkRecovery(isRecovered, time.elapsedMs / 1_000)];
  } finally {
    await writer.stop();
  }
}

/** Defragments one member at a time, as etcd's documentation recommends. */
async function defragmentAll(stage: Stage): Promise<void> {
  for (const [endpoint, name] of stage.names.entries()) {
    stage.signal.throwIfAborted();
    stage.progress(`defragmenting ${name}`);
    await stage.faults.mark('defragment', name, COLOUR, () =>
      stage.done(stage.client.defragment({ endpoint, timeoutMs: CALL_LIMIT_MS })),
    );
  }
}

/** Overwrites data until the quota is hit. Returns the number of puts, or undefined if never. */
async function fill(
  stage: Stage,
  key: (i: number) => string,
  putsMax: number,
): Promise<number | undefined> {
  for (let i = 0; i < putsMax; i++) {
    stage.signal.throwIfAborted();
    const put = { key: stage.storeKey(key(i)), value: stage.writer.value(VALUE_BYTES) };
    const outcome = await stage.client.put(put, { endpoint: i % stage.names.length });
    if (outcome.type !== 'ok' && outcome.code === 'resourceExhausted') return i;
  }
  return undefined;
}

async function freeSpace(stage: Stage): Promise<void> {
  const { client } = stage;
  stage.progress('compacting, defragmenting, disarming');
  const read = await client.range({ key: 'x' }, { timeoutMs: CALL_LIMIT_MS });
  if (read.type !== 'ok') throw new Error(`a full store does not serve reads: ${read.error}`);
  await client.compact({ revision: read.revision, physical: true }, { timeoutMs: CALL_LIMIT_MS });
  await defragmentAll(stage);
  const all = { action: AlarmRequest_AlarmAction.GET, memberID: 0n, alarm: AlarmType.NONE };
  const raised = await client.call(MaintenanceService.alarm, all, { timeoutMs: CALL_LIMIT_MS });
  for (const { memberID, alarm } of raised.type === 'ok' ? raised.value.alarms : []) {
    const disarm = { action: AlarmRequest_AlarmAction.DEACTIVATE, memberID, alarm };
    await client.call(MaintenanceService.alarm, disarm, { timeoutMs: CALL_LIMIT_MS });
  }
}

/**
 * Longest allowed write pause. A member does not respond while it is defragmented (about 10 s per
 * gigabyte on a slow disk); the client then tries the next one, possibly after an election.
 */
const PAUSE_LIMIT_SECONDS = 15;
const RECOVERY_LIMIT_SECONDS = 60;

const defragmentPause = defineCheck({
  id: 'defragment-pause',
  title: `A rolling defragmentation blocks writes for at most ${PAUSE_LIMIT_SECONDS} s`,
  failureTitle: `A rolling defragmentation blocked writes for more than ${PAUSE_LIMIT_SECONDS} s`,
  category: 'outage',
  evidence: { members: 1, writes: 1 },
});

export function checkWritePause(seconds: number, members: number, writes: number): CheckResult {
  const evidence = { counts: { members, writes, 's without a write': round(seconds) } };
  if (seconds <= PAUSE_LIMIT_SECONDS) return passed(defragmentPause, evidence);
  const observed = `no client could write for ${round(seconds)} s`;
  return decided(defragmentPause, evidence, { observed, trigger: 'administrator' });
}

const quotaCheck = defineCheck({
  id: 'quota-refuses',
  title: 'A store at its quota rejects writes with a quota error',
  failureTitle: 'A store accepted writes beyond its quota',
  category: 'api',
  evidence: { 'values until then': 1 },
});

export function checkQuota(written: number | undefined): CheckResult {
  if (written !== undefined) {
    return passed(quotaCheck, { counts: { 'values until then': written } });
  }
  return inconclusive(quotaCheck, {}, 'twice the quota was written, and nothing was rejected');
}

const quotaRecovery = defineCheck({
  id: 'quota-way-out',
  title: 'A full store accepts writes again once it is compacted, defragmented and disarmed',
  failureTitle: 'A full store accepted no writes after it was compacted, defragmented and disarmed',
  category: 'outage',
  // The minimum evidence is tiny, so that a recovery within a fraction of a second passes.
  evidence: { 's until it wrote': 0.001 },
});

export function checkRecovery(isRecovered: boolean, seconds: number): CheckResult {
  const evidence = { counts: { 's until it wrote': round(seconds) } };
  const observed = `no write succeeded within ${RECOVERY_LIMIT_SECONDS} s of disarming the alarm`;
  return decided(quotaRecovery, evidence, !isRecovered && { observed });
}

function round(seconds: number): number {
  return Number(seconds.toFixed(1));
}
