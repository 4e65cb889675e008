/**
 * Validates histories that programs build, as the readers do for files. A checker trusts its input,
 * so a missing return time or an unawaited promise would give a meaningless verdict.
 */

import { HistoryError } from './errors';
import type { Operation } from './types';
import type { Fields } from './values';

const outcomes: readonly unknown[] = ['ok', 'fail', 'info'];

function misuse(message: string): HistoryError {
  return new HistoryError('misuse', message);
}

/** Returns a history or operation list unchanged. @throws HistoryError if it is invalid. */
export function requireHistory<T>(value: T): T {
  if (Array.isArray(value)) {
    requireOperations(value);
    requireOneOpenPerProcess(value as readonly Operation[]);
    return value;
  }
  const { then, history, operations } = (value ?? {}) as Fields;
  if (typeof then === 'function') {
    throw misuse('expected a history, got a promise: await it first');
  }
  if (typeof history === 'function') {
    throw misuse('expected a history, got a recorder: pass the result of its history()');
  }
  if (!Array.isArray(operations)) {
    const actual =
      typeof value === 'string' ? 'a string (parse it with readHistory)' : typeof value;
    throw misuse(`expected a list of operations or an object with "operations", got ${actual}`);
  }
  requireOperations(operations);
  return value;
}

/** Returns a model unchanged. Throws for anything else, such as a model factory. */
export function requireModel<T>(model: T): T {
  if (typeof model === 'function') {
    throw misuse('expected a model, got a function: call it, as in models.register()');
  }
  const { step, divide } = (model ?? {}) as Fields;
  if (typeof step === 'function') return model;
  if (typeof divide === 'function') {
    throw misuse('a registered model checks histories itself: call its check(history)');
  }
  const actual = typeof model === 'string' ? display(model) : typeof model;
  throw misuse(`expected a model with a step function, such as models.register(); got ${actual}`);
}

/** Throws unless the model is a registered one, since worker threads load models by name. */
export function requireRegistered<T>(model: T): T {
  if (typeof ((model ?? {}) as Fields)['divide'] === 'function') return model;
  throw misuse("expected a registered model, from modelNamed('register') or modelFor(history)");
}

function requireOperations(operations: readonly unknown[]): void {
  for (let at = 0; at < operations.length; at++) {
    const reason = problemOf(operations[at]);
    if (reason !== undefined) throw misuse(`operation ${at} of the history: ${reason}`);
  }
}

/** Describes what is wrong with an operation; undefined if it is valid. */
function problemOf(value: unknown): string | undefined {
  if (typeof value !== 'object' || value === null) return `must be an object, got ${String(value)}`;
  const { f, outcome, call, return: end, input, output } = value as Partial<Operation>;
  if (typeof f !== 'string') return `"f", the name of the operation, must be a string`;
  if (input === undefined && output === undefined && (value as Fields)['value'] !== undefined) {
    return '"value" is for events: put the argument in "input" and the result in "output"';
  }
  if (!outcomes.includes(outcome)) {
    return `"outcome" must be "ok", "fail" or "info" (unknown), got ${display(outcome)}`;
  }
  if (typeof call !== 'number' || !Number.isFinite(call)) {
    return `"call", the time of the invocation, must be a number, got ${display(call)}`;
  }
  if (outcome === 'info') return undefined;
  if (typeof end !== 'number' || !Number.isFinite(end)) {
    return (
      `"return", the time of the response, must be a number, got ${display(end)}; ` +
      'with no response, use the outcome "info"'
    );
  }
  return end < call ? `returned at ${end}, before its call at ${call}` : undefined;
}

function display(value: unknown): string {
  return typeof value === 'string' ? JSON.stringify(value) : String(value);
}

/** Checks that no process has overlapping operations, except after an indeterminate outcome. */
function requireOneOpenPerProcess(operations: readonly Operation[]): void {
  const isOrdered = operations.every((item, i) => i === 0 || operations[i - 1]!.call <= item.call);
  const ordered = isOrdered ? operations : [...operations].sort((a, b) => a.call - b.call);
  const latest = new Map<number, Operation>();
  for (const operation of ordered) {
    const { process, outcome } = operation;
    if (process === undefined || outcome === 'info') continue;
    const previous = latest.get(process);
    if (previous !== undefined && operation.call < previous.return) {
      throw misuse(
        `process ${process} calls ${operation.f} at ${operation.call} while its ${previous.f} ` +
          `is open until ${previous.return}: give each client its own process number`,
      );
    }
    latest.set(process, operation);
  }
}
