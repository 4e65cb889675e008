/**
 * Defects that a store's maintainers already know about, and unreported ones that a finding can
 * identify. Reports, `advise` and docs/reference/known-defects.md all come from this list.
 *
 * The versions come from etcd's CHANGELOGs. For issues without a CHANGELOG entry (#9921, #13119,
 * #13554, #22376 and #22386) and for those that only `explore` finds, they come from the
 * source code of the releases.
 */
import { FIRST_WITHOUT_PREVIOUS } from '../../models/rules/missingPrevious';
import { accessIssues } from './accessIssues';
import { generatedSymptoms } from './generatedSymptoms';
import { kineIssues } from './kineIssues';
import { leakIssues } from './leakIssues';
import { leaseIssues } from './leaseIssues';
import { namedDefects } from './namedDefects';
import { requestCrash, requestIssues } from './requestIssues';
import type { UpstreamIssue } from './upstreamIssue';

/** A member applied entries a second time after a crash during defragmentation. */
const reappliedTraits = ['reapplied', 'defragmentation'];

/** A member that skips an entry diverges from its peers or, if it has none, loses the write. */
const skippedKinds = ['diverged', 'lost'];

const issues: readonly UpstreamIssue[] = [
  {
    id: 'etcd-io/etcd#18667',
    title: 'A transaction that one member rejects is applied by the others',
    checks: [
      { check: 'requests-agreement', traits: ['txn', 'rejected'] },
      'permissions-refused-transactions',
    ],
    savedPlans: ['permissions-refused-transactions'],
    damagesData: true,
    trigger: 'client',
    isSentByKubernetes: false,
    fixedIn: ['3.7.0'],
  },
  {
    id: 'etcd-io/etcd#13766',
    title: 'A member that is killed under load skips committed writes',
    // Members are compared only at the end of a run, so the finding names no preceding fault.
    checks: [
      { check: 'agree', kinds: ['diverged'], isAmbiguous: true },
      { check: 'crash-points', kinds: skippedKinds, traits: ['skipped', 'no-power-failure'] },
      // A power failure right after a snapshot has the same effect, also on newer releases.
      { check: 'crash-points', kinds: skippedKinds, traits: ['skipped'], isAmbiguous: true },
    ],
    damagesData: true,
    trigger: 'fault',
    isSentByKubernetes: true,
    introducedIn: ['3.5.0'],
    fixedIn: ['3.5.3'],
  },
  {
    id: 'etcd-io/etcd#14370',
    title: 'A single-member cluster loses an acknowledged write when it is killed',
    checks: [
      { check: 'durable', kinds: ['lost'], fault: 'kill' },
      { check: 'crash-points', kinds: ['lost'], traits: ['newest'] },
    ],
    deployment: { memberCount: 1 },
    damagesData: true,
    trigger: 'fault',
    isSentByKubernetes: true,
    fixedIn: ['3.4.21', '3.5.5'],
  },
  {
    id: 'etcd-io/etcd#14685',
    title: 'A member that is killed during defragmentation applies writes twice',
    checks: [
      { check: 'kill-during-defragmentation', kinds: ['diverged'] },
      { check: 'crash-points', kinds: ['diverged', 'doubled'], traits: reappliedTraits },
    ],
    damagesData: true,
    trigger: 'fault',
    isSentByKubernetes: false,
    introducedIn: ['3.5.0'],
    fixedIn: ['3.5.6'],
  },
  {
    id: 'etcd-io/etcd#17780',
    title: 'The revision decreases after a member is killed during compaction',
    checks: ['revision-after-a-killed-compaction'],
    trigger: 'fault',
    isSentByKubernetes: true,
    fixedIn: ['3.4.32', '3.5.14'],
  },
  {
    id: 'etcd-io/etcd#20271',
    formerId: 'etcd-io/etcd#20653',
    title: 'Defragmenting a member while it receives a snapshot corrupts its database',
    checks: [
      'defragment-during-snapshot',
      { check: 'defragment-during-snapshot', kinds: ['hang'] },
    ],
    panics: [
      { reason: /Page expected to be: 5\b/ },
      { reason: /failed to (?:find database snapshot file|recover v3 backend)/, isShared: true },
    ],
    damagesData: true,
    trigger: 'fault',
    isSentByKubernetes: false,
    fixedIn: ['3.4.38', '3.5.23', '3.6.5'],
  },
  {
    id: 'etcd-io/etcd#18055',
    title: 'A member crashes if a second snapshot arrives before it has applied the first',
    checks: [{ check: 'crash-points', kinds: [] }],
    panics: [{ reason: /failed to open snapshot backend/ }],
    trigger: 'fault',
    isSentByKubernetes: true,
    fixedIn: [],
  },
  ...requestIssues,
  {
    id: 'etcd-io/etcd#18810',
    formerId: 'etcd-io/etcd#18842',
    title: 'A member crashes after defragmentation fails on a full disk',
    checks: [{ check: 'defragment-on-a-full-disk', kinds: ['hang'] }],
    panics: [{ reason: /nil pointer/, function: /^bbolt\.\(\*Tx\)\.Bucket$/ }],
    trigger: 'fault',
    isSentByKubernetes: false,
    fixedIn: ['3.4.35', '3.5.17'],
  },
  {
    id: 'etcd-io/etcd#19557',
    title: 'Promoted members become learners again after an upgrade to 3.6',
    checks: ['promoted-members-after-an-upgrade'],
    panics: [{ reason: /too many learner members/ }],
    trigger: 'administrator',
    isSentByKubernetes: true,
    introducedIn: ['3.5.1'],
    // Affects kubeadm, which adds members as learners. Install the fix before upgrading to 3.6.
    fixedIn: ['3.5.20'],
  },
  {
    id: 'etcd-io/etcd#21640',
    formerId: 'etcd-io/etcd#21669',
    title: 'A five-member cluster rejects a new member while one member is down',
    checks: ['member-added-while-one-is-down'],
    trigger: 'administrator',
    fixedIn: ['3.5.30', '3.6.11'],
  },
  {
    id: 'etcd-io/etcd#20418',
    title: 'A leader that was paused serves a stale linearizable read',
    checks: [
      { check: 'linearizable', kinds: ['stale'], fault: 'pause', isAmbiguous: true },
      { check: 'message-faults', kinds: ['stale'] },
    ],
    trigger: 'fault',
    isSentByKubernetes: true,
    introducedIn: ['3.4.20', '3.5.0'],
    fixedIn: ['3.4.42', '3.5.28', '3.6.9'],
  },
  {
    id: 'etcd-io/etcd#22652',
    title: 'A removed leader serves stale reads',
    checks: ['reads-at-a-removed-leader'],
    trigger: 'administrator',
    isSentByKubernetes: true,
    fixedIn: [],
  },
  {
    id: 'etcd-io/etcd#15220',
    title: 'Progress notifications arrive out of order with events',
    checks: [
      'watch-bookmarkable',
      'kubernetes-progress',
      'kubernetes-progress-order',
      'progress-while-behind',
      { check: 'behaviours', signature: 'api:order-progress-does-not-overtake-events' },
    ],
    trigger: 'client',
    isSentByKubernetes: true,
    fixedIn: ['3.4.25', '3.5.8'],
  },
  {
    id: 'etcd-io/etcd#15271',
    title: 'A watch repeats old events after its member receives a snapshot',
    checks: [
      { check: 'watches-over-a-snapshot', traits: ['repeated'] },
      { check: 'watches-over-a-snapshot', traits: ['out-of-order'] },
    ],
    savedPlans: ['watches-over-a-snapshot'],
    trigger: 'fault',
    isSentByKubernetes: true,
    fixedIn: ['3.4.25', '3.5.8'],
  },
  {
    id: 'etcd-io/etcd#20221',
    title: 'A watch from a future revision gets events or progress from before its start',
    checks: [
      'progress-before-the-start',
      { check: 'watches-over-a-snapshot', traits: ['before-start'] },
    ],
    savedPlans: ['progress-before-the-start'],
    trigger: 'client',
    fixedIn: ['3.4.38', '3.5.22', '3.6.2'],
  },
  {
    id: 'etcd-io/etcd#17529',
    title: 'Watches on an overloaded stream lose responses',
    checks: [{ check: 'hundreds-of-late-watches', traits: ['not-canceled'] }],
    trigger: 'client',
    isSentByKubernetes: true,
    fixedIn: ['3.4.31', '3.5.13'],
  },
  {
    id: 'etcd-io/etcd#22294',
    title: 'Compacted watches are canceled again and again while 512 or more watches are behind',
    checks: [{ check: 'hundreds-of-late-watches', traits: ['canceled-again'] }],
    trigger: 'client',
    isSentByKubernetes: true,
    fixedIn: [],
  },
  {
    id: 'etcd-io/etcd#22209',
    title: 'A keys-only read omits the leases of the keys',
    checks: [
      { check: 'requests', traits: ['lease of a keys-only range'] },
      { check: 'behaviours', signature: 'api:leases-a-keys-only-read-shows-the-lease' },
    ],
    trigger: 'client',
    introducedIn: ['3.7.0'],
    fixedIn: [],
  },
  {
    id: 'etcd-io/etcd#18089',
    title: 'A watch from the compacted revision misses a deletion at that revision',
    checks: ['watch-from-compaction'],
    savedPlans: ['watch-from-compaction'],
    trigger: 'client',
    isSentByKubernetes: true,
    fixedIn: ['3.4.34', '3.5.16'],
  },
  {
    id: 'etcd-io/etcd#19179',
    title: 'A watch misses a deletion after a member is killed during compaction',
    checks: ['deletion-after-a-killed-compaction'],
    trigger: 'fault',
    isSentByKubernetes: true,
    fixedIn: ['3.4.36', '3.5.18'],
  },
  {
    id: 'etcd-io/etcd#20693',
    title: 'A watch from revision -1 makes other watches miss events',
    checks: ['watch-from-minus-one'],
    trigger: 'client',
    isSentByKubernetes: false,
    fixedIn: ['3.4.38', '3.5.24', '3.6.6'],
  },
  {
    id: 'etcd-io/etcd#15402',
    title: 'Large reads starve watches on the same TLS connection',
    checks: ['events-beside-reads'],
    trigger: 'client',
    isSentByKubernetes: true,
    fixedIn: ['3.4.25', '3.5.8'],
  },
  ...leakIssues,
  {
    id: 'etcd-io/etcd#22134',
    formerId: 'etcd-io/etcd#22167',
    title: 'Nested transactions write while the NOSPACE alarm is raised',
    checks: [{ check: 'nested-writes-without-space', traits: ['nested'] }],
    savedPlans: ['nested-writes-without-space'],
    trigger: 'client',
    isSentByKubernetes: false,
    fixedIn: ['3.5.33', '3.6.14', '3.7.1'],
  },
  {
    id: 'etcd-io/etcd#21694',
    title: 'A learner becomes a voter when its peer URLs are updated',
    checks: ['learner-after-an-update'],
    savedPlans: ['learner-after-an-update'],
    trigger: 'administrator',
    isSentByKubernetes: false,
    fixedIn: ['3.5.31', '3.6.12'],
  },
  {
    id: 'etcd-io/etcd#9173',
    title: 'MemberUpdate stores invalid peer URLs',
    checks: ['stored-peer-urls'],
    trigger: 'administrator',
    isSentByKubernetes: false,
    fixedIn: [],
  },
  {
    id: 'etcd-io/etcd#20893',
    title: 'A learner is still a member after --force-new-cluster',
    checks: [{ check: 'forced-cluster-from-the-snapshot', kinds: ['recovered-members'] }],
    savedPlans: ['forced-cluster-from-the-snapshot'],
    trigger: 'administrator',
    isSentByKubernetes: false,
    fixedIn: ['3.5.25', '3.6.6'],
  },
  {
    id: 'etcd-io/etcd#13213',
    isIntended: true,
    title: 'A learner panics when it is started with --force-new-cluster',
    checks: ['forced-cluster-from-a-learner'],
    savedPlans: ['forced-cluster-from-a-learner'],
    trigger: 'administrator',
    isSentByKubernetes: false,
  },
  {
    id: 'etcd-io/etcd#10650',
    title: 'After a compacted watch, the gRPC proxy sends no events to new watches of the key',
    checks: [{ check: 'proxy-watches-after-errors', kinds: ['proxy-watch-after-compacted'] }],
    savedPlans: ['proxy-watches-after-errors'],
    trigger: 'client',
    isSentByKubernetes: false,
  },
  {
    id: 'etcd-io/etcd#19296',
    title: 'New watches through the gRPC proxy hang once an older token is no longer valid',
    checks: [{ check: 'proxy-watches-after-denials', kinds: ['proxy-watch-after-old-token'] }],
    savedPlans: ['proxy-watches-after-denials'],
    trigger: 'client',
    isSentByKubernetes: false,
  },
  {
    id: 'etcd-io/etcd#14296',
    title: 'A denied watch cancels the watch with id 0 on its stream',
    checks: [{ check: 'watches-after-denials', kinds: ['watch-after-denied'] }],
    savedPlans: ['watches-after-denials'],
    trigger: 'client',
    isSentByKubernetes: false,
    fixedIn: ['3.4.22', '3.5.6'],
  },
  {
    id: 'etcd-io/etcd#9563',
    isIntended: true,
    title: 'Without pre-vote, a follower that returns from a partition forces an election',
    checks: ['follower-that-keeps-returning'],
    trigger: 'fault',
    isSentByKubernetes: true,
    fixedIn: ['3.5.0'],
  },
  {
    id: 'etcd-io/etcd#14110',
    title: 'A member crashes if a client cancels a read-only transaction',
    checks: [requestCrash],
    // The deadline of a slow transaction cancels it too.
    panics: [['cancelled'], ['scan', 'in a transaction']].map((traits) => {
      return { reason: /unexpected error during txn$/, isShared: true, traits };
    }),
    trigger: 'client',
    isSentByKubernetes: false,
    introducedIn: ['3.5.0'],
    fixedIn: ['3.5.5'],
  },
  {
    id: 'etcd-io/etcd#13435',
    formerId: 'etcd-io/etcd#14884',
    title: 'Transactions that only read or delete are rejected while the quota is exceeded',
    checks: [],
    trigger: 'client',
    isSentByKubernetes: true,
    fixedIn: ['3.4.20', '3.5.7'],
  },
  {
    id: 'etcd-io/etcd#13119',
    title: 'A member crashes at its start when it replays the removal of another member',
    checks: [{ check: 'forced-cluster-from-the-log', kinds: [] }],
    panics: [{ reason: /unexpected removal of unknown (?:remote )?peer/ }],
    trigger: 'administrator',
    fixedIn: ['3.6.0'],
  },
  {
    id: 'etcd-io/etcd#14102',
    title: 'A member serves a wrong value after a bit has flipped in its database file',
    checks: [{ check: 'corrupted-files', kinds: ['invented'] }],
    damagesData: true,
    trigger: 'fault',
    fixedIn: [],
  },
  {
    id: 'etcd-io/etcd#12578',
    title: 'A single member never serves after a crash during its first start',
    checks: [{ check: 'crash-points', kinds: ['hang'], traits: ['first-start'] }],
    deployment: { memberCount: 1 },
    trigger: 'fault',
    isSentByKubernetes: true,
    fixedIn: [],
  },
  {
    // The change is merged for 3.8.0, which is not released.
    id: 'etcd-io/etcd#22327',
    title: 'Responses of the Maintenance service, such as to a defragmentation, lack a header',
    checks: [],
    trigger: 'administrator',
    isSentByKubernetes: false,
    fixedIn: ['3.8.0'],
  },
  {
    id: 'etcd:first-events-without-prev-kv',
    title: 'The first events of a new watch can lack their previous values, without any fault',
    checks: ['watch-prev-kv', 'kubernetes-events', 'generated-cases'].map((check) => ({
      check,
      traits: [FIRST_WITHOUT_PREVIOUS],
    })),
    trait: FIRST_WITHOUT_PREVIOUS,
    trigger: 'client',
    isSentByKubernetes: true,
    fixedIn: [],
  },
  ...leaseIssues,
  ...accessIssues,
];

export const upstreamIssues: readonly UpstreamIssue[] = [
  ...issues.map((issue) => ({
    ...issue,
    checks: [...issue.checks, ...(generatedSymptoms[issue.id] ?? [])],
  })),
  ...namedDefects,
  ...kineIssues,
];
