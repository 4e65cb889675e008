/**
 * Reads all changes of a store, in order, from one member: a watch from the first revision.
 *
 * The checker uses the changes to decide which indeterminate operations took effect. This also
 * tests the watch itself, since every member must deliver the same changes in the same order.
 */
import { pauseResponsively } from '../../../time/wait';
import type {
  EtcdClient,
  Vocabulary,
  WatchHandlers,
  WatchInit,
  WatchStream,
} from '../../../../src/etcd/client';
import { decodeRegister } from '../../../../src/etcd/client/registerOperations';
import type { WatchedChange } from '../../../../src/history';
import {
  rangeOfRun,
  keyIn,
  writeMarker,
  historyRevision,
  revisionInStore,
  type StoreScope,
} from '../../../cluster/targets/storeScope';

export interface ReadChangesOptions {
  readonly client: EtcdClient;
  readonly endpoint: number;
  /** The last revision to read. Unless the store is shared, an event must have this revision. */
  readonly revision: number;
  /** Determines how values are decoded: registers hold JSON. */
  readonly vocabulary: Vocabulary;
  readonly scope: StoreScope;
  readonly limitMs: number;
  /** Aborts the read, which then returns no changes. */
  readonly signal: AbortSignal;
}

export type ChangesRead =
  | {
      readonly changes: readonly WatchedChange[];
      readonly problem?: string;
      /** Whether the problem is a duplicate event rather than an out-of-order one. */
      readonly isRepeated?: boolean;
    }
  | { readonly changes?: undefined; readonly reason: string };

/** The revision of an empty store, and that of its first change. */
const EMPTY_REVISION = 1;
export const FIRST_CHANGE = 2;

export type RawWatchEvents = Parameters<WatchHandlers['onResponse']>[0]['events'];

/** Collects the events of a watch and detects duplicates and reordering. */
export class ChangeCollector {
  readonly changes: WatchedChange[] = [];
  /** Revision of the newest change. */
  lastRevision = 0;
  /** All revisions that the run created, inside or outside this scope. */
  readonly revisions = new Set<number>();
  /** The first duplicate or reordering. */
  violation: string | undefined;
  private isRepeated = false;
  private readonly seenEvents = new Set<string>();

  constructor(
    private readonly vocabulary: Vocabulary,
    private readonly scope: StoreScope,
  ) {}

  add(events: RawWatchEvents): void {
    for (const { type, kv } of events) {
      if (!kv) continue;
      const rev = historyRevision(this.scope, kv.modRevision);
      const storedKey = kv.key.toString('utf8');
      const scopedKey = keyIn(this.scope, storedKey);
      const key = scopedKey ?? storedKey;
      if (this.violation === undefined && this.seenEvents.has(`${rev} ${key}`)) {
        this.violation = `the change of ${key} at revision ${rev} was delivered twice`;
        this.isRepeated = true;
      }
      if (rev < this.lastRevision)
        this.violation ??= `revision ${rev} came after revision ${this.lastRevision}`;
      this.seenEvents.add(`${rev} ${key}`);
      this.lastRevision = Math.max(this.lastRevision, rev);
      this.revisions.add(rev);
      // Skip the run's bookkeeping keys, which are not part of the workload.
      if (scopedKey === undefined) continue;
      // In the generated enum, DELETE is 1.
      const isDeletion = Number(type) === 1;
      const text = kv.value.toString('utf8');
      const decode = this.vocabulary === 'register' ? decodeRegister : String;
      this.changes.push({ rev, key, value: isDeletion ? null : decode(text) });
    }
  }

  /** Returns the watch that delivers the changes that are still missing. */
  nextWatch(): WatchInit {
    const revision = revisionInStore(this.scope, Math.max(FIRST_CHANGE, this.lastRevision + 1));
    return { ...rangeOfRun(this.scope), revision };
  }

  read(): ChangesRead {
    const { changes, violation: problem, isRepeated } = this;
    return problem === undefined ? { changes } : { changes, problem, isRepeated };
  }
}

/** Delay before a watch resumes after a disconnect. */
export const REOPEN_MS = 200;

/** Returns the changes or why they are unavailable. `problem` reports a duplicate or reordering. */
export async function readChanges(options: ReadChangesOptions): Promise<ChangesRead> {
  const { client, endpoint, vocabulary, scope, limitMs, signal } = options;
  if (options.revision <= EMPTY_REVISION) return { changes: [] };
  const abortedResult = { reason: 'the run was stopped before the change log was read' };
  if (signal.aborted) return abortedResult;
  // On a shared store the last revision may be outside our range, so write a marker key.
  const markerRevision = scope.root === '' ? undefined : await writeMarker(client, scope, endpoint);
  const toRevision = markerRevision ?? options.revision;
  return new Promise((resolve) => {
    const collector = new ChangeCollector(vocabulary, scope);
    let isOver = false;
    let stream: WatchStream;
    let reopenTimer: NodeJS.Timeout | undefined;
    const finish = (read: ChangesRead): void => {
      isOver = true;
      over.abort();
      clearTimeout(reopenTimer);
      signal.removeEventListener('abort', onAbort);
      stream.close();
      resolve(read);
    };
    const onAbort = (): void => finish(abortedResult);
    signal.addEventListener('abort', onAbort);
    const over = new AbortController();
    void pauseResponsively(limitMs, over.signal).then(() => {
      if (isOver) return;
      const progress = `revision ${collector.lastRevision} of ${toRevision}`;
      finish({ reason: `the watch reached only ${progress} within ${limitMs} ms` });
    });
    const handlers: WatchHandlers = {
      onResponse: ({ events, canceled, compactRevision, cancelReason }) => {
        if (isOver) return;
        if (canceled) {
          const reason = compactRevision > 0n ? `compacted at ${compactRevision}` : cancelReason;
          finish({ reason: `the watch was canceled: ${reason}` });
          return;
        }
        collector.add(events);
        if (collector.lastRevision >= toRevision) finish(collector.read());
      },
      onEnd: ({ code, error }) => {
        if (isOver) return;
        // Connections can drop on a busy machine, so resume the watch as real clients do.
        if (code === 'unavailable') reopenTimer = setTimeout(openWatch, REOPEN_MS);
        else finish({ reason: `the watch ended: ${error}` });
      },
    };
    const openWatch = (): void => {
      stream = client.watch(handlers, { endpoint });
      stream.create(collector.nextWatch());
    };
    openWatch();
  });
}
