/** What all clients have in common that watch while others write. */
import {
  FROM_KEY,
  type EtcdClient,
  type WatchHandlers,
  type WatchInit,
  type WatchStream,
} from '../../../../src/etcd/client';
import type {
  WatchRequest,
  WatchResponse,
  HistoryRecorder,
  WatchLog,
} from '../../../../src/history';
import type { Random } from '../../../time/random';
import { storeClient } from '../../../cluster/targets/storeClient';
import {
  rangeOfScope,
  revisionInStore,
  type StoreScope,
} from '../../../cluster/targets/storeScope';
import type { Member, StoreAccess } from '../../../cluster/targets/target';
import type { StreamResponse } from './watchShapes';

/** What writing and watching clients both need. */
export interface ClientSetting {
  readonly members: readonly Member[];
  readonly access: StoreAccess;
  readonly scope: StoreScope;
  /** Whether the run is the only client of the store. Default false. */
  readonly ownsStore?: boolean;
  readonly random: Random;
  /** Records the requests other than watches. */
  readonly recorder: Pick<HistoryRecorder, 'invoke' | 'complete'>;
}

export interface WatchingOptions extends ClientSetting {
  /** The keys of the workload; none of them is a prefix of another one. */
  readonly keys: readonly string[];
  readonly count: number;
  /** Nanoseconds on the clock of the run. */
  readonly clock: () => number;
  readonly record: (log: WatchLog) => void;
}

export type WatcherOptions = Omit<WatchingOptions, 'recorder'>;

export interface WatchingClients {
  /** Opens no more streams; the last ones stay open. */
  stop(): Promise<void>;
  /** Returns the logs so far of the watches that are still open. */
  open(): readonly WatchLog[];
  /** The store's error if it does not implement watches. */
  readonly refusal: string | undefined;
  /** Whether all open watches have reached `revision`. If absent, their last events decide. */
  isUpTo?(revision: number): boolean;
  /** Records and closes the watches that are still open. */
  close(): void;
}

export class WatcherGroup<One extends Watcher> implements WatchingClients {
  private readonly stopped = new AbortController();
  private readonly running: Promise<unknown>;

  constructor(protected readonly watchers: readonly One[]) {
    this.running = Promise.all(watchers.map((watcher) => watcher.run(this.stopped.signal)));
    // Avoid an unhandled rejection here; `stop` rethrows the error later.
    this.running.catch(() => undefined);
  }

  async stop(): Promise<void> {
    this.stopped.abort();
    await this.running;
  }

  open(): readonly WatchLog[] {
    return this.watchers.flatMap((watcher) => watcher.openLogs());
  }

  get refusal(): string | undefined {
    return this.watchers.find(({ refusal }) => refusal !== undefined)?.refusal;
  }

  close(): void {
    this.stopped.abort();
    for (const watcher of this.watchers) watcher.close();
  }
}

/** The log of a watch that has not been recorded yet. */
export interface OpenLog extends WatchLog {
  readonly responses: WatchResponse[];
  created?: number;
  cancelCall?: number;
}

/** A client with at most one watch stream at a time. */
export abstract class Watcher<Options extends WatcherOptions = WatcherOptions> {
  refusal: string | undefined;
  protected readonly client: EtcdClient;
  protected readonly random: Random;
  protected stream: WatchStream | undefined;
  protected endpoint = 0;
  private openedCount = 0;

  constructor(
    protected readonly options: Options,
    private readonly name: string,
  ) {
    this.random = options.random.stream(name);
    const endpoints = options.members.map(({ clientUrl }) => clientUrl);
    this.client = storeClient(endpoints, options.access);
  }

  abstract openLogs(): readonly WatchLog[];
  protected abstract takeTurn(stop: AbortSignal): Promise<void>;
  protected abstract onResponse(response: StreamResponse, ended: AbortController): void;
  /** Records and forgets the watches of a stream that has ended. */
  protected abstract recordWatches(): void;

  async run(stop: AbortSignal): Promise<void> {
    while (!stop.aborted && this.refusal === undefined) await this.takeTurn(stop);
  }

  close(): void {
    this.endStream();
    this.client.close();
  }

  protected switchMember(): void {
    this.endpoint = this.random.integer(this.options.members.length);
  }

  /** Returns a signal that aborts when the store ends the new stream. */
  protected openStream(requireLeader = false): AbortSignal {
    const ended = new AbortController();
    const handlers: WatchHandlers = {
      onResponse: (response) => {
        if (stream === this.stream) this.onResponse(response, ended);
      },
      onEnd: ({ code, error }) => {
        if (stream !== this.stream) return;
        if (code === 'unimplemented') this.refusal = `${code}: ${error}`;
        this.endStream();
        ended.abort();
      },
    };
    const stream = this.client.watch(handlers, { endpoint: this.endpoint, requireLeader });
    this.stream = stream;
    return ended.signal;
  }

  protected newLog(request: WatchRequest): OpenLog {
    const { members, clock } = this.options;
    const name = `${this.name}.${this.openedCount++}`;
    return { name, member: members[this.endpoint]!.name, call: clock(), request, responses: [] };
  }

  /** Creates a watch whose keys and revision are those of the history. */
  protected create(request: WatchInit): void {
    const { scope } = this.options;
    const { key, end, revision = 0 } = request;
    const all = rangeOfScope(scope);
    const last = end !== undefined && { end: end === FROM_KEY ? all.end : scope.keyPrefix + end };
    const range = key === FROM_KEY ? all : { key: scope.keyPrefix + key, ...last };
    this.stream!.create({ ...request, ...range, revision: revisionInStore(scope, revision) });
  }

  protected endStream(): void {
    const { stream } = this;
    this.stream = undefined;
    stream?.close();
    this.recordWatches();
  }
}
