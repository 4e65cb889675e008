/** Watch streams for tests, which record each message in arrival order. */
import { findingKinds } from '../../../models';
import type { WatchResponse } from '../../../src/api';
import { type WatchInit, type WatchStream } from '../../../src/client';
import {
  hasResponse,
  violation,
  Undecided,
  Unsupported,
  watchMark,
  type FailVerdict,
  type Stage,
} from '../../stage';
import { untilIdle } from '../../stage/untilIdle';
import { SETTLE_MS, WatchAudit } from './watchAudit';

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
}

const WAIT_LIMIT_MS = 90_000;

/** The audits of all streams of a test, for the check at its end. */
export const auditsByStage = new WeakMap<Stage, WatchAudit[]>();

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
  const messages: WatchMessage[] = events.map(({ type, kv }) => ({
    kind: 'event',
    watchId,
    revision: Number(kv?.modRevision ?? 0n),
    key: kv?.key.toString('latin1'),
    text: eventText(type, kv),
  }));
  if (created) messages.push({ kind: 'created', watchId, revision, text: 'created' });
  if (canceled) {
    const text = `canceled (${cancelReason || 'compacted'})`;
    messages.push({ kind: 'canceled', watchId, revision, text });
  }
  if (messages.length === 0 && !response.fragment) {
    messages.push({ kind: 'progress', watchId, revision, text: `progress to ${revision}` });
  }
  return messages;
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
