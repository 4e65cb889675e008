/**
 * Wraps a user's model to catch common mistakes before they affect a verdict: signaling "not
 * allowed" other than with ILLEGAL (`false`, a promise, a Porcupine-style pair), and mutating the
 * input state.
 */

import type { Operation } from '../../src/history';
import type { Model } from '../model';
import { ModelError } from '../modelError';
import { stateText } from '../checker/stateText';

/** Whether the state is neither a boolean nor null or undefined. */
function isNonBooleanValue(state: unknown): boolean {
  return typeof state !== 'boolean' && state !== null && state !== undefined;
}

/** Whether the value is `[true, state]`, as a Porcupine step returns in Go. */
function isPorcupinePair(next: unknown): next is readonly [boolean, unknown] {
  return Array.isArray(next) && next.length === 2 && typeof next[0] === 'boolean';
}

function mistakeIn(state: unknown, next: unknown): string | undefined {
  if (next === false && isNonBooleanValue(state)) {
    return 'false instead of a state: return ILLEGAL (undefined) to forbid a response';
  }
  if (isPorcupinePair(next) && !isPorcupinePair(state)) {
    const [flag] = next;
    return `[${flag}, ...] instead of a state: return only the state, or ILLEGAL (undefined)`;
  }
  if (!(next instanceof Promise)) return undefined;
  next.catch(() => undefined);
  return 'a promise instead of a state: step() must not be async';
}

/** Only this many steps are checked for state mutation: the check costs more than a step. */
const MUTATION_CHECK_STEPS = 500;

/** Serializes an object state; undefined if that is not possible. */
function contentOf(state: unknown): unknown {
  if (typeof state !== 'object' || state === null) return undefined;
  try {
    return stateText(state);
  } catch {
    return undefined;
  }
}

export function guardedModel<State>(model: Model<State>): Model<State> {
  let stepCount = 0;
  const step = (state: State, operation: Operation): State | undefined => {
    const contentBefore = stepCount++ < MUTATION_CHECK_STEPS ? contentOf(state) : undefined;
    const next = model.step(state, operation);
    if (contentBefore !== undefined && contentOf(state) !== contentBefore) {
      const error = `step() of the model ${model.name} mutates the state: return a new one instead`;
      throw new ModelError(operation, error);
    }
    const mistake = mistakeIn(state, next);
    if (mistake === undefined) return next;
    throw new ModelError(operation, `the model ${model.name} returned ${mistake}`);
  };
  const init = (): State => {
    const initialState = model.init();
    if (initialState !== undefined) return initialState;
    throw new TypeError(`init() of the model ${model.name} returned undefined instead of a state`);
  };
  return { ...model, init, step };
}
