/** One check per side effect that `verify` and `chaos` must not have on a live cluster. */
import type { StoreState } from './storeState';

/** Allowed database growth, including the application's: a tenth of etcd's default quota. */
export const GROWTH_BYTES_MAX = 200 * 2 ** 20;

/** gRPC methods that change more than keys and leases, as named in etcd's metrics. */
const adminMethods = [
  'Compact',
  'Defragment',
  'MoveLeader',
  'Downgrade',
  'MemberAdd',
  'MemberRemove',
  'MemberUpdate',
  'MemberPromote',
  'AuthEnable',
  'AuthDisable',
  'UserAdd',
  'UserDelete',
  'UserChangePassword',
  'UserGrantRole',
  'UserRevokeRole',
  'RoleAdd',
  'RoleDelete',
  'RoleGrantPermission',
  'RoleRevokePermission',
];

const EXAMPLES_MAX = 3;

export interface SideEffectCheck {
  readonly name: string;
  /** The side effect that was found; undefined if the check passed. */
  readonly problem: string | undefined;
}

/** Observations of the cluster and its application before and after one or more runs. */
export interface ClusterObservations {
  readonly before: StoreState;
  readonly after: StoreState;
  readonly requestsBefore: ReadonlyMap<string, number>;
  readonly requestsAfter: ReadonlyMap<string, number>;
  readonly watchesBefore: number | undefined;
  readonly watchesAfter: number | undefined;
  /** The application's own puts and lease renewals that failed. */
  readonly failures: readonly string[];
  readonly unreadable: readonly string[];
  readonly missedEvents: readonly string[];
  /** Keys written that are neither the application's nor under `crucible/`. */
  readonly strayKeys: readonly string[];
}

/** Lists the first few problems and counts the rest; undefined if there are none. */
export function summarizeProblems(problems: readonly string[]): string | undefined {
  if (problems.length === 0) return undefined;
  const more = problems.length - EXAMPLES_MAX;
  return problems.slice(0, EXAMPLES_MAX).join('; ') + (more > 0 ? `; and ${more} more` : '');
}

function difference(before: readonly string[], after: readonly string[]): string | undefined {
  const oldIds = new Set(before);
  const newIds = new Set(after);
  return summarizeProblems([
    ...after.filter((id) => !oldIds.has(id)).map((id) => `new: ${id}`),
    ...before.filter((id) => !newIds.has(id)).map((id) => `gone: ${id}`),
  ]);
}

export function checksOf(evidence: ClusterObservations): readonly SideEffectCheck[] {
  const { before, after, requestsBefore, requestsAfter } = evidence;
  const check = (name: string, problem: string | undefined): SideEffectCheck => ({ name, problem });
  const adminRequests = adminMethods.flatMap((method) => {
    const count = (requestsAfter.get(method) ?? 0) - (requestsBefore.get(method) ?? 0);
    return count > 0 ? [`${method}, ${count} times`] : [];
  });
  const diverged = new Set(after.revisions).size > 1 || new Set(after.hashes).size > 1;
  const grownBytes = after.databaseBytes - before.databaseBytes;
  return [
    check(
      'the members hold the same data',
      diverged ? `revisions ${after.revisions.join(', ')}; ${after.hashes.join(', ')}` : undefined,
    ),
    check(
      'nothing was compacted',
      after.compactRevision === before.compactRevision
        ? undefined
        : `compact revision ${after.compactRevision}, was ${before.compactRevision}`,
    ),
    check('each old revision can be read', summarizeProblems(evidence.unreadable)),
    check('no request of the application failed', summarizeProblems(evidence.failures)),
    check('watches got each event once and in order', summarizeProblems(evidence.missedEvents)),
    check('no key was written outside of crucible/', summarizeProblems(evidence.strayKeys)),
    check('the keys are those of the application', difference(before.keys, after.keys)),
    check('no lease is left, none is gone', difference(before.leases, after.leases)),
    check(
      'no watch is left open',
      evidence.watchesAfter === evidence.watchesBefore
        ? undefined
        : `${evidence.watchesAfter} watches, were ${evidence.watchesBefore}`,
    ),
    check('no alarm was raised', difference(before.alarms, after.alarms)),
    check(
      'members, users and roles are the same',
      difference(
        [...before.members, ...before.users, ...before.roles],
        [...after.members, ...after.users, ...after.roles],
      ),
    ),
    check('no administrative request was sent', summarizeProblems(adminRequests)),
    check(
      `the database grew by less than ${GROWTH_BYTES_MAX / 2 ** 20} MiB`,
      grownBytes < GROWTH_BYTES_MAX ? undefined : `${Math.round(grownBytes / 2 ** 20)} MiB`,
    ),
  ];
}
