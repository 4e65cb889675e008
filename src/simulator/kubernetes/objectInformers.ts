/** Simulated informers (see `src/etcd/kubernetes`) that list, watch and record their events. */
import type { WatchEvent, WatchLog, WatchResponse } from '../../history';
import { resourceRange, Informer, resources } from '../../etcd/kubernetes';
import { type KvEvent, type KvWatchStream, defaultWatch } from '../../reference/kv';
import { unpadded } from '../plan/commands';
import type { SimMember } from '../cluster/simMember';
import type { Prng } from '../plan/prng';
import type { SimWorld } from '../world';
import type { ObjectClients } from './objectClients';

interface InformerState {
  readonly index: number;
  informer: Informer;
  member: SimMember;
  stream: KvWatchStream | undefined;
  log: (WatchLog & { readonly responses: WatchResponse[] }) | undefined;
  /** Connection counter; events of an earlier connection are ignored. */
  connection: number;
  process: number;
}

const RETRY_MS = 80;
const PROGRESS_REQUEST_MS = 100;
/** Maximum duration of a watch. */
const WATCH_MS_MAX = 3_000;
/** Latency from a member to an informer. */
const LATENCY_US = 200;
const pageLimits = [1, 3, 500];

export class ObjectInformers {
  private readonly random: Prng;
  private states: readonly InformerState[] = [];
  private watchCount = 0;
  private isClosing = false;
  private allowedMembers: readonly SimMember[];

  constructor(
    private readonly world: SimWorld,
    private readonly clients: ObjectClients,
  ) {
    this.random = world.streams.get('watchers');
    this.allowedMembers = world.members;
  }

  begin(count: number): void {
    const { members } = this.world;
    this.states = Array.from({ length: count }, (_, index) => ({
      index,
      informer: this.newInformer(),
      member: members[index % members.length]!,
      stream: undefined,
      log: undefined,
      connection: 0,
      process: this.clients.calls.newProcess(),
    }));
    for (const state of this.states) this.after(state, state.index * 1_000, () => this.next(state));
  }

  /** From now on, informers watch only these members and do not disconnect voluntarily. */
  restrictTo(members: readonly SimMember[]): void {
    this.isClosing = true;
    this.allowedMembers = members;
    for (const state of this.states) {
      if (state.stream !== undefined && !members.includes(state.member)) this.endWatch(state);
    }
  }

  /** Whether all informers have reached `revision`. */
  hasReached(revision: number): boolean {
    return this.states.every(({ informer }) => informer.revision >= revision);
  }

  openWatchNames(): readonly string[] {
    return this.states.flatMap(({ log }) => (log === undefined ? [] : [log.name]));
  }

  close(): void {
    for (const state of this.states) this.disconnect(state);
  }

  memberDown(id: number): void {
    for (const state of this.states) {
      if (state.member.id !== id || state.stream === undefined) continue;
      this.disconnect(state);
      this.reconnect(state);
    }
  }

  private pollProgress(state: InformerState): void {
    this.after(state, PROGRESS_REQUEST_MS * 1_000, () => {
      const { stream, member } = state;
      if (stream === undefined) return;
      member.runtime!.enter(() => stream.requestProgress());
      this.pollProgress(state);
    });
  }

  private newInformer(): Informer {
    const { random } = this;
    const interval = resourceRange(random.pick(resources));
    return new Informer({ interval, limit: random.pick(pageLimits), wantsProgress: true });
  }

  private next(state: InformerState): void {
    const request = state.informer.next();
    if (request === undefined) {
      this.connect(state);
      return;
    }
    this.clients.send(state.process, state.member, request, (completion) => {
      state.informer.observe(completion);
      if (completion.type === 'info') state.process = this.clients.calls.newProcess();
      if (completion.type === 'ok') this.after(state, LATENCY_US, () => this.next(state));
      else this.reconnect(state);
    });
  }

  private connect(state: InformerState): void {
    const { member, informer } = state;
    const hub = member.watches;
    if (!member.isUp || member.isPaused || hub === undefined) {
      this.reconnect(state);
      return;
    }
    const request = informer.watch();
    const { key, end = '', revision = 0 } = request;
    const name = `informer ${state.index}.${this.watchCount++}`;
    const call = this.world.scheduler.nowUs * 1_000;
    state.log = { name, member: `n${member.id}`, call, request, responses: [] };
    const connection = ++state.connection;
    member.runtime!.enter(() => {
      const stream = hub.open(() => {
        if (connection !== state.connection) return;
        this.after(state, LATENCY_US, () => member.runtime!.enter(() => this.take(state, stream)));
      });
      state.stream = stream;
      const range = { key, rangeEnd: end, startRevision: revision };
      stream.create({ ...defaultWatch, ...range, progressNotify: true, prevKv: true });
    });
    this.pollProgress(state);
    this.after(state, this.random.below(WATCH_MS_MAX * 1_000), () => {
      if (state.stream !== undefined && !this.isClosing) this.endWatch(state);
    });
  }

  private take(state: InformerState, stream: KvWatchStream): void {
    // A paused member runs this later, when the client may already have disconnected.
    if (stream !== state.stream) return;
    for (let response = stream.take(); response !== undefined; response = stream.take()) {
      const { events, revision, canceled, created, compactRevision } = response;
      if (created && !canceled) continue;
      const time = this.world.scheduler.nowUs * 1_000;
      const watchResponse: WatchResponse = {
        rev: revision,
        time,
        events: events.map(eventOf),
        ...(events.length === 0 && !canceled ? { isProgress: true } : {}),
        ...(canceled ? { isCanceled: true } : {}),
        ...(compactRevision > 0 ? { compacted: compactRevision } : {}),
      };
      state.log!.responses.push(watchResponse);
      if (state.informer.onWatchResponse(watchResponse)) continue;
      this.endWatch(state);
      return;
    }
  }

  private endWatch(state: InformerState): void {
    const { stream, member } = state;
    this.disconnect(state);
    if (stream !== undefined) member.runtime?.enter(() => stream.close());
    if (this.random.chance(0.5)) state.informer = this.newInformer();
    this.reconnect(state);
  }

  private disconnect(state: InformerState): void {
    if (state.log !== undefined) this.world.recorder.watcher(state.log);
    state.connection += 1;
    state.stream = undefined;
    state.log = undefined;
  }

  private reconnect(state: InformerState): void {
    state.member = this.random.pick(this.allowedMembers);
    this.after(state, RETRY_MS * 1_000, () => this.next(state));
  }

  private after(state: InformerState, delayUs: number, run: () => void): void {
    const { connection } = state;
    this.world.scheduler.after(delayUs, () => {
      if (connection === state.connection) run();
    });
  }
}

function eventOf({ type, kv, prevKv }: KvEvent): WatchEvent {
  const { key, modRevision: rev, createRevision: create, version } = kv;
  const prev = prevKv && { prev: { value: unpadded(prevKv.value), mod: prevKv.modRevision } };
  if (type === 'delete') return { type, key, rev, ...prev };
  const value = unpadded(kv.value);
  return { type, key, rev, value, version, create, isCreate: create === rev, ...prev };
}
