/**
 * The requests that the Kubernetes apiserver sends: concurrent writers, readers and compactors, and
 * informers that list and watch (see `src/etcd/kubernetes`). Two compactors compete if compaction
 * is allowed; otherwise they only read. The workload sends only requests that Kubernetes sends, and
 * checks only guarantees that Kubernetes relies on.
 */
import {
  Compactor,
  oncePerInterval,
  resourceRange,
  resources,
  ObjectReader,
  ObjectWriter,
  type Draw,
  type KubernetesClient,
} from '../../../../src/etcd/kubernetes';
import type { GeneratorOptions, Workload } from '../workload';
import { Informers } from './informers';

/** The shortest TTL that etcd grants with its default election timeout. */
const TTL_SECONDS = 2;
/** Grace period for a Kubernetes Event to expire, added to two TTLs after the last fault. */
const OUTLIVE_MS = 2_500;
/** One in this many secrets is large; fewer on a shared store, to spare its quota. */
const LARGE_ONE_IN = 40;
const LARGE_ONE_IN_SHARED = 1_000;
/** Interval between compaction rounds; Kubernetes uses five minutes. */
const COMPACT_EVERY_MS = 3_000;

type Role = 'writer' | 'reader' | 'compactor';
/** The client roles that every run needs. Compactors read between their compactions. */
const requiredRoles: readonly Role[] = ['writer', 'compactor', 'writer', 'compactor'];
const roles: readonly Role[] = [...requiredRoles, 'reader'];
const extraRoles: readonly Role[] = ['writer', 'reader', 'writer'];

/** If there are fewer clients than roles, one client alternates between several roles. */
function clientOf(options: GeneratorOptions): KubernetesClient {
  const { client, clientCount } = options;
  const { length } = requiredRoles;
  if (clientCount >= length) return roleClientOf(options);
  const actors = [...requiredRoles.keys()]
    .filter((role) => Math.floor((role * clientCount) / length) === client)
    .map((role) => roleClientOf({ ...options, client: role }));
  let turn = 0;
  return {
    next: () => actors[++turn % actors.length]!.next(),
    observe: (request, completion) => actors[turn % actors.length]!.observe(request, completion),
  };
}

function roleClientOf(options: GeneratorOptions): KubernetesClient {
  const { random, client, isShared = false, mayCompact = !isShared } = options;
  const draw: Draw = (n) => random.integer(n);
  const role = roles[client] ?? extraRoles[client % extraRoles.length]!;
  if (role === 'writer') {
    return new ObjectWriter({
      draw,
      name: `w${client}`,
      eventTtlSeconds: TTL_SECONDS,
      largeOneIn: isShared ? LARGE_ONE_IN_SHARED : LARGE_ONE_IN,
    });
  }
  if (role !== 'compactor' || !mayCompact) return new ObjectReader(draw);
  return new Compactor(
    draw,
    oncePerInterval(COMPACT_EVERY_MS, () => performance.now()),
  );
}

export function kubernetesWorkload(): Workload {
  const lists = resources.map(resourceRange);
  return {
    name: 'kubernetes',
    property: 'Lists, watches and conditional writes are as consistent as Kubernetes requires',
    vocabulary: 'kubernetes',
    needs: [],
    keys: lists.map(({ key }) => key),
    lists,
    compacts: true,
    demands: ['kubernetes'],
    leaseOutliveMsMax: OUTLIVE_MS,
    restMs: 2 * TTL_SECONDS * 1_000 + OUTLIVE_MS + 1_000,
    generator: clientOf,
    watch: (options) => new Informers(options),
    finalReads: () => lists.map(({ key, end }) => ({ f: 'range', key, value: { end } })),
  };
}
