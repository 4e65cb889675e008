/** One keep-alive stream, whose responses a test awaits one at a time. */
import type { KeepAliveStream, RequestOptions } from '../../../src/client';
import { hasResponse, Undecided, type Stage } from '../../stage';
import { untilIdle } from '../../stage/untilIdle';

const WAIT_LIMIT_MS = 60_000;

export class Renewals implements Disposable {
  /** Why the stream ended, if it has. */
  end: string | undefined;
  private readonly responses: string[] = [];
  private readonly stream: KeepAliveStream;

  constructor(
    private readonly stage: Stage,
    options: RequestOptions = {},
  ) {
    this.stream = stage.client.keepAliveStream(
      {
        onResponse: (lease, ttlSeconds) => this.responses.push(renewal(lease, ttlSeconds)),
        onEnd: (error) => (this.end ??= error),
      },
      options,
    );
  }

  /** Renews a lease. Describes all responses since the last renewal, or why there was none. */
  async renew(lease: string): Promise<string> {
    const { stage, responses } = this;
    if (this.end === undefined) this.stream.renew(lease);
    const outcome = await untilIdle({
      isDone: () => responses.length > 0 || this.end !== undefined,
      count: () => responses.length,
      ping: async () => hasResponse(await stage.client.range({ key: 'still' })),
      limitMs: WAIT_LIMIT_MS,
      signal: stage.signal,
    });
    if (outcome === 'busy') throw new Undecided(`no response to a renewal of lease ${lease}`);
    const silence = this.end === undefined ? 'no response' : `the stream ended (${this.end})`;
    const text = responses.splice(0).join(', ') || silence;
    stage.note(`renew lease ${lease} on a keep-alive stream -> ${text}`);
    return text;
  }

  [Symbol.dispose](): void {
    this.stream.close();
  }
}

/** Describes a response. Clients take any TTL up to 0 as a lost lease; etcd's proxy sends -1. */
export function renewal(lease: string, ttlSeconds: number): string {
  return ttlSeconds > 0 ? `lease ${lease} has TTL ${ttlSeconds}` : `lease ${lease} is gone`;
}
