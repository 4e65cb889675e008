/**
 * Adapts Jest, Vitest and `node:test`: the test's name, a way to skip it, and a timeout signal.
 *
 * Vitest and `node:test` pass these to the test function. Jest has no API for them, so they are
 * read from the state of jest-circus. If neither is available, a test that cannot run fails with
 * the reason instead of passing.
 */
import { sum } from '../../src/base/helpers/lists';
import { chaosMatchers } from './matcher';

export interface TestRunner {
  readonly name: string;
  readonly signal: AbortSignal | undefined;
  /** Timeout that the test must enforce itself, because the runner provides no abort signal. */
  readonly limitMs: number | undefined;
  /** The time that the test has; undefined if the runner does not say. */
  readonly timeoutMs: number | undefined;
  /** Returns the number of calls of `expect` so far. */
  readonly assertionCount: () => number;
  readonly skip: ((reason: string) => void) | undefined;
  /** Makes the runner wait for the cleanup of a timed-out test and report its error. */
  readonly waitFor: (test: Promise<void>) => void;
}

interface Expect {
  extend?(matchers: object): void;
  getState?(): { readonly assertionCalls?: number };
}

/** The test context of Vitest or `node:test`. */
interface RunnerContext {
  readonly name?: string;
  readonly task?: { readonly name: string; readonly timeout?: number };
  readonly signal?: AbortSignal;
  readonly expect?: Expect;
  skip?(reason: string): void;
  onTestFinished?(hook: () => unknown, timeoutMs: number): void;
  after?(hook: () => unknown): void;
}

/** A jest-circus test or `describe` block. */
interface JestEntry {
  readonly name: string;
  readonly fn?: unknown;
  readonly children?: readonly JestEntry[];
  readonly concurrent?: boolean;
  readonly errors?: unknown[];
  readonly startedAt?: number;
  timeout?: number | undefined;
}

interface JestState {
  readonly rootDescribeBlock: JestEntry;
  readonly currentlyRunningTest?: JestEntry | null;
  readonly testTimeout: number;
}

/** Jest's default timeout. It is too short for a cluster, so it is treated as "not set". */
const JEST_TIMEOUT_MS = 5_000;
const TIMEOUT_MS_DEFAULT = 120_000;
const CLEAN_UP_MS = 60_000;
const TIMER_MS_MAX = 2 ** 31 - 1;

/** Original timeout of each Jest test whose timeout was extended to allow for cleanup. */
const originalTimeouts = new WeakMap<JestEntry, number>();

function jestState(): JestState | undefined {
  const symbols = Object.getOwnPropertySymbols(globalThis);
  const key = symbols.find(({ description }) => description === 'JEST_STATE_SYMBOL');
  const state = key && (Reflect.get(globalThis, key) as JestState | undefined);
  return state?.rootDescribeBlock ? state : undefined;
}

function entriesOf(test: unknown, entry: JestEntry): readonly JestEntry[] {
  return entry.fn === test
    ? [entry]
    : (entry.children ?? []).flatMap((child) => entriesOf(test, child));
}

/** Extends a Jest test's timeout to allow for cleanup; `withCluster` enforces the original. */
export function takeOverJestTimeout(test: unknown): void {
  void Promise.resolve().then(() => {
    const state = jestState();
    if (state === undefined) return;
    const defaultMs =
      state.testTimeout === JEST_TIMEOUT_MS ? TIMEOUT_MS_DEFAULT : state.testTimeout;
    for (const entry of entriesOf(test, state.rootDescribeBlock)) {
      const limitMs = entry.timeout || defaultMs;
      originalTimeouts.set(entry, limitMs);
      entry.timeout = Math.min(limitMs + CLEAN_UP_MS, TIMER_MS_MAX);
    }
  });
}

/** For each running Jest test, the errors of its test functions that have not run to their end. */
const unfinished = new WeakMap<JestEntry, Set<Error>>();

/** Fails the running Jest test, if any, unless that test calls the returned function. */
export function failUnlessFinished(error: Error): () => void {
  const entry = jestState()?.currentlyRunningTest;
  if (!entry || entry.concurrent) return () => undefined;
  const errors = unfinished.get(entry) ?? new Set();
  unfinished.set(entry, errors.add(error));
  // Jest sets the duration when the test is done, before it reads the errors.
  const set = (value: unknown): void => {
    Object.defineProperty(entry, 'duration', { value, writable: true });
    if (entry.errors?.length === 0) entry.errors.push(...errors);
    unfinished.delete(entry);
  };
  Object.defineProperty(entry, 'duration', { set, configurable: true });
  return () => void errors.delete(error);
}

/** Returns the adapter for the runner that called this test, and registers `toHold` with it. */
export function runnerOf(test: unknown, argument: unknown): TestRunner {
  const context = (argument ?? {}) as RunnerContext;
  const expect = context.expect ?? (Reflect.get(globalThis, 'expect') as Expect | undefined);
  expect?.extend?.(chaosMatchers);
  const state = context.skip ? undefined : jestState();
  // Vitest counts the calls of its global `expect` and of the context's own apart.
  const expects = new Set([expect, Reflect.get(globalThis, Symbol.for('expect-global')) as Expect]);
  const assertionCount = (): number =>
    sum([...expects].map((one) => one?.getState?.().assertionCalls ?? 0));
  if (state) {
    const runner = jestRunner(test, state);
    return { ...runner, timeoutMs: runner.limitMs, assertionCount };
  }
  const { signal } = context;
  return {
    name: context.task?.name ?? context.name ?? 'test',
    signal,
    limitMs: undefined,
    timeoutMs: context.task?.timeout || undefined,
    assertionCount,
    skip: context.skip?.bind(context),
    waitFor: (testPromise) => {
      let hasEnded = false;
      void testPromise.catch(() => undefined).then(() => (hasEnded = !signal?.aborted));
      const hook = (): unknown => (hasEnded || !signal?.aborted ? undefined : testPromise);
      context.onTestFinished?.(hook, CLEAN_UP_MS);
      context.after?.(hook);
    },
  };
}

const PARENT_PID = process.ppid;

/**
 * Kills this worker process when its test runner dies; otherwise it would run the rest of its file.
 * Cleanup processes then remove its clusters. Returns a function that stops the monitoring.
 */
export function exitWithParent(): () => void {
  const { JEST_WORKER_ID, VITEST_WORKER_ID } = process.env;
  if (process.send === undefined || !(JEST_WORKER_ID ?? VITEST_WORKER_ID)) return () => undefined;
  const timer = setInterval(() => {
    try {
      process.kill(PARENT_PID, 0);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ESRCH') process.kill(process.pid, 'SIGKILL');
    }
  }, 500);
  return () => clearInterval(timer);
}

function jestRunner(
  test: unknown,
  state: JestState,
): Omit<TestRunner, 'timeoutMs' | 'assertionCount'> {
  // With concurrent tests, `currentlyRunningTest` is only the one that started last.
  const currentTest = state.currentlyRunningTest?.concurrent ? null : state.currentlyRunningTest;
  const entry = currentTest ?? entriesOf(test, state.rootDescribeBlock)[0];
  const common = { name: entry?.name ?? 'test', signal: undefined, waitFor: () => undefined };
  if (entry === undefined) return { ...common, limitMs: undefined, skip: undefined };
  // If another function wraps the test, as `test.each` does, Jest's timer is already running.
  const leftMs =
    (entry.timeout || state.testTimeout) - (Date.now() - (entry.startedAt ?? Date.now()));
  const skip = (reason: string): void => {
    process.stderr.write(`skipped "${entry.name}": ${reason}\n`);
    // Report the test as skipped, unless a hook or the rest of the test throws afterwards.
    const get = (): string => (entry.errors?.length ? 'done' : 'skip');
    Object.defineProperty(entry, 'status', { get, set: () => {}, configurable: true });
  };
  return {
    ...common,
    skip,
    limitMs: originalTimeouts.get(entry) ?? Math.round(Math.max(0.8 * leftMs, leftMs - 10_000)),
  };
}
