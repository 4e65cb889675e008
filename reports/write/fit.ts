/**
 * Limits the size of a Markdown summary. GitHub Actions drops a step summary above 1 MiB entirely,
 * and one step may contain several of our summaries.
 *
 * The most severe items are kept, in document order, and the omitted items are counted.
 */
import { truncate } from '../../src/base/helpers/words';
import { groupDigits } from '../result/runReport';

/** A part of a document that can be omitted. */
export interface Piece {
  readonly text: string;
  /** Pieces with the highest rank are omitted first. */
  readonly rank: number;
  /** What to call the piece in the omission notice: `['skipped check', 'skipped checks']`. */
  readonly names: readonly [string, string];
}

/** Size budget for the optional pieces of one document; the fixed parts are small. */
const PIECES_BYTES_MAX = 160 * 1024;
const BLOCK_BYTES_MAX = 8 * 1024;
const LINE_LENGTH_MAX = 1_000;

export interface FitResult {
  readonly has: (piece: Piece) => boolean;
  /** Describes what was omitted, such as `12 skipped checks, 3 notes`. Empty if all fits. */
  readonly leftOut: string;
}

export function fitToSize(pieces: readonly Piece[]): FitResult {
  const includedPieces = new Set<Piece>();
  const counts = new Map<Piece['names'], number>();
  let bytesLeft = PIECES_BYTES_MAX;
  // After omitting a section, also omit all less severe ones, even if they would fit.
  let rankMax = Infinity;
  for (const piece of [...pieces].sort((a, b) => a.rank - b.rank)) {
    const bytes = Buffer.byteLength(piece.text) + 1;
    if (bytes <= bytesLeft && piece.rank <= rankMax) {
      bytesLeft -= bytes;
      includedPieces.add(piece);
    } else {
      rankMax = Math.min(rankMax, piece.rank);
      counts.set(piece.names, (counts.get(piece.names) ?? 0) + 1);
    }
  }
  const leftOut = [...counts].map(
    ([[singular, many], count]) => `${groupDigits(count)} ${count === 1 ? singular : many}`,
  );
  return { has: (piece) => includedPieces.has(piece), leftOut: leftOut.join(', ') };
}

/** Returns the leading lines that fit into `BLOCK_BYTES_MAX`, followed by a count of the rest. */
export function firstLines(allLines: readonly string[]): readonly string[] {
  const lines = allLines.map((line) => truncate(line, LINE_LENGTH_MAX));
  let bytes = 0;
  const end = lines.findIndex((line) => (bytes += Buffer.byteLength(line) + 1) > BLOCK_BYTES_MAX);
  if (end === -1) return lines;
  return [...lines.slice(0, end), `... and ${groupDigits(lines.length - end)} more lines`];
}
