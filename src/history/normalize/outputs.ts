/**
 * Interprets outputs that really encode an outcome. Some recorders write a failed cas as `ok` with
 * the output `false`, `0`, nothing or the old value; it must become `fail`. Redis returns counts of
 * changed or found items. The convention is inferred from all operations of one name.
 */

import { canonicalName } from './operationNames';
import { isLive, type History, type HistoryMeta, type Operation } from '../types';
import { isNullish, sameValue } from '../values';
import { unwrappedReads } from './wrappedOutputs';

/** Operations for which `false` means rejection. For others, like remove, it means a no-op. */
const rejectable: ReadonlySet<unknown> = new Set(['cas', 'acquire', 'release', 'enqueue', 'put']);
/** Operations whose output is never a stored value. */
const valuelessOperations: ReadonlySet<string> = new Set(['cas', 'acquire', 'release']);
/** Operations whose output says whether an element is, or was, present. */
const setOperations: ReadonlySet<string> = new Set(['add', 'remove', 'contains']);
const SUCCESS_FLAG =
  /^(?:ok|success|succeeded|swapped|exchanged|applied|updated|stored|matched|acquired|cas\w*)$/i;
const rejectionWords = [
  'false',
  'no',
  'fail',
  'failed',
  'failure',
  'conflict',
  'mismatch',
  'rejected',
  'refused',
  'not swapped',
  'not applied',
  'not stored',
  'condition failed',
  'precondition failed',
];
const REJECTION_WORD = new RegExp(`^\\W*(?:${rejectionWords.join('|')})\\W*$`, 'i');
const SUCCESS_WORD = /^\W*(?:ok|true|yes|done|success|succeeded|stored|swapped|exchanged|\d+)$/i;

/** With this many cas outputs that are all 0 or 1, they must be counts, not stored values. */
const CERTAIN_COUNT_MIN = 8;

/** `changesOf` makes the operation name canonical before it calls the helpers. */
type CompletedCall = Pick<Operation, 'f' | 'input' | 'output' | 'outcome'>;

/** Whether the store can reject this operation because of its state, as with a failed cas. */
export function canBeRejected(f: unknown): boolean {
  return typeof f === 'string' && rejectable.has(canonicalName(f));
}

/** Whether a word means that the store rejected the operation. */
export function isRejectionWord(word: unknown): boolean {
  return typeof word === 'string' && REJECTION_WORD.test(word.replaceAll('_', ' '));
}

/** The output convention shared by all operations with the same name. */
interface OutputStyle {
  /** Whether any operation has an output. If so, a missing output can signal a rejection. */
  readonly hasOutputs: boolean;
  /** Whether the outputs are counts: all are 0 or 1, and they are not copies of the inputs. */
  readonly counts: boolean;
  /** Whether a cas returns the value that it found. */
  readonly returnsOldValue: boolean;
  readonly outputCount: number;
  /** Whether all outputs are booleans, and no input is. */
  readonly isBoolean: boolean;
}

function styleOf(completed: readonly CompletedCall[]): OutputStyle {
  let [hasOutputs, counts, isEcho, returnsOldValue, isBoolean] = [false, true, true, false, true];
  for (const { input, output } of completed) {
    isBoolean &&= typeof output === 'boolean' && typeof input !== 'boolean';
    if (isNullish(output) || output === false) continue;
    hasOutputs = true;
    if (typeof output === 'boolean') continue;
    if (output !== 0 && output !== 1) counts = false;
    if (!sameValue(output, input)) isEcho = false;
    if (Array.isArray(input) && input.length === 2) {
      returnsOldValue ||= sameValue(output, input[0]) && !sameValue(input[0], input[1]);
    }
  }
  const { length: outputCount } = completed;
  return {
    outputCount,
    hasOutputs,
    counts: counts && !isEcho,
    returnsOldValue,
    isBoolean: isBoolean && hasOutputs,
  };
}

function isRejected({ f, input, output }: CompletedCall, style: () => OutputStyle): boolean {
  // A put can return a stored value, so `false` is a rejection only if all outputs are flags.
  if (f === 'put' && !Array.isArray(input)) return output === false && style().isBoolean;
  if (output === false) return input !== false;
  if (!valuelessOperations.has(f)) return hasFalseSuccessFlag(output);
  if (typeof output === 'string' && REJECTION_WORD.test(output)) return !sameValue(output, input);
  if (isNullish(output)) return style().hasOutputs;
  if (f === 'cas' && Array.isArray(input) && input.length === 2) {
    return foundOtherValue(input as [unknown, unknown], output, style());
  }
  return output === 0 ? style().counts : hasFalseSuccessFlag(output);
}

/** Returns the flags of a response that say whether its operation succeeded. */
export function successFlagsIn(output: unknown): readonly boolean[] {
  if (typeof output !== 'object' || output === null) return [];
  return Object.entries(output).flatMap(([name, value]: readonly [string, unknown]) => {
    return typeof value === 'boolean' && SUCCESS_FLAG.test(name) ? [value] : [];
  });
}

function hasFalseSuccessFlag(output: unknown): boolean {
  return successFlagsIn(output).includes(false);
}

/** Whether a cas returned a value other than the expected one. */
function foundOtherValue(
  [from, to]: readonly [unknown, unknown],
  output: unknown,
  style: OutputStyle,
): boolean {
  if (style.counts && (output === 0 || output === 1)) return output === 0;
  if (typeof output === 'object') return hasFalseSuccessFlag(output);
  if (typeof output !== typeof from) return false;
  if (typeof output === 'string' && SUCCESS_WORD.test(output) && !style.returnsOldValue)
    return false;
  return !sameValue(output, from) && (style.returnsOldValue || !sameValue(output, to));
}

/** Whether a cas's output of 0 or 1 could be either a count or the old value. */
function isAmbiguous(
  { f, input, output }: CompletedCall,
  style: OutputStyle,
  isWritten: (value: unknown) => boolean,
): boolean {
  if (f !== 'cas' || !Array.isArray(input) || !style.counts || (output !== 0 && output !== 1)) {
    return false;
  }
  return input[0] === 0 || (style.outputCount < CERTAIN_COUNT_MIN && isWritten(output));
}

/** Whether a dequeue's output, `false` or an empty string, means that the queue was empty. */
function meansEmptyQueue(output: unknown, elements: () => ReadonlySet<unknown>): boolean {
  return (output === false || output === '') && !elements().has(output);
}

type Change =
  | Readonly<{ outcome: 'fail' }>
  | Readonly<{ outcome: 'info'; output: undefined; return: number }>
  | Readonly<{ output: unknown }>;
const indeterminate: Change = { outcome: 'info', output: undefined, return: Infinity };

/** Yields the corrections to apply, each with the index of its operation. */
function* changesOf(operations: readonly Operation[]): Generator<readonly [number, Change]> {
  const callsTo = (...names: readonly string[]): readonly CompletedCall[] =>
    operations.filter(({ f }) => names.includes(canonicalName(f)));
  const styles = new Map<string, OutputStyle>();
  const style = (f: string): OutputStyle => {
    const cached = styles.get(f) ?? styleOf(callsTo(f).filter(({ outcome }) => outcome === 'ok'));
    styles.set(f, cached);
    return cached;
  };
  let cached: ReadonlySet<unknown> | undefined;
  const elements = (): ReadonlySet<unknown> =>
    (cached ??= new Set(callsTo('enqueue').map(({ input }) => input)));
  let written: ReadonlySet<unknown> | undefined;
  const isWritten = (value: unknown): boolean =>
    (written ??= new Set(callsTo('write', 'put').map(({ input }) => input))).has(value);
  // `add` is a set operation unless reads return numbers, in which case it increments a counter.
  let isSet: boolean | undefined;
  const isSetHistory = (): boolean =>
    (isSet ??= !callsTo('read', 'get').some(({ output }) =>
      /^(?:number|bigint)$/.test(typeof output),
    ));
  const unwrapped = unwrappedReads(operations);
  for (let at = 0; at < operations.length; at++) {
    const { f: name, input, output, outcome } = operations[at]!;
    if (outcome !== 'ok') continue;
    const f = canonicalName(name);
    const operation = { f, input, output, outcome };
    if (unwrapped.has(at)) yield [at, { output: unwrapped.get(at) }];
    if (rejectable.has(f)) {
      const isNumber = typeof output === 'number';
      if (isNumber && isAmbiguous(operation, style(f), isWritten)) yield [at, indeterminate];
      else if (isRejected(operation, () => style(f))) yield [at, { outcome: 'fail' }];
    } else if (
      (output === 0 || output === 1) &&
      setOperations.has(f) &&
      style(f).counts &&
      isSetHistory()
    ) {
      yield [at, { output: output === 1 }];
    } else if (f === 'dequeue' && meansEmptyQueue(output, elements)) yield [at, { output: null }];
  }
}

/** In a live test, only `false` states a rejection. A result that suggests one is unknown. */
function certainChanges(operations: readonly Operation[], meta?: HistoryMeta): Map<number, Change> {
  const changes = new Map(changesOf(operations));
  for (const [at, change] of isLive(meta) ? changes : []) {
    const { output } = operations[at]!;
    const saysFalse = hasFalseSuccessFlag(output);
    const isGuess = 'outcome' in change ? !saysFalse && output !== false : saysFalse;
    if (isGuess) changes.set(at, indeterminate);
  }
  return changes;
}

/** Marks rejected operations as `fail` and converts counts to booleans, in place. */
export function normalizeOutputs(operations: readonly Operation[], meta?: HistoryMeta): void {
  for (const [at, change] of certainChanges(operations, meta))
    Object.assign(operations[at]!, change);
}

/** Like `normalizeOutputs`, but returns a copy instead of mutating the caller's operations. */
export function withNormalizedOutputs<Source extends History | readonly Operation[]>(
  source: Source,
): Source {
  const isHistory = 'operations' in source;
  const operations: readonly Operation[] = isHistory ? source.operations : source;
  const changes = certainChanges(operations, isHistory ? source.meta : undefined);
  if (changes.size === 0) return source;
  const normalized = operations.map((operation, at) => ({ ...operation, ...changes.get(at) }));
  return (isHistory ? { ...source, operations: normalized } : normalized) as Source;
}
