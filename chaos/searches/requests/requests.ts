/**
 * The random request test of `crucible verify`: sends random requests with all their options to a
 * store without faults, and compares each response with a model.
 *
 * Fault tests find concurrency bugs; this finds bugs in single requests, such as filters, sorting,
 * comparisons and nested transactions. A store that the run started is disposable, so it also gets
 * fixed sequences with compactions, restarts and requests that could crash a member.
 */
import { join } from 'node:path';
import { findingKinds, findingOf, type Check, type Finding } from '../../../models';
import { groupDigits, type CheckResult, type TargetReport } from '../../../reports';
import { sum } from '../../../src/basics/lists';
import { Random } from '../../random';
import { hasResponse, runTest, stopReasonOf, type Stage } from '../../stage';
import type { EarlierDefects, TestContext } from '../../stage/test';
import { describeHang, findHangs, type Probe } from '../../stage/hangs';
import { makeTarget, type TargetOptions, type TargetChoice } from '../../targets/makeTarget';
import type { Amount } from '../../verify/amounts';
import { isAccepted } from '../../plans/search/controls';
import { runAgreement } from './agreement';
import { edgeCaseCalls } from './edgeCases';
import { runCalls } from './runCalls';
import {
  agreementCheck,
  responsesCheck,
  durabilityCheck,
  rawCallsCheck,
} from '../../plans/run/checks';
import { measure } from './controls';
import { KnownFailures } from './known';
import { savedSequences, writePlans } from './plans';
import { distinctDefects, searchResults, type CheckSearch } from './results';
import { RequestSearch, type SearchOptions } from './search';
import { runSequence } from './sequence';
import { anySequences, sequences } from '../../plans/draw/sequences';
import { SearchedStore } from './store';
import type { RunSequence } from './trial';

export interface RequestsOptions extends Pick<SearchOptions, 'findingsMax' | 'shrinkTries'> {
  readonly target: TargetChoice;
  /** How many random sequences are compared with the model, or the time for all searches. */
  readonly amount: Amount;
  /** Whether to leave out the searches other than that comparison. Default false. */
  readonly comparesOnly?: boolean;
  readonly seed: string;
  readonly earlier?: EarlierDefects | undefined;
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

interface SearchPlan {
  readonly check: Check;
  readonly runner: RunSequence;
  /** Default: the search has only fixed sequences, as `explore` generates such steps. */
  readonly drawn?: typeof sequences;
  /** Its part of a time, and its random sequences for each one that is compared with the model. */
  readonly shares?: readonly [time: number, count: number];
}

const restartingPlans: readonly SearchPlan[] = [
  { check: durabilityCheck, runner: runSequence },
  { check: rawCallsCheck, runner: runCalls },
];
const randomPlans: readonly SearchPlan[] = [
  { check: responsesCheck, runner: runSequence, drawn: sequences, shares: [0.85, 1] },
  { check: agreementCheck, runner: runAgreement, drawn: anySequences, shares: [0.15, 0.3] },
];

export async function checkRequests(options: RequestsOptions): Promise<readonly CheckResult[]> {
  const { progress, directory, comparesOnly } = options;
  progress.update('requests: starting');
  const run = new SearchRun(options);
  // Constant restarts need a short election timeout.
  if (run.isOwn && !comparesOnly)
    await run.onCluster(restartingPlans, { memberCount: 1, electionMs: 100, cheapHashes: true });
  await run.onCluster(comparesOnly ? randomPlans.slice(0, 1) : randomPlans, { partitions: false });
  const discoveries = run.searched.flatMap(({ search }) => search?.discoveries ?? []);
  await writePlans(discoveries, join(directory, 'requests'));
  const unaccepted = distinctDefects(run.searched)
    .filter(({ finding, check }) => !isAccepted(finding, check.id, options.earlier?.accepted))
    .map(({ discovery }) => discovery);
  const scratch = join(directory, 'requests', 'controls');
  if (run.isOwn) await measure(unaccepted, { ...options, directory: scratch });
  const results = searchResults(run.searched, run.isOwn);
  progress.line(`${run.describe()}, compared`);
  options.onResults?.(results);
  return results;
}

/** Runs all random request tests of one run. Each avoids the defects that earlier ones found. */
class SearchRun {
  readonly searched: CheckSearch[] = [];
  /** Whether the run starts its clusters. One that is already running must not be harmed. */
  readonly isOwn: boolean;
  private readonly known = new KnownFailures();
  private readonly random: Random;
  private readonly startedMs = performance.now();

  constructor(private readonly options: RequestsOptions) {
    this.isOwn = options.target.kind !== 'endpoints';
    this.random = new Random(`${options.seed}/requests`);
  }

  describe(): string {
    const trials = this.searched.flatMap(({ search }) => search?.trials ?? []);
    const total = (name: 'answered' | 'sequences'): string =>
      groupDigits(sum(trials.map((one) => one[name])));
    return `requests: ${total('answered')} in ${total('sequences')} sequences`;
  }

  /** Runs searches that share a cluster, which is replaced whenever a request breaks it. */
  async onCluster(plans: readonly SearchPlan[], clusterOptions: TargetOptions): Promise<void> {
    const { searched, isOwn } = this;
    const { target, directory, seed, signal, onTarget } = this.options;
    const { id, title } = plans[0]!.check;
    const countBefore = searched.length;
    const run = async (stage: Stage, { startCluster }: TestContext): Promise<void> => {
      let renewals = 0;
      const renew = (): Promise<Stage> => startCluster(`renewed-${++renewals}`);
      const store = new SearchedStore(stage, isOwn ? renew : undefined);
      for (const plan of plans) await this.search(plan, store);
    };
    const { stop } = await runTest(
      { name: id, promise: title, needs: [], seconds: 0, clusterOptions, run },
      {
        makeCluster: (dir, wishes) => makeTarget(target, dir, wishes, signal),
        directory: join(directory, 'requests', id),
        onTarget,
        seed,
        signal,
        timeoutMs: TIMEOUT_MS,
      },
    );
    // Once a store of our own has started, keep the findings so far.
    if (stop && (!isOwn || (!signal.aborted && searched.length === 0))) throw stop.error;
    const problem = isOwn && signal.aborted ? stopReasonOf(signal) : stop?.reason;
    if (problem === undefined) return;
    const startedCount = searched.length - countBefore;
    if (startedCount > 0) searched.push({ ...searched.pop()!, problem });
    searched.push(...plans.slice(startedCount).map(({ check }) => ({ check, problem })));
  }

  private skipReasonOf(check: Check, { members }: SearchedStore): string | undefined {
    if (this.searched.some(({ hang }) => hang)) return 'the store hangs even without a fault';
    if (check !== agreementCheck) return undefined;
    if (!this.isOwn) return 'the replicas of a live cluster could diverge permanently';
    return members.length > 1 ? undefined : 'there is only one member';
  }

  private async search(plan: SearchPlan, store: SearchedStore): Promise<void> {
    const { check, runner, drawn = sequences, shares: [timeShare, countShare] = [0, 0] } = plan;
    const { random, known, startedMs, searched, isOwn } = this;
    const { signal, progress, amount, onResults } = this.options;
    if (isOwn) signal.throwIfAborted();
    const skippedBecause = this.skipReasonOf(check, store);
    if (skippedBecause !== undefined) return void searched.push({ check, skippedBecause });
    const { part } = store.stage.cluster;
    const search = new RequestSearch({
      ...this.options,
      store,
      runner,
      random,
      known,
      startedMs,
      // Each search gets a numbered key prefix, so that its keys sort after those of earlier ones.
      root: `${part ? `${part.keyPrefix}requests/` : ''}${searched.length}/`,
      onProgress: () => progress.update(this.describe()),
      onDiscovery: () => onResults?.(searchResults(searched, true)),
    });
    searched.push({ check, search });
    const count = 'count' in amount ? amount.count : TIMED_SEQUENCES;
    const seconds = 'seconds' in amount ? amount.seconds * timeShare : 0;
    const first = [...savedSequences(check), ...(check === rawCallsCheck ? edgeCaseCalls() : [])];
    await search.find(drawn, { sequences: Math.ceil(count * countShare), seconds }, first);
    if (!isOwn || !search.trials.isUnanswered) return;
    const hang = await hangIn(store.stage);
    searched.push({ ...searched.pop()!, hang });
    if (hang === undefined) await store.renew();
    else onResults?.(searchResults(searched));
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
