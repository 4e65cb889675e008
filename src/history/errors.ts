/** The error for a history that cannot be read or recorded. It gives the file, line and text. */

import { shortened } from '../base/helpers/words';
import type { Operation } from './types';

/**
 * - `damagedLine`: a line is not a valid event, or contradicts an earlier line.
 * - `unknownFormat`: no reader recognizes the text.
 * - `misuse`: the recorder was called in an impossible order.
 * - `limit`: the history has more events than the caller allowed.
 * - `unreadFields`: the data needed for a verdict is in unrecognized fields.
 */
export type HistoryErrorCode =
  | 'damagedLine'
  | 'unknownFormat'
  | 'misuse'
  | 'limit'
  | 'unreadFields';

const SHOWN_CHARACTERS_MAX = 200;

/** Quotes the start of a line for an error message. */
export const quoted = (text: string): string =>
  JSON.stringify(shortened(text, SHOWN_CHARACTERS_MAX));

/** Thrown when a history cannot be read or recorded. */
export class HistoryError extends Error {
  constructor(
    readonly code: HistoryErrorCode,
    message: string,
  ) {
    super(message);
    this.name = 'HistoryError';
  }
}

/** A position in a file. Lines are numbered from 1. */
export interface FilePosition {
  readonly file: string;
  readonly line: number;
}

export function damagedLine(place: FilePosition, text: string, reason: string): HistoryError {
  return new HistoryError('damagedLine', `${place.file}:${place.line}: ${reason}: ${quoted(text)}`);
}

/** Returns the error for an operation that a format cannot represent. */
export function unrepresentable(
  format: string,
  operation: Operation,
  reason: string,
): HistoryError {
  const { id, f, process } = operation;
  return new HistoryError(
    'misuse',
    `operation ${id}, a ${f} by process ${process}, cannot be written as ${format}: ${reason}`,
  );
}
