/**
 * Reclaims disk space by copying the state into a new store, which then replaces the old one. The
 * storage engine never shrinks its file by itself.
 *
 * No entries are applied during the copy, but heartbeats, votes and serializable reads are still
 * served. A crash leaves either the old store or the new one.
 */
import type { Restorer, SnapshotSource, StateMachine } from '../../kv';
import type { ConfState } from '../../raft/types';
import type { Runtime } from '../../../base/runtime/runtime';

/** Bytes copied per event loop turn. */
const CHUNK_BYTES = 256 * 1024;

export type DefragmentDone = (error: Error | undefined) => void;

interface Copy {
  readonly source: SnapshotSource;
  readonly chunks: Iterator<Uint8Array>;
  readonly restorer: Restorer;
  readonly waiters: DefragmentDone[];
}

export class Defragmenter {
  private copy: Copy | undefined;

  /** `conf` returns the Raft configuration, which must be stored in the copy too. */
  constructor(
    private readonly machine: StateMachine,
    private readonly runtime: Runtime,
    private readonly conf: () => ConfState,
    private readonly onFinished: () => void,
  ) {}

  /** Whether a defragmentation is in progress. No entries may be applied meanwhile. */
  get isCopying(): boolean {
    return this.copy !== undefined;
  }

  start(done: DefragmentDone): void {
    if (this.copy !== undefined) {
      // Nothing is applied during a copy, so it reclaims all that a second one would.
      this.copy.waiters.push(done);
      return;
    }
    const source = this.machine.snapshot();
    const chunks = source.chunks(CHUNK_BYTES)[Symbol.iterator]();
    this.copy = { source, chunks, restorer: this.machine.restorer(), waiters: [done] };
    this.scheduleStep(this.copy);
  }

  /** Aborts the copy, because a snapshot replaces the state or the member is stopping. */
  cancel(reason: string): void {
    const { copy } = this;
    if (copy !== undefined) this.end(copy, new Error(reason));
  }

  private scheduleStep(copy: Copy): void {
    const next = (): void => this.runtime.defer(() => this.step(copy));
    const { durability } = copy.restorer;
    if (durability?.backlogged === true) durability.whenDrained(next);
    else next();
  }

  private step(copy: Copy): void {
    if (this.copy !== copy) return;
    try {
      const chunk = copy.chunks.next();
      if (chunk.done !== true) {
        copy.restorer.write(chunk.value);
        this.scheduleStep(copy);
        return;
      }
      copy.restorer.complete();
      const { durability } = copy.restorer;
      if (durability === undefined) this.adopt(copy);
      else {
        durability.sync((error) => {
          if (this.copy !== copy) return;
          if (error === undefined) this.adopt(copy);
          else this.end(copy, error);
        });
      }
    } catch (error) {
      this.end(copy, error as Error);
    }
  }

  private adopt(copy: Copy): void {
    copy.source.release();
    copy.restorer.adopt();
    this.machine.storeConf(this.conf());
    const { durability } = this.machine;
    if (durability === undefined) this.end(copy, undefined);
    else {
      // Make the configuration durable before a restart can open this store.
      durability.sync((error) => {
        if (this.copy !== copy) return;
        if (error === undefined) durability.claim();
        this.end(copy, error);
      });
    }
  }

  private end(copy: Copy, error: Error | undefined): void {
    this.copy = undefined;
    copy.source.release();
    copy.restorer.abort();
    for (const done of copy.waiters) done(error);
    this.onFinished();
  }
}
