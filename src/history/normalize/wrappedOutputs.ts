/** Unwraps responses such as `{"value":"1","found":true}` or `{"error":"timeout"}`. */

import type { Operation } from '../types';
import type { Fields } from '../values';
import { eventTypeOf, hasCommonName } from './fieldNames';
import { flagSaysMissing, isPresenceFlag, looksMissing } from './missingValues';
import { isCas, isRead, storesInput } from './operationNames';
import { isError, isMismatch, isMissing } from './storeErrors';
import { isObject, valueProperty } from './wrappedArguments';

interface UnwrappedResult {
  readonly value: unknown;
  /** Name of the wrapper's property that held the value; undefined if there is no value. */
  readonly member?: string | undefined;
  /** Whether the result has a flag like `found`. Without one, it may be a stored document. */
  readonly hasFlag: boolean;
}

/** Unwraps a result, giving a null value for "not found"; undefined if it is not a wrapper. */
function unwrapResult(output: unknown): UnwrappedResult | undefined {
  if (Array.isArray(output)) {
    const [value, isFound] = output as readonly unknown[];
    if (output.length !== 2 || typeof isFound !== 'boolean') return undefined;
    return { value: isFound ? value : null, member: '', hasFlag: true };
  }
  if (!isObject(output)) return undefined;
  const booleans = Object.keys(output).filter((name) => typeof output[name] === 'boolean');
  const flag =
    booleans.find(isPresenceFlag) ?? booleans.find((name) => /^(?:ok|success)$/i.test(name));
  const hasFlag = flag !== undefined;
  if (hasFlag && flagSaysMissing(flag, output[flag])) return { value: null, hasFlag };
  const members = Object.keys(output).filter((name) => name !== flag && name !== 'error');
  if (members.length === 0) return { value: null, hasFlag };
  const member = valueProperty(members) ?? members.find((name) => hasCommonName(name, 'output'));
  // A status without a value is left as it is, for `withMissingValues` to interpret.
  if (member === undefined || isStatus(member)) {
    return members.some(isStatus) ? { value: output, hasFlag } : undefined;
  }
  return { value: output[member] ?? null, member, hasFlag };
}

function isStatus(name: string): boolean {
  return /^(?:status|code)$/i.test(name);
}

/** Returns unwrapped read values by index, if every read is wrapped and no write is. */
export function unwrappedReads(operations: readonly Operation[]): ReadonlyMap<number, unknown> {
  const unwrapped = new Map<number, unknown>();
  const members = new Set<string>();
  let [hasFlag, isWritten] = [true, false];
  for (let at = 0; at < operations.length; at++) {
    const { f, input, output, outcome } = operations[at]!;
    if (storesInput(f) && input !== null && input !== undefined) {
      if (unwrapResult(input) !== undefined) return new Map();
      isWritten ||= typeof input !== 'object';
    }
    if (!isRead(f) || outcome !== 'ok' || output === null || output === undefined) continue;
    // An enum is written as `{"Value":1}`, but as a bare name if its variant has no data.
    if (typeof output === 'string' && looksMissing(output)) continue;
    const content = unwrapResult(output);
    if (content === undefined) return new Map();
    if (content.member !== undefined) members.add(content.member);
    if (members.size > 1) return new Map();
    hasFlag &&= content.hasFlag;
    unwrapped.set(at, content.value);
  }
  return hasFlag || isWritten ? unwrapped : new Map();
}

/** Returns the error or the status of failure in a response; undefined if it has neither. */
export function problemIn(f: string, response: Fields): unknown {
  return Object.entries(response).find(([name, value]) => {
    if (hasCommonName(name, 'error')) return isError(value);
    if (!isStatus(name)) return false;
    if (typeof value === 'number') return value >= 300;
    return (
      /^(?:info|fail)$/.test(`${eventTypeOf(value)}`) || isMissing(f, value) || isMismatch(f, value)
    );
  })?.[1];
}

/** Applies the errors inside responses, in place, unless such objects may be stored values. */
export function applyWrappedErrors(operations: readonly Operation[]): void {
  const storesObjects = operations.some(({ input }) => [input].flat().some(isObject));
  if (storesObjects || !operations.some(({ f }) => storesInput(f) || isCas(f))) return;
  for (const operation of operations) {
    const { f, output, outcome } = operation;
    const problem = outcome === 'ok' && isObject(output) ? problemIn(f, output) : undefined;
    if (problem === undefined) continue;
    if (isMissing(f, problem)) Object.assign(operation, { output: null });
    else if (isMismatch(f, problem)) Object.assign(operation, { outcome: 'fail' });
    else Object.assign(operation, { outcome: 'info', output: undefined, return: Infinity });
  }
}
