/**
 * Defects that the makers of a store know. Reports, the track record and the table in
 * docs/stores.md all read this list.
 */
export interface UpstreamIssue {
  /** `owner/repository#number`, or the id of a security advisory of etcd. */
  readonly id: string;
  readonly title: string;
  /** The properties that it breaks, without their workload. */
  readonly rules: readonly string[];
  /** What the failure must say. Default: anything but that a member has crashed. */
  readonly shows?: RegExp;
  /** The first release of each line that has the repair. */
  readonly fixedIn?: readonly string[];
  /** Where the repair is not known: the newest release of each line in which runs have found it. */
  readonly seenIn?: readonly string[];
}

export const upstreamIssues: readonly UpstreamIssue[] = [
  {
    id: 'etcd-io/etcd#18667',
    title: 'A transaction that one member refuses is applied by the others',
    rules: ['requests-agreement', 'permissions-refused-transactions'],
    shows: /txn.*(?:refused|denied)/,
    fixedIn: ['3.7.0'],
  },
  {
    id: 'etcd-io/etcd#17780',
    title: 'Revisions go back after a kill during a compaction',
    rules: ['revision-after-a-killed-compaction'],
    fixedIn: ['3.4.32', '3.5.14'],
  },
  {
    id: 'etcd-io/etcd#20653',
    title: 'A defragmentation while a snapshot arrives damages the member',
    rules: ['defragment-during-snapshot'],
    shows: /./,
    seenIn: ['3.4.23', '3.5.16'],
  },
  {
    id: 'etcd-io/etcd#22376',
    title: 'A compaction at the revision of a transaction lets a later read crash the member',
    rules: ['requests-alive'],
    shows: /txn.*delete.*put[^]*compact[^]*failed to find revision/,
    seenIn: ['3.5.37', '3.6.17', '3.7.5'],
  },
  {
    id: 'etcd-io/etcd#22445',
    title: 'A transaction that deletes a range and writes a key in it crashes a member',
    rules: ['requests-alive'],
    shows: /^(?![^]*compact)[^]*txn.*delete.*put/,
    seenIn: ['3.4.23', '3.5.37', '3.6.17', '3.7.4'],
  },
  {
    id: 'etcd-io/etcd#13554',
    title: 'A read with a sort target outside the API crashes a member',
    rules: ['requests-alive'],
    shows: /sort_?target[^]*nil pointer/i,
    seenIn: ['3.4.23', '3.5.37'],
  },
  {
    id: 'etcd-io/etcd#18842',
    title: 'A member fails after a defragmentation on a full disk',
    rules: ['defragment-on-a-full-disk'],
    shows: /./,
    seenIn: ['3.4.23', '3.5.16'],
  },
  {
    id: 'etcd-io/etcd#19557',
    title: 'Promoted members are learners again after an upgrade',
    rules: ['promoted-members-after-an-upgrade'],
    shows: /./,
    seenIn: ['3.6.0'],
  },
  {
    id: 'etcd-io/etcd#21669',
    title: 'No member can be added while one of five is down',
    rules: ['member-added-while-one-is-down'],
    seenIn: ['3.4.23', '3.5.16'],
  },
  {
    id: 'etcd-io/etcd#22652',
    title: 'A removed leader serves stale reads',
    rules: ['reads-at-a-removed-leader'],
    seenIn: ['3.4.23', '3.5.16', '3.6.18', '3.7.5'],
  },
  {
    id: 'GHSA-rfx7-8w68-q57q',
    title: 'Nested transactions bypass permissions',
    rules: ['permissions-nested-transactions'],
    seenIn: ['3.4.23', '3.5.16'],
  },
  {
    id: 'GHSA-x35m-3gp4-4fh5',
    title: 'Previous values and leases of puts in transactions bypass permissions',
    rules: ['permissions-puts-in-transactions'],
    seenIn: ['3.4.23', '3.5.16'],
  },
  {
    id: 'GHSA-xg4h-6gfc-h4m8',
    title: 'Users can watch keys that they may not read',
    rules: ['permissions-watches'],
    seenIn: ['3.4.23', '3.5.16'],
  },
  {
    id: 'GHSA-3p4g-rcw5-8298',
    title: 'Leases name keys that the user may not read',
    rules: ['permissions-keys-of-leases'],
    seenIn: ['3.4.23'],
  },
  {
    id: 'GHSA-q8m4-xhhv-38mg',
    title: 'Calls for leases and administration bypass permissions',
    rules: ['permissions-leases', 'permissions-administration'],
    seenIn: ['3.4.23', '3.5.16'],
  },
  {
    id: 'etcd-io/etcd#22386',
    title: 'Permissions do not hold while the store is out of space',
    rules: ['permissions-without-space'],
    seenIn: ['3.4.23', '3.5.16'],
  },
  {
    id: 'etcd-io/etcd#21845',
    title: 'A role keeps an access that it is no longer granted',
    rules: ['permissions-that-change'],
    seenIn: ['3.4.23', '3.5.37', '3.6.18', '3.7.5'],
  },
  {
    id: 'etcd-io/etcd#14571',
    title: 'A member that received a snapshot does not know the roles in it',
    rules: ['permissions-after-snapshot'],
    fixedIn: ['3.4.22', '3.5.6'],
  },
  {
    id: 'etcd-io/etcd#9921',
    title: 'A client is given a lock after its lease has ended',
    rules: ['locked-without-a-lease'],
    seenIn: ['3.4.23'],
  },
  {
    id: 'etcd-io/etcd#11051',
    title: 'A candidate is elected after its lease has ended',
    rules: ['elected-without-a-lease'],
    seenIn: ['3.4.23', '3.5.37', '3.6.18', '3.7.5'],
  },
  {
    id: 'etcd-io/etcd#15247',
    title: 'Renewed leases end when a paused leader wakes',
    rules: ['leases-while-the-leader-sleeps', 'lease-alive'],
    shows: /pause|sleep/,
    seenIn: ['3.4.23', '3.5.37'],
  },
  {
    id: 'etcd-io/etcd#15220',
    title: 'Progress notifications overtake events',
    rules: [
      'watch-bookmarkable',
      'kubernetes-progress',
      'kubernetes-progress-order',
      'progress-while-behind',
    ],
    fixedIn: ['3.4.25', '3.5.8'],
  },
  {
    id: 'etcd-io/etcd#15271',
    title: 'A watch goes back in time when its member receives a snapshot',
    rules: ['watches-over-a-snapshot'],
    fixedIn: ['3.4.25', '3.5.8'],
  },
  {
    id: 'etcd-io/etcd#20221',
    title: 'A watch from a future revision gets notifications or events from before it',
    rules: ['progress-before-the-start', 'watches-over-a-snapshot'],
    fixedIn: ['3.4.38', '3.5.22', '3.6.2'],
  },
  {
    id: 'etcd-io/etcd#17529',
    title: 'Watches on a starved stream lose responses',
    rules: ['hundreds-of-late-watches'],
    fixedIn: ['3.4.31', '3.5.13'],
  },
  {
    id: 'etcd-io/etcd#18089',
    title: 'A watch from the compacted revision misses the deletion there',
    rules: ['watch-from-compaction'],
    fixedIn: ['3.4.34', '3.5.16'],
  },
  {
    id: 'etcd-io/etcd#19179',
    title: 'A watch misses a deletion after a kill during a compaction',
    rules: ['deletion-after-a-killed-compaction'],
    fixedIn: ['3.4.36', '3.5.18'],
  },
  {
    id: 'etcd-io/etcd#20693',
    title: 'A watch from revision -1 takes events from other watches',
    rules: ['watch-from-minus-one'],
    seenIn: ['3.4.23', '3.5.16'],
  },
  {
    id: 'etcd-io/etcd#15402',
    title: 'Large reads starve watches on the same TLS connection',
    rules: ['events-beside-reads'],
    seenIn: ['3.4.23'],
  },
  {
    id: 'etcd-io/etcd#18784',
    title: 'Abandoned watch streams leak in a member',
    rules: ['abandoned-watch-streams'],
    seenIn: ['3.4.23', '3.5.16'],
  },
  {
    id: 'etcd-io/etcd#22167',
    title: 'Nested transactions write while the store is out of space',
    rules: ['nested-writes-without-space'],
    seenIn: ['3.4.23', '3.5.16'],
  },
  {
    id: 'etcd-io/etcd#14850',
    title: 'Users wait for locks with the permissions of another user',
    rules: ['permissions-locks'],
    seenIn: ['3.4.23', '3.5.37', '3.6.18', '3.7.5'],
  },
  {
    id: 'etcd-io/etcd#17642',
    title: 'A lease has more time left than it was granted',
    rules: ['remaining-time-while-leaders-change'],
    seenIn: ['3.4.23'],
  },
  {
    id: 'etcd-io/etcd#21694',
    title: 'A learner becomes a voter when its peer URLs are updated',
    rules: ['learner-after-an-update'],
    seenIn: ['3.4.23', '3.5.16'],
  },
  {
    id: 'etcd-io/etcd#9173',
    title: 'An update of a member stores invalid peer URLs',
    rules: ['stored-peer-urls'],
    seenIn: ['3.4.23', '3.5.37', '3.6.18', '3.7.5'],
  },
  {
    id: 'k3s-io/kine#731',
    title: 'Progress notifications overtake events',
    rules: ['kubernetes-progress', 'watch-bookmarkable'],
    seenIn: ['0.16.4'],
  },
  {
    id: 'k3s-io/kine#676',
    title: 'On PostgreSQL a list lacks an object that was written before it',
    rules: ['kubernetes-durable', 'kubernetes-pages'],
    shows: /a list .* lacks[^]*postgres/i,
    seenIn: ['0.16.4'],
  },
  {
    id: 'k3s-io/kine#754',
    title: 'Events wait after many refused creations',
    rules: ['events-after-refused-creations'],
    seenIn: ['0.17.8'],
  },
];
