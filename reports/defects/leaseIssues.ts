/** The known defects of etcd's leases and locks, as part of the list in `upstreamIssues.ts`. */
import type { UpstreamIssue } from './upstreamIssue';

export const leaseIssues: readonly UpstreamIssue[] = [
  {
    id: 'etcd-io/etcd#9921',
    title: 'A client acquires a lock after losing its lease',
    checks: ['locked-without-a-lease'],
    savedPlans: ['locked-without-a-lease'],
    trigger: 'client',
    isSentByKubernetes: false,
    fixedIn: ['3.5.0'],
  },
  {
    id: 'etcd-io/etcd#11051',
    title: 'A client wins an Election API campaign after losing its lease',
    checks: ['elected-without-a-lease'],
    savedPlans: ['elected-without-a-lease'],
    trigger: 'client',
    isSentByKubernetes: false,
    fixedIn: [],
  },
  {
    id: 'etcd-io/etcd#15247',
    title: 'A deposed leader revokes leases that were renewed, or renews revoked ones',
    checks: [
      'leases-while-the-leader-sleeps',
      { check: 'renewals-at-a-cut-off-leader', traits: ['renewed'] },
      { check: 'lease-alive', fault: 'pause' },
    ],
    trigger: 'fault',
    isSentByKubernetes: false,
    // 3.4.31 and 3.5.13 fix this issue for a leader with a stalled disk, but not for a paused
    // leader.
  },
  {
    id: 'etcd-io/etcd#20589',
    isIntended: true,
    title: 'A busy leader renews a revoked lease, which etcd accepts in return for faster renewals',
    checks: [{ check: 'leases-revoked-while-renewed', traits: ['renewal after revocation'] }],
    trigger: 'client',
    isSentByKubernetes: false,
    introducedIn: ['3.7.0'],
    fixedIn: [],
  },
  {
    id: 'etcd-io/etcd#17642',
    title: 'A lease reports more remaining time than its TTL after a leader change',
    checks: ['remaining-time-while-leaders-change'],
    trigger: 'administrator',
    isSentByKubernetes: false,
    fixedIn: ['3.4.32', '3.5.14'],
  },
  {
    id: 'etcd-io/etcd#13676',
    title: 'A restart drops the leases whose id is negative or the largest possible one',
    checks: [
      { check: 'keys-that-changed-their-lease', traits: ['negative id'] },
      { check: 'stored-leases', traits: ['extreme lease'] },
    ],
    savedPlans: ['keys-that-changed-their-lease', 'stored-leases'],
    damagesData: true,
    trigger: 'fault',
    isSentByKubernetes: false,
    fixedIn: ['3.4.20', '3.5.3'],
  },
];
