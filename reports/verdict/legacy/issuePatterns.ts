/** FROZEN. Matches failures stored without a finding to upstream issues, by their text. */
import { crashed } from './classify';

interface IssuePattern {
  readonly rules: readonly string[];
  /** Default: any text that does not report a crash. */
  readonly shows?: RegExp;
}

const patterns: Readonly<Record<string, IssuePattern>> = {
  'etcd-io/etcd#18667': {
    rules: ['requests-agreement', 'permissions-refused-transactions'],
    shows: /txn.*(?:refused|denied)/,
  },
  'etcd-io/etcd#17780': { rules: ['revision-after-a-killed-compaction'] },
  'etcd-io/etcd#20653': { rules: ['defragment-during-snapshot'], shows: /./ },
  'etcd-io/etcd#22376': {
    rules: ['requests-alive'],
    shows: /txn.*delete.*put[^]*compact[^]*failed to find revision/,
  },
  'etcd-io/etcd#22445': {
    rules: ['requests-alive'],
    shows: /^(?![^]*compact)[^]*txn.*delete.*put/,
  },
  'etcd-io/etcd#13554': { rules: ['requests-alive'], shows: /sort_?target[^]*nil pointer/i },
  'etcd-io/etcd#18842': { rules: ['defragment-on-a-full-disk'], shows: /./ },
  'etcd-io/etcd#19557': { rules: ['promoted-members-after-an-upgrade'], shows: /./ },
  'etcd-io/etcd#21669': { rules: ['member-added-while-one-is-down'] },
  'etcd-io/etcd#22652': { rules: ['reads-at-a-removed-leader'] },
  'GHSA-rfx7-8w68-q57q': { rules: ['permissions-nested-transactions'] },
  'GHSA-x35m-3gp4-4fh5': { rules: ['permissions-puts-in-transactions'] },
  'GHSA-xg4h-6gfc-h4m8': { rules: ['permissions-watches'] },
  'GHSA-3p4g-rcw5-8298': { rules: ['permissions-keys-of-leases'] },
  'GHSA-q8m4-xhhv-38mg': { rules: ['permissions-leases', 'permissions-administration'] },
  'etcd-io/etcd#22386': { rules: ['permissions-without-space'] },
  'etcd-io/etcd#21845': { rules: ['permissions-that-change'] },
  'etcd-io/etcd#14571': { rules: ['permissions-after-snapshot'] },
  'etcd-io/etcd#9921': { rules: ['locked-without-a-lease'] },
  'etcd-io/etcd#11051': { rules: ['elected-without-a-lease'] },
  'etcd-io/etcd#15247': {
    rules: ['leases-while-the-leader-sleeps', 'lease-alive'],
    shows: /pause|sleep/,
  },
  'etcd-io/etcd#15220': {
    rules: [
      'watch-bookmarkable',
      'kubernetes-progress',
      'kubernetes-progress-order',
      'progress-while-behind',
    ],
  },
  'etcd-io/etcd#15271': { rules: ['watches-over-a-snapshot'] },
  'etcd-io/etcd#20221': { rules: ['progress-before-the-start', 'watches-over-a-snapshot'] },
  'etcd-io/etcd#17529': { rules: ['hundreds-of-late-watches'] },
  'etcd-io/etcd#18089': { rules: ['watch-from-compaction'] },
  'etcd-io/etcd#19179': { rules: ['deletion-after-a-killed-compaction'] },
  'etcd-io/etcd#20693': { rules: ['watch-from-minus-one'] },
  'etcd-io/etcd#15402': { rules: ['events-beside-reads'] },
  'etcd-io/etcd#18784': { rules: ['abandoned-watch-streams'] },
  'etcd-io/etcd#22167': { rules: ['nested-writes-without-space'] },
  'etcd-io/etcd#14850': { rules: ['permissions-locks'] },
  'etcd-io/etcd#17642': { rules: ['remaining-time-while-leaders-change'] },
  'etcd-io/etcd#21694': { rules: ['learner-after-an-update'] },
  'etcd-io/etcd#9173': { rules: ['stored-peer-urls'] },
  'k3s-io/kine#731': { rules: ['kubernetes-progress', 'watch-bookmarkable'] },
  'k3s-io/kine#676': {
    rules: ['kubernetes-durable', 'kubernetes-pages'],
    shows: /a list .* lacks[^]*postgres/i,
  },
  'k3s-io/kine#754': { rules: ['events-after-refused-creations'] },
};

/** The ids of the issues that a failure looks like, whichever version of the store it was. */
export function issuesLike(rule: string, text: string, storeName: string): readonly string[] {
  return Object.entries(patterns)
    .filter(([, { rules }]) => rules.includes(rule))
    .filter(([, { shows }]) => shows?.test(`${text}\n${storeName}`) ?? !crashed.test(text))
    .map(([id]) => id);
}
