- { finding: etcd-io/etcd#22445, reason: 'A member crashed in txn.put', until: 2027-03-30 }
- {
    finding: etcd-io/etcd#22376,
    reason: 'A member crashed in mvcc.(*storeTxnCommon).rangeKeys',
    until: 2027-03-30,
  }
- {
    finding: etcd-io/etcd#22209,
    reason: 'A keys-only read omits the leases of the keys',
    until: 2027-03-30,
  }
- { finding: etcd-io/etcd#18055, reason: 'expected in etcd 3.7.5: a crash', until: 2027-03-30 }
- {
    finding: etcd-io/etcd#22652,
    reason: 'expected in etcd 3.7.5: A removed leader serves stale reads',
    until: 2027-03-30,
  }
- {
    finding: etcd-io/etcd#22294,
    reason: 'expected in etcd 3.7.5: Compacted watches are canceled again and again while 512 or more watches are behind',
    until: 2027-03-30,
  }
- {
    finding: etcd-io/etcd#9173,
    reason: 'expected in etcd 3.7.5: MemberUpdate stores invalid peer URLs',
    until: 2027-03-30,
  }
- {
    finding: etcd-io/etcd#13213,
    reason: 'expected in etcd 3.7.5: A learner panics when it is started with --force-new-cluster',
    until: 2027-03-30,
  }
- {
    finding: etcd-io/etcd#10650,
    reason: 'expected in etcd 3.7.5: After a compacted watch, the gRPC proxy sends no events to new watches of the key',
    until: 2027-03-30,
  }
- {
    finding: etcd-io/etcd#19296,
    reason: 'expected in etcd 3.7.5: New watches through the gRPC proxy hang once an older token is no longer valid',
    until: 2027-03-30,
  }
- {
    finding: etcd-io/etcd#14102,
    reason: 'expected in etcd 3.7.5: A member serves a wrong value after a bit has flipped in its database file',
    until: 2027-03-30,
  }
- {
    finding: etcd-io/etcd#11051,
    reason: 'expected in etcd 3.7.5: A client wins an Election API campaign after losing its lease',
    until: 2027-03-30,
  }
- {
    finding: etcd-io/etcd#15247,
    reason: 'expected in etcd 3.7.5: A deposed leader revokes leases that were renewed, or renews revoked ones',
    until: 2027-03-30,
  }
- {
    finding: etcd-io/etcd#20589,
    reason: 'expected in etcd 3.7.5: A busy leader renews a revoked lease, which etcd accepts in return for faster renewals',
    until: 2027-03-30,
  }
- {
    finding: etcd-io/etcd#21845,
    reason: 'expected in etcd 3.7.5: A role keeps a permission after it was replaced by a weaker one',
    until: 2027-03-30,
  }
- {
    finding: etcd-io/etcd#13330,
    reason: 'expected in etcd 3.7.5: With authentication, a client that stops waiting for a lock stays in its queue',
    until: 2027-03-30,
  }
- {
    finding: etcd-io/etcd#14850,
    reason: 'expected in etcd 3.7.5: A waiting lock request is authorized as a different user',
    until: 2027-03-30,
  }
