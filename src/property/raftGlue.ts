/**
 * Tells mistakes in the glue, which describes a library in Raft's terms, from bugs of the library.
 *
 * Invariant: a malformed state alone fails no test, because the rules may not need that field.
 */

import { inspect } from 'node:util';

import { intendedName } from './intendedName';
import { errorText } from './methods';
import type { RaftState } from './raftInvariants';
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

/** Describes a field of a state that has the wrong type or range. */
export function slipIn(state: Omit<RaftState, 'id'>, memberCount: number): string | undefined {
  const { isLeader, vote, log } = state;
  const slip = (field: string, value: unknown, expected: string): string =>
    `${jsGlue.states} returned ${returnedText(value)} as "${field}", which must be ${expected}`;
  const isId = (id: number): boolean => Number.isInteger(id) && id < memberCount;
  for (const field of ['term', 'committed', 'dropped', 'applied'] as const) {
    const value = field === 'term' || field === 'committed' ? state[field] : (state[field] ?? 0);
    if (!Number.isInteger(value) || value < 0) return slip(field, value, 'an integer from 0');
  }
  if (!('isLeader' in state) || (isLeader && typeof isLeader !== 'boolean'))
    return slip('isLeader', isLeader, 'a boolean');
  if (vote && !isId(vote))
    return slip('vote', vote, `null or a number from 0 to ${memberCount - 1}`);
  for (const field of ['voters', 'oldVoters'] as const)
    if (state[field]?.every(isId) === false)
      return slip(field, state[field], `numbers from 0 to ${memberCount - 1}`);
  const index = log.findIndex(({ term }) => !Number.isInteger(term));
  return index < 0 ? undefined : slip(`log[${index}].term`, log[index]!.term, 'an integer');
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
