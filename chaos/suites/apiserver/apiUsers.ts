/** API clients in one history: controllers write and read objects, informers list and watch. */
import type {
  ApiEvent,
  ApiObject,
  ApiView,
  ApiWatch,
  ApiWrite,
} from '../../../models/rules/apiserver/operations';
import type { HistoryRecorder } from '../../../src/history';
import type { Random } from '../../time/random';
import { pause } from '../../time/wait';
import { ApiError, type ApiClient } from './apiClient';

/** Number of distinct objects; kept small, so that writers conflict. */
const OBJECT_COUNT = 24;
const pageLimits = [0, 0, 7, 500];
const USUAL_BYTES = 1_024;
/** Size and frequency of large objects, whose transactions stay open while later ones commit. */
const largeObject = { bytes: 200 * 1_024, chance: 0.02 };
const PAUSE_MS = 20;
const RETRY_MS = 200;
const WATCH_SECONDS_MAX = 3;
/** HTTP statuses that prove a write had no effect: NotFound, Conflict and AlreadyExists. */
const rejections: ReadonlySet<number> = new Set([404, 409]);
const HTTP_GONE = 410;

/** A simulated client of the API servers, which sends one request at a time. */
export class ApiUser {
  constructor(
    protected readonly servers: readonly ApiClient[],
    protected readonly recorder: HistoryRecorder,
    protected readonly process: number,
    protected readonly random: Random,
  ) {}

  /** Sends and records a request to a random API server; undefined if it did not succeed. */
  protected async request<T>(
    request: { readonly f: string; readonly key?: string; readonly value?: object },
    send: (server: ApiClient) => Promise<T>,
  ): Promise<T | undefined> {
    const { recorder, process } = this;
    const server = this.random.pick(this.servers);
    const id = recorder.invoke({ process, member: server.name, ...request });
    try {
      const value = await send(server);
      recorder.complete(id, { type: 'ok', value });
      return value;
    } catch (error) {
      const { message } = error as Error;
      if (error instanceof ApiError && rejections.has(error.status)) {
        recorder.complete(id, { type: 'fail', error: message });
        return undefined;
      }
      const type = /^(?:get|list|watch)/.test(request.f) ? 'fail' : 'info';
      recorder.complete(id, { type, error: `unavailable: ${message}` });
      await pause(this.random.around(RETRY_MS));
      return undefined;
    }
  }

  protected list(mayBeOld = false): Promise<Required<ApiView> | undefined> {
    const value = mayBeOld ? { mayBeOld } : { limit: this.random.pick(pageLimits) };
    return this.request({ f: 'listObjects', value }, (server) => server.list(value));
  }
}

export class Controller extends ApiUser {
  private writeCount = 0;

  async turn(stop: AbortSignal): Promise<void> {
    const { random } = this;
    await this.change(`object-${random.integer(OBJECT_COUNT)}`);
    // List right after the write, to catch a store that is only briefly stale.
    if (random.chance(0.3)) await this.list(random.chance(0.2));
    await pause(random.around(PAUSE_MS), stop);
  }

  /** Reads an object and writes it; resolves with the version of a creation or an update. */
  async change(key: string): Promise<number | undefined> {
    const { random } = this;
    const read = await this.request({ f: 'getObject', key }, (server) => server.get(key));
    if (read === undefined) return undefined;
    const from = read.objects[0]?.version;
    const value = `${this.process}.${this.writeCount++}`;
    const [f, write]: readonly [string, ApiWrite] =
      from === undefined
        ? ['createObject', { value }]
        : random.chance(0.3)
          ? ['deleteObject', { from }]
          : ['updateObject', { from, value }];
    const bytes = random.chance(largeObject.chance) ? largeObject.bytes : USUAL_BYTES;
    const send = (server: ApiClient) => server.write(key, write, bytes);
    return (await this.request({ f, key, value: write }, send))?.version;
  }
}

/** An informer like client-go's: after a watch ends, it resumes on any API server. */
export class ApiInformer extends ApiUser {
  /** Resource version of the cache; 0 while the informer has to relist. */
  version = 0;
  /** When a list or a watch last failed, by `performance.now`. */
  failedAtMs = 0;
  private cache = new Map<string, ApiObject>();

  async turn(stop: AbortSignal): Promise<void> {
    const succeeded = this.version === 0 ? await this.relist() : await this.follow(stop);
    if (!succeeded) this.failedAtMs = performance.now();
  }

  /** Records the cache in the history, unless the informer is about to relist. */
  recordCache(): void {
    const { recorder, process, version } = this;
    if (version === 0) return;
    const id = recorder.invoke({ process, f: 'informerCache' });
    recorder.complete(id, { type: 'ok', value: { version, objects: [...this.cache.values()] } });
  }

  private async relist(): Promise<boolean> {
    const { version = 0, objects = [] } = (await this.list()) ?? {};
    this.cache = new Map(objects.map((object) => [object.name, object]));
    this.version = version;
    return version > 0;
  }

  private async follow(stop: AbortSignal): Promise<boolean> {
    const request = { f: 'watchObjects', value: { from: this.version } };
    const watchResult = await this.request(request, (server) => this.watch(server, stop));
    if (watchResult?.expired !== undefined) this.version = 0;
    return watchResult !== undefined && this.version > 0;
  }

  private async watch(server: ApiClient, stop: AbortSignal): Promise<ApiWatch> {
    const events: ApiEvent[] = [];
    const seconds = 1 + this.random.integer(WATCH_SECONDS_MAX);
    try {
      for await (const event of server.watch(this.version, seconds, stop)) {
        events.push(event);
        const { type, ...object } = event;
        this.version = Math.max(this.version, object.version);
        if (type === 'DELETED') this.cache.delete(object.name);
        else if (type !== 'BOOKMARK') this.cache.set(object.name, object);
      }
    } catch (error) {
      if (error instanceof ApiError && error.status === HTTP_GONE) {
        return { events, expired: error.message };
      }
      // Events received before an error are already in the cache, so they are checked too.
      if (events.length === 0 && !stop.aborted) throw error;
    }
    return { events };
  }
}
