/**
 * The random request test of `crucible verify`: sends random requests with all their options to a
 * store without faults, and compares each response with a model.
 *
 * Fault tests find concurrency bugs; this finds bugs in single requests, such as filters, sorting,
 * comparisons and nested transactions. A store that the run started is disposable, so it also gets
 * fixed sequences with compactions, restarts and requests that could crash a member.
 */
import { join } from 'node:path';
import { groupDigits, type CheckResult, type TargetReport } from '../../../../reports';
import { sum } from '../../../../src/base/helpers/lists';
import type { Scope } from '../../../plans/draw/drawPlan';
import { fittedOrReason, withRejectedFeatures } from '../../../plans/draw/fit';
import { kinds } from '../../../plans/format/kinds';
import type { Executor } from '../../../plans/execute/executor';
import { withoutFlaws } from '../../../plans/search/avoidance';
import { earlierOn, otherBuildOf, openExecutor } from '../../../plans/search/openExecutor';
import { controlsOf } from '../../../plans/search/results';
import { Search } from '../../../plans/search/search';
import type { EarlierDefects, SearchContext } from '../../../plans/triage/earlier';
import { Random } from '../../../time/random';
import type { Amount, Turn } from '../../../time/schedule/job';
import { runTest, type MakeCluster, type Stage } from '../../../stage';
import { makeTarget, type TargetChoice } from '../../../cluster/targets/makeTarget';
import { isAccepted } from '../../../plans/search/controls';
import { edgeCaseCalls } from './edgeCases';
import { agreementCheck, responsesCheck, durabilityCheck, rawCallsCheck } from './checks';
import { requestsFinding } from './findings';
import { Part } from './part';
import { savedSequences } from './plans';
import { anySequences, sequences } from '../../../plans/draw/sequences';
import {
  hangsWithoutFaults,
  inconclusiveResults,
  reportedAs,
  requestsResults,
  type Found,
} from './results';
import type { Sequence } from '../../../plans/format/sequence';

export interface RequestsOptions {
  /** The search stops after this many findings. Default 16, since nobody reads a longer list. */
  readonly findingsMax?: number;
  /** How many random sequences are compared with the model, or the time for all searches. */
  readonly amount: Amount;
  /** Whether to leave out the searches other than that comparison. Default false. */
  readonly comparesOnly?: boolean;
  /** How long a member may be silent. Default: that of every plan, or 2,000 ms if live. */
  readonly patienceMs?: number;
  /** The time for shrinking one failure, whose runs are limited in any case. Default a minute. */
  readonly shrinkMs?: number;
  /** The requests of wrong rows of the conformance table, by their titles. Default none. */
  readonly leads?: ReadonlyMap<string, Sequence>;
  /** The options that the drawn sequences leave out. Default none. */
  readonly flaws?: readonly string[];
  /** Makes the search breadth first, and runs its parts side by side. Default: in turn. */
  readonly turn?: Turn | undefined;
  readonly seed: string;
  readonly earlier?: EarlierDefects | undefined;
  /** Directory for the cluster's data. */
  readonly directory: string;
  readonly progress: {
    /** Replaces the status line. `doneShare` is the share of the work that is done. */
    update(text: string, doneShare?: number): void;
    /** Prints a permanent line. */
    line(text: string): void;
  };
  readonly signal: AbortSignal;
  readonly onTarget?: ((target: TargetReport) => void) | undefined;
  /** Called with the results so far, whenever they have a new failure. */
  readonly onResults?: (results: readonly CheckResult[]) => void;
}

const FINDINGS_MAX = 16;
/** Even a run whose time the user chose compares this many sequences with the model. */
const TIMED_SEQUENCES = 10;
const SHRINK_MS = 60_000;
/** Each failure that does not recur costs several retries, so the search gives up after these. */
const UNREPEATED_MAX = 4;
/** Others may keep a live cluster busy, so its silence is no finding, and is not waited for. */
const LIVE_PATIENCE_MS = 2_000;

/** The shares are a part of the time, and the sequences for each that `requests` compares. */
const parts = [
  { check: durabilityCheck, timeShare: 0, countShare: 0 },
  { check: rawCallsCheck, timeShare: 0, countShare: 0 },
  { check: responsesCheck, drawn: sequences, timeShare: 0.85, countShare: 1 },
  { check: agreementCheck, drawn: anySequences, timeShare: 0.15, countShare: 0.3 },
];

export function checkRequests(
  options: RequestsOptions & { readonly target: TargetChoice },
): Promise<readonly CheckResult[]> {
  const { leads, signal } = options;
  // A lead must reach the store.
  const flaws = options.target.flaws?.filter(({ row }) => !leads?.has(row)) ?? [];
  const target = { ...options.target, flaws };
  return checkRequestsOn(
    (directory, cluster) => makeTarget(target, directory, cluster, signal),
    options,
  );
}

export async function checkRequestsOn(
  makeCluster: MakeCluster,
  options: RequestsOptions,
): Promise<readonly CheckResult[]> {
  const { seed, signal, onTarget, progress } = options;
  progress.update('requests: starting');
  const run = await runTest(
    {
      name: responsesCheck.id,
      promise: responsesCheck.title,
      needs: [],
      seconds: 0,
      clusterOptions: { memberCount: 1, electionMs: 100, partitions: false },
      run: (stage, context: SearchContext) => searchRequests(stage, context, options),
    },
    {
      makeCluster,
      directory: join(options.directory, 'requests'),
      onTarget,
      onNotice: (text) => progress.line(`requests: ${text}`),
      seed,
      signal,
    },
  );
  if (run.stop !== undefined) {
    if (signal.aborted) return inconclusiveResults(run.stop.reason);
    throw run.stop.error;
  }
  return run.result;
}

function partsOf(
  { amount, comparesOnly, seed, leads, flaws = [], turn }: RequestsOptions,
  { features, isLive }: Pick<Scope, 'features' | 'isLive'>,
): readonly Part[] {
  const sizes = [...features.keys()];
  const random = new Random(`${seed}/requests`);
  const count = 'count' in amount ? amount.count : TIMED_SEQUENCES;
  const isChosen = ({ check, drawn }: (typeof parts)[number]): boolean =>
    comparesOnly ? check === responsesCheck : drawn !== undefined || !isLive;
  return parts.filter(isChosen).map(({ check, drawn, timeShare, countShare }) => {
    // Restarts are quickest on a single member.
    const wantsPeers = check === agreementCheck || (drawn && !flaws.includes('several members'));
    const members = wantsPeers && sizes.includes(3) ? 3 : sizes[0]!;
    return new Part({
      check,
      members,
      fixed: [
        ...((check === responsesCheck && leads?.values()) || []),
        ...savedSequences(check),
        ...(check === rawCallsCheck ? edgeCaseCalls() : []),
      ],
      drawn: drawn?.map((steps) => withoutFlaws(flaws, steps)),
      count: Math.ceil(count * countShare),
      seconds: 'seconds' in amount ? amount.seconds * timeShare : 0,
      skipReason: check === agreementCheck ? agreementSkipReason(members, isLive) : undefined,
      isLive,
      // Parts that run side by side must not take each other's random numbers.
      random: turn && check !== responsesCheck ? random.stream(check.id) : random,
    });
  });
}

function agreementSkipReason(members: number, isLive: boolean): string | undefined {
  if (isLive) return 'the replicas of a live cluster could diverge permanently';
  return members > 1 ? undefined : 'there is only one member';
}

/** Other tests apply the probes and the history rules, and a live cluster may be slow by chance. */
function runnerOf(
  executor: Executor,
  isLive: boolean,
  patienceMs = isLive ? LIVE_PATIENCE_MS : undefined,
): Pick<Executor, 'run'> {
  return {
    run: async (plan, options) => {
      const { failure, ...result } = await executor.run(plan, {
        lastPhase: 'checks',
        ...options,
        isKnown: (one, used) => one.symptom.startsWith('rule:') || options.isKnown(one, used),
        ...(patienceMs !== undefined && { patienceMs }),
      });
      if (failure === undefined) return result;
      const isSilence = failure.isTimeout === true || failure.kind === kinds.broken;
      return isLive && isSilence ? { ...result, doubt: failure.actual } : { ...result, failure };
    },
  };
}

async function searchRequests(
  stage: Stage,
  context: SearchContext,
  options: RequestsOptions,
): Promise<readonly CheckResult[]> {
  const { progress, onResults, leads, turn, findingsMax = FINDINGS_MAX } = options;
  const opened = await openExecutor(stage, context, 'requests');
  const { scope, directory, signal } = opened;
  await using executor = opened.executor;
  const all = partsOf(options, scope);
  const found: Found = { parts: all, partOfCase: new Map(), isLive: scope.isLive };
  const describe = (): string => {
    const total = (countOf: (part: Part) => number): string => groupDigits(sum(all.map(countOf)));
    const sequences = total(({ counts }) => counts.sequences);
    const work = search.comparing ?? `${total(({ answered }) => answered)} responses`;
    return `requests: ${sequences} sequences, ${work}`;
  };
  const current = (): Part | undefined => all.find(({ isOver }) => !isOver);
  const free = (): Part | undefined => all.find(({ isOver, isBusy }) => !isOver && !isBusy);
  // Once all parts are over, their lanes go to shrinking.
  const hasRoom = (count: number): boolean =>
    count < all.length && (free() !== undefined || current() === undefined);
  const doneShare = (): number =>
    sum(all.map(({ size, doneShare: share }) => size * share)) / sum(all.map(({ size }) => size));
  const search: Search = new Search({
    executor: runnerOf(executor, scope.isLive, options.patienceMs),
    earlier: earlierOn(stage, options.earlier),
    otherBuild: otherBuildOf(executor, stage, options.earlier),
    fit: (plan) =>
      plan.cluster.ledger ? 'it needs a ledger' : fittedOrReason(plan, withRejectedFeatures(scope)),
    findingOf: requestsFinding,
    choose: (number, known) => {
      const part = free() ?? all.findLast(({ options: own }) => !own.skipReason)!;
      found.partOfCase.set(number, part);
      return part.choose(known);
    },
    cases: () =>
      current() !== undefined &&
      !hangsWithoutFaults(search) &&
      search.unrepeated.size < UNREPEATED_MAX &&
      // The differences that the table has found must not use up the list.
      search.triage.register.defects.length < findingsMax + (leads?.size ?? 0),
    ...(turn && !scope.isLive && { hasRoom }),
    turn,
    sizes: [...scope.features.keys()],
    mayReuse: true,
    budget: () => ({ ms: options.shrinkMs ?? SHRINK_MS }),
    directory,
    signal,
    onProgress: () => progress.update(describe(), doneShare()),
    onDefect: () => onResults?.(requestsResults(search, found)),
    measure: (defect, onOther) => {
      const { check, finding } = reportedAs(defect, search, found);
      const accepted = isAccepted(finding, check.id, options.earlier?.accepted);
      return accepted
        ? Promise.resolve({})
        : controlsOf(defect, finding, { executor, scope, signal, onOther });
    },
  });
  await search.run();
  return requestsResults(search, found, opened.stopReason());
}
