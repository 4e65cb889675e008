/** Records the syncs and renames of one member in each activity of the crash sweep. */
import { addTo } from '../../../../src/base/helpers/lists';
import { activityNames, type ActivityName } from '../../../plans/format/ledgerSteps';
import { activities, isPossible } from '../../../plans/ledger/activities';
import { Testbed } from '../../../plans/ledger/testbed';
import { Stage, Unsupported } from '../../../stage';
import { maskedName } from '../../../cluster/targets/fileCalls/fileGate';
import { shortLog } from '../../../cluster/targets/makeTarget';
import { unsupportedReason } from '../../../cluster/targets/target';
import { quickCluster } from '../calls/testbed';
import type { Part, PartContext, Recording, Seen } from '../facts';

/** A member may write to its files a little after a request has ended. */
const LINGER_MS = 250;
/** With a short log, this many writes lead to at least two snapshots. */
const SNAPSHOT_WRITES = 120;
const SAMPLE_COUNT = 4;
const ANY_TIME = 'at any time';

/**
 * Says for each call, such as `sync member/snap`, after which renames it comes. Threads interleave,
 * so a complete order would differ in every run. The calls of plain writes have no place at all.
 */
export function orderOf(calls: readonly string[], routine: readonly string[]): Seen {
  const places = new Map<string, string[]>();
  let place = 'before any rename';
  for (const call of calls.filter((one) => !routine.includes(one))) {
    addTo(places, call, place);
    if (call.startsWith('rename ')) place = `after the ${call.replace(' ', ' of ')}`;
  }
  return Object.fromEntries(
    [...places].map(([call, all]) => [call, [...new Set(all)].join(' and ')]),
  );
}

/** Whether a call has lost one of the places that `orderOf` gave it. */
export function lacksPlace(before: string | undefined, now = ''): boolean {
  const places = now.split(' and ');
  return now !== ANY_TIME && before?.split(' and ').every((one) => places.includes(one)) === false;
}

async function callsDuring(
  stage: Stage,
  member: number,
  work: () => Promise<unknown>,
): Promise<readonly string[]> {
  const calls: string[] = [];
  const stop = stage.cluster.interceptFileCalls!(
    stage.names[member]!,
    ({ call, file, proceed }) => {
      if (call === 'sync' || call === 'rename') calls.push(`${call} ${maskedName(file)}`);
      proceed();
    },
  );
  try {
    await work();
    await stage.sleep(LINGER_MS);
    return calls;
  } finally {
    stop();
  }
}

async function traceOf(name: ActivityName, stage: Stage, isKubernetes: boolean): Promise<Seen> {
  const activity = activities[name];
  const testbed = await Testbed.open(stage, isKubernetes);
  const hasFollower = stage.names.length > 1 && stage.cluster.capabilities.has('leader');
  const victim = hasFollower ? stage.names.indexOf(await stage.follower()) : 0;
  const write = async (count = 1): Promise<void> => {
    for (let i = 0; i < count; i++) await testbed.untilWrites(victim);
  };
  const samples: string[] = [];
  for (let i = 0; i < SAMPLE_COUNT; i++)
    samples.push(...new Set(await callsDuring(stage, victim, write)));
  // A snapshot may fall into one of these samples, but not into two.
  const routine = samples.filter((call, i) => samples.indexOf(call) < i);
  await activity.prepare?.(testbed, victim);
  const calls = await callsDuring(stage, victim, async () => {
    const outcome = await (name === 'writes'
      ? write(SNAPSHOT_WRITES)
      : activity.run(testbed, victim));
    if (outcome && outcome.type !== 'ok')
      throw new Unsupported(`the store rejects ${activity.description}`);
  });
  const blindReason = stage.cluster.gateOf!(stage.names[victim]!)?.blindReason;
  if (blindReason !== undefined) throw new Unsupported(blindReason);
  const ofWrites = name === 'writes' ? routine.map((call) => [call, ANY_TIME] as const) : [];
  return { ...Object.fromEntries(ofWrites), ...orderOf(calls, routine) };
}

async function recordActivity(
  name: ActivityName,
  recording: Recording,
  context: PartContext,
): Promise<void> {
  const { makeCluster, directory, signal, isKubernetes } = context;
  const activity = activities[name];
  const target = await makeCluster(directory, {
    ...quickCluster(activity.isForFollowers || activity.needs.includes('rejoin') ? 3 : 1),
    // In the other activities, a snapshot would come at no fixed point.
    ...((name === 'writes' || name === 'catch-up') && shortLog),
    ...(name === 'catch-up' && { electionMs: 500 }),
    fileCalls: true,
  });
  const reason = unsupportedReason(['fileCalls', 'kill'], target);
  if (reason !== undefined || !isPossible(activity, target, isKubernetes))
    throw new Unsupported(
      reason ?? 'the target or the profile lacks this activity of the crash sweep',
    );
  await using stage = await Stage.open(target, { name, seed: '', signal });
  try {
    recording.add({ kind: 'files', subject: name, seen: await traceOf(name, stage, isKubernetes) });
  } finally {
    if (recording.addCrashOf(stage.cluster, activity.description)) recording.facts.clear();
  }
}

export const fileCallParts: readonly Part[] = activityNames.map((name) => ({
  name: `file calls: ${name}`,
  record: (recording, context) => recordActivity(name, recording, context),
}));
