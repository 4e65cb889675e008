/**
 * Takes a new store past revision 0. A store may start there, but in a request that number means
 * "the newest" or "no such key", so no test could name the state that it began with.
 */
import { ROOT } from '../../../src/etcd/kubernetes';
import { create, get, remove } from '../../../src/etcd/kubernetes/requests';
import { clientOf } from './storeClient';
import type { RunningCluster } from './target';
import { FIRST_CONTACT_MS } from './memberProbe';

const KEY = `${ROOT}first/revision`;

/** Every store takes the writes of Kubernetes. If one fails, the tests report the cause. */
export async function leaveRevisionZero(cluster: RunningCluster): Promise<void> {
  using client = clientOf(cluster, { timeoutMs: FIRST_CONTACT_MS });
  const first = await client.send(get(KEY));
  if (first.type !== 'ok' || first.revision !== 0) return;
  await client.send(create(KEY, '1'));
  const read = await client.send(get(KEY));
  if (read.type === 'ok') await client.send(remove(KEY, read.value.kvs[0]?.mod ?? 0));
}
