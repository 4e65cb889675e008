/** Fake stores with a defect, each with the check that it must fail, or with a missing feature. */
import { status } from '@grpc/grpc-js';
import type { RangeRequest, TxnResponse } from '../../../src/api';
import { toWire } from '../../../src/etcd/client';
import type { ResponseWithHeader, StoreDefect } from './faultyStore';
import { forKubernetesOnly, kubernetesDefects } from './kubernetesDefects';
import { everyNth, header, defineDefect, withRevision, type NamedDefect } from './namedDefect';
import { watchDefects } from './watchDefects';

const isLinearizableRead = ({ revision, serializable }: RangeRequest): boolean =>
  revision === 0n && !serializable;

const noDefect: StoreDefect = {};
const kvDefects: readonly NamedDefect[] = [
  defineDefect('serves stale reads', 'register', staleReads(), 'linearizable'),
  defineDefect('loses writes', 'kv', lostWrites(), 'linearizable'),
  defineDefect(
    'hides acknowledged writes',
    'register',
    {
      range: async (request, next) => {
        if (!isLinearizableRead(request)) return next(request);
        const { header: now } = await next(request);
        return { ...(await next({ ...request, revision: cappedRev(now!.revision) })), header: now };
      },
    },
    'durable',
  ),
  defineDefect(
    'reports decreasing revisions',
    'register',
    { any: oldRevisions() },
    'revisions',
    'revisions-cluster',
  ),
  defineDefect(
    'omits response headers',
    'register',
    { any: (response) => ({ ...response, header: undefined }) },
    'headers',
  ),
  defineDefect(
    'applies a transaction non-atomically',
    'txn',
    {
      txn: async (request, next) => {
        const isMultiOp = request.compare.length === 0 && request.success.length > 1;
        if (!isMultiOp) return next(request);
        const parts = [];
        for (const operation of request.success) {
          parts.push(await next({ compare: [], success: [operation], failure: [] }));
        }
        const responses = parts.flatMap((part) => part.responses);
        return { ...parts.at(-1)!, succeeded: true, responses };
      },
    },
    'linearizable',
  ),
  defineDefect(
    'responds with the results of another transaction',
    'txn',
    wrongResults(),
    'response-shape',
  ),
  defineDefect(
    'ignores comparisons',
    'coordination',
    { txn: (request, next) => next({ ...request, compare: [] }) },
    'lock-exclusive',
  ),
  defineDefect(
    'does not track key versions',
    'txn',
    {
      range: async (request, next) => {
        const response = await next(request);
        return { ...response, kvs: response.kvs.map((kv) => ({ ...kv, version: 1n })) };
      },
    },
    'linearizable',
    'serializable',
  ),
  defineDefect(
    'ignores the revision of a read',
    'txn',
    { range: (request, next) => next({ ...request, revision: 0n }) },
    'serializable',
  ),
  defineDefect(
    'drops keys from serializable reads',
    'txn',
    {
      range: async (request, next) => {
        const response = await next(request);
        return request.serializable ? { ...response, kvs: response.kvs.slice(1) } : response;
      },
    },
    'serializable',
  ),
  defineDefect(
    'counts only the keys that it returns',
    'txn',
    {
      range: async (request, next) => {
        const response = await next(request);
        return { ...response, count: BigInt(response.kvs.length), more: false };
      },
    },
    'linearizable',
  ),
  {
    name: 'has a member with different data',
    workload: 'register',
    members: [
      noDefect,
      {
        hashKv: async (request, next) => {
          const response = await next(request);
          return { ...response, hash: response.hash + 1 };
        },
      },
    ],
    failingChecks: ['agree'],
  },
];

/** Serves every fifth linearizable read from an older revision. */
function staleReads(): StoreDefect {
  const isStale = everyNth(5);
  return {
    range: async (request, next) => {
      if (!isLinearizableRead(request) || !isStale()) return next(request);
      const { header: now } = await next(request);
      const revision = now!.revision > 6n ? now!.revision - 5n : 0n;
      return next({ ...request, revision });
    },
  };
}

/** Every fifth transaction is applied, but gets the results of the one before it. */
function wrongResults(): StoreDefect {
  const isMixedUp = everyNth(5);
  let previous: TxnResponse | undefined;
  return {
    txn: async (request, next) => {
      const response = await next(request);
      const wrongResponse = previous ?? response;
      previous = response;
      return isMixedUp() ? { ...wrongResponse, header: response.header } : response;
    },
  };
}

/** Acknowledges every tenth put without applying it. */
function lostWrites(): StoreDefect {
  const isLost = everyNth(10);
  return {
    put: async (request, next, store) => {
      if (!isLost()) return next(request);
      const read = { ...toWire.range(''), key: request.key };
      const { header: now } = await store.range(read);
      return { header: header(now!.revision + 1n), prevKv: undefined };
    },
  };
}

/** Returns the revision to serve reads from: never later than 20, so later writes are hidden. */
function cappedRev(revision: bigint): bigint {
  return revision > 20n ? 20n : 0n;
}

/** Puts an old revision into every ninth response header. */
function oldRevisions(): (response: ResponseWithHeader) => ResponseWithHeader {
  const isOld = everyNth(9);
  return (response) =>
    isOld()
      ? withRevision(response, (revision) => (revision > 9n ? revision - 8n : revision))
      : response;
}

const leaseDefects: readonly NamedDefect[] = [
  defineDefect(
    'expires leases too early',
    'coordination',
    {
      leaseGrant: async (request, next, store) => {
        const grant = await next(request);
        setTimeout(() => void store.leaseRevoke({ ID: grant.ID }).catch(() => undefined), 400);
        return grant;
      },
    },
    'lease-alive',
  ),
  defineDefect(
    'expires unrenewed leases at half their TTL',
    'coordination',
    earlyExpiry(),
    'lease-alive',
  ),
  defineDefect('never expires leases', 'coordination', { leasesEnd: false }, 'lease-expires'),
  defineDefect(
    'attaches no keys to leases',
    'coordination',
    { put: (request, next) => next({ ...request, lease: 0n }) },
    'lease-attached',
    'lease-revoked',
    'lease-expires',
  ),
  defineDefect(
    'revokes no leases',
    'coordination',
    {
      leaseRevoke: (_, __, store) =>
        store.range(toWire.range('x')).then((response) => ({ header: response.header })),
    },
    'lease-revoked',
  ),
  defineDefect(
    'reports a live lease as expired',
    'coordination',
    {
      leaseKeepAlive: async (request, next) => ({ ...(await next(request)), TTL: 0n }),
    },
    'lease-alive',
  ),
];

/** Revokes a lease half its TTL after the last renewal. */
function earlyExpiry(): StoreDefect {
  const timers = new Map<bigint, NodeJS.Timeout>();
  return {
    leaseGrant: async (request, next, store) => {
      const grant = await next(request);
      const revoke = (): void => void store.leaseRevoke({ ID: grant.ID }).catch(() => undefined);
      timers.set(grant.ID, setTimeout(revoke, Number(grant.TTL) * 500));
      return grant;
    },
    leaseKeepAlive: (request, next) => {
      timers.get(request.ID)?.refresh();
      return next(request);
    },
  };
}

export const defects: readonly NamedDefect[] = [
  ...watchDefects,
  ...kvDefects,
  ...leaseDefects,
  ...kubernetesDefects,
];

function rejectWith(details: string): () => Promise<never> {
  return () => Promise.reject(Object.assign(new Error(details), { code: status.UNKNOWN, details }));
}

/** Correct stores that lack a feature or are slow or flaky. */
export const limitedStores: readonly (Omit<NamedDefect, 'failingChecks'> & {
  /** Checks that must be skipped, each with a pattern for its reason. */
  readonly skipped: Readonly<Record<string, RegExp>>;
})[] = [
  {
    name: 'has no watches',
    workload: 'register',
    members: [{ without: ['WatchService'] }],
    skipped: { 'watch-reliable': /does not support watches: unimplemented/ },
  },
  {
    name: 'has no leases',
    workload: 'coordination',
    members: [{ without: ['LeaseService'] }],
    skipped: {
      'lease-alive': /does not support leaseGrant: unimplemented/,
      'lock-exclusive': /does not support acquire: unimplemented/,
      exercised: /the store does not support acquire/,
    },
  },
  {
    name: 'does not support HashKV',
    workload: 'register',
    members: [{ without: ['hashKv'] }, { hashKv: rejectWith('hash kv is not supported') }],
    skipped: {},
  },
  {
    name: 'has no maintenance calls',
    workload: 'kv',
    members: [{ without: ['MaintenanceService', 'ClusterService'] }],
    skipped: {},
  },
  {
    name: 'responds slowly',
    workload: 'register',
    members: [{ any: (response) => new Promise((resolve) => setTimeout(resolve, 150, response)) }],
    skipped: {},
  },
  {
    name: 'closes watch streams frequently',
    workload: 'register',
    members: [{ watch: () => ({ responsesMax: 3 }) }],
    skipped: {},
  },
  {
    name: 'serves only Kubernetes',
    workload: 'kubernetes',
    members: [forKubernetesOnly],
    skipped: { exercised: /the store does not support .*rangeStream/ },
  },
  {
    name: 'has no defect',
    workload: 'coordination',
    members: [noDefect, noDefect],
    skipped: {},
  },
];
