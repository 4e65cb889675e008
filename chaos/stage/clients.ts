/**
 * A group of clients and watchers that starts a workload at once and records its own history. At
 * the end, the data is read back from every member and the history is checked.
 */
import { setMaxListeners } from 'node:events';
import { dirname, join } from 'node:path';

import { requireEvidence, type CheckResult } from '../../reports';
import { InternalError } from '../../src/base/helpers/internalError';
import type { History, HistoryRecorder } from '../../src/history';
import { checkChaosRun, type RunObservations } from './checks/checkChaosRun';
import { crashesIn } from './checks/crash';
import { finalJudgeOptions, initialJudgeOptions } from './checks/judgeOptions';
import { checkMembers, fetchMemberLists } from './checks/members';
import { ChangeFollower } from './checks/readBack/changeFollower';
import type { ChangesRead } from './checks/readBack/changeLog';
import { runFinalPhase } from './checks/readBack/finalPhase';
import { settleOpenWatches } from './checks/readBack/openWatches';
import type { Fault } from '../cluster/faults/fault';
import { chaosDefaults, type ChaosOptions } from './options';
import { clientOf } from '../cluster/targets/storeClient';
import { createScope, wholeStoreScope, type StoreScope } from '../cluster/targets/storeScope';
import { Undecided } from '../time/errors';
import type { Workload } from './workloads';
import { runClients } from './workloads/clients/clients';
import type { Quota } from './workloads/clients/quota';
import { WatchClients } from './workloads/clients/watchClients';
import type { WatchingClients, WatchingOptions } from './workloads/clients/watchingClients';
import { lastRequests } from './lastRequests';
import { Liveness } from './liveness';
import type { Session } from './session';
import type { StageFaults } from './stageFaults';

export interface ClientsOptions extends Pick<
  ChaosOptions,
  'clients' | 'watchers' | 'pauseMs' | 'timeoutMs'
> {
  /**
   * Whether these clients are the test's only clients. If so, they use the whole store and record
   * into the main history; otherwise they stay under a key prefix. Default false.
   */
  readonly isAlone?: boolean;
  /** Counts and paces the operations, until the clients stop. */
  readonly quota?: Quota;
}

interface RunningClients {
  readonly scope: StoreScope;
  readonly follower: ChangeFollower | undefined;
  readonly watchers: WatchingClients;
  /** Resolves once the clients have stopped, with the first client process id they did not use. */
  readonly working: Promise<number>;
}

const SCOPE_LIMIT_MS = 5_000;
/** Time limit for reading back from a live cluster, which has no fault to recover from. */
const LIVE_LIMIT_MS = 10_000;
const CHECK_LIMIT_INTERRUPTED_MS = 5_000;
const CHECK_LIMIT_MS_MIN = 2_000;

export class Clients {
  /** Number of operations invoked so far. */
  operations = 0;
  readonly liveness: Liveness;
  successes = 0;
  private error: Error | undefined;
  private readonly recorder: HistoryRecorder;
  private readonly startMs = performance.now();
  private readonly stopping = new AbortController();
  private readonly started: Promise<RunningClients>;
  private readonly watcherCount: number;
  private readonly isOwnStore: boolean;
  private observations: Promise<RunObservations> | undefined;
  private results: readonly CheckResult[] | undefined;

  constructor(
    private readonly session: Session,
    private readonly faults: StageFaults,
    readonly name: string,
    private readonly workload: Workload,
    private readonly options: ClientsOptions,
  ) {
    const model = workload.revisionModel ?? workload.model;
    this.watcherCount = options.watchers ?? chaosDefaults.watchers;
    this.isOwnStore = session.target.capabilities.has('ownStore');
    this.recorder = session.recordings.begin(name, {
      workload: workload.name,
      ...(model === undefined ? {} : { model }),
      judge: initialJudgeOptions(workload, this.watcherCount),
    });
    this.liveness = new Liveness(session.cluster, {
      limitMs: session.healLimitMs,
      report: (text) => {
        const isResponseExpected =
          !this.stopping.signal.aborted && faults.faultedMembers.length === 0;
        if (isResponseExpected) session.options.onNotice?.(text);
      },
      directory: session.options.directory,
    });
    // Every pausing client adds a listener to this signal.
    setMaxListeners(0, this.stopping.signal);
    this.stopping.signal.addEventListener('abort', () => options.quota?.[Symbol.dispose]());
    this.started = this.start();
    this.started
      .then(({ working }) => working)
      .catch((error: Error) => {
        this.error = error;
        // The operations that a failed client owes would never come.
        options.quota?.[Symbol.dispose]();
      });
  }

  /** Seconds since the clients started. */
  get seconds(): number {
    return (performance.now() - this.startMs) / 1_000;
  }

  history(): History {
    return this.recorder.history();
  }

  /** Resolves with the key range that the clients use, once they have started. */
  async scope(): Promise<StoreScope> {
    return (await this.started).scope;
  }

  /** Waits for `count` more successful operations. @throws if none succeeds for `limitMs`. */
  async acknowledged(count: number, limitMs = this.session.healLimitMs): Promise<void> {
    if (!Number.isInteger(count) || count < 1) {
      throw new RangeError(`the count of operations must be an integer of 1 or more, got ${count}`);
    }
    if (this.stopping.signal.aborted) throw new Error('these clients have already been stopped');
    const initialCount = this.successes;
    for (let seen = initialCount; seen < initialCount + count; seen = this.successes) {
      await this.session.becomesTrue(limitMs, () => {
        this.session.assertNotDisabled();
        return this.successes > seen || this.error !== undefined;
      });
      if (this.error !== undefined) throw this.error;
      if (this.successes > seen) continue;
      const progress = `${seen - initialCount} of ${count} operations were acknowledged`;
      throw new Undecided(`${progress}, then none for ${limitMs} ms`);
    }
  }

  /** Stops the clients and reads all data back. The cluster is not needed afterwards. */
  finish(): Promise<RunObservations> {
    const { faultedMembers } = this.faults;
    if (this.observations === undefined && faultedMembers.length > 0) {
      const reason = `${faultedMembers.join(', ')} cannot be read while a fault is active`;
      return Promise.reject(new Error(`check clients after during(), not inside it: ${reason}`));
    }
    return (this.observations ??= this.readBack().finally(() => this.close()));
  }

  /** Stops the clients and checks their history. `faults` lists the test's planned faults. */
  async properties(faults: readonly Fault[] = []): Promise<readonly CheckResult[]> {
    const observations = await this.finish();
    const { name, workload } = this;
    const { target, options, recordings } = this.session;
    const { signal, checkLimitMs = chaosDefaults.checkLimitMs, deadlineMs = Infinity } = options;
    const leftMs = Math.max(CHECK_LIMIT_MS_MIN, deadlineMs - performance.now());
    const file = join(options.directory ?? '.', recordings.fileOf(name));
    const run = {
      target,
      workload,
      faults,
      directory: dirname(file),
      healLimitMs: this.session.healLimitMs,
      checkLimitMs: Math.min(leftMs, signal?.aborted ? CHECK_LIMIT_INTERRUPTED_MS : checkLimitMs),
    };
    try {
      return (this.results ??= requireEvidence(
        checkChaosRun(run, name, observations),
        observations.history,
        { isScripted: !this.options.isAlone },
      ));
    } catch (error) {
      // The checker writes HTML, so it can hit a file system error. That is not an internal error.
      if ((error as NodeJS.ErrnoException).syscall !== undefined) throw error;
      throw new InternalError(error, options.directory === undefined ? undefined : file);
    }
  }

  /** Stops the clients and watchers without reading back. */
  async close(): Promise<void> {
    this.stopping.abort();
    this.liveness[Symbol.dispose]();
    const started = await this.started.catch(() => undefined);
    started?.watchers.close();
    started?.follower?.close();
    await started?.working.catch(() => undefined);
  }

  private async start(): Promise<RunningClients> {
    const { session, workload, recorder, options } = this;
    const { cluster } = session;
    const random = options.isAlone ? session.random : session.random.stream(this.name);
    const scope = await this.findScope();
    const { access } = cluster;
    const ownsStore = this.isOnlyWriter;
    const sharedOptions = { members: cluster.members(), access, scope, recorder, ownsStore };
    const watchOptions: WatchingOptions = {
      ...sharedOptions,
      keys: workload.keys,
      clock: session.recordings.clock,
      count: this.watcherCount,
      random: random.stream('watchers'),
      record: (log) => recorder.watcher(log),
    };
    const follower = this.follow(scope);
    const watchers = workload.watch?.(watchOptions) ?? new WatchClients(watchOptions);
    const working = runClients({
      ...sharedOptions,
      memberNames: session.memberNames,
      workload,
      mayCompact: cluster.capabilities.has('compaction'),
      random: random.stream('clients'),
      clientCount: options.clients ?? chaosDefaults.clients,
      pauseMs: options.pauseMs ?? chaosDefaults.pauseMs,
      timeoutMs: options.timeoutMs ?? chaosDefaults.timeoutMs,
      quota: options.quota,
      onInvoke: () => (this.operations += 1),
      onResponse: (isOk) => {
        this.liveness.onResponse();
        if (isOk) this.successes += 1;
      },
      stop: this.stopping.signal,
    });
    return { scope, follower, watchers, working };
  }

  private get isOnlyWriter(): boolean {
    return this.isOwnStore && this.options.isAlone === true;
  }

  private async findScope(): Promise<StoreScope> {
    const { session, name, options } = this;
    const keyPrefix = session.storeKey(options.isAlone ? '' : `${name}/`);
    if (keyPrefix === '' && this.workload.watch !== undefined) return wholeStoreScope;
    using client = clientOf(session.cluster);
    const scope = await createScope(client, keyPrefix || 'test/', name, SCOPE_LIMIT_MS);
    // A history begins at revision 1, so a store that starts later is treated like a used one.
    return keyPrefix === '' && scope.revisionOffset === 0 ? wholeStoreScope : scope;
  }

  /** Starts recording the store's changes, if the workload compacts or others may write too. */
  private follow(scope: StoreScope): ChangeFollower | undefined {
    const { workload } = this;
    const { cluster } = this.session;
    if (workload.watch !== undefined || (!workload.compacts && this.isOnlyWriter)) return undefined;
    const endpoints = cluster.members().map(({ clientUrl }) => clientUrl);
    // The members of a live cluster may diverge, so one member serves as the source of truth.
    const watches = this.isOwnStore ? endpoints.length : 1;
    const { access } = cluster;
    return new ChangeFollower(endpoints, workload.vocabulary, { scope, watches, access });
  }

  private async readBack(): Promise<RunObservations> {
    const { workload, recorder, faults } = this;
    const { cluster, memberNames, recordings, healLimitMs, patience: signal } = this.session;
    const { scope, follower, watchers, working } = await this.started;
    this.stopping.abort();
    const firstProcess = await working;
    await watchers.stop();
    const workedSeconds = this.seconds;
    const limitMs = this.isOwnStore ? healLimitMs : Math.min(healLimitMs, LIVE_LIMIT_MS);
    const { silentMs } = this.liveness;
    const phase = { cluster, memberNames, recorder, firstProcess, limitMs, scope, workload };
    const { onNotice } = this.session.options;
    const ending = await runFinalPhase({ ...phase, signal, silentMs, onNotice });
    const { revision, finalStates } = ending;
    const isStoreDead = finalStates.every(({ answeredMs }) => answeredMs === undefined);
    const followedLog = isStoreDead ? undefined : await follower?.upTo(revision, limitMs, signal);
    const replayed = finalStates.find(({ replay }) => replay.changes !== undefined)?.replay.changes;
    // Record the store's change log, except for workloads that have their own watchers.
    if (workload.watch === undefined) recorder.watch(replayed ?? followedLog?.changes ?? []);
    const changes = this.history().watch;
    const openWatches = await settleOpenWatches({
      cluster,
      watchers,
      finalPhase: ending,
      signal,
      changes,
    });
    watchers.close();
    recorder.addMeta({
      judge: finalJudgeOptions(workload, this.watcherCount, {
        firstFinalProcess: firstProcess,
        faults: faults.count,
        revisionGaps: follower && this.explainGaps(follower, followedLog, revision),
        revision,
        // If a watch could replay from the first revision, nothing has been compacted.
        hasWholePast: replayed !== undefined,
        openWatches: openWatches.map(({ name }) => name),
      }),
    });
    recorder.close();
    return {
      history: this.history(),
      nemesis: faults,
      finalPhase: ending,
      exits: crashesIn(cluster),
      requestsBefore: ({ member, survived }) =>
        survived ? lastRequests(this.history(), member, recordings.timeOf(survived.atMs)) : [],
      workedSeconds,
      refusal: watchers.refusal,
      flaws: cluster.flaws,
      members: await this.membersAfterUpgrade(),
    };
  }

  /** Returns evidence that other writers caused revision gaps, from changes or responses. */
  private explainGaps(
    follower: ChangeFollower,
    followedLog: ChangesRead | undefined,
    revision: number,
  ): string | undefined {
    if (this.isOnlyWriter) return undefined;
    if (followedLog?.changes !== undefined) return follower.findForeignChange(revision);
    const succeeded = this.history().operations.filter(({ outcome }) => outcome === 'ok');
    const seen = new Set(succeeded.map(({ rev }) => rev));
    for (let rev = 2; rev <= revision; rev += 1) {
      if (!seen.has(rev)) return `other clients may be writing: no response has revision ${rev}`;
    }
    return undefined;
  }

  private async membersAfterUpgrade(): Promise<CheckResult | undefined> {
    const { cluster, names, patience } = this.session;
    const isHealed = this.faults.notHealed.length === 0 && !patience.aborted;
    if (cluster.versions === undefined || !isHealed) return undefined;
    const started = new Map(names.map((name) => [name, cluster.peerUrl(name)]));
    return checkMembers(await fetchMemberLists(cluster), started);
  }
}
