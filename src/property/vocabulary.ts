/**
 * The operations of each built-in model, and the values that clients send with them.
 *
 * Values are unique, so each read identifies the write that it observed. A compare uses the last
 * value that the client saw, as a real program would; otherwise most compares would fail and test
 * nothing. Operations of other models use exactly what their arbitrary generates.
 */

import fc from 'fast-check';

import type { Outcome } from '../history';
import type { ValueArbitrary } from './arbitrary';
import type { Argument } from './plan';

export interface Request {
  readonly f: string;
  readonly key?: string;
  readonly value?: unknown;
}

export interface OperationResponse {
  readonly outcome: Outcome;
  readonly value?: unknown;
  readonly error?: string;
  /** An error that indicates a bug in the store, whatever faults are active. */
  readonly defect?: string;
}

interface ValueContext {
  readonly fresh: () => number;
  readonly client: number;
  /** What the client learned from its last response for this key, such as the value. */
  readonly lastObserved: unknown;
}

interface OperationSpec {
  readonly value?: (context: ValueContext) => unknown;
  /** Whether a result of `false` means that the store definitely rejected the operation. */
  readonly falseMeansRejected?: boolean;
  /** Whether an array value is passed as separate arguments, as in `cas(key, from, to)`. */
  readonly spreads?: boolean;
  readonly remember?: (value: unknown, answer: OperationResponse) => unknown;
  readonly isApplicable?: (lastObserved: unknown) => boolean;
}

type OperationSpecs = Readonly<Record<string, OperationSpec>>;

/** Returns a unique string. Each starts with a letter, so concatenations are unambiguous. */
function uniqueString({ fresh }: ValueContext): string {
  const number = fresh();
  const letter = String.fromCharCode(97 + (number % 26));
  return number < 26 ? letter : `${letter}${Math.floor(number / 26)}`;
}

const uniqueNumber = ({ fresh }: ValueContext): number => fresh() + 1;
const element = fc.nat(3).map((value) => ({ value }));
const key = fc.constantFrom('x', 'y');
const nothing = fc.constant(null);
const owner = ({ client }: ValueContext): string => `client ${client}`;

const specs: Readonly<Record<string, OperationSpecs>> = {
  register: {
    read: { remember: (_, { value }) => value },
    write: { value: uniqueNumber, remember: (value) => value },
    cas: {
      value: (context) => [context.lastObserved ?? null, uniqueNumber(context)],
      falseMeansRejected: true,
      spreads: true,
      remember: (value) => (value as readonly unknown[])[1],
    },
  },
  kv: { get: {}, put: { value: uniqueString }, append: { value: uniqueString }, delete: {} },
  'versioned-kv': {
    get: {
      remember: (_, { value }) => (Array.isArray(value) ? (value as readonly unknown[])[1] : 0),
    },
    put: {
      value: (context) => [uniqueNumber(context), context.lastObserved ?? 0],
      falseMeansRejected: true,
      spreads: true,
      remember: (value) => ((value as unknown[])[1] as number) + 1,
    },
  },
  set: { add: {}, remove: {}, contains: {}, read: {} },
  queue: { enqueue: { value: uniqueNumber }, dequeue: {} },
  lock: {
    acquire: {
      value: owner,
      falseMeansRejected: true,
      remember: () => 'held',
      isApplicable: (lastObserved) => lastObserved !== 'held',
    },
    release: {
      value: owner,
      falseMeansRejected: true,
      remember: () => 'free',
      isApplicable: (lastObserved) => lastObserved === 'held',
    },
  },
};

type Arguments = Readonly<Record<string, ValueArbitrary<Argument>>>;

/** The default operations of each built-in model. */
export const defaultOperations: Readonly<Record<string, Arguments>> = {
  register: { read: key, write: key, cas: key },
  kv: { get: key, put: key, append: key, delete: key },
  'versioned-kv': { get: key, put: key },
  set: { add: element, remove: element, contains: element, read: nothing },
  queue: { enqueue: nothing, dequeue: nothing },
  lock: { acquire: nothing, release: nothing },
};

export class ModelOperations {
  private readonly specs: OperationSpecs;

  constructor(
    model: string,
    /** What a compare expects instead of a missing key, for a protocol that has no null. */
    private readonly unobserved?: number,
  ) {
    this.specs = specs[model] ?? {};
  }

  request(
    client: number,
    f: string,
    argument: Argument,
    fresh: () => number,
    lastObservedOf: (key: string | undefined) => unknown,
  ): Request | undefined {
    const fields = typeof argument === 'string' ? { key: argument } : (argument ?? {});
    const spec = this.specs[f];
    const lastObserved = lastObservedOf(fields.key) ?? this.unobserved;
    if (spec?.isApplicable?.(lastObserved) === false) return undefined;
    if ('value' in fields || spec?.value === undefined) return { f, ...fields };
    return { f, ...fields, value: spec.value({ fresh, client, lastObserved }) };
  }

  /** Returns what the client remembers about the key after a response. */
  observedValue({ f, value }: Request, answer: OperationResponse): unknown {
    return this.specs[f]?.remember?.(value, answer);
  }

  /** Returns the arguments with which to call the client's method. */
  argumentsOf({ f, key: named, value }: Request): readonly unknown[] {
    const keyArguments = named === undefined ? [] : [named];
    if (value === undefined) return keyArguments;
    const spreads = this.specs[f]?.spreads === true && Array.isArray(value);
    return spreads ? [...keyArguments, ...(value as unknown[])] : [...keyArguments, value];
  }

  /** Maps a method's result to the outcome that is recorded in the history. */
  answer({ f }: Request, value: unknown): OperationResponse {
    if (value === false && this.specs[f]?.falseMeansRejected === true)
      return { outcome: 'fail', value };
    return { outcome: 'ok', value: value ?? null };
  }
}
