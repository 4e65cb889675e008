/** Formats etcd requests and responses for HTML reports, the terminal and counterexamples. */
import {
  formatValue,
  type Compare,
  type EtcdKeyValue,
  type EtcdRequest,
  type LeaseInput,
  type Operation,
  type OutputOf,
  type RangeInput,
  type TxnInput,
} from '../../src/history';

/** An `EtcdRequest`, a `watch`, or any other RPC with its fields. */
interface AnyRequest {
  readonly f: string;
  readonly key?: string | undefined;
  readonly value?: unknown;
}

/** Lists and strings beyond these limits are truncated, unless the full text is requested. */
const ITEMS_MAX = 8;
const CHARACTERS_MAX = 120;

const compareSigns = { equal: '=', notEqual: '!=', greater: '>', less: '<' } as const;
/** Display text of request options. Others are printed by name: `keys only`, `limit 2`. */
const optionLabels: Readonly<Record<string, string>> = {
  revision: 'at revision',
  lease: 'with lease',
  prevKv: 'with prevKv',
  ignoreLease: 'with the same lease',
  keys: 'with its keys',
};

export function describeEtcdOperation(operation: Operation): string {
  const { f, key, input, process } = operation;
  // The model represents a lease expiry as an operation with a negative process number.
  if (process < 0) return `the expiry of lease ${(input as LeaseInput).lease}`;
  return `${describeRequest({ f, key, value: input })} -> ${describeOutcome(operation)}`;
}

export function describeOutcome({
  outcome,
  output,
  error,
  rev,
}: Pick<Operation, 'outcome' | 'output' | 'error' | 'rev'>): string {
  if (outcome === 'ok')
    return `${describeOutput(output)}${rev === undefined ? '' : ` at revision ${rev}`}`;
  return `${outcome === 'fail' ? 'rejected' : 'unknown'}${error ? ` (${error})` : ''}`;
}

export function describeRequest(request: AnyRequest, isWhole = false): string {
  const { key = '' } = request;
  const { f, value } = { f: request.f, value: request.value ?? {} } as
    | EtcdRequest
    | { f: 'watch'; value: RangeInput };
  switch (f) {
    case 'range':
    case 'rangeStream': {
      const { end, sortOrder = 'none', sortTarget = 'key', ...options } = value;
      const order = sortOrder === 'none' ? sortTarget : `${sortTarget} ${sortOrder}ing`;
      const readOptions = { sortedBy: order !== 'key' && order, inPieces: f === 'rangeStream' };
      return `get ${describeSpan(key, end)}${describeOptions({ ...readOptions, ...options })}`;
    }
    case 'watch': {
      const { end, revision, ...options } = value;
      const from = revision ? ` from revision ${revision} on` : '';
      return `watch ${describeSpan(key, end)}${from}${describeOptions(options)}`;
    }
    case 'put': {
      const { value: text, ignoreValue, ...options } = value;
      if (ignoreValue && !text)
        return `put ${quoted(key)} = (unchanged)${describeOptions(options)}`;
      const rest = describeOptions({ ...options, ignoreValue });
      return `put ${quoted(key)} = ${quoted(text, isWhole)}${rest}`;
    }
    case 'delete':
      return `delete ${describeSpan(key, value.end)}${describeOptions({ ...value, end: '' })}`;
    case 'txn':
      return describeTxn(value, isWhole);
    case 'compact':
      return `compact ${value.revision}`;
    case 'leaseGrant': {
      const ttlText = value.ttlSeconds === undefined ? '' : ` for ${value.ttlSeconds} s`;
      return `grant ${isSet(value.lease) ? `lease ${value.lease}` : 'a lease'}${ttlText}`;
    }
    case 'leaseRevoke':
      return `revoke lease ${value.lease}`;
    case 'leaseKeepAlive':
      return `renew lease ${value.lease}`;
    case 'leaseTimeToLive':
      return `time to live of lease ${value.lease}${describeOptions({ keys: value.keys })}`;
    case 'leaseLeases':
      return 'list the leases';
    default:
      return `${request.f} ${describeFields(value, isWhole)}`;
  }
}

function describeTxn({ compare, success, failure }: TxnInput, isWhole: boolean): string {
  const condition = ({ key, end, target, result, value }: Compare): string => {
    const operand = target === 'value' ? quoted(value, isWhole) : value;
    return `${target} of ${describeSpan(key, end)} ${compareSigns[result]} ${operand}`;
  };
  const branch = (list: TxnInput['success']) =>
    `{ ${joined(list, describeRequest, '; ', isWhole)} }`;
  const head = compare.length === 0 ? 'do' : `if ${compare.map(condition).join(' and ')} then`;
  return `txn ${head} ${branch(success)}${failure.length === 0 ? '' : ` else ${branch(failure)}`}`;
}

export function describeSpan(key: string, end = ''): string {
  if (end === '') return quoted(key);
  // In practice, no key sorts after four 0xff bytes.
  if (key === '\0' && (end === '\0' || end === '\udcff'.repeat(4))) return 'everything';
  return end === '\0' ? `from ${quoted(key)} on` : `${quoted(key)}..${quoted(end)}`;
}

function isSet(option: unknown): boolean {
  return Array.isArray(option) ? option.length > 0 : Boolean(option) && option !== '0';
}

function describeOptions(options: object): string {
  let text = '';
  for (const [name, value] of Object.entries(options)) {
    if (!isSet(value)) continue;
    text += `, ${optionLabels[name] ?? name.replaceAll(/[A-Z]/g, ' $&').toLowerCase()}`;
    if (value !== true) text += ` ${typeof value === 'string' ? value : quoted(value)}`;
  }
  return text;
}

/** Formats the response of a successful request. */
export function describeOutput(value: unknown, isWhole = false): string {
  if (typeof value !== 'object' || value === null || Object.keys(value).length === 0) return 'ok';
  if ('isEmpty' in value) return 'an empty operation';
  const output = value as Partial<
    OutputOf<'range'> & OutputOf<'put'> & OutputOf<'delete'> & OutputOf<'txn'>
  >;
  const { kvs, count, more, prevKv, deleted, prevKvs, succeeded, results } = output;
  const keys = (list: readonly EtcdKeyValue[]): string => joined(list, describeKv, ', ', isWhole);
  if (Array.isArray(kvs)) {
    return `${keys(kvs) || 'no keys'}; count ${count ?? kvs.length}${more ? ', and more' : ''}`;
  }
  if (prevKv) return `previously ${describeKv(prevKv, isWhole)}`;
  if (deleted !== undefined) return `${deleted} deleted${prevKvs ? `: ${keys(prevKvs)}` : ''}`;
  if (Array.isArray(results)) {
    return `${succeeded ? 'then' : 'else'} { ${joined(results, describeOutput, '; ', isWhole)} }`;
  }
  const { lease, ttlSeconds, ...rest } = value as Partial<OutputOf<'leaseGrant'>>;
  if (ttlSeconds === undefined) return describeFields(value, isWhole);
  const leaseText = lease === undefined ? '' : `lease ${lease} for `;
  return `${leaseText}${ttlSeconds} s${describeOptions(rest)}`;
}

export function describeKv(kv: EtcdKeyValue, isWhole = false): string {
  const { key, value, create, mod, version, lease } = kv;
  // A pair without a `mod` field is raw protobuf, not the history format; print it as it is.
  if (mod === undefined) return describeFields(kv, isWhole);
  const created = create === undefined ? '' : `created ${create}, `;
  const times = version === undefined ? '' : `, version ${version}`;
  const leased = lease === undefined ? '' : `, lease ${lease}`;
  return `${quoted(key)} = ${quoted(value, isWhole)} (${created}changed ${mod}${times}${leased})`;
}

/** Formats a value like a JavaScript literal: `{ name: "a", limit: -1 }`. */
export function describeFields(value: unknown, isWhole: boolean): string {
  if (Array.isArray(value)) return `[${joined(value, describeFields, ', ', isWhole)}]`;
  if (typeof value !== 'object' || value === null) return quoted(value, isWhole);
  const fields = Object.entries(value).map(
    ([name, field]) => `${name}: ${describeFields(field, isWhole)}`,
  );
  return fields.length === 0 ? '{}' : `{ ${fields.join(', ')} }`;
}

function joined<T>(
  items: readonly T[],
  describe: (item: T, isWhole: boolean) => string,
  separator: string,
  isWhole: boolean,
): string {
  const shownItems = (isWhole ? items : items.slice(0, ITEMS_MAX)).map((item) =>
    describe(item, isWhole),
  );
  if (shownItems.length < items.length) shownItems.push(`${items.length - shownItems.length} more`);
  return shownItems.join(separator);
}

/** Quotes a value as JSON does, but prints a byte that is not valid UTF-8 as `\xff`. */
export function quoted(value: unknown, isWhole = true): string {
  if (!isWhole && typeof value === 'string' && value.length > CHARACTERS_MAX) {
    return `${quoted(value.slice(0, CHARACTERS_MAX / 3))}... (${value.length} characters)`;
  }
  return formatValue(value).replaceAll(/\\\\|\\udc[89a-f]./g, (match) => match.replace('udc', 'x'));
}
