/** Stores that follow the documentation of the API, but not the habits of etcd. */
import { status } from '@grpc/grpc-js';

import type { Alteration } from './front';
import { visiting } from './generatedStores';
import { withoutUnreadFields } from './unreadFields';

const OF_REQUEST = /Request\.|^Compare\./;
const MEMBER_ID =
  /(?:member_id|memberID|targetID|^StatusResponse\.leader|members?\.ID|^Member\w+Request\.ID)$/;
const OPTIONAL =
  /\.(?:hash_revision|storageVersion|dbSizeQuota|downgradeInfo)$|^SnapshotResponse\.version$/;
const INT64_MAX = 2n ** 63n - 1n;

/** The store behind it starts at revision 1. */
function firstRevision(first: bigint): Alteration {
  return visiting((call, value, { name, path }) => {
    const at = value as bigint;
    if (call === 'Watch.Replay' || !/revision$|^rev$/.test(name) || at <= 0n || at === INT64_MAX)
      return value;
    if (!OF_REQUEST.test(path)) return at + first - 1n;
    return at < first ? 1n : at - first + 1n;
  });
}

/** Numbers the members from 1, in the order in which they appear. It suits a single member. */
function smallIds(): Alteration {
  const ids: unknown[] = [];
  return visiting((call, value, { name, path }) => {
    if (name === 'cluster_id') return 1n;
    if (call === 'Watch.Replay' || !MEMBER_ID.test(path) || value === 0n) return value;
    if (OF_REQUEST.test(path)) return ids[Number(value) - 1] ?? value;
    // An alarm may name an id that no member has.
    if ((value as bigint) < 2n ** 32n) return value;
    return BigInt(ids.indexOf(value) + 1 || ids.push(value));
  });
}

export const unusualStores = {
  revisionZero: () => firstRevision(0n),
  lateRevision: () => firstRevision(5_000_000n),
  smallIds,
  longTtls: () =>
    visiting((_, value, { path }) => {
      const seconds = value as bigint;
      if (path !== 'LeaseGrantRequest.TTL' || seconds > 1_000_000n) return value;
      return seconds < 20n ? 20n : seconds + 1n;
    }),
  /** Kubernetes recognizes the two errors about revisions by their text. */
  wording: () => () => ({
    onError: ({ code, details }) =>
      code === status.UNAVAILABLE || details.includes('required revision')
        ? details
        : 'store: refused',
  }),
  /** It suits only the profile `kubernetes`. */
  unreadFields: () => withoutUnreadFields,
  optionalFields: () =>
    visiting((call, value, { name, path }) => {
      const isOfKeys = /^(?:KV\.|Watch\.|Lease\.LeaseRevoke|Maintenance\.HashKV)/.test(call);
      const isInner = call === 'KV.Txn' && name === 'header' && !path.startsWith('Txn');
      return OPTIONAL.test(path) || isInner || (!isOfKeys && path.endsWith('header.revision'))
        ? undefined
        : value;
    }),
} satisfies Record<string, () => Alteration>;

export type Habit = keyof typeof unusualStores;
