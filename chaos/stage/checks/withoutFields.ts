/** Removes the fields that a store is known to get wrong, as if they had not been recorded. */
import type { History } from '../../../src/history';

/** The fields that the models can do without, and what else is recorded from each. */
const optionalFields: Readonly<Record<string, readonly string[]>> = {
  version: ['version'],
  create: ['create', 'isCreate'],
  count: ['count'],
  more: ['more'],
};

export function withoutFields(history: History, broken: readonly string[]): History {
  const names = broken.flatMap((field) => optionalFields[field] ?? []);
  if (names.length === 0) return history;
  const strip = <Value>(value: Value): Value => {
    if (typeof value !== 'object' || value === null) return value;
    if (Array.isArray(value)) return value.map(strip) as Value;
    const kept = Object.entries(value).filter(([name]) => !names.includes(name));
    return Object.fromEntries(kept.map(([name, field]) => [name, strip(field)])) as Value;
  };
  return {
    ...history,
    operations: history.operations.map((one) => ({ ...one, output: strip(one.output) })),
    ...(history.watches && { watches: strip(history.watches) }),
  };
}
