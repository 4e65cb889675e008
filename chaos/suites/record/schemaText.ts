/** Uses the API's schema to find the message of a recorded field, and to print requests. */
import { allRpcs, ScalarType, type DescField, type DescMessage } from '../../../src/api/schema';
import type { Json } from '../sampleCalls/forms';

/** Returns the field of a call's response at a path such as `events.kv.key`, if there is one. */
export function fieldAt(rpc: string, path: string): DescField | undefined {
  const plain = (name: string): string => name.replaceAll('_', '').toLowerCase();
  let type = allRpcs.get(rpc)?.output;
  let field: DescField | undefined;
  // A path also has the names of oneofs, and of the details of a fact.
  for (const name of path.startsWith('after.') ? [] : path.split('.')) {
    field = type?.fields.find((one) => plain(one.name) === plain(name));
    type = field ? field.message : type;
  }
  return field;
}

/** Replaces the numbers of an enum with their names. A list has `-` for a default. */
export function valueText(field: DescField | undefined, text: string): string {
  const nameOf = (item: string): string =>
    field?.enum?.value[item === '-' ? 0 : Number(item)]?.name ?? item;
  return text.split(', ').map(nameOf).join(', ');
}

/** Prints a request of protobuf's JSON form, with its keys and values as text. */
export function requestText(type: DescMessage, request: Json): string {
  const textOf = ({ message, scalar }: DescField, value: unknown): string => {
    if (message) return requestText(message, value as Json);
    if (scalar === ScalarType.BYTES)
      return JSON.stringify(Buffer.from(value as string, 'base64').toString('latin1'));
    return scalar === ScalarType.STRING ? JSON.stringify(value) : `${value as string}`;
  };
  const parts = type.fields.flatMap((field) => {
    const value = request[field.name];
    if (value === undefined) return [];
    const text = [value].flat().map((item) => textOf(field, item));
    return `${field.name}: ${Array.isArray(value) ? `[${text.join(', ')}]` : text[0]}`;
  });
  return `{${parts.join(', ')}}`;
}
