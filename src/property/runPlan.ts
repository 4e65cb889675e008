/**
 * Runs a test plan against an in-process store, one event at a time, in virtual time.
 *
 * Invariant: a run depends only on the plan and the store, and not on whether it records a trace.
 */

import type { FaultRecord, Operation } from '../history';
import { runExclusively } from './runExclusively';
import { PlanClients, type OpenOperation } from './clients';
import type { RunEvidence } from './evidence';
import type { FaultTable } from './faults';
import { InvariantMonitor, type Invariants, type RunView } from './invariants';
import type { FaultTarget } from './memberViews';
import { responseOfInProcessError, errorText } from './methods';
import type { Plan, PlannedFault, PlannedOperation } from './plan';
import {
  attemptsFor,
  isServed,
  RETRY_PAUSE_SHARE,
  stallText,
  type LastAttempts,
  type Progress,
} from './progress';
import { RunLoop } from './runLoop';
import { turnOfEventLoop } from './settled';
import { formatResponse, formatRequest, type RunTrace } from './runTrace';
import { onUnhandledRejection } from './strayErrors';
import type { OperationResponse, ModelOperations } from './vocabulary';
import { StoreEnvironment, type LinkOrder } from './storeEnvironment';

/** A request, and whether its client is still waiting for the response. */
export type PendingRequest = Pick<OpenOperation, 'request' | 'isOpen'>;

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
}

/** Starts the store. The returned function yields undefined until the store has started. */
export type StartStore<Store> = (
  world: StoreEnvironment,
  plan: Plan,
  run: RunView,
) => () => StoreUnderTest<Store> | undefined;

export interface PlanRunOptions<Store> {
  readonly start: StartStore<Store>;
  readonly faults: FaultTable<Store>;
  readonly invariants: Invariants<Store>;
  readonly vocabulary: ModelOperations;
  readonly timeoutMs: number;
  readonly eventuallyMs: number;
  readonly eventsMax: number;
  readonly progress: Progress;
  readonly links: LinkOrder;
  /** Coverage shared by all runs of the property. */
  readonly evidence: RunEvidence;
}

export interface PlanResult {
  readonly operations: readonly Operation[];
  readonly faults: readonly FaultRecord[];
  /** The message of the violated invariant, if any. */
  readonly violation: string | undefined;
  /** The plan, with generated fault arguments decoded to member ids. */
  readonly plan: Plan;
  /** Set if the violation is a lack of progress, or an unhandled promise rejection. */
  readonly failure?: 'stall' | 'rejection' | undefined;
  /** Whether the store may have escaped from virtual time. */
  readonly hasRealTimers?: boolean;
}

/** Called when an operation has ended. The response is undefined if the operation was skipped. */
type OnDone = (response: OperationResponse | undefined, startMs: number) => void;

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
  private failure: PlanResult['failure'];
  private target: StoreUnderTest<Store> | undefined;
  private violation: string | undefined;
  /** Number of operations that are scheduled or in flight. */
  private pendingOperations = 0;
  private startMs = 0;
  private isConverging = false;
  /** The time until which the faults injected so far may last. */
  private healedMs = -Infinity;
  private readonly heals = new Set<() => void>();

  constructor(
    private readonly options: PlanRunOptions<Store>,
    private readonly plan: Plan,
    private readonly trace: RunTrace,
  ) {
    const { links, vocabulary, invariants, evidence, timeoutMs, eventsMax } = options;
    const { seed, jitterMs } = plan;
    this.attempts = attemptsFor(options.progress, plan);
    const world = new StoreEnvironment({ trace, seed, jitterMs, links, timeoutMs });
    this.world = world;
    const observe = (): boolean => this.observe();
    this.loop = new RunLoop(world, {
      eventsMax,
      evidence,
      observe,
      fail: (text) => this.fail(text),
    });
    this.clients = new PlanClients(plan, vocabulary, () => world.time.now);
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
    const stopListening = onUnhandledRejection((error) =>
      this.fail(`the store failed in the background with ${errorText(error)}`, 'rejection'),
    );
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
    const { operations, faults } = this.clients;
    const { violation, failure, readablePlan: plan } = this;
    return { operations, faults, violation, failure, plan, hasRealTimers: loop.hasRealTimers };
  }

  private async runSteps(): Promise<void> {
    const { world, options, loop } = this;
    // Move to a microtask first: only from there can the loop wait for all other promises.
    await Promise.resolve();
    const started = options.start(world, this.plan, this.view);
    const isStarted = await loop.until(() => this.adopt(started()));
    if (this.violation !== undefined) return;
    if (!isStarted) throw new Error('start() never resolved, and no events are left to process');
    this.startMs = world.time.now;
    for (const queue of this.clients.queues()) this.scheduleNext(queue, 0);
    for (const fault of this.plan.faults) {
      world.runAsStep(fault.held, 0, () => world.after(fault.at, () => this.strike(fault)));
    }
    await loop.until(() => this.pendingOperations === 0);
    if (options.invariants.eventually !== undefined) await this.converge();
    const { finalOperations, settle } = this.target!;
    const retried = finalOperations ?? this.attempts?.toRetry(this.healedMs) ?? [];
    if (retried.length > 0) await this.requireProgress(retried);
    if (settle === undefined || this.violation !== undefined) return;
    let isSettled = false;
    settle((violation) => (violation === undefined ? (isSettled = true) : this.fail(violation)));
    await loop.until(() => isSettled);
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

  private scheduleNext(queue: readonly PlannedOperation[], at: number): void {
    const planned = queue[at];
    if (planned === undefined) return;
    const { world } = this;
    const wait = Math.max(0, this.startMs + planned.at - world.time.now);
    this.schedule(planned, wait, (response, startMs) => {
      if (response !== undefined) {
        this.options.evidence.recordResponse(planned.f, response);
        this.attempts?.record(planned, startMs, response);
      }
      this.scheduleNext(queue, at + 1);
    });
  }

  private schedule(planned: PlannedOperation, waitMs: number, done: OnDone): void {
    const { world } = this;
    this.pendingOperations++;
    world.runAsStep(planned.held, planned.client, () =>
      world.after(waitMs, () => this.begin(planned, done)),
    );
  }

  private begin(planned: PlannedOperation, done: OnDone): void {
    const { world, options, trace } = this;
    const startMs = world.time.now;
    const open = this.clients.begin(planned);
    if (open === undefined) {
      this.pendingOperations--;
      done(undefined, startMs);
      return;
    }
    const name = trace.isRecording ? `${open.process}: ${formatRequest(open.request)}` : '';
    world.log(name);
    const end = (response: OperationResponse): void => {
      if (!open.isOpen) return;
      open.end(response);
      this.pendingOperations--;
      if (response.defect !== undefined) this.fail(`the store failed with ${response.defect}`);
      if (trace.isRecording) trace.recordEnd(world.time.now, name, formatResponse(response));
      done(response, startMs);
    };
    world.after(
      options.timeoutMs,
      () => end({ outcome: 'info', error: `no response in ${options.timeoutMs} ms` }),
      () => open.isOpen,
    );
    this.target!.send(planned, open, end);
  }

  private strike(planned: PlannedFault): void {
    if (this.isConverging) return;
    const { world, options } = this;
    const { fault } = planned;
    const { store, members } = this.target!;
    const onFired = (): void => options.evidence.fired(fault);
    const strike = options.faults.prepareInjection(planned, world, members, store(), onFired);
    const { heal, text } = strike;
    const mayFireLater = strike.isAnnouncement === true || strike.hasNoEffectYet === true;
    this.healedMs = Math.max(this.healedMs, mayFireLater ? Infinity : world.time.now + planned.for);
    world.log(`${strike.isAnnouncement === true ? 'planned:' : 'FAULT'} ${text}`);
    if (strike.hasNoEffectYet !== true) onFired();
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

  private healAll(): void {
    this.isConverging = true;
    for (const heal of [...this.heals]) heal();
  }

  /** Heals all faults and waits for `eventually` to become true. */
  private async converge(): Promise<void> {
    if (this.violation !== undefined) return;
    this.healAll();
    const { eventuallyMs } = this.options;
    let reason: string | undefined;
    const isDone = (): boolean =>
      (reason = this.monitor.checkEventually(this.target!.store())) === undefined;
    const deadline = this.world.time.now + eventuallyMs;
    if (await this.loop.until(isDone, deadline)) return;
    this.fail(`${reason}, ${eventuallyMs} ms after all faults were healed`);
  }

  /** Heals all faults, and retries the operations one after another until each has been served. */
  private async requireProgress(operations: readonly PlannedOperation[]): Promise<void> {
    if (this.violation !== undefined) return;
    const { world, loop } = this;
    const { progress, timeoutMs, eventsMax } = this.options;
    // Healing restarts members, so it runs as an event, in which an error fails the run.
    world.after(0, () => this.healAll());
    // No protocol can promise progress while latencies may exceed its timeouts.
    world.jitterMs = 0;
    world.log('all faults are healed, and clients retry');
    const startMs = world.time.now;
    // A pause or a delayed message cannot be healed early, so the limit starts after them.
    const steps = [...this.plan.operations, ...this.plan.faults];
    const longestMs = Math.max(
      ...steps.flatMap(({ held }) => held),
      ...this.plan.faults.map((fault) => fault.for),
      0,
    );
    let served = 0;
    let lastError: string | undefined;
    const onDone: OnDone = (response) => {
      const isSuccess = response === undefined || isServed(response);
      lastError = response?.error;
      const next = operations[isSuccess ? ++served : served];
      if (next === undefined) return;
      this.schedule(next, isSuccess ? 0 : Math.ceil(timeoutMs * RETRY_PAUSE_SHARE), onDone);
    };
    this.schedule(operations[0]!, 0, onDone);
    loop.eventCount = 0;
    const isOver = (): boolean => served === operations.length || loop.eventCount === eventsMax;
    await loop.until(isOver, startMs + longestMs + progress.limitMs);
    if (served === operations.length) return;
    const waitedMs = loop.eventCount === eventsMax ? world.time.now - startMs : progress.limitMs;
    this.fail(stallText(operations[served]!.f, Math.round(waitedMs), lastError), 'stall');
  }

  /** Checks the invariants, and returns whether the run has failed. */
  private observe(): boolean {
    if (this.world.defect !== undefined) this.fail(this.world.defect);
    if (this.target !== undefined && !this.monitor.isIdle && this.violation === undefined) {
      const violation = this.monitor.checkAlways(this.target.store());
      if (violation !== undefined) this.fail(violation);
    }
    return this.violation !== undefined;
  }

  /** Records a violation. Only the first counts, because later ones may be its symptoms. */
  private fail(violation: string, failure?: PlanResult['failure']): void {
    if (this.violation !== undefined) return;
    this.violation = violation;
    this.failure = failure;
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
