/** The calls whose CPU cost is measured: those with a small response, and whole-range calls. */
import {
  AlarmRequest_AlarmAction,
  AlarmType,
  LockService,
  MaintenanceService,
} from '../../../../src/api';
import { toBuffer, type EtcdClient, type RequestOutcome } from '../../../../src/etcd/client';
import { op, type RangeInput } from '../../../../src/history';
import type { WatchCounter } from '../watches/watchCounter';

/** The inputs of a call. Concurrent calls each have their own lease and watch stream. */
export interface CallInputs {
  readonly client: EtcdClient;
  /** A key that exists. */
  readonly key: string;
  readonly lease: string;
  readonly watches: WatchCounter;
  /** A past revision, from when the store was still small. */
  readonly past: number;
}

export type Calls = Readonly<
  Record<string, (inputs: CallInputs) => Promise<RequestOutcome<unknown>>>
>;

/** Calls whose cost should not depend on how much the store contains. */
export const smallCalls: Calls = {
  get: ({ client, key }) => client.range({ key }),
  'historical get': ({ client, key, past }) => client.range({ key, revision: past }),
  put: ({ client, key }) => client.put({ key, value: '2' }),
  'compare and put': ({ client, key }) => {
    const compare = [op.compare(key, 'version', 0, { result: 'greater' })] as const;
    return client.txn({ compare, success: [op.put(key, '3')] });
  },
  'delete and put': async ({ client, key }) => {
    const deleted = await client.deleteRange({ key });
    return deleted.type === 'ok' ? client.put({ key, value: '4' }) : deleted;
  },
  'grant, put and revoke': async ({ client, lease: own }) => {
    const granted = await client.leaseGrant({ ttlSeconds: 600 });
    if (granted.type !== 'ok') return granted;
    const { lease } = granted.value;
    await client.put({ key: `leased/${own}`, value: '', lease });
    return client.leaseRevoke(lease);
  },
  renewal: ({ client, lease }) => client.leaseKeepAlive(lease),
  'time left': ({ client, lease }) => client.leaseTimeToLive({ lease }),
  'watch, event and cancel': async ({ client, lease, watches }) => {
    const key = `watched/${lease}`;
    const ids = await watches.create([{ key }]);
    await watches.untilEvent(ids[0]!, () => client.put({ key, value: '' }));
    await watches.cancel(ids);
    return client.range({ key });
  },
  'lock and unlock': async ({ client, lease }) => {
    const request = { name: toBuffer(`lock/${lease}`), lease: BigInt(lease) };
    const locked = await client.call(LockService.lock, request);
    return locked.type === 'ok' ? client.call(LockService.unlock, locked.value) : locked;
  },
  status: ({ client }) => client.status(),
  'member list': ({ client }) => client.memberList(),
  'alarm list': ({ client }) => {
    const request = { action: AlarmRequest_AlarmAction.GET, memberID: 0n, alarm: AlarmType.NONE };
    return client.call(MaintenanceService.alarm, request);
  },
};

export const allKeys = { key: 'k', end: 'l' } as const;

const rangeOf =
  (options: RangeInput): Calls[string] =>
  ({ client }) =>
    client.range({ ...allKeys, ...options });

/** Calls that scan a whole range, so that their cost may grow with the number of keys. */
export const rangeCalls: Calls = {
  count: rangeOf({ countOnly: true }),
  'first page': rangeOf({ limit: 10 }),
  'all keys': rangeOf({ keysOnly: true }),
  'newest keys': rangeOf({ limit: 10, sortTarget: 'mod', sortOrder: 'descend' }),
  'comparison of all keys': ({ client }) => {
    const options = { result: 'greater', end: allKeys.end } as const;
    return client.txn({ compare: [op.compare(allKeys.key, 'version', 0, options)] });
  },
  hash: ({ client }) => client.hashKv(0),
  snapshot: ({ client }) => client.snapshot(),
};
