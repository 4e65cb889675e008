/** Admin operations as faults: member replacement, compaction, defragmentation, leader transfer. */
import type { EtcdClient, RequestOutcome } from '../../src/client';
import { clientOf, storeClient } from '../storeClient';
import { TargetError, type RunningCluster } from '../target';
import { waitFor } from '../wait';
import { describeAim, forEachMember, defineFault, type Aim, type Fault } from './fault';

const COLOUR = '#7d8c3a';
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
  const client = storeClient(endpoints, cluster.access, { timeoutMs: REQUEST_MS });
  let attempt = 0;
  try {
    const response = await waitFor(
      async () => {
        const outcome = await request(client, attempt++ % members.length);
        if (outcome.type === 'ok') return { value: outcome.value };
        if (outcome.code === 'unimplemented') {
          throw new TargetError(
            'notCapable',
            `the store does not support ${operation}: ${outcome.error}`,
          );
        }
        throw new Error(`${operation}: ${outcome.code}: ${outcome.error}`);
      },
      {
        what: operation,
        limitMs: CHANGE_LIMIT_MS,
        intervalMs: 200,
        isFinal: (error) => error instanceof TargetError,
      },
    );
    return response.value;
  } finally {
    client.close();
  }
}

/** Removes a member by its peer URL. Does nothing if it is not in the cluster. */
async function removeMember(cluster: RunningCluster, name: string): Promise<void> {
  const url = cluster.peerUrl(name);
  await requestAny(
    cluster,
    'member removal',
    async (client, endpoint) => {
      const list = await client.memberList({}, { endpoint });
      if (list.type !== 'ok') return list;
      const member = list.value.members.find(({ peerURLs }) => peerURLs.includes(url));
      if (member === undefined) return { ...list, value: undefined };
      const response = await client.memberRemove(member.ID, { endpoint });
      return response.type === 'ok' ? { ...response, value: undefined } : response;
    },
    name,
  );
}

/** Adds a new member and starts it with an empty data directory. */
async function addMember(cluster: RunningCluster, name: string): Promise<void> {
  const url = cluster.peerUrl(name);
  const members = await requestAny(
    cluster,
    'member addition',
    async (client, endpoint) => {
      const list = await client.memberList({}, { endpoint });
      if (list.type !== 'ok') return list;
      const isListed = list.value.members.some(({ peerURLs }) => peerURLs.includes(url));
      // An earlier MemberAdd that got no response may have taken effect.
      if (isListed) return { ...list, value: list.value.members };
      const response = await client.memberAdd({ peerUrls: [url] }, { endpoint });
      return response.type === 'ok' ? { ...response, value: response.value.members } : response;
    },
    name,
  );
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
  return defineFault({
    name: `wipe ${describeAim(aim)}`,
    needs: ['kill', 'rejoin'],
    aim,
    colour: COLOUR,
    inject: (cluster, members) => forEachMember(members, (name) => destroy(cluster, name)),
    heal: async (cluster, members) => {
      for (const name of members) {
        await removeMember(cluster, name);
        await addMember(cluster, name);
      }
    },
  });
}

/** Removes running members from the cluster, and on healing adds them as new members. */
export function removeAndAdd(aim: Aim = 'follower'): Fault {
  return defineFault({
    name: `remove ${describeAim(aim)}`,
    needs: ['kill', 'rejoin'],
    aim,
    colour: COLOUR,
    inject: async (cluster, members) => {
      for (const name of members) {
        // A member exits when it learns that it was removed.
        cluster.allowExit(name);
        await removeMember(cluster, name);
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
        if (revision <= 1) return { ...current, value: undefined };
        const compacted = await client.compact({ revision, physical: true }, { endpoint });
        // Another client compacted first, or an earlier attempt without a response took effect.
        const isDone = compacted.type !== 'ok' && compacted.reason === 'compacted';
        return compacted.type === 'ok' || isDone ? { ...current, value: undefined } : compacted;
      });
    },
    heal: () => Promise.resolve(),
  });
}

/** Defragments the members, which may stop serving meanwhile. */
export function defragment(aim: Aim = 'leader'): Fault {
  return defineFault({
    name: `defragment ${describeAim(aim)}`,
    needs: ['defragment'],
    aim,
    colour: COLOUR,
    inject: async (cluster, members) => {
      const allMembers = cluster.members();
      const client = clientOf(cluster);
      try {
        for (const name of members) {
          const endpoint = allMembers.findIndex((member) => member.name === name);
          const outcome = await client.defragment({ endpoint, timeoutMs: CHANGE_LIMIT_MS });
          if (outcome.type === 'ok') continue;
          const code = outcome.code === 'unimplemented' ? 'notCapable' : 'wrongState';
          throw new TargetError(code, `defragment: ${outcome.code}: ${outcome.error}`);
        }
      } finally {
        client.close();
      }
    },
    heal: () => Promise.resolve(),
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
      const client = clientOf(cluster, { timeoutMs: REQUEST_MS });
      try {
        const outcome = await client.moveLeader(memberId, { endpoint });
        if (outcome.type !== 'ok' && outcome.code === 'unimplemented') {
          throw new TargetError(
            'notCapable',
            `the store does not support leader transfer: ${outcome.error}`,
          );
        }
      } finally {
        client.close();
      }
    },
    heal: () => Promise.resolve(),
  });
}
