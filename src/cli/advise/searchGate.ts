/**
 * The request filter of `advise`. Beyond what `ReadOnlyGate` admits, it admits two reads of history
 * whose cost is bounded: one key at an old revision, and a watch of the last few revisions. It also
 * admits the member list, and hashes while `admitsHashes` is set.
 */
import { ReadOnlyGate } from '../../../chaos';
import {
  ClusterService,
  KVService,
  MaintenanceService,
  WatchService,
  type RangeRequest,
  type RangeResponse,
  type WatchRequest,
} from '../../api';
import type { Admission, RequestGate } from '../../etcd/client';

/** A member loads every revision from the start of a watch to the present, all at once. */
export const RECENT_REVISIONS_MAX = 48;

export class SearchGate implements RequestGate {
  /** A hash blocks the writes of its member, so it is only for a cluster that rejects them. */
  admitsHashes = false;
  private readonly readOnly = new ReadOnlyGate();
  private newestRevision: bigint | undefined;

  admit<Request>(path: string, request: Request): Admission<Request> {
    if (path === ClusterService.memberList.path) return { request };
    if (path === MaintenanceService.hashKv.path && this.admitsHashes) return { request };
    return this.isBoundedHistory(path, request) ? { request } : this.readOnly.admit(path, request);
  }

  turn(): Promise<void> {
    return Promise.resolve();
  }

  answered(path: string, _request: unknown, response: unknown): void {
    if (path !== KVService.range.path) return;
    this.newestRevision = (response as RangeResponse).header?.revision;
  }

  private isBoundedHistory(path: string, request: unknown): boolean {
    if (path === KVService.range.path) return (request as RangeRequest).rangeEnd.length === 0;
    if (path !== WatchService.watch.path || this.newestRevision === undefined) return false;
    const { requestUnion } = request as WatchRequest;
    if (requestUnion?.$case !== 'createRequest') return false;
    const { startRevision, prevKv } = requestUnion.value;
    const isRecent = this.newestRevision - startRevision < RECENT_REVISIONS_MAX;
    return startRevision > 0n && isRecent && !prevKv;
  }
}
