/**
 * Runs the work of a sweep with at most one fault, lets the store recover, and checks its data.
 *
 * Invariants: no fault begins before the data that the previous one left has been checked, and no
 * state of one trial reaches the next.
 */
import { mkdirSync, rmSync, truncateSync } from 'node:fs';
import { join } from 'node:path';

import type { CheckResult } from '../../../reports';
import { programOutput } from '../../../src/base/runtime/runProgram';
import { checkAlive, checkHealed, markOutageSymptoms } from '../../stage/checks/recovery';
import { resolveAim } from '../../cluster/faults/aim';
import { defineFault } from '../../cluster/faults/fault';
import {
  assertCanLosePower,
  callFaults,
  crashMember,
  wipeAll,
} from '../../cluster/faults/fileCallTrap';
import { startStopped } from '../../cluster/faults/healing';
import { allNames, TestMistake } from '../../cluster/targets/target';
import { pause, withTimeout } from '../../time/wait';
import { asError } from '../failure';
import type { TestState } from '../testState';
import { Failpoint, type FailpointOptions, type Injection } from './failpoint';
import type { SweepOptions } from './options';
import { describeInjection, describeStates } from './report';
import { isMomentOf, type PendingCall, type Visit } from './visit';

const EXIT_NOTICE_MS = 100;

/** The store or the data is wrong. `results` holds the failed checks, by the name of a history. */
export class Defect extends Error {
  constructor(
    readonly results: ReadonlyMap<string, readonly CheckResult[]>,
    cause?: unknown,
  ) {
    super(cause === undefined ? '' : asError(cause).message, { cause });
  }
}

export interface VisitRunnerOptions extends Omit<FailpointOptions, 'choose' | 'random'> {
  readonly work: () => unknown;
  readonly sweep: SweepOptions;
  /** Is given every call of the work, and whether a fault could be injected at it. */
  readonly see: (pendingCall: PendingCall, isArmed: boolean) => void;
}

/** Returns the error of the work, if it has one. */
async function errorOf(work: () => unknown): Promise<Error | undefined> {
  try {
    await work();
    return undefined;
  } catch (error) {
    return asError(error);
  }
}

export class VisitRunner {
  /** The faults since the store last started without data. */
  injections: Injection[] = [];
  /** Holds a copy of each member's files as the last crash left them. */
  readonly crashDirectory: string;
  private members: readonly string[] = [];
  private working: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly state: TestState,
    private readonly options: VisitRunnerOptions,
  ) {
    this.crashDirectory = join(state.stage.options.directory!, '.last-crash');
  }

  /** Runs the work once, with the fault that `choose` returns at one of its calls, if any. */
  async run(choose: FailpointOptions['choose']): Promise<void> {
    const { stage } = this.state;
    const { work, see, sweep } = this.options;
    const swept = await this.prepare();
    const failpoint = this.failpoint(
      (pendingCall) => (see(pendingCall, true), choose(pendingCall)),
    );
    const working = (this.working = errorOf(swept));
    await Promise.race([working, failpoint.hit]);
    const { visit } = failpoint;
    if (visit === undefined) {
      failpoint.remove();
      await this.mustSucceed(working);
    } else {
      // The store recovers while the work goes on, because the work may need it to finish.
      await this.injection(failpoint, visit);
      const watch = sweep.activity
        ? undefined
        : this.failpoint((pendingCall) => void see(pendingCall, false));
      // A request of the work may fail because of the fault.
      await working.finally(() => watch?.remove());
    }
    stage.signal.throwIfAborted();
    if (sweep.activity) await this.mustSucceed(errorOf(work));
    if (visit !== undefined) await this.checkOwn();
  }

  /** Injects these faults in order, and then runs the work. Returns false if one is missed. */
  async makeAll(visits: readonly Visit[], patienceMs: number): Promise<boolean> {
    for (const visit of visits) if (!(await this.make(visit, patienceMs))) return false;
    await this.workWithoutFault();
    return true;
  }

  /** Makes one visit, and returns whether its moment came within `patienceMs`. */
  async make(visit: Visit, patienceMs = 0): Promise<boolean> {
    const endMs = performance.now() + patienceMs;
    const { length } = this.injections;
    if (visit.point === undefined && visit.state === undefined) {
      await this.workWithoutFault();
      await this.injection(
        this.failpoint(() => undefined),
        visit,
      );
      await this.checkOwn();
    }
    while (this.injections.length === length && performance.now() <= endMs)
      await this.run((pendingCall) => (isMomentOf(visit, pendingCall) ? visit : undefined));
    return this.injections.length > length;
  }

  private async workWithoutFault(): Promise<void> {
    await this.pickMembers();
    await this.mustSucceed(errorOf(this.options.work));
  }

  /**
   * Removes all data and whatever else the last trial has left, and replaces the clients. Then it
   * runs the work and every check, so that no fault is blamed for what fails without it.
   * @throws Defect if the test cannot begin again.
   */
  async startAfresh(): Promise<void> {
    const { stage, groups } = this.state;
    const { cluster } = stage;
    const running = groups.filter(({ isRunning }) => isRunning);
    await Promise.allSettled(running.map(({ current }) => current.stop()));
    for (const { current } of running) stage.recordings.end(current.name);
    await withTimeout(stage.healLimitMs, 'the work to end', this.working);
    await wipeAll(cluster);
    for (const name of allNames(cluster)) {
      // An old panic at the end of a log would be taken for the reason of the next exit.
      truncateSync(cluster.log(name)!);
      cluster.gateOf?.(name)?.log?.forgetFiles();
    }
    cluster.forgetExits!();
    stage.faults.notHealed.length = 0;
    this.injections = [];
    await this.startAll();
    stage.restartTrace();
    for (const group of running) group.restart();
    await this.workWithoutFault();
    const release = this.holdClients();
    await this.checkClients().finally(release);
    await this.checkOwn();
  }

  /** @throws Defect if a member has already crashed, so that no fault is blamed for that. */
  checkMembers(): Promise<void> {
    return this.mustSucceed(Promise.resolve(undefined));
  }

  private failpoint(choose: FailpointOptions['choose']): Failpoint {
    const { cluster, random } = this.state.stage;
    return new Failpoint(cluster, this.members, { ...this.options, random, choose });
  }

  private async startAll(): Promise<void> {
    const { stage } = this.state;
    await startStopped(stage.cluster, allNames(stage.cluster));
    await stage.untilHealed();
  }

  private async pickMembers(): Promise<void> {
    const { cluster, random, signal } = this.state.stage;
    const { aim = 'random' } = this.options.sweep;
    // A role can move to another member after each fault.
    if (this.members.length === 0 || aim === 'leader' || aim === 'follower')
      this.members = await resolveAim(aim, cluster, random, signal);
  }

  /** Returns what is swept: the work itself, or a start that the work follows. */
  private async prepare(): Promise<() => unknown> {
    const { stage } = this.state;
    const { cluster } = stage;
    const { work, sweep, model, hasPower } = this.options;
    await this.pickMembers();
    if (hasPower) assertCanLosePower(cluster, this.members, model === 'posix');
    if (sweep.activity === undefined) return work;
    if (sweep.activity === 'recovery')
      await Promise.all(this.members.map((name) => crashMember(cluster, name)));
    else if (stage.histories().every(({ history }) => history.operations.length === 0))
      await wipeAll(cluster);
    else {
      throw new TestMistake(
        'a sweep of the first start removes all data, so no request may be recorded before it ' +
          'ends: use your own client and assertions in it',
      );
    }
    return () => this.startAll();
  }

  /** Completes a fault, starts the members, and checks the clients before they write again. */
  private async injection(failpoint: Failpoint, visit: Visit): Promise<void> {
    const { stage } = this.state;
    let release = (): void => undefined;
    const fault = defineFault({
      name: describeInjection(visit),
      needs: callFaults[visit.fault],
      aim: this.members,
      colour: '#b0569a',
      inject: async () => {
        this.injections.push(await failpoint.finish(visit));
        release = this.holdClients();
        await this.keepFiles();
      },
      heal: startStopped,
      outcome: () => describeStates(this.injections.at(-1)!),
    });
    try {
      const { length } = this.injections;
      const error = await errorOf(() => stage.during(fault, () => undefined));
      if (error && (this.injections.length === length || error instanceof TestMistake)) throw error;
      if (error) await this.mustSucceed(Promise.resolve(error));
      await this.checkClients();
    } finally {
      release();
    }
  }

  /** Keeps the clients from writing, until the returned function is called. */
  private holdClients(): () => void {
    const releases = this.state.clientsToCheck.flatMap((clients) => clients.hold?.() ?? []);
    return () => releases.forEach((release) => release());
  }

  private async checkClients(): Promise<void> {
    const failures = new Map<string, readonly CheckResult[]>();
    for (const { current, isLoad, isRunning } of this.state.groups) {
      const results = isRunning && !isLoad ? await current.checkSoFar() : [];
      if (results.some(({ verdict }) => verdict === 'fail')) failures.set(current.name, results);
    }
    if (failures.size > 0) throw new Defect(failures);
  }

  private async keepFiles(): Promise<void> {
    const { cluster } = this.state.stage;
    rmSync(this.crashDirectory, { recursive: true, force: true });
    mkdirSync(this.crashDirectory);
    for (const { name } of cluster.members().filter(({ state }) => state === 'down')) {
      const paths = [cluster.info!(name).dataDirectory!, join(this.crashDirectory, name)];
      // A copy that fails, as on a full disk, must not count against the store.
      await programOutput('cp', ['-a', '--sparse=always', ...paths]).catch(() =>
        rmSync(paths[1]!, { recursive: true, force: true }),
      );
    }
  }

  private checkOwn(): Promise<void> {
    return this.mustSucceed(errorOf(() => this.options.sweep.check?.()));
  }

  /** @throws Defect if the step has failed, or if a member has crashed or logged a panic. */
  private async mustSucceed(step: Promise<Error | undefined>): Promise<void> {
    const { stage } = this.state;
    const error = await step;
    stage.signal.throwIfAborted();
    // A client notices the exit of a member before the runner does.
    if (error) await pause(EXIT_NOTICE_MS);
    await stage.cluster.untilLogsRead?.();
    const seconds = stage.recordings.clock() / 1e9;
    const results = [
      ...checkAlive(stage.crashes, stage.names.length, seconds, { hasFaults: true }),
      checkHealed(stage.faults, stage.healLimitMs),
    ];
    if (results.some(({ verdict }) => verdict === 'fail'))
      throw new Defect(new Map([[stage.options.name, markOutageSymptoms(results, true)]]), error);
    if (error) throw new Defect(new Map(), error);
  }
}
