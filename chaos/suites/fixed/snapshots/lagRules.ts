/**
 * Predicts whether a lagging follower catches up from the log or by snapshot, and checks that.
 *
 * The leader sends entries if it still has the one after the follower's last, and otherwise a
 * snapshot. Both indexes are observable, so the prediction is exact, with two exceptions: a
 * follower that kept its connections (paused, or partitioned by dropped packets) still reads
 * buffered entries, and different leaders may have compacted to different indexes.
 */
import { defineCheck, findingKinds } from '../../../../models';
import { inconclusive, passed, skipped, type CheckResult } from '../../../../reports';
import { decided } from '../../harness/scenario';

export type LagFault = 'kill' | 'partition' | 'pause';
export type CatchUpMethod = 'log' | 'snapshot';

/** How far a follower lags: a number of writes, or `forgotten` (until the leader compacts them). */
export type LagSize = number | 'forgotten';

export interface LagStep {
  readonly cause: LagFault;
  readonly distance: LagSize;
}

export interface LagOutcome extends LagStep {
  /** Number of entries that the follower missed. */
  readonly lag: number;
  readonly expected: CatchUpMethod | 'either';
  readonly seen: CatchUpMethod | 'unknown';
  readonly recoveredMs: number | undefined;
  /** Set if the follower missed its time limit, and then caught up as soon as a client wrote. */
  readonly hasWaitedForWrite?: boolean;
  /** Problems of the watch at the follower; undefined if no watch survived the lag. */
  readonly watchErrors: readonly string[] | undefined;
}

export interface RetainedLog {
  /** Number of entries that a store guarantees to retain after a snapshot. */
  readonly entries: number;
  /** Number of applied entries between two snapshots. */
  readonly snapshotInterval: number;
}

/** Allowance for entries that are not our writes: elections and the store's own proposals. */
const SLACK_ENTRIES = 20;
/**
 * The faults that make a follower lag. Partition is first, so that a watch is open during the first
 * snapshot. A second one may never come, since etcd then stops compacting for 30 s.
 */
const lagFaults: readonly LagFault[] = ['partition', 'kill', 'pause'];

/** Pairs each fault with lags below, near and far above the number of retained entries. */
export function stepsOf(
  { entries, snapshotInterval }: RetainedLog,
  isShort: boolean,
): readonly LagStep[] {
  const fewLags: readonly LagSize[] = [Math.floor(entries / 10), 'forgotten'];
  const shortLags = [0, Math.floor(entries / 2), entries - SLACK_ENTRIES];
  const allLags: readonly LagSize[] = [...shortLags, 'forgotten', 5 * (entries + snapshotInterval)];
  // Test fewer lags if the leader retains many entries, since writing that many takes long.
  const isLarge = entries > 1_000;
  const distances = isShort || isLarge ? fewLags : allLags;
  const steps = lagFaults.flatMap((cause) => distances.map((distance) => ({ cause, distance })));
  if (!isShort || !isLarge) return steps;
  return steps.filter(({ cause, distance }) => cause === 'kill' || distance !== 'forgotten');
}

/**
 * @param keepsConnections whether messages sent before or during the fault may still arrive.
 * @param match the follower's last index when it left.
 * @param compacted the compacted index of each possible leader; undefined if unknown.
 */
export function predict(
  keepsConnections: boolean,
  match: number,
  compacted: readonly (number | undefined)[],
): LagOutcome['expected'] {
  if (compacted.length === 0 || compacted.includes(undefined)) return 'either';
  const indexes = compacted as readonly number[];
  if (match >= Math.max(...indexes)) return 'log';
  if (!keepsConnections && match < Math.min(...indexes)) return 'snapshot';
  return 'either';
}

function describeLag(outcome: LagOutcome): string {
  const { cause, lag, expected, seen, recoveredMs, hasWaitedForWrite } = outcome;
  const lateTime = hasWaitedForWrite ? 'only after another write' : 'never';
  const time = recoveredMs === undefined ? lateTime : `after ${Math.round(recoveredMs)} ms`;
  return `${cause}, ${lag} entries behind: ${seen} (expected ${expected}), caught up ${time}`;
}

/** Returns the problem that `wrong` outcomes are, unless there are none. */
function problemOf(wrong: readonly LagOutcome[], observed: string, lines = wrong.map(describeLag)) {
  return wrong.length > 0 && ({ observed, lines, trigger: 'fault' } as const);
}

export function checkRecovered(outcomes: readonly LagOutcome[], limitMs: number): CheckResult {
  const late = outcomes.filter(({ recoveredMs }) => recoveredMs === undefined);
  const slowest = Math.max(0, ...outcomes.map(({ recoveredMs }) => recoveredMs ?? 0));
  // A follower that stays behind even after a write is more severe, so it names the finding.
  const needsWrite = late.length > 0 && late.every(({ hasWaitedForWrite }) => hasWaitedForWrite);
  const failureTitle = `A follower did not catch up within ${limitMs / 1_000} s`;
  const check = defineCheck({
    id: 'catches-up',
    title: `A follower catches up within ${limitMs / 1_000} s`,
    failureTitle: needsWrite ? `${failureTitle}, until a client wrote` : failureTitle,
    ...(needsWrite && { cause: 'until-a-write' }),
    category: 'outage',
    evidence: { faults: 1 },
  });
  const evidence = { faults: outcomes.length, counts: { 'ms at most': Math.round(slowest) } };
  const observed = `the follower stayed behind after ${late.length} of ${outcomes.length} faults`;
  const problem = problemOf(late, observed);
  const traits = needsWrite ? ['joins after a write'] : [];
  if (late.every(({ expected }) => expected !== 'log')) traits.push('needs a snapshot');
  return decided(check, evidence, problem && { ...problem, traits });
}

const logOrSnapshot = defineCheck({
  id: 'log-or-snapshot',
  title: 'A follower catches up from the log if its entries are retained, else by snapshot',
  failureTitle: 'A follower did not catch up in the way that the log of its leader predicts',
  category: 'resources',
  evidence: { 'predicted exactly': 1 },
});

export function checkAsPredicted(outcomes: readonly LagOutcome[]): CheckResult {
  const count = (seen: LagOutcome['seen']): number =>
    outcomes.filter((outcome) => outcome.seen === seen).length;
  const comparable = outcomes.filter((one) => one.expected !== 'either' && one.seen !== 'unknown');
  const misses = comparable.filter(({ expected, seen }) => seen !== expected);
  const counts = {
    'from the log': count('log'),
    'by snapshot': count('snapshot'),
    'predicted exactly': comparable.length,
  };
  const observed = `${misses.length} of ${outcomes.length} recoveries were not as predicted`;
  const problem = problemOf(misses, observed, outcomes.map(describeLag));
  const ways = new Set(comparable.map(({ expected }) => expected));
  const reason =
    count('unknown') > 0
      ? 'the members do not log how they caught up'
      : `the run tested ${ways.size ? `only catch-up by ${[...ways][0]}` : 'no catch-up method'}`;
  return decided(
    logOrSnapshot,
    { faults: outcomes.length, counts },
    problem,
    ways.size < 2 && reason,
  );
}

const bySnapshot = {
  id: 'by-snapshot',
  title: 'A follower that lagged past the catch-up window installed a snapshot',
  evidence: { 'entries behind': 1 },
} as const;

/** Checks that a lag tested what it was meant to. A store may keep its whole log, so none fails. */
export function checkBySnapshot({ seen, lag }: LagOutcome): CheckResult {
  if (seen === 'unknown') return skipped(bySnapshot, 'the members do not log how they caught up');
  const evidence = { faults: 1, counts: { 'entries behind': lag } };
  if (seen === 'snapshot') return passed(bySnapshot, evidence);
  return inconclusive(bySnapshot, evidence, 'the follower caught up without logging a snapshot');
}

const followerWatchCheck = defineCheck({
  ...findingKinds.missed,
  id: 'follower-watch',
  title: 'A watch at a follower that fell behind delivers every event once and in order',
  failureTitle: 'A watch at a lagging follower did not deliver every event once and in order',
  evidence: { faults: 1 },
});

/** Checks that watches at a follower are unaffected by its lag. */
export function checkFollowerWatches(outcomes: readonly LagOutcome[]): CheckResult {
  const watched = outcomes.filter((outcome) => outcome.watchErrors !== undefined);
  if (watched.length === 0) return skipped(followerWatchCheck, 'no watch survived a fault');
  const evidence = { faults: watched.length };
  const failures = watched.filter((outcome) => outcome.watchErrors!.length > 0);
  const times = `${failures.length} of ${watched.length} times`;
  const observed = `${failures[0]?.watchErrors![0]} (${times})`;
  const lines = failures.flatMap((outcome) => [describeLag(outcome), ...outcome.watchErrors!]);
  return decided(followerWatchCheck, evidence, problemOf(failures, observed, lines));
}

/** Checks that a follower never needs a snapshot for entries that the leader must retain. */
export function checkLogWindow(outcomes: readonly LagOutcome[], window: RetainedLog): CheckResult {
  const { entries } = window;
  const early = outcomes.filter(({ seen, lag }) => seen === 'snapshot' && lag < entries);
  const lags = outcomes.filter(({ seen }) => seen === 'snapshot').map(({ lag }) => lag);
  const observedCount = outcomes.filter(({ seen }) => seen !== 'unknown').length;
  const check = defineCheck({
    id: 'window-kept',
    title: `The newest ${entries} entries are always kept for followers`,
    failureTitle: `A follower that lagged by fewer than ${entries} entries needed a snapshot`,
    category: 'resources',
    evidence: { 'ways seen': 1 },
  });
  const shortest = lags.length > 0 && { 'shortest lag with a snapshot': Math.min(...lags) };
  const evidence = { faults: outcomes.length, counts: { 'ways seen': observedCount, ...shortest } };
  const observed = `${early.length} of ${outcomes.length} catch-ups used a snapshot too early`;
  return decided(check, evidence, problemOf(early, observed));
}
