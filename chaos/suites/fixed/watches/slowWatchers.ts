/**
 * Slow watchers stop reading during heavy writes, then resume. Every event must arrive once and in
 * order, and the server's buffers must be bounded, since it can reread events from the store.
 */
import { defineCheck, findingKinds } from '../../../../models';
import { formatMib } from '../../../../models/memory';
import { skipped, type CheckResult } from '../../../../reports';
import { MIB } from '../../../../src/base/helpers/sizes';
import type { Stage } from '../../../stage';
import { Background } from '../../../stage/background';
import { scenarioOf, decided, type LongTest, type Scenario } from '../../harness/scenario';
import { untilSeen, openReader, type EventReader } from './eventReader';

const STREAM_COUNT = 10;
const VALUE_BYTES = 64 * 1024;
const BACKLOG_BYTES = 128 * MIB;
const WARM_UP_COUNT = 512;
const EVENT_COUNT = WARM_UP_COUNT + BACKLOG_BYTES / VALUE_BYTES;
/** Allowed memory growth for unread events: a shared buffer, plus some for each stream. */
const ALLOWED_BYTES = 64 * MIB + 8 * MIB * STREAM_COUNT;
const DRAIN_LIMIT_MS = 120_000;
/** Explains in the report why etcd's memory grows, according to its source code. */
const ETCD_CAUSE =
  'for each lagging watcher, etcd reads up to 1,000 revisions at a time, whatever their size';
const COLOUR = '#3c9d8f';

const test: LongTest = {
  name: 'watchers',
  promise: 'Stalled watchers get every event once and in order, while memory stays bounded',
  needs: ['ownStore'],
  clusterOptions: { snapshotCount: 100, catchUpEntries: 500 },
  seconds: 240,
  run: runSlowWatchers,
};

export const watchers: Scenario = { ...scenarioOf(test), memberMiB: 824 };

async function runSlowWatchers(stage: Stage): Promise<readonly CheckResult[]> {
  const { cluster } = stage;
  const member = cluster.capabilities.has('leader') ? await stage.leader() : stage.names[0]!;
  const readers: EventReader[] = [];
  for (let i = 0; i < STREAM_COUNT; i += 1)
    readers.push(await openReader(stage, { name: `watcher ${i}`, member, key: 'w', end: 'x' }));
  const write = (count: number) =>
    stage.write({ count, valueBytes: VALUE_BYTES, key: (i) => `w${i % 50}`, members: [member] });
  // Warm up, so that the memory for the writes themselves is not blamed on the watchers.
  await write(WARM_UP_COUNT);
  await untilSeen(readers, WARM_UP_COUNT, DRAIN_LIMIT_MS, stage.signal);
  stage.writer.sample();
  const before = stage.writer.peakBytes(member);
  await stage.faults.mark('watchers stop reading', member, COLOUR, async () => {
    for (const reader of readers) reader.setPaused(true);
    await write(EVENT_COUNT - WARM_UP_COUNT);
  });
  stage.progress('reading the backlog');
  await using sampler = new Background(stage, { pauseMs: 100 }, () => stage.writer.sample());
  for (const reader of readers) reader.setPaused(false);
  const doubt = await untilSeen(readers, EVENT_COUNT, DRAIN_LIMIT_MS, stage.signal);
  await sampler.stop();
  stage.writer.sample();
  // Where there is a doubt, missing events prove nothing.
  const lines = readers.flatMap((one) => (doubt ? one.problems : one.problemsFor(EVENT_COUNT)));
  const problem = lines.length > 0 && ({ observed: lines[0]!, lines, trigger: 'client' } as const);
  const counts = { watchers: STREAM_COUNT, events: EVENT_COUNT };
  return [decided(everyEventOnce, { counts }, problem, doubt), checkBacklog(stage, member, before)];
}

const everyEventOnce = defineCheck({
  ...findingKinds.missed,
  id: 'every-event-once',
  title: 'Slow watchers get every event once and in order',
  failureTitle: 'A slow watcher did not receive every event once and in order',
  evidence: { watchers: 1, events: 1 },
});

const BACKLOG = `A backlog of ${formatMib(BACKLOG_BYTES)} for ${STREAM_COUNT} watchers`;
const backlogIsBounded = defineCheck({
  id: 'backlog-is-bounded',
  title: `${BACKLOG} grows memory by at most ${formatMib(ALLOWED_BYTES)}`,
  failureTitle: `${BACKLOG} grew memory by more than ${formatMib(ALLOWED_BYTES)}`,
  category: 'resources',
  evidence: { 'MiB before': 1, 'MiB at most': 1 },
});

function checkBacklog(stage: Stage, member: string, before: number): CheckResult {
  const check = backlogIsBounded;
  const peak = stage.writer.peakBytes(member);
  if (peak === 0) return skipped(check, 'the memory of the members cannot be measured');
  const growth = peak - before;
  const counts = { 'MiB before': Math.round(before / MIB), 'MiB at most': Math.round(peak / MIB) };
  const cause = stage.cluster.description.target === 'etcd' ? `; ${ETCD_CAUSE}` : '';
  const observed = `the memory of ${member} grew by ${formatMib(growth)}${cause}`;
  return decided(check, { counts }, growth > ALLOWED_BYTES && { observed, trigger: 'client' });
}
