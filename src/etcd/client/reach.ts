/**
 * Determines what a request touches: keys, leases, bytes written, and reads at old revisions.
 *
 * A `RequestGate` uses this to admit requests, so it must be complete. For other RPCs `usageOf`
 * returns undefined, and a gate that admits only known requests blocks them.
 */
import {
  KVService,
  LeaseService,
  WatchService,
  type DeleteRangeRequest,
  type LeaseGrantRequest,
  type LeaseRevokeRequest,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  type TxnRequest,
  type WatchRequest,
} from '../../api';

/** A key range. An empty `end` selects only `key`; an `end` of `\0` selects all from `key` on. */
export interface Interval {
  readonly key: Buffer;
  readonly end: Buffer;
}

export interface RequestUsage {
  readonly keys: readonly Interval[];
  /** Ids of the leases that the request uses. In a grant, 0 lets the store choose the id. */
  readonly leases: readonly bigint[];
  readonly writes: boolean;
  /** Whether any read specifies a revision. */
  readonly readsPast: boolean;
  /** Total size of the keys and values to be written. */
  readonly writtenBytes: number;
}

const noUsage: RequestUsage = {
  keys: [],
  leases: [],
  writes: false,
  readsPast: false,
  writtenBytes: 0,
};

/** Returns what a request touches; undefined for RPCs other than key, lease and watch calls. */
export function usageOf(path: string, request: unknown): RequestUsage | undefined {
  switch (path) {
    case KVService.range.path:
    case KVService.rangeStream.path:
      return rangeUsage(request as RangeRequest);
    case KVService.put.path:
      return putUsage(request as PutRequest);
    case KVService.deleteRange.path:
      return deleteUsage(request as DeleteRangeRequest);
    case KVService.txn.path:
      return txnUsage(request as TxnRequest);
    case LeaseService.leaseGrant.path:
    case LeaseService.leaseRevoke.path:
    case LeaseService.leaseKeepAlive.path:
    case LeaseService.leaseTimeToLive.path:
      return { ...noUsage, leases: [(request as LeaseGrantRequest | LeaseRevokeRequest).ID] };
    case WatchService.watch.path:
      return watchUsage(request as WatchRequest);
    default:
      return undefined;
  }
}

/** Whether all keys in the interval start with the prefix. */
export function isWithin({ key, end }: Interval, prefix: Buffer, prefixEnd: Buffer): boolean {
  if (!key.subarray(0, prefix.length).equals(prefix)) return false;
  if (end.length === 0) return true;
  const isFromKey = end.length === 1 && end[0] === 0;
  return !isFromKey && Buffer.compare(end, prefixEnd) <= 0;
}

function rangeUsage({ key, rangeEnd, revision }: RangeRequest): RequestUsage {
  return { ...noUsage, keys: [{ key, end: rangeEnd }], readsPast: revision > 0n };
}

function putUsage({ key, value, lease }: PutRequest): RequestUsage {
  return {
    ...noUsage,
    keys: [{ key, end: Buffer.alloc(0) }],
    leases: lease === 0n ? [] : [lease],
    writes: true,
    writtenBytes: key.length + value.length,
  };
}

function deleteUsage({ key, rangeEnd }: DeleteRangeRequest): RequestUsage {
  return { ...noUsage, keys: [{ key, end: rangeEnd }], writes: true, writtenBytes: key.length };
}

function txnUsage({ compare, success, failure }: TxnRequest): RequestUsage {
  const comparedRanges = compare.map(({ key, rangeEnd }) => ({ key, end: rangeEnd }));
  const nested = [...success, ...failure].map(opUsage);
  return {
    keys: [...comparedRanges, ...nested.flatMap(({ keys }) => keys)],
    leases: nested.flatMap(({ leases }) => leases),
    writes: nested.some(({ writes }) => writes),
    readsPast: nested.some(({ readsPast }) => readsPast),
    writtenBytes: nested.reduce((sum, part) => sum + part.writtenBytes, 0),
  };
}

function opUsage({ request }: RequestOp): RequestUsage {
  switch (request?.$case) {
    case 'requestRange':
      return rangeUsage(request.value);
    case 'requestPut':
      return putUsage(request.value);
    case 'requestDeleteRange':
      return deleteUsage(request.value);
    case 'requestTxn':
      return txnUsage(request.value);
    default:
      return noUsage;
  }
}

function watchUsage({ requestUnion }: WatchRequest): RequestUsage {
  if (requestUnion?.$case !== 'createRequest') return noUsage;
  const { key, rangeEnd } = requestUnion.value;
  return { ...noUsage, keys: [{ key, end: rangeEnd }] };
}
