/** Clients that repeat their work while a script goes on. */
import type { Stage } from '.';
import { pause, settleAll } from '../time/wait';

export class Background implements AsyncDisposable {
  private readonly stopping = new AbortController();
  private readonly loops: Promise<unknown>;

  /** Starts `count` clients. Each calls `work` again and again, with `pauseMs` in between. */
  constructor(
    { signal }: Pick<Stage, 'signal'>,
    { count = 1, pauseMs = 0 },
    work: (client: number, turn: number, stop: AbortSignal) => unknown,
  ) {
    const loops = Array.from({ length: count }, async (_, client) => {
      const stop = AbortSignal.any([signal, this.stopping.signal]);
      for (let turn = 0; !stop.aborted; turn += 1) {
        await work(client, turn, stop);
        if (pauseMs > 0) await pause(pauseMs, stop);
      }
    });
    this.loops = settleAll(loops);
    // An error is thrown by `stop`.
    this.loops.catch(() => undefined);
  }

  /** Waits until each client has finished its turn. */
  async stop(): Promise<void> {
    this.stopping.abort();
    await this.loops;
  }

  /** Never throws, since a `SuppressedError` would hide the error that has ended the script. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.stop().catch(() => undefined);
  }
}
