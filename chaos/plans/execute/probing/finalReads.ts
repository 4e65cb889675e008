/** The last requests of a case. They show the whole state of the model, and each user's rights. */
import { ROOT_ROLE } from '../../../../models/etcd/permissions';
import { op, type RequestOf } from '../../../../src/history';
import type { Addressed, RequestStep } from '../../format/plan';
import type { Members } from '../members';
import type { Execution } from '../execution';

const PAST_READS = 4;

export const isLeaseId = (name: string): boolean => /^-?\d+$/.test(name);

/** `created` has the names of the case's users, and the ids of its leases. */
export function finalReads(
  { used, cluster, sender }: Execution,
  { serving, recovered }: Members,
  allKeys: RequestOf<'range'>,
  created: ReadonlySet<string>,
): readonly Addressed[] {
  const ids = [...created].filter(isLeaseId);
  // Kubernetes never asks about a lease.
  const leases = sender.isKubernetes ? [] : ids;
  const users = [...created].filter((name) => !ids.includes(name) && name !== ROOT_ROLE);
  // On a live cluster, the list would have the leases of other clients.
  const listsLeases = leases.length > 0 && cluster.part === undefined;
  const atEach: readonly RequestStep[] = [
    allKeys,
    ...(listsLeases ? [{ f: 'leaseLeases', value: {} } as const] : []),
    ...(used.has('auth') ? users : []).flatMap((user) =>
      ['a', 'b', 'c'].map((key) => ({ ...op.range(key), user })),
    ),
  ];
  const once: readonly RequestStep[] = [
    ...Array.from({ length: PAST_READS }, (_, i) =>
      op.range(allKeys.key, { ...allKeys.value, revision: -2 - i }),
    ),
    ...leases.map((lease) => ({ f: 'leaseTimeToLive', value: { lease, keys: true } }) as const),
    ...users.flatMap((name) =>
      (['userGet', 'roleGet'] as const).map((f) => ({ f, value: { name } })),
    ),
  ];
  const last = [...recovered].findLast((one) => serving.includes(one)) ?? serving[0]!;
  return [
    ...serving.flatMap((member) => atEach.map((step) => ({ step, member }))),
    ...once.map((step) => ({ step, member: last })),
  ];
}
