/**
 * Extracts the keys from the values of Jepsen's independent-key operations.
 *
 * A `jepsen.independent` workload writes `[k v]`, reads `[k nil]` and compares `[k [from to]]`,
 * with no `:key`. A single register of pairs looks similar, but its reads have the input nil rather
 * than `[k nil]`. Without reads, a cas of `[k [from to]]` distinguishes the two.
 */

import { HistoryError } from '../../errors';
import type { RawOperation } from '../../types';
import { isPair, sameValue, valueText, type Pair } from '../../values';

/** Whether a value is the empty input of a read: nil, or a pair of nils. */
export function isBlank(value: unknown): boolean {
  return value === null || (isPair(value) && value[0] === null && value[1] === null);
}

/** Whether a value is a multi-register transaction: `[[:r x nil] [:w y 1]]`. */
export function isTransaction(value: unknown): boolean {
  const isMicroOp = (part: unknown): boolean =>
    Array.isArray(part) && part.length === 3 && typeof part[0] === 'string';
  return Array.isArray(value) && value.length > 0 && value.every(isMicroOp);
}

function looksIndependent(operations: readonly RawOperation[]): boolean {
  // A key is never nil, so `[nil 3]` must be a `[version value]` pair instead.
  const isKeyed = operations.every(({ key, input }) => {
    return key === undefined && isPair(input) && input[0] !== null;
  });
  if (!isKeyed) return false;
  const casOperations = operations.filter(({ f }) => f === 'cas');
  const nonCas = operations.filter(({ f }) => f !== 'cas');
  const values = nonCas.map(({ input }) => (input as Pair)[1]);
  if (values.some(isBlank) || (values.length > 0 && values.every(isTransaction))) return true;
  return casOperations.length > 0 && casOperations.every(({ input }) => isPair((input as Pair)[1]));
}

/** Returns a function that names keys, distinguishing 1 from "1" if both occur. */
function keyNamerFor(operations: readonly RawOperation[]): (key: unknown) => string {
  const plain = (key: unknown): string => (typeof key === 'string' ? key : valueText(key));
  const names = new Map<unknown, string>();
  const texts = new Map<string, Set<string>>();
  for (const { input } of operations) {
    const [key] = input as Pair;
    if (names.has(key)) continue;
    const name = plain(key);
    names.set(key, name);
    texts.set(name, (texts.get(name) ?? new Set()).add(valueText(key)));
  }
  for (const [key, name] of names) if (texts.get(name)!.size > 1) names.set(key, valueText(key));
  return (key) => names.get(key)!;
}

/**
 * Moves keys from the values to `key`. `isIndependent` overrides the automatic detection.
 * @returns a note for the user if independent keys were detected automatically.
 */
export function splitByKey(
  operations: readonly RawOperation[],
  isIndependent: boolean | undefined,
  file: string,
): string | undefined {
  if (operations.length === 0 || isIndependent === false) return undefined;
  if (isIndependent === undefined && !looksIndependent(operations)) return undefined;
  for (const { id, f, input } of operations) {
    if (isPair(input)) continue;
    const inputText = valueText(input);
    const reason = `operation ${id}, a ${f}, has no [key value] pair; its value is ${inputText}`;
    throw new HistoryError('damagedLine', `${file}: ${reason}`);
  }
  const nameOf = keyNamerFor(operations);
  for (const operation of operations) {
    const { input, output } = operation;
    const [key, value] = input as Pair;
    operation.key = nameOf(key);
    operation.input = value;
    if (isPair(output) && sameValue(output[0], key)) operation.output = output[1];
  }
  if (isIndependent === true) return undefined;
  return 'values were read as [key value] of independent keys; --no-independent disables this';
}
