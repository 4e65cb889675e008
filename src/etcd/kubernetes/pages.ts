/**
 * A paginated list. All pages are read at the first page's revision. If that is compacted, the rest
 * is read at a new revision, like the apiserver's inconsistent continue tokens.
 */
import type { RangeOutput, RecordedCompletion } from '../../history';
import type { Interval } from './objects';
import { isCompacted, isUnimplemented, type KubernetesRequest } from './requests';

export interface PagesOptions {
  readonly interval: Pick<Interval, 'key'> & Partial<Interval>;
  /** Number of objects per page; 0 means no limit. */
  readonly limit: number;
  /** The limit of the pages after the first. Default: the same. */
  readonly restLimit?: number;
  /** The revision to read at. Default: the latest. */
  readonly revision?: number;
  /** Whether to request the pages as streams, until the store says it has none. Default false. */
  readonly isStream?: boolean;
}

export class PagedList {
  /** Revision shared by all pages of the list; 0 until the first page arrives. */
  revision: number;
  isStream: boolean;
  private nextKey: string;
  private hasMore = true;

  constructor(private readonly options: PagesOptions) {
    this.revision = options.revision ?? 0;
    this.isStream = options.isStream ?? false;
    this.nextKey = options.interval.key;
  }

  /** Returns the request for the next page; undefined when the list is complete. */
  next(): KubernetesRequest | undefined {
    const { interval, limit: first, restLimit = first } = this.options;
    if (!this.hasMore) return undefined;
    const limit = this.nextKey === interval.key ? first : restLimit;
    const { revision, isStream } = this;
    const { end } = interval;
    const value = { ...(end && { end }), limit, ...(revision > 0 ? { revision } : {}) };
    return { f: isStream ? 'rangeStream' : 'range', key: this.nextKey, value };
  }

  /** Handles a page response. Returns false if the list must be abandoned. */
  observe(completion: RecordedCompletion): boolean {
    if (this.isStream && isUnimplemented(completion)) {
      this.isStream = false;
      return true;
    }
    const isFirstPage = this.nextKey === this.options.interval.key;
    if (isCompacted(completion) && !isFirstPage) {
      this.revision = 0;
      return true;
    }
    if (completion.type !== 'ok') return false;
    const { kvs, count, more } = completion.value as RangeOutput;
    if (this.revision === 0) this.revision = completion.rev ?? 0;
    this.hasMore = kvs.length > 0 && (this.isStream ? more : kvs.length < count);
    this.nextKey = `${kvs.at(-1)?.key}\0`;
    return this.revision > 0;
  }
}
