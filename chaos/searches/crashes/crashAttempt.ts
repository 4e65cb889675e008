/** Carries out one attempt of the crash sweep: an activity, a fault during it, and the check. */
import { drawLosses, everything } from '../../crashState';
import type { BuiltState, DiskModel, Unsynced } from '../../crashState';
import { crashMember, FileCallTrap, traceCalls, type CallTrace } from '../../faults/fileCallTrap';
import type { FileCall } from '../../intercepted';
import { Undecided, type ProvenFinding } from '../../stage';
import type { Testbed } from '../../plans/ledger/testbed';
import { activities, bringBack, isPossible, leaveFollowerBehind } from './activities';
import type { Activity, ActivityName } from './activities';
import { faultDescriptions, type CrashPlan, type PlannedFault } from './crashPlan';

/** What an activity looks like without faults. */
export interface Trace extends CallTrace {
  readonly durationMs: number;
  /** The error, if the store rejected the activity's request. */
  readonly rejection: string | undefined;
}

export interface Visit {
  /** The faults that were injected, with their points; undefined if the first point was missed. */
  readonly injected: CrashPlan | undefined;
  /** The state that the last power failure left, if an undo log built it. */
  readonly state: BuiltState | undefined;
  /** The points of the recovery from a single fault, if they were traced. */
  readonly recovery: readonly string[];
  readonly defect: ProvenFinding | undefined;
}

interface VisitOptions {
  readonly trace: Trace;
  /** The model of the states that are drawn. */
  readonly model: DiskModel;
  readonly tracesRecovery: boolean;
}

interface InjectedFault extends PlannedFault {
  readonly state: BuiltState | undefined;
}

const WRITERS = 4;
/** The share of attempts that hit the leader. They are slower, because an election follows. */
const LEADER_SHARE = 0.2;
/** How long the other threads go on before a crash. Some bugs show only at one of these delays. */
const delaysMs = [0, 5, 5, 10, 30];
/** A member may write to its files a little after the request of an activity has ended. */
const LINGER_MS = 120;
/** Time for a snapshot to arrive at a member that cannot respond, because a call is held. */
const ARRIVAL_MS = 600;
const RECOVERY_MS = 200;

async function pickVictim({ stage }: Testbed, activity: Activity): Promise<number> {
  const { names, random, cluster } = stage;
  if (names.length === 1 || !cluster.capabilities.has('leader'))
    return random.integer(names.length);
  const isLeader = !activity.isForFollowers && random.chance(LEADER_SHARE);
  const name = await (isLeader ? stage.leader() : stage.follower());
  stage.note(`${name} is ${isLeader ? 'the leader' : 'a follower'}`);
  return names.indexOf(name);
}

/** Runs `work` while clients write. Returns the result of the check that follows it. */
async function underWrites(
  testbed: Testbed,
  name: ActivityName,
  work: (victim: number, activity: Activity) => Promise<void>,
): Promise<ProvenFinding | undefined> {
  const { stage, endpoints } = testbed;
  const activity = activities[name];
  const defect = await testbed.checkAfter(async () => {
    const victim = await pickVictim(testbed, activity);
    const writers = Array.from({ length: WRITERS }, (_, i) => (victim + i) % endpoints.length);
    const stopWriters = testbed.startWriters(writers);
    try {
      await stage.sleep(20 + stage.random.integer(60));
      await activity.prepare?.(testbed, victim);
      stage.note(`clients write, and ${stage.names[victim]} is busy with ${activity.description}`);
      await work(victim, activity);
    } finally {
      stopWriters();
    }
  });
  // The signature of a crash already names its place.
  if (name !== 'first-start' || defect?.finding.crash) return defect;
  if (defect === undefined) return void (await testbed.fill());
  // A defect of the first start must not hide one of a cluster that has data.
  const { finding } = defect;
  return { ...defect, finding: { ...finding, signature: `${finding.signature}:${name}` } };
}

/** Runs an activity without faults, to find its points and its duration. */
export async function traceActivity(
  testbed: Testbed,
  name: ActivityName,
): Promise<{ readonly trace: Trace | undefined; readonly defect: ProvenFinding | undefined }> {
  const { stage } = testbed;
  let trace = undefined as Trace | undefined;
  const defect = await underWrites(testbed, name, async (victim, activity) => {
    let [durationMs, rejection] = [0, undefined as string | undefined];
    const work = async (): Promise<void> => {
      const startMs = performance.now();
      const outcome = await activity.run(testbed, victim);
      durationMs = performance.now() - startMs;
      if (outcome?.type === 'fail' || outcome?.type === 'info') {
        const isUnavailable = outcome.code === 'unavailable' && !activity.mayBeUnavailable;
        if (isUnavailable || outcome.code === 'deadlineExceeded')
          throw new Undecided(`${activity.description} got no response: ${outcome.error}`);
        rejection = outcome.error;
      }
      await stage.sleep(LINGER_MS);
    };
    const calls = await traceCalls(stage.cluster, stage.names[victim]!, work);
    trace = { ...calls, durationMs, rejection };
  });
  if (name !== 'first-start' || !defect || !trace) return { trace, defect };
  // The store may keep state outside its data directories, so that a wipe is no first start.
  stage.excuseExits();
  return { trace: { ...trace, rejection: defect.finding.observed }, defect: testbed.retire() };
}

/** Other work that goes on while a call is held. A member catches up twice, to race with itself. */
async function workDuringHold(testbed: Testbed, victim: number, name: ActivityName): Promise<void> {
  const { stage } = testbed;
  const { cluster, random } = stage;
  const canLag =
    cluster.capabilities.has('reset') && stage.names.length > 2 && name !== 'first-start';
  if (canLag && (name === 'catch-up' || random.chance(0.4))) {
    for (let left = name === 'catch-up' ? 1 : 2; left > 0; left -= 1) {
      await leaveFollowerBehind(testbed, victim);
      await testbed.reconnect();
      await stage.sleep(ARRIVAL_MS);
    }
    return;
  }
  const others = [activities.backup, activities.defragmentation, activities.compaction];
  const possible = others.filter((activity) => isPossible(testbed, activity));
  const other = possible.length > 0 ? random.pick(possible) : activities.writes;
  stage.note(`meanwhile: ${other.description}`);
  // The request may wait for the held call, so its outcome is of no interest.
  other.run(testbed, victim).catch(() => undefined);
  await stage.sleep(100 + random.integer(400));
}

interface Injection extends PlannedFault {
  readonly activity: ActivityName;
  readonly model: DiskModel;
  /** How many calls at the point pass before the fault. */
  readonly skipped: number;
  /** When the fault comes, if neither a point nor a state selects a call. */
  readonly afterMs: number;
}

/** Starts `work` and injects a fault into it. Returns the fault, unless its point did not come. */
async function injectInto(
  testbed: Testbed,
  victim: number,
  { fault, point, state, activity, model, skipped, afterMs }: Injection,
  work: () => Promise<unknown>,
): Promise<InjectedFault | undefined> {
  const { stage } = testbed;
  const { cluster, random } = stage;
  const name = stage.names[victim]!;
  const at = point ? (call: FileCall) => call.point === point && skipped-- === 0 : state;
  // A store that ignores an error goes on acknowledging writes, which a power failure then loses.
  const isError = fault === 'error';
  const delayMs = isError ? LINGER_MS : random.pick(delaysMs);
  const losses = isError ? everything : (unsynced: Unsynced) => drawLosses(unsynced, random);
  const losesPower = fault === 'power' || (isError && cluster.capabilities.has('power'));
  const loss = losesPower ? (state ?? { model, losses }) : undefined;
  const onHit = ({ call, file }: FileCall): void =>
    stage.noteFault(
      point
        ? `${name} is about to ${call} ${file}, and gets ${faultDescriptions[fault]} there`
        : `the disk of ${name} delays the syncs of a change`,
    );
  const injected = (built: BuiltState | undefined): InjectedFault => {
    if (built) stage.noteFault(`cut the power of ${name}; ${built.description}`);
    return { fault, point, state: built };
  };
  const trap = at && new FileCallTrap(cluster, name, { fault, at, delayMs, loss, onHit });
  let endMs = Infinity;
  const working = work().finally(() => (endMs = performance.now() + LINGER_MS));
  working.catch(() => undefined);
  try {
    if (trap === undefined) {
      await stage.sleep(afterMs);
      await stage.becomesTrue(stage.healLimitMs, () => !testbed.isDown(victim) || endMs < Infinity);
      return injected(await crashMember(cluster, name, loss));
    }
    await stage.becomesTrue(Infinity, () => trap.hit !== undefined || performance.now() > endMs);
    if (trap.hit === undefined) return undefined;
    if (fault === 'hold') await workDuringHold(testbed, victim, activity);
    return injected(await trap.remove());
  } finally {
    await trap?.remove();
    if (fault === 'hold' && trap?.hit) stage.note('the call proceeds');
    await working;
  }
}

export async function visit(
  testbed: Testbed,
  plan: CrashPlan,
  { trace, model, tracesRecovery }: VisitOptions,
): Promise<Visit> {
  const { random, cluster, names } = testbed.stage;
  const { activity: name, first, second } = plan;
  const hits: (InjectedFault | undefined)[] = [];
  const recovery = new Set<string>();
  let stopTracing: (() => void) | undefined;
  const defect = await underWrites(testbed, name, async (victim, activity) => {
    const common = { activity: name, model };
    const skipped = random.integer(Math.ceil((trace.points.get(first.point ?? '') ?? 1) / 2));
    const early = { ...first, ...common, skipped, afterMs: random.fraction() * trace.durationMs };
    hits.push(await injectInto(testbed, victim, early, () => activity.run(testbed, victim)));
    if (hits[0] === undefined) return;
    if (first.fault === 'hold') {
      // Damage to the files shows only when the member reads them again.
      await bringBack(testbed, victim);
      if (testbed.stage.unexpectedExits.length > 0) return;
      await crashMember(cluster, names[victim]!);
    }
    if (second !== undefined) {
      const late = { ...second, ...common, skipped: 0, afterMs: random.fraction() * RECOVERY_MS };
      hits.push(await injectInto(testbed, victim, late, () => bringBack(testbed, victim)));
    } else if (tracesRecovery && cluster.capabilities.has('fileCalls')) {
      stopTracing = cluster.interceptFileCalls!(names[victim]!, ({ point, proceed }) => {
        recovery.add(point);
        proceed();
      });
    }
  }).finally(() => stopTracing?.());
  const injected = hits[0] && { activity: name, first: hits[0], second: hits[1] };
  const state = hits[1]?.state ?? hits[0]?.state;
  return { injected, state, recovery: defect ? [] : [...recovery], defect };
}
