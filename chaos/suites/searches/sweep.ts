/**
 * What the searches `crashes`, `messages` and `corruption` share. Each chooses short plans with a
 * ledger for a few lanes, which run side by side and reuse their clusters.
 */
import { tmpdir } from 'node:os';
import {
  failed,
  inconclusive,
  needing,
  passed,
  withSteps,
  type CheckResult,
} from '../../../reports';
import { sum } from '../../../src/base/helpers/lists';
import { counted } from '../../../src/base/helpers/words';
import type { FaultRecord } from '../../../src/history';
import type { ClusterPlan } from '../../plans/format/plan';
import { sweepChecks, sweepOf, sweepOptions, type SweepName } from '../../plans/ledger/sweeps';
import type { CaseResult } from '../../plans/execute/caseResult';
import type { Failure } from '../../plans/execute/failure';
import { Executor } from '../../plans/execute/executor';
import { earlierOn, otherBuildOf } from '../../plans/search/openExecutor';
import {
  findingOfDefect,
  numbered,
  openWork,
  pendingResult,
  reportedFinding,
  storyOf,
  workCheck,
} from '../../plans/search/results';
import { Search, type Choice } from '../../plans/search/search';
import type { Defect } from '../../plans/triage/defects';
import type { SearchContext } from '../../plans/triage/earlier';
import { scenarioOf, type LongTest, type Scenario } from '../harness/scenario';
import { needsThreeMembers } from '../harness/situation';
import { stopReasonOf, Unsupported, type Stage, type ProvenFinding } from '../../stage';
import type { Cluster } from '../../cluster/targets/target';

export interface SweepOptions {
  readonly name: SweepName;
  /** The name under which reports count the plans that injected a fault. */
  readonly faultName: string;
  /** The cluster of each lane. The first is that of the given stage. */
  readonly clusters: readonly ClusterPlan[];
  /** How many faults are injected, even if the test's time is up. */
  readonly faultCount: number;
  /** How long the shrinking of one failure may take. Default 60,000 ms. */
  readonly shrinkMs?: number;
  readonly choose: (cluster: ClusterPlan, number: number) => Choice;
  /** Returns the value of `--point` that repeats the plan of a defect. */
  readonly pointOf: (defect: Defect) => string;
}

/** A lane is given up after this many plans in a row without a verdict. */
const DOUBTS_IN_A_ROW_MAX = 3;
/** A lane gets at most this many plans for each fault, since some miss their point. */
const PLANS_PER_FAULT = 10;
const SHRINK_MS = 60_000;

interface Lane {
  readonly cluster: ClusterPlan;
  readonly faultCount: number;
  plans: number;
  faults: number;
  doubtsInARow: number;
  isBusy: boolean;
  /** Whether a member hung. Every further hang would cost its whole time limit again. */
  hasHung: boolean;
}

/** A single member gets twice the faults of a cluster, because its plans are cheaper. */
function weightOf({ members }: ClusterPlan): number {
  return members === 1 ? 2 : 1;
}

/** Returns why a sweep cannot run on a target, whatever its capabilities. */
export function sweepSkipReason({ description }: Cluster): string | undefined {
  return description.target === 'endpoints' ? 'the test must start its own clusters' : undefined;
}

export class Sweep {
  /** Why plans ended without a check of the cluster. */
  readonly errors: string[] = [];
  readonly counts: Record<string, number> = {};
  faults = 0;
  operations = 0;
  private readonly lanes: readonly Lane[];
  private readonly executor: Executor;
  private readonly search: Search;
  private readonly startMs = performance.now();
  private readonly timeline: FaultRecord[] = [];
  private hasFailed = false;

  constructor(
    private readonly stage: Stage,
    private readonly context: SearchContext,
    private readonly options: SweepOptions,
  ) {
    const { clusters, faultCount } = options;
    // The stage's own signal would not do, because it aborts when its cluster is replaced.
    const { directory = tmpdir(), signal = new AbortController().signal, onNotice } = stage.options;
    const share = faultCount / sum(clusters.map(weightOf));
    const idle = { plans: 0, faults: 0, doubtsInARow: 0, isBusy: false, hasHung: false };
    this.lanes = clusters.map((cluster) => ({
      ...idle,
      cluster,
      faultCount: share * weightOf(cluster),
    }));
    const isKubernetes = context.profile === 'kubernetes';
    this.executor = new Executor({ ...context, isKubernetes, directory, signal });
    this.search = new Search({
      executor: this.executor,
      earlier: earlierOn(stage, context.earlier),
      otherBuild: otherBuildOf(this.executor, stage, context.earlier),
      fit: (plan) =>
        plan.cluster.ledger && sweepOf(plan) === options.name ? plan : 'it belongs to another test',
      findingOf: findingOfDefect,
      choose: (number) => this.choose(number),
      cases: () => this.lanes.some((lane) => !this.isOver(lane)),
      hasRoom: () => this.freeLane !== undefined,
      sizes: [],
      mayReuse: true,
      // The user has chosen one point, and expects to see just that again.
      budget: (failure) =>
        context.point === undefined ? { ms: this.shrinkTimeMs(failure) } : { members: 0 },
      directory,
      signal,
      onProgress: () => stage.progress(counted(this.faults, 'fault')),
      onDefect: (defect) => {
        const { title, fault } = findingOfDefect(defect);
        onNotice?.(
          `at ${defect.seconds.toFixed(0)} s: ${title}${fault ? `, after ${fault.name}` : ''}`,
        );
      },
    });
  }

  async run(): Promise<this> {
    const { stage, search, options } = this;
    await using executor = this.executor;
    await executor.ledgers.adopt(stage, sweepOptions(options.name, options.clusters[0]!));
    await search.run().catch((error: Error) => {
      if (search.defects.length === 0) throw error;
      stage.notes.push(`part of the test ended early: ${error.message}`);
    });
    stage.faults.countUnrecorded(options.faultName, this.faults);
    stage.attempts = this.timeline.toSorted((a, b) => a.time - b.time);
    return this;
  }

  /** One example of each distinct defect, with the number of plans that showed it. */
  get findings(): readonly (ProvenFinding & { readonly count: number })[] {
    const { name, pointOf } = this.options;
    return this.search.defects.map((defect) => {
      const attempt = {
        scenario: name,
        point: pointOf(defect),
        memberCount: defect.plan.cluster.members,
      };
      const finding = { ...reportedFinding(findingOfDefect(defect), defect, this.search), attempt };
      const count = this.search.triage.register.sightingsOf(defect).length;
      return { finding, lines: storyOf(defect), script: defect.script, count };
    });
  }

  /** Whether so many plans ended without a check that the others are no evidence. */
  get hasManyErrors(): boolean {
    return this.errors.length >= Math.max(1, this.faults / 4);
  }

  /** Why a failure is pending, if one is. */
  get pending(): string | undefined {
    return this.search.triage.register.pending[0]?.reason;
  }

  /** Why the sweep must not pass even if all its findings are accepted. */
  get doubt(): string | undefined {
    const { signal } = this.stage.options;
    const isCutShort = signal?.aborted === true && this.faults < this.options.faultCount;
    return this.pending ?? (isCutShort ? stopReasonOf(signal) : undefined);
  }

  /** Returns one result for each of these findings or, without any, a pass. */
  results(findings = this.findings): readonly CheckResult[] {
    const { faults, operations, errors } = this;
    const check = sweepChecks[this.options.name];
    const unchecked = errors.length > 0 && { 'inconclusive attempts': errors.length };
    const evidence = { operations, faults, counts: { ...this.counts, ...unchecked } };
    if (findings.length === 0) {
      const pending = pendingResult(check, this.search, evidence);
      if (pending !== undefined) return [pending];
      if (this.hasManyErrors) return [inconclusive(check, evidence, errors[0]!)];
      return [passed(needing(check, { faults: this.options.faultCount }), evidence)];
    }
    const failures = findings.map(({ finding, lines, script, count }, i) => {
      const tally = { ...evidence, counts: { ...evidence.counts, 'failed attempts': count } };
      return failed(numbered(check, i + 1), tally, finding, {
        title: finding.observed,
        ...withSteps(lines),
        script,
      });
    });
    return [...failures, ...openWork(workCheck.id, this.search, this.doubt)];
  }

  /** Each replay of a hang waits for its whole limit, so none may take a later scenario's time. */
  private shrinkTimeMs({ isTimeout }: Failure): number {
    const { shrinkMs = SHRINK_MS } = this.options;
    const leftMs = this.startMs + 1_000 * this.context.seconds - performance.now();
    return isTimeout ? Math.min(shrinkMs, leftMs - this.stage.healLimitMs) : shrinkMs;
  }

  private get freeLane(): Lane | undefined {
    return this.lanes.find((lane) => !lane.isBusy && !this.isOver(lane));
  }

  private isOver({ faultCount, plans, faults, hasHung, doubtsInARow }: Lane): boolean {
    const { seconds, point } = this.context;
    if (doubtsInARow >= DOUBTS_IN_A_ROW_MAX || (point !== undefined && this.hasFailed)) return true;
    const isWorkDone = faults >= faultCount || plans >= PLANS_PER_FAULT * faultCount || hasHung;
    return isWorkDone && performance.now() - this.startMs >= 1_000 * seconds;
  }

  private choose(number: number): Choice {
    // The time may have run out since the loop asked for a lane.
    const lane = this.freeLane ?? this.lanes.find(({ isBusy }) => !isBusy)!;
    const { plan, onResult } = this.options.choose(lane.cluster, number);
    const startTime = this.stage.recordings.clock();
    lane.isBusy = true;
    lane.plans += 1;
    return {
      plan,
      onResult: (result) => {
        lane.isBusy = false;
        if (result.unsupported !== undefined) throw new Unsupported(result.unsupported);
        onResult?.(result);
        this.count(result, lane, startTime);
      },
    };
  }

  private count(
    { doubt, failure, counts, ledger }: CaseResult,
    lane: Lane,
    startTime: number,
  ): void {
    lane.doubtsInARow = ledger === undefined ? lane.doubtsInARow + 1 : 0;
    if (ledger === undefined) {
      this.errors.push(doubt!);
      return this.stage.options.onNotice?.(`an attempt was inconclusive: ${doubt}`);
    }
    this.operations += counts.answered;
    this.hasFailed ||= failure !== undefined;
    lane.hasHung ||= failure?.isTimeout === true;
    for (const [name, count] of Object.entries(ledger.counts ?? {}))
      this.counts[name] = (this.counts[name] ?? 0) + count;
    if (ledger.fault === undefined) return;
    this.faults += 1;
    lane.faults += 1;
    const record = {
      fault: ledger.fault,
      targets: [ledger.clusterName],
      time: this.stage.recordings.clock(),
    };
    this.timeline.push({ ...record, phase: 'inject', time: startTime });
    if (failure)
      this.timeline.push({ ...record, phase: 'failed', detail: failure.kind.failureTitle });
    this.timeline.push({ ...record, phase: 'healed' });
  }
}

interface PeerSweep extends Pick<LongTest, 'promise' | 'needs' | 'seconds'> {
  readonly name: SweepName;
  readonly faultName: string;
  readonly pointName: RegExp;
  /** Returns the choices of one run. */
  readonly begin: (
    stage: Stage,
    context: SearchContext,
  ) => Promise<Pick<SweepOptions, 'choose' | 'pointOf'>>;
  readonly skippedChecks?: (target: Cluster) => readonly CheckResult[];
}

/** Returns a sweep that needs a quorum. Its plans mostly wait, so it has three lanes. */
export function peerSweep(sweep: PeerSweep): Scenario {
  const clusterOf = (members = 3): ClusterPlan => ({
    members,
    ledger: { hasChurn: true, hasPast: true },
  });
  const scenario = scenarioOf({
    ...sweep,
    skipReason: (target) => sweepSkipReason(target) ?? needsThreeMembers(target),
    clusterOptions: ({ memberCount }) => sweepOptions(sweep.name, clusterOf(memberCount)),
    tags: ['timed', 'kubernetes', 'anySize'],
    run: async (stage, context) => {
      const ended = await new Sweep(stage, context, {
        ...sweep,
        ...(await sweep.begin(stage, context)),
        faultCount: context.point === undefined ? 4 : 1,
        clusters: Array.from({ length: 3 }, () => clusterOf(stage.names.length)),
      }).run();
      return [...ended.results(), ...(sweep.skippedChecks?.(stage.target) ?? [])];
    },
  });
  return { ...scenario, isPoint: (name) => sweep.pointName.test(name) };
}
