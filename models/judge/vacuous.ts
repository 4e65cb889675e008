/** Detects vacuous histories, which have no response that could be wrong. */

import type { Operation } from '../../src/history';
import type { Model } from '../model';

/** From this length on, a history without sessions is a recording mistake, not an example. */
const SESSIONLESS_LENGTH_MIN = 20;

function lacksSessions(operations: readonly Operation[]): boolean {
  const processes = new Set(operations.map(({ process }) => process));
  return processes.size === operations.length && processes.size >= SESSIONLESS_LENGTH_MIN;
}

/** Returns why every store would pass this history; undefined if some store could fail it. */
export function vacuousReason<State>(
  operations: readonly Operation[],
  { effect, guarantee }: Pick<Model<State>, 'effect' | 'guarantee'>,
): string | undefined {
  if (operations.length === 0) return undefined;
  if (operations.every(({ outcome }) => outcome === 'info')) return 'no operation has a response';
  if (guarantee && lacksSessions(operations)) return 'no process has more than one operation';
  if (effect === undefined) return undefined;
  let reads = 0;
  for (const operation of operations) {
    const kind = effect(operation);
    // These operations are allowed in every state, so their responses prove nothing.
    if (kind === 'overwrite' || kind === 'update') continue;
    if (operation.outcome !== 'info') return undefined;
    if (kind === 'observe') reads++;
  }
  if (reads === 0) return undefined;
  return reads === 1 ? 'the only read has no response' : `none of ${reads} reads has a response`;
}
