/** Admin operations as faults: member replacement, compaction, defragmentation, leader transfer. */
import type { EtcdClient, RequestOutcome } from '../../../src/etcd/client';
import type { Ok } from '../../../src/etcd/client/outcome';
import { clientOf, storeClient } from '../targets/storeClient';
import { isTargetError, TargetError, type RunningCluster } from '../targets/target';
import { waitFor } from '../../time/wait';
import { defineFault, each, faultsIn, type Aim, type Fault } from './fault';
import { nothingToHeal } from './healing';

const COLOUR = '#7d8c3a';
const adminFault = faultsIn(COLOUR);
const REQUEST_MS = 3_000;
const CHANGE_LIMIT_MS = 20_000;
/** Number of recent revisions that a compaction keeps, because clients still read them. */
const KEPT_REVISIONS = 30;

/** Sends a request to each running member in turn until it succeeds or is `unimplemented`. */
async function requestAny<Value>(
  cluster: RunningCluster,
  operation: string,
  request: (client: EtcdClient, endpoint: number) => Promise<RequestOutcome<Value>>,
  excludedName?: string,
): Promise<Value> {
  const members = cluster
    .members()
    .filter(({ name, state }) => state === 'running' && name !== excludedName);
  const endpoints = members.map(({ clientUrl }) => clientUrl);
  using client = storeClient(endpoints, cluster.access, { timeoutMs: REQUEST_MS });
  let attempts = 0;
  const attempt = async (): Promise<Ok<Value>> => {
    const outcome = await request(client, attempts++ % members.length);
    if (outcome.type === 'ok') return outcome;
    assertImplemented(operation, outcome);
    throw new Error(`${operation}: ${outcome.code}: ${outcome.error}`);
  };
  const wait = { what: operation, limitMs: CHANGE_LIMIT_MS, intervalMs: 200 };
  return (await waitFor(attempt, { ...wait, isFinal: isTargetError })).value;
}

function assertImplemented(operation: string, outcome: RequestOutcome<unknown>): void {
  if (outcome.type === 'ok' || outcome.code !== 'unimplemented') return;
  throw new TargetError('notCapable', `the store does not support ${operation}: ${outcome.error}`);
}

/** Adds or removes a member by its peer URL, unless that is done. Returns the new member list. */
function changeMembers(cluster: RunningCluster, change: 'addition' | 'removal', name: string) {
  const url = cluster.peerUrl(name);
  const request = async (client: EtcdClient, endpoint: number) => {
    // A member lists what it has applied, which is current only after a linearizable read.
    const read = await client.range({ key: client.healthKey }, { endpoint });
    const list = read.type === 'ok' ? await client.memberList({}, { endpoint }) : read;
    if (list.type !== 'ok') return list;
    // An earlier attempt that got no response may have taken effect.
    const member = list.value.members.find(({ peerURLs }) => peerURLs.includes(url));
    if (change === 'removal') return member ? client.memberRemove(member.ID, { endpoint }) : list;
    return member ? list : client.memberAdd({ peerUrls: [url] }, { endpoint });
  };
  return requestAny(cluster, `member ${change}`, request, name);
}

/** Adds a new member and starts it with an empty data directory. */
async function addMember(cluster: RunningCluster, name: string): Promise<void> {
  const { members } = await changeMembers(cluster, 'addition', name);
  const initialCluster = members
    .map(({ name: ownName, peerURLs }) => `${ownName === '' ? name : ownName}=${peerURLs[0]}`)
    .join(',');
  await cluster.startAnew(name, initialCluster);
}

/** Kills the member and deletes its data. */
async function destroy(cluster: RunningCluster, name: string): Promise<void> {
  const state = cluster.members().find((member) => member.name === name)?.state;
  if (state !== 'down') await cluster.kill(name);
  await cluster.wipe(name);
}

/** Kills the members and deletes their data; they rejoin as new members with the same names. */
export function wipeAndRejoin(aim: Aim = 'follower'): Fault {
  return adminFault('wipe', aim, {
    needs: ['kill', 'rejoin'],
    inject: each(destroy),
    heal: async (cluster, members) => {
      for (const name of members) {
        await changeMembers(cluster, 'removal', name);
        await addMember(cluster, name);
      }
    },
  });
}

/** Removes running members from the cluster, and on healing adds them as new members. */
export function removeAndAdd(aim: Aim = 'follower'): Fault {
  return adminFault('remove', aim, {
    needs: ['kill', 'rejoin'],
    inject: async (cluster, members) => {
      for (const name of members) {
        // A member exits when it learns that it was removed.
        cluster.allowExit(name);
        await changeMembers(cluster, 'removal', name);
      }
    },
    heal: async (cluster, members) => {
      for (const name of members) {
        await destroy(cluster, name);
        await addMember(cluster, name);
      }
    },
  });
}

/** Compacts all but the most recent revisions. */
export function compaction(): Fault {
  return defineFault({
    name: 'compaction',
    needs: ['compaction'],
    aim: 'random',
    colour: COLOUR,
    inject: async (cluster) => {
      await requestAny(cluster, 'compaction', async (client, endpoint) => {
        const current = await client.range({ key: client.healthKey }, { endpoint });
        if (current.type !== 'ok') return current;
        const revision = current.revision - KEPT_REVISIONS;
        if (revision <= 1) return current;
        const compacted = await client.compact({ revision, physical: true }, { endpoint });
        // Another client compacted first, or an earlier attempt without a response took effect.
        const isDone = compacted.type !== 'ok' && compacted.reason === 'compacted';
        return compacted.type === 'ok' || isDone ? current : compacted;
      });
    },
    heal: nothingToHeal,
  });
}

/** Defragments the members, which may stop serving meanwhile. */
export function defragment(aim: Aim = 'leader'): Fault {
  return adminFault('defragment', aim, {
    needs: ['defragment'],
    inject: async (cluster, members) => {
      const allMembers = cluster.members();
      using client = clientOf(cluster);
      for (const name of members) {
        const endpoint = allMembers.findIndex((member) => member.name === name);
        const outcome = await client.defragment({ endpoint, timeoutMs: CHANGE_LIMIT_MS });
        if (outcome.type === 'ok') continue;
        const code = outcome.code === 'unimplemented' ? 'notCapable' : 'wrongState';
        throw new TargetError(code, `defragment: ${outcome.code}: ${outcome.error}`);
      }
    },
    heal: nothingToHeal,
  });
}

/** Transfers leadership to another member. */
export function moveLeader(): Fault {
  return defineFault({
    name: 'move leader',
    needs: ['moveLeader'],
    aim: 'follower',
    colour: COLOUR,
    inject: async (cluster, [target]) => {
      const { memberId } = await cluster.status(target!);
      const leader = await cluster.leader();
      // If an election is under way or the target already leads, there is nothing to transfer.
      if (leader === undefined || leader === target) return;
      const endpoint = cluster.members().findIndex(({ name }) => name === leader);
      using client = clientOf(cluster, { timeoutMs: REQUEST_MS });
      assertImplemented('leader transfer', await client.moveLeader(memberId, { endpoint }));
    },
    heal: nothingToHeal,
  });
}
