/**
 * A key-value store with conditional puts by version, as in the MIT 6.5840 labs since 2025.
 *
 * An unwritten key has version 0, and each successful put adds one. `get` returns [value, version],
 * or null for a missing key; `puts` takes [value, version]. A failed put without an error saw
 * another version. A retried put that gets a version mismatch is `ok` with the output "maybe": it
 * took effect before its return, or never.
 */

import { countWhile } from '../../src/base/helpers/countWhile';
import { formatValue, isNullish, isPair, type Operation } from '../../src/history';
import { ModelError } from '../modelError';
import type { Effect, Model } from '../model';
import { registerValue, type RegisterValue } from '../registers/registerValue';

export interface VersionedValue {
  readonly value: RegisterValue;
  readonly version: number;
}

const missingKey: VersionedValue = { value: null, version: 0 };

const isVersioned = (pair: unknown): pair is readonly [unknown, number] =>
  isPair(pair) && Number.isSafeInteger(pair[1]);

/** Parses the [value, version] pair of a put's input or a get's output. */
function parseVersionedValue(operation: Operation, pair: unknown): VersionedValue {
  if (isVersioned(pair)) return { value: registerValue(pair[0]), version: pair[1] };
  throw new ModelError(operation, `the value of a ${operation.f} must be [value, version]`);
}

/** Whether the operation's value is a [value, version] pair, as this model requires. */
export function isVersionedOperation({ f, input, output, outcome }: Operation): boolean {
  if (f === 'put') return isVersioned(input);
  return outcome !== 'ok' || isNullish(output) || isVersioned(output);
}

/** Whether the second element of each pair is a version rather than part of the value. */
export function hasVersions(operations: readonly Operation[]): boolean {
  const puts = new Set<unknown>();
  for (const { f, input } of operations) {
    if (f !== 'put') continue;
    if ((input as readonly unknown[])[1] === 0) return true;
    puts.add(registerValue(input));
  }
  const gets = operations.filter(({ f, outcome }) => f === 'get' && outcome === 'ok');
  return gets.some(({ output }) => Array.isArray(output) && !puts.has(registerValue(output)));
}

/** Parses a get's result. Null, or version 0 with any value, means a missing key. */
function getResultOf(operation: Operation): VersionedValue {
  const { output } = operation;
  if (output === null || output === undefined) return missingKey;
  const result = parseVersionedValue(operation, output);
  return result.version === 0 ? missingKey : result;
}

function mayHaveHadNoEffect({ outcome, output }: Operation): boolean {
  return outcome === 'info' || output === 'maybe';
}

function step(state: VersionedValue, operation: Operation): VersionedValue | undefined {
  if (operation.f === 'get') {
    if (operation.outcome === 'info') return state;
    const { value, version } = getResultOf(operation);
    return value === state.value && version === state.version ? state : undefined;
  }
  if (operation.f !== 'put') throw new ModelError(operation, `unknown operation "${operation.f}"`);
  const { value, version } = parseVersionedValue(operation, operation.input);
  const isCurrent = version === state.version;
  if (operation.outcome === 'fail') return isCurrent ? undefined : state;
  if (isCurrent) return { value, version: version + 1 };
  return mayHaveHadNoEffect(operation) ? state : undefined;
}

function effect(operation: Operation): Effect {
  if (operation.f === 'get' || operation.outcome === 'fail') return 'observe';
  return mayHaveHadNoEffect(operation) ? 'update' : 'any';
}

function describeOperation(operation: Operation): string {
  const { f, key, input, output, outcome } = operation;
  const target = key ?? '';
  if (f === 'get' && outcome !== 'ok') return `get(${target}) -> ${outcome}`;
  if (f === 'get') return `get(${target}) -> ${describeState(getResultOf(operation))}`;
  const { value, version } = parseVersionedValue(operation, input);
  const suffixes = { ok: output === 'maybe' ? ' -> maybe' : '', fail: ' -> other version' };
  const end = outcome === 'info' ? ' -> unknown' : suffixes[outcome];
  return `put(${target}, ${formatValue(value)}, version ${version})${end}`;
}

function describeState({ value, version }: VersionedValue): string {
  return version === 0 ? 'no value' : `${formatValue(value)}, version ${version}`;
}

/** The model properties that `versionedKv` and `revisionedKv` share. */
const versionedModelBase = {
  operations: ['get', 'put'],
  observesFailure: ({ f, error }: Operation) => f === 'put' && error === undefined,
  partition: ({ key }: Operation) => key ?? '',
  describeOperation,
} as const;

export function versionedKv(): Model<VersionedValue> {
  return {
    name: 'versioned-kv',
    ...versionedModelBase,
    init: () => missingKey,
    step,
    effect,
    describeState,
  };
}

export interface RevisionedValue {
  readonly value: RegisterValue;
  /** The value's version; undefined until a get returns it or a put refers to it. */
  readonly version: number | undefined;
  /** The previous version, which this one must exceed. */
  readonly after: number;
}

/** Returns the state with the given version; undefined if it cannot have that version. */
function withVersion(state: RevisionedValue, version: number): RevisionedValue | undefined {
  if (state.version === version) return state;
  return state.version === undefined && version > state.after ? { ...state, version } : undefined;
}

function revisionedStep(state: RevisionedValue, operation: Operation): RevisionedValue | undefined {
  const { f, outcome, input } = operation;
  if (f === 'get') {
    if (outcome === 'info') return state;
    const { value, version } = getResultOf(operation);
    return value === state.value ? withVersion(state, version) : undefined;
  }
  const { value, version } = parseVersionedValue(operation, input);
  if (outcome === 'fail') return state.version === version ? undefined : state;
  const replaced = withVersion(state, version);
  if (replaced !== undefined) return { value, version: undefined, after: version };
  return mayHaveHadNoEffect(operation) ? state : undefined;
}

function revisionedEffect(operation: Operation): Effect {
  if (operation.outcome === 'fail') return 'observe';
  return operation.f === 'put' && mayHaveHadNoEffect(operation) ? 'update' : 'any';
}

/** Versions that exceed the number of puts by this much are taken to be store-wide revisions. */
const REVISION_GAP_MIN = 5;

/** Whether versions are store-wide revisions, that is, well above the number of puts so far. */
export function hasRevisions(operations: readonly Operation[]): boolean {
  const calls = operations.filter(({ f, outcome }) => f === 'put' && outcome !== 'fail');
  const times = Float64Array.from(calls, ({ call }) => call).sort();
  const versions = operations.flatMap(({ f, outcome, output, return: end }) => {
    const isRead = f === 'get' && outcome === 'ok' && Array.isArray(output) && output[1] !== 0;
    return isRead ? [{ version: (output as readonly number[])[1]!, end }] : [];
  });
  return (
    versions.length > 0 &&
    versions.every(
      ({ version, end }) => version >= countWhile(times, (time) => time <= end) + REVISION_GAP_MIN,
    )
  );
}

/**
 * Like `versionedKv`, but versions may skip numbers, as Consul indexes and etcd revisions do. A put
 * names the version that it replaces (0 creates the key); the new one is unknown until it is used.
 */
export function revisionedKv(): Model<RevisionedValue> {
  return {
    name: 'revisioned-kv',
    ...versionedModelBase,
    init: () => ({ ...missingKey, after: 0 }),
    step: revisionedStep,
    effect: revisionedEffect,
    describeState: ({ value, version, after }) => {
      if (version === 0) return 'no value';
      return `${formatValue(value)}, version ${version ?? `after ${after}`}`;
    },
  };
}
