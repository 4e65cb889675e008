/** Writes protobuf messages as the JSON of etcd's HTTP gateway, which curl can send. */
import { isDefault } from '../../src/client';

/** The paths below `/v3` that are not the last words of the method's name in lower case. */
const irregularPaths: Readonly<Record<string, string>> = {
  Compact: 'kv/compaction',
  Watch: 'watch',
  MoveLeader: 'maintenance/transfer-leadership',
  Authenticate: 'auth/authenticate',
  UserChangePassword: 'auth/user/changepw',
};

const regularPaths: readonly (readonly [RegExp, string])[] = [
  [/^(Range|Put|DeleteRange|Txn)$/, 'kv/$1'],
  [/^(Lease|Auth)(\w+)$/, '$1/$2'],
  [/^Member(\w+)$/, 'cluster/member/$1'],
  [/^(User|Role)([A-Z][a-z]+)\w*$/, 'auth/$1/$2'],
  [/^(Lock|Unlock)$/, 'lock/$1'],
  [/^(Campaign|Proclaim|Leader|Observe|Resign)$/, 'election/$1'],
  [/^(Alarm|Status|Defragment|Hash|HashKV|Snapshot|Downgrade)$/, 'maintenance/$1'],
];

const PROBE_LIMIT_MS = 5_000;

/** Asks whether a store has the gateway. Without it, a script can send only what etcdctl can. */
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

export function gatewayPath(rpc: string): string | undefined {
  const rule = regularPaths.find(([pattern]) => pattern.test(rpc));
  return irregularPaths[rpc] ?? (rule && rpc.replace(...rule).toLowerCase());
}

/** etcd's protobuf files spell these fields in camel case. */
const CAMEL_CASE = /[A-Z]{2}|^(?:isLearner|permType|hashedPassword|authRevision)$/;

const enumNames: Readonly<Record<string, readonly string[]>> = {
  type: ['PUT', 'DELETE'],
  permType: ['READ', 'WRITE', 'READWRITE'],
  alarm: ['NONE', 'NOSPACE', 'CORRUPT'],
};

/** Converts a message, without its headers and without the fields that have default values. */
export function gatewayValue(value: unknown): unknown {
  if (Buffer.isBuffer(value)) return value.toString('base64');
  if (Array.isArray(value)) return value.map(gatewayValue);
  if (typeof value === 'bigint') return String(value);
  if (typeof value !== 'object' || value === null) return value;
  const fields = Object.entries(value)
    .filter(([name, field]) => name !== 'header' && !isDefault(field))
    .map(([own, field]: [string, unknown]) => {
      const choice = field as { readonly $case?: string; readonly value: unknown };
      const name = choice.$case ?? own;
      const key = CAMEL_CASE.test(name) ? name : name.replaceAll(/[A-Z]/g, '_$&').toLowerCase();
      const named = typeof field === 'number' ? enumNames[name]?.[field] : undefined;
      return [key, named ?? gatewayValue(choice.$case ? choice.value : field)] as const;
    });
  return Object.fromEntries(fields);
}
