/**
 * A sans-I/O list-and-watch loop, like an apiserver's watch cache and its informers: a paginated
 * list, then a watch from the next revision. A disconnected watch resumes where it stopped. A watch
 * that is canceled, by compaction or otherwise, starts again with a list.
 */
import type { RecordedCompletion, WatchRequest, WatchResponse } from '../../history';
import type { Interval } from './objects';
import { PagedList } from './pages';
import { isCompacted, type KubernetesRequest } from './requests';

export interface InformerOptions {
  /** The keys to watch. `end` is omitted only when watching Kubernetes' single compaction key. */
  readonly interval: Pick<Interval, 'key'> & Partial<Interval>;
  /** Number of objects per page. */
  readonly limit: number;
  /** Whether to request progress notifications, as the watch cache does. */
  readonly wantsProgress: boolean;
  /** Whether to stream the list, as Kubernetes does since 1.37. Default false. */
  readonly isStream?: boolean;
  /** Whether to ask for previous values; the watch cache of 1.38 does not. Default true. */
  readonly wantsPrevious?: boolean;
}

/** Whether Kubernetes trusts the progress notifications of this etcd version. */
export function trustsProgress(version: string): boolean {
  const [, release, suffix] = /^\s*v?(\d+\.\d+\.\d+)([-+]\S+)?\s*$/.exec(version) ?? [];
  if (release === undefined) return false;
  // A pre-release comes before its release.
  const orderMin = suffix?.startsWith('-') ? 1 : 0;
  const isAtLeast = (minimum: string): boolean =>
    release.localeCompare(minimum, 'en', { numeric: true }) >= orderMin;
  return isAtLeast('3.5.13') || (isAtLeast('3.4.31') && !isAtLeast('3.5.0'));
}

export class Informer {
  /** The revision up to which all changes were received; 0 until the list is complete. */
  revision = 0;
  private pages: PagedList;

  constructor(private readonly options: InformerOptions) {
    this.pages = new PagedList(options);
  }

  /** Returns the request for the next page; undefined when it is time to watch. */
  next(): KubernetesRequest | undefined {
    return this.revision > 0 ? undefined : this.pages.next();
  }

  observe(completion: RecordedCompletion): void {
    // List again after a compaction, or if the pages disagree on the revision to watch from.
    if (isCompacted(completion) || !this.pages.observe(completion)) this.relist();
    else if (this.pages.next() === undefined) this.revision = this.pages.revision;
  }

  /** Returns the request for the watch that follows the list. */
  watch(): WatchRequest {
    const { interval, wantsProgress, wantsPrevious = true } = this.options;
    const progress = wantsProgress ? { progressNotify: true } : {};
    const previous = interval.end === undefined || !wantsPrevious ? {} : { prevKv: true };
    return { ...interval, revision: this.revision + 1, ...previous, ...progress };
  }

  /** Handles a watch response. Returns false if the watch has ended. */
  onWatchResponse({ events, rev, isProgress, isCanceled }: WatchResponse): boolean {
    if (isCanceled === true) {
      this.relist();
      return false;
    }
    const lastRevision = events.at(-1)?.rev ?? (isProgress === true ? rev : 0);
    this.revision = Math.max(this.revision, lastRevision);
    return true;
  }

  relist(): void {
    this.revision = 0;
    this.pages = new PagedList({ ...this.options, isStream: this.pages.isStream });
  }
}
