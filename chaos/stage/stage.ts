/**
 * `Stage` is what every cluster test, built-in or user-written, works with: a running cluster with
 * clients, faults, bulk writes and memory sampling, all of it recorded.
 *
 * Invariant: once `close` has resolved, the cluster is gone and each history is complete in its
 * file, whatever the script did or threw.
 */
import { judgeRules } from '../../models';
import {
  requireEvidence,
  type NamedHistory,
  type CheckResult,
  type TargetReport,
} from '../../reports';
import { MIB } from '../../src/base/helpers/sizes';
import type { WatchEnd, WatchHandlers, WatchStream } from '../../src/etcd/client';
import type { FaultRecord, HistoryMeta, HistoryRecorder } from '../../src/history';
import { crashesIn } from './checks/crash';
import { checkAlive, checkHealed, isDownAfterCrash, markOutageSymptoms } from './checks/recovery';
import { ruleCheckResult } from './checks/ruleCheckResult';
import type { Fault } from '../cluster/faults/fault';
import type { ChaosResult } from './options';
import { scriptOf } from './script/script';
import type { Cluster, RunningCluster, UnexpectedExit } from '../cluster/targets/target';
import { describeExit } from '../cluster/targets/logs/exitReason';
import { waitFor } from '../time/wait';
import { workloadNames, workloads, type Workload } from './workloads';
import { Absences } from './absences';
import { loggedStream } from './actions';
import { Clients, type ClientsOptions } from './clients';
import { MemorySampler } from './gauges/memorySampler';
import {
  boundedMemory,
  describeExcess,
  memoryAmounts,
  memoryBytesMax,
  memoryCap,
  memoryGrowth,
  type Excess,
  type MemoryOptions,
} from './memory';
import { RestartCheck } from './restartCheck';
import { checkSameState } from './sameState';
import { Session, type StageOptions } from './session';
import { StageFaults } from './stageFaults';
import { Writer, type WriteOptions } from './writer';

const EXIT_POLL_MS = 250;
const TREND_ADVICE =
  'Write more, or set allowUnclearMemoryTrend to leave the verdict to memoryBytesMax';

export class Stage extends Session implements AsyncDisposable {
  declare restartCheck: RestartCheck | undefined;
  readonly faults: StageFaults;
  readonly writer: Writer;
  /** Remarks for the report. */
  readonly notes: string[] = [];
  /** For a search: its faults on all clusters. The report shows them instead of this cluster. */
  attempts: readonly FaultRecord[] | undefined;
  readonly absences: Absences;
  private readonly clientGroups: Clients[] = [];
  private readonly sampler: MemorySampler;
  private readonly exitTimer = setInterval(() => this.reportExits(), EXIT_POLL_MS).unref();
  private readonly reportedCrashes = new Set<UnexpectedExit>();
  private readonly versions = new Set<string>();
  private excess: Promise<Excess> | undefined;
  private clusterId: string | undefined;
  /** Endpoints where a watch lost its connection, with the error. */
  private readonly brokenWatches = new Map<number, string>();
  private exitsAtClose: readonly UnexpectedExit[] | undefined;
  private closed: Promise<void> | undefined;

  private constructor(
    target: Cluster,
    running: RunningCluster,
    options: StageOptions,
    private readonly startedAt: Date,
  ) {
    super(target, running, options);
    this.faults = new StageFaults(this, running);
    this.writer = new Writer(this, () => this.faults.faultedMembers);
    this.absences = new Absences(this);
    this.restartCheck = options.comparedKeys && new RestartCheck(this, options.comparedKeys);
    this.sampler = new MemorySampler(this);
  }

  /** Starts the cluster. @throws TargetError when it does not become ready. */
  static async open(target: Cluster, options: StageOptions): Promise<Stage> {
    const startedAt = new Date();
    const stage = new Stage(target, await target.start(options.signal), options, startedAt);
    try {
      await stage.identify();
      options.onTarget?.(stage.targetReport());
      return stage;
    } catch (error) {
      await stage.close();
      throw error;
    }
  }

  /** Starts clients that run a workload until their history is checked or the test ends. */
  clients(chosen: Workload | string = 'register', options: ClientsOptions = {}): Clients {
    this.closing.signal.throwIfAborted();
    if (typeof chosen === 'string' && !workloadNames.includes(chosen)) {
      throw new Error(`unknown workload "${chosen}"; choose from ${workloadNames.join(', ')}`);
    }
    const workload = typeof chosen === 'string' ? workloads[chosen]!() : chosen;
    this.require(workload.needs);
    const name = options.isAlone ? this.options.name : `clients-${this.clientGroups.length + 1}`;
    const clients = new Clients(this, this.faults, name, workload, options);
    this.clientGroups.push(clients);
    return clients;
  }

  /** Starts another history with the same clock and faults, for a client of another protocol. */
  record(name: string, meta: HistoryMeta = {}): HistoryRecorder {
    this.closing.signal.throwIfAborted();
    return this.recordings.begin(name, meta, false);
  }

  /** Opens a watch stream whose actions are recorded in the trace. */
  watch(handlers: WatchHandlers, endpoint = 0): WatchStream {
    const onEnd = (end: WatchEnd): void => {
      if (end.code === 'unavailable') this.brokenWatches.set(endpoint, end.error);
      handlers.onEnd(end);
    };
    const stream = this.client.watch({ ...handlers, onEnd }, { endpoint });
    return loggedStream(stream, (text) => this.note(text));
  }

  /** Describes a watch disconnect from a healthy member, which makes a failure inconclusive. */
  async inconclusiveReason(): Promise<string | undefined> {
    for (const [endpoint, error] of this.brokenWatches) {
      if (!(await this.client.healthy({ endpoint, timeoutMs: 10_000 }))) continue;
      return `the connection of a watch at ${this.names[endpoint]} ended: ${error}`;
    }
    return undefined;
  }

  /** Stops or kills these members at the same time, and restarts each with its data. */
  async restart(members: readonly string[], how: 'stop' | 'kill' = 'stop'): Promise<void> {
    const { cluster } = this;
    // This restart could repair what the previous one has damaged.
    await this.restartCheck?.compare(members);
    await Promise.all(members.map((name) => cluster[how](name).then(() => cluster.start(name))));
  }

  /** Injects a fault, runs `work`, heals the fault, and waits until the cluster has recovered. */
  async during<T>(fault: Fault, work: (members: readonly string[]) => T | Promise<T>): Promise<T> {
    const result = await this.faults.during(fault, async (members) => {
      this.absences.begin(members);
      const value = await work(members);
      await this.absences.beforeHealing(members);
      return value;
    });
    // Restart the no-response timer, so that the outage during the fault does not fail final reads.
    for (const { liveness } of this.clientGroups) liveness.fault(false);
    return result;
  }

  /** Writes a number of values, or until a condition holds. Never sends to the member `except`. */
  write(options: WriteOptions, except?: string): Promise<void> {
    const members = (options.members ?? this.names).filter((name) => name !== except);
    return this.writer.write({ ...options, members });
  }

  /** Writes large values until the bounded-memory check is conclusive for each member. */
  boundedMemory(options: MemoryOptions = {}): Promise<readonly CheckResult[]> {
    return boundedMemory(this, this.writer, options);
  }

  /** Notes when a member first exceeds this limit, so that `properties` can say so. */
  watchMemory(bytesMax = memoryBytesMax(this)): void {
    this.sampler.onSample = (member, mib) => {
      if (mib * MIB > bytesMax)
        this.excess ??= describeExcess(this, this.writer, member, mib * MIB);
    };
  }

  /** Runs the checks that apply to any cluster after any script. */
  async properties({ bytesMax = memoryBytesMax(this), allowsUnclearTrend = false } = {}): Promise<
    readonly CheckResult[]
  > {
    const { writer, faults, cluster } = this;
    if (faults.faultedMembers.length > 0)
      throw new Error('check the cluster after during(), not inside');
    // Members that crashed or did not recover cannot be compared; other checks report them.
    const isHealthy = cluster.unexpectedExits().length === 0 && faults.notHealed.length === 0;
    const isComparable = isHealthy && cluster.capabilities.has('hash') && this.names.length > 1;
    const showsGrowth = writer.writtenBytes >= memoryAmounts.short.bytes;
    const isShort = writer.writtenBytes < memoryAmounts.full.bytes;
    const scriptChecks = [checkHealed(faults, this.healLimitMs), ...this.scriptProperties()];
    const growth = showsGrowth ? await memoryGrowth(this, writer, { bytesMax, isShort }) : [];
    return requireEvidence([
      ...(isComparable ? [await checkSameState(this)] : []),
      ...markOutageSymptoms(scriptChecks, isDownAfterCrash(cluster)),
      memoryCap(this.sampler.series(), bytesMax, await this.excess),
      ...growth.flatMap((result) => {
        if (result.verdict !== 'unknown') return [result];
        return allowsUnclearTrend
          ? []
          : [{ ...result, reason: `${result.reason}. ${TREND_ADVICE}` }];
      }),
    ]);
  }

  /** Checks the script's history with the rules that apply, and checks that no member crashed. */
  scriptProperties(): readonly CheckResult[] {
    // A client group with the test's name records the main history and runs these checks itself.
    if (this.clientGroups.some(({ name }) => name === this.options.name)) return [];
    const context = { name: this.options.name, history: this.recorder.history() };
    const ruleChecks = judgeRules(context.history)
      .filter(({ looked }) => looked > 0)
      .map((result) =>
        ruleCheckResult(result, { ...context, evidence: { operations: result.looked } }),
      );
    if (this.target.description.target === 'endpoints') return ruleChecks;
    const seconds = this.recordings.clock() / 1e9;
    const hasFaults = this.describeObserved().fault !== undefined;
    return [...ruleChecks, ...checkAlive(this.crashes, this.names.length, seconds, { hasFaults })];
  }

  /** Unexpected member exits up to the end of the test; exits during shutdown are ignored. */
  get unexpectedExits(): readonly UnexpectedExit[] {
    return this.exitsAtClose?.filter(({ survived }) => !survived) ?? this.cluster.unexpectedExits();
  }

  /** Those exits, followed by the panics that members survived. */
  get crashes(): readonly UnexpectedExit[] {
    return this.exitsAtClose ?? crashesIn(this.cluster);
  }

  /** Makes this closed stage report the crashes of a cluster that has taken its place. */
  adoptCrashes(successor: Stage): void {
    this.exitsAtClose = [...this.crashes, ...successor.crashes];
  }

  /** Keeps all exits out of the checks, after a state that the store need not survive. */
  excuseExits(): void {
    this.exitsAtClose = [];
  }

  histories(): readonly NamedHistory[] {
    return this.recordings.histories();
  }

  /** Builds the report data for this test from its check results. */
  result(properties: readonly CheckResult[]): ChaosResult {
    const { name, seed } = this.options;
    return {
      name,
      seed,
      startedAt: this.startedAt.toISOString(),
      seconds: (Date.now() - this.startedAt.getTime()) / 1_000,
      target: this.targetReport(),
      properties: properties.map((result) => this.withSetup(result)),
      faults: this.faults.kinds,
      series: this.sampler.series(),
      history: { name, file: this.recordings.fileOf(name), history: this.recorder.history() },
      ...(this.attempts && {
        series: [],
        history: { name, history: { meta: { name }, operations: [], faults: this.attempts } },
      }),
      notes: this.notes,
    };
  }

  close(): Promise<void> {
    return (this.closed ??= this.end());
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Adds the members' flags to a failure, for its bug report. */
  private withSetup(result: CheckResult): CheckResult {
    const { counterexample } = result;
    if (counterexample === undefined || counterexample.script !== undefined) return result;
    const script = scriptOf(this.cluster.transcript, {});
    return { ...result, counterexample: { ...counterexample, script } };
  }

  private reportExits(): void {
    for (const crash of crashesIn(this.cluster)) {
      if (!this.reportedCrashes.has(crash)) this.options.onNotice?.(describeExit(crash));
      this.reportedCrashes.add(crash);
    }
  }

  private async end(): Promise<void> {
    try {
      this.closing.abort(new Error('the test has ended'));
      this.exitsAtClose = this.crashes;
      this.sampler.stop();
      clearInterval(this.exitTimer);
      this.reportExits();
      await Promise.all(this.clientGroups.map((clients) => clients.close()));
      for (const client of this.connections) client.close();
      this.recordings.close();
    } finally {
      await this.cluster[Symbol.asyncDispose]();
    }
  }

  private async identify(): Promise<void> {
    const { healLimitMs: limitMs, patience: signal } = this;
    for (const name of this.names) {
      const what = `the status of ${name}`;
      const status = await waitFor(() => this.cluster.status(name), { what, limitMs, signal });
      if (status.memberId !== 0n) this.memberNames.set(status.memberId, name);
      if (status.version !== '') this.versions.add(status.version);
      if (status.clusterId) this.clusterId = status.clusterId.toString(16);
    }
  }

  private targetReport(): TargetReport {
    const { description, versions } = this.cluster;
    const { target: name, how, memberCount, isInContainers = false, hasOwnApi } = description;
    const version = (versions ? [versions.older, versions.newer] : [...this.versions]).join(', ');
    const members =
      versions && this.names.map((member) => ({ name: member, versions: versions.of(member) }));
    const clusterId = name === 'endpoints' ? this.clusterId : undefined;
    const identity = { ...(version && { version }), ...(clusterId && { clusterId }) };
    const details = { ...(hasOwnApi && { hasOwnApi }), ...(members && { members }) };
    return { name, how, memberCount, isInContainers, ...identity, ...details };
  }
}
