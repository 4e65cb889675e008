/**
 * Runs a plan in real time against a store in external processes.
 *
 * Messages cannot be controlled here, so a plan has only operations and faults. The store outlives
 * many plans, so each run uses its own keys and never sees another run's writes.
 */

import { PlanClients } from './clients';
import type { RunEvidence } from './evidence';
import { NoEvidence } from './failure';
import type { OwnFault } from './faults';
import { responseOfError, callMethod, errorText } from './methods';
import { TestMistake } from './testMistake';
import type { Plan, PlannedFault, PlannedOperation } from './plan';
import { attemptsFor, isServed, RETRY_PAUSE_SHARE, stallText, type Progress } from './progress';
import type { PlanResult } from './runPlan';
import type { RealInvariants } from './realInvariants';
import { sleepRealTime, withTimeout } from './settled';
import { formatResponse, formatRequest, type RunTrace } from './runTrace';
import { onUnhandledRejection } from './strayErrors';
import type { OperationResponse, Request, ModelOperations } from './vocabulary';

export type RealFaults = Readonly<Record<string, OwnFault<void> | (() => unknown)>>;

/**
 * Creates the nth client. If the function takes `name`, it is called for every run, with a unique
 * name for a new queue or lock, and the client's `close`, if any, is called after the run.
 * Otherwise clients are reused, and each run uses new keys.
 */
export type MakeClient = (n: number, name: string) => object | Promise<object>;

export interface RealTimeOptions {
  readonly client: MakeClient;
  readonly faults: RealFaults;
  readonly vocabulary: ModelOperations;
  readonly timeoutMs: number;
  /** Distinguishes this test's keys from those of other properties and earlier test runs. */
  readonly keyPrefix: string;
  readonly evidence: RunEvidence;
  /** Real time after which a store that has never responded is considered dead. */
  readonly unresponsiveAfterMs: number;
  readonly invariants: RealInvariants;
  readonly progress: Progress;
}

/** Sends an operation and records it. The response is undefined if the operation was skipped. */
type Execute = (planned: PlannedOperation) => Promise<OperationResponse | undefined>;

export class RealTimeStore {
  private readonly clients = new Map<number, object>();
  private runCount = 0;
  /** Time of the first client request. */
  private firstRequestAt: number | undefined;

  constructor(private readonly options: RealTimeOptions) {}

  async runPlan(plan: Plan, trace: RunTrace): Promise<PlanResult> {
    const run = `${this.options.keyPrefix}${this.runCount++}`;
    const startMs = performance.now();
    const now = (): number => performance.now() - startMs;
    const log = (text: string): void => trace.record(Math.round(now()), text);
    const clients = new PlanClients(plan, this.options.vocabulary, now);
    const sleepUntil = (at: number): Promise<void> => sleepRealTime(Math.max(0, at - now()));
    const attempts = attemptsFor(this.options.progress.check, plan);
    const execute: Execute = async (planned) => {
      const client = await this.clientOf(planned.client, run);
      const open = clients.begin(planned);
      if (open === undefined) return undefined;
      const name = `${open.process}: ${formatRequest(open.request)}`;
      log(name);
      const response = await this.execute(client, open.request, run);
      open.end(response);
      trace.recordEnd(Math.round(now()), name, formatResponse(response));
      return response;
    };
    const queues = clients.queues().map(async (queue) => {
      for (const planned of queue) {
        await sleepUntil(planned.at);
        this.requireResponsiveStore();
        const calledMs = now();
        const response = await execute(planned);
        if (response === undefined) continue;
        this.options.evidence.recordResponse(planned.f, response);
        attempts?.record(planned, calledMs, response);
      }
    });
    // Repeats of a fault run one after another; overlapping ones would have to be healed twice.
    const lastByFault = new Map<string, Promise<void>>();
    const injections = plan.faults
      .toSorted((left, right) => left.at - right.at)
      .map((fault) => {
        const previous = lastByFault.get(nameOf(fault))?.catch(() => undefined);
        const due = Promise.all([sleepUntil(fault.at), previous]);
        const injected = due.then(() => this.inject(fault, clients, log));
        lastByFault.set(nameOf(fault), injected);
        return injected;
      });
    // Always wait for faults to be healed: later runs and other users need the store.
    const work = Promise.allSettled([...queues, ...injections]);
    let unhandledRejection: string | undefined;
    const stopListening = onUnhandledRejection((error) => {
      unhandledRejection ??= `unhandled promise rejection: ${errorText(error)}`;
    });
    const violation = (await this.options.invariants.during(work)) ?? unhandledRejection;
    stopListening();
    const failed = (await work).find((result) => result.status === 'rejected');
    const healedMs = plan.faults.length > 0 ? Infinity : -Infinity;
    const retried = attempts?.toRetry(healedMs) ?? [];
    const stall =
      (violation ?? failed) === undefined ? await this.retry(retried, execute) : undefined;
    const message = violation ?? stall;
    if (message !== undefined) log(`VIOLATED ${message}`);
    if (this.hasClientPerRun) await this.close();
    if (failed !== undefined) throw failed.reason;
    const { operations, faults } = clients;
    const failure = stall === undefined ? undefined : 'stall';
    return { operations, faults, violation: message, failure, plan };
  }

  /** Retries each operation until it is served. Returns a message if the time runs out first. */
  private async retry(
    operations: readonly PlannedOperation[],
    execute: Execute,
  ): Promise<string | undefined> {
    const { progress, timeoutMs } = this.options;
    const deadline = performance.now() + progress.limitMs;
    for (const planned of operations) {
      for (;;) {
        const response = await execute(planned);
        if (response === undefined || isServed(response)) break;
        if (performance.now() >= deadline)
          return stallText(planned.f, progress.limitMs, response.error);
        await sleepRealTime(timeoutMs * RETRY_PAUSE_SHARE);
      }
    }
    return undefined;
  }

  /** @throws NoEvidence early if the store is unresponsive, to avoid thousands more timeouts. */
  private requireResponsiveStore(): void {
    const { evidence, unresponsiveAfterMs } = this.options;
    this.firstRequestAt ??= performance.now();
    if (performance.now() - this.firstRequestAt < unresponsiveAfterMs) return;
    if (!evidence.hasSuccess || evidence.neverSucceeded.length > 0)
      throw new NoEvidence(evidence.missingEvidence);
  }

  private get hasClientPerRun(): boolean {
    return this.options.client.length > 1;
  }

  private async clientOf(n: number, run: string): Promise<object> {
    const client = this.clients.get(n) ?? (await this.options.client(n, run));
    this.clients.set(n, client);
    return client;
  }

  private async close(): Promise<void> {
    const clients = [...this.clients.values()] as { close?: () => unknown }[];
    this.clients.clear();
    await Promise.all(clients.map((client) => client.close?.()));
  }

  private async execute(client: object, request: Request, run: string): Promise<OperationResponse> {
    const { vocabulary, timeoutMs } = this.options;
    const { key } = request;
    if (key === undefined && !this.hasClientPerRun) {
      throw new TestMistake(
        `"${request.f}" has no key, so a run would see data from the previous run: make a client ` +
          'for each run, as in client: (n, name) => new Queue(name)',
      );
    }
    const own = key === undefined ? request : { ...request, key: `${run}-${key}` };
    const send = async (): Promise<OperationResponse> =>
      vocabulary.answer(request, await callMethod(client, own, vocabulary));
    const timedOut = { outcome: 'info', error: `no response in ${timeoutMs} ms` } as const;
    try {
      return await withTimeout(send(), timeoutMs, timedOut);
    } catch (error) {
      if (error instanceof TestMistake) throw error;
      return responseOfError(error);
    }
  }

  private async inject(
    planned: PlannedFault,
    clients: PlanClients,
    log: (text: string) => void,
  ): Promise<void> {
    const { fault, argument, for: ms } = planned;
    const own = this.options.faults[fault]!;
    const name = nameOf(planned);
    log(`FAULT ${name}`);
    clients.fault(fault, 'injected');
    this.options.evidence.fired(fault);
    if (typeof own === 'function') {
      await own();
      return;
    }
    try {
      await own.inject(undefined, argument as never);
      await sleepRealTime(own.heal === undefined ? 0 : ms);
    } finally {
      await own.heal?.(undefined, argument as never);
      clients.fault(fault, 'healed');
      log(`healed: ${name}`);
    }
  }
}

function nameOf({ fault, argument }: PlannedFault): string {
  return argument === null ? fault : `${fault}(${JSON.stringify(argument)})`;
}
