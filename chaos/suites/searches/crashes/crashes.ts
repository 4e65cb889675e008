/**
 * The crash sweep. It traces each activity, lists its crash points, and visits each point with
 * each fault. It knows no file names and no bugs, so it works on any store with etcd's API. Where
 * file system calls cannot be intercepted, it crashes members at random moments.
 */
import { asInconclusive, inconclusive, skipped, type CheckResult } from '../../../../reports';
import { sum } from '../../../../src/base/helpers/lists';
import { counted, listed } from '../../../../src/base/helpers/words';
import { callFaults, type CallFault } from '../../../cluster/faults/fileCallTrap';
import { activityNames } from '../../../plans/format/ledgerSteps';
import type { ClusterPlan } from '../../../plans/format/plan';
import { sweepChecks, sweepOptions } from '../../../plans/ledger/sweeps';
import type { Defect } from '../../../plans/triage/defects';
import type { Choice } from '../../../plans/search/search';
import type { SearchContext, SearchSettings } from '../../../plans/triage/earlier';
import {
  noVerdict,
  pass,
  stopReasonOf,
  unconfirmedVerdict,
  Unsupported,
  violation,
  type Stage,
} from '../../../stage';
import { unsupportedReason } from '../../../cluster/targets/target';
import type { TargetOptions } from '../../../cluster/targets/makeTarget';
import { scenarioOf, type Scenario } from '../../harness/scenario';
import { Sweep, sweepSkipReason, type SweepOptions } from '../sweep';
import type { Situation } from '../../harness/situation';
import { activities } from '../../../plans/ledger/activities';
import { attemptIn, attemptNamed, nameOfAttempt } from '../../../plans/ledger/points';
import type { Coverage, Schedule, ScheduleOptions } from './schedule';
import { Observations, Sweeper } from './sweeper';

const SCENARIO = 'crashes';
/** No sweep passes with fewer crashes than this. */
const CRASHES_MIN = 60;
const NO_CHURN = 'crashes: left out deletes and leases, which failed even without faults';

const faultTitles: Readonly<Record<CallFault, string>> = {
  kill: 'Kills at file system calls',
  power: 'Power failures at file system calls',
  hold: 'Held file system calls',
  error: 'I/O errors at file system calls',
};

const methodNames = {
  kill: 'kills',
  power: 'power failures',
  hold: 'holds',
  error: 'I/O errors',
  twice: 'second crashes during a recovery',
};

/** What a sweep tries, if the target supports it. */
interface Scope extends Omit<ScheduleOptions, 'model'>, Pick<SweepOptions, 'shrinkMs'> {
  /** The least number of crashes. A test with a time goes on until that is up. */
  readonly crashCount: number;
}

const fullScope: Scope = {
  activities: activityNames,
  methods: ['kill', 'power', 'hold', 'error', 'random', 'twice'],
  crashCount: CRASHES_MIN,
};

/** The sweep of `verify`. The two slowest activities run only if their file calls have changed. */
function situationScope({ earlier }: SearchSettings): Scope {
  const changed = earlier?.otherBuild?.changedActivities ?? [];
  const slowest = ['first-start', 'large-writes'];
  return {
    activities: activityNames.filter((name) => changed.includes(name) || !slowest.includes(name)),
    methods: ['kill', 'power', 'random'],
    isEager: true,
    crashCount: 2 * CRASHES_MIN,
    shrinkMs: 10_000,
  };
}

/** Enough crashes to meet a common loss. */
const powerScope: Scope = {
  activities: ['writes', 'recovery'],
  methods: ['power'],
  crashCount: 24,
  shrinkMs: 30_000,
};

/** Some bugs need a single member, and others need peers, so a sweep uses one cluster of each. */
function clustersOf(
  { methods }: Scope,
  { memberCount, disk = 'journal' }: SearchSettings,
): readonly ClusterPlan[] {
  const ledger = { ...(methods.includes('power') && { disk }), hasChurn: true, hasPast: true };
  return [memberCount ?? 3, memberCount ?? 1].map((members) => ({ members, ledger }));
}

function firstOptions(scope: Scope, settings: SearchSettings): TargetOptions {
  return sweepOptions(SCENARIO, clustersOf(scope, settings)[0]!);
}

interface SweepResult {
  readonly search: Sweep;
  /** The schedule for each number of members, largest first. */
  readonly schedules: readonly (readonly [number, Schedule])[];
  readonly seen: Observations;
  /** Why the sweep found no crash point, although calls were intercepted. */
  readonly noPointReason: string | undefined;
}

function pointOf({ plan }: Defect): string {
  const steps = plan.steps.slice(plan.steps.findLastIndex(({ f }) => f === 'activity'));
  const attempt = attemptIn(steps);
  const [step] = steps;
  return attempt ? nameOfAttempt(attempt) : `${step?.f === 'activity' ? step.name : 'writes'}:kill`;
}

async function sweep(stage: Stage, context: SearchContext, scope: Scope): Promise<SweepResult> {
  const only = attemptNamed(context.point ?? '');
  const model = context.disk === 'posix' ? 'posix' : 'journal';
  const isKubernetes = context.profile === 'kubernetes';
  const first = context.earlier?.otherBuild?.changedActivities ?? [];
  const seen = new Observations();
  const sweepers = new Map<number, Sweeper>();
  const clusters: ClusterPlan[] = [];
  for (const wanted of clustersOf(scope, context).slice(0, only ? 1 : undefined)) {
    const target = await context.makeCluster(
      stage.options.directory ?? '',
      sweepOptions(SCENARIO, wanted),
    );
    // A cluster file gives the same size whatever is asked for.
    const cluster = { ...wanted, members: target.description.memberCount };
    const options = {
      ...scope,
      only,
      first,
      model,
      target,
      isKubernetes,
      random: stage.random,
    } as const;
    clusters.push(cluster);
    sweepers.set(cluster.members, new Sweeper(cluster, options, seen));
  }
  const complete = new Set<number>();
  const choose = ({ members }: ClusterPlan): Choice => {
    const sweeper = sweepers.get(members)!;
    if (scope === fullScope && !complete.has(members) && sweeper.schedule.isComplete) {
      complete.add(members);
      stage.options.onNotice?.(
        `tried every crash point with ${counted(members, 'member')}; now repeating them`,
      );
    }
    return sweeper.next();
  };
  const faultCount = only === undefined ? scope.crashCount : 1;
  const search = await new Sweep(stage, context, {
    ...scope,
    name: SCENARIO,
    faultName: 'crash point',
    clusters,
    faultCount,
    choose,
    pointOf,
  }).run();
  const schedules = [...sweepers].map(([size, { schedule }]) => [size, schedule] as const);
  const hasNoPoint =
    only === undefined &&
    search.faults > 0 &&
    stage.target.capabilities.has('fileCalls') &&
    schedules.every(([, schedule]) => schedule.coverage().points === 0);
  const cause = seen.blindReason ?? 'no system call changed a file in the data directory';
  const noPointReason = hasNoPoint
    ? `no crash point was found, because ${cause}; only kills at random moments were tried`
    : undefined;
  return { search, schedules, seen, noPointReason };
}

function describeCoverage(memberCount: number, schedule: Schedule): readonly string[] {
  const { points, visited, missed, untried } = schedule.coverage();
  const prefix = `crashes with ${counted(memberCount, 'member')}`;
  const rejections = [...schedule.rejected].map(
    ([name, error]) => `${prefix}: left out ${activities[name].description} (${error})`,
  );
  if (points === 0) return rejections;
  const coverage =
    `${prefix}: ${counted(points, 'crash point')}; visited ${visited} and missed ${missed} ` +
    `of their ${visited + missed + untried} combinations with a fault`;
  const untraced = schedule.untraced.map((name) => activities[name].description);
  const rest = [...(untried > 0 ? [counted(untried, 'combination')] : []), ...untraced];
  const advice = rest.length === 0 ? '' : `. Use more --minutes for ${listed(rest)}.`;
  const byMethod = Object.entries(methodNames).flatMap(([method, name]) => {
    const part = schedule.coverage([method as keyof typeof methodNames]);
    const total = part.visited + part.missed + part.untried;
    return total === 0 ? [] : `${part.visited} of ${total} ${name}`;
  });
  const risks = schedule.describeRisks();
  const undone = risks.length === 0 ? [] : [`${prefix}: power failures undid ${listed(risks)}`];
  return [coverage + advice, `${prefix}: made ${listed(byMethod)}`, ...undone, ...rejections];
}

function describeObservations(seen: Observations): readonly string[] {
  const { warnings, signatures, mappedFiles, churn } = seen;
  const portability = [...warnings].filter(([signature]) => !signatures.has(signature));
  const mapped =
    `crashes: writes through mmap to ${listed([...mappedFiles], 3)} cannot be seen, ` +
    'so they always survive; --disk loop loses them too';
  return [
    ...portability.map(([, text]) => `Portability warning, for a state that POSIX allows: ${text}`),
    ...(mappedFiles.size > 0 ? [mapped] : []),
    ...(churn.has(false) && !churn.has(true) ? [NO_CHURN] : []),
  ];
}

function unavailableFaults(
  { target }: Stage,
  { blindReason }: Observations,
): readonly CheckResult[] {
  return (Object.keys(callFaults) as CallFault[]).flatMap((fault) => {
    const reason = unsupportedReason(callFaults[fault], target);
    const check = { id: `crash-points-${fault}`, title: faultTitles[fault] };
    if (reason !== undefined) return skipped(check, reason);
    const isBlind = fault === 'power' && blindReason && !target.capabilities.has('disk');
    return isBlind ? inconclusive(check, {}, `${blindReason}; use --disk loop, as root`) : [];
  });
}

export const crashes: Scenario = {
  ...scenarioOf({
    name: SCENARIO,
    promise: 'A crash, a held call or an I/O error at any file system call loses no data',
    needs: ['kill', 'ownStore'],
    skipReason: sweepSkipReason,
    clusterOptions: (settings) => firstOptions(fullScope, settings),
    seconds: 5,
    tags: ['timed', 'kubernetes', 'anySize'],
    run: async (stage, context) => {
      const { search, schedules, seen, noPointReason } = await sweep(stage, context, fullScope);
      stage.notes.push(
        ...schedules.flatMap((entry) => describeCoverage(...entry)),
        ...describeObservations(seen),
      );
      const total = (field: keyof Coverage): number =>
        sum(schedules.map(([, schedule]) => schedule.coverage()[field]));
      const counts = {
        'crash points': total('points'),
        'visited combinations': total('visited'),
        'missed combinations': total('missed'),
        'untried combinations': total('untried'),
      };
      if (total('points') > 0) Object.assign(search.counts, counts);
      const results = search.results();
      const judged = results.map((one) =>
        noPointReason && one.verdict === 'ok' ? asInconclusive(one, noPointReason) : one,
      );
      return [...judged, ...unavailableFaults(stage, seen)];
    },
  }),
  isPoint: (name) => attemptNamed(name) !== undefined,
};

/**
 * Cuts the power of new clusters during plain writes, and returns at most one failure with its
 * shrunk state. One missing sync can damage files in many ways, of which a loss says the most.
 */
export async function shrunkPowerFailures(context: SearchContext): Promise<readonly CheckResult[]> {
  const stage = await context.startCluster('cluster-1', firstOptions(powerScope, context));
  const { search } = await sweep(stage, { ...context, seconds: 0 }, powerScope);
  const fresh = search.findings.filter(({ finding }) => finding.aliases === undefined);
  const findings = fresh.length > 0 ? fresh : search.findings;
  const losses = findings.filter(({ finding }) => finding.category === 'data');
  const found =
    losses.find(({ finding }) => finding.counts?.['reproduced']) ?? losses[0] ?? findings[0];
  return found ? search.results([found]) : [];
}

export const shortCrashSweep: Situation = {
  ...sweepChecks.crashes,
  name: sweepChecks.crashes.id,
  promise: sweepChecks.crashes.title,
  trigger: 'fault',
  needs: ['kill', 'ownStore'],
  skipReason: sweepSkipReason,
  clusterOptions: (settings) => firstOptions(situationScope(settings), settings),
  seconds: 40,
  tags: ['kubernetes', 'anySize', 'search'],
  run: async (stage, context) => {
    const { search, noPointReason } = await sweep(stage, context, situationScope(context));
    const { faults, operations, errors, hasManyErrors, findings, doubt } = search;
    const expected = 'every acknowledged write, once, at every member';
    if (findings[0])
      return { ...violation(findings[0].finding.observed, expected), findings, doubt };
    if (search.pending !== undefined) return unconfirmedVerdict(search.pending);
    // A store whose data is in a companion, such as a database, has no points on any run.
    if (noPointReason && stage.cluster.companions) throw new Unsupported(noPointReason);
    if (noPointReason) return noVerdict(noPointReason);
    if (faults >= CRASHES_MIN && !hasManyErrors) return pass({ crashes: faults, operations });
    const { signal } = stage.options;
    const cause = signal?.aborted ? stopReasonOf(signal) : errors[0];
    const count = `only ${faults} of the ${CRASHES_MIN} crashes that a pass needs were made`;
    return noVerdict([faults < CRASHES_MIN && count, cause].filter(Boolean).join('; '));
  },
};
