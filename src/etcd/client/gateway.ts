/** Speaks the JSON of etcd's HTTP gateway, which maps each unary RPC to a POST. */
import { status as Status } from '@grpc/grpc-js';
import * as api from '../../api';
import { sendHttp, urlAt, type HttpOptions } from './http';
import { failure, type Failure } from './outcome';
import { isDefault } from './wire';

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

/** The RPCs whose responses can be read from JSON, with their messages. */
const responseTypes: Readonly<Record<string, { fromPartial(fields: object): object }>> = {
  Range: api.RangeResponse,
  Put: api.PutResponse,
  DeleteRange: api.DeleteRangeResponse,
  Txn: api.TxnResponse,
  Compact: api.CompactionResponse,
  LeaseGrant: api.LeaseGrantResponse,
  LeaseRevoke: api.LeaseRevokeResponse,
  LeaseTimeToLive: api.LeaseTimeToLiveResponse,
  LeaseLeases: api.LeaseLeasesResponse,
};

/** In these responses, every string is either bytes or a 64-bit number. */
function fieldsOf(json: unknown, name = ''): unknown {
  if (Array.isArray(json)) return json.map((item) => fieldsOf(item, name));
  if (typeof json === 'string')
    return /^(?:keys?|value)$/.test(name) ? Buffer.from(json, 'base64') : BigInt(json);
  if (typeof json !== 'object' || json === null) return json;
  const fields = Object.entries(json).map(([own, field]) => {
    const $case = own.replaceAll(/_(\w)/g, (_, letter: string) => letter.toUpperCase());
    const value = fieldsOf(field, $case);
    return name === 'responses' ? ['response', { $case, value }] : [$case, value];
  });
  return Object.fromEntries(fields);
}

/** Sends a unary request of the KV or Lease service, and returns its response or its failure. */
export async function callGateway(
  endpoint: string,
  rpc: string,
  request: unknown,
  options: HttpOptions,
): Promise<{ readonly response: object } | Failure> {
  const url = urlAt(`/v3/${gatewayPath(rpc)}`, endpoint, options.tls);
  try {
    const body = JSON.stringify(gatewayValue(request));
    const { status, text } = await sendHttp(url, { ...options, body });
    if (status === 404 && !text.startsWith('{'))
      return failure(Status.UNIMPLEMENTED, 'the gateway is not implemented', true);
    const json = JSON.parse(text) as { readonly code: Status; readonly message: string };
    if (status !== 200) return failure(json.code, String(json.message), true);
    return { response: responseTypes[rpc]!.fromPartial(fieldsOf(json) as object) };
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    return failure(Status.UNAVAILABLE, message, code !== 'ECONNREFUSED');
  }
}
