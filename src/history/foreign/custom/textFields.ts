/** Converts string fields of a record to numbers: client names, dates and long integers. */

import type { ExactTime } from '../../longTimes';
import type { Fields } from '../../values';

const DECIMAL = /^[-+]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[-+]?\d+)?$/i;
const DATE = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d:\d\d)(?:[.,](\d{1,9}))?\d*\s?(Z|[+-]\d\d:?\d\d)?$/;

/** Parses a number, or a date as nanoseconds; undefined if the string is not a time. */
export function parseTime(text: string): ExactTime | undefined {
  if (/^-?\d+$/.test(text)) {
    const exact = BigInt(text);
    const rounded = Number(exact);
    return Number.isSafeInteger(rounded) ? rounded : exact;
  }
  if (DECIMAL.test(text)) return Number.isFinite(Number(text)) ? Number(text) : undefined;
  const [match, day, time, fraction = '', zone = 'Z'] = DATE.exec(text) ?? [];
  if (match === undefined) return undefined;
  const seconds = Date.parse(`${day}T${time}${zone}`) / 1000;
  if (Number.isNaN(seconds)) return undefined;
  return BigInt(seconds) * 1_000_000_000n + BigInt(fraction.padEnd(9, '0'));
}

/** Assigns each name a unique number, preferring the name's own trailing digits. */
export class NameNumbering {
  private readonly numbers = new Map<string, number>();
  private readonly usedNumbers = new Set<number>();

  numberFor(name: string): number {
    const existing = this.numbers.get(name);
    if (existing !== undefined) return existing;
    let number = Number(/(?:^|\D)(\d{1,9})$/.exec(name)?.[1] ?? this.numbers.size);
    while (this.usedNumbers.has(number)) number++;
    this.numbers.set(name, number);
    this.usedNumbers.add(number);
    return number;
  }
}

const timeFields = ['time', 'call', 'return'] as const;

/** Converts the string fields of one file, numbering ids and clients consistently. */
export class TextFields {
  private readonly ids = new NameNumbering();
  private readonly processes = new NameNumbering();

  /** Returns the record with ids, clients and times as numbers. Invalid times are unchanged. */
  convert(fields: Fields): Fields {
    const { id, process } = fields;
    const isNemesis = typeof process === 'string' && /^:?nemesis$/.test(process);
    const converted: Record<string, unknown> = {
      ...fields,
      ...(typeof id === 'string' && id !== '' ? { id: this.ids.numberFor(id) } : {}),
      ...(typeof process === 'string' && !isNemesis
        ? { process: this.processes.numberFor(process) }
        : {}),
    };
    for (const name of timeFields) {
      const value = fields[name];
      if (typeof value === 'string') converted[name] = parseTime(value) ?? value;
    }
    return converted;
  }
}

export function hasStringFields({ id, process, time, call }: Fields): boolean {
  return [id, process, time, call].some((value) => typeof value === 'string');
}
