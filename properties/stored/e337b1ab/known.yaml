- { finding: etcd-io/etcd#22445, reason: 'A member crashed in txn.put', until: 2027-04-04 }
- {
    finding: memory,
    reason: 'The memory of a member grew with the data written, or exceeded its limit',
    until: 2027-04-04,
  }
- {
    finding: etcd-io/etcd#13871,
    reason: 'A read at a negative revision is rejected as compacted inside a transaction',
    until: 2027-04-04,
  }
- {
    finding: etcd-io/etcd#22209,
    reason: 'A keys-only read omits the leases of the keys',
    until: 2027-04-04,
  }
- {
    finding: etcd-io/etcd#16380,
    reason: 'Nested transactions can put a key and then delete it in one revision',
    until: 2027-04-04,
  }
- {
    finding: etcd:limit-before-sort,
    reason: 'A range with a sort target and no sort order is limited before it is sorted',
    until: 2027-04-04,
  }
- {
    finding: etcd-io/etcd#22327,
    reason: 'Responses of the Maintenance service, such as to a defragmentation, lack a header',
    until: 2027-04-04,
  }
- {
    finding: explore:alarms-kept-after-disarming-all,
    reason: 'Disarming the alarms of all members left some',
    until: 2027-04-04,
  }
- {
    finding: etcd-io/etcd#21845,
    reason: 'A role keeps a permission after it was replaced by a weaker one',
    until: 2027-04-04,
  }
- {
    release: 'etcd 3.7.5',
    reason: 'all its known defects, including losses of data',
    until: 2027-04-04,
  }
- {
    finding: explore:rejected-of-range:range-with-limit,
    reason: 'A range with a limit is rejected although it is valid',
    until: 2027-04-04,
    also: [changed:Range:served:invalidArgument-etcdserver-limit-is-too-large],
    facts: [7h43m],
  }
