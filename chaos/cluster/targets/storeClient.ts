/**
 * The only place that creates clients of a running cluster (`tidy.test.ts` enforces this), so that
 * each has the credentials and, on a live cluster, the filter that confines it to the run's keys.
 */
import { EtcdClient, type EtcdClientOptions } from '../../../src/etcd/client';
import type { RunningCluster, StoreAccess } from './target';
import { bothTaps, type WireTap } from '../../../src/etcd/client/wireTap';

type ClientOptions = Omit<EtcdClientOptions, 'endpoints' | keyof StoreAccess>;

/** Creates a client for the given client URLs. */
export function storeClient(
  endpoints: readonly string[],
  access: StoreAccess,
  options: ClientOptions = {},
): EtcdClient {
  return new EtcdClient({ ...options, ...access, endpoints });
}

/** Creates a client for all members. Endpoint indexes follow the order of `members()`. */
export function clientOf(
  cluster: Pick<RunningCluster, 'members' | 'access'>,
  options: ClientOptions = {},
  tap?: WireTap,
): EtcdClient {
  const { access } = cluster;
  const endpoints = cluster.members().map(({ clientUrl }) => clientUrl);
  return storeClient(
    endpoints,
    tap ? { ...access, tap: bothTaps(access.tap, tap) } : access,
    options,
  );
}
