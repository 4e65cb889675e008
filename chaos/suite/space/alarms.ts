/** Situations in which a store has exceeded its space quota. */
import { findingKinds } from '../../../models';
import { AlarmRequest_AlarmAction, AlarmType, MaintenanceService } from '../../../src/api';
import { op } from '../../../src/history';
import { violation, pass, noVerdict, Undecided, type Stage } from '../../stage';
import { nthKey } from '../filling';
import { ignoredCompaction } from '../ignoredCompaction';
import type { Situation } from '../situation';

const QUOTA_BYTES = 8 * 1024 * 1024;
const VALUE_BYTES = 200_000;

/** Writes until the store rejects a put for lack of space. */
async function exhaustQuota(stage: Stage): Promise<void> {
  const value = 'x'.repeat(VALUE_BYTES);
  const putsMax = (3 * QUOTA_BYTES) / VALUE_BYTES;
  for (let i = 0; i < putsMax; i += 1) {
    const put = await stage.client.put({ key: nthKey('full', i), value });
    if (put.type === 'ok') continue;
    if (put.code !== 'resourceExhausted') throw new Undecided(put.error);
    return;
  }
  throw new Undecided(`no put was rejected with a quota of ${QUOTA_BYTES} bytes`);
}

const nestedWrites: Situation = {
  name: 'nested-writes-without-space',
  promise: 'While the NOSPACE alarm is active, no transaction can write, even a nested one',
  failureTitle: 'A transaction with a write was accepted while the store was out of space',
  category: 'api',
  trigger: 'client',
  isSentByKubernetes: false,
  needs: ['ownStore'],
  clusterOptions: { memberCount: 1, quotaBytes: QUOTA_BYTES },
  seconds: 4,
  run: async (stage) => {
    const { client } = stage;
    await exhaustQuota(stage);
    const put = op.put('more', 'x');
    const plain = await stage.responseTo(client.txn({ success: [put] }));
    if (plain.type === 'ok') {
      return violation('ok', 'rejected, like the put before it', {
        step: plain,
        traits: ['plain'],
      });
    }
    const inner = op.txn({ success: [put] });
    const nested = await stage.responseTo(client.txn({ success: [inner] }));
    if (nested.type === 'ok') {
      return violation('ok', 'rejected, like the put without nesting', {
        step: nested,
        traits: ['nested'],
      });
    }
    // A store that rejects all nested transactions proves nothing about its quota.
    if (nested.code !== plain.code) return noVerdict(`failed for another reason: ${nested.error}`);
    const read = await stage.done(client.range({ key: put.key }));
    if (read.value.kvs.length === 0) return pass({ refused: 2 });
    const title = 'A transaction that was rejected for lack of space wrote its key';
    return violation('the key', 'no key', { step: read, title });
  },
};

const noSpaceRecovery: Situation = {
  name: 'way-out-of-no-space',
  promise: 'A full store serves reads and deletions, and accepts writes again after a compaction',
  failureTitle:
    'A store that ran out of space rejected a read, a deletion, or a write after space was freed',
  category: 'outage',
  trigger: 'client',
  isSentByKubernetes: false,
  needs: ['ownStore', 'compaction', 'defragment'],
  clusterOptions: { memberCount: 1, quotaBytes: QUOTA_BYTES },
  seconds: 5,
  run: async (stage) => {
    const { client } = stage;
    await exhaustQuota(stage);
    const first = { key: nthKey('full', 0) };
    const read = await stage.responseTo(client.range(first));
    if (read.type !== 'ok') return violation(read.error, 'its value', { step: read });
    if (read.value.kvs.length === 0) {
      return violation('no key', 'its value', { step: read, kind: findingKinds.missing });
    }
    const allKeys = { key: 'full', end: 'fulm' };
    const deleted = await stage.responseTo(client.deleteRange(allKeys));
    if (deleted.type !== 'ok')
      return violation(deleted.error, 'ok, because it frees space', { step: deleted });
    const { revision } = deleted;
    await stage.done(client.compact({ revision, physical: true }));
    await stage.done(client.defragment({ timeoutMs: 30_000 }));
    const request = { action: AlarmRequest_AlarmAction.GET, memberID: 0n, alarm: AlarmType.NONE };
    const alarmList = await stage.done(client.call(MaintenanceService.alarm, request));
    for (const { memberID, alarm } of alarmList.value.alarms) {
      const disarm = { action: AlarmRequest_AlarmAction.DEACTIVATE, memberID, alarm };
      await stage.done(client.call(MaintenanceService.alarm, disarm));
    }
    const put = await client.put({ key: 'more', value: 'x' });
    if (put.type === 'ok') return pass({ 'values deleted': deleted.value.deleted });
    if (put.type !== 'fail') return noVerdict(put.error);
    return (await ignoredCompaction(stage, revision)) ?? violation(put.error, 'ok', { step: put });
  },
};

export const alarmSituations: readonly Situation[] = [nestedWrites, noSpaceRecovery];
