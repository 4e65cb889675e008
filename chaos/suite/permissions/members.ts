/** Tests that every member makes the same decisions, also one that was down while roles changed. */
import { op } from '../../../src/history';
import { violation, pass, noVerdict, type TestVerdict, type Stage } from '../../stage';
import type { Situation } from '../situation';
import { generated } from './generated';
import { downtimePlans } from './plans';
import { GuardedStore, PERM_TYPE_LEGEND } from './store';

/** Tests that all members deny a transaction, including those that do not serve its client. */
async function runDeniedTxn(stage: Stage): Promise<TestVerdict> {
  const store = new GuardedStore(stage);
  await store.begin();
  stage.restartTrace();
  stage.note(PERM_TYPE_LEGEND);
  await store.addRole('r', [{ access: 'readwrite', key: 'd' }]);
  await store.addUser('u', ['r']);
  const before = await store.contents();
  const endpoint = stage.random.integer(stage.names.length);
  const request = op.txn({
    success: [op.put('d', 'new'), op.range('a')],
  });
  const { type, text } = await store.send('u', request, endpoint);
  if (type !== 'denied') return noVerdict(`the transaction was not denied: ${text}`);
  const original = new Set(before.split('\n'));
  for (const [member, name] of stage.names.entries()) {
    const changed = (await store.contents(member)).split('\n').find((line) => !original.has(line));
    if (changed !== undefined) {
      return violation(`denied, but ${name} has ${changed}`, 'no change', {
        step: store.lastRequest,
      });
    }
  }
  return pass({ members: stage.names.length });
}

export const memberSituations: readonly Situation[] = [
  {
    name: 'permissions-refused-transactions',
    promise: 'A denied transaction changes nothing on any member',
    failureTitle: 'A transaction that was denied changed a key at some member',
    category: 'data',
    trigger: 'client',
    isSentByKubernetes: false,
    needs: ['ownStore'],
    seconds: 6,
    run: runDeniedTxn,
  },
  generated({
    name: 'permissions-after-restarts',
    promise: 'A restarted member enforces the role changes that it missed',
    failureTitle:
      'A member that was down while roles changed granted access that they do not permit',
    category: 'access',
    trigger: 'fault',
    isSentByKubernetes: false,
    needs: ['kill', 'ownStore'],
    clusterOptions: { partitions: false },
    seconds: 12,
    focus: { plans: downtimePlans(false), cases: 2 },
  }),
  generated({
    name: 'permissions-after-snapshot',
    promise: 'A member that received a snapshot enforces the roles in it',
    failureTitle: 'A member that received a snapshot granted access that the roles do not permit',
    category: 'access',
    trigger: 'fault',
    isSentByKubernetes: false,
    needs: ['kill', 'ownStore', 'leader'],
    clusterOptions: { snapshotCount: 10, catchUpEntries: 1, partitions: false },
    seconds: 20,
    focus: { plans: downtimePlans(true), cases: 2 },
  }),
];
