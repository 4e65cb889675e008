/** Clients that repeat their work while a script goes on. */
import { inParallel, type Stage } from '../stage';
import { pause } from '../wait';

export class Background implements AsyncDisposable {
  private readonly stopping = new AbortController();
  private readonly loops: Promise<unknown>;

  /** Starts `count` clients. Each calls `work` again and again, with `pauseMs` in between. */
  constructor(
    { signal }: Pick<Stage, 'signal'>,
    { count = 1, pauseMs = 0 },
    work: (client: number, turn: number, stop: AbortSignal) => unknown,
  ) {
    this.loops = inParallel(count, count, async (client) => {
      const stop = AbortSignal.any([signal, this.stopping.signal]);
      for (let turn = 0; !stop.aborted; turn += 1) {
        await work(client, turn, stop);
        if (pauseMs > 0) await pause(pauseMs, stop);
      }
    });
    // An error is thrown by `stop`.
    this.loops.catch(() => undefined);
  }

  /** Waits until each client has finished its turn. */
  async stop(): Promise<void> {
    this.stopping.abort();
    await this.loops;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}
