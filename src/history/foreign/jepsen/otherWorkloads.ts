/**
 * Detects Jepsen workloads that have no model here, and rejects them with advice. Checking them
 * against a model with the same operation names would prove nothing, or report a false violation.
 */

import { HistoryError } from '../../errors';
import type { Operation } from '../../types';
import { isBlank, isTransaction } from './independent';
import { isEdnLiteral, sameValue } from '../../values';

/** Whether a value has a step like `[:w k 1]` or `[:r k 1]`, perhaps under an independent key. */
function usesRegister(value: unknown, depth = 0): boolean {
  if (!Array.isArray(value) || depth > 2) return false;
  const isStep = value.length === 3 && typeof value[0] === 'string' && /^:?[rw]$/.test(value[0]);
  if (isStep) return String(value[0]).endsWith('w') || !Array.isArray(value[2] ?? []);
  return value.some((part) => usesRegister(part, depth + 1));
}

/** @throws HistoryError for rw-register transactions, which need Elle. */
export function rejectTransactions(operations: readonly Operation[], file: string): void {
  if (!operations.some(({ f, input, output }) => f === 'txn' && usesRegister(output ?? input)))
    return;
  throw new HistoryError(
    'unknownFormat',
    `${file}: contains transactions of Jepsen's rw-register workload, which Elle checks and ` +
      "crucible does not: run elle-cli --model rw-register on the run's history.edn; " +
      '--model multi-register checks for one total order instead',
  );
}

type Shape = 'map' | 'list' | 'value';

/** Classifies a value; undefined for null or a missing value. */
function shapeOf(value: unknown): Shape | undefined {
  if (value === null || value === undefined) return undefined;
  if (Array.isArray(value)) return 'list';
  if (isEdnLiteral(value)) {
    const text = value['#edn'];
    return /^(?:#\{|\[|\()/.test(text) ? 'list' : text.startsWith('{') ? 'map' : 'value';
  }
  return typeof value === 'object' ? 'map' : 'value';
}

function shapesOf(values: readonly unknown[]): ReadonlySet<Shape> {
  return new Set(values.map(shapeOf).filter((shape) => shape !== undefined));
}

/** @throws HistoryError if a workload's reads fit neither a register nor a set. */
export function rejectUnsupportedReads(operations: readonly Operation[], file: string): void {
  const behavior = describeUnsupportedReads(operations);
  if (behavior === undefined) return;
  throw new HistoryError(
    'unknownFormat',
    `${file}: the workload ${behavior}, which fits no register or set. Such Jepsen workloads ` +
      '(causal-reverse, comments, monotonic, sequential, pages) have their own checkers; you can ' +
      'also check them with a custom model: --model ./mine.js',
  );
}

/** Whether a read's input is a map with only nil values, which the result fills in. */
function isPlaceholderMap(input: unknown): boolean {
  return (
    shapeOf(input) === 'map' && Object.values(input as object).every((value) => value === null)
  );
}

function describeUnsupportedReads(operations: readonly Operation[]): string | undefined {
  const isKnown = ({ f, input }: Operation): boolean =>
    /^(?:read|write|cas|add)$/.test(f) && !isTransaction(input);
  if (!operations.every(isKnown)) return undefined;
  const reads = operations.filter(({ f, outcome, output }) => {
    return f === 'read' && outcome === 'ok' && shapeOf(output) !== undefined;
  });
  const inputsOf = (name: string): readonly unknown[] =>
    operations.flatMap(({ f, input }) => (f === name ? [input] : []));
  const [written, added] = [inputsOf('write'), inputsOf('add')];
  const hasReadArgument = reads.some(({ input, output }) => {
    return !isBlank(input ?? null) && !isPlaceholderMap(input) && !sameValue(input, output);
  });
  if (hasReadArgument) return 'has reads that take an argument';
  if (reads.length === 0) return undefined;
  const readShapes = shapesOf(reads.map(({ output }) => output));
  if (written.length > 0) {
    const isMismatch = ![...shapesOf(written)].some((shape) => readShapes.has(shape));
    if (isMismatch && readShapes.has('list')) return 'writes single values and reads lists of them';
    return isMismatch && readShapes.has('map') ? 'writes values and reads maps' : undefined;
  }
  const elements = reads.flatMap(({ output }) =>
    Array.isArray(output) ? (output as unknown[]) : [],
  );
  const [inside, put] = [shapesOf(elements), shapesOf(added)];
  if (!readShapes.has('list') || inside.size === 0 || [...put].some((shape) => inside.has(shape))) {
    return undefined;
  }
  if (inside.has('map')) return 'adds values and reads rows of a table';
  return put.has('list') ? 'adds lists and reads their elements' : undefined;
}
