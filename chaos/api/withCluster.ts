/**
 * Wraps a test function so that it gets its own cluster.
 *
 * ```ts
 * test('a killed leader costs no write', withCluster({ image: 'my/kv' }, async (cluster) => {
 *   const clients = cluster.clients();
 *   await cluster.during(faults.kill('leader'), () => clients.acknowledged(200));
 *   await expect(clients).toHold();
 * }));
 * ```
 *
 * Invariant: however the test ends, its members and their data are removed. Only a failure leaves a
 * folder, with logs, histories and a report. If the runner is killed, reaper processes clean up.
 */
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

import { runTest, type Stage } from '../stage';
import { TestMistake } from '../cluster/targets/target';
import { forgetDirectory, rememberDirectory } from '../cluster/targets/processes/processRegistry';
import { asError, describeCluster, withParagraphs, writeReport } from './failure';
import { checkOptions, type Schema } from '../cluster/targets/checkOptions';
import {
  failUnlessFinished,
  takeOverJestTimeout,
  exitWithParent,
  runnerOf,
  type TestRunner,
} from './runners';
import { explainMistake, isSkip } from './skips';
import { validateStoreOptions, storeSchema, buildTestTarget, type StoreOptions } from './store';
import { SweepFailure } from './sweep/failures';
import { TestCluster, type MemoryLimits } from './testCluster';
import { TestState } from './testState';
import { checkAfterFailure, checkAtEnd } from './uncheckedClients';

export interface ClusterOptions extends StoreOptions, MemoryLimits {
  /**
   * Seed for requests and fault targets; it does not reproduce timing. Default: `CRUCIBLE_SEED`, or
   * random.
   */
  readonly seed?: string | number;
  /**
   * Directory for the logs and report of a failed test. Default: `CRUCIBLE_OUT`, or the temporary
   * directory.
   */
  readonly out?: string;
  /** Time limit for recovery after a fault, and the default `limitMs` of waits. Default 30,000. */
  readonly healLimitMs?: number;
  /** Time limit for checking one history. Default 60,000. */
  readonly checkLimitMs?: number;
  /** Says that the test has assertions that its runner does not count. Default false. */
  readonly ownAssertions?: boolean;
}

const schema: Schema<ClusterOptions> = {
  ...storeSchema,
  seed: 'a string or a number',
  out: 'a string',
  healLimitMs: 'a positive integer',
  checkLimitMs: 'a positive integer',
  memoryBytesMax: 'a positive integer',
  allowUnclearMemoryTrend: 'a boolean',
  ownAssertions: 'a boolean',
};

/** No runner counts the calls of `node:assert` or Chai, but they show in the test's source. */
const ASSERT_CALL = /\bassert\w*(?<!Holds)\s*[.(]|_assert_?\d*\./;

type TestBody = (cluster: TestCluster) => unknown;
/** A function to pass to `test`. If you call it yourself, forward the runner's test context. */
type TestFunction = (...context: readonly unknown[]) => Promise<void>;

/**
 * Returns a test function that starts a cluster, calls `body(cluster)` and cleans up.
 *
 * The test also fails if a member crashes, a fault has no effect, or `body` returns while one of
 * its steps is still running. Clients that `body` did not check are checked at the end. The test is
 * skipped if the machine cannot inject one of its faults; `CRUCIBLE_NO_SKIP=1` makes that a
 * failure. Timers must be real.
 */
export function withCluster(options: ClusterOptions, body: TestBody): TestFunction;
/** Returns a test function that calls `body` with a new cluster of the reference store. */
export function withCluster(body: TestBody): TestFunction;
export function withCluster(first: ClusterOptions | TestBody, second?: TestBody): TestFunction {
  const [options, body] = typeof first === 'function' ? [{}, first] : [first, second];
  checkOptions('withCluster', options, schema);
  validateStoreOptions(options);
  if (typeof body !== 'function') throw new TypeError('withCluster: the test must be a function');
  const profiling = options.profiling ?? /\.noLeaks\(/.test(String(body));
  const notRun = new TypeError(
    'withCluster returns a test function, which was not called and awaited. Pass it to the ' +
      "runner, as in test('name', withCluster(...)), or write await withCluster(...)()",
  );
  const onFinished = failUnlessFinished(notRun);
  // Declare no parameter: Jest would treat it as `done`, and Vitest as a list of fixtures.
  const test = function (): Promise<void> {
    // oxlint-disable-next-line prefer-rest-params
    const runner = runnerOf(test, arguments[0]);
    const run = async (): Promise<void> => new TestRun({ ...options, profiling }, runner).run(body);
    const testPromise = run().finally(exitWithParent()).finally(onFinished);
    runner.waitFor(testPromise);
    return testPromise;
  };
  takeOverJestTimeout(test);
  // Awaiting the function itself, or returning it from a test, would pass without running it.
  const then = (_: unknown, reject: (error: Error) => void): void => {
    onFinished();
    reject(notRun);
  };
  return Object.assign(test, { then });
}

class TestRun {
  private readonly startMs = performance.now();
  private readonly seed: string;
  private readonly directory: string;
  private readonly interruption = new AbortController();
  /** Extra paragraphs to append to the failure message. */
  private readonly paragraphs: string[] = [];
  private state: TestState | undefined;
  /** Error from the test body, saved so that an error during cleanup cannot hide it. */
  private failure: Error | undefined;

  constructor(
    private readonly options: ClusterOptions,
    private readonly runner: TestRunner,
  ) {
    if ('clock' in setTimeout || '_isMockFunction' in setTimeout) {
      throw new Error('withCluster needs real timers: call useRealTimers() before it');
    }
    const { CRUCIBLE_SEED, CRUCIBLE_OUT } = process.env;
    this.seed = String(options.seed ?? (CRUCIBLE_SEED || randomBytes(6).toString('hex')));
    const out = resolve(options.out ?? (CRUCIBLE_OUT || tmpdir()));
    mkdirSync(out, { recursive: true });
    const label = runner.name.replaceAll(/\W+/g, '-').slice(0, 32);
    this.directory = mkdtempSync(join(out, `crucible-${label}-`));
    rememberDirectory(this.directory);
  }

  async run(body: TestBody): Promise<void> {
    const { options, runner, seed, directory } = this;
    const { healLimitMs, checkLimitMs } = options;
    const { signal } = this.interruption;
    const makeCluster = () => buildTestTarget(options, directory, signal);
    const run = (stage: Stage): Promise<void> => this.runScript(stage, body);
    const stopTimeoutWatch = this.watchTimeout();
    const { stop, target } = await runTest(
      { name: 'test', promise: runner.name, needs: [], seconds: 0, tags: [], run },
      { makeCluster, seed, directory, signal, healLimitMs, checkLimitMs },
    );
    stopTimeoutWatch();
    const error = this.failure ?? (stop && this.effectiveError(stop.error));
    const skip = process.env['CRUCIBLE_NO_SKIP'] === '1' ? undefined : runner.skip;
    if (error && !isSkip(error, target))
      throw await this.withDiagnostics(explainMistake(error, target));
    await this.state?.close();
    rmSync(directory, { recursive: true, force: true });
    forgetDirectory(directory);
    if (error === undefined) return;
    if (skip === undefined) throw new Error(`this test cannot run here: ${error.message}`);
    skip(error.message);
  }

  private async runScript(stage: Stage, body: TestBody): Promise<void> {
    const { signal } = this.interruption;
    const { runner, options } = this;
    const state = new TestState(stage, this.startMs + (runner.timeoutMs ?? Infinity));
    state.vacuity.hasOwnAssertions = options.ownAssertions ?? options.memoryBytesMax !== undefined;
    state.vacuity.mayHaveAssertions =
      options.ownAssertions !== false && ASSERT_CALL.test(String(body));
    this.state = state;
    const checkClients = (isSkipped: boolean): Promise<void> =>
      state.step('the final check of the clients', () => checkAtEnd(state, isSkipped));
    const runBody = async (): Promise<void> => {
      try {
        const cluster = new TestCluster(state, options);
        await state.vacuity.observe(() => body(cluster), runner.assertionCount);
        await state.conclude();
      } catch (error) {
        // A skip must not hide a violation in the part of the test that ran.
        if (isSkip(asError(error), stage.target)) await checkClients(true);
        throw error;
      }
      await checkClients(false);
    };
    try {
      signal.throwIfAborted();
      // Race the test body against the abort, since the body may ignore the signal.
      const aborted = new Promise((resolve) => signal.addEventListener('abort', resolve));
      await Promise.race([runBody(), aborted]);
      signal.throwIfAborted();
    } catch (error) {
      const failure = explainMistake(this.effectiveError(error), stage.target);
      this.failure = failure;
      if (isSkip(failure, stage.target) || failure instanceof SweepFailure) return;
      await this.attempt('describe the cluster', () =>
        this.paragraphs.push(...describeCluster(stage)),
      );
      if (failure instanceof TestMistake) return;
      await this.attempt('check the clients', () => checkAfterFailure(state, failure));
    }
  }

  private effectiveError(thrown: unknown): Error {
    const { signal } = this.interruption;
    return asError(signal.aborted ? signal.reason : thrown);
  }

  private async attempt(action: string, work: () => unknown): Promise<void> {
    try {
      await work();
    } catch (error) {
      this.paragraphs.push(`Could not ${action}: ${asError(error).message}`);
    }
  }

  /** Aborts the test on a timeout. Returns a function that stops the monitoring. */
  private watchTimeout(): () => void {
    const { signal, limitMs } = this.runner;
    const interrupt = (action: string): void => {
      const steps = this.state?.pending.join(' > ') ?? 'the start of the cluster';
      const place = `the test ${action}, in ${steps || 'its own code'}`;
      const message = [place, this.state?.describeSweep?.()].filter(Boolean).join('\n\n');
      this.interruption.abort(this.state?.errorAtStep(message) ?? new Error(message));
    };
    const onAbort = (): void => interrupt('was aborted by the test runner');
    signal?.addEventListener('abort', onAbort);
    const timer =
      limitMs === undefined
        ? undefined
        : setTimeout(interrupt, limitMs, `timed out after ${limitMs} ms`);
    return () => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', onAbort);
    };
  }

  /** Adds logs, report path and seed to the error, and keeps the test's folder. */
  private async withDiagnostics(error: Error): Promise<Error> {
    const { state, directory, options, paragraphs } = this;
    const footer: string[] = [];
    if (state !== undefined) {
      await this.attempt('stop the cluster', () => state.close());
      await this.attempt('write the report', () =>
        footer.push(`Report: ${writeReport(state, this.runner.name, error)}`),
      );
    } else if (options.command && !options.ready) {
      paragraphs.push(
        `Members are probed through etcd's API. Other stores need the option "ready".`,
      );
    }
    forgetDirectory(directory);
    if (readdirSync(directory).length === 0) rmSync(directory, { recursive: true });
    else footer.push(`Folder: ${directory}`);
    footer.push(`Seed:   CRUCIBLE_SEED=${this.seed}`);
    return withParagraphs(error, [...paragraphs, footer.join('\n')]);
  }
}
