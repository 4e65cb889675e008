/** Limits how much work runs at once outside the scheduler, such as the reruns of a comparison. */
import { thisMachine } from '../machine';
import { pause, settleAll } from '../wait';
import { Admission, SAMPLE_MS } from './admission';

/** Starts work in the order of arrival, and runs as much at once as the machine has room for. */
export class ConcurrencyLimiter {
  private readonly admission: Admission;
  private queue: Promise<void> = Promise.resolve();
  private runningCount = 0;
  private workEnd = new AbortController();

  constructor(
    machine = thisMachine(),
    private readonly runningMax = Infinity,
  ) {
    this.admission = new Admission(machine);
  }

  async take<T>(work: () => Promise<T>): Promise<T> {
    await (this.queue = this.queue.then(() => this.admit()));
    try {
      return await work();
    } finally {
      this.runningCount -= 1;
      this.workEnd.abort();
    }
  }

  private async admit(): Promise<void> {
    const hasRoom = (count: number): boolean =>
      count < this.runningMax && this.admission.admitsCase(count);
    while (this.runningCount > 0 && !hasRoom(this.runningCount)) {
      this.workEnd = new AbortController();
      await pause(SAMPLE_MS, this.workEnd.signal);
    }
    this.runningCount += 1;
  }
}

/** Waits for all work, so that no cluster is left behind. Errors after the signal are expected. */
export async function allSettled(
  work: readonly Promise<unknown>[],
  signal: AbortSignal,
): Promise<void> {
  await settleAll(work).catch((error: unknown) => {
    if (!signal.aborted) throw error;
  });
}
