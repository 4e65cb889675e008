/** Finds out whether a store has etcd's HTTP gateway, to which a script can send with curl. */
import type { TlsOptions } from '../../src/etcd/client';
import { sendHttp, urlAt } from '../../src/etcd/client/http';

const PROBE_LIMIT_MS = 5_000;

/** Without the gateway, a script can send only what etcdctl can. */
export async function servesGateway(clientUrl: string, tls?: TlsOptions): Promise<boolean> {
  try {
    const signal = AbortSignal.timeout(PROBE_LIMIT_MS);
    const request = { tls, body: '{"key":"eA=="}', timeoutMs: PROBE_LIMIT_MS, signal };
    const { text } = await sendHttp(urlAt('/v3/kv/range', clientUrl, tls), request);
    return 'header' in (JSON.parse(text) as object);
  } catch {
    return false;
  }
}
