/** Targeted tests of users, roles and permissions, on clusters with authentication enabled. */
import type { Situation } from '../../harness/situation';

import { generated } from './generated';

import { downtimePlans, permissionPlans, type Area } from './plans';

interface MatrixSpec extends Pick<Situation, 'name' | 'promise' | 'failureTitle'> {
  readonly area: Area;
  readonly isFull?: boolean;
}

const matrices: readonly MatrixSpec[] = [
  {
    name: 'permissions-keys',
    promise: 'Users read and write exactly the keys that their roles cover',
    failureTitle: 'A user accessed keys that its roles do not cover',
    area: 'keys',
  },
  {
    name: 'permissions-transactions',
    promise: 'Transactions need the same permissions as the requests in them',
    failureTitle: 'A transaction bypassed the permissions of its user',
    area: 'transactions',
  },
  {
    name: 'permissions-nested-transactions',
    promise: 'Nested transactions need permissions, too',
    failureTitle: 'A nested transaction bypassed the permissions of its user',
    area: 'nestedTransactions',
  },
  {
    name: 'permissions-puts-in-transactions',
    promise: 'Permissions cover the prev_kv and lease of a put in a transaction',
    failureTitle: 'A put in a transaction bypassed the permissions of its user',
    area: 'putsInTransactions',
  },
  {
    name: 'permissions-watches',
    promise: 'Users watch only keys that they may read',
    failureTitle: 'A user could watch keys that it may not read',
    area: 'watches',
  },
  {
    name: 'permissions-keys-of-leases',
    promise: 'Lease lookups reveal no key that the user may not read',
    failureTitle: 'A user could look up a lease with keys that it may not read',
    area: 'keysOfLeases',
  },
  {
    name: 'permissions-leases',
    promise: 'Only users who may write the keys of a lease can renew or revoke it',
    failureTitle: 'A lease request was served without the required permission',
    area: 'leases',
  },
  {
    name: 'permissions-administration',
    promise: 'Only root can administer the store, and cluster information requires a login',
    failureTitle: 'An administrative request was served without the required permission',
    area: 'administration',
  },
  {
    name: 'permissions-without-space',
    promise: 'Permissions are enforced while the NOSPACE alarm is active',
    failureTitle: 'A request bypassed permissions while the store was out of space',
    area: 'deletions',
    isFull: true,
  },
];

const CASES = 3;

function matrixSituation({ area, isFull, ...names }: MatrixSpec): Situation {
  const alarm = { f: 'alarmRaise', value: { alarm: 'NOSPACE' } } as const;
  return generated({
    ...names,
    trigger: 'client',
    needs: ['ownStore'],
    clusterOptions: { memberCount: 1 },
    seconds: 5,
    plans: permissionPlans(area, isFull ? [alarm] : []),
    cases: CASES,
  });
}

export const permissionSituations: readonly Situation[] = [
  ...matrices.map(matrixSituation),
  // Every member must make the same decisions, also one that was down while roles changed.
  generated({
    name: 'permissions-after-restarts',
    promise: 'A restarted member enforces the role changes that it missed',
    failureTitle:
      'A member that was down while roles changed granted access that they do not permit',
    trigger: 'fault',
    needs: ['kill', 'ownStore'],
    clusterOptions: { partitions: false },
    seconds: 12,
    plans: downtimePlans(false),
    cases: 2,
  }),
  generated({
    name: 'permissions-after-snapshot',
    promise: 'A member that received a snapshot enforces the roles in it',
    failureTitle: 'A member that received a snapshot granted access that the roles do not permit',
    trigger: 'fault',
    needs: ['kill', 'ownStore', 'leader'],
    clusterOptions: { snapshotCount: 10, catchUpEntries: 1, partitions: false },
    seconds: 20,
    plans: downtimePlans(true),
    cases: 2,
  }),
];
