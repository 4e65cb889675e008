/** One keep-alive stream, whose responses a case awaits one at a time. */
import type { KeepAliveStream, RequestOptions } from '../../../../src/etcd/client';
import { pause } from '../../../time/wait';
import type { Request } from '../../format/plan';
import type { Reply } from '../checking/reply';
import type { Sender } from './sender';

export class Renewals {
  /** Why the stream ended, if it has. */
  end: string | undefined;
  readonly call: KeepAliveStream;
  private readonly responses: object[] = [];
  /** Aborted unless a renewal still awaits its response. */
  private awaited = new AbortController();

  constructor(
    private readonly sender: Sender,
    options: RequestOptions,
  ) {
    const onResponse = (id: string, ttlSeconds: number): void => {
      const lease = sender.namespace.fromStore.lease!(id);
      // Clients take any TTL up to 0 as a lost lease; etcd's proxy sends -1.
      this.responses.push({ lease, seconds: Math.max(0, ttlSeconds) });
      this.awaited.abort();
    };
    const onEnd = (error: string): void => {
      this.end ??= error;
      this.awaited.abort();
    };
    this.awaited.abort();
    this.call = sender.client.keepAliveStream({ onResponse, onEnd }, options);
  }

  /** After a timeout, the next call waits for the same response, so that none is left over. */
  async renew({ value }: Request & { f: 'renew' }, timeoutMs: number): Promise<Reply> {
    if (this.awaited.signal.aborted && this.responses.length === 0 && this.end === undefined) {
      this.awaited = new AbortController();
      this.call.renew(this.sender.namespace.toStore.lease!(value.lease));
    }
    await pause(timeoutMs, this.awaited.signal);
    const response = this.responses.shift();
    if (response !== undefined) return { type: 'served', value: response, revision: 0 };
    if (this.end === undefined) return { type: 'lost', error: 'no response' };
    const error = `the stream ended: ${this.end}`;
    // A store that cannot reach its leader in time ends the stream, as on a busy machine.
    if (value.mayEnd || /timed out|leader/.test(this.end)) return { type: 'void', error };
    return { type: 'rejected', error, isDenial: false, isCertain: true };
  }
}
