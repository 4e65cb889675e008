/** Situations of users, roles and what they may do, on clusters with authentication. */
import type { ClusterTest } from '../../stage';
import { changedPermission } from './changes';
import type { Area } from './draws';
import { lockingUserSituations } from './locks';
import { playMatrix } from './matrix';
import { memberSituations } from './members';

interface Matrix {
  readonly name: string;
  readonly promise: string;
  readonly area: Area;
  readonly found: readonly string[];
  readonly requests: number;
  readonly isFull?: boolean;
}

const matrices: readonly Matrix[] = [
  {
    name: 'permissions-keys',
    promise: 'Users read and write exactly the keys that their roles cover',
    area: 'keys',
    found: [],
    requests: 200,
  },
  {
    name: 'permissions-transactions',
    promise: 'Transactions need the same permissions as the requests in them',
    area: 'transactions',
    found: [],
    requests: 150,
  },
  {
    name: 'permissions-nested-transactions',
    promise: 'Transactions within transactions need permissions, too',
    area: 'nestedTransactions',
    found: ['GHSA-rfx7-8w68-q57q'],
    requests: 100,
  },
  {
    name: 'permissions-puts-in-transactions',
    promise: 'Previous values and leases of puts in transactions need permissions',
    area: 'putsInTransactions',
    found: ['GHSA-x35m-3gp4-4fh5'],
    requests: 100,
  },
  {
    name: 'permissions-watches',
    promise: 'Users watch only keys that they may read',
    area: 'watches',
    found: ['GHSA-xg4h-6gfc-h4m8'],
    requests: 100,
  },
  {
    name: 'permissions-keys-of-leases',
    promise: 'Leases tell of no key that the user may not read',
    area: 'keysOfLeases',
    found: ['GHSA-3p4g-rcw5-8298'],
    requests: 50,
  },
  {
    name: 'permissions-leases',
    promise: 'Only users who may write the keys of a lease renew or revoke it',
    area: 'leases',
    found: ['GHSA-q8m4-xhhv-38mg'],
    requests: 100,
  },
  {
    name: 'permissions-administration',
    promise: 'Only root administers the store, and nobody learns of it without a login',
    area: 'administration',
    found: ['GHSA-q8m4-xhhv-38mg'],
    requests: 100,
  },
  {
    name: 'permissions-without-space',
    promise: 'Permissions hold while the alarm of a full disk is raised',
    area: 'deletions',
    isFull: true,
    found: ['etcd-io/etcd#22386'],
    requests: 60,
  },
];

function matrixSituation({ name, promise, found, ...options }: Matrix): ClusterTest {
  return {
    name,
    promise,
    found,
    needs: ['ownStore'],
    wishes: { memberCount: 1 },
    seconds: 5,
    run: (stage) => playMatrix(stage, options),
  };
}

export const permissionSituations: readonly ClusterTest[] = [
  changedPermission,
  ...matrices.map(matrixSituation),
  ...memberSituations,
  ...lockingUserSituations,
].map((test) => ({ ...test, tags: [...(test.tags ?? []), 'permissions'] }));
