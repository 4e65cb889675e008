/**
 * Reads several files, such as one per client, as one history.
 *
 * The records are joined before they are interpreted: times beyond 2^53 are rebased per history,
 * and what a value means depends on the writes of all clients.
 */

import { HistoryError } from './errors';
import { isNote } from './foreign/custom/containers';
import type { SpecifiedFields } from './foreign/custom/specifiedFields';
import { NameNumbering } from './foreign/custom/textFields';
import { RecordedOperations, type RecordOptions } from './foreign/recordedOperations';
import { hasCommonName } from './normalize/fieldNames';
import type { History } from './types';
import type { Fields } from './values';

export class JoinedRecords {
  private operations: RecordedOperations | undefined;
  private readonly clients = new NameNumbering();
  private readonly ids = new Map<string, number>();
  private readonly parts: History[] = [];

  constructor(private readonly name: string) {}

  /** Returns reader options that divert the records of the next file to this history. */
  divert(options: RecordOptions): RecordOptions {
    const operations = (this.operations ??= new RecordedOperations(this.name, {
      ...options,
      needsTimes: true,
    }));
    const sink = (fields: Fields, line: number): void =>
      operations.add(isNote(fields) ? fields : this.renumbered(fields, options.fields ?? {}), line);
    return { ...options, sink };
  }

  /** Ends the current file. `rest` is what its reader returned: all but the diverted records. */
  endFile(file: string, rest: History): void {
    if (rest.operations.length > 0 || rest.sections !== undefined || rest.watches !== undefined) {
      const reason = 'only files of JSON, CSV or EDN operations, each from one run, can be joined';
      throw new HistoryError('misuse', `${file}: ${reason}`);
    }
    this.parts.push(rest.torn === undefined ? rest : { ...rest, torn: { ...rest.torn, file } });
  }

  finish(): History {
    const { parts } = this;
    const meta = Object.assign({}, ...parts.map((part) => part.meta)) as History['meta'];
    const operations = this.operations ?? new RecordedOperations(this.name, {});
    const history = operations.finish(
      meta,
      parts.flatMap(({ faults }) => faults),
    );
    const torn = parts.find((part) => part.torn !== undefined)?.torn;
    const readings = new Set([...parts, history].flatMap((part) => part.readings ?? []));
    return {
      ...history,
      ...(readings.size > 0 && { readings: [...readings] }),
      ...(torn && { torn }),
    };
  }

  /** Makes clients and ids distinct across files. A file without clients is one client. */
  private renumbered(fields: Fields, specified: SpecifiedFields): Fields {
    const find = (role: 'process' | 'id'): string | undefined => {
      const names = Object.keys(fields).filter((name) => (fields[name] ?? null) !== null);
      return specified[role] ?? names.find((name) => hasCommonName(name, role));
    };
    const [client = 'process', id] = [find('process'), find('id')];
    const inFile = (value: unknown): string => `${this.parts.length}:${String(value)}`;
    const record: Record<string, unknown> = { ...fields };
    if (!/nemesis$/.test(String(fields[client])))
      record[client] = this.clients.numberFor(inFile(fields[client]));
    if (id === undefined) return record;
    const name = inFile(fields[id]);
    if (!this.ids.has(name)) this.ids.set(name, this.ids.size);
    return { ...record, [id]: this.ids.get(name) };
  }
}
