/**
 * Monotonic reads: for each session there is an order of the writes in which its reads never go
 * back. The order must keep the writes of each writer in the order in which it sent them.
 *
 * The search assigns a write to each read. With unique values it has no choices and is linear.
 */

import { countWhile } from '../../src/basics/countWhile';
import { INITIAL, NONE, sessionsOf, withSources, writeCountOf, writersOf } from './accesses';
import type { Access, SessionCheck, Writers } from './accesses';
import { backtrack, type Puzzle } from './backtrack';

class ReadAssignment implements Puzzle<Access> {
  /** The most reads that any attempt has assigned. */
  furthest = 0;
  private assigned = 0;
  /** For each writer, the rank below which its acknowledged writes are in the reader's past. */
  private readonly floors = new Map<number, number>();
  private readonly usedUncertain = new Set<number>();

  constructor(
    private readonly values: readonly number[],
    private readonly writers: Writers,
  ) {}

  isSolved(): boolean {
    return this.assigned === this.values.length;
  }

  moves(): readonly Access[] {
    const moves: Access[] = [];
    for (const writer of this.writers.get(this.values[this.assigned]!) ?? []) {
      const floor = this.floors.get(writer.session) ?? 0;
      // A writer's first possible write leaves the most for later reads.
      const certain = writer.certain[countWhile(writer.certain, ({ rank }) => rank < floor)];
      const uncertain = writer.uncertain.find(({ at }) => !this.usedUncertain.has(at));
      if (certain !== undefined) moves.push(certain);
      if (uncertain !== undefined) moves.push(uncertain);
    }
    return moves.sort((a, b) => a.at - b.at);
  }

  make({ at, session, rank, isCertain }: Access): () => void {
    const floor = this.floors.get(session) ?? 0;
    this.floors.set(session, Math.max(floor, isCertain ? rank + 1 : rank));
    if (!isCertain) this.usedUncertain.add(at);
    this.furthest = Math.max(this.furthest, ++this.assigned);
    return () => {
      if (floor === 0) this.floors.delete(session);
      else this.floors.set(session, floor);
      this.usedUncertain.delete(at);
      this.assigned--;
    };
  }

  key(): string {
    return [...this.floors, ...this.usedUncertain].map(String).sort().join(' ');
  }
}

export const checkMonotonicReads: SessionCheck = (accesses, budget) => {
  const writers = writersOf(accesses);
  const hasNoChoice = ({ reads }: Access): boolean => {
    const [first, second] = writers.get(reads) ?? [];
    return first === undefined || (second === undefined && writeCountOf(first) === 1);
  };
  let result: 'ok' | 'unknown' = 'ok';
  for (const session of sessionsOf(accesses.filter(({ writes }) => writes === NONE))) {
    // Reads that return the same value as the previous one can share its write.
    const changes = session.filter(({ reads }, i) => reads !== (session[i - 1]?.reads ?? INITIAL));
    const forced = changes.filter(hasNoChoice);
    // The forced reads go first, so that the search cannot spend its budget before it meets them.
    for (const reads of forced.length < changes.length ? [forced, changes] : [changes]) {
      const assignment = new ReadAssignment(
        reads.map((read) => read.reads),
        writers,
      );
      const verdict = backtrack(assignment, budget);
      if (verdict === 'unknown') result = verdict;
      if (verdict !== 'fail') continue;
      const end = reads[assignment.furthest]!.at;
      return withSources(
        changes.filter(({ at }) => at <= end),
        writers,
      );
    }
  }
  return result;
};
