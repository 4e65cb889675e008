/** Finds out whether a store has etcd's HTTP gateway, to which a script can send with curl. */

const PROBE_LIMIT_MS = 5_000;

/** Without the gateway, a script can send only what etcdctl can. */
export async function servesGateway(clientUrl: string): Promise<boolean> {
  try {
    const signal = AbortSignal.timeout(PROBE_LIMIT_MS);
    const headers = { connection: 'close' };
    const body = '{"key":"eA=="}';
    const request = { method: 'POST', headers, body, redirect: 'error', signal } as const;
    const response = await fetch(new URL('/v3/kv/range', clientUrl), request);
    return 'header' in ((await response.json()) as object);
  } catch {
    return false;
  }
}
