/** Tracks a test's running steps and check results, for its final checks and failure message. */
import { crashOf, describeCrash } from '../stage/checks/crash';
import { MemberCrash, type Stage } from '../stage';
import { pause } from '../time/wait';
import type { CheckResult } from '../../reports';
import type { History } from '../../src/history';
import { TestEvidence, type ClientEvidence } from './evidence';
import { VacuityCheck } from './vacuityCheck';

/** Something that `toHold` can check. */
export interface CheckSubject {
  readonly name: string;
  properties(): Promise<readonly CheckResult[]>;
  history(): History;
}

export interface ClientGroup extends CheckSubject, ClientEvidence {
  acknowledged(count: number, limitMs?: number): Promise<void>;
  stop(): Promise<void>;
  /** Keeps the clients from beginning steps, until the returned function is called. */
  hold?(): () => void;
  /** Is called on stopped clients whose data has been removed, before new ones replace them. */
  forgetData?(): void;
  /** Checks what the last fault has left, without stopping the clients. */
  checkSoFar(): Promise<readonly CheckResult[]>;
  /** Repeats the final reads and the checks after `properties`. Without such reads, it is empty. */
  readAgain?(): Promise<readonly CheckResult[]>;
  /** Checks what can still be checked after the test has failed, perhaps on a dead cluster. */
  propertiesAfterFailure(): Promise<readonly CheckResult[]>;
}

/** The clients of one call of `cluster.clients`. A sweep replaces them when it removes all data. */
export class GroupSlot {
  current: ClientGroup;
  /** False once `toHold` has stopped them. */
  isRunning = true;
  /** The names of the histories that began with a restart, and of those that ended with one. */
  readonly restarted: string[] = [];

  constructor(
    private readonly start: () => ClientGroup,
    readonly isLoad: boolean,
  ) {
    this.current = start();
  }

  restart(): void {
    const { name } = this.current;
    this.current.forgetData?.();
    this.current = this.start();
    this.restarted.push(name, this.current.name);
  }
}

/** A promise that knows whether anyone awaited it. `await` calls `then` only on a subclass. */
class StepPromise<T> extends Promise<T> {
  isAwaited = false;

  override then<A = T, B = never>(
    onFulfilled?: ((value: T) => A | PromiseLike<A>) | null,
    onRejected?: ((reason: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    this.isAwaited = true;
    return super.then(onFulfilled, onRejected);
  }
}

export class TestState {
  /** Results of `toHold`, by history name. */
  readonly checkResults = new Map<string, readonly CheckResult[]>();
  readonly customClients: { stop(): Promise<void> }[] = [];
  readonly groups: GroupSlot[] = [];
  readonly vacuity = new VacuityCheck();
  /** Says what a running sweep has done so far. */
  describeSweep: (() => string) | undefined;
  nextCrashNumber = 1;
  private readonly failedSteps = new Map<StepPromise<unknown>, unknown>();
  private readonly steps = new Set<{ readonly what: string; readonly frames: string }>();
  private readonly unmetConditions = new Set<Condition>();
  readonly evidence: TestEvidence;

  /** `endMs` is when the test times out, on the clock of `performance`; Infinity if unknown. */
  constructor(
    readonly stage: Stage,
    readonly endMs: number,
  ) {
    this.evidence = new TestEvidence(stage);
  }

  /** The groups of clients that are not only load. */
  get clientsToCheck(): readonly ClientGroup[] {
    return this.groups.flatMap(({ current, isLoad }) => (isLoad ? [] : current));
  }

  /** The steps that are still running, outermost first. */
  get pending(): readonly string[] {
    return [...this.steps].map(({ what }) => what);
  }

  /** Returns an error whose stack points to the innermost running step. */
  errorAtStep(message: string): Error {
    return withFrames(new Error(message), [...this.steps].at(-1)?.frames ?? '');
  }

  step<T>(what: string, work: () => Promise<T>): Promise<T> {
    const step = { what, frames: callerFrames() };
    this.steps.add(step);
    const working = (async () => work())()
      .catch((error: unknown) => {
        throw withFrames(error, step.frames);
      })
      .finally(() => this.steps.delete(step));
    const stepPromise = new StepPromise<T>((resolve, reject) => void working.then(resolve, reject));
    // Avoid an unhandled rejection if the test never awaits this step; `conclude` reports that.
    void stepPromise.catch((error: unknown) => this.failedSteps.set(stepPromise, error));
    stepPromise.isAwaited = false;
    return stepPromise;
  }

  sometimes(name: string, holds: () => unknown): void {
    const { signal } = this.stage;
    const condition = { name, holds, error: '' };
    this.unmetConditions.add(condition);
    const poll = async (): Promise<void> => {
      while (!signal.aborted && !(await this.evaluate(condition))) await pause(50, signal);
    };
    void poll();
  }

  /** Runs the final checks. @throws if the test must fail although its own assertions passed. */
  async conclude(): Promise<void> {
    const { faults, cluster } = this.stage;
    const [pendingStep] = this.pending;
    if (pendingStep !== undefined)
      throw this.errorAtStep(`the test ended during ${pendingStep}: an await is missing`);
    for (const [step, error] of this.failedSteps) if (!step.isAwaited) throw error;
    for (const clients of this.customClients) await clients.stop();
    const [exit] = cluster.unexpectedExits();
    const allResults = [...this.checkResults.values()].flat();
    if (exit && !allResults.some(({ id, verdict }) => id === 'alive' && verdict === 'fail')) {
      throw new MemberCrash(describeCrash(crashOf(exit)));
    }
    const [missed] = faults.ineffectiveFaults;
    if (missed !== undefined) {
      throw new Error(`the fault "${missed}" had no effect, so the test proves nothing about it`);
    }
    for (const condition of this.unmetConditions) {
      if (await this.evaluate(condition)) continue;
      throw new Error(`sometimes("${condition.name}") was never true${condition.error}`);
    }
  }

  async close(): Promise<void> {
    await this.stage.close();
    await Promise.allSettled(this.customClients.map((clients) => clients.stop()));
  }

  private async evaluate(condition: Condition): Promise<boolean> {
    try {
      if (await condition.holds()) this.unmetConditions.delete(condition);
    } catch (error) {
      condition.error = `; its last error was ${String(error)}`;
    }
    return !this.unmetConditions.has(condition);
  }
}

function callerFrames(): string {
  const lines = (new Error().stack ?? '').split('\n').slice(1);
  return lines
    .filter((line) => !line.includes(__dirname))
    .slice(0, 3)
    .join('\n');
}

/** Appends the test's stack frames, which an error thrown from a timer does not have. */
function withFrames<Thrown>(error: Thrown, frames: string): Thrown {
  if (error instanceof Error && !error.stack?.includes(frames)) error.stack += `\n${frames}`;
  return error;
}

interface Condition {
  readonly name: string;
  readonly holds: () => unknown;
  /** Suffix for the failure message if the condition threw. */
  error: string;
}
