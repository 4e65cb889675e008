/**
 * The crash sweep. It traces each activity, lists its crash points, and visits each point with
 * each fault. It knows no file names and no bugs, so it works on any store with etcd's API. Where
 * file system calls cannot be intercepted, it crashes members at random moments.
 */
import { defineCheck, findingKinds } from '../../../models';
import { skipped, type CheckResult } from '../../../reports';
import { sum } from '../../../src/basics/lists';
import { MIB } from '../../../src/basics/sizes';
import { counted, listed } from '../../../src/basics/words';
import { callFaults, type CallFault } from '../../faults/fileCallTrap';
import { noVerdict, pass, stopReasonOf, Unsupported } from '../../stage';
import type { RunSettings, Stage, TestContext } from '../../stage';
import { unsupportedReason } from '../../target';
import type { TargetOptions } from '../../targets/makeTarget';
import { scenarioOf, type Scenario } from '../scenario';
import { hasManyErrors, search, searchResults, searchSkipReason } from '../search/search';
import type { AttemptResult, SearchResult } from '../search/search';
import type { Testbed } from '../search/testbed';
import type { Situation } from '../situation';
import { shortLog } from '../snapshots/leftBehind';
import { activities, isPossible, type Activity, type ActivityName } from './activities';
import { traceActivity, visit, type Trace } from './crashAttempt';
import { describePlan, nameOfPlan, planNamed, type CrashPlan } from './crashPlan';
import { Schedule, visitsPoints, type Coverage, type Method } from './schedule';

const SCENARIO = 'crashes';
/** No sweep passes with fewer crashes than this. */
const CRASHES_MIN = 60;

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

/** What a sweep tries, if the target supports it. */
interface Scope {
  readonly activities: readonly ActivityName[];
  readonly methods: readonly Method[];
  /** The least number of crashes. A test with a time goes on until that is up. */
  readonly crashCount: number;
  readonly cluster: Pick<TargetOptions, 'disks' | 'diskBytes' | 'partitions'>;
}

const fullScope: Scope = {
  activities: Object.keys(activities) as ActivityName[],
  methods: ['kill', 'power', 'hold', 'error', 'random', 'twice'],
  crashCount: CRASHES_MIN,
  cluster: { disks: 'own', diskBytes: 1_024 * MIB },
};

/** The activities and faults that take well under a second for each attempt. */
const shortScope: Scope = {
  activities: ['writes', 'backup', 'defragmentation'],
  methods: ['kill', 'random'],
  crashCount: 2 * CRASHES_MIN,
  cluster: { partitions: false },
};

/** Some bugs need a single member, and others need peers, so a sweep uses one cluster of each. */
function clustersOf({ cluster }: Scope, { memberCount }: RunSettings): readonly TargetOptions[] {
  return [memberCount ?? 3, memberCount ?? 1].map((count) => {
    const electionMs = count === 1 ? 100 : 500;
    const own = { memberCount: count, electionMs, fileCalls: true, cheapStarts: true };
    return { ...shortLog, ...cluster, ...own };
  });
}

function scheduleFor(testbed: Testbed, scope: Scope): Schedule {
  const { target, random } = testbed.stage;
  const isAvailable = (method: Method): boolean =>
    !visitsPoints(method) || unsupportedReason(callFaults[method], target) === undefined;
  return new Schedule(
    scope.activities.filter((name) => isPossible(testbed, activities[name])),
    scope.methods.filter(isAvailable),
    random.stream('schedule'),
  );
}

async function attemptAt(testbed: Testbed, plan: CrashPlan, trace: Trace): Promise<AttemptResult> {
  const { injected, defect } = await visit(testbed, plan, trace);
  const hasDisk = testbed.stage.cluster.capabilities.has('disk');
  // An I/O error is followed by a power failure, where that is possible.
  const lostPower = [injected?.first, injected?.second].some(
    (step) => step?.fault === 'power' || (step?.fault === 'error' && hasDisk),
  );
  const aftermath = lostPower && injected?.first.fault === 'error' ? ', then a power failure' : '';
  const fault = injected && describePlan(injected) + aftermath;
  return { point: nameOfPlan(injected ?? plan), fault, traits: [plan.activity], lostPower, defect };
}

async function nextAttempt(testbed: Testbed, schedule: Schedule): Promise<AttemptResult> {
  const activity = schedule.nextTrace();
  if (activity !== undefined) {
    let trace: Trace | undefined;
    try {
      const traced = await traceActivity(testbed, activity);
      trace = traced.trace;
      return { point: `${activity}:kill`, fault: undefined, defect: traced.defect };
    } finally {
      schedule.addTrace(activity, trace);
    }
  }
  const { plan, trace, done } = schedule.next();
  const result = await attemptAt(testbed, plan, trace).catch((error: unknown) => {
    done(false);
    throw error;
  });
  done(result.fault !== undefined);
  return result;
}

/** Returns the function that repeats the attempt that `--point` names. */
function repeater(stage: Stage, plan: CrashPlan): (testbed: Testbed) => Promise<AttemptResult> {
  const { needs, isForFollowers }: Activity = activities[plan.activity];
  stage.require(needs);
  if (isForFollowers && stage.names.length < 3) throw new Unsupported('this needs three members');
  for (const { fault, point } of [plan.first, plan.second ?? plan.first])
    stage.require(callFaults[fault].filter((need) => point !== undefined || need !== 'fileCalls'));
  let trace: Trace | undefined;
  return async (testbed) => {
    if (trace !== undefined) return attemptAt(testbed, plan, trace);
    const traced = await traceActivity(testbed, plan.activity);
    trace = traced.trace;
    return { point: nameOfPlan(plan), fault: undefined, defect: traced.defect };
  };
}

interface SweepResult extends SearchResult {
  /** The schedule for each number of members. */
  readonly schedules: ReadonlyMap<number, Schedule>;
}

async function sweep(stage: Stage, context: TestContext, scope: Scope): Promise<SweepResult> {
  const schedules = new Map<number, Schedule>();
  const scheduled = (testbed: Testbed): Promise<AttemptResult> => {
    const size = testbed.endpoints.length;
    if (!schedules.has(size)) schedules.set(size, scheduleFor(testbed, scope));
    return nextAttempt(testbed, schedules.get(size)!);
  };
  const plan = planNamed(context.point ?? '');
  const clusters = clustersOf(scope, context);
  const result = await search(stage, context, {
    scenario: SCENARIO,
    check: survivesCrashes,
    faultName: 'crash point',
    clusters: plan === undefined ? clusters : clusters.slice(0, 1),
    faultCount: plan === undefined ? scope.crashCount : 1,
    attempt: plan === undefined ? scheduled : repeater(stage, plan),
  });
  return { ...result, schedules };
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
  return [coverage + advice, ...rejections];
}

function unavailableFaults({ target }: Stage): readonly CheckResult[] {
  return (Object.keys(callFaults) as CallFault[]).flatMap((fault) => {
    const reason = unsupportedReason(callFaults[fault], target);
    const check = { id: `crash-points-${fault}`, title: faultTitles[fault] };
    return reason === undefined ? [] : [skipped(check, reason)];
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
      const result = await sweep(stage, context, fullScope);
      const schedules = [...result.schedules].sort(([a], [b]) => b - a);
      stage.notes.push(...schedules.flatMap((entry) => describeCoverage(...entry)));
      const total = (field: keyof Coverage): number =>
        sum(schedules.map(([, schedule]) => schedule.coverage()[field]));
      const counts = {
        'crash points': total('points'),
        'visited combinations': total('visited'),
        'missed combinations': total('missed'),
        'untried combinations': total('untried'),
      };
      const results = searchResults(survivesCrashes, result, total('points') > 0 ? counts : {});
      return [...results, ...unavailableFaults(stage)];
    },
  }),
  isPoint: (name) => planNamed(name) !== undefined,
};

export const shortCrashSweep: Situation = {
  ...survivesCrashes,
  name: survivesCrashes.id,
  promise: survivesCrashes.title,
  trigger: 'fault',
  isSentByKubernetes: true,
  needs: ['kill', 'ownStore'],
  skipReason: searchSkipReason,
  clusterOptions: (settings) => clustersOf(shortScope, settings)[0]!,
  seconds: 40,
  tags: ['kubernetes', 'anySize', 'search'],
  run: async (stage, context) => {
    const { findings, faults, operations, errors } = await sweep(stage, context, shortScope);
    const [first] = findings;
    if (first === undefined) {
      if (faults >= CRASHES_MIN && !hasManyErrors({ errors, faults }))
        return pass({ crashes: faults, operations });
      const { signal } = stage.options;
      const cause = signal?.aborted ? stopReasonOf(signal) : errors[0];
      const count = `only ${faults} of the ${CRASHES_MIN} crashes that a pass needs were made`;
      return noVerdict([faults < CRASHES_MIN && count, cause].filter(Boolean).join('; '));
    }
    const expected = 'every acknowledged write, once, at every member';
    return { verdict: 'fail', actual: first.finding.observed, expected, findings };
  },
};
