/**
 * The crash sweep. It traces each activity, lists its crash points, and visits each point with
 * each fault. It knows no file names and no bugs, so it works on any store with etcd's API. Where
 * file system calls cannot be intercepted, it crashes members at random moments.
 */
import { defineCheck, findingKinds } from '../../../models';
import { asInconclusive, inconclusive, skipped, type CheckResult } from '../../../reports';
import { sum } from '../../../src/basics/lists';
import { MIB } from '../../../src/basics/sizes';
import { counted, listed } from '../../../src/basics/words';
import { assertCanLosePower, callFaults, type CallFault } from '../../faults/fileCallTrap';
import { noVerdict, pass, stopReasonOf, Unsupported, violation } from '../../stage';
import type { RunSettings, Stage, TestContext } from '../../stage';
import { unsupportedReason } from '../../target';
import type { TargetOptions } from '../../targets/makeTarget';
import { scenarioOf, type Scenario } from '../../runners/scenario';
import { searchSkipReason, Search, type AttemptResult } from '../../plans/ledger/search';
import type { Testbed } from '../../plans/ledger/testbed';
import type { Situation } from '../../runners/situation';
import { shortLog } from '../../suite/snapshots/leftBehind';
import { activities, type ActivityName } from './activities';
import { planNamed, type CrashPlan } from './crashPlan';
import type { Coverage, Schedule } from './schedule';
import { Observations, Sweeper, type SweeperOptions } from './sweeper';

const SCENARIO = 'crashes';
/** No sweep passes with fewer crashes than this. */
const CRASHES_MIN = 60;
const NO_CHURN = 'crashes: left out deletes and leases, which failed even without faults';

const survivesCrashes = defineCheck({
  ...findingKinds.lost,
  id: 'crash-points',
  title: 'After a crash at any point, every member restarts and has each acknowledged write once',
  evidence: { faults: 1, operations: 1 },
});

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
interface Scope extends Omit<SweeperOptions, 'model' | 'only'> {
  /** The least number of crashes. A test with a time goes on until that is up. */
  readonly crashCount: number;
  readonly cluster: Pick<TargetOptions, 'disks' | 'partitions' | 'quickChanges'>;
}

const fullScope: Scope = {
  activities: Object.keys(activities) as ActivityName[],
  methods: ['kill', 'power', 'hold', 'error', 'random', 'twice'],
  crashCount: CRASHES_MIN,
  hasChurn: true,
  cluster: { disks: 'logged', quickChanges: true },
};

/** The activities and faults that take well under a second for each attempt. */
const shortScope: Scope = {
  activities: ['writes', 'backup', 'defragmentation'],
  methods: ['kill', 'random'],
  crashCount: 2 * CRASHES_MIN,
  hasChurn: false,
  cluster: { partitions: false },
};

/** Enough crashes to meet a common loss and to shrink its state. */
const powerScope: Scope = {
  activities: ['writes', 'recovery'],
  methods: ['power'],
  crashCount: 24,
  hasChurn: true,
  cluster: { disks: 'logged', partitions: false },
};

/** Some bugs need a single member, and others need peers, so a sweep uses one cluster of each. */
function clustersOf(
  { cluster }: Scope,
  { memberCount, disk }: RunSettings,
): readonly TargetOptions[] {
  const loop = disk === 'loop' && ({ disks: 'own', diskBytes: 1_024 * MIB } as const);
  return [memberCount ?? 3, memberCount ?? 1].map((count) => {
    const electionMs = count === 1 ? 100 : 500;
    const own = { memberCount: count, electionMs, fileCalls: true, cheapStarts: true };
    return { ...shortLog, ...cluster, ...loop, ...own };
  });
}

/** @throws Unsupported unless the cluster can make the attempt that `--point` names. */
function requireFor(stage: Stage, plan: CrashPlan): void {
  const { needs, isForFollowers } = activities[plan.activity];
  stage.require(needs);
  if (isForFollowers && stage.names.length < 3) throw new Unsupported('this needs three members');
  for (const { fault, point, state } of [plan.first, plan.second ?? plan.first]) {
    stage.require(callFaults[fault].filter((need) => point !== undefined || need !== 'fileCalls'));
    if (fault === 'power' || state)
      assertCanLosePower(stage.cluster, stage.names, state !== undefined);
  }
}

interface SweepResult {
  readonly search: Search;
  /** The schedule for each number of members, largest first. */
  readonly schedules: readonly (readonly [number, Schedule])[];
  readonly seen: Observations;
  /** Why the sweep found no crash point, although calls were intercepted. */
  readonly noPointReason: string | undefined;
}

async function sweep(stage: Stage, context: TestContext, scope: Scope): Promise<SweepResult> {
  const plan = planNamed(context.point ?? '');
  if (plan !== undefined) requireFor(stage, plan);
  const model = context.disk === 'posix' ? 'posix' : 'journal';
  const options = { ...scope, only: plan, model } as const;
  const seen = new Observations();
  const sweepers = new Map<number, Sweeper>();
  const complete = new Set<number>();
  const attempt = async (testbed: Testbed): Promise<AttemptResult> => {
    const size = testbed.endpoints.length;
    if (!sweepers.has(size)) sweepers.set(size, new Sweeper(testbed, options, seen));
    const sweeper = sweepers.get(size)!;
    const result = await sweeper.attempt(testbed);
    if (scope === fullScope && !complete.has(size) && sweeper.schedule.isComplete) {
      complete.add(size);
      const members = counted(size, 'member');
      stage.options.onNotice?.(`tried every crash point with ${members}; now repeating them`);
    }
    return result;
  };
  const clusters = clustersOf(scope, context);
  const search = await new Search(stage, context, {
    scenario: SCENARIO,
    check: survivesCrashes,
    faultName: 'crash point',
    clusters: plan === undefined ? clusters : clusters.slice(0, 1),
    faultCount: plan === undefined ? scope.crashCount : 1,
    attempt,
  }).run();
  const schedules = [...sweepers]
    .map(([size, { schedule }]) => [size, schedule] as const)
    .sort(([a], [b]) => b - a);
  const hasNoPoint =
    plan === undefined &&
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
    skipReason: searchSkipReason,
    clusterOptions: (settings) => clustersOf(fullScope, settings)[0]!,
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
  isPoint: (name) => planNamed(name) !== undefined,
};

/**
 * Cuts the power of new clusters during plain writes, and returns at most one failure with its
 * shrunk state. One missing sync can damage files in many ways, of which a loss says the most.
 */
export async function shrunkPowerFailures(context: TestContext): Promise<readonly CheckResult[]> {
  const stage = await context.startCluster('cluster-1', clustersOf(powerScope, context)[0]);
  const { search } = await sweep(stage, { ...context, seconds: 0 }, powerScope);
  const findings = [...search.findings.values()];
  const found = findings.find(({ finding }) => finding.category === 'data') ?? findings[0];
  return found ? search.results([found]) : [];
}

export const shortCrashSweep: Situation = {
  ...survivesCrashes,
  name: survivesCrashes.id,
  promise: survivesCrashes.title,
  trigger: 'fault',
  needs: ['kill', 'ownStore'],
  skipReason: searchSkipReason,
  clusterOptions: (settings) => clustersOf(shortScope, settings)[0]!,
  seconds: 40,
  tags: ['kubernetes', 'anySize', 'search'],
  run: async (stage, context) => {
    const { search, noPointReason } = await sweep(stage, context, shortScope);
    const { faults, operations, errors, hasManyErrors } = search;
    const findings = [...search.findings.values()];
    const expected = 'every acknowledged write, once, at every member';
    if (findings[0]) return { ...violation(findings[0].finding.observed, expected), findings };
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
