/**
 * A register that is read, written and compared-and-set: Jepsen's classic workload.
 *
 * Each key is a register that starts as null; values are compared structurally. A failed cas
 * without an error saw a different value; with an error it was rejected and saw nothing. Use
 * `failedCas: 'nothing'` for tools that treat every failed cas as "did not happen".
 */

import { formatValue, valueText, type Operation } from '../../src/history';
import { ModelError } from '../modelError';
import type { Effect, Model } from '../model';
import { precheck } from '../registers/registerPrecheck';
import {
  casOf,
  registerOperations,
  registerValue,
  type RegisterValue,
} from '../registers/registerValue';
import { zones } from '../registers/registerZones';

export interface RegisterOptions {
  /** Name of the model. Default `register`. */
  readonly name?: string;
  /** Value of an unwritten register. Default null. */
  readonly initial?: RegisterValue;
  /** Whether a failed cas without an error saw another value (the default) or means nothing. */
  readonly failedCas?: 'observation' | 'nothing';
  /** Whether a read of null carries no information, as in some logs. Default false. */
  readonly nullReadMatchesAll?: boolean;
}

export function isObservedFailure(operation: Operation): boolean {
  return operation.f === 'cas' && operation.error === undefined;
}

export function registerEffect(operation: Operation): Effect {
  if (operation.f === 'write') return 'overwrite';
  if (operation.f === 'read' || operation.outcome === 'fail') return 'observe';
  const [from, to] = casOf(operation);
  return from === to ? 'observe' : 'any';
}

export function describeRegisterOperation(operation: Operation): string {
  const { f, key, input, output, outcome } = operation;
  const target = key === undefined ? '' : `${key}`;
  const separator = target === '' ? '' : ', ';
  if (f === 'read') {
    return `read(${target}) -> ${outcome === 'ok' ? formatValue(output) : outcome}`;
  }
  const argument = f === 'cas' ? casOf(operation).map(formatValue) : [formatValue(input)];
  const end = outcome === 'ok' ? '' : outcome === 'fail' ? ' -> failed' : ' -> unknown';
  return `${f}(${target}${separator}${argument.join(', ')})${end}`;
}

export function registerStep(
  value: RegisterValue,
  operation: Operation,
): RegisterValue | undefined {
  switch (operation.f) {
    case 'read':
      return operation.outcome === 'info' || registerValue(operation.output) === value
        ? value
        : undefined;
    case 'write':
      return registerValue(operation.input);
    case 'cas': {
      const [from, to] = casOf(operation);
      if (operation.outcome === 'fail') return value !== from ? value : undefined;
      if (value === from) return to;
      return operation.outcome === 'info' ? value : undefined;
    }
    default:
      throw new ModelError(operation, `a register has no operation "${operation.f}"`);
  }
}

/** Returns a function that maps all values that are never read or compared to one value. */
function quotient(operations: readonly Operation[]): (value: RegisterValue) => RegisterValue {
  const observed = new Set<RegisterValue>();
  for (const operation of operations) {
    if (operation.f === 'read') observed.add(registerValue(operation.output));
    else if (operation.f === 'cas') observed.add(casOf(operation)[0]);
  }
  // A placeholder that no value in a history can equal.
  const unobserved = '\u0000unobserved';
  return (value) => (observed.has(value) ? value : unobserved);
}

export function register(options: RegisterOptions = {}): Model<RegisterValue> {
  const initial = options.initial ?? null;
  const failedCas = options.failedCas ?? 'observation';
  const nullReadMatchesAll = options.nullReadMatchesAll ?? false;
  return {
    name: options.name ?? 'register',
    operations: registerOperations,
    init: () => initial,
    step: nullReadMatchesAll
      ? (value, operation) => (isNullRead(operation) ? value : registerStep(value, operation))
      : registerStep,
    observesFailure: failedCas === 'observation' ? isObservedFailure : () => false,
    partition: (operation) => operation.key ?? '',
    effect: registerEffect,
    label: registerLabel,
    quotient,
    deciders: nullReadMatchesAll
      ? []
      : [precheck(initial, describeRegisterOperation), zones(initial, describeRegisterOperation)],
    brings: writesObservedValue,
    describeOperation: describeRegisterOperation,
    describeState: formatValue,
  };
}

function writesObservedValue(change: Operation, seen: Operation): boolean {
  if (change.f === 'read' || seen.f === 'write') return false;
  const written = change.f === 'cas' ? casOf(change)[1] : registerValue(change.input);
  return written === (seen.f === 'cas' ? casOf(seen)[0] : registerValue(seen.output));
}

function isNullRead(operation: Operation): boolean {
  return operation.f === 'read' && registerValue(operation.output) === null;
}

/** Labels an operation by the fields that the step reads. */
function registerLabel(operation: Operation): string {
  const { f, input, output, outcome } = operation;
  return `${f} ${valueText(f === 'read' ? output : input)} ${outcome}`;
}
