/** A machine on Jest's fake timers, which a test can freeze and whose disk it can slow down. */
import * as machine from '../time/machine';

const STEP_MS = 100;

export class VirtualMachine implements Disposable {
  /** How long a sync of the disk takes. */
  diskMs = 1;
  private frozenMs = 0;
  private readonly spies: readonly jest.SpyInstance[];

  constructor() {
    jest.useFakeTimers({
      doNotFake: ['nextTick', 'setImmediate', 'queueMicrotask', 'performance'],
    });
    const startMs = jest.now();
    const sync = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, this.diskMs));
    this.spies = [
      jest.spyOn(performance, 'now').mockImplementation(() => jest.now() - startMs + this.frozenMs),
      jest.spyOn(machine, 'touchDisk').mockImplementation(sync),
    ];
  }

  /** Lets time pass in which no timer fires. */
  freeze(ms: number): void {
    this.frozenMs += ms;
  }

  /** Advances the time until the work has ended. */
  async run<T>(work: Promise<T>): Promise<T> {
    const state = { hasEnded: false };
    void Promise.allSettled([work]).then(() => (state.hasEnded = true));
    while (!state.hasEnded) await jest.advanceTimersByTimeAsync(STEP_MS);
    return work;
  }

  [Symbol.dispose](): void {
    for (const spy of this.spies) spy.mockRestore();
    jest.useRealTimers();
  }
}
