/**
 * A map from keys to strings with put, append, get and delete, partitioned by key.
 *
 * A missing key holds null; appending to it creates it. A get of a missing key may return "" or
 * null, since both occur in real logs, but a get of an existing empty string must return "".
 */
import { countWhile } from '../../src/base/helpers/countWhile';
import { formatValue, type Operation } from '../../src/history';
import type { Decider, Partition } from '../checker/decider';
import { failureOf, withOriginals } from '../deciders';
import type { Effect, Model } from '../model';
import { ModelError } from '../modelError';
import { precheck } from '../registers/registerPrecheck';
import { zones } from '../registers/registerZones';
import { abbreviatedJson } from './elements';
import { stringValueOf, piecesOf, type Pieces } from './kvStrings';

/** The value of one key; null when the key is missing. */
export type KvState = string | null;

function outputOf(operation: Operation): KvState {
  const { output } = operation;
  return output === null || output === undefined ? null : stringValueOf(operation, output);
}

function step(state: KvState, operation: Operation): KvState | undefined {
  switch (operation.f) {
    case 'get': {
      if (operation.outcome === 'info') return state;
      const output = outputOf(operation);
      return output === state || (state === null && output === '') ? state : undefined;
    }
    case 'put':
      return stringValueOf(operation, operation.input);
    case 'append':
      return (state ?? '') + stringValueOf(operation, operation.input);
    case 'delete':
      return null;
    default:
      throw new ModelError(operation, `a kv store has no operation "${operation.f}"`);
  }
}

function effect(operation: Operation): Effect {
  if (operation.f === 'get') return 'observe';
  return operation.f === 'append' ? 'update' : 'overwrite';
}

/**
 * Returns a function that shrinks the state space. A string that is not a prefix of any get result
 * can never be observed, even after appends, so all such strings map to one placeholder.
 */
function quotient(operations: readonly Operation[]): (state: KvState) => KvState {
  const getResults: string[] = [];
  for (const operation of operations) {
    if (operation.f !== 'get') continue;
    const output = outputOf(operation);
    if (output !== null && output !== '') getResults.push(output);
  }
  getResults.sort();
  const longest = getResults.reduce((max, text) => Math.max(max, text.length), 0);
  const placeholder = '\u0000'.repeat(longest + 1);
  // Cache the last match: consecutive states on a search path usually share a prefix.
  let lastMatch = '';
  return (state) => {
    if (state === null || state === '' || lastMatch.startsWith(state)) return state;
    const extended = extensionOf(state, getResults);
    if (extended === undefined) return placeholder;
    lastMatch = extended;
    return state;
  };
}

/** Returns a string of `sorted` that starts with the prefix, if there is one. */
function extensionOf(prefix: string, sorted: readonly string[]): string | undefined {
  const before = countWhile(sorted, (text) => text < prefix);
  return sorted[before]?.startsWith(prefix) === true ? sorted[before] : undefined;
}

function describeOperation({ f, key, input, output, outcome }: Operation): string {
  const target = key === undefined ? '' : key;
  const end = outcome === 'ok' ? '' : outcome === 'fail' ? ' -> failed' : ' -> unknown';
  if (f === 'get')
    return `get(${target}) -> ${outcome === 'ok' ? abbreviatedJson(output, formatValue) : outcome}`;
  if (f === 'delete') return `delete(${target})${end}`;
  return `${f}(${target}, ${abbreviatedJson(input, formatValue)})${end}`;
}

const labels = { nothing: 0, unknown: 1 } as const;

/** Labels an operation by its value, without copying it, because values can be long. */
function label(operation: Operation): string | number {
  const { f, input, outcome } = operation;
  if (f === 'put' || f === 'append') return stringValueOf(operation, input);
  if (f === 'delete' || outcome !== 'ok') return labels.unknown;
  return outputOf(operation) ?? labels.nothing;
}

const decideByOrder = kvOrder(describeOperation);
/** Maximum partition length for the general search, which is slow on long appended strings. */
const SEARCH_LENGTH_MAX = 1000;

/** Uses `kvOrder` only for long or indeterminate histories; otherwise the search is faster. */
const decideIfHard: Decider = (part, budget) => {
  const { operations } = part;
  const isSlowToSearch =
    operations.length > SEARCH_LENGTH_MAX || operations.some(({ outcome }) => outcome === 'info');
  return isSlowToSearch ? decideByOrder(part, budget) : undefined;
};

const model: Model<KvState> = {
  name: 'kv',
  operations: ['get', 'put', 'append', 'delete'],
  init: () => null,
  step,
  partition: (operation) => operation.key ?? '',
  effect,
  label,
  hash: (state) => state ?? 0,
  deciders: [decideIfHard],
  quotient,
  brings: (change, seen) =>
    (change.f === 'put' || change.f === 'append') &&
    (outputOf(seen) ?? '').includes(stringValueOf(change, change.input)),
  describeOperation,
  describeState: (state) => abbreviatedJson(state, formatValue),
};

export function kv(): Model<KvState> {
  return model;
}

const METHOD = 'texts';

/**
 * Decides kv histories with unique put and append values by reducing them to a register.
 *
 * If each string shows which put and appends built it (`kvStrings.ts`), its last piece identifies
 * it. A put becomes a write, an observed append a cas from the previous piece to its own, and an
 * unobserved append a write that is never read. The history is linearizable iff the register's is,
 * which takes O(n log n) to decide for unique values, with any number of lost responses.
 */
export function kvOrder(describe: (operation: Operation) => string): Decider {
  return (part, budget) => {
    const pieces = piecesOf(part);
    if (pieces === undefined) return undefined;
    if ('culprit' in pieces) return failureOf(METHOD, part, pieces, describe);
    const operations = part.operations.map((_, i) => asRegister(part, pieces, i));
    const original = new Map(operations.map((operation, i) => [operation, part.operations[i]!]));
    const describeOriginal = (operation: Operation): string => describe(original.get(operation)!);
    const register = { ...part, operations };
    for (const decide of [precheck(null, describeOriginal), zones(null, describeOriginal)]) {
      const decision = decide(register, budget);
      if (decision)
        return { ...withOriginals(decision, (op) => original.get(op)!), method: METHOD };
    }
    return undefined;
  };
}

function asRegister(
  { operations }: Partition,
  { lastWriteOf, previousOf }: Pieces,
  i: number,
): Operation {
  const operation = operations[i]!;
  const valueOf = (piece: number): unknown => (piece < 0 ? null : operations[piece]!.input);
  if (operation.f === 'get')
    return { ...operation, f: 'read', output: valueOf(lastWriteOf.get(i)!) };
  const before = previousOf.get(i);
  if (operation.f === 'put' || before === undefined) return { ...operation, f: 'write' };
  return { ...operation, f: 'cas', input: [valueOf(before), operation.input] };
}
