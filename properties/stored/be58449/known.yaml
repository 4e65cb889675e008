- {
    finding: etcd-io/etcd#18667,
    reason: 'A transaction that one member rejects is applied by the others',
    until: 2027-03-26,
  }
- {
    finding: etcd-io/etcd#22445,
    reason: 'A member crashed in etcdserver.(*applierV3backend).applyTxn',
    until: 2027-03-26,
  }
- {
    finding: 'crash:auth.(*authStore).RoleGrantPermission.func1@store.go:897',
    reason: 'A member crashed in auth.(*authStore).RoleGrantPermission.func1',
    until: 2027-03-26,
  }
- {
    finding: 'crash:auth.(*authStore).RoleGrantPermission@store.go:906',
    reason: 'A member crashed in auth.(*authStore).RoleGrantPermission',
    until: 2027-03-26,
  }
- {
    finding: etcd-io/etcd#13554,
    reason: 'A member crashed in etcdserver.(*applierV3backend).Range',
    until: 2027-03-26,
  }
- {
    finding: etcd-io/etcd#21845,
    reason: 'A role keeps a permission that it is no longer granted',
    until: 2027-03-26,
  }
- {
    finding: GHSA-rfx7-8w68-q57q,
    reason: 'Nested transactions bypass permissions',
    until: 2027-03-26,
  }
- {
    finding: GHSA-x35m-3gp4-4fh5,
    reason: 'A put in a transaction bypasses permissions through prev_kv or a lease',
    until: 2027-03-26,
  }
- {
    finding: GHSA-xg4h-6gfc-h4m8,
    reason: 'Users can watch keys that they may not read',
    until: 2027-03-26,
  }
- {
    finding: GHSA-3p4g-rcw5-8298,
    reason: 'LeaseTimeToLive lists keys that the user may not read',
    until: 2027-03-26,
  }
- {
    finding: GHSA-q8m4-xhhv-38mg,
    reason: 'Lease and maintenance requests bypass permissions',
    until: 2027-03-26,
  }
- {
    finding: etcd-io/etcd#22386,
    reason: 'Permissions are not enforced while the NOSPACE alarm is raised',
    until: 2027-03-26,
  }
- {
    finding: etcd-io/etcd#9921,
    reason: 'A client acquires a lock after its lease has expired',
    until: 2027-03-26,
  }
- {
    finding: etcd-io/etcd#11051,
    reason: 'A candidate is elected after its lease has expired',
    until: 2027-03-26,
  }
- {
    finding: renewals-at-a-cut-off-leader,
    reason: 'A partitioned leader renewed a lease that had been revoked',
    until: 2027-03-26,
  }
- {
    finding: etcd-io/etcd#18089,
    reason: 'A watch from the compacted revision misses a deletion at that revision',
    until: 2027-03-26,
  }
- {
    finding: etcd-io/etcd#20693,
    reason: 'A watch from revision -1 makes other watches miss events',
    until: 2027-03-26,
  }
- {
    finding: etcd-io/etcd#20221,
    reason: 'A watch from a future revision receives earlier events or progress notifications',
    until: 2027-03-26,
  }
- {
    finding: etcd-io/etcd#15220,
    reason: 'Progress notifications overtake events',
    until: 2027-03-26,
  }
- { finding: etcd-io/etcd#9173, reason: 'MemberUpdate stores invalid peer URLs', until: 2027-03-26 }
- {
    finding: etcd-io/etcd#22167,
    reason: 'Nested transactions write while the NOSPACE alarm is raised',
    until: 2027-03-26,
  }
- {
    finding: etcd-io/etcd#14850,
    reason: 'A lock request waits with the permissions of another user',
    until: 2027-03-26,
  }
- {
    finding: etcd-io/etcd#17780,
    reason: 'expected in etcd 3.4.23: The revision decreases after a member is killed during compaction',
    until: 2027-03-26,
  }
- { finding: etcd-io/etcd#20653, reason: 'expected in etcd 3.4.23', until: 2027-03-26 }
- { finding: etcd-io/etcd#18842, reason: 'expected in etcd 3.4.23', until: 2027-03-26 }
- {
    finding: etcd-io/etcd#21669,
    reason: 'expected in etcd 3.4.23: No member can be added while one of five is down',
    until: 2027-03-26,
  }
- {
    finding: etcd-io/etcd#20418,
    reason: 'expected in etcd 3.4.23: A leader that was paused serves a stale linearizable read',
    until: 2027-03-26,
  }
- {
    finding: etcd-io/etcd#22652,
    reason: 'expected in etcd 3.4.23: A removed leader serves stale reads',
    until: 2027-03-26,
  }
- {
    finding: etcd-io/etcd#15247,
    reason: 'expected in etcd 3.4.23: A leader that was paused revokes leases that were renewed in time',
    until: 2027-03-26,
  }
- {
    finding: etcd-io/etcd#15271,
    reason: 'expected in etcd 3.4.23: A watch repeats old events after its member receives a snapshot',
    until: 2027-03-26,
  }
- {
    finding: etcd-io/etcd#17529,
    reason: 'expected in etcd 3.4.23: Watches on a starved stream lose responses',
    until: 2027-03-26,
  }
- {
    finding: etcd-io/etcd#19179,
    reason: 'expected in etcd 3.4.23: A watch misses a deletion after a member is killed during compaction',
    until: 2027-03-26,
  }
- {
    finding: etcd-io/etcd#15402,
    reason: 'expected in etcd 3.4.23: Large reads starve watches on the same TLS connection',
    until: 2027-03-26,
  }
- {
    finding: etcd-io/etcd#18784,
    reason: 'expected in etcd 3.4.23: Abandoned watch streams leak goroutines',
    until: 2027-03-26,
  }
- {
    finding: etcd-io/etcd#17642,
    reason: 'expected in etcd 3.4.23: A lease reports more remaining time than its TTL after a leader change',
    until: 2027-03-26,
  }
- {
    finding: etcd-io/etcd#21694,
    reason: 'expected in etcd 3.4.23: A learner becomes a voter when its peer URLs are updated',
    until: 2027-03-26,
  }
