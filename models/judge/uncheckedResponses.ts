/**
 * Finds informative responses that the model ignores, such as the length returned by an append or
 * the reason for a rejected compare, and histories without any response that could be wrong. A user
 * who sees `ok` must know what was not checked.
 */

import { shortened } from '../../src/base/helpers/words';
import { sameValue, formatValue, type Operation } from '../../src/history';
import type { Model } from '../model';

const ACKNOWLEDGEMENT = /^\W*(?:ok|true|yes|done|success|succeeded|stored|queued|\s*)\W*$/i;
const COMPARE_FAILURE = /conflict|compar|condition|expect|version|stale|chang|match/i;

/** Whether a response holds more than an acknowledgement or an echo of the input. */
function isInformative(output: unknown, input: unknown): boolean {
  if (output === null || output === undefined || output === true) return false;
  if (typeof output === 'string' && ACKNOWLEDGEMENT.test(output)) return false;
  if (sameValue(output, input)) return false;
  if (typeof output !== 'object') return true;
  return Object.values(output).some((field) => isInformative(field, input));
}

/** Returns one note per operation name that has unchecked responses. */
export function uncheckedResponses<State>(
  operations: readonly Operation[],
  { effect }: Pick<Model<State>, 'effect'>,
): readonly string[] {
  const notes = new Map<string, string>();
  for (const operation of operations) {
    const { f, input, output, outcome, error } = operation;
    if (notes.has(f)) continue;
    if (f === 'cas' && outcome === 'fail' && error !== undefined && COMPARE_FAILURE.test(error)) {
      notes.set(f, `why a cas was rejected (${error})`);
    }
    if (outcome !== 'ok' || output === null || output === undefined) continue;
    const kind = effect?.(operation);
    // The model accepts these writes in every state, so it never looks at their responses.
    const isUnconstrained = kind === 'overwrite' || kind === 'update';
    if (isUnconstrained && isInformative(output, input))
      notes.set(f, `the responses of ${f}, such as ${shortened(formatValue(output), SHOWN_MAX)}`);
  }
  return [...notes.values()].map((kind) => `not checked: ${kind}`);
}

const SHOWN_MAX = 60;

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
