/** The descriptors of the API, for code that must cover every call and field without naming it. */
import {
  createFileRegistry,
  fromJson,
  toBinary,
  type DescMessage,
  type DescMethod,
  type JsonValue,
} from '@bufbuild/protobuf';
import { FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';

import * as api from '.';
import schema from './generated/schema.json';

export { ScalarType, type DescField, type DescMessage } from '@bufbuild/protobuf';

export interface Rpc extends DescMethod {
  readonly path: string;
  readonly responseDeserialize: (bytes: Buffer) => object;
}

// This edition has the wire format of proto3, but it also sends a field that is set to its default.
const file = schema.file.map((one) => ({ ...one, syntax: 'editions', edition: 'EDITION_2023' }));
const registry = createFileRegistry(fromJson(FileDescriptorSetSchema, { file }));

function rpcOf(method: DescMethod): Rpc {
  const generated = Reflect.get(api, `${method.parent.name}Service`) as Record<string, Rpc>;
  const path = `/${method.parent.typeName}/${method.name}`;
  return { ...method, ...Object.values(generated).find((one) => one.path === path)! };
}

/** Every call by its name, such as `Range`. */
export const allRpcs: ReadonlyMap<string, Rpc> = new Map(
  [...registry.files]
    .flatMap(({ services }) => services.flatMap(({ methods }) => methods))
    .map((method) => [method.name, rpcOf(method)]),
);

/** The names of all fields of all messages, as the schema spells them. */
export const fieldNames: ReadonlySet<string> = new Set(
  [...registry].flatMap((type) =>
    type.kind === 'message' ? type.fields.map(({ name }) => name) : [],
  ),
);

/** Encodes exactly the fields that a message has in protobuf's JSON form, even the empty ones. */
export function encodeJson(type: DescMessage, json: unknown): Buffer {
  const message = fromJson(type, json as JsonValue, { ignoreUnknownFields: true });
  return Buffer.from(toBinary(type, message));
}
