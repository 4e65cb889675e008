/**
 * Slow watchers stop reading during heavy writes, then resume. Every event must arrive once and in
 * order, and the server's buffers must be bounded, since it can reread events from the store.
 */
import { defineCheck, findingKinds, findingOf } from '../../../models';
import { formatMib } from '../../../models/memory';
import { failed, inconclusive, passed, skipped, type CheckResult } from '../../../reports';
import type { Stage } from '../../stage';
import { scenarioOf, type LongTest, type Scenario } from '../scenario';
import { EventReader, untilSeen } from './eventReader';
import { MIB } from '../../../src/basics/sizes';

const STREAM_COUNT = 10;
const VALUE_BYTES = 64 * 1024;
const BACKLOG_BYTES = 128 * MIB;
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
  const { clientUrl } = cluster.members().find(({ name }) => name === member)!;
  const readers = Array.from(
    { length: STREAM_COUNT },
    (_, i) => new EventReader(`watcher ${i}`, clientUrl, cluster.access, { key: 'w', end: 'x' }),
  );
  try {
    await stage.until('the watches to be created', () => readers.every(({ isReady }) => isReady));
    // Warm up, so that the memory for the writes themselves is not blamed on the watchers.
    const write = (count: number) =>
      stage.write({ count, valueBytes: VALUE_BYTES, key: (i) => `w${i % 50}`, members: [member] });
    await write(512);
    await untilSeen(readers, 512, DRAIN_LIMIT_MS, stage.signal);
    stage.writer.sample();
    const before = stage.writer.peakBytes(member);
    const count = BACKLOG_BYTES / VALUE_BYTES;
    await stage.faults.mark('watchers stop reading', member, COLOUR, async () => {
      for (const reader of readers) reader.pause();
      await write(count);
    });
    stage.progress('reading the backlog');
    const sampling = setInterval(() => stage.writer.sample(), 100);
    let doubt: string | undefined;
    try {
      for (const reader of readers) reader.resume();
      doubt = await untilSeen(readers, 512 + count, DRAIN_LIMIT_MS, stage.signal);
    } finally {
      clearInterval(sampling);
    }
    stage.writer.sample();
    return [checkDelivery(readers, 512 + count, doubt), checkBacklog(stage, member, before)];
  } finally {
    for (const reader of readers) reader.close();
  }
}

const everyEventOnce = defineCheck({
  ...findingKinds.missed,
  id: 'every-event-once',
  title: 'Slow watchers get every event once and in order',
  failureTitle: 'A slow watcher did not receive every event once and in order',
  evidence: { watchers: 1, events: 1 },
});

/** Checks that each reader got all events. If `doubt` gives a reason, events may be missing. */
function checkDelivery(
  readers: readonly EventReader[],
  count: number,
  doubt: string | undefined,
): CheckResult {
  const problems = readers.flatMap((r) =>
    doubt === undefined ? r.problemsFor(count) : r.problems,
  );
  const check = everyEventOnce;
  const evidence = { counts: { watchers: readers.length, events: count } };
  const [observed] = problems;
  if (observed === undefined) {
    return doubt === undefined ? passed(check, evidence) : inconclusive(check, evidence, doubt);
  }
  const finding = findingOf(check, { observed, trigger: 'client' });
  return failed(check, evidence, finding, { title: observed, lines: problems.slice(0, 20) });
}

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
  if (growth <= ALLOWED_BYTES) return passed(check, { counts });
  const isEtcd = stage.cluster.description.target === 'etcd';
  const observed =
    `the memory of ${member} grew by ` + `${formatMib(growth)}${isEtcd ? `; ${ETCD_CAUSE}` : ''}`;
  return failed(check, { counts }, findingOf(check, { observed, trigger: 'client' }));
}
