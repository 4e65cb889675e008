/**
 * Writes a history in another tool's format, so that the tool's checker can check it too.
 *
 * An operation that the format cannot represent is an error that names it. The text formats omit
 * revisions, members, faults and times, but keep the event order, which is all their checkers use.
 */

import { unrepresentable, HistoryError } from './errors';
import { encodeEtcdReport } from './foreign/robustness/etcdReportWriter';
import { jsonOf } from './exactJson';
import { encodeHistory } from './jsonl/jsonlWriter';
import type { History, Operation, WrittenFile } from './types';
import { isEdnLiteral, formatValue } from './values';

const formats = ['jsonl', 'edn', 'jepsen-log', 'porcupine-kv', 'etcd-report'] as const;

export type WritableFormat = (typeof formats)[number];
export const writableFormats: readonly WritableFormat[] = formats;

/**
 * Converts a history to a format, and returns the path and lines of each file. It writes nothing to
 * disk.
 */
export function writeHistory(format: WritableFormat, source: History): readonly WrittenFile[] {
  const history = { ...source, meta: source.meta ?? {}, faults: source.faults ?? [] };
  const { sections } = history;
  if (sections !== undefined && format !== 'jsonl') {
    throw new HistoryError(
      'misuse',
      `the input has ${sections.length} histories, but ${format} holds only one: write ` +
        'jsonl, or pass one at a time',
    );
  }
  switch (format) {
    case 'jsonl':
      return [
        { path: '', lines: (sections ?? [history]).flatMap((item) => [...encodeHistory(item)]) },
      ];
    case 'edn':
      return [{ path: '', lines: textLines(history, ednLine) }];
    case 'porcupine-kv':
      requireUnambiguousEmpty(history);
      return [{ path: '', lines: textLines(history, kvLine) }];
    case 'jepsen-log':
      return [{ path: '', lines: textLines(history, jepsenLine) }];
    case 'etcd-report':
      return encodeEtcdReport(history);
  }
}

/** Throws if a history has both missing keys and empty values: Porcupine writes them alike. */
function requireUnambiguousEmpty({ operations }: History): void {
  const isMissing = ({ f, outcome, output }: Operation): boolean =>
    f === 'get' && outcome === 'ok' && (output ?? null) === null;
  const put = operations.find(({ f, input }) => f === 'put' && input === '');
  if (put === undefined || !operations.some(isMissing)) return;
  throw unrepresentable('porcupine-kv', put, 'the format writes missing keys as empty strings');
}

interface TextEvent {
  readonly operation: Operation;
  readonly type: 'invoke' | Operation['outcome'];
}

/**
 * Yields the events in order. These formats allow one open operation per process, so an
 * indeterminate one is closed with `info` just before its process continues, or at the end.
 */
function* eventsInOrder(operations: readonly Operation[]): Generator<TextEvent> {
  const events = operations.flatMap((operation) => {
    const { call, callIndex = -1, returnIndex = Infinity } = operation;
    const invoked = { operation, type: 'invoke' as const, time: call, index: callIndex };
    if (operation.outcome === 'info') return [invoked];
    const { outcome: type, return: time } = operation;
    return [invoked, { operation, type, time, index: returnIndex }];
  });
  // If time and index are equal, put calls first: overlap never causes a false failure.
  events.sort(
    (a, b) =>
      a.time - b.time ||
      (a.index === b.index ? 0 : a.index < b.index ? -1 : 1) ||
      Number(a.type !== 'invoke') - Number(b.type !== 'invoke'),
  );
  const openIndeterminates = new Map<number, Operation>();
  // Readers of these formats expect a new process number after an indeterminate operation.
  const numbers = new Map<number, number>();
  let lastNumber = operations.reduce((most, { process }) => Math.max(most, process), 0);
  const renumber = (operation: Operation): Operation => {
    const process = numbers.get(operation.process);
    return process === undefined ? operation : { ...operation, process };
  };
  for (const { operation, type } of events) {
    const { process, outcome } = operation;
    const open = openIndeterminates.get(process);
    if (type === 'invoke' && open !== undefined) {
      yield { operation: renumber(open), type: 'info' };
      openIndeterminates.delete(process);
      numbers.set(process, ++lastNumber);
    }
    if (type === 'invoke' && outcome === 'info') openIndeterminates.set(process, operation);
    yield { operation: renumber(operation), type };
  }
  for (const operation of openIndeterminates.values())
    yield { operation: renumber(operation), type: 'info' };
}

/** Operations whose completion repeats the input. */
const ECHOES_INPUT = /^(?:write|cas|add|remove|enqueue|put|append)$/;

function* textLines(
  { operations }: History,
  line: (event: TextEvent) => string,
): Generator<string> {
  // A versioned put may return "maybe", which these formats write as an indeterminate outcome.
  const normalized = operations.map((item) =>
    item.f === 'put' && item.output === 'maybe' ? { ...item, outcome: 'info' as const } : item,
  );
  for (const event of eventsInOrder(normalized)) yield `${line(event)}\n`;
}

function valueOf({ operation, type }: TextEvent): unknown {
  const { f, input, output } = operation;
  return type === 'ok' && !ECHOES_INPUT.test(f) ? output : input;
}

function ednLine(event: TextEvent): string {
  const { operation, type } = event;
  const { process, f, key, error } = operation;
  const fields = [
    `:process ${process}`,
    `:type :${type}`,
    `:f :${f}`,
    ...(key === undefined ? [] : [`:key ${edn(key)}`]),
    `:value ${edn(valueOf(event))}`,
    ...(error === undefined || type === 'invoke' ? [] : [`:error ${edn(error)}`]),
  ];
  return `{${fields.join(', ')}}`;
}

/** Formats a line of a Porcupine KV log, which has only successful string operations. */
function kvLine({ operation, type }: TextEvent): string {
  const { process, f, key = '', input, output } = operation;
  const value = f === 'get' ? (type === 'ok' ? (output ?? '') : null) : input;
  const unfit = (reason: string): Error => unrepresentable('porcupine-kv', operation, reason);
  if (!/^(?:get|put|append)$/.test(f)) throw unfit('the format has only get, put and append');
  if (type === 'info' || type === 'fail')
    throw unfit(`its outcome is ${type}, the format has only ok`);
  if (value !== null && typeof value !== 'string')
    throw unfit(`its value is not a string: ${formatValue(value)}`);
  return `{:process ${process}, :type :${type}, :f :${f}, :key ${edn(key)}, :value ${edn(value)}}`;
}

function jepsenLine(event: TextEvent): string {
  const { operation, type } = event;
  const { process, f, key, error } = operation;
  if (key !== undefined) {
    throw unrepresentable('jepsen-log', operation, `it has the key ${key}, the format has no keys`);
  }
  const showsError = (type === 'info' || type === 'fail') && error !== undefined;
  const value = showsError ? `:${error.replace(/\s+/g, '-')}` : edn(valueOf(event));
  return `INFO  jepsen.util - ${process}\t:${type}\t:${f}\t${value}`;
}

/** Formats a value as EDN. A string that was read from a keyword is written as a keyword. */
function edn(value: unknown): string {
  if (value === null || value === undefined) return 'nil';
  if (typeof value === 'string') return ednText(value);
  if (typeof value !== 'object') return jsonOf(value);
  if (isEdnLiteral(value)) return value['#edn'];
  if (Array.isArray(value)) return `[${value.map(edn).join(' ')}]`;
  const fields = Object.entries(value).filter(([, item]) => item !== undefined);
  return `{${fields.map(([name, item]) => `${keyOf(name)} ${edn(item)}`).join(', ')}}`;
}

function ednText(text: string): string {
  if (/^:[A-Za-z][\w-]*$/.test(text)) return text;
  return JSON.stringify(text);
}

function keyOf(name: string): string {
  return /^[A-Za-z][\w-]*$/.test(name) ? `:${name}` : JSON.stringify(name);
}
