/** Compares the cost of a restart after a short and a long history, in CPU time to ignore load. */
import { op } from '../../../../src/history';
import {
  hasResponse,
  inParallel,
  pass,
  Undecided,
  Unsupported,
  violation,
  type Stage,
} from '../../../stage';
import { cpuTimeMs } from '../../../stage/gauges/cpuTime';
import { nthKey } from '../filling';
import { WORK_LIMIT_MS } from '../responsiveWait';
import type { Situation } from '../../harness/situation';
import { hasExitedOrOverrun, untilWithinBudget } from './cpuBudget';

const SHORT_ROUNDS = 25;
const GROWTH = 8;
/** A linear cost grows less than the history does, since a part of it is constant. */
const RATIO_MAX = 1.5 * GROWTH;
const KEYS_PER_ROUND = 50;
const CHANGES_PER_ROUND = 3 * KEYS_PER_ROUND;
const LANES = 4;
const READ_TIMEOUT_MS = 3_000;

/** Each round adds a lease and new keys, and creates and deletes the same other keys once more. */
async function extendHistory(stage: Stage, from: number, to: number): Promise<void> {
  const { client } = stage;
  await inParallel(to - from, LANES, async (i) => {
    const { lease } = (await stage.retried(() => client.leaseGrant({ ttlSeconds: 3_600 }))).value;
    const success = Array.from({ length: KEYS_PER_ROUND }, (_, k) => [
      op.put(nthKey('kept/', (from + i) * KEYS_PER_ROUND + k), 'x', { lease }),
      op.put(nthKey('recreated/', k), 'x'),
    ]).flat();
    await stage.retried(() => client.txn({ success }));
    await stage.retried(() => client.deleteRange({ key: 'recreated/', end: 'recreated0' }));
  });
}

/**
 * Kills the first member, and returns the CPU time that it needs until it serves its keys. The wait
 * ends early once that time exceeds `limitMs`, since such a start-up can outlast any timeout.
 */
async function startUpMs(stage: Stage, rounds: number, limitMs = Infinity): Promise<number> {
  const { client, cluster, names } = stage;
  await stage.restart(names.slice(0, 1), 'kill');
  const budget = { usedMs: () => cpuTimeMs(cluster.members()[0]!.pid), limitMs };
  const request = { key: 'kept/', end: 'kept0', countOnly: true };
  const responds = async (): Promise<boolean> =>
    hasResponse(await client.range(request, { timeoutMs: READ_TIMEOUT_MS }));
  await untilWithinBudget(stage, `${names[0]} to respond`, responds, budget);
  if (!hasExitedOrOverrun(budget)) {
    const { value } = await stage.retried(() => client.range(request), WORK_LIMIT_MS);
    if (value.count !== rounds * KEYS_PER_ROUND) throw new Undecided('the member has lost keys');
  }
  const usedMs = budget.usedMs();
  if (usedMs === undefined) throw new Undecided('the member has exited');
  stage.note(`the member has used ${Math.round(usedMs)} ms of CPU time since its start`);
  return usedMs;
}

export const startUpSituation: Situation = {
  name: 'start-up-after-a-long-history',
  promise: 'The CPU time of a restart grows no faster than the history',
  failureTitle: 'The CPU time of a restart grew faster than the history',
  category: 'resources',
  effect: 'A member that has run for a long time is unavailable for much longer when it restarts.',
  trigger: 'fault',
  needs: ['kill', 'ownStore'],
  clusterOptions: { memberCount: 1 },
  seconds: 6,
  run: async (stage) => {
    if (!cpuTimeMs(stage.cluster.members()[0]!.pid)) {
      throw new Unsupported('the CPU time of a member cannot be measured here');
    }
    const longRounds = GROWTH * SHORT_ROUNDS;
    await extendHistory(stage, 0, SHORT_ROUNDS);
    const shortMs = await startUpMs(stage, SHORT_ROUNDS);
    await extendHistory(stage, SHORT_ROUNDS, longRounds);
    stage.restartTrace();
    const limitMs = RATIO_MAX * shortMs;
    let longMs = await startUpMs(stage, longRounds, limitMs);
    if (longMs > limitMs) longMs = Math.min(longMs, await startUpMs(stage, longRounds, limitMs));
    if (longMs <= limitMs) return pass({ changes: longRounds * CHANGES_PER_ROUND, restarts: 2 });
    const times = `${Math.round(shortMs)} ms, then at least ${Math.round(longMs)} ms`;
    const actual = `${times} with a history that is ${GROWTH} times as long`;
    return violation(actual, `at most ${RATIO_MAX} times the CPU time`);
  },
};
