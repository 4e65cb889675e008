/**
 * Tells mistakes in the glue, which describes a library in Raft's terms, from bugs of the library.
 *
 * Invariant: a malformed state alone fails no test, because the rules may not need that field.
 */

import { inspect } from 'node:util';

import { intendedName } from './intendedName';
import { errorText } from './methods';
import type { RaftState } from './raftState';
import { TestMistake } from './testMistake';

/** How messages name the parts of the glue that report states and promises. */
export interface GlueNames {
  readonly states: string;
  readonly promises: string;
}

export const jsGlue: GlueNames = { states: '"raft.stateOf"', promises: '"raft.promiseOf"' };
export const goGlue: GlueNames = {
  states: 'the reports to "observer"',
  promises: '"raft_promise"',
};

export function returnedText(value: unknown): string {
  return inspect(value, { depth: 1, breakLength: Infinity, compact: true });
}

export function callGlue<T>(name: string, call: () => T): T {
  try {
    return call();
  } catch (error) {
    if (error instanceof TestMistake) throw error;
    throw new TestMistake(`${name} failed with ${errorText(error)}`, { cause: error });
  }
}

/**
 * Returns the error for an exception in our own checks. A malformed state is the likely cause, for
 * example a bigint in a sum.
 */
export function blamingSlip(error: unknown, slip: string | undefined): unknown {
  if (slip === undefined || error instanceof TestMistake) return error;
  const effect = `That may be why the checks failed with ${errorText(error)}`;
  return new TestMistake(`${slip}\n${effect}`, { cause: error });
}

function slipText(glue: string, field: string, value: unknown, expected: string): string {
  return `${glue} returned ${returnedText(value)} as "${field}", which must be ${expected}`;
}

/** Describes a field that Raft's invariants read, if it has the wrong type or range. */
export function slipInLogState(state: Omit<RaftState, 'id'>, glue: string): string | undefined {
  const { isLeader, log } = state;
  for (const field of ['term', 'committed', 'dropped', 'applied'] as const) {
    const value = field === 'term' || field === 'committed' ? state[field] : (state[field] ?? 0);
    if (Number.isInteger(value) && value >= 0) continue;
    return slipText(glue, field, value, 'an integer from 0');
  }
  if (!('isLeader' in state) || (isLeader && typeof isLeader !== 'boolean'))
    return slipText(glue, 'isLeader', isLeader, 'a boolean');
  if (typeof log?.findIndex !== 'function') return slipText(glue, 'log', log, 'a list');
  const index = log.findIndex((entry) => !Number.isInteger(entry?.term));
  if (index < 0) return undefined;
  return slipText(glue, `log[${index}].term`, log[index]?.term, 'an integer');
}

/** Describes a field of a state that has the wrong type or range. */
export function slipIn(state: Omit<RaftState, 'id'>, memberCount: number): string | undefined {
  const { states: glue } = jsGlue;
  const slip = slipInLogState(state, glue);
  if (slip !== undefined) return slip;
  const isId = (id: number): boolean => Number.isInteger(id) && id < memberCount;
  const ids = `from 0 to ${memberCount - 1}`;
  const { vote } = state;
  if (vote && !isId(vote)) return slipText(glue, 'vote', vote, `null or a number ${ids}`);
  const field = (['voters', 'oldVoters'] as const).find(
    (name) => state[name]?.every(isId) === false,
  );
  return field && slipText(glue, field, state[field], `numbers ${ids}`);
}

/** Describes a field such as `votedFor`, whose name silently turns a rule off. */
export function misnamedFieldIn(state: object, known: readonly string[]): string | undefined {
  const missing = known.filter((field) => field !== 'id' && !(field in state));
  for (const name of Object.keys(state).filter((field) => !known.includes(field))) {
    const intended =
      missing.find((field) => name.toLowerCase().includes(field)) ?? intendedName(name, missing);
    if (intended !== undefined)
      return `${jsGlue.states} returned "${name}", which is ignored. Did you mean "${intended}"?`;
  }
  return undefined;
}

/** An index that is off by one looks like a bug, but few libraries have one in a calm run. */
export function calmViolationText(violation: string, { states, promises }: GlueNames): string {
  return `${violation}. This needed no fault or delay, so also check ${states} and ${promises}`;
}

export function noCampaignText({ promises }: GlueNames): string {
  return `${promises} states votes but no "campaign", so the logs of candidates are not checked.`;
}
