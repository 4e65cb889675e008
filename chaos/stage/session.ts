/** The base class of `Stage`: a running cluster, a client, and a record of all that they do. */
import { setMaxListeners } from 'node:events';

import type { FindingDetails } from '../../models';
import { faultBefore, withSteps, type TargetReport, type TraceLine } from '../../reports';
import type {
  EtcdClient,
  Failure,
  Ok,
  RequestOutcome,
  RequestOptions,
} from '../../src/etcd/client';
import { isNotLeader } from '../../src/etcd/client/leaderRoute';
import type { HistoryRecorder, Operation } from '../../src/history';
import { crashOf, describeCrash } from './checks/crash';
import { untilAllFollowOneLeader } from '../cluster/faults/fault';
import { chaosDefaults } from './options';
import { Undecided } from '../time/errors';
import { Random } from '../time/random';
import { clientOf } from '../cluster/targets/storeClient';
import {
  unsupportedReason,
  type Capability,
  type Cluster,
  type RunningCluster,
} from '../cluster/targets/target';
import { pause, pollUntil, withGracePeriod, waitFor } from '../time/wait';
import { loggedCluster, scriptedFaults, precedingFault, type ScriptedFault } from './actions';
import { MemberCrash, Unsupported } from './errors';
import { disablingCrash } from './liveness';
import { Recordings } from './recordings';
import { RequestLog } from './requestLog';
import { traceOf, describeSent, type TraceOptions, type TraceStep, type StepMark } from './trace';
import type { WrittenState } from './writtenState';
import type { WireTap } from '../../src/etcd/client/wireTap';

export type ComparedKeys = 'all' | 'kubernetes';

export interface StageOptions {
  /** Name of the history in reports. */
  readonly name: string;
  readonly seed: string;
  /** Directory for the history files. Default: histories are kept in memory only. */
  readonly directory?: string | undefined;
  /** Stops the test early, with an orderly shutdown. */
  readonly signal?: AbortSignal | undefined;
  /** Timeout for each request that the test script sends. Default 10,000 ms. */
  readonly timeoutMs?: number | undefined;
  /** How long the cluster may take to recover from a fault. Default 30,000 ms. */
  readonly healLimitMs?: number | undefined;
  /** How long the checker may take for a history. Default 60,000 ms. */
  readonly checkLimitMs?: number | undefined;
  /** When the run must have ended, on the clock of `performance`. It shortens that limit. */
  readonly deadlineMs?: number | undefined;
  /** The keys that a restarted member must have as they were written. Default: no comparison. */
  readonly comparedKeys?: ComparedKeys | undefined;
  /** `doneShare` is the share of the test's work that is done, if the test can tell. */
  readonly onProgress?: ((text: string, doneShare?: number) => void) | undefined;
  /** Called at once when a member exits unexpectedly. */
  readonly onNotice?: ((text: string) => void) | undefined;
  /** Called with a description of the store once its members have responded. */
  readonly onTarget?: ((target: TargetReport) => void) | undefined;
}

const TIMEOUT_MS_DEFAULT = 10_000;
const RETRY_LIMIT_MS = 30_000;
const RETRY_MS = 100;
const POLL_MS = 20;
const STATUS_TIMEOUT_MS = 5_000;
/** Time allowed for healing and reading back after an interruption. */
const GRACE_MS = 5_000;
export const noResponseCodes = new Set<string>(['cancelled', 'deadlineExceeded', 'unavailable']);

/** Whether the store responded; a rejection counts as a response. */
export function hasResponse(outcome: RequestOutcome<unknown>): boolean {
  return outcome.type === 'ok' || !noResponseCodes.has(outcome.code) || isNotLeader(outcome);
}

function lacksFeature({ code, reason }: Failure): boolean {
  return code === 'unimplemented' || reason === 'unsupported';
}

export class Session {
  /** The running cluster. Actions on it are recorded in the trace. */
  readonly cluster: RunningCluster;
  readonly random: Random;
  /** Aborts when the test is interrupted or the stage closes. */
  readonly signal: AbortSignal;
  /** Like `signal`, but aborts a few seconds after an interrupt, to allow healing and reads. */
  readonly patience: AbortSignal;
  readonly healLimitMs: number;
  readonly recordings: Recordings;
  /** Member names by the member id in responses; empty for stores without ids. */
  readonly memberNames = new Map<bigint, string>();
  /** Set if the options have `comparedKeys`. */
  restartCheck: { readonly written: WrittenState; readonly due: Set<string> } | undefined;
  protected readonly closing = new AbortController();
  protected readonly connections: EtcdClient[] = [];
  private readonly actions: TraceStep[] = [];
  private readonly requests = new RequestLog();
  private readonly membersAllowedToExit = new Set<string>();
  private traceStart = 0;
  private defaultClient: EtcdClient | undefined;

  constructor(
    readonly target: Cluster,
    running: RunningCluster,
    readonly options: StageOptions,
  ) {
    const { name, seed, directory, signal } = options;
    this.recordings = new Recordings(name, directory, { seed, target: target.description });
    this.cluster = loggedCluster(
      running,
      (text, action) => this.noteFault(text, action),
      (member) => this.membersAllowedToExit.add(member),
    );
    this.random = new Random(`${seed}/${name}`);
    this.signal = AbortSignal.any([this.closing.signal, ...(signal ? [signal] : [])]);
    this.patience = AbortSignal.any([this.closing.signal, withGracePeriod(this.signal, GRACE_MS)]);
    this.healLimitMs = options.healLimitMs ?? chaosDefaults.healLimitMs;
    // Every pending request adds a listener to these signals.
    setMaxListeners(0, this.signal, this.closing.signal);
  }

  /** The member names. The `endpoint` option of a request is an index into this list. */
  get names(): readonly string[] {
    return this.cluster.members().map(({ name }) => name);
  }

  /** Whether the store is the reference store, whose resource limits are guaranteed. */
  get isReference(): boolean {
    return this.target.description.target === 'reference';
  }

  get isClosed(): boolean {
    return this.closing.signal.aborted;
  }

  /** Records the history of the test script's own requests. */
  get recorder(): HistoryRecorder {
    return this.recordings.main();
  }

  /** A client that is connected to all members and records its requests. */
  get client(): EtcdClient {
    return (this.defaultClient ??= this.connect());
  }

  /** Creates another client with its own connections. The client is closed with the stage. */
  connect({ isRecorded = true, tap }: { isRecorded?: boolean; tap?: WireTap } = {}): EtcdClient {
    const { signal } = this.closing;
    signal.throwIfAborted();
    const { timeoutMs = TIMEOUT_MS_DEFAULT } = this.options;
    const client = clientOf(this.cluster, { timeoutMs }, tap);
    if (isRecorded)
      signal.addEventListener('abort', this.requests.observe(client, this.recorder, this.names));
    this.restartCheck?.written.observe(client);
    this.connections.push(client);
    return client;
  }

  /** Returns `key` with the key prefix, if any, that isolates this run on a live cluster. */
  storeKey(key: string): string {
    return `${this.cluster.part?.keyPrefix ?? ''}${key}`;
  }

  /** @throws Unsupported if the target lacks one of these capabilities. */
  require(needs: readonly Capability[]): void {
    const skipReason = unsupportedReason(needs, this.target);
    const lacks = needs.filter((need) => !this.target.capabilities.has(need));
    if (skipReason !== undefined) throw new Unsupported(skipReason, { lacks });
  }

  /** Awaits a request that must succeed for the test to continue. */
  async done<T>(pending: Promise<RequestOutcome<T>>): Promise<Ok<T>> {
    const outcome = await pending;
    this.signal.throwIfAborted();
    if (outcome.type === 'ok') return outcome;
    this.failWith(outcome);
  }

  /** Awaits a request that must get a response, even a rejection, for the test to continue. */
  async responseTo<T>(pending: Promise<RequestOutcome<T>>): Promise<RequestOutcome<T>> {
    const outcome = await pending;
    return hasResponse(outcome) ? outcome : this.done(pending);
  }

  /** Retries a request until it succeeds, since a busy or electing store may reject it at first. */
  async retried<T>(
    send: (attempt: number) => Promise<RequestOutcome<T>>,
    limitMs = RETRY_LIMIT_MS,
  ): Promise<Ok<T>> {
    const { signal } = this;
    signal.throwIfAborted();
    let attempt = 0;
    let outcome!: RequestOutcome<T>;
    const isFinal = async (): Promise<boolean> => {
      outcome = await send(attempt++);
      if (outcome.type === 'ok' || lacksFeature(outcome)) return true;
      return disablingCrash(this.cluster) !== undefined;
    };
    await pollUntil(isFinal, { limitMs, intervalMs: RETRY_MS, signal });
    return outcome.type === 'ok' ? outcome : this.failWith(outcome);
  }

  /** Like `retried`, but each attempt goes to the next member. */
  atAnyMember<T>(
    send: (options: RequestOptions) => Promise<RequestOutcome<T>>,
    limitMs?: number,
  ): Promise<Ok<T>> {
    return this.retried((attempt) => send({ endpoint: attempt % this.names.length }), limitMs);
  }

  async sleep(ms: number): Promise<void> {
    await pause(ms, this.signal);
    this.signal.throwIfAborted();
  }

  /** Waits for a condition. @throws WaitTimeout, whose message includes `what`. */
  async until(
    what: string,
    condition: () => boolean | Promise<boolean>,
    limitMs = this.healLimitMs,
  ): Promise<void> {
    const { signal } = this;
    await waitFor(async () => (await condition()) || undefined, { what, limitMs, signal });
  }

  /** Waits up to `limitMs` for a condition, and returns whether it became true. */
  becomesTrue(limitMs: number, condition: () => boolean | Promise<boolean>): Promise<boolean> {
    return pollUntil(() => condition(), { limitMs, intervalMs: POLL_MS, signal: this.signal });
  }

  /** @throws MemberCrash if crashes have left the store unable to respond. */
  assertNotDisabled(): void {
    const exit = disablingCrash(this.cluster);
    if (exit !== undefined) throw new MemberCrash(describeCrash(crashOf(exit)));
  }

  /** Waits until all members respond and follow the same leader. */
  untilHealed(limitMs = this.healLimitMs): Promise<void> {
    return untilAllFollowOneLeader(this.cluster, { limitMs, signal: this.signal });
  }

  /** Returns the leader's name, waiting for an election if necessary. */
  async leader(): Promise<string> {
    this.require(['leader']);
    const { healLimitMs: limitMs, signal } = this;
    return waitFor(() => this.cluster.leader(), { what: 'a leader', limitMs, signal });
  }

  /** Returns a random running follower, chosen by the seed. */
  async follower(): Promise<string> {
    const leader = await this.leader();
    const followers = this.running.filter((name) => name !== leader);
    if (followers.length === 0) throw new Undecided(`only the leader ${leader} is running`);
    return this.random.pick(followers);
  }

  /** Returns the endpoint indexes of the leader and of the followers. */
  async roles(): Promise<{ readonly leader: number; readonly followers: readonly number[] }> {
    const leader = this.names.indexOf(await this.leader());
    this.note(`${this.names[leader]} leads`);
    return { leader, followers: [...this.names.keys()].filter((member) => member !== leader) };
  }

  /** The members that are neither down nor paused. */
  get running(): readonly string[] {
    return this.cluster.members().flatMap(({ name, state }) => (state === 'running' ? name : []));
  }

  /** Returns the highest term or index that any of these members reports; 0 if none responds. */
  async highest(field: 'raftTerm' | 'raftIndex', members = this.running): Promise<number> {
    const statuses = await Promise.allSettled(
      members.map((member) => this.cluster.status(member, STATUS_TIMEOUT_MS)),
    );
    const values = statuses.map((member) =>
      member.status === 'fulfilled' ? Number(member.value[field]) : 0,
    );
    return Math.max(0, ...values);
  }

  progress(text: string, doneShare?: number): void {
    this.options.onProgress?.(`${this.options.name}: ${text}`, doneShare);
  }

  /** Adds a line of text, such as a measurement, to the test's trace. */
  note(text: string): void {
    this.actions.push({ time: this.recordings.clock(), text });
  }

  /** Like `note`, for a fault that the test injects by itself. A long trace still shows it. */
  noteFault(text: string, action?: TraceStep['action']): void {
    this.actions.push({ time: this.recordings.clock(), text, isFault: true, action });
    if (action?.method === 'start') this.restartCheck?.due.add(action.subject);
    this.recordings.faultMoment = this.recordings.clock();
  }

  /** Drops all earlier steps from the trace, for example between independent attempts. */
  restartTrace(): void {
    this.traceStart = this.recordings.clock();
  }

  get scriptedFaults(): readonly ScriptedFault[] {
    return scriptedFaults(this.actions);
  }

  /** When a member was started while all were down, on the clock of the histories. */
  get coldStarts(): readonly number[] {
    const times = this.cluster.coldStartsMs ?? [];
    return times.map((ms) => this.recordings.timeOf(ms));
  }

  /** The members that the script restarted, except those that it allowed to exit. */
  get restarted(): readonly string[] {
    const isStarted = (name: string): boolean =>
      this.actions.some(({ action }) => action?.method === 'start' && action.subject === name);
    return this.names.filter((name) => isStarted(name) && !this.membersAllowedToExit.has(name));
  }

  /** The running members that the script has done nothing to. */
  get untouched(): readonly string[] {
    return this.touchedOnlyBy([]);
  }

  /** The running members on which the script has called at most these methods of the cluster. */
  touchedOnlyBy(methods: readonly string[]): readonly string[] {
    const isTouched = (name: string): boolean =>
      this.membersAllowedToExit.has(name) ||
      this.actions.some(
        ({ action }) => action?.subject === name && !methods.includes(action.method),
      );
    return this.running.filter((name) => !isTouched(name));
  }

  /** Returns the trace: the script's requests, responses and actions, in about 40 lines. */
  story(mark?: StepMark): readonly string[] {
    return withSteps(this.trace(mark)).lines;
  }

  /** Like `story`, but as steps. */
  trace(mark?: StepMark, proof?: TraceOptions['proof']): readonly TraceLine[] {
    const history = this.recorder.history();
    return traceOf(history, this.actions, {
      proof,
      from: this.traceStart,
      namesMembers: this.names.length > 1,
      marked: this.findMarkedStep(mark, history.operations),
    });
  }

  /** Describes the step that violated a check (identified by `mark`), and the fault before it. */
  describeObserved(mark?: StepMark): Pick<FindingDetails, 'step' | 'fault'> {
    const { operations, faults } = this.recorder.history();
    const marked = this.findMarkedStep(mark, operations);
    // Ignore when a watch was created: the fault that broke it may have been injected later.
    const sentAt = marked?.f === 'watch' ? undefined : marked?.call;
    const time = sentAt ?? this.recordings.clock();
    const fault = faultBefore(faults, time) ?? precedingFault(this.actions, time);
    const step = marked && {
      text: describeSent(marked, false),
      ...(marked.member !== undefined && { member: marked.member }),
      ...(sentAt !== undefined && { seconds: sentAt / 1e9 }),
    };
    return { ...(step && { step }), ...(fault && { fault }) };
  }

  /** Returns when the marked request was sent, on the clock of `performance`. */
  sendTimeOf(mark?: StepMark): number | undefined {
    const step = this.findMarkedStep(mark, this.recorder.history().operations);
    return step && this.recordings.startMs + step.call / 1e6;
  }

  private findMarkedStep(mark: StepMark | undefined, all: readonly Operation[]) {
    if (typeof mark === 'function') return all.findLast(mark);
    return mark && all.find(({ id }) => id === this.requests.idOf(mark));
  }

  private failWith(failure: Failure): never {
    this.assertNotDisabled();
    const { code, error } = failure;
    const message = [this.requests.describe(failure), code, error].filter(Boolean).join(': ');
    throw lacksFeature(failure) ? new Unsupported(message) : new Undecided(message);
  }
}
