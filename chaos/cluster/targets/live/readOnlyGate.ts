/**
 * The request filter for read-only commands on a live cluster. Only paged reads and watches of new
 * events pass, since an unlimited read or a watch of old revisions can cost a member gigabytes.
 */
import {
  KVService,
  MaintenanceService,
  RangeRequest_SortOrder as SortOrder,
  WatchService,
  type RangeRequest,
  type WatchRequest,
} from '../../../../src/api';
import type { Admission, RequestGate } from '../../../../src/etcd/client';

export const PAGE_KEYS_MAX = 1_000n;
const harmlessCalls = new Set([MaintenanceService.status.path, '/etcdserverpb.Auth/Authenticate']);

export class ReadOnlyGate implements RequestGate {
  admit<Request>(path: string, request: Request): Admission<Request> {
    const refusal = rejectionOf(path, request);
    return refusal === undefined ? { request } : { refusal };
  }

  turn(): Promise<void> {
    return Promise.resolve();
  }

  answered(): void {
    // Read-only requests need no bookkeeping.
  }
}

function rejectionOf(path: string, request: unknown): string | undefined {
  if (harmlessCalls.has(path)) return undefined;
  if (path === KVService.range.path) {
    const { key, rangeEnd, limit, revision, sortOrder } = request as RangeRequest;
    const isPage = rangeEnd.length === 0 || (limit > 0n && limit <= PAGE_KEYS_MAX);
    if (key.length > 0 && isPage && revision === 0n && sortOrder === SortOrder.NONE)
      return undefined;
    return `only pages of at most ${PAGE_KEYS_MAX} keys at the current revision are allowed`;
  }
  if (path === WatchService.watch.path) {
    const { requestUnion } = request as WatchRequest;
    if (requestUnion?.$case !== 'createRequest') return undefined;
    const { startRevision, prevKv } = requestUnion.value;
    return startRevision === 0n && !prevKv ? undefined : 'only watches of new events are allowed';
  }
  return 'this command is read-only';
}
