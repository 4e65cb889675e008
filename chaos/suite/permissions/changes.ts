/**
 * Granting a permission on the same range again must replace the role's old permission. etcd can
 * add a second one if another range starts at the same key, so revoke the old one first.
 */
import { op } from '../../../src/history';
import { violation, pass, noVerdict } from '../../stage';
import type { Situation } from '../situation';
import { GuardedStore, PERM_TYPE_LEGEND } from './store';

const [rangeGrant, oldGrant, newGrant] = [
  { access: 'write', key: 'b', end: 'c' },
  { access: 'readwrite', key: 'b' },
  { access: 'write', key: 'b' },
] as const;
const read = op.range('b');

export const changedPermission: Situation = {
  name: 'permissions-that-change',
  promise: 'A role loses access when its permission is replaced by a weaker one',
  failureTitle: 'A user could still read a key after the read permission was replaced',
  category: 'access',
  trigger: 'administrator',
  isSentByKubernetes: false,
  needs: ['ownStore'],
  clusterOptions: { memberCount: 1 },
  seconds: 3,
  run: async (stage) => {
    const store = new GuardedStore(stage);
    await store.begin();
    stage.restartTrace();
    stage.note(PERM_TYPE_LEGEND);
    // Both grants start at the same key, which is the key that permissions are sorted by.
    await store.addRole('r', [rangeGrant, oldGrant]);
    await store.addUser('u', ['r']);
    const tryRead = async (): Promise<string> => (await store.send('u', read)).type;
    if ((await tryRead()) !== 'served') return noVerdict('the read failed before the change');
    await store.grant('r', newGrant);
    const type = await tryRead();
    if (type === 'served')
      return violation('served', 'permission denied', { step: store.lastRequest });
    return type === 'denied' ? pass({ reads: 2 }) : noVerdict('the read failed but was not denied');
  },
};
