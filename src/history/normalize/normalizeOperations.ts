/** Normalizes the inputs and outputs of a file's operations to the form that models expect. */

import { normalizeOutputs } from './outputs';
import { argumentOf } from './fieldNames';
import { isCas, takesInput } from './operationNames';
import { matchOutputTypes } from './sameKinds';
import { isLive, type HistoryMeta, type RawOperation } from '../types';
import { unwrapArguments } from './wrappedArguments';
import { applyWrappedErrors } from './wrappedOutputs';

/** Whether the value in a completion record is really the input, such as the value of a write. */
export function isArgumentOf(f: string, value: unknown): boolean {
  if (value === null || value === undefined || !takesInput(f)) return false;
  return !isCas(f) || Array.isArray(argumentOf(f, value));
}

/** Fills in an input that the client chose itself and recorded only on completion. */
export function completeArgument(operation: RawOperation): void {
  const { f, input, output, outcome } = operation;
  const isInputLate = (input ?? null) === null && outcome === 'ok' && isArgumentOf(f, output);
  if (isInputLate) operation.input = argumentOf(f, output);
}

/** Normalizes the operations in place. Returns notices about how ambiguous input was read. */
export function normalizeOperations(
  operations: readonly RawOperation[],
  meta?: HistoryMeta,
): readonly string[] {
  if (isLive(meta)) {
    normalizeOutputs(operations, meta);
    return [];
  }
  const unwrapped = unwrapArguments(operations);
  applyWrappedErrors(operations);
  normalizeOutputs(operations);
  return [unwrapped, matchOutputTypes(operations)].filter((reading) => reading !== undefined);
}
