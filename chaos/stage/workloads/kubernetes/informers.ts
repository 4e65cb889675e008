/**
 * Kubernetes informers on a real store. Each lists a resource, watches it, and resumes or relists
 * as needed (`src/etcd/kubernetes/informer.ts`). Some restart at random, like an apiserver. Half of
 * them act as watch caches, which request progress notifications for waiting lists. An extra
 * informer watches the key in which Kubernetes records the compacted revision.
 *
 * An informer's stream also has the watch of one object for a while, as an API server's streams
 * have those of its clients. Canceling that must leave the informer's own watch alone.
 */
import { OperationClient } from '../../../../src/etcd/client';
import { getsProgressRequests } from '../../../../src/etcd/client/progressSupport';
import { WatchReader } from '../../../../src/etcd/client/watchReader';
import type { RecordedCompletion, WatchLog, WatchRequest } from '../../../../src/history';
import {
  COMPACTION_KEY,
  drawObject,
  Informer,
  resourceRange,
  resources,
  shortenValue,
} from '../../../../src/etcd/kubernetes';
import { pause } from '../../../time/wait';
import {
  Watcher,
  WatcherGroup,
  type OpenLog,
  type WatchingOptions,
} from '../clients/watchingClients';
import { responseOf, type StreamResponse } from '../clients/watchShapes';

/** Number of informers to start for each watcher in the run's options. */
const INFORMERS_PER_WATCHER = 2;
/** Process numbers start here, to distinguish informers from workload clients. */
const FIRST_PROCESS = 10_000;
const pageLimits = [1, 3, 500, 500, 10_000];
/** About this long, an informer keeps a watch stream open. */
const STREAM_MS = 2_500;
const RETRY_MS = 100;
const PROGRESS_MS = 100;
/** Probability that an informer restarts and relists when it could have resumed. */
const RELIST_CHANCE = 0.6;

export class Informers extends WatcherGroup<InformerSlot> {
  constructor(options: WatchingOptions) {
    const count = options.count * INFORMERS_PER_WATCHER;
    const slots = Array.from({ length: count }, (_, i) => new InformerSlot(options, i));
    // If no one else uses the store, Kubernetes' compaction key is stored without a prefix.
    const scope = options.ownsStore === true ? { ...options.scope, keyPrefix: '' } : options.scope;
    if (count > 0) slots.push(new InformerSlot({ ...options, scope }, count, true));
    super(slots);
  }

  isUpTo(revision: number): boolean {
    return this.watchers.every((slot) => slot.isUpTo(revision));
  }
}

/** Runs one informer at a time, replacing it whenever it restarts. */
class InformerSlot extends Watcher<WatchingOptions> {
  private readonly wantsProgress: boolean;
  private informer: Informer;
  /** The informer's own watch comes first. The store confirms them in this order. */
  private watches: { readonly log: OpenLog; id?: bigint }[] = [];
  private reader = new WatchReader();
  private trustsProgress: boolean | undefined;
  private progressTimer: NodeJS.Timeout | undefined;

  constructor(
    options: WatchingOptions,
    private readonly index: number,
    private readonly isCompactionWatch = false,
  ) {
    super(options, `informer ${index}`);
    this.wantsProgress = index % 2 === 0 && !isCompactionWatch;
    this.endpoint = index % options.members.length;
    this.informer = this.newInformer();
  }

  openLogs(): readonly WatchLog[] {
    return this.watches.slice(0, 1).map(({ log }) => log);
  }

  /** Whether the watch has reached a revision. If not, requests progress for a later call. */
  isUpTo(revision: number): boolean {
    if (this.isCompactionWatch) return true;
    if (this.stream === undefined || this.informer.revision >= revision) return true;
    if (this.trustsProgress) this.stream.requestProgress();
    return false;
  }

  private newInformer(): Informer {
    const { random, wantsProgress } = this;
    if (this.isCompactionWatch) {
      return new Informer({ interval: { key: COMPACTION_KEY }, limit: 0, wantsProgress });
    }
    const interval = resourceRange(random.pick(resources));
    // Half of the informers are those of the newest Kubernetes, and half those of the oldest.
    const isNewest = random.chance(0.5);
    return new Informer({
      interval,
      limit: random.pick(pageLimits),
      wantsProgress,
      isStream: isNewest,
      wantsPrevious: !(isNewest && wantsProgress),
    });
  }

  protected async takeTurn(stop: AbortSignal): Promise<void> {
    const { client, endpoint, options } = this;
    const request = this.informer.next();
    if (request === undefined) return this.runWatch(stop);
    const { recorder, scope, members } = options;
    await client.turn();
    const member = members[endpoint]!.name;
    const performer = new OperationClient(client, { vocabulary: 'kubernetes', endpoint, ...scope });
    const id = recorder.invoke({ process: FIRST_PROCESS + this.index, member, ...request });
    const completion: RecordedCompletion = await performer.perform(request);
    recorder.complete(id, { member, ...completion });
    this.informer.observe(completion);
    if (completion.type === 'ok') return;
    this.switchMember();
    await pause(this.random.around(RETRY_MS), stop);
  }

  /** Watches until the stream ends or its time is up. Stopping the informer does not close it. */
  private async runWatch(stop: AbortSignal): Promise<void> {
    const { random, client, endpoint } = this;
    this.trustsProgress ??= await getsProgressRequests(client, { endpoint });
    if (stop.aborted) return;
    this.reader = new WatchReader();
    const ended = this.openStream(!this.isCompactionWatch);
    const poll = (): void => this.stream?.requestProgress();
    if (this.wantsProgress && this.trustsProgress)
      this.progressTimer = setInterval(poll, PROGRESS_MS);
    this.watch(this.informer.watch());
    const over = AbortSignal.any([ended, stop]);
    await pause(random.around(STREAM_MS / 3), over);
    if (!this.wantsProgress && !this.isCompactionWatch) await this.watchObject(over);
    await pause(random.around(STREAM_MS / 2), over);
    if (stop.aborted) return;
    this.endStream();
    if (!ended.aborted && random.chance(RELIST_CHANCE)) this.informer = this.newInformer();
    this.switchMember();
    await pause(random.around(RETRY_MS), stop);
  }

  private watch(request: WatchRequest): void {
    this.watches.push({ log: this.newLog(request) });
    this.create(request);
  }

  private async watchObject(over: AbortSignal): Promise<void> {
    // etcd's client creates one watch at a time.
    if (over.aborted || this.watches[0]?.id === undefined) return;
    const { key } = drawObject((count) => this.random.integer(count), 1);
    this.watch({ key, revision: this.informer.revision + 1, prevKv: true });
    await pause(this.random.around(STREAM_MS / 3), over);
    const { id, log } = this.watches[1] ?? {};
    if (id === undefined) return;
    this.stream!.cancel(id);
    this.watches.pop();
    this.options.record(log!);
  }

  protected onResponse(message: StreamResponse, ended: AbortController): void {
    const response = this.reader.read(message);
    if (response === undefined) return;
    const { created, canceled, watchId } = response;
    const recorded = responseOf(response, this.options.scope, this.options.clock(), shortenValue);
    const addressed = created
      ? this.watches.filter(({ id }) => id === undefined).slice(0, 1)
      : this.watches.filter(({ id }) => id !== undefined && [id, -1n].includes(watchId));
    for (const watch of addressed) {
      watch.id ??= watchId;
      if (created) watch.log.created = recorded.rev;
      if (created && !canceled) continue;
      watch.log.responses.push(recorded);
      if (watch === this.watches[0] && !this.informer.onWatchResponse(recorded)) ended.abort();
    }
  }

  protected recordWatches(): void {
    clearInterval(this.progressTimer);
    for (const { log } of this.watches.splice(0)) this.options.record(log);
  }
}
