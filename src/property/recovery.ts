/** The end of a run: its faults are healed, and a client retries until the store serves again. */

import type { Operation } from '../history';
import type { RunEvidence } from './evidence';
import type { FaultInjection } from './faultDefinition';
import { isCalm, type Plan, type PlannedOperation } from './plan';
import {
  isServed,
  lingeringMsOf,
  RECOVERY_MS_MIN,
  RETRY_PAUSE_SHARE,
  stallText,
  type Progress,
} from './progress';
import type { RaftService } from './raftService';
import type { RunLoop } from './runLoop';
import type { StoreEnvironment } from './storeEnvironment';
import type { OperationResponse } from './vocabulary';

/** A short trace shows this many attempts of an operation, and folds the rest. */
const TRIES_SHOWN = 2;
/** In a long stall, a client pauses for this share of the time so far. */
const BACKOFF_SHARE = 0.1;
/** So many elections prove as much as the full wait, and each makes Raft's rules slower. */
const TERMS_MAX = 300;
/** Equal latencies can keep candidates in lockstep, so latencies vary after this many terms. */
const LOCKSTEP_TERMS = 20;
const LOCKSTEP_WARNING =
  `the nodes served only after ${LOCKSTEP_TERMS} elections or more, when latencies began to ` +
  'vary. Check that each election timeout is drawn at random.';

export type Outage = NonNullable<FaultInjection['outage']> & { readonly end: () => void };

/** The state of a client that retries some operations in turn. */
interface Retries {
  readonly remaining: PlannedOperation[];
  pauseMs: number;
  lastError?: string | undefined;
}

/** Called when an operation has ended. The response is undefined if the operation was skipped. */
export type OnDone = (response: OperationResponse | undefined, startMs: number) => void;

export interface RecoveryOptions {
  readonly timeoutMs: number;
  readonly eventsMax: number;
  readonly progress: Progress;
  readonly service: RaftService | undefined;
  /** Coverage shared by all runs of the property. */
  readonly evidence: RunEvidence;
}

interface RecoveringRun {
  readonly operations: readonly Operation[];
  memberIds(): readonly number[];
  /** Whether the store has its own final operations, whose clients must be kept. */
  choosesClients(): boolean;
  isOver(): boolean;
  healAll(except?: Outage): void;
  begin(planned: PlannedOperation, done: OnDone): void;
  fail(stall: string): void;
}

export class Recovery {
  plannedCount: number | undefined;
  hasTimedOutCalls = false;

  constructor(
    private readonly options: RecoveryOptions,
    private readonly plan: Plan,
    private readonly world: StoreEnvironment,
    private readonly loop: RunLoop,
    private readonly run: RecoveringRun,
  ) {}

  /**
   * Heals all faults but the outage, and retries each operation in turn until it is served. The
   * attempts start at each of `nodes` in turn, and come from one of the first `clients`.
   */
  private retry(
    operations: readonly PlannedOperation[],
    outage: Outage | undefined,
    nodes = outage?.survivors,
    clients = Infinity,
  ): Retries {
    const { world } = this;
    // Healing restarts members, so it runs as an event, in which an error fails the run.
    world.after(0, () => this.run.healAll(outage));
    // No protocol can promise progress while latencies may exceed its timeouts.
    world.jitterMs = 0;
    world.log(`all ${outage ? 'other ' : ''}faults are healed, and clients retry`);
    const pauseMs = Math.ceil(this.options.timeoutMs * RETRY_PAUSE_SHARE);
    const retries: Retries = { remaining: [...operations], pauseMs };
    let [failures, tries] = [0, 0];
    const attempt = (waitMs: number): void => {
      let planned = retries.remaining[0];
      if (planned === undefined) return;
      const node = nodes?.[failures % nodes.length];
      if (node !== undefined) {
        // A store may choose the member by the client.
        const client = this.run.choosesClients() ? planned.client : node % clients;
        planned = { ...planned, node, client };
      }
      if (tries === 0) world.raft?.forgetRequests();
      world.runAsStep([], planned.client, () =>
        world.after(waitMs, () => this.run.begin(planned, onDone)),
      );
    };
    const onDone: OnDone = (response) => {
      const isSuccess = response === undefined || isServed(response);
      retries.lastError = response?.error;
      tries = isSuccess ? 0 : tries + 1;
      world.trace.isRepeating = tries >= TRIES_SHOWN;
      if (isSuccess) retries.remaining.shift();
      else failures++;
      attempt(isSuccess ? 0 : retries.pauseMs);
    };
    attempt(0);
    return retries;
  }

  /** Waits until the given time, or until the events are used up. */
  private async isStalledAt(untilMs: number, { remaining }: Retries): Promise<boolean> {
    const { loop, options } = this;
    loop.eventCount = 0;
    await loop.until(
      () => remaining.length === 0 || loop.eventCount === options.eventsMax,
      untilMs,
    );
    return remaining.length > 0 && !this.run.isOver();
  }

  private stallText({ remaining, lastError }: Retries, waitedMs: number, outage?: Outage): string {
    const during = { outage: outage?.text, hasFaults: !isCalm(this.plan) };
    return stallText(remaining[0]!.f, Math.round(waitedMs), lastError, during);
  }

  /** Fails the run unless each operation is served within the test's time limit. */
  async requireProgress(operations: readonly PlannedOperation[], outage?: Outage): Promise<void> {
    if (this.run.isOver() || operations.length === 0) return;
    const { world, loop } = this;
    const { progress, eventsMax } = this.options;
    const startMs = world.time.now;
    const retries = this.retry(operations, outage);
    if (!(await this.isStalledAt(startMs + lingeringMsOf(this.plan) + progress.limitMs, retries)))
      return;
    const waitedMs = loop.eventCount === eventsMax ? world.time.now - startMs : progress.limitMs;
    if (outage === undefined && progress.check === 'none') world.isAbandoned = true;
    else this.run.fail(this.stallText(retries, waitedMs, outage));
  }

  /** Like `requireProgress`, for a Raft whose test has set no limit and promised no good client. */
  async expectService(operations: readonly PlannedOperation[], outage?: Outage): Promise<void> {
    if (this.run.isOver() || operations.length === 0) return;
    const { world } = this;
    const { progress, evidence, timeoutMs, eventsMax } = this.options;
    const [service, raft] = [this.options.service!, world.raft!];
    const ids = outage?.survivors ?? this.run.memberIds();
    service.noteCandidates(raft.servingNodes(ids));
    // Sans-I/O nodes must serve our own client after the faults, with or without `raft`.
    const isRequired = outage === undefined && progress.check !== 'none';
    if (!isRequired) this.plannedCount ??= this.run.operations.length;
    const retries = this.retry(operations, outage, ids, service.options.clients);
    const startMs = world.time.now + lingeringMsOf(this.plan);
    const patienceMs = evidence.isClosed ? service.shrinkingWaitMs : RECOVERY_MS_MIN;
    let firstTerm: number | undefined;
    let certainMs: number | undefined;
    let waitedMs = 0;
    while (await this.isStalledAt(startMs + (waitedMs += timeoutMs), retries)) {
      const nodes = raft.servingNodes(ids);
      const term = Math.max(...nodes.map(({ state }) => state.term));
      firstTerm ??= term;
      if (term >= firstTerm + LOCKSTEP_TERMS && !isRequired) world.jitterMs = 1;
      // Only a storm of messages uses up the events within one timeout.
      const isHopeless = this.loop.eventCount === eventsMax || term > firstTerm + TERMS_MAX;
      if (waitedMs < progress.limitMs && !isHopeless) continue;
      const { cause, isCertain } = service.diagnose(retries.remaining[0]!.f, nodes);
      if (isCertain || isRequired) certainMs ??= waitedMs;
      const fails = evidence.isClosed ? certainMs !== undefined : isCertain || isRequired;
      // One warning is enough, so a later doubt is not worth the full wait.
      const isKnownDoubt = !fails && !evidence.isClosed && world.warnings.stall !== undefined;
      if (waitedMs >= patienceMs || isHopeless || isKnownDoubt) {
        const text = `${this.stallText(retries, waitedMs, outage)}. ${cause}`;
        if (fails) {
          service.shrinkingWaitMs = Math.max(service.shrinkingWaitMs, certainMs!);
          return this.run.fail(text);
        }
        const option = outage ? 'failover' : 'progress';
        world.warnings.stall ??= `${text}. Set "${option}" to true to fail, or false to ignore it.`;
        return;
      }
      // Each attempt with an unknown outcome makes the history harder to check.
      retries.pauseMs = Math.ceil(waitedMs * BACKOFF_SHARE);
      this.timeOutCalls();
    }
    if (world.jitterMs > 0 && !this.hasTimedOutCalls) world.warnings.elections = LOCKSTEP_WARNING;
    if (!evidence.isClosed)
      service.shrinkingWaitMs = Math.max(service.shrinkingWaitMs, 2 * waitedMs);
  }

  /** A correct library may leave it to its transport to give up on a call. */
  private timeOutCalls(): void {
    const { world, options } = this;
    for (const [timeOut, sentMs] of world.callTimeouts) {
      if (sentMs > world.time.now - options.timeoutMs) break;
      world.callTimeouts.delete(timeOut);
      this.hasTimedOutCalls = true;
      world.after(0, timeOut);
    }
  }
}
