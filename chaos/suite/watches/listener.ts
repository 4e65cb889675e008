/** Watch streams for tests, which record each message in arrival order. */
import type { WatchResponse } from '../../../src/api';
import {
  FROM_KEY,
  type WatchInit,
  type WatchStream,
  reasonIn,
  type FailureReason,
} from '../../../src/client';
import {
  hasResponse,
  violation,
  Undecided,
  Unsupported,
  watchMark,
  type FailVerdict,
  type TestVerdict,
  type Stage,
  type StreamOptions,
} from '../../stage';
import { untilIdle } from '../../stage/untilIdle';
import { WatchAudit } from './watchAudit';

/** One event, notification or state change of a watch stream. */
export interface WatchMessage {
  readonly kind: 'event' | 'progress' | 'created' | 'canceled' | 'ended';
  readonly watchId: number;
  /** The mod revision for an event; otherwise the header revision. */
  readonly revision: number;
  /** The message as text, such as `put "a" = "1"`, `delete "a"` or `canceled (REASON)`. */
  readonly text: string;
  /** For an event: its key. */
  readonly key?: string | undefined;
  /** Why the watch was canceled, or the stream ended. */
  readonly reason?: FailureReason | undefined;
  /** Set for a cancellation that is also the response to the create request. */
  readonly isRejection?: true;
  /** For an event: the key's previous value, if the store sent one. */
  readonly previousValue?: string | undefined;
  /** For an event: whether its response was marked as incomplete. */
  readonly isFragment?: boolean;
}

const WAIT_LIMIT_MS = 90_000;
/** etcd serves watches that are behind every 100 ms, so this wait spans two such passes. */
const SETTLE_MS = 250;
const BARRIER_KEY = 'barrier';

/** One stream of watches. Disposing of it closes the stream. */
export class Listener implements Disposable {
  readonly messages: WatchMessage[] = [];
  readonly stream: WatchStream;
  /** Number of responses that had events. */
  eventResponses = 0;
  private readonly audit: WatchAudit;

  constructor(
    private readonly stage: Stage,
    private readonly endpoint = 0,
    options: StreamOptions = {},
  ) {
    this.audit = new WatchAudit(stage);
    this.stream = stage.watch(
      {
        onResponse: (response) => {
          this.audit.observe(response);
          if (response.events.length > 0) this.eventResponses += 1;
          for (const message of messagesIn(response)) this.messages.push(message);
        },
        onEnd: ({ error, reason }) =>
          this.messages.push({
            kind: 'ended',
            watchId: -1,
            revision: 0,
            text: `ended (${error})`,
            reason,
          }),
      },
      endpoint,
      options,
    );
  }

  /** The first response that no correct store sends, such as a second cancellation. */
  get excess(): FailVerdict | undefined {
    return this.audit.failure;
  }

  /** Returns the messages of this kind for one watch, or for all watches. */
  of(kind: WatchMessage['kind'], watchId?: number): readonly WatchMessage[] {
    return this.messages.filter(
      (message) => message.kind === kind && (watchId === undefined || message.watchId === watchId),
    );
  }

  /** Waits up to `limitMs` for a condition, and returns whether it became true. */
  until(condition: () => boolean, limitMs: number): Promise<boolean> {
    return this.stage.becomesTrue(limitMs, condition);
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

  /**
   * Puts the key `barrier`, and waits until this watch (default: any) delivers it or ends. Events
   * come in order, so the watch is then complete up to the barrier, whose revision is returned.
   */
  async untilBarrier(watchId?: number): Promise<number> {
    const put = this.stage.client.put({ key: BARRIER_KEY, value: '' });
    const { revision } = await this.stage.done(put);
    const isComplete = (): boolean =>
      this.of('event', watchId).some(({ key }) => key === BARRIER_KEY) ||
      this.of('canceled', watchId).length > 0;
    await this.untilOrIdle(isComplete);
    return revision;
  }

  /** Gives responses that should not come time to arrive, where no later event can prove that. */
  async settle(): Promise<void> {
    await this.stage.sleep(SETTLE_MS);
    // The read shares the connection, so it also shows that neither side was starved of CPU.
    await this.stage.client.range({ key: 'still' }, { endpoint: this.endpoint });
  }

  /** Creates a watch with this id, and returns whether the store confirmed it. */
  async create(watchId: number, request: WatchInit, limitMs?: number): Promise<boolean> {
    this.stream.create({ ...request, watchId: BigInt(watchId) });
    const isCreated = (): boolean => this.of('created', watchId).length > 0;
    return limitMs === undefined ? this.untilOrIdle(isCreated) : this.until(isCreated, limitMs);
  }

  /** Waits until a requested watch is confirmed. Skips the test on a store that ignores its id. */
  async requireWatch(watchId: number): Promise<void> {
    if (await this.untilOrIdle(() => this.of('created', watchId).length > 0)) return;
    const [end] = this.of('ended');
    if (end !== undefined) throw new Undecided(`the watch stream ${end.text}`);
    throw new Unsupported('the store did not confirm a watch whose id the client chose');
  }

  [Symbol.dispose](): void {
    this.stream.close();
  }
}

function messagesIn(response: WatchResponse): readonly WatchMessage[] {
  const { created, canceled, cancelReason, events } = response;
  const watchId = Number(response.watchId);
  const revision = Number(response.header?.revision ?? 0n);
  const messages: WatchMessage[] = events.map(({ type, kv, prevKv }) => ({
    kind: 'event',
    watchId,
    revision: Number(kv?.modRevision ?? 0n),
    key: kv?.key.toString('latin1'),
    text: eventText(type, kv),
    previousValue: prevKv?.value.toString(),
    isFragment: response.fragment,
  }));
  if (created) messages.push({ kind: 'created', watchId, revision, text: 'created' });
  if (canceled) {
    const isCompacted = cancelReason === '' || cancelReason.includes('compacted');
    const text = `canceled (${cancelReason || 'compacted'})`;
    messages.push({
      kind: 'canceled',
      watchId,
      revision,
      text,
      ...(isCompacted ? { reason: 'compacted' } : reasonIn(cancelReason)),
      ...(created && { isRejection: true }),
    });
  }
  if (messages.length === 0 && !response.fragment) {
    messages.push({ kind: 'progress', watchId, revision, text: `progress to ${revision}` });
  }
  return messages;
}

/** Returns all events since a revision as text, including a cancellation by the store. */
export async function eventsSince(stage: Stage, revision: number): Promise<string> {
  using listener = new Listener(stage);
  listener.stream.create({ key: '\0', end: FROM_KEY, revision });
  await listener.untilBarrier();
  const texts = listener.messages
    .filter(({ kind, key }) => kind !== 'created' && kind !== 'progress' && key !== BARRIER_KEY)
    .map(({ text }) => text);
  return texts.join(', ') || 'no event';
}

function eventText(
  type: number,
  kv: { readonly key: Buffer; readonly value: Buffer } | undefined,
): string {
  const key = JSON.stringify(kv?.key.toString('latin1') ?? '');
  return type === 1 ? `delete ${key}` : `put ${key} = ${shortValue(kv?.value)}`;
}

function shortValue(value: Buffer | undefined): string {
  const text = value?.toString('latin1') ?? '';
  return text.length <= 20 ? JSON.stringify(text) : `${text.length} bytes`;
}

export interface OrderViolation {
  readonly trait: 'before-start' | 'repeated' | 'out-of-order';
  readonly text: string;
}

/** Returns the first event that arrived too early, twice or out of order. */
export function disorderIn(
  events: readonly WatchMessage[],
  startRevision: number,
): OrderViolation | undefined {
  const seenEvents = new Set<string>();
  let newestRevision = 0;
  for (const { revision, text } of events) {
    const event = `${text} at revision ${revision}`;
    if (revision < startRevision) {
      return { trait: 'before-start', text: `${event}, before the start at ${startRevision}` };
    }
    if (seenEvents.has(event)) return { trait: 'repeated', text: `${event} a second time` };
    if (revision < newestRevision)
      return { trait: 'out-of-order', text: `${event} after revision ${newestRevision}` };
    seenEvents.add(event);
    newestRevision = revision;
  }
  return undefined;
}

/** Returns a failure if an event arrived after a progress notification that covered it. */
export function overtakenEvent({ messages }: Listener, watchId: number): TestVerdict | undefined {
  let progress = 0;
  for (const { kind, revision, text, watchId: id } of messages) {
    // The response to a progress request has the id -1, and covers all watches of the stream.
    if (id !== watchId && id !== -1) continue;
    if (kind === 'progress') progress = Math.max(progress, revision);
    if (kind !== 'event' || revision > progress) continue;
    const actual = `notified of progress to ${progress}, then ${text} at revision ${revision}`;
    const title = 'A progress notification overtook events';
    const details = { step: watchMark(watchId), title };
    return violation(
      actual,
      `all events up to revision ${progress} before that notification`,
      details,
    );
  }
  return undefined;
}
