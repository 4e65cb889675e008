/** Calls a store through its `request` method, or through methods named after the operations. */

import { TestMistake } from './testMistake';
import type { OperationResponse, Request, ModelOperations } from './vocabulary';

/** Throw this from a store or client when a request definitely had no effect and never will. */
export class Refused extends Error {
  override readonly name = 'Refused';
}

/** Creates an error of the simulation without a stack, which would be useless and is costly. */
export function withoutStack(Type: new (message: string) => Error, message: string): Error {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  const error = new Type(message);
  Error.stackTraceLimit = stackTraceLimit;
  return error;
}

/** Compares by name, since a test may load a second copy of this package. */
export function isRefused(error: unknown): boolean {
  return (error as Partial<Error> | null | undefined)?.name === 'Refused';
}

type Method = (...args: unknown[]) => unknown;

interface RequestTarget {
  readonly request?: (client: number, request: Request) => unknown;
  readonly client?: (client: number) => object;
}

/** Sends a request to the store and returns the result, or a promise of it. */
export type SendRequest = (client: number, request: Request) => unknown;

export function requestSenderOf(store: unknown, vocabulary: ModelOperations): SendRequest {
  if ((typeof store !== 'object' && typeof store !== 'function') || store === null) {
    throw new TestMistake(
      `start must return the store or its client, an object with methods; got ${String(store)}`,
    );
  }
  const { request, client } = store as RequestTarget;
  if (typeof request === 'function')
    return (id, storeRequest) => request.call(store, id, storeRequest);
  const clients = new Map<number, object>();
  const clientOf = (id: number): object => {
    if (typeof client !== 'function') return store;
    const instance = clients.get(id) ?? client.call(store, id);
    clients.set(id, instance);
    return instance;
  };
  return (id, storeRequest) => callMethod(clientOf(id), storeRequest, vocabulary);
}

export function callMethod(target: object, request: Request, vocabulary: ModelOperations): unknown {
  const method = (target as Readonly<Record<string, unknown>>)[request.f];
  if (typeof method !== 'function') {
    throw new TestMistake(
      `the client has no method "${request.f}": list the operations that it supports, as in ` +
        `operations: { ${request.f}: ... }, or add a method request(client, { f, key, value })`,
    );
  }
  return (method as Method).apply(target, [...vocabulary.argumentsOf(request)]);
}

/** Maps an error to an outcome: failed for `Refused`, otherwise indeterminate. */
export function responseOfError(error: unknown): OperationResponse {
  const text = error instanceof Error ? error.message : String(error);
  return { outcome: isRefused(error) ? 'fail' : 'info', error: text };
}

const bugErrorNames = new Set(['TypeError', 'ReferenceError', 'SyntaxError', 'AssertionError']);

/** Like `responseOfError`, for an in-process store, where some error types always mean a bug. */
export function responseOfInProcessError(error: unknown): OperationResponse {
  const response = responseOfError(error);
  const name = error instanceof Error ? error.name : '';
  return bugErrorNames.has(name) ? { ...response, defect: errorText(error) } : response;
}

/** ANSI colour codes, which test frameworks put into error messages. */
// oxlint-disable-next-line no-control-regex
const COLOURS = /\u001b\[[\d;]*m/g;

/** Formats an error with the line of the store that threw it, since traces show no stack. */
export function errorText(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const frames = (error.stack ?? '').split('\n').filter((line) => /^ +at /.test(line));
  const frame = frames.find((line) => !/node:|node_modules|native\)|<anonymous>\)$/.test(line));
  const text = `${error.name}: ${error.message.replaceAll(COLOURS, '')}`;
  return [text, ...(frame === undefined ? [] : [frame.trim()])].join(' ');
}

export function isPromise<T>(value: T | Promise<T>): value is Promise<T> {
  return typeof (value as Partial<Promise<T>> | undefined)?.then === 'function';
}
