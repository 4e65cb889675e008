/**
 * The `cluster` object passed to a user's test: the public part of `Stage`, the fixture of the
 * built-in tests. It validates arguments and tracks which step was running at a timeout.
 */
import { inspect } from 'node:util';

import type { MemberInfo } from '../cluster/targets/addresses';
import { MEMORY_UNMEASURABLE_REASON } from '../stage/checks/memory';
import { diskCap } from '../stage/disk';
import type { Fault } from '../cluster/faults/fault';
import { healEverything, healLinks } from '../cluster/faults/healing';
import type { Random } from '../time/random';
import type { MemoryOptions, Stage, WriteOptions } from '../stage';
import {
  capabilities,
  MachineLimit,
  TestMistake,
  unsupportedReason,
  type Capability,
  type Member,
  type MemberState,
  type RunningCluster,
} from '../cluster/targets/target';
import { workloads, type Workload } from '../stage/workloads';
import { requireEvidence, type CheckResult } from '../../reports';
import type { EtcdClient } from '../../src/etcd/client';
import type { History, HistoryRecorder } from '../../src/history';
import { BULK_KEY, checkBulkWrites } from './bulkWrites';
import { assertHolds, registerSubject } from './matcher';
import { checkOptions, type Schema } from '../cluster/targets/checkOptions';
import { CustomClients } from './customClients';
import type { Struck } from './customFault';
import type { ClientsOptions, OwnWorkload } from './ownWorkload';
import { checkLeaks, type LeakOptions, type OwnRoundTrip } from './leaks';
import { resultsOf } from '../suites/leaks/outcome';
import { dialectOf, type StoreOptions } from './store';
import { RequestedSkip } from './skips';
import { CrashSweep } from './sweep/crashSweep';
import { checkSweepArguments, type SweepOptions, type SweepResult } from './sweep/options';
import { GroupSlot, type ClientGroup, type TestState } from './testState';
import { builtInGroup } from './uncheckedClients';

/** Clients that run until `expect(clients).toHold()` or the end of the test checks them. */
export interface TestClients {
  /**
   * Waits for `count` more successful operations. Throws if none succeeds for `limitMs`, which
   * defaults to `healLimitMs`.
   */
  acknowledged(count: number, limitMs?: number): Promise<void>;
  /** Returns the history recorded so far. */
  history(): History;
}

/** What `toHold` demands of the members' memory. */
export interface MemoryLimits {
  /**
   * Anonymous memory per member above which `toHold` and `boundedMemory` fail. Default 1 GiB
   * (reference store: 256 MiB).
   */
  readonly memoryBytesMax?: number;
  /**
   * Lets `toHold` pass if the samples cannot tell whether memory grows. Default false.
   *
   * Faults make memory rise and fall. Clear growth and `memoryBytesMax` still fail the test.
   */
  readonly allowUnclearMemoryTrend?: boolean;
}

const clientsSchema: Schema<ClientsOptions> = {
  clients: 'a positive integer',
  pauseMs: 'a number of 0 or more',
  timeoutMs: 'a positive integer',
  watchers: 'a number of 0 or more',
  loadOnly: 'a boolean',
};

const writeSchema: Schema<WriteOptions> = {
  count: 'a positive integer',
  until: 'a function',
  valueBytes: 'a positive integer',
  key: 'a function',
  concurrency: 'a positive integer',
  members: 'a list',
  sampleBytes: 'a positive integer',
  compactBytes: 'a positive integer',
};

/** Only watch workloads get watchers, so that a test of writes cannot fail on a watch bug. */
function defaultWatcherCount(workload: string | Workload): number {
  const resolvedWorkload = typeof workload === 'string' ? workloads[workload]?.() : workload;
  return resolvedWorkload?.watch === undefined ? 0 : 3;
}

export class TestCluster {
  private readonly stage: Stage;
  private readonly state: TestState;
  private readonly memoryCap: Pick<MemoryOptions, 'bytesMax'>;
  /** For each active network fault, a function that injects it again. */
  private readonly linkFaults = new Set<(cluster: RunningCluster) => Promise<void>>();

  constructor(
    state: TestState,
    private readonly store: StoreOptions & MemoryLimits,
  ) {
    const { stage } = state;
    const { memoryBytesMax, allowUnclearMemoryTrend: allowsUnclearTrend = false } = store;
    this.memoryCap = memoryBytesMax ? { bytesMax: memoryBytesMax } : {};
    this.state = state;
    this.stage = stage;
    stage.watchMemory(memoryBytesMax);
    registerSubject(this, state, {
      name: stage.options.name,
      history: () => stage.recorder.history(),
      properties: async () => {
        const results = await stage.properties({ ...this.memoryCap, allowsUnclearTrend });
        const hasFailed = results.some(({ verdict }) => verdict === 'fail');
        const bulk = hasFailed ? [] : await checkBulkWrites(stage);
        const hasHashes = stage.cluster.capabilities.has('hash') && stage.names.length > 1;
        const hasData = hasHashes || bulk.some(({ verdict }) => verdict === 'ok');
        state.vacuity.clusterCheck = hasData ? 'comparedData' : 'noData';
        return [...results, ...bulk];
      },
    });
  }

  /** The members, each with its state, address, named ports and data directory. */
  get members(): readonly (MemberInfo & { readonly state: MemberState })[] {
    return this.describe(this.control.members());
  }

  /** The helper processes, described like `members`. */
  get helpers(): readonly (MemberInfo & { readonly state: MemberState })[] {
    return this.describe(this.control.helpers?.() ?? []);
  }

  /** Low-level operations, such as `kill(name)`, `start(name)` and `cut(from, to)`. */
  get control(): RunningCluster {
    return this.stage.cluster;
  }

  /** An etcd client connected to all members. Its requests are recorded. */
  get client(): EtcdClient {
    return this.requireEtcdApi('client').client;
  }

  /** A random generator derived from the test's seed. */
  get random(): Random {
    return this.stage.random;
  }

  /** An `AbortSignal` that fires when the test ends. */
  get signal(): AbortSignal {
    return this.stage.signal;
  }

  /** Skips the test unless the cluster has these capabilities. */
  require(...needs: readonly Capability[]): void {
    for (const need of needs)
      checkOptions('require', { need }, { need: Object.keys(capabilities) }, ['need']);
    const reason = unsupportedReason(needs, this.stage.target);
    if (reason !== undefined) throw new RequestedSkip(reason);
  }

  /** Returns the name of the leader, waiting for an election if necessary. */
  leader(): Promise<string> {
    return this.state.step('leader()', () => this.stage.leader());
  }

  /** Returns the name of a follower. */
  follower(): Promise<string> {
    return this.state.step('follower()', () => this.stage.follower());
  }

  /** Starts clients that run a built-in workload (default `register`) or a custom one. */
  clients<Client extends object, State>(
    workload: string | OwnWorkload<Client, State> | Workload = 'register',
    options: ClientsOptions = {},
  ): TestClients {
    checkOptions('clients', options, clientsSchema);
    const { state, stage } = this;
    const isLoad = options.loadOnly === true;
    state.vacuity.hasLoad ||= isLoad;
    const start = (): ClientGroup => {
      if (typeof workload === 'string' || 'generator' in workload) {
        const settings = { watchers: defaultWatcherCount(workload), ...options };
        const builtIn = this.requireEtcdApi('a built-in workload').clients(workload, settings);
        return builtInGroup(builtIn, stage);
      }
      const name = `custom-${state.customClients.length + 1}`;
      const custom = new CustomClients(stage, name, workload, options);
      state.customClients.push(custom);
      return custom;
    };
    const slot = new GroupSlot(start, isLoad);
    const { current: first } = slot;
    state.groups.push(slot);
    state.evidence.add(first, isLoad);
    const clients: TestClients = {
      history: () => slot.current.history(),
      acknowledged: (count, limitMs) => {
        checkOptions('acknowledged', { count }, { count: 'a positive integer' }, ['count']);
        const wait = (): Promise<void> => slot.current.acknowledged(count, limitMs);
        return state.step(`acknowledged(${count})`, wait);
      },
    };
    return registerSubject(clients, state, {
      name: first.name,
      history: () => first.history(),
      properties: () => {
        if (slot.current !== first) throw new Error('a sweep that failed has removed the data');
        slot.isRunning = false;
        return state.evidence.check(first);
      },
    });
  }

  /**
   * Returns a `HistoryRecorder` for clients that you drive yourself. It uses the test's clock, and
   * records the test's faults.
   */
  recorder(name: string): HistoryRecorder {
    if (/^[\w-]+$/.test(name)) return this.stage.record(name);
    throw new TypeError(
      `a recorder name may contain only letters, digits, _ and -, got ${inspect(name)}`,
    );
  }

  /**
   * Injects the fault, runs `work`, heals the fault, and waits for the cluster to recover.
   *
   * Calls can be nested. Healing an inner network fault lifts an outer one for a moment.
   */
  during<T>(fault: Fault, work: (members: Struck) => T | Promise<T>): Promise<T> {
    if (typeof fault?.inject !== 'function' || typeof work !== 'function') {
      const example = "during(faults.kill('leader'), () => clients.acknowledged(100))";
      throw new TypeError(`during takes a fault and a function, as in ${example}`);
    }
    this.state.vacuity.hasUsedFault = true;
    return this.state.step(`during(${fault.name})`, async () => {
      await this.state.evidence.beforeFault(fault.needs);
      // Wait for an election, or else the fault would hit a random member instead of that role.
      if (fault.aim === 'leader' || fault.aim === 'follower') await this.stage[fault.aim]();
      return this.stage.during(this.asNestable(fault), (members) => work(members as Struck));
    });
  }

  /**
   * Runs `work` again and again with a fault at each file system call, and checks the data after
   * each fault. Needs the option `fileCalls`.
   *
   * An error of `work` is ignored in a run that had a fault. A failure is shrunk, and then thrown.
   */
  sweepCrashPoints(work: () => unknown, options: SweepOptions = {}): Promise<SweepResult> {
    checkSweepArguments(work, options);
    const { state } = this;
    state.vacuity.hasConditions = true;
    state.vacuity.hasOwnAssertions ||= options.check !== undefined;
    return state.step('sweepCrashPoints()', async () => {
      await state.evidence.beforeFault([]);
      const sweep = new CrashSweep(state, work, options);
      state.describeSweep = () => sweep.describe();
      const result = await sweep.run().finally(() => (state.describeSweep = undefined));
      if (options.activity === 'first-start') state.evidence.reset();
      return result;
    });
  }

  /**
   * Sends bulk puts; `what` is `{ count, valueBytes }` or a stop condition. It avoids the member
   * `except` and members under a fault, and throws once crashes leave no majority.
   */
  write(what: WriteOptions | (() => boolean | Promise<boolean>), except?: string): Promise<void> {
    const stage = this.requireEtcdApi('write()');
    // High concurrency reaches a condition sooner, as members batch many writes into one fsync.
    const options = typeof what === 'function' ? { until: what, concurrency: 250 } : what;
    checkOptions('write', options, writeSchema);
    this.state.vacuity.hasLoad = true;
    return this.state.step('write()', () =>
      stage.write({ key: () => BULK_KEY, ...options }, except),
    );
  }

  /**
   * Returns whether a lagging member needs log entries that the others have already discarded. This
   * is read from etcd's log or the reference store's metrics. For other stores it is assumed after
   * 6,000 entries.
   */
  needsSnapshot(member: string): Promise<boolean> {
    return this.requireEtcdApi('needsSnapshot()').absences.needsSnapshot(member);
  }

  /**
   * Starts a killed member that needs a snapshot, and kills it again while that snapshot arrives.
   *
   * The log of etcd or of the reference store must prove this. The member's links are slowed
   * meanwhile, but the store should hold 100 MiB or more.
   */
  interruptSnapshot(member: string): Promise<void> {
    const stage = this.requireEtcdApi('interruptSnapshot()');
    return this.state.step(`interruptSnapshot(${member})`, async () => {
      await stage.absences.interruptSnapshot(member);
      for (const inject of this.linkFaults) await inject(this.control);
    });
  }

  /**
   * Waits for a member to catch up, and returns how it did: `'snapshot'` or `'log'`. A snapshot is
   * recognized by the log messages of etcd and of the reference store.
   */
  cameBackBy(member: string): Promise<'snapshot' | 'log'> {
    const stage = this.requireEtcdApi('cameBackBy()');
    return this.state.step(`cameBackBy(${member})`, () => stage.absences.cameBackBy(member));
  }

  /**
   * Overwrites one large value repeatedly, and throws unless every member's memory stays bounded.
   * It writes 1.25 GiB or more, or at least 384 MiB with `isShort`.
   */
  async boundedMemory(options: MemoryOptions = {}): Promise<void> {
    const stage = this.requireEtcdApi('boundedMemory()');
    stage.require(['ownStore', 'compaction']);
    if (this.store.profiling && dialectOf(this.store) !== 'own')
      throw new TestMistake('boundedMemory() needs its own test, since noLeaks() shortens the log');
    this.state.vacuity.hasOwnAssertions = true;
    const results = await this.state.step('boundedMemory()', () =>
      stage.boundedMemory({ ...this.memoryCap, ...options }),
    );
    if (results.every(({ verdict }) => verdict === 'skipped'))
      throw new MachineLimit(MEMORY_UNMEASURABLE_REASON);
    await this.assertPassed('memory', results);
  }

  /** Throws if the data directory of a member takes more than `bytesMax` of its disk right now. */
  async boundedDisk(bytesMax: number): Promise<void> {
    checkOptions('boundedDisk', { bytesMax }, { bytesMax: 'a positive integer' }, ['bytesMax']);
    const { stage, state } = this;
    state.vacuity.hasOwnAssertions = true;
    const measure = () => diskCap(stage.cluster, stage.names, bytesMax);
    await this.assertPassed('disk', [await state.step('boundedDisk()', measure)]);
  }

  /**
   * Repeats a round trip that leaves the data as it was, and throws if a member keeps memory for
   * it. `what` completes "for each", as in `'session that is closed'`.
   *
   * It compacts the store. Without arguments, it repeats the built-in round trips, which also
   * replace all data. A pass prints how small a leak it could have seen.
   */
  async noLeaks(what?: string, roundTrip?: OwnRoundTrip, options?: LeakOptions): Promise<void> {
    const stage = what === undefined ? this.requireEtcdApi('noLeaks()') : this.stage;
    stage.require(['ownStore']);
    const takesFlags = dialectOf(this.store) !== 'own';
    if (takesFlags && !this.store.profiling)
      throw new TestMistake('noLeaks() needs the option `profiling: true`');
    this.state.vacuity.hasOwnAssertions = true;
    const outcome = await this.state.step('noLeaks()', () =>
      checkLeaks(stage, takesFlags, this.store, what, roundTrip, options),
    );
    await this.assertPassed('leaks', resultsOf(outcome));
    process.stderr.write(`noLeaks(${what ?? ''}) passed with ${outcome.limits}.\n`);
  }

  /**
   * Waits until `holds` returns true; `what` describes the wait in errors. If `holds` throws, the
   * condition counts as not yet true.
   */
  until(what: string, holds: () => boolean | Promise<boolean>, limitMs?: number): Promise<void> {
    this.state.vacuity.hasConditions = true;
    return this.state.step(`until(${what})`, () => this.stage.until(what, holds, limitMs));
  }

  /** Waits for `ms` milliseconds, or until the test ends. */
  sleep(ms: number): Promise<void> {
    return this.state.step(`sleep(${ms})`, () => this.stage.sleep(ms));
  }

  /**
   * Fails the test unless `holds` returns true at some point. It is polled every 50 ms and once at
   * the end.
   */
  sometimes(name: string, holds: () => boolean | Promise<boolean>): void {
    this.state.vacuity.hasOwnAssertions = true;
    this.state.sometimes(name, holds);
  }

  private assertPassed(name: string, results: readonly CheckResult[]): Promise<void> {
    const properties = () => Promise.resolve(requireEvidence(results));
    const history = (): History => this.stage.recorder.history();
    return assertHolds(registerSubject({}, this.state, { name, history, properties }));
  }

  private describe(processes: readonly Member[]): TestCluster['members'] {
    return processes.map(({ name, state }) => ({ ...this.control.info!(name), state }));
  }

  private requireEtcdApi(what: string): Stage {
    if (!this.control.description.hasOwnApi) return this.stage;
    throw new TypeError(
      `${what} needs etcd's API, but the option "ready" says this store has a different API: ` +
        'use clients({ model, connect, record, step })',
    );
  }

  /** Wraps a fault so that healing it, which restores all links, re-injects other link faults. */
  private asNestable(fault: Fault): Fault {
    if (fault.heal !== healLinks && fault.heal !== healEverything) return fault;
    let targets: readonly string[] = [];
    const reinject = (cluster: RunningCluster): Promise<void> => fault.inject(cluster, targets);
    return {
      ...fault,
      inject: (cluster, members) => {
        targets = members;
        if (fault.heal === healLinks) this.linkFaults.add(reinject);
        return reinject(cluster);
      },
      heal: async (cluster, members) => {
        this.linkFaults.delete(reinject);
        await fault.heal(cluster, members);
        for (const inject of this.linkFaults) await inject(cluster);
      },
    };
  }
}
