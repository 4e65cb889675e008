/**
 * Checks a TLS Redis's certificate before the queue connects. The Redis client would retry an
 * untrusted one forever, and crash the process with a stack trace when it is closed.
 */
import { once } from 'node:events';
import { isIP } from 'node:net';
import { connect } from 'node:tls';

import { bareHost } from '../../../base/helpers/hosts';
import { UsageError } from '../../../base/runtime/command/usageError';

const CONNECT_LIMIT_MS = 10_000;

/** Throws UsageError if Redis's certificate is untrusted. An unavailable Redis is not an error. */
export async function requireTrusted(url: string): Promise<void> {
  if (!url.startsWith('rediss://') || !URL.canParse(url)) return;
  const { hostname, port } = new URL(url);
  const host = bareHost(hostname);
  const socket = connect({
    host,
    port: Number(port || 6379),
    ...(!isIP(host) && { servername: host }),
  });
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.timeout(CONNECT_LIMIT_MS) });
  } catch (error) {
    if (!socket.authorizationError) return;
    // Keep only the first clause, since newer versions of Node append advice of their own.
    const [reason] = (error as Error).message.split(';');
    throw new UsageError(
      `the certificate of Redis at ${hostname} is not trusted: ${reason}. ` +
        'NODE_EXTRA_CA_CERTS=FILE adds your own CA',
    );
  } finally {
    socket.destroy();
  }
}
