/** Joins what several watches have delivered into one log of changes, which may have holes. */
import type { OracleEvent } from '../../../../../models/oracle/naiveModel';
import type { RecordedWatch } from './recording';

/** The events of one revision, as one watch has delivered them. */
export interface Change {
  readonly revision: number;
  readonly events: readonly OracleEvent[];
  readonly member: string;
  readonly seenMs: number;
}

/** The revisions for which a watch has delivered every event that it is going to. */
interface Span {
  readonly first: number;
  last: number;
}

export function changesOf({ member, batches }: RecordedWatch): readonly Change[] {
  return batches.flatMap(({ events: all, atMs: seenMs }) =>
    [...Map.groupBy(all, ({ kv }) => kv.mod)].map(([revision, events]) => {
      return { revision, events, member, seenMs };
    }),
  );
}

export class ChangeLog {
  /** For each revision, the change that was delivered first. */
  readonly changes = new Map<number, Change>();
  private readonly spans: Span[] = [];

  constructor(watches: readonly RecordedWatch[]) {
    for (const watch of watches.toSorted((a, b) => a.start - b.start)) {
      const changes = changesOf(watch);
      for (const change of changes) {
        const earlier = this.changes.get(change.revision);
        if (earlier === undefined || change.seenMs < earlier.seenMs)
          this.changes.set(change.revision, change);
      }
      if (changes.length > 0) this.extend(watch.start, changes.at(-1)!.revision);
    }
  }

  /** Whether the log has every change from the first of these revisions to the last. */
  covers(first: number, last = first): boolean {
    return this.spans.some((span) => span.first <= first && last <= span.last);
  }

  /** The revisions up to the first hole; undefined if no event was delivered. */
  get firstSpan(): Readonly<Span> | undefined {
    return this.spans[0];
  }

  private extend(first: number, last: number): void {
    const previous = this.spans.at(-1);
    if (previous === undefined || first > previous.last + 1) this.spans.push({ first, last });
    else previous.last = Math.max(previous.last, last);
  }
}
