/**
 * User-defined clients of any protocol, whose calls are recorded and checked against a model.
 *
 * Invariant: a call that throws or never returns has an unknown outcome, unless it threw `Refused`.
 * Any other error in a step is a bug in the test, and fails the test.
 */
import { checkExercised } from '../stage/checks/exercised';
import {
  checkAlive,
  checkHealed,
  isDownAfterCrash,
  markOutageSymptoms,
} from '../stage/checks/recovery';
import { ResponsiveTime } from '../time/clock';
import { chaosDefaults } from '../stage/options';
import { Undecided, type Stage } from '../stage';
import { disablingCrash } from '../stage/liveness';
import { memberAddressOf } from '../cluster/targets/customStore';
import { pause, WaitTimeout, withTimeout } from '../time/wait';
import { defineCheck, findingKinds, findingOf, findLostWrites } from '../../models';
import {
  countDuringFaults,
  failed,
  faultWindows,
  passed,
  requireEvidence,
  type CheckResult,
} from '../../reports';
import {
  requireModel,
  type History,
  type HistoryRecorder,
  type Operation,
} from '../../src/history';
import { wrapClient, type WrappedMethods } from '../../src/history/wrapClient';
import { Refused } from '../../src/property/methods';
import type { Address } from '../cluster/targets/addresses';
import { checkOptions } from '../cluster/targets/checkOptions';
import { checkAgainstModel, metaOf, registered } from './customChecks';
import { awaitProgress } from './evidence';
import type { ClientsOptions, OwnWorkload, Turn } from './ownWorkload';
import { findCustomGap, stepsReadOlderWrites } from './readEvidence';
import type { TestedFault } from './testedFaults';

/** State of one client: its member and its current connection, if any. */
interface ClientSlot<Client> {
  readonly member: Address;
  /** Error of the last failed attempt. */
  error?: unknown;
  /** Identifies the running call of `step`, or with a negative number, that of `readBack`. */
  call: number;
  /** Counts the successful operations of `readBack`. */
  reads?: number;
  connection?: Promise<{ readonly plain: Client; readonly recorded: Client }> | undefined;
}

/** Backoff after an error; a down member would flood the checker with unknown outcomes. */
const ERROR_PAUSE_MS = 100;
const HELD_POLL_MS = 5;

const READ_AFTER_FAILURE_MS = 3_000;
/** `readBack` is given up after this many times `timeoutMs` without a successful read. */
const READ_BACK_TIMEOUTS = 5;

const servesFinalReads = defineCheck({
  ...findingKinds.hang,
  id: 'available',
  title: 'All members serve the final reads after the faults are healed',
  failureTitle: 'A member did not serve the final reads after the faults were healed',
  evidence: { members: 1 },
});

export class CustomClients<Client extends object, State> {
  private readonly recorder: HistoryRecorder;
  private readonly members: readonly Address[];
  private readonly stopController = new AbortController();
  private readonly clientLoops: Promise<unknown>;
  /** Errors thrown by `connect` or by a recorded call, as opposed to the test's own code. */
  private readonly storeErrors = new Set<unknown>();
  private lastError = 'the step called none of the client methods listed in `record`';
  private testBug: { readonly error: unknown } | undefined;
  /** The successful operations of steps. Those of `readBack` are not the test's work. */
  okCount = 0;
  private callCount = 0;
  /** The call of `step` or `readBack` that sent each operation, by the operation's id. */
  private readonly calls = new Map<number, number>();
  private readonly turns = new Set<Promise<unknown>>();
  /** While this is set, no client begins a step. */
  private isHeld = false;
  private holdCount = 0;
  private stepsRead: boolean | undefined;
  /** When the last successful `readBack` began, or else when the clients did. */
  private readBackAt: number;
  private overwrites = false;
  private processCount = 0;
  private valueCount = 0;
  /** A response that arrives after the check is no evidence. */
  private checkedHistory: History | undefined;
  private checkResults: Promise<readonly CheckResult[]> | undefined;

  constructor(
    private readonly stage: Stage,
    readonly name: string,
    private readonly workload: OwnWorkload<Client, State>,
    private readonly options: ClientsOptions,
  ) {
    const [anObject, aFunction] = ['an object', 'a function'] as const;
    const schema = {
      model: anObject,
      connect: aFunction,
      record: anObject,
      step: aFunction,
      readBack: aFunction,
      reset: aFunction,
      close: aFunction,
    };
    checkOptions('clients', workload, schema, ['model', 'connect', 'record', 'step']);
    this.recorder = stage.record(name, metaOf(requireModel(workload.model)));
    this.readBackAt = stage.recordings.clock();
    this.members = stage.cluster.members().map(memberAddressOf);
    const length = options.clients ?? chaosDefaults.clients;
    this.clientLoops = Promise.all(Array.from({ length }, (_, index) => this.run(index)));
  }

  history(): History {
    return this.checkedHistory ?? this.recorder.history();
  }

  async acknowledged(count: number, limitMs = this.stage.healLimitMs): Promise<void> {
    if (this.checkResults) throw new Error('these clients were already stopped by toHold()');
    const startCount = this.okCount;
    const { signal } = this.stopController;
    for (let prev = startCount; prev < startCount + count; prev = this.okCount) {
      const [wasHeld, holdCount] = [this.isHeld, this.holdCount];
      await this.stage.becomesTrue(limitMs, () => {
        this.stage.assertNotDisabled();
        return this.okCount > prev || signal.aborted;
      });
      if (this.testBug) throw this.testBug.error;
      if (this.okCount > prev) continue;
      if (signal.aborted) throw new Error('these clients have been stopped');
      if (wasHeld || this.holdCount > holdCount) continue;
      const progress = `${prev - startCount} of ${count} operations were acknowledged`;
      throw new Undecided(`${progress}, then none for ${limitMs} ms: ${this.lastError}`);
    }
  }

  /** Stops the clients, performs the final reads and returns the results of all checks. */
  async properties(): Promise<readonly CheckResult[]> {
    if (this.stage.faults.faultedMembers.length > 0)
      throw new Error('call toHold() after during() returns, not inside it');
    return (this.checkResults ??= this.runOn().then(() => this.finish(this.stage.healLimitMs)));
  }

  findGap(faults: readonly TestedFault[]): string | undefined {
    return findCustomGap(this.history(), this.workload.model, this.calls, faults);
  }

  /** Keeps the clients from overwriting what a fault has left, until the result is called. */
  hold(): () => void {
    this.isHeld = true;
    this.holdCount += 1;
    return () => (this.isHeld = false);
  }

  /** Reads the data back and checks the history. The clients must be held, and go on later. */
  async checkSoFar(): Promise<readonly CheckResult[]> {
    const { stage, workload, okCount } = this;
    await Promise.allSettled(this.turns);
    if (this.testBug) throw this.testBug.error;
    if (workload.readBack === undefined) {
      this.isHeld = false;
      await awaitProgress(stage, () => this.okCount - okCount);
    }
    const startedAt = stage.recordings.clock();
    const availability = await this.readUntilCaughtUp(stage.healLimitMs);
    this.readBackAt = startedAt;
    const results = this.check(this.recorder.history(), availability, true);
    // These reads are not final, unless the test ends with them.
    if (!results.some(({ finding }) => finding)) this.recorder.addMeta({ firstFinalProcess: null });
    return results;
  }

  async readAgain(): Promise<readonly CheckResult[]> {
    return this.workload.readBack ? this.finish(this.stage.healLimitMs) : [];
  }

  /** Like `properties`, but does not wait long for a store that the test has given up on. */
  async propertiesAfterFailure(): Promise<readonly CheckResult[]> {
    // A broken step has been reported, and may have recorded nonsense.
    if (this.testBug) return [];
    // A check that the end of the test has interrupted starts again, without the final reads.
    const results = await this.checkResults?.catch(() => undefined);
    return results ?? this.finish(Math.min(this.stage.healLimitMs, READ_AFTER_FAILURE_MS));
  }

  /** Resolves once all connections are closed. @throws the first test bug thrown by a step. */
  async stop(): Promise<void> {
    this.stopController.abort();
    await this.clientLoops;
    if (this.testBug) throw this.testBug.error;
  }

  forgetData(): void {
    this.workload.reset?.();
  }

  private get timeoutMs(): number {
    return this.options.timeoutMs ?? chaosDefaults.timeoutMs;
  }

  /** Without `readBack`, only further steps can read what the last fault has left. */
  private async runOn(): Promise<void> {
    const { stage, workload, okCount } = this;
    const hasFaults = stage.faults.count + stage.scriptedFaults.length > 0;
    if (hasFaults && !workload.readBack && !this.stopController.signal.aborted)
      await awaitProgress(stage, () => this.okCount - okCount);
  }

  /** Whether only `readBack` can show what the last fault has left, before a step overwrites it. */
  private mustReadBack(now: number): boolean {
    const { stage } = this;
    const { readBack, model } = this.workload;
    const coldStart = stage.coldStarts.at(-1) ?? -Infinity;
    const isCold = coldStart >= this.readBackAt;
    const moment = isCold ? coldStart : stage.recordings.faultMoment;
    if (!readBack || moment < this.readBackAt) return false;
    const mayOverwrite = (operation: Operation): boolean =>
      model.effect ? model.effect(operation) === 'overwrite' : !model.criterion;
    this.overwrites ||= this.history().operations.some(mayOverwrite);
    // Steps that read by themselves go on through the fault, where their writes are most at risk.
    const isNeeded =
      this.overwrites &&
      (isCold || !(this.stepsRead ??= stepsReadOlderWrites(this.history(), model, this.calls)));
    // The members of these clients may never serve `readBack`, so give up in time for the steps.
    if (isNeeded && now - moment < (stage.healLimitMs / 2) * 1e6) return true;
    this.readBackAt = now;
    return false;
  }

  private async takeTurn(slot: ClientSlot<Client>, turn: Turn): Promise<boolean> {
    const now = this.stage.recordings.clock();
    if (!this.mustReadBack(now)) {
      slot.call = ++this.callCount;
      return this.attempt(slot, (client) => this.workload.step(client, turn), this.timeoutMs);
    }
    // `readBack` may assume a healthy store. A bug in it shows again in the final reads.
    const isRead = await this.tryReadBack(slot).catch(() =>
      this.disconnect(slot).then(() => false),
    );
    if (isRead) this.readBackAt = Math.max(this.readBackAt, now);
    return isRead;
  }

  private tryReadBack(slot: ClientSlot<Client>): Promise<boolean> {
    slot.call = -++this.callCount;
    return this.attempt(slot, this.workload.readBack!, READ_BACK_TIMEOUTS * this.timeoutMs);
  }

  private async run(index: number): Promise<void> {
    const { pauseMs = chaosDefaults.pauseMs } = this.options;
    const random = this.stage.random.stream(`${this.name}/${index}`);
    const turn = { random: random.stream('work'), unique: () => ++this.valueCount, index };
    const slot: ClientSlot<Client> = {
      member: this.members[index % this.members.length]!,
      call: 0,
    };
    const stop = AbortSignal.any([this.stopController.signal, this.stage.signal]);
    try {
      while (!stop.aborted) {
        while (this.isHeld && !stop.aborted) await pause(HELD_POLL_MS, stop);
        if (stop.aborted) break;
        const turning = this.takeTurn(slot, turn);
        this.turns.add(turning);
        const isDone = await turning.finally(() => this.turns.delete(turning));
        await pause(random.around(isDone ? pauseMs : ERROR_PAUSE_MS), stop);
      }
    } catch (error) {
      if (!this.stage.signal.aborted) this.testBug ??= { error };
      this.stopController.abort();
    }
    await this.disconnect(slot);
  }

  /** Runs `work` on the client. Returns false if the store threw an error or timed out. */
  private async attempt(
    slot: ClientSlot<Client>,
    work: (client: Client) => unknown,
    limitMs: number,
  ): Promise<boolean> {
    try {
      slot.connection ??= this.connect(slot);
      const { recorded } = await withTimeout(limitMs, 'a connection', slot.connection);
      const working = Promise.resolve(work(recorded));
      // `readBack` may have any number of keys to read.
      for (let reads = slot.reads; ; reads = slot.reads) {
        const isDone = await withTimeout(limitMs, 'a response', working).then(
          () => true,
          (error: unknown) => {
            if (error instanceof WaitTimeout && slot.reads !== reads) return false;
            throw error;
          },
        );
        if (isDone) return true;
      }
    } catch (error) {
      if (!(error instanceof WaitTimeout) && !this.storeErrors.has(error)) throw error;
      slot.error = error;
      this.lastError = `the last error, at ${slot.member.name}, was ${String(error)}`;
      await this.disconnect(slot);
      return false;
    }
  }

  private async connect(slot: ClientSlot<Client>): NonNullable<ClientSlot<Client>['connection']> {
    const { recorder, workload } = this;
    const { member } = slot;
    const countingRecorder: Pick<HistoryRecorder, 'invoke' | 'complete'> = {
      invoke: (invocation) => {
        const id = recorder.invoke({ ...invocation, member: member.name });
        this.calls.set(id, slot.call);
        return id;
      },
      complete: (id, completion) => {
        recorder.complete(id, completion);
        if (completion.type !== 'ok') return;
        if (this.calls.get(id)! > 0) this.okCount += 1;
        else slot.reads = (slot.reads ?? 0) + 1;
      },
    };
    const outcomeOf = (error: unknown): 'fail' | 'info' => {
      this.storeErrors.add(error);
      return error instanceof Refused ? 'fail' : 'info';
    };
    let plain: Client;
    try {
      plain = await workload.connect(member);
    } catch (error) {
      this.storeErrors.add(error);
      throw error;
    }
    const recorded = wrapClient(
      countingRecorder,
      plain,
      workload.record as WrappedMethods<Client>,
      () => this.processCount++,
      outcomeOf,
    );
    return { plain, recorded };
  }

  private async disconnect(slot: ClientSlot<Client>): Promise<void> {
    const closed = slot.connection?.then(({ plain }) => this.workload.close?.(plain));
    slot.connection = undefined;
    // Ignore errors from closing a broken connection. A pending connection closes once it opens.
    if (closed)
      await withTimeout(this.timeoutMs, 'a client to close', closed).catch(() => undefined);
  }

  /** Reads at every member, and marks these reads as final if they can prove that data is lost. */
  private async readBack(limitMs: number): Promise<CheckResult> {
    const { stage, members } = this;
    const firstFinalProcess = this.processCount;
    const slots = members.map((member): ClientSlot<Client> => ({ member, call: 0 }));
    let unread = slots;
    // In some stores only the leader serves reads, so rejections from the others are fine.
    const silent = () => unread.filter(({ error }) => !(error instanceof Refused));
    const isRead = async (): Promise<boolean> => {
      const readSucceeded = await Promise.all(unread.map((slot) => this.tryReadBack(slot)));
      unread = unread.filter((_, i) => !readSucceeded[i]);
      return unread.length < slots.length && silent().length === 0;
    };
    const evidence = { counts: { members: members.length } };
    try {
      let isServed = false;
      // Nothing restarts a crashed member, so waiting for it is pointless.
      const isHopeless = (): boolean =>
        disablingCrash(stage.cluster) !== undefined ||
        (isDownAfterCrash(stage.cluster) &&
          !unread.some(({ member }) => stage.running.includes(member.name)));
      await stage.becomesTrue(limitMs, async () => (isServed = await isRead()) || isHopeless());
      const isMajority = 2 * silent().length < slots.length;
      this.recorder.addMeta({ firstFinalProcess: isMajority ? firstFinalProcess : null });
      if (isServed) return passed(servesFinalReads, evidence);
      const errors = unread.map(({ member, error }) => `${member.name} (${String(error)})`);
      const observed = `no final read within ${limitMs} ms at ${errors.join(', ')}`;
      return failed(servesFinalReads, evidence, findingOf(servesFinalReads, { observed }));
    } finally {
      await Promise.all(slots.map((slot) => this.disconnect(slot)));
    }
  }

  /** Under a weaker guarantee a final read may be stale, so the replicas get time to catch up. */
  private async readUntilCaughtUp(limitMs: number): Promise<readonly CheckResult[]> {
    const { readBack, model } = this.workload;
    if (readBack === undefined || this.stage.signal.aborted) return [];
    using time = new ResponsiveTime();
    for (let pauseMs = ERROR_PAUSE_MS; ; pauseMs *= 2) {
      const result = await this.readBack(limitMs);
      const leftMs = limitMs - time.elapsedMs;
      const mayCatchUp = model.guarantee !== undefined && leftMs > 0;
      if (!mayCatchUp || !findLostWrites(this.recorder.history(), registered(model)))
        return [result];
      await this.stage.sleep(Math.min(pauseMs, leftMs));
    }
  }

  private async finish(limitMs: number): Promise<readonly CheckResult[]> {
    await this.stop();
    const availability = await this.readUntilCaughtUp(limitMs);
    return this.check((this.checkedHistory = this.recorder.history()), availability, false);
  }

  private check(
    history: History,
    availability: readonly CheckResult[],
    isInterim: boolean,
  ): readonly CheckResult[] {
    const { stage, workload, name } = this;
    const { operations } = history;
    const racing = countDuringFaults(operations, faultWindows(history.faults));
    const faults = history.faults.filter(({ phase }) => phase === 'injected').length;
    const properties = [
      ...checkAgainstModel(stage, workload.model, { name, history, racing, isInterim }),
      ...availability,
      checkHealed(stage.faults, stage.healLimitMs),
      ...checkAlive(stage.crashes, stage.names.length, stage.recordings.clock() / 1e9, {
        hasFaults: faults > 0,
      }),
      checkExercised({ operations, faults, racing }),
    ];
    const markedResults = markOutageSymptoms(properties, isDownAfterCrash(stage.cluster));
    return requireEvidence(markedResults, history, { isScripted: true });
  }
}
