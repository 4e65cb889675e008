/**
 * One watch at one member, on its own connection. Every event must arrive once and in order,
 * whatever happens to the member or to the reader. A connection may end without a defect, as when a
 * ping times out on a busy machine. The reader then resumes after the last event, like a real
 * client; only events missing after that are lost.
 */
import type { EtcdClient, WatchInit, WatchStream } from '../../../../src/etcd/client';
import type { Stage } from '../../../stage';
import { untilIdle } from '../../../time/untilIdle';
import { storeClient } from '../../../cluster/targets/storeClient';
import type { StoreAccess } from '../../../cluster/targets/target';

const REOPEN_MS = 200;
/** Number of 2.5 s periods without events before giving up; a long backlog is slow to arrive. */
const QUIET_ROUNDS = 12;

export class EventReader implements Disposable {
  readonly problems: string[] = [];
  /** The error that last ended the connection, which has been or will be reopened. */
  interrupted: string | undefined;
  seen = 0;
  isReady = false;
  /** Why the watch cannot resume after an interruption; missed events are then unknown. */
  private resumeError: string | undefined;
  private isOpen = false;
  private isClosed = false;
  private isPaused = false;
  private reopenTimer: NodeJS.Timeout | undefined;
  /** Revision of the newest event, or the revision at which the watch started. */
  private lastRevision = 0;
  private readonly client: EtcdClient;
  private stream: WatchStream;

  constructor(
    readonly name: string,
    clientUrl: string,
    access: StoreAccess,
    private readonly range: Pick<WatchInit, 'key' | 'end'>,
  ) {
    // Use a separate connection, since streams on one connection share buffers.
    this.client = storeClient([clientUrl], access);
    this.stream = this.open();
  }

  setPaused(isPaused: boolean): void {
    this.isPaused = isPaused;
    this.stream[isPaused ? 'pause' : 'resume']();
  }

  [Symbol.dispose](): void {
    this.isClosed = true;
    clearTimeout(this.reopenTimer);
    this.stream.close();
    this.client.close();
  }

  /** Returns the problems with the delivered events, given that `count` were expected. */
  problemsFor(count: number): readonly string[] {
    const isShort = this.seen !== count && this.doubt === undefined;
    const countProblem = isShort ? [`${this.name}: ${this.seen} of ${count} events`] : [];
    return [...this.problems.slice(0, 3), ...countProblem];
  }

  /** Why it is unknown whether events were lost; undefined if the result is conclusive. */
  get doubt(): string | undefined {
    const { name, resumeError: refusal, isOpen, interrupted } = this;
    if (refusal !== undefined) return `${name} could not resume: ${refusal}`;
    if (isOpen || interrupted === undefined) return undefined;
    return `${name} was interrupted and could not reconnect: ${interrupted}`;
  }

  async ping(): Promise<boolean> {
    return (await this.client.range({ key: 'still' }, { timeoutMs: 5_000 })).type === 'ok';
  }

  private open(): WatchStream {
    const stream: WatchStream = this.client.watch({
      onResponse: ({ header, events, created, canceled, compactRevision, cancelReason }) => {
        if (created) {
          this.isReady = true;
          this.isOpen = !canceled;
          if (this.lastRevision === 0) this.lastRevision = Number(header?.revision ?? 0n);
        }
        for (const { kv } of events) this.observe(Number(kv?.modRevision ?? 0));
        if (!canceled) return;
        // The store may compact missed events while we are disconnected; that is not a defect.
        const wasCompacted = compactRevision > 0n && this.interrupted !== undefined;
        if (wasCompacted) this.resumeError = `revision ${this.lastRevision + 1} is compacted`;
        else this.problems.push(`${this.name} was canceled: ${cancelReason}`);
      },
      onEnd: ({ error }) => {
        this.isOpen = false;
        if (this.isClosed) return;
        this.interrupted = error;
        if (this.isReady && this.lastRevision === 0) {
          this.resumeError = 'the store does not report the start revision of a watch';
          return;
        }
        this.reopenTimer = setTimeout(() => (this.stream = this.open()), REOPEN_MS);
      },
    });
    // If the watch was never created, no events were missed, so start at the current revision.
    const start = this.isReady ? { revision: this.lastRevision + 1 } : {};
    // Without fragments, etcd sends up to 1,000 revisions in one response and seems idle meanwhile.
    stream.create({ ...this.range, ...start, fragment: true });
    if (this.isPaused) stream.pause();
    return stream;
  }

  private observe(revision: number): void {
    if (revision <= this.lastRevision) {
      this.problems.push(`${this.name}: revision ${revision} after ${this.lastRevision}`);
    }
    this.lastRevision = revision;
    this.seen += 1;
  }
}

/** Waits until a new reader's watch is created. The reader ends with the stage at the latest. */
export async function openReader(
  stage: Stage,
  { name, member, ...range }: Readonly<Record<'name' | 'member' | 'key' | 'end', string>>,
): Promise<EventReader> {
  const { cluster, signal, names } = stage;
  signal.throwIfAborted();
  const { clientUrl } = cluster.members()[names.indexOf(member)]!;
  const reader = new EventReader(name, clientUrl, cluster.access, range);
  signal.addEventListener('abort', () => reader[Symbol.dispose]());
  await stage.until(`${name} to be created`, () => reader.isReady);
  return reader;
}

/** Waits until each reader has `count` events or the store idles. Returns why, if inconclusive. */
export async function untilSeen(
  readers: readonly EventReader[],
  count: number,
  limitMs: number,
  signal: AbortSignal,
): Promise<string | undefined> {
  const outcome = await untilIdle({
    isDone: () => readers.every(({ seen, problems }) => seen >= count || problems.length > 0),
    count: () => readers.reduce((sum, { seen }) => sum + seen, 0),
    ping: async () => (await Promise.all(readers.map((reader) => reader.ping()))).every(Boolean),
    limitMs,
    rounds: QUIET_ROUNDS,
    signal,
  });
  const firstDoubt = readers.find(({ doubt }) => doubt !== undefined)?.doubt;
  if (firstDoubt !== undefined || outcome !== 'busy') return firstDoubt;
  return `events were still arriving, or the member was busy, after ${limitMs / 1_000} s`;
}
