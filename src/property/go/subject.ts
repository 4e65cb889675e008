/** Presents a Go cluster to the plan runner: its clients, and its checks after the faults. */

import { noteRejection } from '../clients';
import type { Plan } from '../plan';
import { isServed, RECOVERY_MS_MIN, RETRY_PAUSE_SHARE } from '../progress';
import type { StoreUnderTest } from '../runPlan';
import type { GoCluster } from './cluster';
import { describeNodes } from './diagnosis';
import { spareWrite, type NodeProfile } from './profile';
import { requestBody, responseOf } from './protocol';
import { Traffic } from './traffic';

type Subject = StoreUnderTest<GoCluster>;
type Done = (violation?: string) => void;

/** An exchange that waits for no timer gets less time, because it is costly to simulate. */
const CHAIN_WEIGHT = 10;
const PERIODS_BETWEEN_WRITES = 5;

/** The time that a healed cluster gets. RPC timeouts and backoff may far exceed an election. */
export function recoveryMsOf({ electionMs }: NodeProfile): number {
  return Math.max(30 * electionMs, RECOVERY_MS_MIN);
}

/** Clients try one node after another, for as long as the errors say that nothing happened. */
function senderOf(cluster: GoCluster, { electionMs }: NodeProfile): Subject['send'] {
  const count = cluster.members.length;
  /** The node that left each client without a result. Some followers never respond. */
  const silent = new Map<number, number>();
  const moved = new Map<number, number>();
  return ({ client, node }, pending, onResponse) => {
    if (silent.has(client)) moved.set(client, silent.get(client)! + 1);
    const first = node ?? moved.get(client) ?? client;
    // Some clients read from all nodes at once, since a stale leader is the first to respond.
    const lanes = pending.request.f === 'read' && node === undefined && client !== 1 ? count : 1;
    const attempt = (tries: number): void => {
      if (!pending.isOpen) return;
      const to = (first + tries) % count;
      // A client soon gives up on a node to which it cannot connect.
      if (cluster.world.isCut({ to }))
        return cluster.world.after(lanes > 1 ? electionMs : 0, () => attempt(tries + lanes));
      silent.set(client, to);
      cluster.request(client, to, requestBody(pending.request), (reply) => {
        const response = responseOf(pending.request.f, reply);
        if (!pending.isOpen) return;
        if (response.outcome !== 'info') silent.delete(client);
        const isRoundOver = (tries % count) + lanes >= count;
        const pauseMs = isRoundOver ? Math.ceil(electionMs * RETRY_PAUSE_SHARE) : 0;
        if (isServed(response) || (response.outcome === 'info' && lanes === 1))
          return onResponse(response);
        if (cluster.members[to]!.isUp) noteRejection(pending, to, response.error!);
        cluster.world.after(pauseMs, () => attempt(tries + lanes));
      });
    };
    for (let lane = 0; lane < lanes; lane++) attempt(lane);
  };
}

/** Waits for one period with nothing but heartbeats, after which no node lags behind. */
function settle(cluster: GoCluster, profile: NodeProfile, done: Done): void {
  const { electionMs, idle } = profile;
  const { quiescence, convergence } = cluster.setup.checks;
  const converges = convergence && profile.converges;
  let noisyPeriods = 0;
  let laggingPeriods = 0;
  const limitMs = recoveryMsOf(profile);
  const check = (): void => {
    const { lag, traffic, world } = cluster;
    const excess = quiescence ? traffic.excessOver(idle) : undefined;
    if (excess !== undefined) {
      noisyPeriods += traffic.chained.size > 0 ? CHAIN_WEIGHT : 1;
      if (noisyPeriods * electionMs >= limitMs)
        return done(`endless exchange of messages: still ${excess} in ${electionMs} ms when idle`);
    } else if (lag === undefined || !converges) {
      return done();
    } else if (++laggingPeriods * electionMs >= limitMs) {
      return done(`a node never catches up: the applied indexes are still ${lag}`);
    } else if (laggingPeriods % PERIODS_BETWEEN_WRITES === 0) {
      // A new leader may need an entry of its own term before it can commit older ones.
      cluster.broadcast(spareWrite);
    }
    cluster.traffic = new Traffic();
    world.after(electionMs, check);
  };
  cluster.traffic = new Traffic();
  cluster.world.log('clients are idle');
  cluster.world.after(electionMs, check);
}

export function subjectOf(cluster: GoCluster, profile: NodeProfile, plan: Plan): Subject {
  const keys = [...new Set(plan.operations.map(({ argument }) => argument))];
  const step = { client: 0, at: 0, held: [] };
  // The final reads expose lost writes.
  const reads = keys.map((argument) => ({ ...step, f: 'read', argument }));
  return {
    store: () => cluster,
    members: cluster.members,
    send: senderOf(cluster, profile),
    finalOperations: [...reads, { ...step, f: 'write', argument: '1' }],
    describe: (isStalled) => describeNodes(cluster, isStalled),
    settle: (done) => settle(cluster, profile, done),
  };
}
