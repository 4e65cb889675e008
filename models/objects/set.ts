/**
 * A set: add, remove, contains, and a read of all elements.
 *
 * `contains` returns a boolean, and `read` all elements (JSON values) in any order. `add` and
 * `remove` may return whether they changed the set; a null result is not checked.
 */

import { valueText, type Operation } from '../../src/history';
import { describeSetOperation, elementsOf } from './elements';
import { labelByValues, type Effect, type Model } from '../model';
import { registerValue } from '../registers/registerValue';
import { setOrder } from './setOrder';
import { setPlacement } from './setPlacement';
import { setRemovals } from './setRemovals';

/** The sorted elements as lines of JSON, with a leading newline: "\n1\n2\n". */
export type SetState = string;

const EMPTY = '\n';

function step(state: SetState, operation: Operation): SetState | undefined {
  const { f, input, output, outcome } = operation;
  if (f === 'read') return outcome === 'info' || stateOf(operation) === state ? state : undefined;
  const line = `${valueText(input)}\n`;
  const at = state.indexOf(`\n${line}`);
  const isPresent = at !== -1;
  if (f === 'contains') return outcome === 'info' || output === isPresent ? state : undefined;
  const changesSet = f === 'add' ? !isPresent : isPresent;
  if (outcome !== 'info' && typeof output === 'boolean' && output !== changesSet) return undefined;
  if (!changesSet) return state;
  if (f === 'remove') return state.slice(0, at + 1) + state.slice(at + 1 + line.length);
  const place = insertionPoint(state, line);
  return state.slice(0, place) + line + state.slice(place);
}

/** Finds the insertion point of the line by binary search. */
function insertionPoint(state: SetState, line: string): number {
  let low = 1;
  let high = state.length;
  while (low < high) {
    const start = state.lastIndexOf('\n', ((low + high) >>> 1) - 1) + 1;
    const end = state.indexOf('\n', start) + 1;
    if (state.slice(start, end) < line) low = end;
    else high = start;
  }
  return low;
}

/** Returns the set state that corresponds to a read's result. */
function stateOf(operation: Operation): SetState {
  const lines = elementsOf(operation).map((element) => `${valueText(element)}\n`);
  return `\n${lines.sort().join('')}`;
}

function effect({ f, output, outcome }: Operation): Effect {
  if (f === 'read' || f === 'contains') return 'observe';
  if (outcome === 'info' || typeof output !== 'boolean') return 'update';
  return output ? 'any' : 'observe';
}

export function set(): Model<SetState> {
  return {
    name: 'set',
    operations: ['add', 'remove', 'contains', 'read'],
    init: () => EMPTY,
    step,
    partition: (operation) => operation.key ?? '',
    effect,
    label: labelByValues,
    hash: (state) => state,
    deciders: [setOrder, setRemovals, setPlacement],
    brings: ({ f, input }, { output }) =>
      f === 'add' &&
      Array.isArray(output) &&
      output.some((element) => registerValue(element) === registerValue(input)),
    describeOperation: describeSetOperation,
    describeState: (state) => `{${state.trim().split('\n').join(', ')}}`,
  };
}
