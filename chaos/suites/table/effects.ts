/** What a wrong row does to other tests. It steers them and groups findings, but accepts none. */

export interface Effects {
  /** The conditions of plans that name the row's options. A request with one may go wrong. */
  readonly options?: readonly string[];
  /** The failures that follow. Each is a list of marks, joined by ` + `, that a failure has. */
  readonly failures?: readonly string[];
}

const options = (...names: readonly string[]): Effects => ({ options: names });
const failures = (...marks: readonly string[]): Effects => ({ failures: marks });
const sortedBy = (target: string): Effects => options(`range sorted by ${target}`);
const bounds = (name: string): Effects =>
  options(`range with min${name}Revision`, `range with max${name}Revision`);

const pastReads = { ...options('range with revision'), ...failures('snapshots', 'pages') };
const futureReads = failures(
  'futureRevision',
  'ignored-validity:range',
  'ignored-validity:rangeStream',
);
const limits = { ...options('range with limit'), ...failures('pages') };
const counts = options('range with countOnly');
const expiry = failures('noExpiry', 'earlyExpiry', 'lingering-key');
const guards = failures('guards', 'wrong-succeeded:txn', 'wrong-kvs:txn');
/** Every check of a watch finds an event by its key and its revision. */
const events = failures(
  'missed',
  'stalled',
  'wrongStart',
  'unasked',
  'duplicates',
  'disorder',
  'split',
  'progress',
  'previous',
  'creations',
);
const extraEvents = failures('unasked', 'watch:missed');

/** By the title of a row, in any profile. */
export const effectsOfRows: Readonly<Record<string, Effects>> = {
  'one revision for each change': failures(
    'counting',
    'headers',
    'revisionsBack',
    'wrongRevisions',
  ),
  'versions, create and mod revisions': {
    ...options('compare version', 'range sorted by version'),
    ...failures('versions', 'creations', 'wrong-create:range'),
  },
  'a deletion resets the version and the create revision': failures('versions', 'creations'),
  'each response has the current revision': failures(
    'counting',
    'headers',
    'revisionsBack',
    'wrongRevisions',
  ),
  'a request that changes nothing keeps the revision': failures('counting'),
  'put: the previous value': options('put with prevKv'),
  'put: ignore_value keeps the value': options('put with ignoreValue'),
  'put: ignore_value of a missing key is rejected': failures(
    'wrongly-accepted + put with ignoreValue',
  ),
  'put: an empty key is rejected': failures('wrongly-accepted + put of an odd key'),
  'put: an empty value': options('put of an empty value'),
  'range: everything from a key on': failures('range to the end'),
  'range: limit, more and count': limits,
  'range: count_only': counts,
  'range: keys_only': options('range with keysOnly'),
  'range: sorted by key': sortedBy('key'),
  'range: sorted by value': sortedBy('value'),
  'range: sorted by create': sortedBy('create'),
  'range: sorted by mod': sortedBy('mod'),
  'range: sorted by version': sortedBy('version'),
  'range: min and max mod revision': bounds('Mod'),
  'range: min and max create revision': bounds('Create'),
  'range: a past revision': pastReads,
  'range: a past revision has the keys that were deleted since': pastReads,
  'range: a future revision is rejected': futureReads,
  'range: serializable': { ...options('range with serializable'), ...failures('serializable') },
  'RangeStream (since etcd 3.7)': options('rangeStream'),
  'delete: one key, with the deleted count': failures('wrong-deleted:delete', 'wrong-deleted:txn'),
  'delete: a range, with the deleted count': options('delete of many'),
  'delete: a range, with the previous values': options('delete with prevKv'),
  'compact: drops old revisions, keeps current values': failures(
    'compactionIgnored',
    'wrongly-accepted + range with revision',
  ),
  'compact: the response has the current revision': failures(
    'headers + compact',
    'counting + compact',
    'revisionsBack + compact',
  ),
  'compact: a compacted revision is rejected': failures('ignored-validity:compact'),
  'compact: a future revision is rejected': failures('ignored-validity:compact'),
  'compare: version': options('compare version'),
  'compare: create revision': options('compare create'),
  'compare: mod revision': guards,
  'compare: value': options('compare value'),
  'compare: lease': options('compare lease'),
  'compare: all keys of a range': options('compare many'),
  'compare: all comparisons must hold': failures('wrong-succeeded:txn'),
  'compare: a missing key has mod revision 0': guards,
  'a read sees the writes before it': failures('wrong-kvs:txn + write', 'wrong-value:txn + write'),
  'a put returns the previous value': failures('txn + put with prevKv'),
  'a delete returns its count and the previous values': failures('txn + delete with prevKv'),
  'nested transactions': options('nested'),
  'two writes of one key are rejected': failures('written-twice'),
  'changes of a key': events,
  'changes of a range': events,
  'no changes outside the key or the range': extraEvents,
  'no changes from before the watch': failures('wrongStart'),
  'from a past revision': failures('missed', 'stalled', 'wrongStart'),
  'from a future revision': failures('wrongStart', 'progress-before-the-start'),
  'filters: without puts, without deletions': {
    ...options('watch with filters'),
    ...failures('unasked'),
  },
  'one response for all changes of a revision': failures('split'),
  'progress on request': failures('no-progress'),
  'progress does not overtake events': failures('progress'),
  'a client-chosen watch id': failures(
    'hundreds-of-watches',
    'hundreds-of-late-watches',
    'watch-ids-used-again',
  ),
  'from a compacted revision: canceled, with that revision': failures(
    'watch-refused',
    'no-cancellation',
  ),
  'a put event has the revisions, version and lease of its key': events,
  'a delete event has the revision of the deletion': events,
  'previous values': failures('previous'),
  'the header of an event has at least its revision': failures('field:Watch.events'),
  'replayed events are the same as live ones': events,
  'replayed events have their previous values': failures('previous'),
  'replayed events are filtered by key and type': extraEvents,
  'grant with a client-chosen id': failures('wrong-response:leaseGrant', 'field:LeaseGrant.ID'),
  'a duplicate id is rejected': failures('ignored-validity:leaseGrant', 'wrong-error:leaseGrant'),
  'lease list': failures('leaseLeases', 'wrong-leases'),
  'a key shows its lease': failures('wrong-lease:range', 'wrong-lease:txn', 'unattached'),
  'a keys-only read shows the lease': failures('keys-only-lease:range', 'keys-only-lease:txn'),
  'a put with an unknown lease is rejected': failures(
    'wrongly-accepted + put with lease',
    'lease-exists',
  ),
  'the keys of a revoked lease are gone': failures('unrevoked', 'leaseRevoke'),
  'revoking an unknown lease is rejected': failures('ignored-validity:leaseRevoke'),
  'put: ignore_lease keeps the lease': options('put with ignoreLease'),
  'time to live, with the keys': failures('leaseTimeToLive', 'field:LeaseTimeToLive.grantedTTL'),
  'time to live: the remaining time falls, and is -1 after a revocation': failures(
    'field:LeaseTimeToLive.TTL',
  ),
  'an unrenewed lease expires and deletes its keys': expiry,
  'a renewal restores the full TTL': failures('earlyExpiry', 'field:LeaseKeepAlive.TTL'),
  'member list': failures('field:MemberList.members'),
  'status includes the leader': failures('field:Status.leader', 'field:Status.raftTerm'),
  'status: the Raft indexes follow the writes': failures(
    'field:Status.raftIndex',
    'field:Status.raftAppliedIndex',
  ),
  alarms: {
    ...options('alarm'),
    ...failures('alarmList', 'field:Alarm.alarms', 'ignored-NOSPACE:put', 'ignored-CORRUPT:put'),
  },
  'headers name the cluster, the member and the term': failures(
    ...['KV', 'Watch', 'Lease', 'Cluster', 'Maintenance', 'Auth'].map(
      (name) => `field:${name}.header`,
    ),
  ),

  'create: an object that exists is kept': guards,
  'create: an object with a TTL expires': expiry,
  'get: a missing object has the current revision': failures('revisionsBack', 'wrongRevisions'),
  'get: a past revision': pastReads,
  'update: revision 0 creates a missing object': failures('rejected:txn'),
  'update: a conflict returns the current object': guards,
  'update: a deleted object is not found': guards,
  'delete: a conflict returns the current object': guards,
  'delete: a deleted object is not found': guards,
  'a page has the count of all objects': limits,
  'the next page is read at the revision of the first': pastReads,
  'a past revision': pastReads,
  'a future revision is rejected': futureReads,
  count_only: counts,
  'RangeStream (optional)': options('rangeStream'),
  'the watch cache gets all events without prev_kv (since 1.38)': failures('missed', 'stalled'),
  'an update has the previous object': failures('previous'),
  'a deletion has the previous object, and its own revision': events,
  'only a new object has equal create and mod revisions': failures('creations'),
  'one object': extraEvents,
  'one namespace, and none with a similar name': extraEvents,
  'one API server wins each round on compact_rev_key': failures('compactors'),
};
