/** The work that a member is doing when a fault hits it. Clients write throughout. */
import type { RequestOutcome } from '../../../src/etcd/client';
import { MIB } from '../../../src/base/helpers/sizes';
import { startStopped } from '../../cluster/faults/healing';
import { inParallel } from '../../stage';
import {
  membersAndHelpers,
  unsupportedReason,
  type Capability,
  type Cluster,
} from '../../cluster/targets/target';
import type { ActivityName } from '../format/ledgerSteps';
import type { Testbed } from './testbed';
import { administer, learners, roles, users } from './administration';

export interface Activity {
  /** Completes "during ...". */
  readonly description: string;
  readonly needs: readonly Capability[];
  /** Set if the member must be a follower. */
  readonly isForFollowers?: true;
  /** Set if it takes a request that Kubernetes does not send. */
  readonly needsFullApi?: true;
  /**
   * The duration of one attempt, if that is several seconds. Such an activity gets fewer
   * attempts, and leaves out the points that plain writes reach too.
   */
  readonly slowMs?: number;
  /** Set if a healthy store may reject its request as unavailable, to protect its quorum. */
  readonly mayBeUnavailable?: true;
  /** How much other work comes first, if even its trace would use up a short sweep. Default 0. */
  readonly beginsAtMs?: number;
  prepare?(testbed: Testbed, victim: number): Promise<void>;
  /** Ends when the work is done or the member is dead. Returns a request's outcome, if any. */
  run(testbed: Testbed, victim: number): Promise<RequestOutcome<unknown> | void>;
}

/** Whether the cluster and the profile allow this activity. */
export function isPossible(activity: Activity, target: Cluster, isKubernetes: boolean): boolean {
  return (
    unsupportedReason(activity.needs, target) === undefined &&
    !(activity.isForFollowers && target.description.memberCount < 3) &&
    !(activity.needsFullApi && isKubernetes)
  );
}

const TIMEOUT_MS = 20_000;
const WRITING_MS = 250;
/** A transfer to a member that has crashed ends only with this timeout. */
const TRANSFER_MS = 1_000;
/** Each save forces a commit, so several at once make commits race with the writes. */
const SAVERS = 5;
const MISSED_WRITES = 160;
/** Enough to fill a log segment of 64 MiB, a common size. */
const LARGE_WRITES = 68;
const LARGE_WRITERS = 4;

async function saveSnapshots(testbed: Testbed, endpoint: number): Promise<RequestOutcome<unknown>> {
  const endMs = performance.now() + WRITING_MS;
  const saveRepeatedly = async (): Promise<RequestOutcome<unknown>> => {
    const outcome = await testbed.ledger.client.snapshot({ endpoint, timeoutMs: TIMEOUT_MS });
    return outcome.type === 'ok' && performance.now() < endMs ? saveRepeatedly() : outcome;
  };
  return (await Promise.all(Array.from({ length: SAVERS }, saveRepeatedly)))[0]!;
}

async function compact({ ledger }: Testbed, endpoint: number): Promise<RequestOutcome<unknown>> {
  const write = await ledger.write(endpoint);
  if (write.type !== 'ok') return write;
  const request = { revision: write.revision, physical: true };
  return ledger.client.compact(request, { endpoint, timeoutMs: TIMEOUT_MS });
}

/** Cuts a follower off or kills it, until the others have discarded entries that it lacks. */
export async function leaveFollowerBehind(testbed: Testbed, victim: number): Promise<void> {
  const { stage, endpoints } = testbed;
  const name = stage.names[victim]!;
  const canCut = stage.cluster.capabilities.has('reset');
  await (canCut ? testbed.cutOff(victim) : stage.cluster.kill(name));
  const healthy = endpoints.find((endpoint) => endpoint !== victim)!;
  await testbed.untilWrites(healthy);
  // The follower learns of these deletions only by their absence from the snapshot.
  await testbed.past?.extend(healthy);
  await inParallel(MISSED_WRITES, 20, () => testbed.untilWrites(healthy));
  if (!stage.isReference) {
    // etcd keeps 5,000 entries for its followers, but after a restart only those since a snapshot.
    await stage.restart(stage.names.toSpliced(victim, 1), 'kill');
    await testbed.untilWrites(healthy);
  }
  // Data in flight could let the follower catch up without a snapshot.
  if (canCut) await stage.cluster.breakConnections(name);
}

/** Reconnects or starts the member, and waits until it serves or is dead. */
export async function bringBack(testbed: Testbed, victim: number): Promise<void> {
  const { cluster, names } = testbed.stage;
  await testbed.reconnect();
  if (testbed.isDown(victim)) await cluster.start(names[victim]!);
  // The check after the attempt decides whether a member that does not serve is a finding.
  await testbed.untilWrites(victim, TIMEOUT_MS).catch(() => undefined);
}

export const activities: Readonly<Record<ActivityName, Activity>> = {
  writes: {
    description: 'writes',
    needs: [],
    run: ({ stage }) => stage.sleep(WRITING_MS),
  },
  backup: {
    description: 'a snapshot save',
    needs: [],
    needsFullApi: true,
    run: saveSnapshots,
  },
  defragmentation: {
    description: 'defragmentation',
    needs: ['defragment'],
    needsFullApi: true,
    run: ({ ledger }, endpoint) => ledger.client.defragment({ endpoint, timeoutMs: TIMEOUT_MS }),
  },
  compaction: {
    description: 'compaction',
    needs: ['compaction'],
    needsFullApi: true,
    run: compact,
  },
  recovery: {
    description: 'recovery from a kill',
    needs: [],
    prepare: ({ stage }, victim) => stage.cluster.kill(stage.names[victim]!),
    run: bringBack,
  },
  shutdown: {
    description: 'a graceful shutdown',
    needs: ['stop'],
    run: ({ stage }, victim) => stage.cluster.stop(stage.names[victim]!),
  },
  'first-start': {
    description: 'the first start',
    needs: ['firstStart'],
    slowMs: 2_500,
    prepare: (testbed) => testbed.wipe(),
    run: async (testbed, victim) => {
      const { cluster } = testbed.stage;
      const names = membersAndHelpers(cluster).map(({ name }) => name);
      await startStopped(cluster, names);
      await testbed.untilWrites(victim, TIMEOUT_MS).catch(() => undefined);
    },
  },
  'catch-up': {
    description: 'catching up from a snapshot',
    needs: ['leader'],
    isForFollowers: true,
    slowMs: 2_500,
    prepare: leaveFollowerBehind,
    run: bringBack,
  },
  'large-writes': {
    description: 'large writes',
    needs: [],
    slowMs: 8_000,
    beginsAtMs: 20_000,
    run: async (testbed, victim) => {
      let failure: RequestOutcome<unknown> | undefined;
      await inParallel(LARGE_WRITES, LARGE_WRITERS, async () => {
        const outcome = failure ?? (await testbed.ledger.writeFiller(victim, MIB));
        if (outcome.type !== 'ok') failure = outcome;
      });
      return failure;
    },
  },
  access: {
    description: 'changes of users and roles',
    needs: [],
    needsFullApi: true,
    beginsAtMs: 40_000,
    run: async (testbed, victim) => {
      const changes = [roles, users].map((registry) => administer(testbed, victim, registry));
      return (await Promise.all(changes)).find((failure) => failure !== undefined);
    },
  },
  membership: {
    description: 'membership changes',
    needs: ['rejoin'],
    needsFullApi: true,
    mayBeUnavailable: true,
    beginsAtMs: 40_000,
    run: (testbed, victim) => {
      // A learner remains, and a cluster may allow only one.
      testbed.retire();
      return administer(testbed, victim, learners);
    },
  },
  election: {
    description: 'a leadership transfer',
    needs: ['leader', 'moveLeader'],
    isForFollowers: true,
    needsFullApi: true,
    beginsAtMs: 40_000,
    run: async ({ stage, ledger }, victim) => {
      const endpoint = stage.names.indexOf(await stage.leader());
      const status = await ledger.client.status({ endpoint: victim });
      if (status.type !== 'ok') return status;
      const id = status.value.header?.memberId ?? 0n;
      return ledger.client.moveLeader(id, { endpoint, timeoutMs: TRANSFER_MS });
    },
  },
};
