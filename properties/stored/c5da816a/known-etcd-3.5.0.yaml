- {
    finding: etcd-io/etcd#18667,
    reason: 'A transaction that one member rejects is applied by the others',
    until: 2027-03-30,
  }
- {
    finding: etcd-io/etcd#13554,
    reason: 'A member crashed in etcdserver.(*applierV3backend).Range',
    until: 2027-03-30,
  }
- {
    finding: etcd-io/etcd#21694,
    reason: 'A learner becomes a voter when its peer URLs are updated',
    until: 2027-03-30,
  }
- {
    finding: explore:no-valid-token,
    reason: 'A member rejects the token of every new login',
    until: 2027-03-30,
  }
- {
    finding: GHSA-q8m4-xhhv-38mg,
    reason: 'Lease and maintenance requests bypass permissions',
    until: 2027-03-30,
  }
- {
    finding: etcd-io/etcd#22386,
    reason: 'Permissions are not enforced while the NOSPACE alarm is raised',
    until: 2027-03-30,
  }
- {
    finding: etcd-io/etcd#14884,
    reason: 'Transactions that only read or delete are rejected while the quota is exceeded',
    until: 2027-03-30,
  }
- {
    finding: etcd-io/etcd#22167,
    reason: 'Nested transactions write while the NOSPACE alarm is raised',
    until: 2027-03-30,
  }
- {
    finding: etcd-io/etcd#13766,
    reason: 'expected in etcd 3.5.0: A member that is killed under load skips committed writes',
    until: 2027-03-30,
  }
- {
    finding: etcd-io/etcd#14370,
    reason: 'expected in etcd 3.5.0: A single-member cluster loses an acknowledged write when it is killed',
    until: 2027-03-30,
  }
- {
    finding: etcd-io/etcd#14685,
    reason: 'expected in etcd 3.5.0: A member that is killed during defragmentation applies writes twice',
    until: 2027-03-30,
  }
- { finding: etcd-io/etcd#22445, reason: 'expected in etcd 3.5.0: a crash', until: 2027-03-30 }
- {
    finding: etcd-io/etcd#15220,
    reason: 'expected in etcd 3.5.0: Progress notifications arrive out of order with events',
    until: 2027-03-30,
  }
- {
    finding: etcd-io/etcd#15271,
    reason: 'expected in etcd 3.5.0: A watch repeats old events after its member receives a snapshot',
    until: 2027-03-30,
  }
- {
    finding: etcd-io/etcd#20221,
    reason: 'expected in etcd 3.5.0: A watch from a future revision gets events or progress from before its start',
    until: 2027-03-30,
  }
- {
    finding: etcd-io/etcd#18089,
    reason: 'expected in etcd 3.5.0: A watch from the compacted revision misses a deletion at that revision',
    until: 2027-03-30,
  }
- { finding: etcd-io/etcd#14110, reason: 'expected in etcd 3.5.0: a crash', until: 2027-03-30 }
- {
    finding: GHSA-rfx7-8w68-q57q,
    reason: 'expected in etcd 3.5.0: Nested transactions bypass permissions',
    until: 2027-03-30,
  }
- {
    finding: GHSA-x35m-3gp4-4fh5,
    reason: 'expected in etcd 3.5.0: A put in a transaction skips the permission checks for prev_kv and its lease',
    until: 2027-03-30,
  }
- {
    finding: GHSA-xg4h-6gfc-h4m8,
    reason: 'expected in etcd 3.5.0: Users can watch keys that they may not read',
    until: 2027-03-30,
  }
- {
    finding: GHSA-3p4g-rcw5-8298,
    reason: 'expected in etcd 3.5.0: LeaseTimeToLive lists keys that the user may not read',
    until: 2027-03-30,
  }
- {
    finding: etcd-io/etcd#21845,
    reason: 'expected in etcd 3.5.0: A role keeps a permission after it was replaced by a weaker one',
    until: 2027-03-30,
  }
- {
    finding: etcd-io/etcd#14571,
    reason: 'expected in etcd 3.5.0: A member ignores the auth roles in a snapshot that it receives',
    until: 2027-03-30,
  }
- {
    finding: etcd-io/etcd#13205,
    reason: 'expected in etcd 3.5.0: A member that learns of authentication from a snapshot never expires leases as leader',
    until: 2027-03-30,
  }
