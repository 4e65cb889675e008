/** Asks a store what Kubernetes asks it before it sends any progress request. */
import { trustsProgress } from '../kubernetes';
import type { EtcdClient, RequestOptions } from './etcdClient';
import { isUnsupported } from './failureReason';
import { progressRequest } from './watchStream';

/** Returns undefined if the member has not said, so that the caller can ask again. */
export async function getsProgressRequests(
  client: EtcdClient,
  options: RequestOptions,
): Promise<boolean | undefined> {
  if (client.leftOut(progressRequest)) return false;
  const status = await client.status(options);
  if (status.type === 'ok') return trustsProgress(status.value.version);
  return isUnsupported(status) ? false : undefined;
}
