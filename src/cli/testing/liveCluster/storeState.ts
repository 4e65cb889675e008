/** The state of a store other than the values of its keys, to compare before and after a run. */
import { setTimeout as pass } from 'node:timers/promises';

import {
  AlarmRequest_AlarmAction,
  AlarmType,
  AuthService,
  MaintenanceService,
  type HashKVResponse,
} from '../../../api';
import { FROM_KEY } from '../../../etcd/client';
import { unwrap, type OwnerClient } from './ownerClient';

/** Members whose revisions differ and stay unchanged for this long have diverged. */
const STANDSTILL_MS = 5_000;

export interface StoreState {
  /** The newest revision of each member; all equal unless the replicas have diverged. */
  readonly revisions: readonly number[];
  /** Hash and compact revision of each member, all at one revision. */
  readonly hashes: readonly string[];
  readonly compactRevision: number;
  readonly keys: readonly string[];
  readonly leases: readonly string[];
  readonly users: readonly string[];
  readonly roles: readonly string[];
  readonly alarms: readonly string[];
  readonly members: readonly string[];
  /** Size of the largest database, in bytes. */
  readonly databaseBytes: number;
}

/** Reads the state of the cluster. No client may write meanwhile. */
export async function stateOf(client: OwnerClient): Promise<StoreState> {
  const { etcd } = client;
  const memberOptions = Array.from({ length: client.memberCount }, (_, i) => client.at(i));
  const revisions = await settledRevisions(client);
  const hashes: string[] = [];
  const compactRevisions: number[] = [];
  for (const options of memberOptions) {
    const newestHash = unwrap(await etcd.hashKv(0, options), 'hash');
    compactRevisions.push(Number(newestHash.compactRevision));
    // An error means that this member compacted past another's revision, so they have diverged.
    const hash = await etcd.hashKv(Math.min(...revisions), options);
    hashes.push(hash.type === 'ok' ? hashText(hash.value) : hash.error);
  }
  const range = { key: FROM_KEY, end: FROM_KEY, keysOnly: true };
  const { kvs } = unwrap(await etcd.range(range, client.at(0)), 'all keys');
  const { leases } = unwrap(await etcd.leaseLeases(client.at(0)), 'leases');
  const { users } = unwrap(await etcd.call(AuthService.userList, {}, client.at(0)), 'users');
  const { roles } = unwrap(await etcd.call(AuthService.roleList, {}, client.at(0)), 'roles');
  const request = { action: AlarmRequest_AlarmAction.GET, memberID: 0n, alarm: AlarmType.NONE };
  const alarm = unwrap(await etcd.call(MaintenanceService.alarm, request, client.at(0)), 'alarms');
  const { members } = unwrap(await etcd.memberList({}, client.at(0)), 'members');
  const statuses = await Promise.all(
    memberOptions.map(async (options) => unwrap(await etcd.status(options), 'status')),
  );
  return {
    revisions,
    hashes,
    compactRevision: Math.max(...compactRevisions),
    keys: kvs.map(({ key }) => key),
    leases: leases.map((lease) => BigInt(lease).toString(16)).sort(),
    users: [...users].sort(),
    roles: [...roles].sort(),
    alarms: alarm.alarms.map((item) => `${AlarmType[item.alarm]} at ${item.memberID.toString(16)}`),
    members: members
      .map((m) => `${m.ID.toString(16)} ${m.name} ${m.peerURLs.join()} ${m.isLearner}`)
      .sort(),
    databaseBytes: Math.max(...statuses.map(({ dbSize }) => Number(dbSize))),
  };
}

/** Formats a hash without its header revision, which is the newest one, not the hashed one. */
function hashText({ hash, compactRevision }: HashKVResponse): string {
  return `${hash} from revision ${compactRevision} on`;
}

/** Returns each member's revision once all are equal, or have stopped changing. */
async function settledRevisions(client: OwnerClient): Promise<readonly number[]> {
  let last = '';
  let changedAt = performance.now();
  for (;;) {
    const revisions: number[] = [];
    for (let i = 0; i < client.memberCount; i += 1) {
      const read = { key: 'any', serializable: true, countOnly: true };
      const outcome = await client.etcd.range(read, client.at(i));
      unwrap(outcome, 'revision');
      if (outcome.type === 'ok') revisions.push(outcome.revision);
    }
    if (new Set(revisions).size === 1) return revisions;
    const now = performance.now();
    if (revisions.join() !== last) changedAt = now;
    else if (now - changedAt > STANDSTILL_MS) return revisions;
    last = revisions.join();
    await pass(50);
  }
}
