/**
 * Every difference between stores or versions that the random requests and `validate` accept. Each
 * needs a basis in etcd's documentation, or another check that reports it; any other difference is
 * a finding. docs/reference/checks.md lists this table.
 */

const PROTO = 'https://github.com/etcd-io/etcd/blob/release-3.7/api/etcdserverpb/rpc.proto';
const API = 'https://etcd.io/docs/v3.6/learning/api/';
const GUARANTEES = 'https://etcd.io/docs/latest/learning/api_guarantees/';

type Exemption = { readonly difference: string } & (
  | { readonly source: string; readonly url: string; readonly basis: string }
  | { readonly reportedBy: string }
);

export const exemptions: readonly Exemption[] = [
  {
    difference: 'Which error rejects a request, except for a read of a compacted revision',
    source: 'KV API',
    url: API,
    basis: '`ErrCompacted` is the only error that it names',
  },
  {
    difference: 'The headers of the responses inside a transaction',
    source: 'KV API',
    url: API,
    basis: 'clients must not interpret them',
  },
  {
    difference: 'On a live cluster, the effect of a transaction that modifies a key twice',
    source: 'KV API',
    url: API,
    basis: 'such transactions are forbidden',
  },
  {
    difference: 'On a live cluster, the order of operations in nested transactions',
    source: 'Addition to the API guarantees',
    url: 'https://github.com/etcd-io/website/pull/984',
    basis: 'that order is not specified',
  },
  {
    difference: 'On a live cluster, gaps between revisions and reads that fail as compacted',
    source: 'KV API',
    url: API,
    basis: 'all clients share one revision counter, and the administrator decides when to compact',
  },
  {
    difference: 'On a live cluster, revision 0 in the response to a lease grant or revocation',
    source: '`ResponseHeader`',
    url: PROTO,
    basis: 'calls that do not touch the key-value store leave the revision unset',
  },
  {
    difference: 'The keys of a lease whose remaining TTL is negative',
    source: '`LeaseGrantRequest`',
    url: PROTO,
    basis: 'the TTL is advisory, and an expired lease reports -1',
  },
  {
    difference: 'The data that a serializable read returns',
    source: '`RangeRequest`',
    url: PROTO,
    basis: 'such reads may be stale',
  },
  {
    difference: 'Stale member lists in etcd 3.4',
    source: '`MemberListRequest`',
    url: PROTO,
    basis: 'the field `linearizable` exists since 3.5',
  },
  {
    difference: 'Events that are late on a busy member (inconclusive)',
    source: 'API guarantees',
    url: GUARANTEES,
    basis: 'the delay of events has no limit',
  },
  {
    difference: 'Requests that the store rejects as unsupported, or denies to the user',
    reportedBy: 'crucible validate',
  },
  {
    difference: 'The events of a watch that starts at the compacted revision',
    reportedBy: 'watch-from-compaction',
  },
  {
    difference: 'Watches that start before the compacted revision',
    reportedBy: 'hundreds-of-late-watches',
  },
  {
    difference: 'Watches that start at a future revision',
    reportedBy: 'progress-before-the-start',
  },
  {
    difference: 'The effect of a transaction that writes and also reads a past revision',
    reportedBy: 'requests-agreement',
  },
];
