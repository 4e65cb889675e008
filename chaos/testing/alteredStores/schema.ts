/** Reads the protobuf files of the API, and visits the fields of a decoded message by them. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { packageDirectory } from '../../../src/base/runtime/packageDirectory';
import { rpcDefinitions, type RpcName } from '../../plans/execute/checking/responseFields';

export type Message = Record<string, unknown>;

export interface Field {
  /** As in the protobuf file: `range_end`. */
  readonly name: string;
  readonly type: string;
  readonly isList: boolean;
  /**
   * `RangeRequest.limit`. A message that many others hold is named by its place:
   * `PutResponse.prev_kv.version`.
   */
  readonly path: string;
}

const text = ['rpc', 'kv', 'auth', 'lock', 'election']
  .map((name) => readFileSync(join(packageDirectory(), `src/api/proto/${name}.proto`), 'utf8'))
  .join('\n')
  .replaceAll(/\/\/.*/g, '');
const sharedTypes = ['KeyValue', 'ResponseHeader', 'Member'];

const messages = new Map(
  [...text.matchAll(/^message (\w+) \{(\}|[^]*?^\})/gm)].map(([, message, body]) => {
    const fields = [...body!.matchAll(/(repeated )?(?:\w+\.)?(\w+) (\w+) = \d+;/g)];
    return [
      message!,
      fields.map(([, list, type, name]) => ({ name: name!, type: type!, isList: !!list })),
    ];
  }),
);

export const calls = new Map(
  Object.entries(rpcDefinitions).map(([rpc, { path }]) => {
    const [, service, name] = /\.(\w+)\/(\w+)/.exec(path) ?? [];
    const signature = new RegExp(
      String.raw`rpc ${name}\((?:stream )?(\w+)\)\s+returns \((?:stream )?(\w+)`,
    );
    const [, request, response] = signature.exec(text) ?? [];
    return [rpc as RpcName, { name: `${service}.${name}`, request: request!, response: response! }];
  }),
);

function fieldsOf(type: string, parent?: Field): readonly Field[] {
  const owner = parent && sharedTypes.includes(type) ? parent.path : type;
  return (messages.get(type) ?? []).map((field) => ({ ...field, path: `${owner}.${field.name}` }));
}

export function isMessage({ type }: Field): boolean {
  return messages.has(type);
}

/** Returns each field that a message can have, at any depth. */
export function allFieldsOf(type: string): readonly Field[] {
  const fields = new Map(fieldsOf(type).map((field) => [field.path, field]));
  for (const field of fields.values())
    for (const inner of fieldsOf(field.type, field)) fields.set(inner.path, inner);
  return [...fields.values()];
}

/** Replaces the value of each field, at any depth. Undefined clears a field. */
export function rewrite(
  message: Message,
  type: string,
  change: (value: unknown, field: Field) => unknown,
  parent?: Field,
): void {
  for (const field of fieldsOf(type, parent)) {
    const name = field.name.replaceAll(/_(\w)/g, (_, letter: string) => letter.toUpperCase());
    const union = Object.keys(message).find((key) => (message[key] as Message)?.['$case'] === name);
    if (union === undefined && !(name in message)) continue;
    const old = union ? (message[union] as Message)['value'] : message[name];
    const value = change(old, field);
    if (union) message[union] = value === undefined ? undefined : { $case: name, value };
    else message[name] = value ?? defaultLike(old);
    for (const inner of isMessage(field) ? [value ?? []].flat() : [])
      rewrite(inner as Message, field.type, change, field);
  }
}

function defaultLike(value: unknown): unknown {
  if (Buffer.isBuffer(value)) return Buffer.alloc(0);
  if (Array.isArray(value)) return [];
  return ({ bigint: 0n, number: 0, boolean: false, string: '' } as Message)[typeof value];
}
