/** A watch stream for tens of thousands of watches, which records nothing and never polls. */
import type { WatchResponse } from '../../../../src/api';
import type { RequestOutcome, WatchInit, WatchStream } from '../../../../src/etcd/client';
import { Undecided, type Stage } from '../../../stage';

const LIMIT_MS = 30_000;

export class WatchCounter implements Disposable {
  private readonly stream: WatchStream;
  private onResponse: (response: WatchResponse) => void = () => undefined;
  private onEnd: (reason: string) => void = () => undefined;

  constructor(private readonly stage: Stage) {
    this.stream = stage.connect({ isRecorded: false }).watch({
      onResponse: (response) => this.onResponse(response),
      onEnd: ({ error }) => this.onEnd(error),
    });
  }

  /** Creates the watches. @returns the ids that the store assigned to them. */
  async create(watches: readonly WatchInit[]): Promise<readonly bigint[]> {
    const creations = this.responses(watches.length, ({ created }) => created);
    for (const init of watches) this.stream.create(init);
    const responses = await creations;
    const rejected = responses.find(({ canceled }) => canceled);
    if (rejected) throw new Undecided(`a watch was rejected: ${rejected.cancelReason}`);
    return responses.map(({ watchId }) => watchId);
  }

  async cancel(ids: readonly bigint[]): Promise<void> {
    const cancellations = this.responses(ids.length, ({ canceled }) => canceled);
    for (const id of ids) this.stream.cancel(id);
    await cancellations;
  }

  /** Makes a change, and waits until the watch with this id delivers an event. */
  async untilEvent(id: bigint, change: () => Promise<RequestOutcome<unknown>>): Promise<void> {
    const event = this.responses(1, ({ watchId, events }) => watchId === id && events.length > 0);
    await Promise.all([event, this.stage.done(change())]);
  }

  [Symbol.dispose](): void {
    this.onEnd('the stream was closed');
    this.stream.close();
  }

  /** Waits for the next `count` matching responses. Only one caller may wait at a time. */
  private responses(
    count: number,
    matches: (response: WatchResponse) => boolean,
  ): Promise<readonly WatchResponse[]> {
    const { signal } = this.stage;
    signal.throwIfAborted();
    const matching: WatchResponse[] = [];
    const interrupt = (): void => this.onEnd('the test has ended');
    const timer = setTimeout(() => this.onEnd(`timed out after ${LIMIT_MS / 1_000} s`), LIMIT_MS);
    signal.addEventListener('abort', interrupt);
    return new Promise<readonly WatchResponse[]>((resolve, reject) => {
      this.onEnd = (reason) =>
        reject(new Undecided(`${matching.length} of ${count} watch responses: ${reason}`));
      this.onResponse = (response) => {
        if (matching.length < count && matches(response) && matching.push(response) === count) {
          resolve(matching);
        }
      };
    }).finally(() => {
      clearTimeout(timer);
      signal.removeEventListener('abort', interrupt);
    });
  }
}
