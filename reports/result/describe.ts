/** Describes an operation of any model in one line. etcd operations use the etcd model's format. */
import { describeOutcome, describeRequest } from '../../models/etcd/etcdDescribe';
import { truncate } from '../../src/base/helpers/words';
import { isFields, formatValue, type Operation } from '../../src/history';

const VALUE_CHARACTERS_MAX = 60;
const TEXT_CHARACTERS_MAX = 480;

/** Formats any value; strings are not quoted. */
function describeValue(value: unknown): string {
  if (value === undefined) return '';
  return truncate(typeof value === 'string' ? value : formatValue(value), VALUE_CHARACTERS_MAX);
}

/** Whether this is an etcd operation. Other models also have `put`, so the input is checked too. */
function isEtcdOperation({ f, input }: Operation): boolean {
  if (!isFields(input)) return f === 'range' && !input;
  if (f === 'put') return typeof input['value'] === 'string';
  if (f === 'txn')
    return ['compare', 'success', 'failure'].every((list) => Array.isArray(input[list]));
  if (f === 'compact') return 'revision' in input;
  return /^(?:range(?:Stream)?|delete|watch|lease[A-Z]\w+|[A-Z]\w+\.[A-Z]\w+)$/.test(f);
}

function describeInput(input: unknown): string {
  if (Array.isArray(input)) return input.map(describeValue).join(' → ');
  if (!isFields(input)) return describeValue(input ?? undefined);
  return Object.entries(input)
    .map(([name, value]) => `${name}=${describeValue(value)}`)
    .join(' ');
}

export function describeInvocation(operation: Operation): string {
  const { f, key, input } = operation;
  const text = isEtcdOperation(operation)
    ? describeRequest({ f, key, value: input })
    : [f, key, describeInput(input)].filter(Boolean).join(' ');
  return truncate(text, TEXT_CHARACTERS_MAX);
}

export function describeCompletion(operation: Operation): string {
  const { outcome, output, error, rev } = operation;
  if (
    outcome === 'info' ||
    (outcome === 'ok' ? isEtcdOperation(operation) && isFields(output) : error !== undefined)
  ) {
    return truncate(describeOutcome(operation), TEXT_CHARACTERS_MAX);
  }
  const isEmpty = isFields(output) && Object.keys(output).length === 0;
  const result =
    `${outcome === 'fail' ? 'failed ' : ''}${isEmpty ? '' : describeValue(output)}`.trimEnd();
  return `${result || 'ok'}${rev === undefined ? '' : ` at revision ${rev}`}`;
}
