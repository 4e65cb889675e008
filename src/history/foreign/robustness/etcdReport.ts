/**
 * Reads the reports of etcd's robustness suite: `client-N/operations.json` and `watch.json`.
 *
 * Both are sequences of JSON objects. All files of a run are read into one report, because only
 * together do they show which fields were recorded. Defrags have no effect and are
 * skipped.
 */

import { damagedLine, HistoryError, type FilePosition } from '../../errors';
import { ReportObjects } from './etcdReportObjects';
import { responseFieldsOf, requestFieldsOf } from './etcdReportRequests';
import type { ReportOperation, ReportWatch } from './etcdReportShapes';
import { ReportParser } from './etcdReportText';
import { RecordedFields } from './etcdReportValues';
import { EventPool, watchOf } from './etcdReportWatches';
import type { History, HistoryMeta, Operation, TornLine, HistoryReader } from '../../types';
import type { WatchLog } from '../../watches';

const REPORT_START = /^\{\s*"(?:ClientI[dD]|Input|Call|Output|Return|Metadata|Request|Responses)"/;
/** Captures the first field of `Input`, to distinguish other Porcupine files from etcd reports. */
const INPUT_FIELD = /"Input"\s*:\s*(?:\{\s*(?:"(\w+)"|\})|[^{\s])/;
const inputFields = ['Type', 'LeaseGrant', 'LeaseRevoke', 'Range', 'Txn', 'Defragment', 'Compact'];
/** Matches other Go structs, which name their operation in a field of their own. */
const OTHER_GO_STRUCT =
  /^\{\s*(?:"\w+"\s*:\s*(?:[\d.]+|"[^"]*"|null)\s*,\s*)*"(?:Op|Operation|Kind|Method)"/i;
/** Matches a `Type` that is a number or has a key or value beside it, unlike those of a report. */
const OTHER_TYPE = /"Input"\s*:\s*\{\s*"Type"\s*:\s*(?:\d|"[^"]*"\s*(?:\}|,\s*"(?:Key|Val\w*)"))/;

/** Whether the text starts like `operations.json` or `watch.json`. */
export function looksLikeEtcdReport(head: string): boolean {
  if (!REPORT_START.test(head) || OTHER_GO_STRUCT.test(head)) return false;
  if (OTHER_TYPE.test(head)) return false;
  const match = INPUT_FIELD.exec(head);
  return match === null || inputFields.includes(match[1] ?? '');
}

/** Metadata of a whole robustness run, stored under `robustness` in the history's meta. */
export interface RobustnessMeta {
  /** Whether no revision changes more than one key. */
  readonly uniqueRevisions: boolean;
  /** Describes why the members' logs could not be used. */
  readonly logProblem?: string;
  /** The highest compaction revision in the members' WALs; clients may not have recorded it. */
  readonly compactedMax?: number;
}

export function robustnessMetaOf(meta: HistoryMeta | undefined): RobustnessMeta | undefined {
  const facts = meta?.['robustness'];
  return typeof facts === 'object' && facts !== null ? (facts as RobustnessMeta) : undefined;
}

/** Returns the position of the first JSON syntax error in a text. */
function errorPosition(text: string, { file, line }: FilePosition): FilePosition {
  try {
    JSON.parse(text);
  } catch (error) {
    const at = Number(/position (\d+)/.exec((error as Error).message)?.[1] ?? 0);
    return { file, line: line + text.slice(0, at).split('\n').length - 1 };
  }
  return { file, line };
}

/** Builds the history of one run from all of its report files. */
export class EtcdReport {
  private readonly operations: Omit<Operation, 'id'>[] = [];
  private readonly watches: WatchLog[] = [];
  readonly recorded = new RecordedFields();
  readonly pool = new EventPool();
  private readonly parser = new ReportParser();
  private torn: TornLine | undefined;

  /** Starts reading a file. `file` is used in errors, and `client` in watch names. */
  readFile(file: string, client?: string): Pick<ReportObjects, 'push'> & { end(): void } {
    let watches = 0;
    const objects = new ReportObjects((text, isExactCut) => {
      const value = this.parse(text);
      if (value === undefined) {
        if (!isExactCut) return false;
        const position = errorPosition(text, { file, line: objects.line });
        throw damagedLine(position, text, 'not a JSON object');
      }
      try {
        if ('Request' in value) {
          const name = `${++watches}`;
          this.watches.push(
            watchOf(value, client === undefined ? name : `${client}/${name}`, this),
          );
        } else this.addOperation(value);
      } catch (error) {
        if (error instanceof HistoryError) throw error;
        throw damagedLine({ file, line: objects.line }, text, (error as Error).message);
      }
      return true;
    });
    let isEmpty = true;
    return {
      push: (chunk, lineEnds) => {
        isEmpty &&= chunk.trim() === '';
        objects.push(chunk, lineEnds);
      },
      end: () => {
        const text = objects.end();
        // An empty file also counts as truncated, because idle clients write no file at all.
        if (text !== '' || isEmpty) this.torn ??= { file, line: objects.line, text };
      },
    };
  }

  /** Whether any client's file was cut off. */
  get isTorn(): boolean {
    return this.torn !== undefined;
  }

  /** Returns the history. Pass the run's metadata (`facts`) only if all clients were read. */
  end(facts?: RobustnessMeta): History {
    const { operations, watches, torn } = this;
    operations.sort((a, b) => a.call - b.call);
    return {
      meta: facts === undefined ? {} : { robustness: facts },
      operations: operations.map((operation, id) => ({ id, ...operation })),
      faults: [],
      ...(watches.length > 0 ? { watches } : {}),
      ...(torn === undefined ? {} : { torn }),
    };
  }

  private parse(text: string): ReportOperation | ReportWatch | undefined {
    if (!text.startsWith('{')) return undefined;
    try {
      return this.parser.parse(text) as ReportOperation | ReportWatch;
    } catch {
      return undefined;
    }
  }

  private addOperation(report: ReportOperation): void {
    const { Input: request, Output, Call: call, Return } = report;
    const process = report.ClientId ?? report.ClientID;
    if (typeof process !== 'number') throw new Error('"ClientId" is not a number');
    if (typeof call !== 'number' || typeof Return !== 'number') {
      throw new Error('"Call" or "Return" is not a number');
    }
    if (request?.Type === 'defragment') return;
    const converted = requestFieldsOf(request);
    const exchange = { converted, request, response: Output ?? {}, recorded: this.recorded };
    this.operations.push({ process, call, ...converted, ...responseFieldsOf(exchange, Return) });
  }
}

/** Reads a single report file. */
export function etcdReportReader(file: string): HistoryReader {
  const report = new EtcdReport();
  const reader = report.readFile(file);
  const end = (): History => {
    reader.end();
    return report.end();
  };
  return { push: (chunk) => reader.push(chunk), end };
}
/** Merges the histories of one run's files, assigning new operation ids. */
export function mergeHistories(histories: readonly History[]): History {
  const operations = histories
    .flatMap((history) => history.operations)
    .sort((a, b) => a.call - b.call)
    .map((operation, id) => ({ ...operation, id }));
  const watches = histories.flatMap((history) => history.watches ?? []);
  const torn = histories.find((history) => history.torn !== undefined)?.torn;
  return {
    meta: {},
    operations,
    faults: histories.flatMap(({ faults }) => faults),
    ...(watches.length > 0 ? { watches } : {}),
    ...(torn === undefined ? {} : { torn }),
  };
}
