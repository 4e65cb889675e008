/** The errors that end a row, and say that its behaviour does not work. */
import { isUnsupported, type WatchEnd } from '../../../src/etcd/client';
import { etcdErrors } from '../../../src/etcd/client/etcdErrors';
import { isNotLeader } from '../../../src/etcd/client/leaderRoute';
import { noResponseCodes } from '../../stage/session';

const internalCodes = ['internal', 'unknown', 'dataLoss'];
/** A plain error of Go has the code `unknown`, so only its text shows a missing feature. */
const LACKS = /support|implement/i;

/** A request that the store rejected, or that got no response. */
export class RequestFailed extends Error {
  readonly isRejection: boolean;
  /** Whether the store says that it lacks the call or the option. */
  readonly isUnsupported: boolean;
  /** Whether the store has failed, as opposed to declining the request. */
  readonly isInternal: boolean;
  /** Whether the member has declined only because it does not lead. */
  readonly isOfFollower: boolean;
  readonly code: WatchEnd['code'];
  readonly reason: WatchEnd['reason'];

  constructor(failure: WatchEnd, prefix = '') {
    // The text of a timeout has times and ports, which would make two tables differ.
    const { code, error } = failure;
    const text = code === 'deadlineExceeded' ? 'timed out' : `${code}: ${error || 'no message'}`;
    super(prefix + (isRejection(failure) ? text : `no response (${text})`));
    this.reason = failure.reason;
    this.code = code;
    this.isRejection = isRejection(failure);
    this.isOfFollower = isNotLeader(failure);
    this.isUnsupported = !this.isOfFollower && (isUnsupported(failure) || LACKS.test(error));
    this.isInternal = internalCodes.includes(code) && !this.isUnsupported;
  }
}

/** The store has done nothing wrong, but the row cannot observe its behaviour. */
export class Untestable extends Error {}

/** The row needs a trait that another row has shown to be broken. */
export class LeftOut extends Untestable {}

/** A request failed that only prepares the data of a row. */
export class SetUpFailed extends Untestable {
  constructor(
    how: string,
    readonly code?: WatchEnd['code'],
  ) {
    super(`the set-up failed (${how})`);
  }
}

/** A watch response has not come although the member serves reads. The API sets no time for it. */
export class Late extends Error {}

/** Whether the store rejected a request; etcd uses `unavailable` for some rejections too. */
export function isRejection({ code, error }: WatchEnd): boolean {
  const isOfEtcd = etcdErrors.get(error)?.isRejection === true;
  return isOfEtcd || !noResponseCodes.has(code) || isNotLeader({ error });
}

/** Returns undefined if a request that a row can do without is rejected, or left out. */
export function ifSupported<T>(pending: Promise<T>): Promise<T | undefined> {
  return pending.catch((error: Error) => {
    const isRejected = error instanceof RequestFailed && error.isRejection;
    if (isRejected || error instanceof SetUpFailed || error instanceof LeftOut) return undefined;
    throw error;
  });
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
  const fields = [...new Set(differingFields(actual, expected))];
  assertThat(fields.length === 0, `${difference} in ${fields.join(', ')}`);
}

export function differingFields(
  one: unknown,
  other: unknown,
  name = 'all fields',
): readonly string[] {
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
