/**
 * The random request test of `crucible verify`: sends random requests with all their options to a
 * store without faults, and compares each response with a model.
 *
 * Fault tests find concurrency bugs; this finds bugs in single requests, such as filters, sorting,
 * comparisons and nested transactions. A store that the run started is disposable, so it also gets
 * compactions, restarts and requests that could crash a member.
 */
import { join } from 'node:path';
import type { CheckResult, TargetReport } from '../../../reports';
import { Random } from '../../random';
import { runTest, type ClusterTest, type TestRun, type Stage } from '../../stage';
import type { StorePart } from '../../target';
import { makeTarget, type TargetOptions, type TargetChoice } from '../../targets/makeTarget';
import { runAgreement } from './agreement';
import { edgeCaseCalls } from './calls/edgeCases';
import { calls, runCalls } from './calls/runCalls';
import { agreementCheck, responsesCheck, durabilityCheck, rawCallsCheck } from './checks';
import { DisposableStore, unrecordedClient } from './disposableStore';
import { KnownFailures } from './known';
import { leasedKeyRead, multiCallCrashes, rejectedWrites, rewrittenKeys } from './knownDefects';
import { basicSequences, basicWrites } from './plainSteps';
import { skippedResults, searchResults, type CheckSearch } from './results';
import { RequestSearch, type SearchOptions } from './search';
import { runSequence } from './sequence';
import { anySequences, durabilitySequences, sequences } from './steps';
import type { SearchedStore } from './store';

export interface RequestsOptions extends Pick<SearchOptions, 'findingsMax' | 'shrinkMs'> {
  readonly target: TargetChoice;
  /** How long to send random request sequences; 0 skips them. */
  readonly requestSeconds: number;
  readonly seed: string;
  /** Directory for the cluster's data. */
  readonly directory: string;
  readonly progress: {
    /** Replaces the status line. */
    update(text: string): void;
    /** Prints a permanent line. */
    line(text: string): void;
  };
  readonly signal: AbortSignal;
  readonly onTarget?: (target: TargetReport) => void;
}

/** Options for a one-member cluster; its constant restarts need a short election timeout. */
const oneMember: TargetOptions = { memberCount: 1, electionMs: 100 };
const TIMEOUT_MS = 1_000;
const AGREEMENT_SHARE = 0.15;

/** The random tests to run on a disposable cluster, each with its share of the total time. */
const searchPlans = [
  {
    check: durabilityCheck,
    drawn: durabilitySequences,
    play: runSequence,
    first: () => [...basicSequences, ...rewrittenKeys],
    share: 0.4,
    wishes: oneMember,
  },
  {
    check: rawCallsCheck,
    drawn: calls,
    play: runCalls,
    first: () => [...multiCallCrashes, ...edgeCaseCalls()],
    share: 0.2,
    wishes: { ...oneMember, cheapHashes: true },
  },
  {
    check: responsesCheck,
    drawn: sequences,
    play: runSequence,
    first: () => [basicWrites, leasedKeyRead],
    share: 0.25,
    wishes: {},
  },
  {
    check: agreementCheck,
    drawn: anySequences,
    play: runAgreement,
    first: () => [basicWrites, ...rejectedWrites],
    share: AGREEMENT_SHARE,
    wishes: {},
  },
] as const;

function agreementSkipReason({ members }: SearchedStore): string | undefined {
  return members.length > 1 ? undefined : 'there is only one member';
}

export async function checkRequests(options: RequestsOptions): Promise<readonly CheckResult[]> {
  const { target, requestSeconds, signal, progress } = options;
  if (requestSeconds === 0) return skippedResults('this part was not requested');
  if (signal.aborted) return skippedResults('the run was interrupted before this check');
  progress.update('requests: starting');
  const run = new SearchRun(options);
  const isDisposable = target.kind !== 'endpoints';
  const properties = await (isDisposable ? run.searchDisposable() : run.searchEndpoints());
  const { answered, sequences: count } = run;
  progress.line(`requests: ${answered} in ${count} sequences, compared`);
  return properties;
}

/** Runs all random request tests of one run. Each avoids the defects that earlier ones found. */
class SearchRun {
  private readonly searches: RequestSearch[] = [];
  private readonly known = new KnownFailures();
  private readonly random: Random;
  private readonly startedMs = performance.now();

  constructor(private readonly options: RequestsOptions) {
    this.random = new Random(`${options.seed}/requests`);
  }

  get answered(): number {
    return this.searches.reduce((sum, { trials }) => sum + trials.answered, 0);
  }

  get sequences(): number {
    return this.searches.reduce((sum, { trials }) => sum + trials.sequences, 0);
  }

  /** Runs the tests on disposable clusters, starting a new one whenever a request breaks one. */
  async searchDisposable(): Promise<readonly CheckResult[]> {
    const { requestSeconds, signal } = this.options;
    const searched: CheckSearch[] = [];
    for (const part of searchPlans) {
      const { check, wishes } = part;
      const seconds = requestSeconds * part.share;
      let search: RequestSearch | undefined;
      let skippedBecause: string | undefined;
      const { stop } = await this.runOnCluster({
        name: check.id,
        promise: check.title,
        needs: [],
        clusterOptions: wishes,
        seconds,
        run: async (stage, { startCluster }) => {
          let renewals = 0;
          const store = new DisposableStore(stage, () => startCluster(`renewed-${++renewals}`));
          skippedBecause = check === agreementCheck ? agreementSkipReason(store) : undefined;
          if (skippedBecause !== undefined) return;
          search = this.search(store);
          await search.find(part.drawn, part.play, seconds, part.first());
        },
      });
      const error = signal.aborted ? undefined : stop?.error;
      // Fail only if no store ever started; otherwise keep the findings so far.
      if (error !== undefined && this.searches.length === 0) throw error;
      searched.push({ check, search, problem: error?.message, skippedBecause });
    }
    return searchResults(searched, true);
  }

  /** Runs the tests on a store that is already running and must not be harmed. */
  async searchEndpoints(): Promise<readonly CheckResult[]> {
    const { requestSeconds: seconds } = this.options;
    const run = (stage: Stage) => this.searchRunning(stage, seconds);
    const result = await this.runOnCluster({
      name: responsesCheck.id,
      promise: responsesCheck.title,
      needs: [],
      seconds,
      run,
    });
    if (result.stop !== undefined) throw result.stop.error;
    return result.result;
  }

  private async searchRunning(stage: Stage, seconds: number): Promise<readonly CheckResult[]> {
    const { part } = stage.cluster;
    const isOwn = part === undefined;
    const store = { client: unrecordedClient(stage), members: stage.names, isOwn };
    const first = this.search(store, part);
    await first.find(sequences, runSequence, seconds * (1 - AGREEMENT_SHARE), [leasedKeyRead]);
    const searched: CheckSearch[] = [{ check: responsesCheck, search: first }];
    const divergenceRisk = 'the replicas of a live cluster could diverge permanently';
    const reason = isOwn ? agreementSkipReason(store) : divergenceRisk;
    if (reason !== undefined) {
      return searchResults([...searched, { check: agreementCheck, skippedBecause: reason }]);
    }
    const second = this.search(store);
    if (!first.trials.isSilent) {
      await second.find(anySequences, runAgreement, seconds * AGREEMENT_SHARE);
    }
    return searchResults([...searched, { check: agreementCheck, search: second }]);
  }

  private search(store: SearchedStore | DisposableStore, part?: StorePart): RequestSearch {
    const { signal, progress, findingsMax, shrinkMs } = this.options;
    const { random, known, startedMs } = this;
    // Each test gets a numbered key prefix, so that its keys sort after those of earlier tests.
    const runPrefix = part === undefined ? '' : `${part.keyPrefix}requests/`;
    const root = `${runPrefix}${this.searches.length}/`;
    const search: RequestSearch = new RequestSearch({
      store,
      root,
      leaseRoot: part?.leaseRoot,
      random,
      signal,
      known,
      findingsMax,
      shrinkMs,
      startedMs,
      onProgress: () =>
        progress.update(`requests: ${this.answered} in ${this.sequences} sequences`),
    });
    this.searches.push(search);
    return search;
  }

  private runOnCluster<Result>(test: ClusterTest<Result>): Promise<TestRun<Result>> {
    const { target, directory, seed, signal } = this.options;
    return runTest(test, {
      makeCluster: (dir, wishes) => makeTarget(target, dir, wishes, signal),
      directory: join(directory, 'requests', test.name),
      onTarget: this.options.onTarget,
      seed,
      signal,
      timeoutMs: TIMEOUT_MS,
    });
  }
}
