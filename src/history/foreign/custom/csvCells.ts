/** Converts the cells of a CSV row to values. Quoted data is kept exactly as it was written. */

import { parseJsonOr } from '../../exactJson';
import { hasCommonName, normalizeFieldName, parseTimeFieldName } from '../../normalize/fieldNames';
import { isPresenceFlag } from '../../normalize/missingValues';
import { requireWithinLimits } from '../../text/limits';
import { takesNoInput } from '../../normalize/operationNames';
import type { Fields } from '../../values';

export interface Cell {
  readonly text: string;
  readonly isQuoted: boolean;
}

const NO_VALUE = /^(?:null|nil|none|<nil>|undefined|n\/a)$/i;
/** How R, Python and spreadsheets write a time or a status that is absent. */
const NO_NUMBER = /^(?:na|nan|\+?inf|infinity|-)$/i;
const BOOLEAN = /^(?:true|false)$/i;

/** Whether a column describes the operation itself, so that quotes around a cell mean nothing. */
function isDescriptive(column: string): boolean {
  if (hasCommonName(column, 'output') || normalizeFieldName(column) === 'name') return false;
  const isTime = parseTimeFieldName(column) !== undefined;
  const roles = ['f', 'id', 'process', 'outcome', 'error', 'rev', 'mod'] as const;
  return isTime || isPresenceFlag(column) || hasCommonName(column, ...roles);
}

const COMMA_NUMBER = /^\s*-?(?:\d+|\d{1,3}(?:[.\s]\d{3})+)(,\d+)?(?:e[-+]?\d+)?\s*$/i;

/** Rewrites times such as `1.234,5` in place. Stored values are compared as they were written. */
export function readDecimalCommas(header: readonly Cell[], rows: readonly Cell[][]): void {
  const isTime = ({ text }: Cell): unknown => parseTimeFieldName(text) && isDescriptive(text);
  const times = [...header.keys()].filter((at) => isTime(header[at]!));
  if (!rows.some((row) => times.some((at) => COMMA_NUMBER.exec(row[at]?.text ?? '')?.[1]))) return;
  for (const row of rows) {
    for (const at of times.filter((one) => COMMA_NUMBER.test(row[one]?.text ?? '')))
      row[at] = { text: row[at]!.text.replaceAll(/[.\s]/g, '').replace(',', '.'), isQuoted: false };
  }
}

export class CellReader {
  /** The unquoted words in data columns that were read as an absent value. */
  readonly droppedWords = new Set<string>();
  private readonly names: readonly string[];
  private readonly descriptive: readonly boolean[];
  /** Whether the writer quotes every cell, so that `""` is its only way to write no value. */
  private readonly quotesAll: boolean;

  /** `trim` removes the layout around unquoted data. */
  constructor(
    header: readonly Cell[],
    private readonly trim: (text: string) => string,
  ) {
    this.names = header.map(({ text }) => text.trim());
    this.descriptive = this.names.map(isDescriptive);
    this.quotesAll = header.every(({ isQuoted }) => isQuoted);
  }

  recordOf(cells: readonly Cell[]): Fields {
    const isRead = cells.some(({ text }, at) => this.descriptive[at] && takesNoInput(text));
    const entries = this.names.flatMap((name, at) => {
      const cell = cells[at] ?? { text: '', isQuoted: false };
      const value = this.descriptive[at] ? descriptionOf(cell) : this.dataOf(cell, name, isRead);
      // A column of results keeps its role even if every read has found nothing.
      const isResult = isRead && hasCommonName(name, 'output');
      return value === undefined && !isResult ? [] : [[name, value ?? null] as const];
    });
    return Object.fromEntries(entries);
  }

  private dataOf({ text, isQuoted }: Cell, column: string, isRead: boolean): unknown {
    if (isQuoted) {
      const isFlag = this.quotesAll && !isRead && hasCommonName(column, 'output');
      if (isFlag && BOOLEAN.test(text)) return parsed(text);
      return text === '' && this.quotesAll ? undefined : structured(text);
    }
    const trimmed = this.trim(text);
    if (NO_VALUE.test(trimmed)) this.droppedWords.add(trimmed);
    return trimmed === '' || NO_VALUE.test(trimmed) ? undefined : parsed(trimmed);
  }
}

function descriptionOf(cell: Cell): unknown {
  const text = cell.text.trim();
  return text === '' || NO_VALUE.test(text) || NO_NUMBER.test(text) ? undefined : parsed(text);
}

function parsed(text: string): unknown {
  return BOOLEAN.test(text) ? text.toLowerCase() === 'true' : structured(text);
}

/** Parses a JSON array or object, which needs quotes for its commas. Other text is unchanged. */
function structured(text: string): unknown {
  if (!/^[[{]/.test(text)) return text;
  requireWithinLimits(text);
  return parseJsonOr(text, text);
}
