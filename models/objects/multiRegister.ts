/**
 * Several registers that transactions read and write together: Knossos' `multi-register`.
 *
 * The value of an operation, whatever its name, is a list of `[read, key, value]` and `[write, key,
 * value]`, executed in order. A read of null means that the register was empty, except in Jepsen
 * histories, where it carries no information.
 */

import { formatValue, isNullish, type Operation } from '../../src/history';
import type { Effect, Model } from '../model';
import { ModelError } from '../modelError';
import { registerValue, type RegisterValue } from '../registers/registerValue';

export type Registers = Readonly<Record<string, RegisterValue>>;

export interface RegisterAccess {
  readonly isRead: boolean;
  readonly register: string;
  readonly value: RegisterValue;
}

const READ = /^:?r(?:ead)?$/;
const WRITE = /^:?w(?:rite)?$/;

function parseAccess(part: unknown): RegisterAccess | undefined {
  if (!Array.isArray(part) || part.length !== 3) return undefined;
  const [name, register, value] = part as readonly unknown[];
  if (typeof name !== 'string' || !(READ.test(name) || WRITE.test(name))) return undefined;
  return {
    isRead: READ.test(name),
    register: formatValue(register),
    value: registerValue(value),
  };
}

function parseAccesses(value: unknown): readonly RegisterAccess[] | undefined {
  if (!Array.isArray(value)) return undefined;
  const parsed = value.map(parseAccess);
  return parsed.every((access) => access !== undefined) ? parsed : undefined;
}

/** Whether the input is a list of register accesses, rather than a single register's value. */
export function isMultiRegisterOperation({ input }: Operation): boolean {
  const all = parseAccesses(input);
  return all !== undefined && all.length > 0;
}

/** Returns an operation's reads and writes, with the values read if it succeeded. */
export function accesses(operation: Operation): readonly RegisterAccess[] {
  const { outcome, input, output } = operation;
  const requested = parseAccesses(input);
  if (requested === undefined) {
    const why = `the value of a ${operation.f} is not a list of [read or write, key, value]`;
    throw new ModelError(operation, why);
  }
  if (isNullish(output) || outcome !== 'ok') return requested;
  const returned = parseAccesses(output);
  const isSame =
    returned?.length === requested.length &&
    returned.every(({ isRead, register }, i) => {
      return isRead === requested[i]!.isRead && register === requested[i]!.register;
    });
  if (isSame) return returned;
  throw new ModelError(operation, `the response of a ${operation.f} does not match its request`);
}

function stepRegisters(
  ignoresNullReads: boolean,
  state: Registers,
  operation: Operation,
): Registers | undefined {
  const hasResults = operation.outcome === 'ok' && !isNullish(operation.output);
  let after: Record<string, RegisterValue> | undefined;
  for (const { isRead, register, value } of accesses(operation)) {
    if (!isRead) (after ??= { ...state })[register] = value;
    else if (hasResults && !(ignoresNullReads && value === null)) {
      if (((after ?? state)[register] ?? null) !== value) return undefined;
    }
  }
  return after ?? state;
}

function effect(operation: Operation): Effect {
  const all = accesses(operation);
  if (all.every(({ isRead }) => isRead)) return 'observe';
  return operation.outcome === 'info' || all.every(({ isRead }) => !isRead) ? 'update' : 'any';
}

export function describeAccesses(operation: Operation): string {
  const { f, outcome } = operation;
  const parts = accesses(operation).map(({ isRead, register, value }) => {
    const sign = isRead ? ' is ' : ' := ';
    return isRead && outcome !== 'ok' ? register : `${register}${sign}${formatValue(value)}`;
  });
  const end = outcome === 'ok' ? '' : ` -> ${outcome === 'fail' ? 'failed' : 'unknown'}`;
  return `${f}(${parts.join(', ')})${end}`;
}

function describeState(state: Registers): string {
  const all = Object.entries(state).map(([name, value]) => `${name} = ${formatValue(value)}`);
  return all.length === 0 ? 'nothing written' : all.sort().join(', ');
}

export function multiRegister({ isNullMute = false } = {}): Model<Registers> {
  return {
    name: 'multi-register',
    operations: ['txn', 'read', 'write'],
    init: () => ({}),
    step: (state, operation) => stepRegisters(isNullMute, state, operation),
    forHistory: ({ meta }) =>
      meta.recorder === 'jepsen' && !isNullMute ? multiRegister({ isNullMute: true }) : undefined,
    partition: ({ key }) => key ?? '',
    effect,
    brings: (change, seen) => {
      const read = accesses(seen).filter(({ isRead }) => isRead);
      const isRead = ({ register, value }: RegisterAccess): boolean =>
        read.some((one) => one.register === register && one.value === value);
      return accesses(change).some((access) => !access.isRead && isRead(access));
    },
    describeOperation: describeAccesses,
    describeState,
  };
}
