/**
 * The loop of the searches `crashes`, `messages` and `corruption`: many short attempts on a few
 * reused clusters, side by side. A cluster is replaced after a finding, and the search goes on.
 *
 * Invariant: an attempt counts as evidence only if the cluster was checked after it.
 */
import { findingKinds, type Check, type Finding } from '../../../models';
import { failed, inconclusive, needing, passed, withSteps } from '../../../reports';
import type { CheckResult } from '../../../reports';
import { candidateIssues } from '../../../reports/diagnosis/upstream';
import { isInternalError } from '../../../src/basics/internalError';
import { sum } from '../../../src/basics/lists';
import { counted } from '../../../src/basics/words';
import type { FaultRecord } from '../../../src/history';
import { scriptOf } from '../../reproduce/script';
import { Unsupported } from '../../stage';
import type { ProvenFinding, Stage, TestContext, RunSettings } from '../../stage';
import { isNotCapable, type Cluster } from '../../target';
import type { TargetOptions } from '../../targets/makeTarget';
import { scenarioOf, type LongTest, type Scenario } from '../../runners/scenario';
import { needsThreeMembers } from '../../runners/situation';
import { Testbed } from './testbed';

export interface AttemptResult {
  /** The value of `--point` that repeats this attempt. */
  readonly point: string;
  /** What was injected, in words. Undefined if the attempt injected nothing. */
  readonly fault: string | undefined;
  /** Tags that a finding gets in addition to its own. */
  readonly traits?: readonly string[];
  /** Whether unsynced data was discarded. A store may risk that, yet must survive a kill. */
  readonly lostPower?: boolean;
  /** Whether the defect replaces the earlier example of its kind, because it takes less. */
  readonly isSmaller?: boolean;
  /** What the attempt adds to the evidence. */
  readonly counts?: Readonly<Record<string, number>>;
  readonly defect: ProvenFinding | undefined;
}

export interface SearchOptions {
  /** The scenario that repeats an attempt. */
  readonly scenario: string;
  readonly check: Check;
  /** The name under which reports count the attempts that injected a fault. */
  readonly faultName: string;
  /** The options of each cluster that runs at one time. The first is that of the given stage. */
  readonly clusters: readonly TargetOptions[];
  /** How many faults are injected, even if the test's time is up. */
  readonly faultCount: number;
  readonly attempt: (testbed: Testbed) => Promise<AttemptResult>;
}

/** The search gives up on a cluster size after this many attempts in a row without a verdict. */
const ERRORS_IN_A_ROW_MAX = 3;
/** A cluster gets at most this many attempts for each fault, since some miss their point. */
const ATTEMPTS_PER_FAULT = 10;

/** The work done on the clusters of one size. */
interface Share {
  readonly faultCount: number;
  attempts: number;
  faults: number;
  /** Whether a member hung. Every further hang would cost its whole time limit again. */
  hasHung: boolean;
}

/** A single member gets twice the faults of a cluster, because its attempts are cheaper. */
function weightOf({ memberCount }: TargetOptions): number {
  return memberCount === 1 ? 2 : 1;
}

/** Returns why a search cannot run on a target, whatever its capabilities. */
export function searchSkipReason({ description }: Cluster): string | undefined {
  return description.target === 'endpoints' ? 'the test must start its own clusters' : undefined;
}

export class Search {
  /** One example of each distinct defect, with the number of attempts that showed it. */
  readonly findings = new Map<string, ProvenFinding & { count: number }>();
  /** Why attempts ended without a check of the cluster. */
  readonly errors: string[] = [];
  readonly counts: Record<string, number> = {};
  faults = 0;
  operations = 0;
  private readonly startMs = performance.now();
  private readonly timeline: FaultRecord[] = [];
  private clusterCount = 1;

  constructor(
    private readonly stage: Stage,
    private readonly context: TestContext,
    private readonly options: SearchOptions,
  ) {}

  async run(): Promise<this> {
    const { stage, options, findings } = this;
    const loops = options.clusters.map((one, i) => this.loop(one, i === 0 ? stage : undefined));
    // Every loop must have ended before the test does, or it could start another cluster.
    const rejection = (await Promise.allSettled(loops)).find((one) => one.status === 'rejected');
    if (rejection !== undefined) {
      if (findings.size === 0) throw rejection.reason;
      stage.notes.push(`part of the search ended early: ${(rejection.reason as Error).message}`);
    }
    stage.faults.countUnrecorded(options.faultName, this.faults);
    stage.attempts = this.timeline;
    return this;
  }

  /** Whether so many attempts ended without a check that the others are no evidence. */
  get hasManyErrors(): boolean {
    return this.errors.length >= Math.max(1, this.faults / 4);
  }

  /** Returns one result for each of these findings or, without any, a pass. */
  results(findings = [...this.findings.values()]): readonly CheckResult[] {
    const { faults, operations, errors } = this;
    const { check, faultCount } = this.options;
    const unchecked = errors.length > 0 && { 'inconclusive attempts': errors.length };
    const evidence = { operations, faults, counts: { ...this.counts, ...unchecked } };
    if (findings.length === 0) {
      if (this.hasManyErrors) return [inconclusive(check, evidence, errors[0]!)];
      return [passed(needing(check, { faults: faultCount }), evidence)];
    }
    return findings.map(({ finding, lines, script, count }, i) => {
      const name =
        i === 0 ? check : { id: `${check.id}-${i + 1}`, title: `${check.title} (${i + 1})` };
      const tally = { ...evidence, counts: { ...evidence.counts, 'failed attempts': count } };
      return failed(name, tally, finding, { title: finding.observed, ...withSteps(lines), script });
    });
  }

  private get elapsedSeconds(): number {
    return (performance.now() - this.startMs) / 1_000;
  }

  /** The stage's own signal cannot say this, because it aborts when its cluster is replaced. */
  private get isInterrupted(): boolean {
    return this.stage.options.signal?.aborted === true;
  }

  private isOver({ faultCount: count, attempts, faults, hasHung }: Share): boolean {
    const { seconds, point } = this.context;
    const isWorkDone = faults >= count || attempts >= ATTEMPTS_PER_FAULT * count || hasHung;
    const isReproduced = point !== undefined && this.findings.size > 0;
    return this.isInterrupted || (isWorkDone && this.elapsedSeconds >= seconds) || isReproduced;
  }

  /** Uses one cluster after another, beginning with `first` if there is one. */
  private async loop(clusterOptions: TargetOptions, first: Stage | undefined): Promise<void> {
    const { stage, context } = this;
    let current = first;
    const totalWeight = sum(this.options.clusters.map(weightOf));
    const faultCount = (this.options.faultCount * weightOf(clusterOptions)) / totalWeight;
    const share: Share = { faultCount, attempts: 0, faults: 0, hasHung: false };
    for (let errorCount = 0; errorCount < ERRORS_IN_A_ROW_MAX && !this.isOver(share);) {
      try {
        current ??= await context.startCluster(`cluster-${++this.clusterCount}`, clusterOptions);
        await this.useUp(current, share, () => (errorCount = 0));
      } catch (error) {
        if (this.isInterrupted) return;
        if (isNotCapable(error)) throw new Unsupported(error.message);
        if (error instanceof Unsupported || isInternalError(error)) throw error;
        this.errors.push((error as Error).message.split('\n', 1)[0]!);
        stage.options.onNotice?.(`an attempt was inconclusive: ${this.errors.at(-1)}`);
        errorCount += 1;
      } finally {
        await current?.close();
        current = undefined;
      }
    }
  }

  private async useUp(current: Stage, share: Share, onVerdict: () => void): Promise<void> {
    const { context, options } = this;
    const testbed = await Testbed.open(current, context.profile === 'kubernetes');
    const { ledger } = testbed;
    let previous: string | undefined;
    do {
      ledger.beginRound();
      current.restartTrace();
      // A defect may need the state that the previous attempt has left.
      if (previous !== undefined) current.note(`the cluster has passed --point ${previous}`);
      const countBefore = ledger.acknowledgedCount;
      share.attempts += 1;
      const startTime = this.stage.recordings.clock();
      const result = await options.attempt(testbed);
      // An abort ends waits early, so a verdict that comes after it proves nothing.
      if (this.isInterrupted) return;
      onVerdict();
      this.addToTimeline(result, current, startTime);
      previous = result.fault && result.point;
      this.operations += ledger.acknowledgedCount - countBefore;
      if (result.fault !== undefined) for (const tally of [this, share]) tally.faults += 1;
      for (const [name, count] of Object.entries(result.counts ?? {}))
        this.counts[name] = (this.counts[name] ?? 0) + count;
      share.hasHung ||= result.defect?.finding.kind === findingKinds.hang.kind;
      this.stage.progress(counted(this.faults, 'fault'));
      if (result.defect)
        return this.record(withOrigin(result, result.defect, current, options), result.isSmaller);
    } while (!this.isOver(share) && !testbed.isWornOut);
  }

  private addToTimeline({ fault, defect }: AttemptResult, { options }: Stage, time: number): void {
    if (fault === undefined) return;
    const record = { fault, targets: [options.name], time: this.stage.recordings.clock() };
    this.timeline.push({ ...record, phase: 'inject', time });
    if (defect) this.timeline.push({ ...record, phase: 'failed', detail: defect.finding.title });
    this.timeline.push({ ...record, phase: 'healed' });
  }

  private record(found: ProvenFinding, isSmaller = false): void {
    const { signature, title, fault } = found.finding;
    const issues = candidateIssues(this.options.check.id, found.finding).map(({ id }) => id);
    const key = [signature, ...issues].join(' ');
    const earlier = this.findings.get(key);
    const example = isSmaller ? found : (earlier ?? found);
    this.findings.set(key, { ...example, count: (earlier?.count ?? 0) + 1 });
    if (earlier !== undefined) return;
    const cause = fault === undefined ? '' : `, after ${fault.name}`;
    this.stage.options.onNotice?.(`at ${this.elapsedSeconds.toFixed(0)} s: ${title}${cause}`);
  }
}

/** Adds the attempt's trace to a finding, and what is needed to repeat the attempt. */
function withOrigin(
  { point, fault, traits = [], lostPower }: AttemptResult,
  { finding, lines }: ProvenFinding,
  stage: Stage,
  { scenario }: SearchOptions,
): ProvenFinding {
  const memberCount = stage.names.length;
  const signature = `${scenario}:${finding.signature}${lostPower ? ':power' : ''}`;
  const located: Finding = {
    ...finding,
    ...(fault !== undefined && { fault: { name: fault, isActive: false } }),
    signature: finding.crash ? finding.signature : signature,
    traits: [...(finding.traits ?? []), ...traits, lostPower ? 'power' : 'no-power-failure'],
    trigger: 'fault',
    attempt: { scenario, point, memberCount },
  };
  const size = counted(memberCount, 'member');
  const cluster = `${stage.options.name}, with ${size}, at --point ${point}:`;
  const script = scriptOf(stage.cluster.transcript, {});
  return { finding: located, lines: [cluster, ...stage.trace(), ...lines], script };
}

interface PeerSearch extends Pick<LongTest, 'name' | 'promise' | 'needs' | 'seconds'> {
  readonly cluster: TargetOptions;
  readonly check: Check;
  readonly faultName: string;
  readonly pointName: RegExp;
  /** Returns the function that makes the attempts of one run. */
  readonly begin: (context: TestContext) => SearchOptions['attempt'];
  readonly skippedChecks?: (target: Cluster) => readonly CheckResult[];
}

/** Returns a search that needs a quorum. Its attempts mostly wait, so it uses three clusters. */
export function peerSearch(search: PeerSearch): Scenario {
  const optionsOf = ({ memberCount = 3 }: RunSettings) => ({ ...search.cluster, memberCount });
  const scenario = scenarioOf({
    ...search,
    skipReason: (target) => searchSkipReason(target) ?? needsThreeMembers(target),
    clusterOptions: optionsOf,
    tags: ['timed', 'kubernetes', 'anySize'],
    run: async (stage, context) => {
      const ended = await new Search(stage, context, {
        ...search,
        scenario: search.name,
        faultCount: context.point === undefined ? 4 : 1,
        clusters: Array.from({ length: 3 }, () => optionsOf(context)),
        attempt: search.begin(context),
      }).run();
      return [...ended.results(), ...(search.skippedChecks?.(stage.target) ?? [])];
    },
  });
  return { ...scenario, isPoint: (name) => search.pointName.test(name) };
}
