/**
 * A register that counts its writes, as in the register test of jepsen-io/etcd.
 *
 * Values are `[version, value]`. Calls have a null version; a response has the version that a write
 * created or a read found. An unwritten register has version 0 and reads as `[null, null]`.
 */

import { formatValue, isPair, valueText, type Operation, type Pair } from '../../src/history';
import type { Partition } from '../checker/decider';
import type { Conflict } from '../checker/conflict';
import { deciderOf, type NameOf } from '../deciders';
import { highestBefore } from '../lookups';
import type { Effect, Model } from '../model';
import { ModelError } from '../modelError';
import { isObservedFailure } from './register';
import { registerOperations, registerValue, type RegisterValue } from '../registers/registerValue';
import type { VersionedValue } from './versionedKv';

function isVersion(value: unknown): boolean {
  return value === null || Number.isSafeInteger(value);
}

/** Whether the operation uses [version, value] pairs, with a null version in the request. */
export function hasVersion({ f, input, output, outcome }: Operation): boolean {
  const isEmptyRead = (value: unknown): boolean => f === 'read' && (value ?? null) === null;
  if (!isEmptyRead(input) && !(isPair(input) && input[0] === null)) return false;
  if (f === 'cas' && !isPair((input as Pair)[1])) return false;
  return outcome !== 'ok' || isEmptyRead(output) || (isPair(output) && isVersion(output[0]));
}

function pairOf(operation: Operation, value: unknown): Pair {
  if (isPair(value)) return value;
  if (operation.f === 'read' && (value ?? null) === null) return [null, null];
  throw new ModelError(operation, `the value of a ${operation.f} is not [version, value]`);
}

/** Returns the argument of a call without its version. */
function argumentOf(operation: Operation): unknown {
  return pairOf(operation, operation.input)[1];
}

function casArguments(operation: Operation): Pair {
  const pair = argumentOf(operation);
  if (isPair(pair)) return pair;
  throw new ModelError(operation, 'the value of a cas is not [version, [from, to]]');
}

function step(state: VersionedValue, operation: Operation): VersionedValue | undefined {
  const { f, outcome, output } = operation;
  const reported = outcome === 'ok' ? pairOf(operation, output)[0] : null;
  if (f === 'read') {
    if (outcome !== 'ok') return state;
    const isSame = registerValue(pairOf(operation, output)[1]) === state.value;
    return isSame && (reported ?? state.version) === state.version ? state : undefined;
  }
  const version = state.version + 1;
  if (f === 'cas') {
    const [from, to] = casArguments(operation);
    const matches = registerValue(from) === state.value;
    if (outcome === 'fail') return matches ? undefined : state;
    if (!matches) return outcome === 'info' ? state : undefined;
    return (reported ?? version) === version ? { value: registerValue(to), version } : undefined;
  }
  const value = registerValue(argumentOf(operation));
  return (reported ?? version) === version ? { value, version } : undefined;
}

function effect({ f, outcome }: Operation): Effect {
  if (f === 'read' || outcome === 'fail') return 'observe';
  return outcome === 'info' ? 'update' : 'any';
}

function describeOperation(operation: Operation): string {
  const { f, key, output, outcome } = operation;
  const args = f === 'read' ? [] : f === 'cas' ? casArguments(operation) : [argumentOf(operation)];
  const call = `${f}(${[key ?? [], ...args.map(formatValue)].flat().join(', ')})`;
  if (outcome !== 'ok') return `${call} -> ${outcome === 'fail' ? 'failed' : 'unknown'}`;
  const [version, value] = pairOf(operation, output);
  const readValue = f === 'read' ? [formatValue(value)] : [];
  const reported = version === null ? 'no version' : `version ${formatValue(version)}`;
  return `${call} -> ${[...readValue, reported].join(', ')}`;
}

/** The version and value in the response of operation `at`. */
interface VersionObservation {
  readonly at: number;
  readonly version: number;
  readonly value: RegisterValue;
}

function observationsOf({ operations }: Partition): readonly VersionObservation[] {
  return operations.flatMap((operation, at) => {
    const { f, outcome, output } = operation;
    if (outcome !== 'ok') return [];
    const [version, value] = pairOf(operation, output);
    if (typeof version !== 'number') return [];
    const current = f === 'cas' && isPair(value) ? value[1] : value;
    return [{ at, version, value: registerValue(current) }];
  });
}

/** Finds two responses in which the version decreases, or one version has two values. */
function conflictIn(part: Partition, nameOf: NameOf): Conflict | undefined {
  const { call, ret } = part;
  const reported = observationsOf(part);
  const byNumber = new Map<number, VersionObservation>();
  for (const observation of reported) {
    const other = byNumber.get(observation.version);
    const isConflicting = other !== undefined && other.value !== observation.value;
    if (isConflicting) {
      const why = `${nameOf(other.at)} saw another value at the same version`;
      return { culprit: observation.at, involved: [other.at], why, isMinimal: true };
    }
    byNumber.set(observation.version, observation);
  }
  const returnOf = ({ at }: VersionObservation): number => ret[at]!;
  const newestBefore = highestBefore(reported, returnOf, ({ version }) => version);
  for (const observation of reported) {
    const newest = newestBefore(call[observation.at]!);
    if (newest === undefined || newest.version <= observation.version) continue;
    const why = `${nameOf(newest.at)} saw a later version and returned before this call`;
    return { culprit: observation.at, involved: [newest.at], why, isMinimal: true };
  }
  return undefined;
}

export function versionedRegister(): Model<VersionedValue> {
  return {
    name: 'versioned-register',
    operations: registerOperations,
    init: () => ({ value: null, version: 0 }),
    step,
    observesFailure: isObservedFailure,
    partition: ({ key }) => key ?? '',
    effect,
    hash: ({ value, version }) => `${version} ${valueText(value)}`,
    deciders: [deciderOf('versions', describeOperation, conflictIn)],
    describeOperation,
    describeState: ({ value, version }) => `${formatValue(value)}, version ${version}`,
  };
}
