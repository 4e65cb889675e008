/** FROZEN. The kinds of defect that `classify.ts` assigns to failures of older versions. */
import type { Category as Harm } from '../../../models/check';
import { findingKinds } from '../../../models/findingKinds';

export interface Defect {
  readonly harm: Harm;
  readonly title: string;
  /** Default: that of its harm. */
  readonly effect?: string | undefined;
  /** Ids of the properties that show it, the plainest first. `classify` knows finer signs. */
  readonly rules?: readonly string[];
  /** Defects that count as its symptoms where one history shows both. */
  readonly explains?: readonly string[];
}

/** A kind of defect that current checks report too, with their title for it. */
function shared(kind: keyof typeof findingKinds): Defect {
  const { category: harm, failureTitle: title, effect } = findingKinds[kind];
  return { harm, title, effect };
}

/** Within a harm the gravest comes first. */
export const defects = {
  lost: {
    ...shared('lost'),
    explains: [
      'missing',
      'revisionsBack',
      'stale',
      'unordered',
      'torn',
      'phantom',
      'wrongRevisions',
    ],
  },
  ineffective: {
    harm: 'data',
    title: 'Acknowledged writes are missing, both from reads and from watches',
    effect: 'Clients were told that their changes are stored, and other clients never see them.',
    explains: ['missing', 'stale', 'unordered', 'torn', 'impossible', 'wrongRevisions', 'missed'],
  },
  missing: { ...shared('missing'), rules: ['durable', 'member-logs'], explains: ['stale'] },
  doubled: {
    ...shared('doubled'),
    explains: ['phantom', 'unordered', 'stale', 'impossible', 'wrongRevisions'],
  },
  diverged: { ...shared('diverged'), rules: ['agree', 'same-state'], explains: ['replays'] },
  phantom: {
    harm: 'data',
    title: 'The store shows a change that was refused, or had not been requested',
    effect: 'A client that repeats a refused write can apply it twice.',
  },
  unordered: { ...shared('unordered'), explains: ['wrongRevisions'] },
  torn: { ...shared('torn'), explains: ['wrongRevisions'] },
  guards: {
    harm: 'data',
    title: 'Writes that are guarded by a revision get the wrong outcome',
    effect: 'Kubernetes relies on these guards to detect conflicts and missing objects.',
    rules: ['kubernetes-guards'],
  },
  apiConflicts: {
    harm: 'data',
    title: 'An API server accepts writes that conflict',
    effect: 'Two controllers both take their change for made, and two can hold one Lease.',
    rules: ['apiserver-conflicts'],
  },
  crash: { ...shared('crash'), rules: ['alive'], explains: ['hang', 'noRecovery'] },
  hang: { ...shared('hang'), rules: ['available'], explains: ['noRecovery', 'stalled'] },
  noRecovery: {
    harm: 'outage',
    title: 'The cluster does not recover from a fault in time',
    rules: ['recovers'],
  },
  stale: { ...shared('stale'), explains: ['wrongRevisions'] },
  impossible: { ...shared('impossible'), rules: ['linearizable'], explains: ['wrongRevisions'] },
  pages: {
    harm: 'reads',
    title: 'Lists do not show the objects of the revision that they name',
    effect:
      'An informer of Kubernetes that lists and then watches from that revision has a wrong cache.',
    rules: ['kubernetes-pages'],
    explains: ['incomplete'],
  },
  incomplete: { ...shared('incomplete'), rules: ['kubernetes-durable'] },
  apiLists: {
    harm: 'reads',
    title: 'An API server does not show what was acknowledged before',
    effect: 'kubectl and controllers miss an object that was just created, or get an old one.',
    rules: ['apiserver-lists'],
  },
  apiPages: {
    harm: 'reads',
    title: 'Lists of an API server are not true at their resourceVersion',
    effect: 'An informer that starts with such a list misses changes, or gets them twice.',
    rules: ['apiserver-pages'],
  },
  snapshots: { ...shared('snapshots'), rules: ['serializable'] },
  revisionsBack: {
    ...shared('revisionsBack'),
    rules: ['revisions-cluster', 'revisions'],
    explains: ['wrongRevisions'],
  },
  wrongRevisions: {
    ...shared('wrongRevisions'),
    rules: ['linearizable-revisions', 'kubernetes-revisions'],
  },
  earlyExpiry: { ...shared('earlyExpiry'), rules: ['lease-alive', 'leases-live'] },
  twoHolders: {
    harm: 'locks',
    title: 'Two clients hold the same lock at once',
    effect: 'Work that the lock protects runs twice.',
    rules: ['lock-exclusive'],
    explains: ['fences'],
  },
  fences: {
    harm: 'locks',
    title: 'Fencing tokens do not keep out a former holder of a lock',
    rules: ['lock-fenced', 'lock-fence-rises'],
  },
  unattached: {
    harm: 'locks',
    title: 'Keys do not have the lease that they were put with',
    rules: ['lease-attached'],
  },
  unrevoked: {
    harm: 'locks',
    title: 'A revoked lease or its keys stay',
    effect: 'Locks that were given up stay taken.',
    rules: ['lease-revoked'],
  },
  noExpiry: { ...shared('noExpiry'), rules: ['lease-expires', 'leases-end'] },
  progress: { ...shared('progress'), rules: ['watch-bookmarkable', 'kubernetes-progress'] },
  regress: { ...shared('regress'), rules: ['kubernetes-progress-order'] },
  disorder: { ...shared('disorder'), rules: ['watch-ordered'], explains: ['replays'] },
  duplicates: { ...shared('duplicates'), rules: ['watch-unique'] },
  unasked: { ...shared('unasked'), rules: ['watch-filter'], explains: ['wrongStart', 'missed'] },
  wrongStart: { ...shared('wrongStart'), rules: ['watch-resumable'] },
  missed: {
    ...shared('missed'),
    rules: [
      'watch-complete',
      'watch-reliable',
      'kubernetes-list-watch',
      'full-history',
      'every-event-once',
      'follower-watch',
    ],
    // These are judged by the history that a watch has shown.
    explains: ['creations', 'previous', 'stalled', 'wrongRevisions', 'phantom'],
  },
  apiInformers: {
    harm: 'events',
    title: 'Informers of Kubernetes miss changes, or get them twice',
    effect: 'Controllers work on objects that have changed or are gone, and nothing tells them.',
    rules: ['apiserver-events', 'apiserver-informers'],
  },
  stalled: { ...shared('stalled'), rules: ['watch-live'] },
  split: { ...shared('split'), rules: ['watch-atomic'] },
  replays: {
    harm: 'events',
    title: 'Members do not replay one ordered history of changes',
    rules: ['replay'],
  },
  previous: { ...shared('previous'), rules: ['watch-prev-kv', 'kubernetes-events'] },
  creations: { ...shared('creations'), rules: ['watch-is-create'] },
  memory: { ...shared('memory'), rules: ['bounded-memory', 'memory-cap', 'entry-size'] },
  apiRelists: {
    harm: 'resources',
    title: 'Informers of Kubernetes have to list again without a fault',
    effect: 'Every controller and kubelet reads all of its objects anew, at the same moment.',
    rules: ['apiserver-relists'],
  },
  compactors: {
    harm: 'api',
    title: 'Two compactors win the same round: a comparison of versions holds for both',
    effect: 'The API servers of Kubernetes use it to agree on which of them compacts.',
  },
  counting: shared('counting'),
  headers: { ...shared('headers'), rules: ['headers'] },
} as const satisfies Record<string, Defect>;
