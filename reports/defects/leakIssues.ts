/** The leaks of etcd, as part of the list in `upstreamIssues.ts`. */
import type { Symptom, UpstreamIssue } from './upstreamIssue';

/** The leak check has one id in `verify`, and another in `chaos memory`. */
function leaksOf(...roundTrips: readonly string[]): readonly Symptom[] {
  return ['memory-after-much-work', 'leaks'].flatMap((check) =>
    roundTrips.map((id) => ({ check, signature: `leak:${id}` })),
  );
}

export function signaturesOf({ checks }: UpstreamIssue): readonly string[] {
  return checks.flatMap((check) => (typeof check === 'string' ? [] : (check.signature ?? [])));
}

export const leakIssues: readonly UpstreamIssue[] = [
  {
    id: 'etcd-io/etcd#11495',
    title: 'A follower keeps memory for each lease that was ever granted',
    checks: leaksOf('LeaseGrant', 'leased-key', 'expired-lease'),
    allocations: /^lease\./,
    size: { bytes: 170 },
    trigger: 'client',
    isSentByKubernetes: true,
    fixedIn: ['3.4.6'],
  },
  {
    id: 'etcd-io/etcd#18704',
    formerId: 'etcd-io/etcd#18784',
    title: 'Abandoned watch streams leak goroutines',
    checks: [
      'abandoned-watch-streams',
      { check: 'leaks', signature: 'leak:abandoned-watch-streams' },
    ],
    size: { bytes: 90_000, objects: 520, goroutines: 1 },
    trigger: 'client',
    fixedIn: ['3.4.35', '3.5.17'],
  },
  {
    id: 'etcd:proxy-keeps-read-keys',
    title: 'The gRPC proxy keeps memory for each key that was ever read through it',
    checks: leaksOf('Range@proxy', 'Txn@proxy'),
    allocations: /^(?:cache|adt)\./,
    proxySize: { bytes: 450, objects: 8 },
    trigger: 'client',
    fixedIn: [],
  },
  {
    id: 'etcd:compacted-watches-are-kept',
    title: 'A watch that is canceled as compacted stays in memory until its client cancels it too',
    checks: leaksOf('compacted-watch', 'compacted-watch@proxy'),
    allocations: /^(?:\w+\.(?:new|server)?watch|v3rpc\.codec|etcdserverpb\.ResponseHeader)/i,
    size: { bytes: 420, objects: 4 },
    proxySize: { bytes: 2_400, objects: 20, goroutines: 1 },
    trigger: 'client',
    fixedIn: [],
  },
  {
    id: 'etcd:observe-queues-events',
    title: 'A member queues events without a limit for an Observe stream that is not read',
    checks: leaksOf('stalled-Observe'),
    size: { bytes: 400, objects: 7 },
    trigger: 'client',
    isSentByKubernetes: false,
    fixedIn: [],
  },
];
