/** Watch streams for tests, which record each message in arrival order. */
import type { WatchResponse } from '../../../src/api';
import type { WatchInit, WatchStream } from '../../../src/client';
import {
  hasResponse,
  violation,
  Undecided,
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
  /** Set for a cancellation that is also the response to the create request. */
  readonly isRejection?: true;
}

const WAIT_LIMIT_MS = 90_000;
/** etcd serves watches that are behind every 100 ms, so this wait spans two such passes. */
const SETTLE_MS = 250;

/** One stream of watches. Disposing of it closes the stream. */
export class Listener implements Disposable {
  readonly messages: WatchMessage[] = [];
  readonly stream: WatchStream;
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
          for (const message of messagesIn(response)) this.messages.push(message);
        },
        onEnd: ({ error }) =>
          this.messages.push({ kind: 'ended', watchId: -1, revision: 0, text: `ended (${error})` }),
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

  /** Gives responses that should not come time to arrive, where no later event can prove that. */
  async settle(): Promise<void> {
    await this.stage.sleep(SETTLE_MS);
    // The read shares the connection, so it also shows that neither side was starved of CPU.
    await this.stage.client.range({ key: 'still' }, { endpoint: this.endpoint });
  }

  /** Creates a watch with this id, and returns whether it was confirmed in time. */
  async create(watchId: number, request: WatchInit, limitMs = 5_000): Promise<boolean> {
    this.stream.create({ ...request, watchId: BigInt(watchId) });
    return this.until(() => this.of('created', watchId).length > 0, limitMs);
  }

  [Symbol.dispose](): void {
    this.stream.close();
  }
}

function messagesIn(response: WatchResponse): readonly WatchMessage[] {
  const { created, canceled, cancelReason, events } = response;
  const watchId = Number(response.watchId);
  const revision = Number(response.header?.revision ?? 0n);
  const messages: WatchMessage[] = events.map(({ type, kv }) => {
    const text = eventText(type, kv);
    return { kind: 'event', watchId, revision: Number(kv?.modRevision ?? 0n), text };
  });
  if (created) messages.push({ kind: 'created', watchId, revision, text: 'created' });
  if (canceled) {
    const text = `canceled (${cancelReason || 'compacted'})`;
    messages.push({
      kind: 'canceled',
      watchId,
      revision,
      text,
      ...(created && { isRejection: true }),
    });
  }
  if (messages.length === 0 && !response.fragment) {
    messages.push({ kind: 'progress', watchId, revision, text: `progress to ${revision}` });
  }
  return messages;
}

export interface EventWaitOptions {
  /** Number of events to wait for; the wait also ends when the store is idle. */
  readonly count: number;
  /** Index of the member to watch. Default 0. */
  readonly endpoint?: number;
}

/** Opens a watch and returns its events as text, including a cancellation by the store. */
export async function eventsUntil(
  stage: Stage,
  request: WatchInit,
  { count, endpoint = 0 }: EventWaitOptions,
): Promise<readonly string[]> {
  using listener = new Listener(stage, endpoint);
  const received = (): readonly string[] =>
    listener.messages
      .filter(({ kind }) => kind !== 'created' && kind !== 'progress')
      .map(({ text }) => text);
  listener.stream.create(request);
  await listener.untilOrIdle(() => received().length >= count);
  return received();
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
