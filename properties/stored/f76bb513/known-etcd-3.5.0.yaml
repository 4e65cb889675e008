- {
    finding: etcd-io/etcd#18667,
    reason: 'A transaction that one member rejects is applied by the others',
    until: 2027-03-27,
  }
- {
    finding: etcd-io/etcd#14685,
    reason: 'A member that is killed during defragmentation applies writes twice',
    until: 2027-03-27,
  }
- {
    finding: etcd-io/etcd#20653,
    reason: 'Defragmenting a member while it receives a snapshot corrupts its database',
    until: 2027-03-27,
  }
- {
    finding: etcd-io/etcd#17780,
    reason: 'The revision decreases after a member is killed during compaction',
    until: 2027-03-27,
  }
- {
    finding: keys-that-changed-their-lease,
    reason: 'A lease was not found after a restart, long before its TTL had elapsed',
    until: 2027-03-27,
  }
- {
    finding: 'crash:etcdserver.(*applierV3backend).applyTxn@apply.go:649',
    reason: 'A member crashed in etcdserver.(*applierV3backend).applyTxn',
    until: 2027-03-27,
  }
- {
    finding: etcd-io/etcd#13554,
    reason: 'A member crashed in etcdserver.(*applierV3backend).Range',
    until: 2027-03-27,
  }
- {
    finding: etcd-io/etcd#18842,
    reason: 'A member crashed in bbolt.(*Tx).Bucket',
    until: 2027-03-27,
  }
- {
    finding: 'crash:rafthttp.(*Transport).removePeer@transport.go:346',
    reason: 'A member crashed in rafthttp.(*Transport).removePeer',
    until: 2027-03-27,
  }
- {
    finding: etcd-io/etcd#20893,
    reason: 'A learner is still a member after --force-new-cluster',
    until: 2027-03-27,
  }
- {
    finding: etcd-io/etcd#21669,
    reason: 'A five-member cluster rejects a new member while one member is down',
    until: 2027-03-27,
  }
- { finding: etcd-io/etcd#22652, reason: 'A removed leader serves stale reads', until: 2027-03-27 }
- {
    finding: etcd-io/etcd#21845,
    reason: 'A role keeps a permission after it was replaced by a weaker one',
    until: 2027-03-27,
  }
- {
    finding: GHSA-rfx7-8w68-q57q,
    reason: 'Nested transactions bypass permissions',
    until: 2027-03-27,
  }
- {
    finding: GHSA-x35m-3gp4-4fh5,
    reason: 'A put in a transaction skips the permission checks for prev_kv and its lease',
    until: 2027-03-27,
  }
- {
    finding: GHSA-xg4h-6gfc-h4m8,
    reason: 'Users can watch keys that they may not read',
    until: 2027-03-27,
  }
- {
    finding: GHSA-3p4g-rcw5-8298,
    reason: 'LeaseTimeToLive lists keys that the user may not read',
    until: 2027-03-27,
  }
- {
    finding: GHSA-q8m4-xhhv-38mg,
    reason: 'Lease and maintenance requests bypass permissions',
    until: 2027-03-27,
  }
- {
    finding: etcd-io/etcd#22386,
    reason: 'Permissions are not enforced while the NOSPACE alarm is raised',
    until: 2027-03-27,
  }
- {
    finding: etcd-io/etcd#11051,
    reason: 'A client wins an Election API campaign after losing its lease',
    until: 2027-03-27,
  }
- {
    finding: renewals-at-a-cut-off-leader,
    reason: 'A partitioned leader renewed a lease that had been revoked',
    until: 2027-03-27,
  }
- {
    finding: leases-revoked-while-renewed,
    reason: 'A member renewed a lease after its revocation was acknowledged',
    until: 2027-03-27,
  }
- {
    finding: etcd-io/etcd#15247,
    reason: 'A leader that was paused revokes leases that were renewed in time',
    until: 2027-03-27,
  }
- {
    finding: stored-leases,
    reason: 'The key of a lease with an extreme id or TTL did not last exactly as long as the lease',
    until: 2027-03-27,
  }
- {
    finding: etcd-io/etcd#15220,
    reason: 'Progress notifications arrive out of order with events',
    until: 2027-03-27,
  }
- {
    finding: etcd-io/etcd#14296,
    reason: 'A denied watch cancels the watch with id 0 on its stream',
    until: 2027-03-27,
  }
- {
    finding: etcd-io/etcd#18089,
    reason: 'A watch from the compacted revision misses a deletion at that revision',
    until: 2027-03-27,
  }
- {
    finding: etcd-io/etcd#17529,
    reason: 'Watches on an overloaded stream lose responses',
    until: 2027-03-27,
  }
- {
    finding: etcd-io/etcd#22294,
    reason: 'Compacted watches are canceled again and again while 512 or more watches are behind',
    until: 2027-03-27,
  }
- {
    finding: etcd-io/etcd#20693,
    reason: 'A watch from revision -1 makes other watches miss events',
    until: 2027-03-27,
  }
- {
    finding: etcd-io/etcd#20221,
    reason: 'A watch from a future revision gets events or progress from before its start',
    until: 2027-03-27,
  }
- {
    finding: etcd-io/etcd#15271,
    reason: 'A watch repeats old events after its member receives a snapshot',
    until: 2027-03-27,
  }
- {
    finding: etcd-io/etcd#10650,
    reason: 'After a compacted watch, the gRPC proxy sends no events to new watches of the key',
    until: 2027-03-27,
  }
- {
    finding: etcd-io/etcd#19296,
    reason: 'New watches through the gRPC proxy hang once an older token is no longer valid',
    until: 2027-03-27,
  }
- {
    finding: etcd-io/etcd#19179,
    reason: 'A watch misses a deletion after a member is killed during compaction',
    until: 2027-03-27,
  }
- {
    finding: watch-ids-used-again,
    reason: 'A watch received an event of an earlier watch with the same id',
    until: 2027-03-27,
  }
- {
    finding: etcd-io/etcd#18784,
    reason: 'Abandoned watch streams leak goroutines',
    until: 2027-03-27,
  }
- { finding: etcd-io/etcd#9173, reason: 'MemberUpdate stores invalid peer URLs', until: 2027-03-27 }
- {
    finding: etcd-io/etcd#14850,
    reason: 'A waiting lock request is authorized as a different user',
    until: 2027-03-27,
  }
- {
    finding: etcd-io/etcd#17642,
    reason: 'A lease reports more remaining time than its TTL after a leader change',
    until: 2027-03-27,
  }
- {
    finding: permissions-abandoned-locks,
    reason: 'A user who stopped waiting for a lock stayed in its queue',
    until: 2027-03-27,
  }
- {
    finding: etcd-io/etcd#21694,
    reason: 'A learner becomes a voter when its peer URLs are updated',
    until: 2027-03-27,
  }
- {
    finding: etcd-io/etcd#13766,
    reason: 'expected in etcd 3.5.0: A member that is killed under load skips committed writes',
    until: 2027-03-27,
  }
- { finding: etcd-io/etcd#18055, reason: 'expected in etcd 3.5.0: a crash', until: 2027-03-27 }
- { finding: etcd-io/etcd#22445, reason: 'expected in etcd 3.5.0: a crash', until: 2027-03-27 }
- {
    finding: etcd-io/etcd#20418,
    reason: 'expected in etcd 3.5.0: A leader that was paused serves a stale linearizable read',
    until: 2027-03-27,
  }
- {
    finding: etcd-io/etcd#15402,
    reason: 'expected in etcd 3.5.0: Large reads starve watches on the same TLS connection',
    until: 2027-03-27,
  }
- {
    finding: etcd-io/etcd#22167,
    reason: 'expected in etcd 3.5.0: Nested transactions write while the NOSPACE alarm is raised',
    until: 2027-03-27,
  }
- {
    finding: etcd-io/etcd#13213,
    reason: 'expected in etcd 3.5.0: A learner panics when it is started with --force-new-cluster',
    until: 2027-03-27,
  }
- {
    finding: etcd-io/etcd#14571,
    reason: 'expected in etcd 3.5.0: A member ignores the auth roles in a snapshot that it receives',
    until: 2027-03-27,
  }
