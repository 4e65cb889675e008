/** For each row of the table, the faulty store that breaks what its title says. */
import {
  WatchResponse,
  type KeyValue,
  type WatchCreateRequest,
  type WatchRequest,
} from '../../../../src/api';
import { combined, type Alteration } from '../../../testing/alteredStores/front';
import { generatedStores, visiting } from '../../../testing/alteredStores/generatedStores';
import type { Row } from '../profiles';

/** Changes one field in one call. */
function changing<Value>(place: string, change: (value: Value) => unknown): Alteration {
  return visiting((call, value, { path }) =>
    `${call} ${path}` === place ? change(value as Value) : value,
  );
}

const longer = (bytes: Buffer): Buffer =>
  bytes.length > 0 ? Buffer.from(`${String(bytes)}z`) : bytes;
const truncated = (bytes: Buffer): Buffer => bytes.subarray(0, 65_536);
const asText = (bytes: Buffer): Buffer => Buffer.from(String(bytes));
const sortsByKeyFor = (target: number): Alteration =>
  changing<number>('KV.Range RangeRequest.sort_target', (one) => (one === target ? 0 : one));
/** Makes a get return the key that a sloppy store would confuse with the requested one. */
const confusing = (pattern: RegExp, replacement: string): Alteration =>
  changing<Buffer>('KV.Range RangeRequest.key', (key) =>
    Buffer.from(key.toString('latin1').replace(pattern, replacement), 'latin1'),
  );
let ticks = 0n;

const IGNORES_REVISION = 'KV.Range ignores RangeRequest.revision';
const STREAM_IGNORES_REVISION = 'KV.RangeStream ignores RangeRequest.revision';
const IGNORES_GUARD = 'KV.Txn ignores TxnRequest.compare';
const IGNORES_LEASE = 'KV.Txn ignores PutRequest.lease';
const IGNORES_START = 'Watch.Watch ignores WatchCreateRequest.start_revision';
const NEVER_COMPACTS = 'KV.Compact does nothing';

/** By the title of a row: the id of a generated store, or a defect of its own. */
const plants: Readonly<Record<string, string | Alteration>> = {
  'one revision for each change': 'KV.Put freezes PutResponse.header.revision',
  'versions, create and mod revisions': 'KV.Range drops RangeResponse.kvs.version',
  'a deletion resets the version and the create revision': changing(
    'KV.Range RangeResponse.kvs.version',
    () => 3n,
  ),
  'each response has the current revision': 'KV.Range freezes RangeResponse.header.revision',
  'a request that changes nothing keeps the revision': changing<bigint>(
    'KV.Range RangeResponse.header.revision',
    (at) => at + ++ticks,
  ),
  'put: a binary value': changing('KV.Put PutRequest.value', asText),
  'put: an empty value': changing<Buffer>('KV.Put PutRequest.value', (value) =>
    value.length > 0 ? value : Buffer.from('null'),
  ),
  'put: a value of 1 MiB': changing('KV.Put PutRequest.value', truncated),
  'put: an empty key is rejected': 'KV.Put does nothing',
  'range: from the key, up to but not including the end': changing(
    'KV.Range RangeRequest.range_end',
    longer,
  ),
  'range: sorted by version': sortsByKeyFor(1),
  'range: sorted before the limit applies': sortsByKeyFor(4),
  'range: a future revision is rejected': IGNORES_REVISION,
  'range: serializable': () => ({
    onRequest: (request) => {
      if (request['serializable']) request['countOnly'] = true;
    },
  }),
  'RangeStream (since etcd 3.7)': 'KV.RangeStream ignores RangeRequest.limit',
  'delete: a missing key changes nothing': 'KV.DeleteRange freezes DeleteRangeResponse.deleted',
  'compact: a compacted revision is rejected': NEVER_COMPACTS,
  'compact: a future revision is rejected': NEVER_COMPACTS,
  'compare: all comparisons must hold': 'KV.Txn shortens TxnRequest.compare',
  'compare: a missing key has mod revision 0': IGNORES_GUARD,
  'compare: a key counts as missing after its deletion, and not before': IGNORES_GUARD,
  'else: the failure branch makes all its writes': 'KV.Txn shortens TxnRequest.failure',
  'several writes have one revision': 'KV.Txn shortens TxnRequest.success',
  'a read sees the writes before it': 'KV.Txn freezes RangeResponse.kvs.value',
  'a range has all its options': 'KV.Txn ignores RangeRequest.keys_only',
  'a negative revision means the newest': changing<bigint>('KV.Txn RangeRequest.revision', (at) =>
    at < 0n ? 1n : at,
  ),
  'a range delete together with a put': 'KV.Txn ignores DeleteRangeRequest.range_end',
  'nested transactions': IGNORES_GUARD,
  'no changes outside the key or the range': changing(
    'Watch.Watch WatchCreateRequest.range_end',
    longer,
  ),
  'no changes from before the watch': earlyStart(),
  'from a past revision': IGNORES_START,
  'one response for all changes of a revision': 'Watch.Watch shortens WatchResponse.events',
  'progress on request': onlyPeriodicProgress(),
  'a put event has the revisions, version and lease of its key': 'Watch.Watch drops Event.kv.lease',
  'a delete event has the revision of the deletion': 'Watch.Watch freezes Event.kv.mod_revision',
  'the header of an event has at least its revision':
    'Watch.Watch freezes WatchResponse.header.revision',
  'a revoked lease has a delete event for each key': changing(
    'Watch.Watch WatchCreateRequest.filters',
    () => [1],
  ),
  'replayed events are the same as live ones': 'Watch.Replay drops Event.kv.value',
  'replayed events have their previous values': 'Watch.Replay drops Event.prev_kv',
  'replayed events are filtered by key and type': 'Watch.Replay ignores WatchCreateRequest.filters',
  'a duplicate id is rejected': 'Lease.LeaseGrant does nothing',
  'a key shows its lease': 'KV.Range drops RangeResponse.kvs.lease',
  'a keys-only read shows the lease': 'KV.Range drops RangeResponse.kvs.lease',
  'a put with an unknown lease is rejected': 'KV.Put ignores PutRequest.lease',
  'revoking an unknown lease is rejected': 'Lease.LeaseRevoke does nothing',
  'a put without a lease detaches the key': () => ({
    onRequest: (request) => {
      if (String(request['value']).endsWith(':2')) request['ignoreLease'] = true;
    },
  }),
  'an unrenewed lease expires and deletes its keys': 'KV.Put ignores PutRequest.lease',
  'time to live: the remaining time falls, and is -1 after a revocation':
    'Lease.LeaseTimeToLive freezes LeaseTimeToLiveResponse.TTL',
  'renewing an unknown lease returns TTL 0': changing(
    'Lease.LeaseKeepAlive LeaseKeepAliveResponse.TTL',
    () => 300n,
  ),
  'linearizable member list': 'Cluster.MemberList does nothing',
  'promoting an unknown member is rejected': 'Cluster.MemberPromote does nothing',
  'compact: the response has the current revision':
    'KV.Compact freezes CompactionResponse.header.revision',
  'a transfer of leadership to an unknown member is rejected':
    'Maintenance.MoveLeader does nothing',
  defragment: visiting(
    (_, value, { name }) => ({ dbSize: 9_000_000n, dbSizeInUse: 1n })[name] ?? value,
  ),
  'hash of the database': 'Maintenance.Hash freezes HashResponse.hash',
  'headers name the cluster, the member and the term':
    'KV.Range drops RangeResponse.header.member_id',
  'a user may do only what its roles permit': changing(
    'Auth.RoleGrantPermission Permission.permType',
    () => 2,
  ),
  'each revision has the writes up to it, and no later one': changing<bigint>(
    'KV.Range RangeRequest.revision',
    (at) => at && at - 1n,
  ),
  'the current revision can be read, and the next cannot': IGNORES_REVISION,
  'range: the keys on both sides of a separator': confusing(/a\/$/, 'a'),
  'delete: the keys on both sides of each bound': changing(
    'KV.DeleteRange DeleteRangeRequest.range_end',
    longer,
  ),
  'from each revision: its event, and no earlier one': startingLater(),
  'from the revision of a compaction, and from the one before': startingLater(),
  'one of several concurrent grants of an id succeeds': racy('leaseGrant', 'ID'),
  'one of several concurrent additions of a user succeeds': racy('userAdd', 'name'),
  'one of several concurrent additions of a role succeeds': racy('roleAdd', 'name'),
  'one of several API servers that race on compact_rev_key wins': racy('txn', 'compare'),

  'keys with ordinary names': IGNORES_REVISION,
  'keys that are prefixes of each other': confusing(/web$/, 'web-2'),
  'keys that differ in case': confusing(/Web/, 'web'),
  'keys with _ or %': confusing(/_/, 'x'),
  'keys with _': confusing(/_/, 'x'),
  'keys with punctuation': confusing(/\\/, ''),
  'keys with repeated slashes or dots': confusing(/\/\//, '/'),
  'keys that are long, or not ASCII': confusing(/(?<=.{255}).+/, ''),
  'keys with the bytes 0x00 and 0xff': confusing(/\xff/, '?'),
  'keys that are older than the last compaction': losesOldPreviousValues(),
  'events of concurrent writes are in the order of revisions': changing<unknown[]>(
    'Watch.Watch WatchResponse.events',
    (events) => events.toReversed(),
  ),
  'a watch that starts during writes gets each event once': IGNORES_START,
  'a watch goes on when another one on its stream is canceled': changing<bigint>(
    'Watch.Watch WatchCancelRequest.watch_id',
    (id) => id + 1n,
  ),
  'progress does not overtake events': (rpc) => ({
    onRequest: (request) =>
      rpc === 'watch' &&
      (request as Partial<WatchRequest>).requestUnion?.$case === 'progressRequest'
        ? { ...WatchResponse.create({ watchId: -1n, header: { revision: 2n ** 40n } }) }
        : undefined,
  }),
  'a list during writes has the keys of its revision':
    'KV.Range freezes RangeResponse.header.revision',
  'a get during a creation has the key if it has its revision':
    'KV.Range freezes RangeResponse.header.revision',
  'one of several concurrent conditional writes succeeds': IGNORES_GUARD,

  'create: a lease has at least the requested TTL': changing(
    'Lease.LeaseGrant LeaseGrantRequest.TTL',
    () => 60n,
  ),
  'RangeStream: pages of many objects, at the revision of the first': STREAM_IGNORES_REVISION,
  'RangeStream: a future revision is rejected': STREAM_IGNORES_REVISION,
  'RangeStream: a compacted list is rejected or still right': STREAM_IGNORES_REVISION,
  'the watch cache gets all events without prev_kv (since 1.38)': changing<WatchCreateRequest>(
    'Watch.Watch WatchRequest.create_request',
    (watch) => (watch && !watch.prevKv ? { ...watch, filters: [1] } : watch),
  ),
  'create, then get': 'KV.Txn does nothing',
  'create: an object that exists is kept': IGNORES_GUARD,
  'create: the response has the revision of the object': 'KV.Txn drops TxnResponse.header.revision',
  'create: a binary object of 1 MiB': changing('KV.Txn PutRequest.value', asText),
  'create: an object with a TTL expires': IGNORES_LEASE,
  'get: a missing object has the current revision':
    'KV.Range freezes RangeResponse.header.revision',
  'get: a past revision': IGNORES_REVISION,
  update: 'KV.Txn ignores Compare.mod_revision',
  'update: revision 0 creates a missing object': IGNORES_GUARD,
  'update: a conflict returns the current object': 'KV.Txn ignores TxnRequest.failure',
  'update: a deleted object is not found': IGNORES_GUARD,
  'update: a TTL makes the object expire': IGNORES_LEASE,
  'update: a new lease replaces the old one': 'Lease.LeaseGrant freezes LeaseGrantResponse.ID',
  delete: changing('KV.Txn DeleteRangeRequest.key', longer),
  'delete: a conflict returns the current object': 'KV.Txn ignores TxnRequest.failure',
  'delete: a deleted object is not found': IGNORES_GUARD,
  'update and delete without a failure branch (since 1.38)': IGNORES_GUARD,
  'a conflict without a failure branch has the revision of its cause (since 1.38)': () => ({
    onResponse: (response) => {
      if (response['succeeded'] === false) Object.assign(response['header']!, { revision: 1n });
    },
  }),
  'a watch of compact_rev_key has the compacted revision': 'Watch.Watch drops Event.kv.value',
  'in the order of bytes': changing('KV.Range RangeRequest.sort_target', () => 2),
  'one namespace, beside others with a similar name': changing(
    'KV.Range RangeRequest.range_end',
    longer,
  ),
  'a page has the count of all objects': 'KV.Range drops RangeResponse.count',
  'the next page is read at the revision of the first': IGNORES_REVISION,
  'a past revision': IGNORES_REVISION,
  'a future revision is rejected': IGNORES_REVISION,
  count_only: 'KV.Range drops RangeResponse.count',
  keys_only: 'KV.Range shortens RangeResponse.kvs',
  'RangeStream (optional)': 'KV.RangeStream ignores RangeRequest.limit',
  'an update has the previous object': 'Watch.Watch drops Event.prev_kv',
  'a deletion has the previous object, and its own revision':
    'Watch.Watch drops Event.kv.mod_revision',
  'only a new object has equal create and mod revisions':
    'Watch.Watch freezes Event.kv.create_revision',
  'one object': changing('Watch.Watch WatchCreateRequest.range_end', () => Buffer.from('\0')),
  'one namespace, and none with a similar name': changing(
    'Watch.Watch WatchCreateRequest.range_end',
    () => Buffer.from('\0'),
  ),
  'an expiry is a deletion': 'Watch.Watch drops Event.type',
  'from a compacted revision: canceled as compacted, or complete': IGNORES_START,
  'one API server wins each round on compact_rev_key': IGNORES_GUARD,
  'a compacted list is rejected or still right, and current objects stay': IGNORES_REVISION,
  'a compaction removes the old revisions (optional)': NEVER_COMPACTS,
  'the status has a version whose watch progress Kubernetes trusts':
    'Maintenance.Status drops StatusResponse.version',
};

/** Ignores progress requests, and turns the bench's interval of 1 s into the usual one of 5 s. */
function onlyPeriodicProgress(): Alteration {
  const ignoring = generatedStores.find(
    ({ id }) => id === 'Watch.Watch ignores WatchRequest.progress_request',
  )!;
  let count = 0;
  const slow: Alteration = (rpc) => ({
    onResponse: (message) => {
      const response = message as unknown as WatchResponse;
      if (rpc !== 'watch' || response.created || response.events.length > 0) return;
      // The previous revision makes the notification useless for the row.
      if (++count % 5 > 0) response.header!.revision -= 1n;
    },
  });
  return combined([ignoring.create(), slow]);
}

function startingLater(): Alteration {
  return changing<bigint>('Watch.Watch WatchCreateRequest.start_revision', (at) => at && at + 1n);
}

/** From its third request on, a call no longer claims what this field names. */
function racy(call: string, field: string): Alteration {
  let count = 0;
  const others = { ID: () => 0n, name: () => `racer-${count}`, compare: () => [] };
  return (rpc) => ({
    onRequest: (request) => {
      if (rpc === call && ++count > 2) request[field] = others[field as keyof typeof others]();
    },
  });
}

function losesOldPreviousValues(): Alteration {
  let compacted = 0n;
  return visiting((_, value, { path }) => {
    if (path === 'CompactionRequest.revision') compacted = value as bigint;
    const previous = path === 'Event.prev_kv' ? (value as KeyValue | undefined) : undefined;
    return previous && previous.modRevision < compacted ? undefined : value;
  });
}

/** Starts each watch at the latest revision, instead of after it. */
function earlyStart(): Alteration {
  let latest: unknown;
  return visiting((_, value, { name, path }) => {
    if (path === 'PutResponse.header.revision') latest = value;
    return name === 'start_revision' ? latest : value;
  });
}

/** A row without an entry gets the stores that lack the very field or call of its source. */
export function plantsOf({ title, source }: Row): readonly Alteration[] {
  const plant = plants[title];
  if (typeof plant === 'function') return [plant];
  const ownIds = new RegExp(`^${source} does nothing|(?:ignores|drops) ${source}$`);
  return generatedStores
    .filter(({ id }) => (plant === undefined ? ownIds.test(id) : id === plant))
    .map(({ create }) => create());
}
