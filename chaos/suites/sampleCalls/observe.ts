/**
 * Turns a response into the fields of a fact. It hides what is new in every cluster, such as ids,
 * only to save reruns: the comparison finds any other field that varies.
 */
import { crc32 } from 'node:zlib';

import { fieldNames } from '../../../src/api/schema';
import { counted } from '../../../src/base/helpers/words';
import {
  denials,
  isUnsupported,
  plainMessage,
  reasonIn,
  type Failure,
} from '../../../src/etcd/client';
import type { WireCall } from '../../../src/etcd/client/wireTap';
import { withoutSecrets } from '../../../src/base/runtime/secrets';
import type { CallOutcome, Seen } from './seen';

type Message = Readonly<Record<string, unknown>>;

/** Replaces a value that depends on what the cluster has done before. */
export type Rewrite = (field: string, value: string) => string;

/** Stands for a value of which only the presence is recorded. */
export const SET = 'set';
const volatileFields = [
  /\.(?:clusterId|memberId|memberID|raft\w+|dbSize(?:InUse)?|token|members?\.(?:ID|name))$/,
  /^(?:Status\.leader|Hash\.hash|LeaseTimeToLive\.TTL)$/,
];
/** Even the presence of these depends on the size or the age of the database. */
const ignoredFields: Readonly<Record<string, readonly string[]>> = {
  Snapshot: ['blob', 'remainingBytes', 'version'],
  Status: ['storageVersion'],
};
/** The API does not specify the order of these lists. */
const unorderedFields = ['members', 'leases', 'keys', 'alarms', 'errors'];
/** Most values are shorter than this, and so than any secret or id that could be masked. */
const SHORT_LENGTH = 6;
const TEXT_LENGTH_MAX = 160;
const CUT = '... (checksum ';
/** The fields that `seenIn` has beyond `contentsOf`. Records of format 1 lack them. */
export const DETAIL = /^(?:refusal|empty|eventless|http)\./;

/** Removes secrets, and the paths, ports and random ids that a text may hold. */
export function stableText(text: string): string {
  if (text.length < SHORT_LENGTH) return text;
  return withoutSecrets(text)
    .replaceAll(/\/\S*-crucible-[\da-f-]{36}/g, 'DATA')
    .replaceAll(/(?<=\d|localhost):\d{4,5}\b/g, ':PORT')
    .replaceAll(/\b(?!922337203685477)[\da-f]{12,20}\b/g, 'ID');
}

/** A long text is compared and stored by its checksum. */
export function abridged(text: string): string {
  if (text.length <= TEXT_LENGTH_MAX || text.startsWith(CUT, TEXT_LENGTH_MAX)) return text;
  return `${text.slice(0, TEXT_LENGTH_MAX)}${CUT}${crc32(text).toString(16)})`;
}

export function withoutNumbers(text: string): string {
  return abridged(stableText(text).replaceAll(/\b\d[\d.]*/g, 'N'));
}

export function outcomeOf(error: Pick<Failure, 'code' | 'reason'> | undefined): CallOutcome {
  if (error === undefined) return 'served';
  if (denials.has(error.reason) || error.reason === 'staleToken') return 'denied';
  if (error.code === 'deadlineExceeded') return 'no response';
  return isUnsupported(error) ? 'unsupported' : 'rejected';
}

/** Returns the outcome of a call, and either its error or the fields of its response. */
export function contentsOf(call: WireCall, rewrite?: Rewrite): Seen {
  const fields = Object.entries(seenIn(call, rewrite)).filter(([field]) => !DETAIL.test(field));
  return Object.fromEntries(fields.map(([field, text]) => [field, abridged(text)]));
}

/** Returns all that a call has received. */
export function seenIn(call: WireCall, rewrite: Rewrite = (_, value) => value): Seen {
  const { rpc, http } = call;
  const messages = call.messages.map((one) => plainMessage(one, ignoredFields[rpc]) as Message);
  const [first = {}, ...later] = messages;
  const whole = later.reduce(merged, first) as Message;
  const { cancelReason, ...response } = whole;
  // A store rejects a watch in its response to the creation.
  const isRejectedWatch = response['created'] && response['canceled'] && later.length === 0;
  const reason = (cancelReason ?? '') as string;
  const error: Omit<Failure, 'type'> | undefined = isRejectedWatch
    ? { code: 'cancelled', error: reason, ...reasonIn(reason) }
    : call.error;
  const outcome = error || messages.length > 0 ? outcomeOf(error) : 'no response';
  if (outcome === 'no response') return { outcome };
  const seen: Record<string, string> = { outcome };
  const add = (prefix: string, message: unknown): void => {
    for (const [path, text] of fieldsOf(message, rpc, rewrite))
      seen[prefix + path.slice(rpc.length + 1)] = text;
  };
  if (error === undefined) add('', whole);
  else {
    const code = error.lacksCode ? 'unknown' : error.code;
    Object.assign(seen, { code, error: withoutNumbers(error.error) });
    add('refusal.', response);
  }
  for (const path of emptyMessagesIn(response)) seen[`empty${path}`] = '{}';
  // How often a store repeats such a response depends on timing.
  const eventless = later.filter(({ events }) => rpc === 'Watch' && events === undefined);
  const distinct = new Map(eventless.map((one) => [JSON.stringify(one), one]));
  if (distinct.size > 0) add('eventless.', { messages: [...distinct.values()] });
  return http ? { ...seen, ...seenInHttp(http, error === undefined) } : seen;
}

/** A decoder accepts two spellings of a name, but a client of the gateway may know only one. */
function seenInHttp({ status, text }: NonNullable<WireCall['http']>, isServed: boolean): Seen {
  const names = [...text.matchAll(/[{,]\s*"(\w+)"\s*:/g)].map(([, name]) => name!);
  const others = [...new Set(names)].filter((name) => !isServed || !fieldNames.has(name)).sort();
  return {
    'http.status': String(status),
    ...(others.length > 0 && {
      [isServed ? 'http.namesBeyondSchema' : 'http.errorNames']: others.join(', '),
    }),
  };
}

/** Returns the paths of the messages that are present, although they have no field. */
function emptyMessagesIn(value: object, path = ''): readonly string[] {
  return Object.entries(value).flatMap(([name, one]: [string, unknown]) => {
    const own = Array.isArray(value) ? path : `${path}.${name}`;
    if (typeof one !== 'object' || one === null) return [];
    return Object.keys(one).length === 0 ? own : emptyMessagesIn(one, own);
  });
}

/** Joins the messages of a stream, since timing decides how a store divides them. */
function merged(first: unknown, next: unknown): unknown {
  if (Array.isArray(first) && Array.isArray(next)) return first.concat(next);
  if (typeof first !== 'object' || typeof next !== 'object') return first ?? next;
  const fields = Object.entries(next!).map(([name, value]) => [
    name,
    merged((first as Message)[name], value),
  ]);
  return { ...first, ...(Object.fromEntries(fields) as Message) };
}

/** Flattens a value. A list gives its length, and one field for each field of its items. */
function fieldsOf(
  value: unknown,
  path: string,
  rewrite: Rewrite,
  fields = new Map<string, string>(),
): ReadonlyMap<string, string> {
  const name = path.slice(path.lastIndexOf('.') + 1);
  if (typeof value !== 'object') {
    const isVolatile = volatileFields.some((pattern) => pattern.test(path)) && value !== -1;
    return fields.set(path, isVolatile ? SET : stableText(rewrite(name, `${value as string}`)));
  }
  if (!Array.isArray(value)) {
    for (const [own, one] of Object.entries(value!))
      fieldsOf(one, `${path}.${own}`, rewrite, fields);
    return fields;
  }
  const items = value.map((item) => fieldsOf(item, path, rewrite));
  if (unorderedFields.includes(name))
    items.sort((a, b) => ([...a].join() < [...b].join() ? -1 : 1));
  fields.set(path, counted(items.length, 'item'));
  for (const column of new Set(items.flatMap((item) => [...item.keys()])))
    fields.set(column, items.map((item) => item.get(column) ?? '-').join(', '));
  return fields;
}
