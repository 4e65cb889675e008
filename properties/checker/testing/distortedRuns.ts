/**
 * Runs a workload's clients against the naive model, without sockets or timers, and corrupts some
 * responses. The history stays mostly correct, so most of the checkers' code runs before they fail.
 */
import { finalJudgeOptions } from '../../../chaos/stage/checks/judgeOptions';
import { Random } from '../../../chaos/time/random';
import type { Workload } from '../../../chaos/stage/workloads';
import { NaiveModel, OracleRejection } from '../../../models/oracle/naiveModel';
import { KVService, LeaseService } from '../../../src/api';
import {
  OperationClient,
  type EtcdClient,
  type RequestOptions,
  type OperationRequest,
  type RequestOutcome,
} from '../../../src/etcd/client';
import { exchange } from '../../../src/etcd/client/exchange';
import { fromInt64 } from '../../../src/etcd/client/wire';
import {
  HistoryRecorder,
  op,
  mapFields,
  type EtcdRequest,
  type History,
  type WatchEvent,
  type WatchResponse,
} from '../../../src/history';
import { shortenValue } from '../../../src/etcd/kubernetes';
import { distortionsFor, distortField, type Distortion } from './distortions';

export interface DistortedRunPlan {
  readonly seed: number;
  readonly operations: number;
  /** Whether a fault is injected, during which some responses are lost. */
  readonly hasFault: boolean;
  /** Whether the recorded history includes the log of every change that the store made. */
  readonly hasChanges: boolean;
  readonly responseDistortions: readonly Distortion[];
  readonly watchDistortions: readonly Distortion[];
  readonly changeDistortions: readonly Distortion[];
}

interface Response {
  readonly value: unknown;
  readonly revision: number;
}

const CLIENT_COUNT = 4;
const methods = [...Object.values(KVService), ...Object.values(LeaseService)];

class DistortingStore {
  readonly model = new NaiveModel();
  losesResponses = false;
  private readonly earlier = new Map<string, Response[]>();
  private requests = 0;

  constructor(private readonly plan: DistortedRunPlan) {}

  /** A fake `EtcdClient` with only the methods that `OperationClient` calls. */
  readonly client = {
    send: this.send.bind(this),
    range: ({ key }, options) => this.send(op.range(key), options),
    leaseGrant: (value, options) => this.send({ f: 'leaseGrant', value }, options),
    leaseRevoke: (lease, options) => this.send({ f: 'leaseRevoke', value: { lease } }, options),
  } as EtcdClient;

  private send(request: EtcdRequest, options?: RequestOptions): Promise<RequestOutcome<unknown>> {
    const { toStore = {}, fromStore = {} } = options?.namespace ?? {};
    const sent = mapFields(request, toStore);
    // Clients copy corrupted values into later requests; check that these still encode.
    exchange(sent, ({ path }, message) =>
      methods.find((method) => method.path === path)!.requestSerialize(message as never),
    );
    return Promise.resolve(mapFields(this.outcomeOf(sent), fromStore));
  }

  private outcomeOf(request: EtcdRequest): RequestOutcome<unknown> {
    const index = this.requests++;
    const value = this.apply(request);
    if (value instanceof OracleRejection)
      return { type: 'fail', code: 'outOfRange', error: value.message };
    if (this.losesResponses && index % 3 === 0) {
      return { type: 'info', code: 'deadlineExceeded', error: 'timeout' };
    }
    let response: Response = { value, revision: this.model.revision };
    const earlier = [...(this.earlier.get(request.f) ?? []), response];
    this.earlier.set(request.f, earlier);
    for (const one of distortionsFor(this.plan.responseDistortions, index, this.plan.operations)) {
      response = distorted(response, one, earlier);
    }
    return { type: 'ok', ...response, memberId: 1n, clusterId: 1n, raftTerm: 1 };
  }

  private apply(request: EtcdRequest): unknown {
    const { model } = this;
    switch (request.f) {
      case 'rangeStream':
        return model.apply({ ...request, f: 'range' });
      case 'leaseGrant':
        return model.apply({ ...request, value: { lease: `${this.requests}`, ...request.value } });
      case 'leaseKeepAlive':
        return { ttlSeconds: model.leases.has(request.value.lease) ? 2 : 0 };
      case 'leaseTimeToLive': {
        const { lease } = request.value;
        const ttlSeconds = model.leases.has(lease) ? 2 : -1;
        return { ttlSeconds, grantedTtlSeconds: 2, keys: model.leaseKeys(lease) };
      }
      case 'leaseLeases':
        return { leases: [...model.leases] };
      default:
        return model.apply(request);
    }
  }
}

function distorted(response: Response, change: Distortion, earlier: readonly Response[]): Response {
  const value = response.value as object;
  if (change.kind === 'swap') return earlier[change.place % earlier.length]!;
  if (change.kind === 'header') return { value, revision: fromInt64(change.number) };
  if (change.kind === 'results' && 'results' in value) {
    return { ...response, value: { ...value, results: change.results } };
  }
  return { ...response, value: distortField(value, change) };
}

export async function distortedRun(workload: Workload, plan: DistortedRunPlan): Promise<History> {
  let nowMs = 0;
  const random = new Random(String(plan.seed));
  const store = new DistortingStore(plan);
  const model = workload.revisionModel ?? workload.model;
  const meta = { name: workload.name, target: 'naive', ...(model !== undefined && { model }) };
  const recorder = new HistoryRecorder({ clock: () => (nowMs += 60) * 1e6, meta });
  // The Kubernetes workload's compactors read `performance.now()`, so make it virtual.
  const clock = jest.spyOn(performance, 'now').mockImplementation(() => nowMs);
  try {
    await runClients(workload, plan, { store, recorder, random });
  } finally {
    clock.mockRestore();
  }
  const events = eventsOf(store.model, workload);
  if (plan.hasChanges && workload.watch === undefined) {
    const decode = workload.vocabulary === 'register' ? JSON.parse : String;
    const changes = events.flat().map(({ rev, key, value }) => {
      return { rev, key, value: value === undefined ? null : (decode(value) as unknown) };
    });
    recorder.watch(distortedList(changes, plan.changeDistortions));
  }
  const request = { key: '\0', end: '\0', revision: 2, prevKv: true };
  const { revision } = store.model;
  const responses = responsesOf(events, revision, nowMs * 1e6);
  recorder.watcher({ name: 'intact', member: 'm1', call: 0, request, created: 1, responses });
  recorder.watcher({
    name: 'odd',
    member: 'm2',
    call: 0,
    request,
    created: 1,
    responses: distortedList(responses, plan.watchDistortions),
  });
  const readUpTo = recorder.history().operations.at(-1)!.rev ?? 0;
  const end = { firstFinalProcess: 1_000, faults: Number(plan.hasFault), revisionGaps: undefined };
  const finalState = { revision: readUpTo, hasWholePast: !workload.compacts, openWatches: ['odd'] };
  recorder.addMeta({ judge: finalJudgeOptions(workload, 1, { ...end, ...finalState }) });
  recorder.close();
  return recorder.history();
}

interface RunContext {
  readonly store: DistortingStore;
  readonly recorder: HistoryRecorder;
  readonly random: Random;
}

async function runClients(
  workload: Workload,
  plan: DistortedRunPlan,
  run: RunContext,
): Promise<void> {
  const { store, recorder, random } = run;
  const performer = new OperationClient(store.client, { vocabulary: workload.vocabulary });
  const clients = Array.from({ length: CLIENT_COUNT }, (_, client) => ({
    generator: workload.generator({
      random: random.stream(`${client}`),
      client,
      clientCount: CLIENT_COUNT,
    }),
    process: client,
    complete: (): void => undefined,
  }));
  const perform = async (request: OperationRequest, process: number) => {
    const member = `m${1 + (process % 2)}`;
    const id = recorder.invoke({ process, member, ...request });
    const completion = await performer.perform(request);
    return { completion, record: () => recorder.complete(id, { member, ...completion }) };
  };
  const fault = (...phases: readonly ('inject' | 'injected' | 'heal' | 'healed')[]): void => {
    for (const phase of phases) recorder.fault({ fault: 'kill', phase, targets: ['m1'] });
    store.losesResponses = !store.losesResponses;
  };
  for (let turn = 0; turn < plan.operations; turn++) {
    if (plan.hasFault && turn === plan.operations >> 2) fault('inject', 'injected');
    if (plan.hasFault && turn === plan.operations >> 1) fault('heal', 'healed');
    const client = random.pick(clients);
    // Complete the client's previous operation only now, so that operations overlap.
    client.complete();
    const request = client.generator.next();
    const { completion, record } = await perform(request, client.process);
    client.generator.observe(request, completion);
    client.complete = record;
    if (completion.type === 'info') client.process += CLIENT_COUNT;
  }
  for (const client of clients) client.complete();
  for (const request of workload.finalReads()) (await perform(request, 1_000)).record();
}

/** Returns the events of each revision after the first. */
function eventsOf(model: NaiveModel, workload: Workload): readonly (readonly WatchEvent[])[] {
  const textOf = workload.vocabulary === 'kubernetes' ? shortenValue : String;
  return model.events.slice(2).map((events) =>
    events.map(({ type, kv, prevKv }): WatchEvent => {
      const { key, mod: rev, version = 0, create = 0 } = kv;
      const prev = prevKv && { prev: { value: textOf(prevKv.value), mod: prevKv.mod } };
      if (type === 'delete') return { type, key, rev, ...prev };
      const isCreate = create === rev;
      return { type, key, rev, value: textOf(kv.value), version, create, isCreate, ...prev };
    }),
  );
}

function responsesOf(
  revisions: readonly (readonly WatchEvent[])[],
  latestRevision: number,
  time: number,
): readonly WatchResponse[] {
  const flags = { time, isFragment: false, isCanceled: false };
  return [
    ...revisions.map((events) => ({ rev: events[0]!.rev, events, ...flags })),
    { rev: latestRevision, events: [], isProgress: true, time },
    { rev: latestRevision, events: [], isCanceled: true, compacted: 0, time },
  ];
}

function distortedList<Item>(list: readonly Item[], all: readonly Distortion[]): readonly Item[] {
  return list.map((item, index) =>
    distortionsFor(all, index, list.length).reduce(
      (current, change) =>
        change.kind === 'swap' ? list[change.place % list.length]! : distortField(current, change),
      item,
    ),
  );
}
