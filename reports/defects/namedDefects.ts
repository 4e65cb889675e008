/**
 * Unreported defects of etcd that only lend a name to known.yaml, as part of the list in
 * `upstreamIssues.ts`. A finding that matches one keeps its own signature, and a crash keeps its
 * label as a possible vulnerability.
 *
 * Never describe how to trigger a crash here before etcd's maintainers have published it.
 */
import { crc32 } from 'node:zlib';

import type { Finding } from '../../models/check';
import { BEFORE_CREATION } from '../../models/rules/watch';
import type { UpstreamIssue } from './upstreamIssue';

export interface NamedDefect extends UpstreamIssue {
  /** Identifies its findings. Its `checks` only say where to expect them. */
  readonly isShownBy: (finding: Finding) => boolean;
  /** Whether the run has seen the cause itself, which many triggers lead to. Default: never. */
  readonly isCauseOf?: (finding: Finding) => boolean;
}

/** These are checksums of signatures without their caller, since a name hints at the request. */
const withheldCrashes = ['dfc0ef40', 'b3558597'];

const hasAll = (own: readonly string[] = [], ...wanted: readonly string[]): boolean =>
  wanted.every((one) => own.includes(one));

/** The run has seen that the hang ends when the client of the backup leaves. */
const isBlockedByBackup = ({ traits }: Finding): boolean =>
  hasAll(traits, 'blocked by snapshot', 'blocked beside defragment');

/** These symptoms name their defect, whatever the plan. */
const bySymptom = (...symptoms: readonly string[]): Pick<NamedDefect, 'checks' | 'isShownBy'> => ({
  checks: ['generated-cases'],
  isShownBy: ({ marks }) => symptoms.some((symptom) => hasAll(marks, symptom)),
});

export const namedDefects: readonly NamedDefect[] = [
  {
    id: 'etcd:crashing-requests',
    title: 'Certain requests crash a member (details are withheld until reported upstream)',
    checks: ['requests-alive'],
    introducedIn: ['3.4.23'],
    isShownBy: ({ signature }) =>
      withheldCrashes.includes(crc32(signature.replace(/-\w{8}$/, '')).toString(16)),
  },
  {
    id: 'etcd:loss-after-snapshot',
    title: 'A member silently lacks committed writes after a power failure that follows a snapshot',
    checks: ['crash-points'],
    damagesData: true,
    introducedIn: ['3.5.0'],
    isShownBy: ({ traits, neededFaults, crash }) =>
      crash === undefined &&
      (hasAll(traits, 'catch-up', 'power') ||
        (hasAll(traits, 'snapshot') && hasAll(neededFaults, 'power'))),
    // A member that lacks the change that added it panics when it publishes its attributes.
    isCauseOf: ({ traits, category, crash }) =>
      hasAll(traits, 'lost rename:member/snap/db') &&
      (crash ? crash.function?.endsWith('.UpdateAttributes') === true : category === 'data'),
  },
  {
    id: 'etcd:power-failure-in-restart',
    title: 'A kill during a commit and a power failure during the restart corrupt the database',
    checks: ['crash-points'],
    damagesData: true,
    introducedIn: ['3.7.5'],
    isShownBy: ({ traits, crash }) => crash !== undefined && hasAll(traits, 'recovery', 'power'),
  },
  {
    id: 'etcd:lease-at-partitioned-leader',
    title: 'A partitioned leader reports a newly granted lease as missing',
    checks: ['lease-alive'],
    introducedIn: ['3.7.4'],
    isShownBy: ({ signature, fault }) =>
      signature === 'earlyExpiry' && fault?.isActive === true && fault.name === 'partition leader',
  },
  {
    id: 'etcd:reused-watch-id',
    title: 'A watch receives events of a canceled watch that had the same id',
    checks: ['watch-ids-used-again'],
    introducedIn: ['3.4.23'],
    isShownBy: ({ signature }) => signature === 'watch-ids-used-again',
  },
  {
    id: 'etcd:progress-before-creation',
    title: 'The response to an earlier progress request overtakes the past events of a new watch',
    checks: ['watch-bookmarkable'],
    introducedIn: ['3.7.5'],
    isShownBy: ({ traits }) => hasAll(traits, BEFORE_CREATION),
  },
  {
    id: 'etcd:compactor-at-start',
    title: 'A member with automatic compaction can panic while it starts',
    checks: ['generated-cases'],
    introducedIn: ['3.6.0'],
    // A crash has only two frames, and the compactor may be the third.
    isShownBy: ({ crash, traits }) =>
      [crash?.function, crash?.caller].join().includes('v3compactor.') ||
      (crash?.caller === 'etcdserver.(*EtcdServer).Compact' &&
        hasAll(traits, '--auto-compaction-retention') &&
        !hasAll(traits, 'compact')),
  },
  {
    id: 'etcd:defragmentation-beside-backup',
    title: 'A member that is defragmented serves nothing until a stalled backup has ended',
    checks: ['generated-cases'],
    introducedIn: ['3.4.23'],
    isShownBy: isBlockedByBackup,
    isCauseOf: isBlockedByBackup,
  },
  {
    id: 'etcd:joining-an-idle-cluster',
    title: 'A member that starts over 5,000 entries behind may not serve until a client writes',
    checks: ['generated-cases'],
    introducedIn: ['3.7.5'],
    isShownBy: ({ traits }) =>
      hasAll(traits, 'joins after a write', 'aged') ||
      hasAll(traits, 'joins after a write', 'needs a snapshot'),
  },
  {
    id: 'etcd:rejected-peer-url',
    title: 'A member that restarts applies a change of peer URLs that the cluster had rejected',
    introducedIn: ['3.7.5'],
    ...bySymptom('shared-peer-url'),
  },
  {
    id: 'etcd:comparison-without-quorum',
    title: 'A transaction with comparisons and no operations is served without a quorum',
    introducedIn: ['3.7.5'],
    ...bySymptom('stale-comparison'),
  },
  {
    id: 'etcd:disarming-all',
    title: 'Disarming an alarm for member id 0 leaves the alarms of the members',
    introducedIn: ['3.5.0'],
    ...bySymptom('kept-alarms'),
  },
  {
    id: 'etcd:hash-after-compacting-zero',
    title: 'After a compaction at revision 0, HashKV keeps returning the hash of that moment',
    checks: ['generated-cases'],
    introducedIn: ['3.7.5'],
    // Only a raw call compacts at revision 0.
    isShownBy: ({ marks, traits }) =>
      hasAll(traits, 'calls', 'compact') &&
      ['field:HashKv.compactRevision', 'safeguard:no hashKv'].some((one) => hasAll(marks, one)),
  },
  {
    id: 'etcd:lock-status-codes',
    title: 'Errors of the Lock and Election services lack their status codes',
    introducedIn: ['3.5.0'],
    ...bySymptom('field:Lock.code', 'field:Election.code'),
  },
];
