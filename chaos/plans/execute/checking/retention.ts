/** Bounds what a store may have compacted without a request of the plan. */
import type { Limits } from '../../format/flags';

/** etcd samples its revision ten times in each period of retention. */
const SURE_SHARE = 0.9;

export class Retention {
  /** The store had at most each revision at its time. The oldest comes first. */
  private readonly samples: { readonly atMs: number; readonly revision: number }[] = [];

  /** The highest revision that a chore beside the plan's requests has asked to compact. */
  private choreMax = -1;

  constructor(private readonly limits: Limits) {}

  note(atMs: number, revision: number): void {
    if (this.limits.compactsItself) this.samples.push({ atMs, revision });
  }

  noteChore(revision: number): void {
    this.choreMax = Math.max(this.choreMax, revision);
  }

  /** Returns the highest revision that may be compacted by now, in a store that has `newest`. */
  compactedMax(nowMs: number, newest: number): number {
    return Math.max(this.choreMax, this.byFlags(nowMs, newest));
  }

  private byFlags(nowMs: number, newest: number): number {
    const { compactsItself, retainedMs, retainedRevisions } = this.limits;
    if (!compactsItself) return -1;
    if (retainedRevisions > 0) return newest - retainedRevisions;
    const sinceMs = nowMs - SURE_SHARE * retainedMs;
    return this.samples.find(({ atMs }) => atMs > sinceMs)?.revision ?? Infinity;
  }
}
