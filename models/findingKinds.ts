/**
 * The kinds of defect that more than one check can prove. A kind that only one check proves is
 * declared in that check. Within a category, reports rank these in the order given here.
 */
import { rankOf, type FindingKind } from './check';

function withKindNames<Name extends string>(
  table: Readonly<Record<Name, Omit<FindingKind, 'kind'>>>,
): Readonly<Record<Name, FindingKind>> {
  const entries = Object.entries<Omit<FindingKind, 'kind'>>(table);
  return Object.fromEntries(entries.map(([kind, rest]) => [kind, { kind, ...rest }])) as never;
}

export const findingKinds = withKindNames({
  lost: {
    category: 'data',
    failureTitle: 'Acknowledged writes were lost',
    effect: 'The store no longer has writes that it acknowledged to clients.',
  },
  doubled: {
    category: 'data',
    failureTitle: 'A write took effect twice',
    effect: 'An increment can be applied twice, and an old value can overwrite a newer one.',
  },
  diverged: {
    category: 'data',
    failureTitle: 'Replicas diverged: members hold different data',
    effect: 'What a client reads depends on the member that it queries.',
  },
  phantom: {
    category: 'data',
    failureTitle: 'A rejected write took effect',
    effect: 'A client that retries a rejected write can apply it twice.',
  },
  missing: {
    category: 'data',
    failureTitle: 'Acknowledged writes are missing from later reads',
    effect: 'Reads do not return writes that the store acknowledged to clients.',
  },
  unordered: {
    category: 'data',
    failureTitle: 'No order of the requests explains the outcome of a write',
    effect: 'Clients cannot rely on compare-and-swap, or on the order of their writes.',
  },
  torn: {
    category: 'data',
    failureTitle: 'No order of the requests explains the result of a transaction',
    effect: 'Clients cannot rely on what a transaction compared or read when it wrote.',
  },
  crash: { category: 'outage', failureTitle: 'A member crashed' },
  hang: {
    category: 'outage',
    failureTitle: 'A member stopped responding and did not recover',
    effect: 'Clients of that member wait until they time out.',
  },
  stale: {
    category: 'reads',
    failureTitle: 'Stale read: a read missed a write that had completed before it began',
    effect: 'Clients act on stale data, even after their own write.',
  },
  incomplete: {
    category: 'reads',
    failureTitle: 'A read omitted a key, or a change of a key, that the store had acknowledged',
    effect: 'Clients act on old values, or treat existing keys as deleted.',
  },
  impossible: {
    category: 'reads',
    failureTitle: 'No order of the requests explains a response',
  },
  snapshots: {
    category: 'reads',
    failureTitle: 'A read did not return what the store held at its revision',
    effect: 'Paginated lists, and a list that is followed by a watch, mix different states.',
  },
  revisionsBack: {
    category: 'reads',
    failureTitle: 'A response carried an older revision than the store had already reported',
    effect: 'Clients that order responses or resume watches by revision repeat or skip changes.',
  },
  wrongRevisions: {
    category: 'reads',
    failureTitle: 'A response carried a revision that does not match its contents',
    effect: 'A watch that starts from the reported revision repeats or skips changes.',
  },
  earlyExpiry: {
    category: 'locks',
    failureTitle: 'A lease or its keys were gone before its TTL had elapsed',
    effect: 'A client loses its lock or registration while it still relies on it.',
  },
  noExpiry: {
    category: 'locks',
    failureTitle: 'A lease did not expire in time',
    effect: 'The locks and registrations of dead clients remain.',
  },
  progress: {
    category: 'events',
    failureTitle: 'A progress notification overtook events',
    effect: 'Clients that resume a watch from a notification miss changes.',
  },
  regress: {
    category: 'reads',
    failureTitle: 'A progress notification was older than what the watch had already delivered',
    effect: 'A cache that follows the watch holds changes that are newer than its revision.',
  },
  disorder: { category: 'events', failureTitle: 'A watch delivered events out of order' },
  duplicates: {
    category: 'events',
    failureTitle: 'A watch delivered an event twice',
    effect: 'Clients handle one change twice.',
  },
  missed: {
    category: 'events',
    failureTitle: 'A watch missed a change, or delivered one that was not made',
  },
  stalled: { category: 'events', failureTitle: 'An open watch stopped delivering events' },
  unasked: {
    category: 'events',
    failureTitle: 'A watch delivered an event that it had not asked for',
    effect: 'Clients get changes outside of their range of keys or their filter.',
  },
  wrongStart: {
    category: 'events',
    failureTitle: 'A watch did not begin at the revision that it had asked for',
    effect: 'Clients that resume a watch miss or repeat changes.',
  },
  split: {
    category: 'events',
    failureTitle: 'The events of one revision arrived in several responses',
    effect: 'Watchers see half of a transaction, and lose the rest if they resume in between.',
  },
  creations: {
    category: 'events',
    failureTitle: 'An event presented an update as a creation, or a creation as an update',
    effect: 'Clients take an existing key for a new one, or the reverse.',
  },
  previous: {
    category: 'events',
    failureTitle: 'An event had a missing or wrong previous value',
    effect: 'Clients cannot tell what a change has replaced or deleted.',
  },
  memory: {
    category: 'resources',
    failureTitle: 'The memory of a member grew with the data written, or exceeded its limit',
    effect: 'A member can run out of memory under steady writes of large values.',
  },
  leak: {
    category: 'resources',
    failureTitle: 'A member kept memory for work that had ended',
    effect: 'The process grows for as long as this is repeated, although its data does not.',
  },
  compactionIgnored: {
    category: 'resources',
    failureTitle: 'The store acknowledged a compaction but did not carry it out',
    effect: 'Old revisions stay readable, so the database can grow without bound.',
  },
  versions: { category: 'api', failureTitle: 'The store got the version of a key wrong' },
  counting: { category: 'api', failureTitle: 'Revisions are not counted as etcd counts them' },
  headers: {
    category: 'api',
    failureTitle: 'A response had no revision in its header',
    effect: 'Clients cannot start a watch where their read ended.',
  },
});

const kindOrder = Object.keys(findingKinds);

type Ranked = Pick<FindingKind, 'kind' | 'category'>;

/** Orders findings most severe first: by category, then by position in `findingKinds`. */
export function bySeverity(a: Ranked, b: Ranked): number {
  const positionOf = ({ kind }: Ranked): number =>
    kindOrder.includes(kind) ? kindOrder.indexOf(kind) : kindOrder.length;
  return rankOf(a.category) - rankOf(b.category) || positionOf(a) - positionOf(b);
}
