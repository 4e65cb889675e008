/** Bounds the revision at which a request can have taken effect, by the responses around it. */
import { countWhile } from '../../../../../src/base/helpers/countWhile';
import type { Served } from './recording';

export class RealTime {
  /** The responses that raised the highest known revision, in the order of their arrival. */
  private readonly rising: Served[] = [];
  /** The writes that no write with a lower revision began after, in the order of their starts. */
  private readonly writes: Served[] = [];

  /** `responses` are those whose revision can be trusted, and `writes` took one of their own. */
  constructor(responses: readonly Served[], writes: readonly Served[]) {
    for (const response of responses.toSorted((a, b) => a.endMs - b.endMs))
      if (response.reply.revision > (this.rising.at(-1)?.reply.revision ?? 1))
        this.rising.push(response);
    for (const write of writes.toSorted((a, b) => b.startMs - a.startMs))
      if (write.reply.revision < (this.writes.at(-1)?.reply.revision ?? Infinity))
        this.writes.push(write);
    this.writes.reverse();
  }

  /** Returns the response with the highest revision of those that had arrived by this time. */
  newestBefore(atMs: number): Served | undefined {
    return this.rising[countWhile(this.rising, ({ endMs }) => endMs < atMs) - 1];
  }

  /** The store had at least this revision at that time. */
  floorAt(atMs: number): number {
    return this.newestBefore(atMs)?.reply.revision ?? 1;
  }

  /** The store had at most this revision at that time, since a later write got the next one. */
  ceilingAt(atMs: number): number {
    const later = this.writes[countWhile(this.writes, ({ startMs }) => startMs <= atMs)];
    return (later?.reply.revision ?? Infinity) - 1;
  }
}
