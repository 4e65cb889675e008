/** Runs the step `activity`: a member's work, a fault during it, and the check. */
import type { BuiltState, DiskModel } from '../../../src/base/disk/crashState';
import {
  assertCanLosePower,
  callFaults,
  crashMember,
  FileCallTrap,
  traceCalls,
} from '../../cluster/faults/fileCallTrap';
import type { FileCall } from '../../cluster/targets/intercepted';
import { Undecided, Unsupported, type ProvenFinding } from '../../stage';
import { callSelector, lossIn, withState } from '../faults/inject';
import { faultsAtCalls, selectsCall, type FaultAtCall } from '../format/faultShapes';
import type { ActivityName } from '../format/ledgerSteps';
import type { StepOutcome, Trace } from './outcome';
import { describeAttempt, stateOf, type Attempt } from './points';
import type { Testbed } from './testbed';
import {
  activities,
  bringBack,
  isPossible,
  leaveFollowerBehind,
  type Activity,
} from './activities';

/** A fault as it was injected. */
interface InjectedFault {
  readonly fault: FaultAtCall;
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
  if (defect === undefined) {
    await testbed.fill();
    return undefined;
  }
  // A defect of the first start must not hide one of a cluster that has data.
  const { finding } = defect;
  return { ...defect, finding: { ...finding, signature: `${finding.signature}:${name}` } };
}

/** Runs an activity without faults, to find its points and its duration. */
export async function traceActivity(testbed: Testbed, name: ActivityName): Promise<StepOutcome> {
  const { stage } = testbed;
  let trace = undefined as Trace | undefined;
  const defect = await underWrites(testbed, name, async (victim, activity) => {
    let durationMs = 0;
    let rejection: string | undefined;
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
  const possible = others.filter((activity) =>
    isPossible(activity, stage.target, testbed.isForKubernetes),
  );
  const other = possible.length > 0 ? random.pick(possible) : activities.writes;
  stage.note(`meanwhile: ${other.description}`);
  // The request may wait for the held call, so its outcome is of no interest.
  other.run(testbed, victim).catch(() => undefined);
  await stage.sleep(100 + random.integer(400));
}

/** Starts `work` and injects a fault into it. Returns the fault, unless its call did not come. */
async function injectInto(
  testbed: Testbed,
  victim: number,
  fault: FaultAtCall,
  { activity, model }: { readonly activity: ActivityName; readonly model: DiskModel },
  work: () => Promise<unknown>,
): Promise<InjectedFault | undefined> {
  const { stage } = testbed;
  const { cluster, random } = stage;
  const { f, afterMs = 0 } = fault;
  const name = stage.names[victim]!;
  const state = stateOf(fault);
  const at = selectsCall(fault) ? callSelector(fault) : state;
  const delayMs = f === 'error' ? LINGER_MS : random.pick(delaysMs);
  // A store that ignores an error goes on acknowledging writes, which a power failure then loses.
  const losesPower = f === 'power' || (f === 'error' && cluster.capabilities.has('power'));
  const loss = losesPower ? lossIn({ ...fault, f: 'power' }, model) : undefined;
  const onHit = ({ call, file }: FileCall): void =>
    stage.noteFault(
      selectsCall(fault)
        ? `${name} is about to ${call} ${file}, and gets ${faultsAtCalls[f].description} there`
        : `the disk of ${name} delays the syncs of a change`,
    );
  const injected = (built: BuiltState | undefined): InjectedFault => {
    if (built) stage.noteFault(`cut the power of ${name}; ${built.description}`);
    return { fault: withState(fault, built ? [built] : []), state: built };
  };
  const trap = at && new FileCallTrap(cluster, name, { fault: f, at, delayMs, loss, onHit });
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
    if (f === 'hold') await workDuringHold(testbed, victim, activity);
    return injected(await trap.remove());
  } finally {
    await trap?.remove();
    if (f === 'hold' && trap?.hit) stage.note('the call proceeds');
    await working;
  }
}

/** @throws Unsupported unless the cluster can make this attempt. */
function requireFor(
  { stage, isForKubernetes }: Testbed,
  { activity, first, second = first }: Attempt,
): void {
  stage.require(activities[activity].needs);
  if (!isPossible(activities[activity], stage.target, isForKubernetes))
    throw new Unsupported(`${activity} needs three members, or requests beyond this profile`);
  for (const fault of [first, second]) {
    stage.require(callFaults[fault.f].filter((need) => selectsCall(fault) || need !== 'fileCalls'));
    if (fault.f === 'power' || 'state' in fault)
      assertCanLosePower(stage.cluster, stage.names, 'state' in fault && fault.f === 'power');
  }
}

/** `model` has the states that are drawn. */
export async function runAttempt(
  testbed: Testbed,
  attempt: Attempt,
  model: DiskModel,
): Promise<StepOutcome> {
  const { cluster, names } = testbed.stage;
  const { activity: name, first, second } = attempt;
  const hits: (InjectedFault | undefined)[] = [];
  const recovery = new Set<string>();
  let stopTracing: (() => void) | undefined;
  requireFor(testbed, attempt);
  const defect = await underWrites(testbed, name, async (victim, activity) => {
    const inject = (fault: FaultAtCall, work: () => Promise<unknown>) =>
      injectInto(testbed, victim, fault, { activity: name, model }, work);
    hits.push(await inject(first, () => activity.run(testbed, victim)));
    if (hits[0] === undefined) return;
    if (first.f === 'hold') {
      // Damage to the files shows only when the member reads them again.
      await bringBack(testbed, victim);
      if (testbed.stage.unexpectedExits.length > 0) return;
      await crashMember(cluster, names[victim]!);
    }
    if (second !== undefined) hits.push(await inject(second, () => bringBack(testbed, victim)));
    else if (cluster.capabilities.has('fileCalls')) {
      stopTracing = cluster.interceptFileCalls!(names[victim]!, ({ point, proceed }) => {
        recovery.add(point);
        proceed();
      });
    }
  }).finally(() => stopTracing?.());
  if (hits[0] === undefined) return { defect };
  const injected = { activity: name, first: hits[0].fault, second: hits[1]?.fault };
  // An I/O error is followed by a power failure, where that is possible.
  const hasAftermath = first.f === 'error' && cluster.capabilities.has('power');
  return {
    defect,
    injected,
    fault: describeAttempt(injected) + (hasAftermath ? ', then a power failure' : ''),
    lostPower: hasAftermath || hits.some((hit) => hit?.fault.f === 'power'),
    unsynced: (hits[1]?.state ?? hits[0].state)?.unsynced,
    recovery: defect ? [] : [...recovery],
  };
}
