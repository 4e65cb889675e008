/** Targeted tests of users, roles and permissions, on clusters with authentication enabled. */
import { withAftermathChecks } from '../resources/aftermath';
import type { Situation } from '../situation';
import { changedPermission } from './changes';
import type { RequestCategory } from './draws';
import { lockingUserSituations } from './locks';
import { runMatrix } from './matrix';
import { memberSituations } from './members';

interface MatrixSpec {
  readonly name: string;
  readonly promise: string;
  readonly failureTitle: string;
  readonly area: RequestCategory;
  readonly requests: number;
  readonly isFull?: boolean;
}

const matrices: readonly MatrixSpec[] = [
  {
    name: 'permissions-keys',
    promise: 'Users read and write exactly the keys that their roles cover',
    failureTitle: 'A user accessed keys that its roles do not cover',
    area: 'keys',
    requests: 200,
  },
  {
    name: 'permissions-transactions',
    promise: 'Transactions need the same permissions as the requests in them',
    failureTitle: 'A transaction bypassed the permissions of its user',
    area: 'transactions',
    requests: 150,
  },
  {
    name: 'permissions-nested-transactions',
    promise: 'Nested transactions need permissions, too',
    failureTitle: 'A nested transaction bypassed the permissions of its user',
    area: 'nestedTransactions',
    requests: 100,
  },
  {
    name: 'permissions-puts-in-transactions',
    promise: 'Permissions cover the prev_kv and lease of a put in a transaction',
    failureTitle: 'A put in a transaction bypassed the permissions of its user',
    area: 'putsInTransactions',
    requests: 100,
  },
  {
    name: 'permissions-watches',
    promise: 'Users watch only keys that they may read',
    failureTitle: 'A user could watch keys that it may not read',
    area: 'watches',
    requests: 100,
  },
  {
    name: 'permissions-keys-of-leases',
    promise: 'Lease lookups reveal no key that the user may not read',
    failureTitle: 'A user could look up a lease with keys that it may not read',
    area: 'keysOfLeases',
    requests: 50,
  },
  {
    name: 'permissions-leases',
    promise: 'Only users who may write the keys of a lease can renew or revoke it',
    failureTitle: 'A lease request was served without the required permission',
    area: 'leases',
    requests: 100,
  },
  {
    name: 'permissions-administration',
    promise: 'Only root can administer the store, and cluster information requires a login',
    failureTitle: 'An administrative request was served without the required permission',
    area: 'administration',
    requests: 100,
  },
  {
    name: 'permissions-without-space',
    promise: 'Permissions are enforced while the NOSPACE alarm is active',
    failureTitle: 'A request bypassed permissions while the store was out of space',
    area: 'deletions',
    isFull: true,
    requests: 60,
  },
];

function matrixSituation({ name, promise, failureTitle, ...options }: MatrixSpec): Situation {
  const situation: Situation = {
    name,
    promise,
    failureTitle,
    category: 'access',
    trigger: 'client',
    isSentByKubernetes: false,
    needs: ['ownStore'],
    clusterOptions: { memberCount: 1 },
    seconds: 5,
    run: (stage) => runMatrix(stage, options),
  };
  return options.area === 'watches' ? withAftermathChecks(situation) : situation;
}

export const permissionSituations: readonly Situation[] = [
  changedPermission,
  ...matrices.map(matrixSituation),
  ...memberSituations,
  ...lockingUserSituations,
].map((test) => ({ ...test, tags: [...(test.tags ?? []), 'permissions'] }));
