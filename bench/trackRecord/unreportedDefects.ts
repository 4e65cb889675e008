/**
 * Defects that known.yaml cannot accept by a name. The page adds the releases in which the track
 * record has a failure of the check.
 *
 * Never describe how to trigger a crash here before the store's maintainers have published it.
 */

export interface UnreportedDefect {
  readonly store: 'etcd' | 'kine';
  readonly title: string;
  /** The checks that detect the defect; empty if no built-in check does. */
  readonly checks: readonly string[];
  /** Releases in which the defect was seen outside the runs of the track record. */
  readonly alsoSeenIn?: readonly string[];
  /** For kine: the databases on which the defect was seen outside those runs. */
  readonly alsoSeenOn?: readonly string[];
}

/** Releases in which an entry of `upstreamIssues` was seen outside the runs of the track record. */
export const seenOutsideRecord: Readonly<Record<string, readonly string[]>> = {
  'etcd-io/etcd#12578': ['3.7.5'],
  'etcd-io/etcd#13871': ['3.4.23', '3.7.5'],
  'etcd-io/etcd#22327': ['3.5.0', '3.7.5'],
  'etcd:first-events-without-prev-kv': ['3.4.23', '3.7.5'],
  'k3s-io/kine#731': ['0.16.4'],
  'k3s-io/kine#676': ['0.16.4'],
};

export const unreportedDefects: readonly UnreportedDefect[] = [
  {
    store: 'etcd',
    title: 'A watch delivers the wrong events under faults',
    checks: ['watch-reliable', 'watch-resumable'],
  },
  {
    store: 'etcd',
    title: 'The hash of an emptied store changes during a compaction, and can raise a false alarm',
    checks: ['generated-cases'],
    alsoSeenIn: ['3.7.5'],
  },
  {
    store: 'etcd',
    title: 'After a compaction at revision 0, the hash of the newest revision ignores all writes',
    checks: ['generated-cases'],
    alsoSeenIn: ['3.7.5'],
  },
  {
    store: 'etcd',
    title: 'Generated tests fail in other ways, such as a panic during a graceful stop',
    checks: ['generated-cases'],
    alsoSeenIn: ['3.5.0', '3.7.5'],
  },
  {
    store: 'kine',
    title: 'Acknowledged writes are lost in a power failure, because SQLite does not sync them',
    checks: ['data-after-a-power-failure', 'crash-points'],
  },
  {
    store: 'kine',
    title:
      'The updates and deletions of Kubernetes 1.38 are rejected, and streamed pages are wrong',
    checks: ['behaviours'],
  },
  {
    store: 'kine',
    title:
      'Generated tests fail in other ways; for example, a valid compaction is rejected, and ' +
      'two concurrent puts of one key are acknowledged at the same revision',
    checks: ['generated-cases'],
  },
  {
    store: 'kine',
    title: 'Deleting a missing key succeeds, although its revision comparison must fail',
    checks: ['kubernetes-guards'],
  },
  {
    store: 'kine',
    title: 'A page of a list has the wrong revision or object count',
    checks: ['kubernetes-pages'],
    alsoSeenIn: ['0.16.4', '0.17.6', '0.17.8'],
    alsoSeenOn: ['PostgreSQL'],
  },
  {
    store: 'kine',
    title: 'A progress notification has a lower revision than an event delivered before it',
    checks: ['kubernetes-progress-order'],
  },
  {
    store: 'kine',
    title: 'A list is silently truncated when the database connection drops',
    checks: ['lists-while-the-database-disconnects'],
    alsoSeenIn: ['0.17.5'],
  },
  {
    store: 'kine',
    title:
      'Kubernetes-style compaction fails; for example, two clients both win the right to compact',
    checks: ['kubernetes-compaction'],
    alsoSeenIn: ['0.17.6'],
  },
  {
    store: 'kine',
    title: 'A response carries an outdated revision, or the revision of an unrelated write',
    checks: ['kubernetes-revisions'],
    alsoSeenIn: ['0.16.4', '0.18.0'],
  },
  {
    store: 'kine',
    title: 'A watch started from the revision of a list skips, repeats or reorders changes',
    checks: ['kubernetes-list-watch'],
    alsoSeenIn: ['0.17.8'],
  },
  {
    store: 'kine',
    title: 'A watch event has a missing or wrong previous value',
    checks: ['kubernetes-events'],
    alsoSeenIn: ['0.17.5'],
    alsoSeenOn: ['PostgreSQL'],
  },
  {
    store: 'kine',
    title: 'A response omits an acknowledged change',
    checks: ['kubernetes-durable'],
    alsoSeenIn: ['0.17.5'],
    alsoSeenOn: ['PostgreSQL'],
  },
  {
    store: 'kine',
    title: 'A Kubernetes API server lists objects newer than the resourceVersion of the list',
    checks: ['apiserver-pages'],
    alsoSeenIn: ['0.17.8'],
    alsoSeenOn: ['PostgreSQL'],
  },
  {
    store: 'kine',
    title: 'One Kubernetes API server misses an update that another one acknowledged',
    checks: ['apiserver-lists', 'apiserver-events'],
    alsoSeenIn: ['0.17.8'],
    alsoSeenOn: ['PostgreSQL'],
  },
  {
    store: 'kine',
    title:
      'Starting two kine servers at once on an empty database fails with a duplicate-key error',
    checks: [],
    alsoSeenIn: ['0.17.6'],
    alsoSeenOn: ['PostgreSQL'],
  },
  {
    store: 'kine',
    title: 'A deleted key that had a lease stays in memory until that lease would have expired',
    checks: ['memory-after-much-work'],
    alsoSeenIn: ['0.17.6'],
    alsoSeenOn: ['SQLite'],
  },
  {
    store: 'kine',
    title: 'kine cancels a watch from a future revision; etcd waits for that revision',
    checks: [],
    alsoSeenIn: ['0.17.6'],
  },
];
