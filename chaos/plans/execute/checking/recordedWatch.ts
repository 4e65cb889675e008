/** What a watch of a plan has delivered, which is all that its checks need. */
import type { OracleEvent } from '../../../../models/oracle/naiveModel';
import type { WatchEnd } from '../../../../src/etcd/client';
import type { Request } from '../../format/plan';
import type { WatchAudit } from './watchAudit';

export type WatchRequest = Extract<Request, { f: 'watch' }>;

export interface RecordedWatch {
  readonly request: WatchRequest;
  readonly stream: RecordedStream;
  readonly id: bigint;
  readonly sentMs: number;
  /** The first revision whose events are due. */
  readonly start: number;
  readonly events: OracleEvent[];
  /** Each progress notification, with the number of events that came before it. */
  readonly notifications: { readonly revision: number; readonly count: number }[];
  /** Why the store cancelled the watch, unless the client had asked for that. */
  cancellation?: { readonly reason: string; readonly compacted: number };
  isUnwatched?: boolean;
  /** Whether the last response announced a further fragment. */
  isIncomplete?: boolean;
  wasFragmented?: boolean;
  /** The store's revision at the creation, and how many events had come when progress was asked. */
  readonly createdAt: number;
  countAtRequest?: number;
  /** The first revision whose events came in several responses that were no fragments. */
  splitRevision?: number;
}

export interface RecordedStream {
  readonly audit: WatchAudit;
  hasEnded: boolean;
  /** How the stream ended, unless the plan closed it. */
  end?: WatchEnd;
}
