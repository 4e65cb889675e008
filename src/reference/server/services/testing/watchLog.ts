/** A client watch stream that records all responses, so that tests can wait for them. */
import type { Event, WatchResponse } from '../../../../api';
import type { EtcdClient, RequestOptions, WatchEnd, WatchStream } from '../../../../etcd/client';

export class WatchRecorder {
  readonly responses: WatchResponse[] = [];
  readonly stream: WatchStream;
  ended: WatchEnd | undefined;
  private wake: () => void = () => undefined;

  constructor(client: EtcdClient, options?: RequestOptions) {
    this.stream = client.watch(
      {
        onResponse: (response) => {
          this.responses.push(response);
          this.wake();
        },
        onEnd: (end) => {
          this.ended = end;
          this.wake();
        },
      },
      options,
    );
  }

  /** Waits, without a timeout, until the received responses satisfy the condition. */
  async until(condition: () => boolean): Promise<void> {
    while (!condition()) {
      if (this.ended !== undefined) throw new Error(`the stream ended: ${this.ended.error}`);
      await new Promise<void>((resolve) => (this.wake = resolve));
    }
  }

  async end(): Promise<WatchEnd> {
    while (this.ended === undefined) await new Promise<void>((resolve) => (this.wake = resolve));
    return this.ended;
  }

  /** Returns all events of a watch in order of arrival. */
  events(watchId: bigint): readonly Event[] {
    return this.responsesOf(watchId).flatMap((response) => response.events);
  }

  responsesOf(watchId: bigint): readonly WatchResponse[] {
    return this.responses.filter((response) => response.watchId === watchId);
  }
}
