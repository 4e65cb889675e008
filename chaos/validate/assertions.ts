/** How a probe says that its row does not work. Each of these errors ends the probe. */
import type { WatchEnd } from '../../src/client';
import { etcdErrors } from '../../src/client/etcdErrors';
import { noResponseCodes } from '../stage/session';

/** A request that the store rejected, or that got no response. */
export class RequestFailed extends Error {
  readonly isRejection: boolean;
  readonly reason: WatchEnd['reason'];

  constructor(failure: WatchEnd, prefix = '') {
    // The text of a timeout has times and ports, which would make two tables differ.
    const { code, error } = failure;
    const text = code === 'deadlineExceeded' ? 'timed out' : `${code}: ${error || 'no message'}`;
    super(prefix + (isRejection(failure) ? text : `no response (${text})`));
    this.reason = failure.reason;
    this.isRejection = isRejection(failure);
  }
}

/** The store has done nothing wrong, but the probe cannot observe its behaviour. */
export class Untestable extends Error {}

/** Whether the store rejected a request; etcd uses `unavailable` for some rejections too. */
export function isRejection({ code, error }: WatchEnd): boolean {
  return etcdErrors.get(error)?.isRejection === true || !noResponseCodes.has(code);
}

/** Returns undefined if the store rejects a request that a row can do without. */
export function ifSupported<T>(pending: Promise<T>): Promise<T | undefined> {
  return pending.catch((error: Error) =>
    error instanceof RequestFailed && error.isRejection ? undefined : Promise.reject(error),
  );
}

export function assertThat(condition: unknown, otherwise: string): asserts condition {
  if (!condition) throw new Error(otherwise);
}

/** Compares two values in their printed form. */
export function assertEqual(actual: unknown, expected: unknown, subject?: string): void {
  const [got, want] = [actual, expected].map((value) => printed(value) || 'nothing');
  assertThat(got === want, `${subject ? `${subject}: ` : ''}got ${got}; expected ${want}`);
}

/** Names only the fields that differ, since revisions and ids would change with each table. */
export function assertAlike(actual: unknown, expected: unknown, difference: string): void {
  const fields = [...new Set(differingFields(actual, expected, 'all fields'))];
  assertThat(fields.length === 0, `${difference} in ${fields.join(', ')}`);
}

function differingFields(one: unknown, other: unknown, name: string): readonly string[] {
  if (!one || !other || typeof one !== 'object' || typeof other !== 'object')
    return one === other ? [] : [name];
  return Object.keys({ ...one, ...other }).flatMap((key) =>
    differingFields(
      Reflect.get(one, key),
      Reflect.get(other, key),
      Array.isArray(one) ? name : key,
    ),
  );
}

function printed(value: unknown): string {
  if (typeof value === 'string') return value;
  return JSON.stringify(value, (_, field: unknown) =>
    typeof field === 'bigint' ? Number(field) : field,
  );
}
