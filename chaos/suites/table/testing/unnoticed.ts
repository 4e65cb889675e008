/** The generated stores that change no row of a table on one member, each with the reason. */

const reasons = {
  /** These stores violate no document. */
  harmless: {
    'A linearizable read is serializable too': / ignores RangeRequest\.serializable$/,
    'The API layer sets this field, not the client': /\.hashedPassword$/,
    'A member that has not started has no such value': /Response\.member\.(?:name|clientURLs)$/,
    'The value never changes while a member runs':
      /freezes \S+\.(?:cluster_id|member_id|version|storageVersion|dbSizeQuota)$(?<!kvs?\.version)/,
    'The API does not describe the headers inside a transaction': /^KV\.Txn \w+ (?!Txn)\w+\.header/,
    'The field is free text, which may be empty':
      /(?:cancel_reason|LeaseGrantResponse\.error|shortens StatusResponse\.errors)$/,
    'etcd 3.5 lacks the field too':
      /drops \S*(?:hash_revision|dbSizeQuota|downgradeInfo|storageVersion)$/,
    'A snapshot of etcd 3.5 has no version either': /drops SnapshotResponse\.version$/,
    'A streamed range cannot be sorted': /^KV\.RangeStream ignores RangeRequest\.sort_target$/,
  },
  /** These break a documented behaviour that only a second running member can show. */
  'needs several members': {
    'Only a learner that runs can be promoted, or report its role':
      /^Cluster\.MemberPromote (?!does)|StatusResponse\.isLearner$/,
    'A single member always leads':
      /^Maintenance\.MoveLeader (?!does)|freezes \S+\.(?:leader|raft_term|raftTerm)$/,
    'A single member is never behind': /\.linearizable$/,
    'A second voter that does not run would take the quorum': /freezes \S+\.member\.isLearner$/,
    'Only one member is left after the removal':
      /^Cluster\.MemberRemove (?:freezes|shortens|drops \S+isLearner)/,
    'All alarms belong to the one member': /freezes AlarmMember\.memberID$/,
  },
  /** These break a documented behaviour, and no row notices it. */
  missed: {
    'No row starts a downgrade': /Downgrade/,
    'The member has only one client URL': /shortens \S+\.clientURLs$/,
    'Releases of etcd lack this header too, which `explore` reports':
      /drops (?:Alarm|Defragment|Snapshot)Response\.header$/,
    'Whether it shows depends on when the store writes its file':
      /\.physical$|Defragment does|dbSizeInUse$|freezes \S+\.dbSize$/,
    'No row reads the chunks of a snapshot one by one': /\.remaining_bytes$/,
    'No row replays with both filters': /^Watch\.Replay shortens \S+\.filters$/,
  },
};

export function whyUnnoticed(
  id: string,
): { readonly kind: string; readonly reason: string } | undefined {
  return Object.entries(reasons).flatMap(([kind, patterns]) =>
    Object.entries(patterns).flatMap(([reason, pattern]) =>
      pattern.test(id) ? { kind, reason } : [],
    ),
  )[0];
}
