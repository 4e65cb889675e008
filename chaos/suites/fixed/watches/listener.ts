/** Watch streams for tests, which record each message in arrival order. */
import { findingKinds } from '../../../../models';
import type { WatchResponse } from '../../../../src/api';
import { FROM_KEY, type WatchInit, type WatchStream } from '../../../../src/etcd/client';
import {
  hasResponse,
  violation,
  Undecided,
  Unsupported,
  watchMark,
  type FailVerdict,
  type Stage,
} from '../../../stage';
import { untilIdle } from '../../../time/untilIdle';
import { SETTLE_MS, WatchAudit } from '../../../plans/execute/checking/watchAudit';
import { auditsByStage } from '../../harness/aftermath';

/** One event, notification or state change of a watch stream. */
export interface WatchMessage {
  readonly kind: 'event' | 'progress' | 'created' | 'canceled' | 'ended';
  readonly watchId: number;
  /** The mod revision for an event; otherwise the header revision. */
  readonly revision: number;
  /** The message as text, such as `put "a"`, `delete "a"` or `canceled (REASON)`. */
  readonly text: string;
  /** For an event: its key. */
  readonly key?: string | undefined;
}

export const wholeKeyspace = { key: '\0', end: FROM_KEY } as const;

const WAIT_LIMIT_MS = 90_000;
const UNLIKELY_ID = 7_654_321;

/** One stream of watches. Disposing of it closes the stream. */
export class Listener implements Disposable {
  readonly messages: WatchMessage[] = [];
  readonly stream: WatchStream;
  readonly audit = new WatchAudit();

  constructor(
    private readonly stage: Stage,
    private readonly endpoint = 0,
  ) {
    if (!auditsByStage.has(stage)) auditsByStage.set(stage, []);
    auditsByStage.get(stage)!.push(this.audit);
    this.stream = stage.watch(
      {
        onResponse: (response) => {
          this.audit.observe(response);
          for (const message of messagesIn(response)) this.messages.push(message);
        },
        onEnd: ({ error }) =>
          this.messages.push({ kind: 'ended', watchId: -1, revision: 0, text: `ended (${error})` }),
      },
      endpoint,
    );
  }

  /** Returns the messages of this kind for one watch, or for all watches. */
  of(kind: WatchMessage['kind'], watchId?: number): readonly WatchMessage[] {
    return this.messages.filter(
      (message) => message.kind === kind && (watchId === undefined || message.watchId === watchId),
    );
  }

  /** Requests watches with the ids from 1 to `count`, without waiting for them. */
  request(count: number, initOf: (index: number) => WatchInit): void {
    for (let i = 0; i < count; i += 1) this.stream.create({ ...initOf(i), watchId: BigInt(i + 1) });
  }

  /** Like `untilOrIdle`, until this many messages of a kind have arrived. */
  receives(kind: WatchMessage['kind'], count = 1, watchId?: number): Promise<boolean> {
    return this.untilOrIdle(() => this.of(kind, watchId).length >= count);
  }

  /** Like `receives`, for messages without which the test cannot go on. */
  async mustReceive(kind: 'created' | 'canceled', count = 1): Promise<void> {
    if (await this.receives(kind, count)) return;
    throw new Undecided(`only ${this.of(kind).length} of ${count} watches were ${kind}`);
  }

  /**
   * Waits for a condition. Returns false only if the stream stays silent while its member keeps
   * responding quickly, so that a busy machine alone never causes a failure.
   */
  async untilOrIdle(condition: () => boolean): Promise<boolean> {
    const { client, signal } = this.stage;
    const { endpoint } = this;
    const outcome = await untilIdle({
      isDone: condition,
      count: () => this.messages.length,
      ping: async () => hasResponse(await client.range({ key: 'still' }, { endpoint })),
      limitMs: WAIT_LIMIT_MS,
      signal,
    });
    if (outcome !== 'busy') return outcome === 'done';
    throw new Undecided(`events were still arriving after ${WAIT_LIMIT_MS} ms`);
  }

  /** Checks a watch with the shared rules, and that it got these revisions, or exactly these. */
  failureOf(
    watchId: number,
    revisions: readonly number[],
    isExact = false,
  ): FailVerdict | undefined {
    const received = this.audit.revisionsOf(BigInt(watchId));
    const missed = revisions.find((revision) => !received.includes(revision));
    const failure = this.audit.failureOf(BigInt(watchId));
    if (failure || (missed === undefined && (!isExact || received.length === revisions.length)))
      return failure;
    const actual = `${received.length} events${missed ? `, none of revision ${missed}` : ''}`;
    const details = { step: watchMark(watchId || undefined), kind: findingKinds.missed };
    return violation(actual, `the events of ${revisions.length} writes`, details);
  }

  /** Gives responses that should not come time to arrive, where no later event can prove that. */
  async settle(): Promise<void> {
    await this.stage.sleep(SETTLE_MS);
    // The read shares the connection, so it also shows that neither side was starved of CPU.
    await this.stage.client.range({ key: 'still' }, { endpoint: this.endpoint });
  }

  /** Waits for the events of these writes, and checks the only watch of this stream. */
  async failureAfter(revisions: readonly number[]): Promise<FailVerdict | undefined> {
    const last = Math.max(...revisions);
    await this.untilOrIdle(() => this.of('event').some(({ revision }) => revision >= last));
    return this.failureOf(this.of('created')[0]?.watchId ?? 0, revisions);
  }

  /** Waits until a requested watch is confirmed. Skips the test on a store that ignores its id. */
  async requireWatch(watchId: number): Promise<void> {
    if ((await this.receives('created', 1, watchId)) && (await this.honoursIds())) return;
    const [end] = this.of('ended');
    if (end !== undefined) throw new Undecided(`the watch stream ${end.text}`);
    throw new Unsupported('the store did not confirm a watch whose id the client chose');
  }

  /** A store that counts its watches from 1 confirms a small id without having read it. */
  private async honoursIds(): Promise<boolean> {
    using other = new Listener(this.stage, this.endpoint);
    other.stream.create({ key: 'still', watchId: BigInt(UNLIKELY_ID) });
    await other.receives('created');
    return other.of('created').every(({ watchId }) => watchId === UNLIKELY_ID);
  }

  [Symbol.dispose](): void {
    this.stream.close();
  }
}

function messagesIn(response: WatchResponse): readonly WatchMessage[] {
  const { created, canceled, cancelReason, events, fragment, header } = response;
  const watchId = Number(response.watchId);
  const revision = Number(header?.revision ?? 0n);
  const messages = events.map(({ type, kv }): WatchMessage => {
    const key = kv?.key.toString('latin1') ?? '';
    const text = `${Number(type) === 0 ? 'put' : 'delete'} ${JSON.stringify(key)}`;
    return { kind: 'event', watchId, revision: Number(kv?.modRevision ?? 0n), key, text };
  });
  const add = (kind: WatchMessage['kind'], details = ''): number =>
    messages.push({ kind, watchId, revision, text: kind + details });
  if (created) add('created');
  if (canceled) add('canceled', ` (${cancelReason || 'compacted'})`);
  if (messages.length === 0 && !fragment) add('progress', ` to ${revision}`);
  return messages;
}
