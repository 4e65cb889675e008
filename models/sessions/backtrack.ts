/** A depth-first search that keeps one mutable state and remembers its dead ends. */

import type { Budget } from '../checker/budget';

export interface Puzzle<Move> {
  isSolved(): boolean;
  /** The moves to try in the current state, best first. Equal states give equal lists. */
  moves(): readonly Move[];
  /** Makes the move, and returns a function that takes it back. */
  make(move: Move): () => void;
  /** Identifies the current state among those that take the same number of moves to reach. */
  key(): string;
}

const BYTES_PER_DEAD_END = 64;

export function backtrack<Move>(puzzle: Puzzle<Move>, budget: Budget): 'ok' | 'fail' | 'unknown' {
  const path: { readonly choice: number; readonly undo: () => void }[] = [];
  // Keys are long, so they are only built at the depths that have a dead end.
  const deadEnds = new Map<number, Set<string>>();
  let bytes = 0;
  let choice = 0;
  while (!puzzle.isSolved()) {
    if (!budget.spend()) return 'unknown';
    const moves = puzzle.moves();
    const isBranch = moves.length > 1;
    const isKnown = isBranch && choice === 0 && deadEnds.get(path.length)?.has(puzzle.key());
    if (!isKnown && choice < moves.length) {
      path.push({ choice, undo: puzzle.make(moves[choice]!) });
      choice = 0;
      continue;
    }
    if (isBranch && !isKnown) {
      const key = puzzle.key();
      deadEnds.set(path.length, (deadEnds.get(path.length) ?? new Set<string>()).add(key));
      bytes += key.length + BYTES_PER_DEAD_END;
      if (bytes > budget.bytesMax) {
        budget.limit = 'bytes';
        return 'unknown';
      }
    }
    const last = path.pop();
    if (last === undefined) return 'fail';
    last.undo();
    choice = last.choice + 1;
  }
  return 'ok';
}
