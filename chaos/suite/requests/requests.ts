/**
 * The random request test of `crucible verify`: sends random requests with all their options to a
 * store without faults, and compares each response with a model.
 *
 * Fault tests find concurrency bugs; this finds bugs in single requests, such as filters, sorting,
 * comparisons and nested transactions. A store that the run started is disposable, so it also gets
 * fixed sequences with compactions, restarts and requests that could crash a member.
 */
import { join } from 'node:path';
import { findingKinds, findingOf, type Finding } from '../../../models';
import { groupDigits, type CheckResult, type TargetReport } from '../../../reports';
import { sum } from '../../../src/basics/lists';
import { Random } from '../../random';
import { hasResponse, runTest, stopReasonOf, type Stage } from '../../stage';
import type { TestContext, TestRun } from '../../stage';
import { describeHang, findHangs, type Probe } from '../../stage/hangs';
import type { StorePart } from '../../target';
import { makeTarget, type TargetOptions, type TargetChoice } from '../../targets/makeTarget';
import type { Amount } from '../../verify/amounts';
import { runAgreement } from './agreement';
import { edgeCaseCalls } from './calls/edgeCases';
import { runCalls } from './calls/runCalls';
import { agreementCheck, responsesCheck, durabilityCheck, rawCallsCheck } from './checks';
import { DisposableStore, unrecordedClient } from './disposableStore';
import { KnownFailures } from './known';
import { leasedKeyRead, fixedSequences } from './fixedSequences';
import { writePlans } from './plans';
import { searchResults, type CheckSearch } from './results';
import { RequestSearch, type SearchOptions, type SearchWork } from './search';
import { runSequence } from './sequence';
import { anySequences, sequences } from './steps';
import type { SearchedStore } from './store';

export interface RequestsOptions extends Pick<SearchOptions, 'findingsMax' | 'shrinkTries'> {
  readonly target: TargetChoice;
  /** How many random sequences are compared with the model, or the time for all searches. */
  readonly amount: Amount;
  /** Whether to leave out the searches other than that comparison. Default false. */
  readonly comparesOnly?: boolean;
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
  /** Called with the results so far, whenever they have a new failure. */
  readonly onResults?: (results: readonly CheckResult[]) => void;
}

const TIMEOUT_MS = 1_000;
/** Even a run whose time the user chose compares this many sequences with the model. */
const TIMED_SEQUENCES = 10;

/**
 * The tests. `timeShare` divides a time among them. `countShare` gives their random sequences for
 * each one that is compared with the model. Restarts and raw calls have only fixed sequences here,
 * as `explore` generates them.
 */
const searchPlans = {
  durability: {
    check: durabilityCheck,
    play: runSequence,
    first: () => fixedSequences.durability,
    timeShare: 0,
    countShare: 0,
  },
  calls: {
    check: rawCallsCheck,
    play: runCalls,
    first: () => [...fixedSequences.calls, ...edgeCaseCalls()],
    timeShare: 0,
    countShare: 0,
  },
  responses: {
    check: responsesCheck,
    drawn: sequences,
    play: runSequence,
    first: () => fixedSequences.responses,
    timeShare: 0.85,
    countShare: 1,
  },
  agreement: {
    check: agreementCheck,
    drawn: anySequences,
    play: runAgreement,
    first: () => fixedSequences.agreement,
    timeShare: 0.15,
    countShare: 0.3,
  },
} as const;

type SearchPlan = (typeof searchPlans)[keyof typeof searchPlans];

/** The searches that share a cluster. Constant restarts need a short election timeout. */
const clusterPlans: readonly (readonly [TargetOptions, readonly SearchPlan[]])[] = [
  [
    { memberCount: 1, electionMs: 100, cheapHashes: true },
    [searchPlans.durability, searchPlans.calls],
  ],
  [{ partitions: false }, [searchPlans.responses, searchPlans.agreement]],
];

function agreementSkipReason({ members }: SearchedStore): string | undefined {
  return members.length > 1 ? undefined : 'there is only one member';
}

export async function checkRequests(options: RequestsOptions): Promise<readonly CheckResult[]> {
  const { target, progress } = options;
  progress.update('requests: starting');
  const run = new SearchRun(options);
  const results = await (target.kind === 'endpoints' ? run.searchLive() : run.searchDisposable());
  progress.line(`${run.describe()}, compared`);
  options.onResults?.(results);
  return results;
}

/** Runs all random request tests of one run. Each avoids the defects that earlier ones found. */
class SearchRun {
  private readonly searched: CheckSearch[] = [];
  private readonly known = new KnownFailures();
  private readonly random: Random;
  private readonly startedMs = performance.now();

  constructor(private readonly options: RequestsOptions) {
    this.random = new Random(`${options.seed}/requests`);
  }

  describe(): string {
    const trials = this.searched.flatMap(({ search }) => search?.trials ?? []);
    const total = (name: 'answered' | 'sequences'): string =>
      groupDigits(sum(trials.map((one) => one[name])));
    return `requests: ${total('answered')} in ${total('sequences')} sequences`;
  }

  /** Runs the tests on disposable clusters, starting a new one whenever a request breaks one. */
  async searchDisposable(): Promise<readonly CheckResult[]> {
    const { searched, options } = this;
    for (const [clusterOptions, all] of clusterPlans) {
      const plans = all.filter((plan) => this.isRequested(plan));
      if (plans.length === 0) continue;
      const countBefore = searched.length;
      const { stop } = await this.runOnCluster(plans[0]!, clusterOptions, (stage, context) =>
        this.searchCluster(plans, stage, context),
      );
      const isStopped = options.signal.aborted;
      // Fail only if no store ever started; otherwise keep the findings so far.
      if (stop !== undefined && !isStopped && searched.length === 0) throw stop.error;
      const problem = isStopped ? stopReasonOf(options.signal) : stop?.reason;
      if (problem === undefined) continue;
      const startedCount = searched.length - countBefore;
      if (startedCount > 0) searched.push({ ...searched.pop()!, problem });
      searched.push(...plans.slice(startedCount).map(({ check }) => ({ check, problem })));
    }
    await writePlans(searched, join(options.directory, 'requests'));
    return searchResults(searched, true);
  }

  private async searchCluster(
    plans: readonly SearchPlan[],
    stage: Stage,
    { startCluster }: TestContext,
  ): Promise<void> {
    const { searched } = this;
    let renewals = 0;
    const store = new DisposableStore(stage, () => startCluster(`renewed-${++renewals}`));
    for (const plan of plans) {
      this.options.signal.throwIfAborted();
      const { check, play, first } = plan;
      const drawn = 'drawn' in plan ? plan.drawn : sequences;
      const skippedBecause = searched.some(({ hang }) => hang !== undefined)
        ? 'the store hangs even without a fault'
        : check === agreementCheck && agreementSkipReason(store);
      if (skippedBecause) {
        searched.push({ check, skippedBecause });
        continue;
      }
      const search = this.search(plan, store);
      await search.find(drawn, play, this.workOf(plan), first());
      if (!search.trials.isUnanswered) continue;
      const hang = await hangIn(store.stage);
      searched.push({ ...searched.pop()!, hang });
      if (hang === undefined) await store.renew();
      else this.options.onResults?.(searchResults(searched));
    }
  }

  /** Runs the tests on a store that is already running and must not be harmed. */
  async searchLive(): Promise<readonly CheckResult[]> {
    const { responses, agreement } = searchPlans;
    const { stop } = await this.runOnCluster(responses, {}, async (stage) => {
      const { part } = stage.cluster;
      const isOwn = part === undefined;
      const store = { client: unrecordedClient(stage), members: stage.names, isOwn };
      const first = this.search(responses, store, part);
      const work = this.workOf(responses, 1 - agreement.timeShare);
      await first.find(sequences, runSequence, work, [leasedKeyRead]);
      if (!this.isRequested(agreement)) return;
      const divergenceRisk = 'the replicas of a live cluster could diverge permanently';
      const skippedBecause = isOwn ? agreementSkipReason(store) : divergenceRisk;
      if (skippedBecause !== undefined)
        return void this.searched.push({ check: agreementCheck, skippedBecause });
      const second = this.search(agreement, store);
      if (!first.trials.isSilent)
        await second.find(anySequences, runAgreement, this.workOf(agreement));
    });
    if (stop !== undefined) throw stop.error;
    return searchResults(this.searched);
  }

  private isRequested(plan: SearchPlan): boolean {
    return this.options.comparesOnly !== true || plan === searchPlans.responses;
  }

  private workOf(plan: SearchPlan, timeShare: number = plan.timeShare): SearchWork {
    const { amount } = this.options;
    const count = 'count' in amount ? amount.count : TIMED_SEQUENCES;
    const seconds = 'seconds' in amount ? amount.seconds * timeShare : 0;
    return { sequences: Math.ceil(count * plan.countShare), seconds };
  }

  private search(
    { check }: SearchPlan,
    store: SearchedStore | DisposableStore,
    part?: StorePart,
  ): RequestSearch {
    const { signal, progress, findingsMax, shrinkTries, onResults } = this.options;
    const { random, known, startedMs, searched } = this;
    // Each test gets a numbered key prefix, so that its keys sort after those of earlier tests.
    const runPrefix = part === undefined ? '' : `${part.keyPrefix}requests/`;
    const search = new RequestSearch({
      store,
      random,
      signal,
      known,
      findingsMax,
      shrinkTries,
      startedMs,
      root: `${runPrefix}${searched.length}/`,
      leaseRoot: part?.leaseRoot,
      onProgress: () => progress.update(this.describe()),
      onDiscovery: () => onResults?.(searchResults(searched, true)),
    });
    searched.push({ check, search });
    return search;
  }

  private runOnCluster(
    { check }: SearchPlan,
    clusterOptions: TargetOptions,
    run: (stage: Stage, context: TestContext) => Promise<void>,
  ): Promise<TestRun<void>> {
    const { target, directory, seed, signal, onTarget } = this.options;
    const test = { name: check.id, promise: check.title, needs: [], seconds: 0, clusterOptions };
    return runTest(
      { ...test, run },
      {
        makeCluster: (dir, wishes) => makeTarget(target, dir, wishes, signal),
        directory: join(directory, 'requests', check.id),
        onTarget,
        seed,
        signal,
        timeoutMs: TIMEOUT_MS,
      },
    );
  }
}

/** Returns a finding if a member serves no writes or no reads, although the machine is fine. */
async function hangIn(stage: Stage): Promise<Finding | undefined> {
  const key = '!probe';
  const probe: Probe = async (client, options) => {
    const write = await client.put({ key, value: '' }, options);
    return hasResponse(write) ? client.range({ key }, options) : write;
  };
  const [hang] = stage.unexpectedExits.length > 0 ? [] : await findHangs(stage, { probe });
  const observed = hang && `${describeHang(hang)} and no fault is active`;
  return observed === undefined
    ? undefined
    : findingOf(findingKinds.hang, { observed, trigger: 'client' });
}
