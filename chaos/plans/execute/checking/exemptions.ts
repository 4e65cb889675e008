/**
 * Every place where a model, a sender, a runner or a rule accepts more than one behaviour, or
 * repairs something. Each needs a basis in etcd's documentation, or a check that reports the
 * difference. docs/reference/checks.md lists this table.
 */

const MANUAL = 'https://etcd.io/docs/v3.6';

export const exemptionSources = {
  'API reference': `${MANUAL}/dev-guide/api_reference_v3/`,
  'KV API': `${MANUAL}/learning/api/`,
  'API guarantees': 'https://etcd.io/docs/latest/learning/api_guarantees/',
  Maintenance: `${MANUAL}/op-guide/maintenance/`,
  Authentication: `${MANUAL}/learning/design-auth-v3/`,
  Reconfiguration: `${MANUAL}/op-guide/runtime-configuration/`,
  Limits: `${MANUAL}/dev-guide/limit/`,
} as const;

type Source = keyof typeof exemptionSources;

/** What the documentation allows or leaves open, by its page. */
export const allowed: Readonly<Record<Source, readonly string[]>> = {
  'API reference': [
    'A serializable read may be stale, but must match the revision in its header',
    'A call that does not touch the keys may have revision 0 in its header',
    'Keys with equal sort values may come in any order',
    'With the sort order `NONE`, keys may come in key order or ascending by their sort target',
    'The value of a missing key may fail every comparison, or count as empty',
    'A transaction whose writes overlap may be rejected even if it would change no key twice',
    'A granted TTL may differ from the requested one, and an expired lease may still have keys',
    'An event may lack its previous value after a compaction, or after its watch was cancelled',
    'The previous value is not compared if one revision has changed a key twice',
    'A watch may start at the compacted revision or be cancelled there, and a negative one is open',
    'A member list that is not `linearizable` may lag',
    'A snapshot may end with a checksum that `remaining_bytes` does not count',
  ],
  'KV API': [
    'If several errors apply, any may be reported',
    'An error may have its own wording if its code is right, except for `ErrCompacted`',
    'The headers inside a transaction are not read',
    'On a live cluster, revisions may have gaps, and any revision may be compacted',
  ],
  'API guarantees': [
    'Reads of leases and users need not be linearizable, so their member may catch up first',
    'After a restart, a request that is not linearizable may get an older revision than before',
    'A write without a response may take effect at any later time',
    'A request may be lost around an election, so it is sent up to three times',
    'A nested comparison may see the state before its transaction, or the earlier writes',
    'On a live cluster, nested operations do not overlap, since their order is not specified',
    'Late events on a busy member are inconclusive, since their delay has no limit',
  ],
  Maintenance: [
    'A revision may be compacted once it has been outdated for nine tenths of the retention',
    'The write that exceeds the quota may take effect although it gets an error',
    'While an alarm is raised, a request that would change nothing may be served or rejected',
    "Two members' hashes are compared only if both give one, from the same compacted revision",
  ],
  Authentication: [
    'While authentication is on, a token may expire at any time; the client then logs in again',
    'A watch is authorized only when it is created',
    'A member that is behind may decide a permission by its older state',
    'Calls without keys, empty ranges, locks and own passwords may need more than a login',
  ],
  Reconfiguration: [
    'While a member is away, any change of the membership may be rejected as unsafe',
    'A last voter gets one more entry after a removal, so that it has stored the commit index',
  ],
  Limits: [
    'A request within 500 bytes of the size limit may be on either side of it',
    'Nested transactions may share the limit on operations, or each have all of it',
  ],
};

/** What one test passes over, and the check that reports it. */
export const reportedElsewhere: Readonly<Record<string, string>> = {
  'Requests that the store rejects as unsupported, or denies to the user': 'crucible validate',
  'The client recognizes an error by its text, even if it lacks its status code': 'generated-cases',
  'The client drops its token if a member rejects that while authentication is off':
    'generated-cases',
  "The client disarms each member's alarm if a request for all members left some":
    'generated-cases',
  'Concurrent traffic does not compare the leases of a keys-only read': 'generated-cases',
  'The random requests leave out transactions without operations': 'generated-cases',
  'The random requests leave out transactions that write and read the past': 'requests-agreement',
};
