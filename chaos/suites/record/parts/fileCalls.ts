/**
 * Records the syncs and renames of one member in each activity of the test of crash points, and
 * the files that the activity leaves, with and without a crash.
 */
import { readdirSync } from 'node:fs';
import { join, relative } from 'node:path';

import { addTo } from '../../../../src/base/helpers/lists';
import { activityNames, type ActivityName } from '../../../plans/format/ledgerSteps';
import { activities, bringBack, isPossible } from '../../../plans/ledger/activities';
import { Testbed } from '../../../plans/ledger/testbed';
import { Stage, Unsupported } from '../../../stage';
import { maskedName } from '../../../cluster/targets/fileCalls/fileGate';
import type { FileCallHandler } from '../../../cluster/targets/intercepted';
import { shortLog } from '../../../cluster/targets/makeTarget';
import { unsupportedReason } from '../../../cluster/targets/target';
import { quickCluster } from '../calls/testbed';
import type { Part, PartContext, Recording } from '../facts';
import type { Seen } from '../../sampleCalls/seen';

/** A member may write to its files a little after a request has ended. */
const LINGER_MS = 250;
/** With a short log, this many writes lead to at least two snapshots. */
const SNAPSHOT_WRITES = 120;
const SAMPLE_COUNT = 4;
const ANY_TIME = 'at any time';
export const FILES_LEFT = 'the files that it leaves';
/** These activities replace files, so a crash in them may leave a temporary one behind. */
const replacingActivities = ['writes', 'defragmentation', 'first-start', 'catch-up'] as const;

/** A cluster with data, and the member of it that is watched. */
interface Watched {
  readonly name: ActivityName;
  readonly testbed: Testbed;
  readonly victim: number;
}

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

/** Shows a member's file calls to `handler` during some work, and a little longer. */
async function intercepting(
  { testbed: { stage }, victim }: Watched,
  work: () => Promise<unknown>,
  handler: FileCallHandler,
): Promise<void> {
  const stop = stage.cluster.interceptFileCalls!(stage.names[victim]!, handler);
  await work()
    .then(() => stage.sleep(LINGER_MS))
    .finally(stop);
  const blindReason = stage.cluster.gateOf!(stage.names[victim]!)?.blindReason;
  if (blindReason !== undefined) throw new Unsupported(blindReason);
}

async function callsDuring(
  watched: Watched,
  work: () => Promise<unknown>,
): Promise<readonly string[]> {
  const calls: string[] = [];
  await intercepting(watched, work, ({ call, file, proceed }) => {
    if (call === 'sync' || call === 'rename') calls.push(`${call} ${maskedName(file)}`);
    proceed();
  });
  return calls;
}

async function perform({ name, testbed, victim }: Watched): Promise<void> {
  const activity = activities[name];
  if (name === 'writes')
    for (let i = 0; i < SNAPSHOT_WRITES; i++) await testbed.untilWrites(victim);
  const outcome = name !== 'writes' && (await activity.run(testbed, victim));
  if (outcome && outcome.type !== 'ok')
    throw new Unsupported(`the store rejects ${activity.description}`);
}

function filesOf({ testbed: { stage }, victim }: Watched): Seen {
  const folder = stage.cluster.dataDirectory!(stage.names[victim]!);
  const names = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => !entry.isDirectory())
    .map(({ parentPath, name }) => maskedName(relative(folder, join(parentPath, name))));
  return Object.fromEntries(names.sort().map((name) => [name, 'present']));
}

async function recordTrace(watched: Watched, recording: Recording): Promise<void> {
  const { name: subject, testbed, victim } = watched;
  const samples: string[] = [];
  for (let i = 0; i < SAMPLE_COUNT; i++)
    samples.push(...new Set(await callsDuring(watched, () => testbed.untilWrites(victim))));
  // A snapshot may fall into one of these samples, but not into two.
  const routine = samples.filter((call, i) => samples.indexOf(call) < i);
  await activities[subject].prepare?.(testbed, victim);
  const calls = await callsDuring(watched, () => perform(watched));
  const ofWrites = subject === 'writes' ? routine.map((call) => [call, ANY_TIME] as const) : [];
  const seen = { ...Object.fromEntries(ofWrites), ...orderOf(calls, routine) };
  recording.add({ kind: 'files', subject, seen });
  recording.add({ kind: 'files', subject, form: FILES_LEFT, seen: filesOf(watched) });
}

/** Kills the member before each rename of the activity in turn, and starts it again. */
async function recordCrashes(watched: Watched, recording: Recording): Promise<void> {
  const { name: subject, testbed, victim } = watched;
  const { stage } = testbed;
  const tried: string[] = [];
  for (let count = 0; count === tried.length; count++) {
    let kill: Promise<void> | undefined;
    await activities[subject].prepare?.(testbed, victim);
    const work = () => perform(watched).catch((error: Error) => kill ?? Promise.reject(error));
    await intercepting(watched, work, ({ call, file, proceed }) => {
      if (kill) return;
      if (call !== 'rename' || tried.includes(maskedName(file))) return proceed();
      tried.push(maskedName(file));
      kill = stage.cluster.kill(stage.names[victim]!);
    });
    if (kill === undefined) return;
    await kill;
    await bringBack(testbed, victim);
    await stage.sleep(LINGER_MS);
    // A member that has not recovered ends the part, and its crash is recorded.
    await testbed.untilWrites(victim);
    const conditions = [`after a kill before the rename of ${tried.at(-1)}, and a restart`];
    recording.add({ kind: 'files', subject, form: FILES_LEFT, conditions, seen: filesOf(watched) });
  }
}

async function recordActivity(
  name: ActivityName,
  recording: Recording,
  context: PartContext,
  record: typeof recordTrace,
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
      reason ?? 'the target or the profile lacks this activity of the test of crash points',
    );
  await using stage = await Stage.open(target, { name, seed: '', signal });
  try {
    const testbed = await Testbed.open(stage, isKubernetes);
    const hasFollower = stage.names.length > 1 && stage.cluster.capabilities.has('leader');
    const victim = hasFollower ? stage.names.indexOf(await stage.follower()) : 0;
    await record({ name, testbed, victim }, recording);
  } finally {
    if (recording.addCrashOf(stage.cluster, activity.description)) recording.facts.clear();
  }
}

function partsOf(
  title: string,
  names: readonly ActivityName[],
  record: typeof recordTrace,
): readonly Part[] {
  return names.map((name) => ({
    name: `${title}: ${name}`,
    record: (recording, context) => recordActivity(name, recording, context, record),
  }));
}

export const fileCallParts: readonly Part[] = [
  ...partsOf('files after a crash', replacingActivities, recordCrashes),
  ...partsOf('file calls', activityNames, recordTrace),
];
