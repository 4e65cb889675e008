/** A crash sweep over the work of a user's test. The test's own checks decide on the result. */
import { posix } from 'node:path';

import {
  diskModels,
  everything,
  nameOfState,
  typicalLosses,
  type DiskModel,
  type UnsyncedLog,
} from '../../src/disk/crashState';
import { resolveAim } from '../faults/aim';
import { atFileCall, type FileCallOptions } from '../faults/aimedFaults';
import type { Aim } from '../faults/fault';
import {
  callFaults,
  crashMember,
  traceCalls,
  wipeAll,
  type CallFault,
  type CallTrace,
} from '../faults/fileCallTrap';
import { startStopped } from '../faults/healing';
import type { Stage } from '../stage';
import { allNames, TestMistake } from '../target';
import { checkOptions } from '../checkOptions';

export interface SweepOptions {
  /** Selects the one member that gets the faults. Default `random`. */
  readonly aim?: Aim;
  /**
   * The faults to inject at each point: `kill`, `power`, `hold` or `error`. Default `['kill']`, or
   * with `disk`, `['power']`.
   */
  readonly faults?: readonly CallFault[];
  /** With `posix`, power failures also leave states that ext4 and XFS cannot. Default `journal`. */
  readonly disk?: DiskModel;
  /**
   * Sweeps a start of the member instead of `work`, which then runs after each recovery and must
   * succeed. Before each `first-start`, all members lose their data. Default: sweeps `work`.
   */
  readonly activity?: 'first-start' | 'recovery';
}

export interface SweepResult {
  /** The crash points that the member came to while `work` ran without faults. */
  readonly points: readonly string[];
  /** The number of faults that were injected. */
  readonly visited: number;
  /** The faults whose point did not come again. Nothing is known about those. */
  readonly missed: readonly { readonly point: string; readonly fault: CallFault }[];
  /** What power failures have not tested: directories without a sync, and writes through mmap. */
  readonly warnings: readonly string[];
}

type Target = FileCallOptions & { readonly fault: CallFault };

/** How long a call is held, or a member runs on after an error. */
const AFTER_HIT_MS = 200;
/** Missed points cause another trace: a new store writes to its files' headers only at first. */
const TRACES_MAX = 3;

export function checkSweepArguments(work: unknown, options: SweepOptions): void {
  if (typeof work !== 'function')
    throw new TypeError('sweepCrashPoints takes a function, as in () => clients.acknowledged(50)');
  // `resolveAim` checks the aim.
  const aim = typeof options.aim === 'string' ? 'a string' : 'an object';
  checkOptions('sweepCrashPoints', options, {
    aim,
    faults: 'a list',
    disk: diskModels,
    activity: ['first-start', 'recovery'],
  });
  for (const fault of options.faults ?? [])
    checkOptions('sweepCrashPoints', { fault }, { fault: Object.keys(callFaults) });
  if (options.disk && options.faults?.includes('power') === false)
    throw new TypeError(`sweepCrashPoints: "disk" needs 'power' among the "faults"`);
}

/** Runs `work` once with a fault at the point. Returns whether the member came to the point. */
async function visit(
  stage: Stage,
  member: string,
  target: Target,
  work: () => unknown,
): Promise<boolean> {
  const { ineffectiveFaults } = stage.faults;
  const missedBefore = ineffectiveFaults.length;
  const fault = atFileCall({ member }, { ...target, afterErrorMs: AFTER_HIT_MS });
  let failure: { readonly error: unknown } | undefined;
  let working: Promise<unknown> = Promise.resolve();
  // The fault is healed while `work` goes on, because it may need the member to finish.
  await stage.during(fault, async () => {
    let isDone = false;
    working = Promise.resolve()
      .then(work)
      .catch((error: unknown) => (failure = { error }))
      .finally(() => (isDone = true));
    while (!isDone && !(await fault.hasStruck!(stage.cluster, [member]))) await stage.sleep(0);
    if (target.fault === 'hold') await stage.sleep(AFTER_HIT_MS);
  });
  await working;
  const isMissed = ineffectiveFaults.splice(missedBefore).length > 0;
  // A request of `work` may fail because of the fault, but not without one.
  if (isMissed && failure !== undefined) throw failure.error;
  return !isMissed;
}

/** Lists the faults for a trace. Single losses come first, so that a failure shows a small one. */
function targetsOf(
  { points, unsynced }: CallTrace,
  faults: readonly CallFault[],
  disk: DiskModel,
  log: UnsyncedLog | undefined,
): readonly Target[] {
  // What has been unsynced since before the trace would be durable after any other power failure.
  const old = everything(log?.unsynced(disk) ?? new Map()).filter(
    ({ label }) => !unsynced[disk].has(label),
  );
  const single = [...unsynced[disk]].flatMap((change) => typicalLosses(...change));
  const states = [old, ...single.map((loss) => [loss])]
    .filter(({ length }) => length > 0 && faults.includes('power'))
    .map((losses) => nameOfState({ model: disk, losses }));
  return [
    ...states.map((state) => ({ fault: 'power', state }) as const),
    ...[...points.keys()]
      .sort()
      .flatMap((point) => faults.map((fault) => ({ point, fault, disk }))),
  ];
}

function warningsOf(
  points: readonly string[],
  mappedFiles: readonly string[],
  disk: DiskModel,
): readonly string[] {
  const filesOf = (...calls: string[]): string[] =>
    points
      .map((point) => point.split(':'))
      .flatMap(([call, file]) => (calls.includes(call!) ? file! : []));
  const named = disk === 'posix' ? [] : [...new Set(filesOf('create', 'rename', 'link', 'mkdir'))];
  const unsynced = named.filter((file) => !filesOf('sync').includes(posix.dirname(file)));
  return [
    ...unsynced.map((file) => `the directory of ${file} was not synced; try { disk: 'posix' }`),
    ...mappedFiles.map((file) => `writes through mmap to ${file} always survive`),
  ];
}

/** Passes what is swept to `use`: `work` itself, or a start that `work` follows. */
async function runActivity<T>(
  stage: Stage,
  member: string,
  { work, activity }: { work: () => unknown; activity: SweepOptions['activity'] },
  use: (swept: () => unknown) => Promise<T>,
): Promise<T> {
  if (activity === undefined) return use(work);
  const { cluster } = stage;
  if (activity === 'recovery') await crashMember(cluster, member);
  else if (stage.histories().every(({ history }) => history.operations.length === 0))
    await wipeAll(cluster);
  else {
    throw new TestMistake(
      'a sweep of the first start removes all data, so no request may be recorded before it ' +
        'ends: use your own client and assertions in it',
    );
  }
  const result = await use(async () => {
    await startStopped(cluster, allNames(cluster));
    await stage.untilHealed();
  });
  await work();
  return result;
}

export async function sweepCrashPoints(
  stage: Stage,
  work: () => unknown,
  options: SweepOptions,
): Promise<SweepResult> {
  const { aim = 'random', disk = 'journal', activity } = options;
  const { faults = [options.disk ? 'power' : 'kill'] } = options;
  const { cluster } = stage;
  stage.require(faults.flatMap((fault) => callFaults[fault]));
  if (activity === 'first-start') stage.require(['firstStart']);
  if (aim === 'leader' || aim === 'follower') stage.require(['leader']);
  const pickMember = async (): Promise<string> =>
    (await resolveAim(aim, cluster, stage.random, stage.signal))[0]!;
  const traced = await pickMember();
  const run = async <T>(use: (member: string, swept: () => unknown) => Promise<T>): Promise<T> => {
    // A role can move to another member after each fault.
    const member = aim === 'leader' || aim === 'follower' ? await pickMember() : traced;
    return runActivity(stage, member, { work, activity }, (swept) => use(member, swept));
  };
  const seen = new Set<string>();
  const tried = new Set<string>();
  const missed: SweepResult['missed'][number][] = [];
  for (let traces = 0; traces < TRACES_MAX; traces += 1) {
    const targets = await run(async (member, swept) => {
      const trace = await traceCalls(cluster, member, swept);
      for (const point of trace.points.keys()) seen.add(point);
      return targetsOf(trace, faults, disk, activity ? undefined : cluster.gateOf?.(member)?.log);
    });
    const missedBefore = missed.length;
    for (const target of targets) {
      const { fault, point = `@${target.state}` } = target;
      // A torn end has another number in each trace.
      const key = fault + point.replace(/\d+-$/, '');
      if (tried.has(key)) continue;
      tried.add(key);
      if (!(await run((member, swept) => visit(stage, member, target, swept))))
        missed.push({ point, fault });
    }
    if (missed.length === missedBefore) break;
  }
  const points = [...seen].sort();
  const { blindReason, log } = cluster.gateOf?.(traced) ?? {};
  const warnings = log && faults.includes('power') ? warningsOf(points, log.mappedFiles, disk) : [];
  const visited = tried.size - missed.length;
  if (visited > 0) return { points, visited, missed, warnings };
  const reason = blindReason ?? log?.blindReason ?? `${traced} did not change its files repeatably`;
  throw new Error(`the sweep injected no fault: ${reason}`);
}
