- {
    finding: etcd-io/etcd#21845,
    reason: 'A role keeps a permission after it was replaced by a weaker one',
    until: 2027-03-30,
  }
- {
    finding: etcd-io/etcd#22209,
    reason: 'A keys-only read omits the leases of the keys',
    until: 2027-03-30,
  }
