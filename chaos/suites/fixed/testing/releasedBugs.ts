/** The situations that always fail on a release of etcd, with the issue that they must name. */

export interface ReleasedBug {
  /** Default 3.5.0. */
  readonly version?: string;
  /** The version to which the members are upgraded. */
  readonly newer?: string;
  readonly flags?: readonly string[];
  readonly issue?: string;
  /** Plants a defect in etcdutl: a script for sed, which edits its arguments. */
  readonly restoreEdit?: string;
  /** The kind in the signature, if it has one. */
  readonly kind?: string;
}

const issue = (number: number, kind?: string): ReleasedBug => ({
  issue: `etcd-io/etcd#${number}`,
  ...(kind && { kind }),
});

export const releasedBugs: Readonly<Record<string, ReleasedBug>> = {
  'watch-from-compaction': issue(18089),
  'deletion-after-a-killed-compaction': issue(19179),
  'progress-before-the-start': issue(20221),
  'watches-over-a-snapshot': issue(15271),
  'watches-after-denials': issue(14296, 'watch-after-denied'),
  'proxy-watches-after-errors': issue(10650, 'proxy-watch-after-compacted'),
  'proxy-watches-after-denials': issue(19296, 'proxy-watch-after-old-token'),
  'keys-that-changed-their-lease': issue(13676),
  'stored-leases': issue(13676),
  'elected-without-a-lease': issue(11051),
  'learner-after-an-update': issue(21694),
  'member-added-while-one-is-down': issue(21640),
  'reads-at-a-removed-leader': issue(22652),
  'stored-peer-urls': issue(9173),
  'nested-writes-without-space': issue(22134),
  'defragment-on-a-full-disk': issue(18810, 'crash'),
  'forced-cluster-from-the-log': issue(13119, 'crash'),
  'forced-cluster-from-the-snapshot': issue(20893, 'recovered-members'),
  'forced-cluster-from-a-learner': issue(13213),
  'permissions-that-change': issue(21845),
  'permissions-refused-transactions': issue(18667),
  'permissions-without-space': issue(22386),
  'permissions-locks': issue(14850),
  'permissions-abandoned-locks': issue(13330),
  'permissions-nested-transactions': { issue: 'GHSA-rfx7-8w68-q57q' },
  'permissions-puts-in-transactions': { issue: 'GHSA-x35m-3gp4-4fh5' },
  'permissions-watches': { issue: 'GHSA-xg4h-6gfc-h4m8' },
  'permissions-keys-of-leases': { issue: 'GHSA-3p4g-rcw5-8298' },
  'permissions-leases': { issue: 'GHSA-q8m4-xhhv-38mg' },
  'permissions-administration': { issue: 'GHSA-q8m4-xhhv-38mg' },
  'follower-that-keeps-returning': { flags: ['--pre-vote=false'] },
  'promoted-members-after-an-upgrade': {
    ...issue(19557, 'crash'),
    version: '3.5.5',
    newer: '3.6.0',
  },
  'restored-cluster': {
    version: '3.7.4',
    restoreEdit: '/restore/s/$/ --bump-revision=5 --mark-compacted/',
    kind: 'recovered-revision',
  },
  'restored-with-a-revision-bump': {
    version: '3.7.4',
    restoreEdit: 's/--bump-revision.*//',
    kind: 'recovered-revision',
  },
};
