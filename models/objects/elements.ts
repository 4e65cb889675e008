/** The elements of sets and queues, and the operations on them. */
import { formatValue, isNullish, valueText, type Operation } from '../../src/history';
import { ModelError } from '../modelError';
import { registerValue, type RegisterValue } from '../registers/registerValue';

const DISPLAY_LENGTH_MAX = 80;

/** Formats a value as JSON. Long values keep both ends, where differences usually are. */
export function abbreviatedJson(value: unknown, format = valueText): string {
  const text = format(value);
  if (text.length <= DISPLAY_LENGTH_MAX) return text;
  const size = Array.isArray(value) ? `${value.length} elements` : `${text.length} long`;
  const [head, tail] = [text.slice(0, DISPLAY_LENGTH_MAX / 4), text.slice(-DISPLAY_LENGTH_MAX / 2)];
  return `${head}...${tail} (${size})`;
}

// Formats set and queue operations, for all models of sets and queues.

export function describeSetOperation({ f, key, input, output, outcome }: Operation): string {
  const parts = [
    ...(key === undefined ? [] : [key]),
    ...(f === 'read' ? [] : [formatValue(input)]),
  ];
  // Some recorders echo the input as the output; only a boolean output is informative.
  const omitsOutput = f !== 'read' && outcome === 'ok' && typeof output !== 'boolean';
  const end =
    outcome === 'ok' ? abbreviatedJson(output) : outcome === 'fail' ? 'failed' : 'unknown';
  return `${f}(${parts.join(', ')})${omitsOutput ? '' : ` -> ${end}`}`;
}

export function describeQueueOperation({ f, key, input, output, outcome }: Operation): string {
  const target = key === undefined ? '' : key;
  const end = outcome === 'ok' ? formatValue(output) : outcome === 'fail' ? 'failed' : 'unknown';
  if (f === 'dequeue') return `dequeue(${target}) -> ${end}`;
  const argument = `${target}${target === '' ? '' : ', '}${formatValue(input)}`;
  return `enqueue(${argument})${outcome === 'ok' ? '' : ` -> ${end}`}`;
}

/** The elements that a read returned. */
export function elementsOf(operation: Operation): readonly unknown[] {
  const { output } = operation;
  if (isNullish(output)) return [];
  if (output instanceof Set) return [...(output as ReadonlySet<unknown>)];
  if (!Array.isArray(output))
    throw new ModelError(operation, 'a read of a set did not return a list');
  return output as readonly unknown[];
}

export function elementSetOf(read: Operation): ReadonlySet<RegisterValue> {
  return new Set(elementsOf(read).map(registerValue));
}
