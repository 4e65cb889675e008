/** Opens watches and checks that each gets exactly the messages that it should. */
import type { WatchInit } from '../../../src/client';
import { Undecided, type Stage, type StreamOptions } from '../../stage';
import type { Mismatch } from '../cases';
import type { Change } from '../objects';
import { Listener, type WatchMessage } from '../watches/listener';

/** Time in which a surplus message would arrive after the expected ones. */
const SILENCE_MS = 300;

/** A watch that the store has accepted. */
export class Watch {
  /** Whether the watch should end with one cancellation, and get no event. */
  isCanceled = false;

  constructor(
    readonly listener: Listener,
    readonly id: number,
    readonly request: WatchInit,
    readonly role: string,
    /** Index of the first message of the stream that follows the watch's creation. */
    private readonly start: number,
  ) {}

  /** The watch's messages since its creation, and the end of its stream. */
  get messages(): readonly WatchMessage[] {
    return this.listener.messages
      .slice(this.start)
      .filter(
        ({ kind, watchId }) => kind === 'ended' || (watchId === this.id && kind !== 'progress'),
      );
  }

  cancel(): void {
    this.isCanceled = true;
    this.listener.stream.cancel(BigInt(this.id));
  }

  /** Waits for a message of this kind, unless the stream ends or the store is idle. */
  async until(kind: WatchMessage['kind']): Promise<void> {
    const kinds = [kind, 'ended'];
    await this.listener.untilOrIdle(() => this.messages.some((one) => kinds.includes(one.kind)));
  }
}

/** Watch streams on one connection. The store chooses the ids, as it does for etcd's clients. */
export class Watches implements Disposable {
  private watches: Watch[] = [];
  private readonly listeners: Listener[] = [];
  /** The first watch that should have been created and was not. */
  private refusal: Mismatch | undefined;

  constructor(private readonly stage: Stage) {}

  stream(options: StreamOptions = {}): Listener {
    const listener = new Listener(this.stage, 0, options);
    this.listeners.push(listener);
    return listener;
  }

  /** Requests a watch. Returns it, or what the store did instead of creating it. */
  async request(listener: Listener, request: WatchInit, role: string): Promise<Watch | string> {
    const { messages } = listener;
    const from = messages.length;
    const position = (): number =>
      messages.findIndex(({ kind }, i) => kind === 'ended' || (i >= from && kind === 'created'));
    listener.stream.create(request);
    if (!(await listener.untilOrIdle(() => position() >= 0))) return 'no response';
    const [response, next] = messages.slice(position());
    if (response!.kind === 'ended') return response!.text;
    if (next?.kind === 'canceled' && next.isRejection) return next.text;
    const watch = new Watch(listener, response!.watchId, request, role, position() + 1);
    this.watches.push(watch);
    return watch;
  }

  /** Opens a watch that the test depends on. */
  async prepare(listener: Listener, request: WatchInit, role: string): Promise<Watch> {
    const watch = await this.request(listener, request, role);
    if (typeof watch !== 'string') return watch;
    throw new Undecided(`${role} was not created: ${watch}`);
  }

  /** Opens a watch that must work. `check` reports it if the store does not create it. */
  async open(listener: Listener, request: WatchInit, role: string): Promise<void> {
    if (this.refusal !== undefined) return;
    const watch = await this.request(listener, request, role);
    if (typeof watch === 'string')
      this.refusal = { actual: `${role}: ${watch}`, expected: 'created' };
  }

  /** No longer checks the watches of a stream. */
  ignore(listener: Listener): void {
    this.watches = this.watches.filter((watch) => watch.listener !== listener);
  }

  /** Waits for the events of `changes`, and returns the first watch's difference from them. */
  async check(changes: readonly Change[]): Promise<Mismatch | undefined> {
    if (this.refusal !== undefined) return this.refusal;
    const expectedOf = ({ isCanceled, request: { key, revision = 0 } }: Watch) =>
      isCanceled
        ? ['canceled']
        : changes
            .filter((one) => one.key === key && one.revision >= revision)
            .map(({ text }) => text);
    const hasAll = (watch: Watch): boolean =>
      watch.messages.length >= expectedOf(watch).length ||
      watch.messages.some(({ kind }) => kind !== 'event');
    await Promise.all(this.watches.map((one) => one.listener.untilOrIdle(() => hasAll(one))));
    await this.stage.sleep(SILENCE_MS);
    for (const watch of this.watches) {
      const texts = watch.messages.map(({ kind, text }) =>
        kind === 'canceled' && watch.isCanceled ? kind : text,
      );
      const [actual, expected] = [texts.join(', '), expectedOf(watch).join(', ')];
      if (actual === expected) continue;
      return {
        actual: `${watch.role} got ${actual || 'nothing'}`,
        expected: expected || 'nothing',
      };
    }
    return undefined;
  }

  [Symbol.dispose](): void {
    for (const listener of this.listeners) listener[Symbol.dispose]();
  }
}
