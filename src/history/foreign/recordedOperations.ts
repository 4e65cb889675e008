/**
 * Reads the operations of a JSON file in any supported shape: events with ids, Jepsen events,
 * complete operations, Porcupine operations, and any of these with other field names.
 *
 * Records with native field names are paired as they arrive. From the first record with other names
 * on, all are buffered, because field roles are inferred from the whole file.
 */

import { counted } from '../../base/helpers/words';
import { hiddenStructureIn } from './custom/fit';
import { isNote } from './custom/containers';
import { withoutEnumTag } from './custom/flattenRecords';
import { verifiedReading } from './custom/verifiedReading';
import { damagedLine } from '../errors';
import { hasNativeNames } from '../normalize/fieldNames';
import { ForeignRecords } from './custom/foreignRecords';
import { splitByKey } from './jepsen/independent';
import { addJepsenEvent, isJepsenEvent } from './jepsen/jepsenJson';
import { eventFrom, eventKind } from '../jsonl/jsonlFields';
import { isWholeOperation, OperationRecords, type OperationRecord } from '../jsonl/operationLines';
import { Pairing } from '../pairing';
import {
  isPorcupineEvent,
  isPorcupineOperation,
  modelOfPorcupine,
  PorcupineEvents,
  porcupineOperation,
  unreadMembers,
  withOperationName,
} from './porcupine/porcupine';
import { ProcessPairing, type JepsenOptions } from './jepsen/processes';
import { normalizeOperations } from '../normalize/normalizeOperations';
import { hasStringFields, TextFields } from './custom/textFields';
import type { SpecifiedFields } from './custom/specifiedFields';
import { UNRECOGNIZED_RECORD } from './custom/fieldErrors';
import type { FaultRecord, History, HistoryMeta } from '../types';
import { formatValue, isFields, type Fields } from '../values';

export interface RecordOptions extends JepsenOptions {
  /** The field mappings that the user gave with `--fields`. */
  readonly fields?: SpecifiedFields | undefined;
  /** Called periodically while a large input is read. It can throw to abort reading. */
  readonly look?: (() => void) | undefined;
  /** Receives the records uninterpreted, for a history that spans several files. */
  readonly sink?: (fields: Fields, line: number) => void;
  /** Whether to reject events without times, because the order of their lines means nothing. */
  readonly needsTimes?: boolean;
}

export class RecordedOperations {
  readonly pairing = new Pairing();
  private readonly whole = new OperationRecords();
  /** Pairs events by process; set only if the events are in Jepsen's format. */
  private processes: ProcessPairing | undefined;
  private isFromJepsen = false;
  private porcupineEvents: PorcupineEvents | undefined;
  /** The ignored fields; set only if the operations are in Porcupine's format. */
  private porcupineFields: Set<string> | undefined;
  private model: HistoryMeta | undefined;
  private readonly texts = new TextFields();
  private foreign: ForeignRecords | undefined;
  /** Number of records that were skipped because they are not operations. */
  private skippedCount = 0;
  /** The first records with their lines, for reading them again with other fields. */
  private readonly kept: (readonly [Fields, number])[] = [];
  private recordCount = 0;
  private firstSkipped: { readonly line: number; readonly fields: Fields } | undefined;

  constructor(
    private readonly file: string,
    private readonly options: RecordOptions,
    isSample = false,
  ) {
    if (options.fields !== undefined) this.foreign = new ForeignRecords(options.fields, isSample);
  }

  /** @throws Error if the record is invalid. The caller adds the file and line. */
  add(record: Fields, line: number): void {
    const isNative = hasNativeNames(record) && !isFields(record['call'] ?? record['return']);
    const fields = isNative ? record : withoutEnumTag(record);
    if (this.options.sink !== undefined) return this.options.sink(fields, line);
    if (isPorcupineEvent(fields) && !isPorcupineOperation(fields))
      return this.addPorcupineEvent(fields, line);
    const keptMax = this.foreign === undefined ? STREAMED_KEPT_MAX : BUFFERED_KEPT_MAX;
    if (this.recordCount++ === this.kept.length && this.recordCount <= keptMax)
      this.kept.push([fields, line]);
    else this.kept.length = STREAMED_KEPT_MAX;
    if (this.foreign === undefined && isNative && this.addNative(fields, line)) return;
    // In a file in our own event format, throw if a record has an unknown `type`.
    if (this.foreign === undefined && this.pairing.events > 0 && fields['type'] !== undefined) {
      eventKind(fields['type']);
    }
    const isMapped = Object.values(this.options.fields ?? {}).some((name) => name !== null);
    if (!isMapped && isPorcupineOperation(fields)) this.addPorcupineOperation(fields, line);
    else if (isNote(fields)) this.skipRecord(fields, line);
    else (this.foreign ??= new ForeignRecords()).add(withOperationName(fields), line);
  }

  finish(given: HistoryMeta | undefined, faults: FaultRecord[]): History {
    for (const open of this.porcupineEvents?.unfinished() ?? []) this.add(open, 0);
    const { file, options, kept } = this;
    const isGuessed = (this.foreign?.count ?? 0) > 0 || this.porcupineFields !== undefined;
    const native = isGuessed ? undefined : this.read(given, faults);
    // Our own field names leave no doubt, unless a recorder has wrapped the values in them.
    const isDeclared = given !== undefined || this.isFromJepsen || options.hasOwnModel === true;
    if (native !== undefined && (isDeclared || hiddenStructureIn(native.operations) === undefined))
      return native;
    const read = (fields: SpecifiedFields, count?: number): History => {
      const again = new RecordedOperations(file, { ...options, fields }, count !== undefined);
      for (const [record, line] of kept.slice(0, count)) again.add(record, line);
      return again.read(given, []);
    };
    const records = kept.map(([record]) => withOperationName(record));
    // A program that does not say may check these values with a model of its own.
    const hasFixedModel = options.hasOwnModel !== false || this.model !== undefined;
    const isWhole = kept.length === this.recordCount;
    const source = { file, records, isWhole, isNative: !isGuessed, hasFixedModel, read };
    return verifiedReading(source, options.fields ?? {}, () => native ?? this.read(given, faults));
  }

  private read(given: HistoryMeta | undefined, faults: FaultRecord[]): History {
    const foreign = this.readForeign();
    const { names = new Map<string, string>() } = foreign ?? {};
    const unread = [...(foreign?.unread ?? []), ...(this.porcupineFields ?? [])];
    const built = this.buildHistory({ ...this.model, ...given }, faults);
    const history = foreign?.isResultOfWrites === true ? withSumsChecked(built) : built;
    const readings = [
      ...(history.readings ?? []),
      ...(names.size === 0
        ? []
        : [[...names].map(([original, native]) => `${original} was read as ${native}`).join(', ')]),
      ...(foreign?.isInLineOrder
        ? ['there are no times, so the lines were read as being in real-time order']
        : []),
      ...this.describeSkipped(history.operations.length),
    ];
    return {
      ...history,
      ...(readings.length === 0 ? {} : { readings }),
      ...(unread.length === 0 ? {} : { unread }),
    };
  }

  private readForeign(): ForeignRecords | undefined {
    const { foreign, file } = this;
    if (foreign === undefined || foreign.count === 0) return undefined;
    let recordCount = 0;
    foreign.read(file, ({ fields, line, isNote }) => {
      if (++recordCount % RECORDS_PER_CALLBACK === 0) this.options.look?.();
      const isTimed = !foreign.isInLineOrder || this.options.needsTimes === true;
      if (isNote) this.skipRecord(fields, line);
      else if (!this.addNative(isTimed ? fields : { ...fields, time: recordCount }, line)) {
        throw new Error(fields['f'] === undefined ? UNRECOGNIZED_RECORD : 'has no call time');
      }
    });
    return foreign;
  }

  /** Adds a record with native field names. Returns false if it is not an operation. */
  private addNative(given: Fields, line: number): boolean {
    const fields = hasStringFields(given) ? this.texts.convert(given) : given;
    if (
      this.options.needsTimes === true &&
      fields['type'] !== undefined &&
      fields['time'] === undefined
    ) {
      throw new Error(NO_TIME);
    }
    if (isJepsenEvent(fields)) this.addJepsenEvent(fields, line);
    else if (fields['type'] !== undefined) this.addEvent(fields, line);
    else if (isWholeOperation(fields)) this.addComplete(fields as unknown as OperationRecord, line);
    else return false;
    return true;
  }

  private addJepsenEvent(fields: Fields, line: number): void {
    if (this.pairing.events + this.whole.count > 0) throw new Error('has no "id", unlike others');
    // Events without an index are not from Jepsen, so Jepsen's conventions do not apply.
    const isCustom = fields['index'] === undefined;
    const keepsTransactions = this.options.keepsTransactions ?? isCustom;
    this.isFromJepsen ||= fields['index'] !== undefined;
    this.processes ??= new ProcessPairing(this.file, {
      ...this.options,
      keepsTransactions,
      errorsRevealState: isCustom,
    });
    this.processes.line = line;
    addJepsenEvent(this.processes, fields);
  }

  private addEvent(fields: Fields, line: number): void {
    if (this.processes !== undefined) throw new Error('has an "id", unlike earlier events');
    if (this.whole.count > 0) throw new Error('mixes events with complete operations');
    this.pairing.line = line;
    this.pairing.add(eventFrom(fields));
  }

  private addComplete(operation: OperationRecord, line?: number): void {
    if (this.pairing.events > 0) throw new Error('mixes complete operations with events');
    this.whole.add(operation, line);
  }

  private addPorcupineEvent(fields: Fields, line: number): void {
    if (this.options.needsTimes === true) throw new Error(NO_TIME);
    this.porcupineEvents ??= new PorcupineEvents();
    const operation = this.porcupineEvents.add(fields);
    if (operation !== undefined) this.add(operation, line);
  }

  private addPorcupineOperation(fields: Fields, line?: number): void {
    const operation = porcupineOperation(fields);
    this.model ??= modelOfPorcupine(operation);
    this.porcupineFields ??= new Set();
    for (const name of [...unreadMembers(fields, 'input'), ...unreadMembers(fields, 'output')])
      this.porcupineFields.add(name);
    this.addComplete(operation, line);
  }

  private skipRecord(fields: Fields, line: number): void {
    this.firstSkipped ??= { fields, line };
    this.skippedCount++;
  }

  /** Describes the skipped records. @throws HistoryError if there are too many. */
  private describeSkipped(operations: number): readonly string[] {
    if (this.firstSkipped === undefined) return [];
    const { fields, line } = this.firstSkipped;
    const text = formatValue(fields);
    if (operations === 0 || this.skippedCount > skippedMax(operations)) {
      throw damagedLine({ file: this.file, line }, text, UNRECOGNIZED_RECORD);
    }
    const count = counted(this.skippedCount, 'non-operation record');
    const first = this.skippedCount === 1 ? `line ${line}` : `starting at line ${line}`;
    return [`skipped ${count}, ${first}: ${text}`];
  }

  private buildHistory(meta: HistoryMeta, faults: FaultRecord[]): History {
    if (this.processes !== undefined) {
      const recorder = this.isFromJepsen ? 'jepsen' : undefined;
      return this.processes.finish({ recorder, ...meta } as HistoryMeta, undefined);
    }
    const isWhole = this.whole.count > 0;
    const operations = isWhole ? this.whole.finish(faults) : this.pairing.finish(faults);
    const readings = normalizeOperations(operations, meta);
    // Split `[key value]` pairs only on request: outside Jepsen, a pair is just a value.
    splitByKey(operations, this.options.independent === true, this.file);
    return { meta, operations, faults, ...(readings.length === 0 ? {} : { readings }) };
  }
}

/** Selects the model that checks the results of adds, which could otherwise pass for echoes. */
function withSumsChecked(history: History): History {
  const isCounter = history.operations.every(({ f, output, outcome }) => {
    return /^(?:add|read)$/.test(f) && (outcome !== 'ok' || typeof output === 'number');
  });
  return isCounter
    ? { ...history, meta: { model: 'answering-counter', ...history.meta } }
    : history;
}

const NO_TIME = 'has no time, so it cannot be ordered among the events of other files';
/** Records with other field names are buffered anyway, so more of them can be kept. */
const STREAMED_KEPT_MAX = 20_000;
const BUFFERED_KEPT_MAX = 100_000;
const RECORDS_PER_CALLBACK = 5000;

/** Maximum number of non-operation records. More suggests that operations went unrecognized. */
const skippedMax = (operations: number): number => 10 + 2 * operations;
