/** Waits for the watches still open after the workload to catch up, before they are checked. */
import { missedBy, replayOf } from '../../../../models';
import type { History, WatchLog } from '../../../../src/history';
import type { FinalPhaseResult } from './finalPhase';
import { untilIdle } from '../../../time/untilIdle';
import { clientOf } from '../../../cluster/targets/storeClient';
import type { RunningCluster } from '../../../cluster/targets/target';
import type { WatchingClients } from '../../workloads/clients/watchingClients';

export interface OpenWatchesOptions {
  readonly cluster: RunningCluster;
  readonly watchers: WatchingClients;
  readonly finalPhase: FinalPhaseResult;
  /** The full history of the store, if it is known. */
  readonly changes: History['watch'];
  readonly signal: AbortSignal;
}

/** Time limit for the watches to catch up while the members are still busy. */
const CATCH_UP_LIMIT_MS = 40_000;
/** Number of polls of an idle cluster after which an undelivered watch event counts as missing. */
const IDLE_POLLS_TEST_CLUSTER = 4;
const IDLE_POLLS_LIVE_CLUSTER = 2;

/** Returns the open watches that have had enough time to deliver every event. */
export async function settleOpenWatches(options: OpenWatchesOptions): Promise<readonly WatchLog[]> {
  const { cluster, watchers, finalPhase, changes, signal } = options;
  const { revision, finalStates, isInUse = false } = finalPhase;
  const replay = replayOf(changes, []);
  if (replay === undefined && watchers.isUpTo === undefined) return [];
  // Do not wait for watches if a member is unresponsive; the availability check reports that.
  if (finalStates.some(({ answeredMs }) => answeredMs === undefined) || signal.aborted) return [];
  const isComplete = (log: WatchLog): boolean => missedBy(log, replay!, revision).length === 0;
  const eventsOf = ({ responses }: WatchLog): number =>
    responses.reduce((sum, { events }) => sum + events.length, 0);
  using client = clientOf(cluster);
  try {
    const state = await untilIdle({
      isDone: () => watchers.isUpTo?.(revision) ?? watchers.open().every(isComplete),
      count: () => watchers.open().reduce((sum, log) => sum + eventsOf(log), 0),
      ping: async () => {
        const healthChecks = finalStates.map((_, endpoint) => client.healthy({ endpoint }));
        return (await Promise.all(healthChecks)).every(Boolean);
      },
      limitMs: CATCH_UP_LIMIT_MS,
      rounds: isInUse ? IDLE_POLLS_LIVE_CLUSTER : IDLE_POLLS_TEST_CLUSTER,
      signal,
    });
    return state === 'busy' ? [] : watchers.open();
  } catch (error) {
    if (signal.aborted) return [];
    throw error;
  }
}
