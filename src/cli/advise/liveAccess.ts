/** The addresses and credentials with which `advise` and a drill read a live cluster. */
import type { EndpointsOptions } from '../../../chaos/cluster/targets/live/endpoints';
import { UsageError } from '../../base/runtime/command/usageError';
import { parseTarget, withAccess, type AccessOptions } from '../verify/target';

export type LiveAccess = Pick<EndpointsOptions, 'urls' | 'tls' | 'user'>;

/** `text` has the form `endpoints:URL,URL`. Each URL of the result has a scheme. */
export function liveAccessOf(text: string, options: AccessOptions): LiveAccess {
  const target = withAccess(parseTarget(text), options);
  if (target.kind !== 'endpoints') throw new UsageError('endpoints must be client URLs');
  const { tls, user } = target;
  const urls = target.urls.map((url) => (url.includes('://') ? url : `http://${url}`));
  return { urls, ...(tls && { tls }), ...(user && { user }) };
}
