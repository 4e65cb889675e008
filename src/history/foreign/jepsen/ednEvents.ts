/** Interprets the maps of an EDN history as Jepsen events or as another recorder's records. */

import { EdnOther, isEdnMap, keyText, nameOfKeyword, type EdnMap, type EdnValue } from './ednAtoms';
import { plainOf } from './ednKinds';
import { isTransaction } from './independent';
import { NO_EFFECT, ProcessPairing } from './processes';
import { RecordedOperations, type RecordOptions } from '../recordedOperations';
import { UnclearFields } from '../custom/fieldErrors';
import { fitOf } from '../custom/fit';
import { PLACEHOLDER } from '../custom/specifiedFields';
import type { History, Outcome, TornLine } from '../../types';

/** The fields of a Jepsen event. Any others are ignored, and the history lists them. */
const eventFields: ReadonlySet<string> = new Set([
  'type',
  'f',
  'process',
  'value',
  'time',
  'index',
  'key',
  'error',
  'final?',
]);

const SAMPLE_OPERATIONS_MAX = 200;

export class EdnEvents {
  private readonly processes: ProcessPairing;
  private readonly unread = new Set<string>();
  /** The first operations, which show whether their values are in an ignored field. */
  private readonly sample: EdnMap[] = [];
  /** Reader for records with non-Jepsen field names; set if the first record has such names. */
  private nonJepsen: RecordedOperations | undefined;

  /** `file` is the name used in error messages. */
  constructor(
    private readonly file: string,
    private readonly options: RecordOptions = {},
  ) {
    this.processes = new ProcessPairing(file, options);
    if ((options.fields ?? options.sink) !== undefined)
      this.nonJepsen = new RecordedOperations(file, options);
  }

  finish(torn: TornLine | undefined): History {
    if (this.nonJepsen === undefined) {
      const history = this.processes.finish({}, torn);
      const first = history.operations.slice(0, SAMPLE_OPERATIONS_MAX);
      if (this.unread.size > 0 && fitOf(first).written === 0) this.requireValues();
      return this.unread.size === 0 ? history : { ...history, unread: [...this.unread] };
    }
    const history = this.nonJepsen.finish({}, []);
    return torn === undefined ? history : { ...history, torn };
  }

  /** @throws Error if the event is invalid. The caller adds the file and line. */
  read(value: EdnValue, line: number): void {
    // Jepsen may tag the map with its class, as in `#jepsen.history.Op{...}`.
    const map = value instanceof EdnOther ? value.plain : value;
    if (!isEdnMap(map)) throw new Error('not a map');
    if (this.nonJepsen === undefined && this.processes.count === 0 && isNonJepsen(map)) {
      this.nonJepsen = new RecordedOperations(this.file, this.options);
    }
    if (this.nonJepsen !== undefined) return this.nonJepsen.add(withSymbolsAsStrings(map), line);
    this.processes.line = line;
    this.readEvent(map);
  }

  /** @throws UnclearFields if the reads match the writes once an ignored field is read. */
  private requireValues(): void {
    const records = new RecordedOperations(this.file, { ...this.options, fields: {} });
    try {
      for (const map of this.sample) records.add(withSymbolsAsStrings(map), 0);
      records.finish({}, []);
    } catch (error) {
      // The events are valid for Jepsen, so only complete advice is worth reporting.
      const advice = error instanceof UnclearFields ? error.advice : undefined;
      if (advice !== undefined && !Object.values(advice).includes(PLACEHOLDER)) throw error;
    }
  }

  private readEvent(map: EdnMap): void {
    const type = keyword(map, 'type');
    // `:sleep` and `:log` events come from Jepsen's generator and are not operations.
    if (type === 'sleep' || type === 'log') return;
    const process = processOf(map);
    if (process === ':nemesis') {
      // The `:f` of a nemesis may be a composite value.
      const f = nameOf(map['f']);
      this.processes.fault(f, plainOf(map['value']), map['time']);
      return;
    }
    // Elle's transactions may omit `:f`.
    const f = map['f'] === undefined && Array.isArray(map['value']) ? 'txn' : keyword(map, 'f');
    if (typeof process !== 'number') throw new Error('has no :process number');
    this.processes.time = map['time'];
    this.processes.index = map['index'];
    for (const name in map)
      if (!eventFields.has(name) && map[name] !== null) this.unread.add(`:${name}`);
    if (this.processes.count <= SAMPLE_OPERATIONS_MAX) this.sample.push(map);
    const key = map['key'];
    const name = key === undefined || key === null ? undefined : keyText(key);
    if (type === 'invoke') {
      this.processes.invoke(process, f, name, map['value'] ?? null);
      if (map['final?'] === true) this.processes.markFinal(process);
    } else if (type === 'ok' || type === 'fail' || type === 'info') {
      this.processes.complete(process, { f, type, ...outcomeOf(type, map) });
    } else {
      throw new Error(`has the unknown type ${type}`);
    }
  }
}

const hasOtherFields = (map: EdnMap): boolean =>
  Object.keys(map).some((name) => !eventFields.has(name));

/** Elle's examples omit the process if there is only one. Other recorders have fields for it. */
const processOf = (map: EdnMap): unknown =>
  map['process'] ?? (isTransaction(map['value']) && !hasOtherFields(map) ? 0 : undefined);

/** Whether a map is not a Jepsen event: it lacks a field, or has other fields but no `:value`. */
function isNonJepsen(map: EdnMap): boolean {
  const { type } = map;
  if (map['process'] === ':nemesis' || type === ':sleep' || type === ':log') return false;
  const isEvent = type !== undefined && processOf(map) !== undefined;
  const isComplete = isEvent && (map['f'] !== undefined || Array.isArray(map['value']));
  return !isComplete || (!('value' in map) && hasOtherFields(map));
}

/** Converts symbols to strings, since operation and client names may be symbols. */
function withSymbolsAsStrings(map: EdnMap): EdnMap {
  const isSymbol = (value: EdnValue): boolean =>
    value instanceof EdnOther && typeof value.plain === 'string' && /^[\w-]+$/.test(value.text);
  return Object.fromEntries(
    Object.entries(map).map(([name, v]) => [name, isSymbol(v) ? (plainOf(v) as string) : v]),
  );
}

function outcomeOf(type: Outcome, map: EdnMap): { value?: EdnValue; error?: string } {
  const value = map['value'] ?? null;
  const error = map['error'];
  if (error !== undefined && error !== null) return { value, error: keyText(error) };
  if (type !== 'ok' && typeof value === 'string' && value.startsWith(':')) {
    return { error: value.slice(1) };
  }
  return type === 'fail' ? { value, error: NO_EFFECT } : { value };
}

function nameOf(value: EdnValue | undefined): string {
  return keyText(value ?? null).replace(/^:/, '');
}

function keyword(map: EdnMap, name: string): string {
  const value = plainOf(map[name]);
  if (typeof value !== 'string') {
    throw new Error(`has no :${name}, so it is not an event; a run's events are in history.edn`);
  }
  return value.startsWith(':') ? nameOfKeyword(value) : value;
}
