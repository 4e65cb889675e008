/**
 * Runs a test plan against an in-process store, one event at a time, in virtual time.
 *
 * Invariant: a run depends only on the plan and the store, and not on whether it records a trace.
 */

import type { FaultRecord, Operation } from '../history';
import { runExclusively } from './runExclusively';
import { StepTimes } from './aimedSteps';
import { PlanClients, timeoutText, type OpenOperation } from './clients';
import { LEADER_CHANGE_MARK } from './clusterEvents';
import type { FaultTable } from './faults';
import { InvariantMonitor, type Invariants, type RunView } from './invariants';
import type { FaultTarget } from './memberViews';
import { responseOfInProcessError, errorText } from './methods';
import { isCalm, type Plan, type PlannedFault, type PlannedOperation } from './plan';
import { attemptsFor, oneOfEachKind, type LastAttempts } from './progress';
import type { RaftService } from './raftService';
import { Recovery, type OnDone, type Outage, type RecoveryOptions } from './recovery';
import { RunLoop, type OnLongRun } from './runLoop';
import { turnOfEventLoop } from './settled';
import { formatResponse, formatRequest, type RunTrace } from './runTrace';
import { onUnhandledRejection } from './strayErrors';
import type { OperationResponse, ModelOperations } from './vocabulary';
import { StoreEnvironment, type LinkOrder } from './storeEnvironment';

/** A request, and whether its client is still waiting for the response. */
export type PendingRequest = Pick<OpenOperation, 'request' | 'isOpen' | 'rejections'>;

/** The store under test, as the plan runner sees it. */
export interface StoreUnderTest<Store> {
  /** Returns the current store. This is a function because restarts replace nodes. */
  readonly store: () => Store;
  readonly members: readonly FaultTarget[];
  readonly changedNode?: RunView['changedNode'];
  readonly send: (
    planned: PlannedOperation,
    open: PendingRequest,
    onResponse: (response: OperationResponse) => void,
  ) => void;
  /** The operations that must succeed after the faults. Default: chosen from the plan. */
  readonly finalOperations?: readonly PlannedOperation[];
  /** A last check, which runs when the faults are healed and the clients are idle. */
  readonly settle?: (done: (violation?: string) => void) => void;
  /** Describes the members after a failure. A stall is a failure in which they still run. */
  readonly describe?: (isStalled: boolean) => readonly string[];
}

/** Starts the store. The returned function yields undefined until the store has started. */
export type StartStore<Store> = (
  world: StoreEnvironment,
  plan: Plan,
  run: RunView,
) => () => StoreUnderTest<Store> | undefined;

export interface PlanRunOptions<Store> extends RecoveryOptions {
  readonly start: StartStore<Store>;
  readonly faults: FaultTable<Store>;
  readonly invariants: Invariants<Store>;
  readonly vocabulary: ModelOperations;
  readonly eventuallyMs: number;
  /** Whether the other members must serve during an outage. */
  readonly checksFailover: boolean;
  /** Whether each run notes if its leader changed. */
  readonly tracksLeaders: boolean;
  readonly onLongRun?: OnLongRun | undefined;
  readonly links: LinkOrder;
  /** Whether the store may be synchronous or async. */
  readonly detectsPromises: boolean;
}

export interface PlanResult {
  readonly operations: readonly Operation[];
  readonly faults: readonly FaultRecord[];
  /** The number of operations before those of the checks that `raft` implies. */
  readonly plannedCount?: number | undefined;
  /** The message of the violated invariant, if any. */
  readonly violation: string | undefined;
  /** The plan, with generated fault arguments decoded to member ids. */
  readonly plan: Plan;
  /** Set if the violation is a lack of progress, or an unhandled promise rejection. */
  readonly failure?: 'stall' | 'rejection' | undefined;
  /** Whether the store may have escaped from virtual time. */
  readonly hasRealTimers?: boolean;
  /** The state of the members at the end of a traced run. */
  readonly details?: readonly string[] | undefined;
}

/** The state that a run reaches when it stops at a failure whose check is turned off. */
export const ABANDONED_MARK = 'a failure that is not checked ended the run';

export function runPlan<Store>(
  options: PlanRunOptions<Store>,
  plan: Plan,
  trace: RunTrace,
): Promise<PlanResult> {
  return runExclusively(() => new PlanRun(options, plan, trace).runPlan());
}

class PlanRun<Store> {
  private readonly world: StoreEnvironment;
  private readonly clients: PlanClients;
  private readonly monitor: InvariantMonitor<Store>;
  private readonly view: { -readonly [Key in keyof RunView]: RunView[Key] };
  private readonly loop: RunLoop;
  private readonly attempts: LastAttempts | undefined;
  private readonly service: RaftService | undefined;
  private readonly recovery: Recovery;
  private failure: PlanResult['failure'];
  private target: StoreUnderTest<Store> | undefined;
  private violation: string | undefined;
  /** Number of planned operations that are due or in flight, and of faults that the run awaits. */
  private pendingSteps = 0;
  private outage: Outage | undefined;
  private isSettling = false;
  private isConverging = false;
  /** The time until which the faults injected so far may last. */
  private healedMs = -Infinity;
  private readonly heals = new Set<() => void>();

  constructor(
    private readonly options: PlanRunOptions<Store>,
    private readonly plan: Plan,
    private readonly trace: RunTrace,
  ) {
    const { links, vocabulary, invariants, evidence, timeoutMs } = options;
    const { seed, jitterMs } = plan;
    this.service = options.service?.canRecoverFrom(plan) === true ? options.service : undefined;
    const check = this.service?.options.checksProgress === true ? 'sample' : options.progress.check;
    this.attempts = attemptsFor(check, plan);
    const mayDuplicate = plan.cluster?.links !== 'ordered';
    const world = new StoreEnvironment({ trace, seed, jitterMs, links, mayDuplicate, timeoutMs });
    this.world = world;
    world.isCalm = isCalm(plan) && jitterMs === 0;
    world.warnings = evidence.warnings;
    world.events.tracksLeaders = options.tracksLeaders;
    this.loop = new RunLoop(world, {
      ...options,
      observe: () => this.observe(),
      fail: (text) => this.fail(text),
    });
    this.clients = new PlanClients(plan, vocabulary, () => world.time.now);
    this.recovery = new Recovery(options, plan, world, this.loop, {
      operations: this.clients.operations,
      memberIds: () => this.target!.members.map(({ id }) => id),
      choosesClients: () => this.target!.finalOperations !== undefined,
      isOver: () => this.isOver,
      healAll: (except) => this.healAll(except),
      begin: (planned, done) => this.begin(planned, done),
      fail: (stall) => this.fail(stall, 'stall'),
    });
    this.view = {
      now: () => world.time.now,
      mark: (name) => evidence.recordMark(name),
      note: (text, member) => world.log(text, member),
      isTold: trace.isRecording,
    };
    this.monitor = new InvariantMonitor(invariants, this.view, (name) =>
      evidence.shouldCheckState(name),
    );
  }

  async runPlan(): Promise<PlanResult> {
    const { loop, world } = this;
    const stopListening = onUnhandledRejection((error) => {
      // A library with timeouts of its own need not expect a call to be rejected.
      if (this.recovery.hasTimedOutCalls) return;
      this.fail(`the store failed in the background with ${errorText(error)}`, 'rejection');
    });
    loop.enter();
    try {
      await this.runSteps();
    } catch (error) {
      // Run the pending immediates, or a library's shared queue would stall in later tests.
      await loop.until(() => true).catch(() => undefined);
      throw error;
    } finally {
      loop.leave();
      // Yield to surface unhandled rejections and to let the test's own timers and sockets run.
      if (world.hasPromises) await turnOfEventLoop();
      stopListening();
    }
    if (this.options.tracksLeaders && world.events.hasLeaderChanged)
      this.view.mark(LEADER_CHANGE_MARK);
    if (world.isAbandoned) this.view.mark(ABANDONED_MARK);
    const { operations, faults } = this.clients;
    const { violation, failure, readablePlan: plan } = this;
    const { plannedCount } = this.recovery;
    const isStalled = failure === 'stall' || (this.isSettling && world.defect === undefined);
    const details = this.trace.isRecording ? this.target?.describe?.(isStalled) : undefined;
    const { hasRealTimers } = loop;
    return { operations, plannedCount, faults, violation, failure, plan, hasRealTimers, details };
  }

  private async runSteps(): Promise<void> {
    const { world, options, loop } = this;
    // Move to a microtask first: only from there can the loop wait for all other promises.
    await Promise.resolve();
    const started = options.start(world, this.plan, this.view);
    const isStarted = await loop.until(() => this.adopt(started()));
    if (this.isOver) return;
    if (!isStarted) throw new Error('start() never resolved, and no events are left to process');
    this.scheduleSteps();
    await loop.until(() => this.pendingSteps === 0);
    const { finalOperations, settle } = this.target!;
    if (this.outage !== undefined && options.checksFailover)
      await this.recovery.requireProgress(finalOperations ?? oneOfEachKind(this.plan), this.outage);
    if (options.invariants.eventually !== undefined) await this.converge();
    const retried = finalOperations ?? this.attempts?.toRetry(this.healedMs) ?? [];
    if (this.service?.options.checksProgress === true) await this.recovery.expectService(retried);
    else await this.recovery.requireProgress(retried);
    await this.expectFailover();
    if (settle === undefined || this.isOver) return;
    this.isSettling = true;
    settle((violation) =>
      violation === undefined ? (this.isSettling = false) : this.fail(violation),
    );
    await loop.until(() => !this.isSettling);
  }

  private scheduleSteps(): void {
    const times = new StepTimes(this.world, this.plan);
    for (const queue of this.clients.queues()) this.scheduleNext(times, queue, 0);
    for (const fault of this.plan.faults) {
      // Any other fault is dropped if the clients finish before its time.
      const isAwaited = fault.on !== undefined || this.options.faults.isOutage(fault.fault);
      if (isAwaited) this.pendingSteps++;
      times.whenDue(fault, 0, () => {
        if (isAwaited) this.pendingSteps--;
        if (!this.isConverging) this.strike(fault);
      });
    }
  }

  private get isOver(): boolean {
    return this.violation !== undefined || this.world.isAbandoned;
  }

  /** Returns whether the store has started. */
  private adopt(target: StoreUnderTest<Store> | undefined): boolean {
    this.target = target;
    if (target === undefined) return false;
    const { members } = target;
    this.view.changedNode = target.changedNode;
    // V8 would allocate a function literal in its old generation if it were assigned directly.
    const running = (): readonly unknown[] =>
      members.filter(({ isUp }) => isUp).map(({ current }) => current);
    if (members.length > 0) this.view.members = running;
    return true;
  }

  private scheduleNext(times: StepTimes, queue: readonly PlannedOperation[], at: number): void {
    const planned = queue[at];
    if (planned === undefined) return;
    const done: OnDone = (response, startMs) => {
      this.pendingSteps--;
      if (response !== undefined) {
        this.options.evidence.recordResponse(planned.f, response);
        this.attempts?.record(planned, startMs, response);
      }
      this.scheduleNext(times, queue, at + 1);
    };
    this.pendingSteps++;
    times.whenDue(planned, planned.client, (node) =>
      this.begin(node === undefined ? planned : { node, ...planned }, done),
    );
  }

  private begin(planned: PlannedOperation, done: OnDone): void {
    const { world, options, trace } = this;
    const startMs = world.time.now;
    const open = this.clients.begin(planned);
    if (open === undefined) {
      done(undefined, startMs);
      return;
    }
    const name = trace.isRecording ? `${open.process}: ${formatRequest(open.request)}` : '';
    world.log(name);
    const end = (response: OperationResponse): void => {
      if (!open.isOpen) return;
      open.end(response);
      if (response.defect !== undefined) this.fail(`the store failed with ${response.defect}`);
      if (trace.isRecording) trace.recordEnd(world.time.now, name, formatResponse(response));
      done(response, startMs);
    };
    world.after(
      options.timeoutMs,
      () => end({ outcome: 'info', error: timeoutText(open, options.timeoutMs) }),
      () => open.isOpen,
    );
    this.target!.send(planned, open, end);
  }

  private strike(planned: PlannedFault): void {
    const { world, options } = this;
    const { fault } = planned;
    const { store, members } = this.target!;
    // A drawn cluster may be too small to have a minority.
    if (this.plan.cluster && members.length < 3 && options.faults.isOutage(fault)) return;
    const onFired = (): void => options.evidence.fired(fault);
    const strike = options.faults.prepareInjection(planned, world, members, store(), onFired);
    const { heal, text, outage } = strike;
    // A second outage could take the majority away.
    if (outage !== undefined && this.outage !== undefined) return;
    const mayFireLater = strike.isAnnouncement === true || strike.hasNoEffectYet === true;
    this.healedMs = Math.max(this.healedMs, mayFireLater ? Infinity : world.time.now + planned.for);
    world.log(`${strike.isAnnouncement === true ? 'planned:' : 'FAULT'} ${text}`);
    if (strike.hasNoEffectYet !== true) onFired();
    world.isCalm = false;
    this.clients.fault(fault, 'injected');
    this.runFaultAction(fault, strike.inject);
    if (heal === undefined) return;
    const end = (): void => {
      if (!this.heals.delete(end)) return;
      if (strike.healsItself !== true) world.log(`healed: ${strike.healedText ?? text}`);
      this.clients.fault(fault, 'healed');
      this.runFaultAction(fault, heal);
    };
    this.heals.add(end);
    if (outage !== undefined) this.outage = { ...outage, end };
    if (strike.healsItself !== true) world.after(planned.for, end);
  }

  private runFaultAction(fault: string, act: () => unknown): void {
    const result = act();
    if (!(result instanceof Promise)) return;
    this.world.hasPromises = true;
    // A fault such as a failover may throw. That fails the run only if it is a programming error.
    result.catch((thrown: unknown) => {
      const { defect, error } = responseOfInProcessError(thrown);
      this.options.evidence.recordFaultError(fault, error!);
      if (defect !== undefined) this.fail(`the store failed with ${defect}`);
    });
  }

  private healAll(except?: Outage): void {
    this.isConverging = true;
    for (const heal of [...this.heals]) if (heal !== except?.end) heal();
  }

  /** Heals all faults and waits for `eventually` to become true. */
  private async converge(): Promise<void> {
    if (this.isOver) return;
    this.healAll();
    const { eventuallyMs } = this.options;
    let reason: string | undefined;
    const isDone = (): boolean =>
      (reason = this.monitor.checkEventually(this.target!.store())) === undefined;
    const deadline = this.world.time.now + eventuallyMs;
    if (await this.loop.until(isDone, deadline)) return;
    this.fail(`${reason}, ${eventuallyMs} ms after all faults were healed`);
  }

  /** Takes a minority away from a Raft that has served, while the others may still lag. */
  private async expectFailover(): Promise<void> {
    const { world, service, plan } = this;
    if (service === undefined || this.isOver || this.outage !== undefined) return;
    const argument = service.outageAfter(plan, world.raft!.voters());
    if (!argument || !this.clients.operations.some(({ outcome }) => outcome === 'ok')) return;
    world.after(0, () => this.healAll());
    world.after(0, () => this.strike({ fault: 'outage', argument, at: 0, for: 0, held: [] }));
    this.loop.eventCount = 0;
    await this.loop.until(() => this.outage !== undefined);
    await this.recovery.expectService(oneOfEachKind(plan), this.outage);
  }

  /** Checks the invariants, and returns whether the run has failed. */
  private observe(): boolean {
    this.world.raft?.onIdle();
    if (this.world.defect !== undefined) this.fail(this.world.defect);
    if (this.target !== undefined && !this.monitor.isIdle && this.violation === undefined) {
      const violation = this.monitor.checkAlways(this.target.store());
      if (violation !== undefined) this.fail(violation);
    }
    return this.isOver;
  }

  /** Records a violation. Only the first counts, because later ones may be its symptoms. */
  private fail(violation: string, failure?: PlanResult['failure']): void {
    if (this.violation !== undefined) return;
    this.violation = violation;
    this.failure = failure;
    this.trace.isRepeating = false;
    this.trace.record(this.world.time.now, `VIOLATED ${violation.split('\n')[0]}`);
  }

  private get readablePlan(): Plan {
    const { plan, options, target: subject, trace } = this;
    if (!trace.isRecording || subject === undefined) return plan;
    const count = subject.members.length;
    const faults = plan.faults.map((planned) => ({
      ...planned,
      argument: options.faults.decodeArgument(planned.fault, planned.argument, count),
    }));
    return { ...plan, faults };
  }
}
