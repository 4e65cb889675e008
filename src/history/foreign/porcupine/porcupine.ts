/**
 * Reads Porcupine operations, from `json.Marshal` output or from Porcupine's HTML page.
 *
 * `{"ClientId":0,"Input":{"Op":1,"Key":"0","Value":"a"},"Call":10,"Output":{},"Return":20}` covers
 * the MIT 6.5840 stores: get, put and append of strings, or versioned get and put with an outcome
 * in `Err`. If `Op` is a string, the operation keeps that name and its output. The HTML page has
 * the same operations as descriptions.
 */

import { canBeRejected, successFlagsIn } from '../../normalize/outputs';
import { casFieldNames, casPairOf } from '../../normalize/fieldNames';
import { hasMissingFlag, isPresenceFlag } from '../../normalize/missingValues';
import { isError, isMismatch, isMissing } from '../../normalize/storeErrors';
import { problemIn } from '../../normalize/wrappedOutputs';
import { numberedOperations } from '../custom/fieldErrors';
import { damagedLine, HistoryError } from '../../errors';
import { parseJson } from '../../exactJson';
import { operationsOf, type OperationRecord } from '../../jsonl/operationLines';
import type { History, HistoryMeta } from '../../types';
import { formatValue, isFields, type Fields } from '../../values';

const kvOpNames: readonly string[] = ['get', 'put', 'append'];
const registerNames: readonly string[] = ['read', 'write', 'cas'];
/** Go's MaxInt64, used as the return time of an operation that never returned. */
const NEVER_RETURNED = 2n ** 63n - 1n;

const ETCD_REQUEST = /^(?:range|txn|leasegrant|leaserevoke|compact|defragment)$/;

export function isPorcupineOperation(fields: Fields): boolean {
  const { Input: input, input: renamed, call } = fields;
  // Without `Input`, JSON tags may have renamed every field, so look for `input.op`.
  if (input === undefined) {
    return (
      fields['f'] === undefined && call !== undefined && lowerKeys(renamed)['op'] !== undefined
    );
  }
  if (fields['Call'] === undefined || fields['F'] !== undefined) return false;
  // A request of etcd's robustness suite has a `Type` too, and its own reader.
  const members = Object.keys(lowerKeys(input));
  return !members.includes('type') || !members.some((name) => ETCD_REQUEST.test(name));
}

function opOf({ op, type, optype, operation, kind }: Fields): unknown {
  return op ?? optype ?? operation ?? kind ?? type;
}

const READ_FIELD = /^(?:clientid|client|input|output|call|return|err|error)$/i;
const INPUT_MEMBER = /^(?:op|optype|operation|kind|type|key|version|arg|arg1|value|val|v|data)$/i;
const OUTCOME_MEMBER = /^(?:err|error|status|code|unknown|timeout)$/i;

/** Returns the fields of an operation, and of its input or output, that are not read. */
export function unreadMembers(fields: Fields, side: 'input' | 'output'): readonly string[] {
  const parent = Object.keys(fields).find((name) => name.toLowerCase() === side) ?? side;
  const members = isFields(fields[parent]) ? fields[parent] : {};
  const casNames: readonly string[] = casFieldNames(members) ?? [];
  const entries = Object.entries(members).filter(([name, value]) => {
    const isFlag = isPresenceFlag(name) || successFlagsIn({ [name]: value }).length > 0;
    const isRead =
      INPUT_MEMBER.test(name) || OUTCOME_MEMBER.test(name) || isFlag || casNames.includes(name);
    return !isRead && Boolean(value);
  });
  const outer = Object.keys(fields).filter((name) => !READ_FIELD.test(name) && fields[name]);
  return [...entries.map(([name]) => `${parent}.${name}`), ...outer];
}

/** Replaces the number of an operation with its name, so that `--fields` can apply to it. */
export function withOperationName(fields: Fields): Fields {
  const parent = 'Input' in fields ? 'Input' : 'input';
  if (!isPorcupineOperation(fields) || typeof opOf(lowerKeys(fields[parent])) !== 'number')
    return fields;
  const rest = Object.entries(fields[parent] as Fields).filter(
    ([name]) => !opOf(lowerKeys({ [name]: true })),
  );
  return { ...fields, [parent]: { ...Object.fromEntries(rest), op: porcupineOperation(fields).f } };
}

/** Lowercases an object's field names, since JSON tags may have renamed them. */
function lowerKeys(value: unknown): Fields {
  if (typeof value !== 'object' || value === null) return {};
  return Object.fromEntries(
    Object.entries(value).map(([name, item]) => [name.toLowerCase(), item]),
  );
}

function valueField({ value, val, v, arg, data }: Fields): unknown {
  return value ?? val ?? v ?? arg ?? data;
}

function nameOf(op: unknown, input: unknown): string {
  const name = typeof op === 'number' ? kvOpNames[op] : typeof op === 'string' ? op : undefined;
  if (name !== undefined) return name.toLowerCase();
  throw new Error(
    'Input must be a get, put or append (Op 0, 1, 2) with Key and Value, got ' +
      `${formatValue(input)}; Go writes only fields that begin with a capital letter`,
  );
}

/** Converts a Porcupine operation. @throws Error if it is invalid. */
export function porcupineOperation(fields: Fields): OperationRecord {
  const {
    clientid,
    client,
    input,
    output,
    call,
    return: end,
    err: failure,
    error,
  } = lowerKeys(fields);
  const { key, version, arg1, ...rest } = lowerKeys(input);
  const op = opOf(rest);
  // Porcupine's own register tests use a numeric `op` and `arg1` instead of a name and a value.
  const f = arg1 !== undefined && typeof op === 'number' ? registerNames[op]! : nameOf(op, input);
  const pair = f === 'cas' ? casPairOf(lowerKeys(input)) : undefined;
  const value = pair ?? arg1 ?? valueField(rest);
  // Only the MIT 6.5840 stores are known to number a get as 0, and their gets carry no value.
  if (typeof op === 'number' && f === 'get' && Boolean(value))
    throw new Error(numberedOperations('Input.Op'));
  const result = lowerKeys(output);
  const isVersioned = version !== undefined || result['version'] !== undefined;
  const problem = problemIn(f, result) ?? [failure, error].find(isError);
  const err =
    problem === undefined ? 'OK' : typeof problem === 'string' ? problem : formatValue(problem);
  const base = {
    process: clientid ?? client,
    f,
    call,
    ...(key === undefined ? {} : { key: typeof key === 'string' ? key : formatValue(key) }),
  };
  const isOpen = end === undefined || end === null || end === NEVER_RETURNED;
  const args = f === 'get' ? null : isVersioned ? [value, version] : (value ?? null);
  if (isOpen) return { ...base, input: args, outcome: 'info' };
  const resultValue = valueField(result);
  const observed = isVersioned ? [resultValue, result['version']] : resultValue;
  return {
    ...base,
    input: args,
    return: end,
    ...completionOf(f, err, observed, output),
  };
}

/**
 * Selects the versioned-kv model if a put has a version. In the MIT 6.5840 stores a version counts
 * the puts, so this model applies even if a faulty store's versions do not.
 */
export function modelOfPorcupine({ f, input }: OperationRecord): HistoryMeta | undefined {
  return f === 'put' && Array.isArray(input) ? { model: 'versioned-kv' } : undefined;
}

/** Derives the outcome from the error codes of the MIT 6.5840 stores. */
function completionOf(
  f: string,
  err: string,
  observed: unknown,
  output: unknown,
): Pick<OperationRecord, 'outcome' | 'output' | 'error'> {
  const { unknown, timeout, ok } = lowerKeys(output);
  // For a cas, `ok: false` means that the comparison failed, not that the outcome is unknown.
  const isUnknown = unknown === true || timeout === true || (ok === false && !canBeRejected(f));
  if (isUnknown || (ok === false && f === 'put')) return { outcome: 'info' };
  if (err === 'OK' || err === '') {
    const isBare = typeof output !== 'object' || output === null || Array.isArray(output);
    const hasNoOutput = f === 'put' || f === 'append';
    const isRead = f === 'get' || f === 'read';
    if (isRead && hasMissingFlag(lowerKeys(output))) return { outcome: 'ok', output: null };
    // A cas returns whether it matched rather than a value.
    const flags = canBeRejected(f) && !isBare ? successFlagsIn(output) : [];
    const value = flags.length > 0 ? flags.includes(true) : (observed ?? (isRead ? null : output));
    const result = isBare ? output : value;
    return { outcome: 'ok', output: hasNoOutput ? null : (result ?? null) };
  }
  if (isMismatch(f, err)) return { outcome: 'fail' };
  if (isMissing(f, err) || (f === 'get' && err === '404')) return { outcome: 'ok', output: null };
  // The key does not exist, so a put that specifies a version cannot have taken effect.
  if (err === 'ErrNoKey' && f === 'put') return { outcome: 'fail' };
  if (err === 'ErrVersion') return { outcome: 'fail' };
  if (err === 'ErrMaybe' && f === 'put') return { outcome: 'ok', output: 'maybe' };
  // After any other error (wrong leader or group), the request may still have been forwarded.
  return { outcome: 'info', error: err };
}

export function isPorcupineEvent({ Kind, Id, Value }: Fields): boolean {
  return Kind !== undefined && Id !== undefined && Value !== undefined;
}

/** Reads the JSON events for Porcupine's `CheckEvents`, whose order serves as their time. */
export class PorcupineEvents {
  private readonly openCalls = new Map<unknown, Fields>();
  private count = 0;

  /** Adds an event. Returns the complete Porcupine operation if the event is a return. */
  add({ ClientId, Kind, Id, Value }: Fields): Fields | undefined {
    const position = this.count++;
    const isReturn = Kind === true || Kind === 1;
    const call = this.openCalls.get(Id);
    if (!isReturn) {
      if (call !== undefined) throw new Error(`operation ${String(Id)} is called a second time`);
      this.openCalls.set(Id, { ClientId, Input: Value, Call: position });
      return undefined;
    }
    if (call === undefined) throw new Error(`operation ${String(Id)} returns without a call`);
    this.openCalls.delete(Id);
    return { ...call, Output: Value, Return: position };
  }

  /** Returns the operations that never returned. */
  unfinished(): readonly Fields[] {
    return [...this.openCalls.values()];
  }
}

/** Whether the text starts like Porcupine's HTML page. */
export function looksLikePorcupinePage(head: string): boolean {
  return head.startsWith('<') && /<title>\s*Porcupine\s*<\/title>/i.test(head);
}

interface PageOperation {
  readonly ClientId: number;
  readonly Start: number;
  readonly End: number;
  readonly Description: string;
  readonly Annotation?: boolean;
}

type Partition = { readonly History?: readonly PageOperation[] };

export class PorcupinePageReader {
  private readonly chunks: string[] = [];

  constructor(private readonly file: string) {}

  push(chunk: string): void {
    this.chunks.push(chunk);
  }

  end(): History {
    const text = this.chunks.join('');
    const start = /\bconst data = /.exec(text);
    const from = start === null ? -1 : start.index + start[0].length;
    const to = text.indexOf('render(data)', from);
    if (from === -1 || to === -1) {
      const reason = 'this Porcupine page has no data ("const data = ...")';
      throw new HistoryError('damagedLine', `${this.file}: ${reason}`);
    }
    const line = text.slice(0, from).split('\n').length;
    const data = text.slice(from, to).trim().replace(/;$/, '');
    try {
      const parsed = parseJson(data) as { readonly Partitions?: readonly Partition[] };
      // Before 2024, the data was just the array of partitions.
      const partitions = Array.isArray(parsed)
        ? (parsed as Partition[])
        : (parsed.Partitions ?? []);
      const operations = partitions.flatMap(({ History: all = [] }, i) => {
        const ops = all.filter(({ Annotation: isNote }) => isNote !== true).map(fromPage);
        // If operations have no keys, use the partition as the key, so partitions stay independent.
        const hasNoKeys = partitions.length > 1 && ops.every(({ key }) => key === undefined);
        return hasNoKeys ? ops.map((item) => ({ ...item, key: `partition ${i + 1}` })) : ops;
      });
      const meta = operations.map(modelOfPorcupine).find((item) => item !== undefined) ?? {};
      return { meta, operations: operationsOf(operations), faults: [] };
    } catch (error) {
      throw damagedLine({ file: this.file, line }, data, (error as Error).message);
    }
  }
}

// Patterns for descriptions such as `get('4') -> 'x 0 1 y'` or `cas(1, 2) -> fail`.
const GET_PATTERN = /^get\('([^]*?)'\) -> ([^]*)$/;
const REGISTER = /^(read|write|cas)\((.*?)\)(?: -> (\S+))?$/;

const TEXT_REGISTER = /^(?:(put)\('([^]*)'\)|get\(\) -> '([^]*)')$/;
const PLAIN_PUT = /^(put|append)\('([^]*?)', '([^]*)'\)$/;
const PUT_WITH_RESULT = /^(put|append)\('([^]*?)', '([^]*)'\) -> \('(\w*)'\)$/;

function fromPage({ ClientId: process, Start, End, Description }: PageOperation): OperationRecord {
  const times = { process, call: Start, return: End };
  const read = GET_PATTERN.exec(Description);
  if (read !== null) return { ...times, ...readFromPage(read) };
  const put = PUT_WITH_RESULT.exec(Description) ?? PLAIN_PUT.exec(Description);
  if (put !== null) return { ...times, ...putFromPage(put) };
  const textMatch = TEXT_REGISTER.exec(Description);
  if (textMatch !== null) {
    const [, isPut, input = null, output = null] = textMatch;
    const f = isPut === undefined ? 'get' : 'put';
    return { ...times, f, input, output, outcome: 'ok' };
  }
  const registerMatch = REGISTER.exec(Description);
  if (registerMatch !== null) return { ...times, ...registerFromPage(registerMatch) };
  throw new Error(
    `${formatValue(Description)} is not a string get, put or append, or a numeric read, ` +
      'write or cas: export the operations with json.Marshal',
  );
}

type PageFields = Omit<OperationRecord, 'process' | 'call' | 'return'>;

function readFromPage(match: RegExpExecArray): PageFields {
  const [, key, result] = match as unknown as readonly string[];
  const versioned = /^\('([^]*)', '(\d+)', '(\w*)'\)$/.exec(result!);
  if (versioned !== null) {
    const pair = [versioned[1], Number(versioned[2])];
    return { f: 'get', key: key!, input: null, ...completionOf('get', versioned[3]!, pair, {}) };
  }
  const value = /^'([^]*)'$/.exec(result!)?.[1];
  if (value === undefined) throw new Error(`get result ${formatValue(result)} is not a string`);
  return { f: 'get', key: key!, input: null, output: value, outcome: 'ok' };
}

function putFromPage(match: RegExpExecArray): PageFields {
  const [, f, key, value, err] = match as unknown as readonly (string | undefined)[];
  const versioned = err === undefined ? null : /^([^]*)', '(\d+)$/.exec(value!);
  const input = versioned === null ? value : [versioned[1], Number(versioned[2])];
  return { f: f!, key: key!, input, ...completionOf(f!, err ?? 'OK', null, {}) };
}

function registerFromPage(match: RegExpExecArray): PageFields {
  const [, f, args, end] = match as unknown as readonly string[];
  const values = args === '' ? [] : args!.split(', ').map((item) => parseJson(item));
  if (f === 'read') return { f, input: null, output: parseJson(end ?? 'null'), outcome: 'ok' };
  const outcome = end === 'fail' ? 'fail' : end === 'unknown' ? 'info' : 'ok';
  return { f: f!, input: f === 'write' ? values[0] : values, output: null, outcome };
}
