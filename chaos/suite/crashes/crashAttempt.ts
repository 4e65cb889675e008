/** Carries out one attempt of the crash sweep: an activity, a fault during it, and the check. */
import { crashMember, FileCallTrap, tracePoints } from '../../faults/fileCallTrap';
import type { FileCall } from '../../intercepted';
import { Undecided, type ProvenFinding } from '../../stage';
import type { Testbed } from '../search/testbed';
import { activities, bringBack, isPossible, leaveFollowerBehind } from './activities';
import type { Activity, ActivityName } from './activities';
import { faultDescriptions, type CrashPlan, type PlannedFault } from './crashPlan';

/** What an activity looks like without faults. */
export interface Trace {
  readonly durationMs: number;
  /** How often each crash point occurred; empty if file system calls cannot be intercepted. */
  readonly points: ReadonlyMap<string, number>;
  /** The error, if the store rejected the activity's request. */
  readonly rejection: string | undefined;
}

export interface Visit {
  /** The faults that were injected, with their points; undefined if the first point was missed. */
  readonly injected: CrashPlan | undefined;
  readonly defect: ProvenFinding | undefined;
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
/** A second fault comes at one of the first so many calls of a recovery. */
const RECOVERY_CALLS = 12;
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
function underWrites(
  testbed: Testbed,
  name: ActivityName,
  work: (victim: number, activity: Activity) => Promise<void>,
): Promise<ProvenFinding | undefined> {
  const { stage, ledger, endpoints } = testbed;
  const activity: Activity = activities[name];
  return testbed.checkAfter(async () => {
    const victim = await pickVictim(testbed, activity);
    const writers = Array.from({ length: WRITERS }, (_, i) => (victim + i) % endpoints.length);
    const stopWriters = ledger.startClients(writers, 'write');
    try {
      await stage.sleep(20 + stage.random.integer(60));
      await activity.prepare?.(testbed, victim);
      stage.note(`clients write, and ${stage.names[victim]} is busy with ${activity.description}`);
      await work(victim, activity);
    } finally {
      stopWriters();
    }
  });
}

/** Runs an activity without faults, to find its points and its duration. */
export async function traceActivity(
  testbed: Testbed,
  name: ActivityName,
): Promise<{ readonly trace: Trace | undefined; readonly defect: ProvenFinding | undefined }> {
  const { stage } = testbed;
  let trace: Trace | undefined;
  const defect = await underWrites(testbed, name, async (victim, activity) => {
    let [durationMs, rejection] = [0, undefined as string | undefined];
    const work = async (): Promise<void> => {
      const startMs = performance.now();
      const outcome = await activity.run(testbed, victim);
      durationMs = performance.now() - startMs;
      if (outcome?.type === 'fail' || outcome?.type === 'info') {
        if (outcome.code === 'unavailable' || outcome.code === 'deadlineExceeded')
          throw new Undecided(`${activity.description} got no response: ${outcome.error}`);
        rejection = outcome.error;
      }
      await stage.sleep(LINGER_MS);
    };
    const points = stage.cluster.capabilities.has('fileCalls')
      ? await tracePoints(stage.cluster, stage.names[victim]!, work)
      : await work().then(() => new Map<string, number>());
    trace = { durationMs, points, rejection };
  });
  return { trace, defect };
}

/** Other work that goes on while a call is held. A member catches up twice, to race with itself. */
async function workDuringHold(testbed: Testbed, victim: number, name: ActivityName): Promise<void> {
  const { stage } = testbed;
  const { cluster, random } = stage;
  const canLag = cluster.capabilities.has('reset') && stage.names.length > 2;
  if (canLag && (name === 'catch-up' || random.chance(0.4))) {
    for (let left = name === 'catch-up' ? 1 : 2; left > 0; left -= 1) {
      await leaveFollowerBehind(testbed, victim);
      await testbed.reconnect();
      await stage.sleep(ARRIVAL_MS);
    }
    return;
  }
  const others: readonly Activity[] = [
    activities.backup,
    activities.defragmentation,
    activities.compaction,
  ];
  const possible = others.filter((activity) => isPossible(testbed, activity));
  const other = possible.length > 0 ? random.pick(possible) : activities.writes;
  stage.note(`meanwhile: ${other.description}`);
  // The request may wait for the held call, so its outcome is of no interest.
  other.run(testbed, victim).catch(() => undefined);
  await stage.sleep(100 + random.integer(400));
}

interface Moment {
  /** Selects the call. If it is missing, the fault comes after `afterMs`. */
  readonly matches: ((call: FileCall) => boolean) | undefined;
  readonly afterMs: number;
}

/** Starts `work` and injects a fault into it. Returns the fault, unless its point did not come. */
async function injectInto(
  testbed: Testbed,
  victim: number,
  { fault, activity }: { readonly fault: PlannedFault['fault']; readonly activity: ActivityName },
  { matches, afterMs }: Moment,
  work: () => Promise<unknown>,
): Promise<PlannedFault | undefined> {
  const { stage } = testbed;
  const { cluster, random } = stage;
  const name = stage.names[victim]!;
  const delayMs = random.pick(delaysMs);
  const onHit = ({ call, file }: FileCall): void =>
    stage.noteFault(
      `${name} is about to ${call} ${file}, and gets ${faultDescriptions[fault]} there`,
    );
  const trap = matches && new FileCallTrap(cluster, name, { fault, matches, delayMs, onHit });
  let endMs = Infinity;
  const working = work().finally(() => (endMs = performance.now() + LINGER_MS));
  working.catch(() => undefined);
  try {
    if (trap === undefined) {
      await stage.sleep(afterMs);
      await stage.becomesTrue(stage.healLimitMs, () => !testbed.isDown(victim) || endMs < Infinity);
      await crashMember(cluster, name, fault === 'power' ? fault : 'kill');
      return { fault };
    }
    await stage.becomesTrue(Infinity, () => trap.hit !== undefined || performance.now() > endMs);
    if (trap.hit === undefined) return undefined;
    if (fault === 'hold') await workDuringHold(testbed, victim, activity);
    if (fault === 'error') {
      // A store that ignores the error goes on acknowledging writes, which a crash then loses.
      await stage.becomesTrue(LINGER_MS, () => testbed.isDown(victim));
      await crashMember(cluster, name, cluster.capabilities.has('disk') ? 'power' : 'kill');
    }
    return { fault, point: trap.hit.point };
  } finally {
    await trap?.remove();
    if (fault === 'hold' && trap?.hit) stage.note('the call proceeds');
    await working;
  }
}

/** Returns a test for the call at `point` that skips its first occurrences, or for any call. */
function callAfter(skipped: number, point?: string): (call: FileCall) => boolean {
  let left = skipped;
  return (call) => (point === undefined || call.point === point) && left-- === 0;
}

export async function visit(testbed: Testbed, plan: CrashPlan, trace: Trace): Promise<Visit> {
  const { random, cluster } = testbed.stage;
  const { activity: name, first, second } = plan;
  let injected: CrashPlan | undefined;
  const defect = await underWrites(testbed, name, async (victim, activity) => {
    const { point } = first;
    const skipped = random.integer(Math.ceil((trace.points.get(point ?? '') ?? 1) / 2));
    const moment = {
      matches: point === undefined ? undefined : callAfter(skipped, point),
      afterMs: random.fraction() * trace.durationMs,
    };
    const run = () => activity.run(testbed, victim);
    const hit = await injectInto(testbed, victim, { ...first, activity: name }, moment, run);
    injected = hit && { activity: name, first: hit };
    if (injected === undefined) return;
    if (first.fault === 'hold') {
      // Damage to the files shows only when the member reads them again.
      await bringBack(testbed, victim);
      if (testbed.stage.unexpectedExits.length > 0) return;
      await crashMember(cluster, testbed.stage.names[victim]!, 'kill');
    }
    if (second === undefined) return;
    const nth = second.point === undefined ? random.integer(RECOVERY_CALLS) : 0;
    const later = {
      matches: cluster.capabilities.has('fileCalls') ? callAfter(nth, second.point) : undefined,
      afterMs: random.fraction() * RECOVERY_MS,
    };
    const recover = () => bringBack(testbed, victim);
    const again = await injectInto(testbed, victim, { ...second, activity: name }, later, recover);
    injected = { ...injected, second: again };
  });
  return { injected, defect };
}
