/**
 * The session guarantees by their definitions, for one key of a short history. It tries every order
 * of the operations, and shares no code with the checkers.
 */
import type { Operation } from '../../src/history';

export type SessionOracle = (operations: readonly Operation[]) => boolean;

const isRead = ({ f }: Operation): boolean => f === 'read';
const writtenBy = ({ f, input }: Operation): unknown =>
  f === 'cas' ? (input as readonly unknown[])[1] : input;

/** Whether some order explains all reads. */
function hasOrder(left: readonly Operation[], last?: Operation): boolean {
  if (left.every(({ outcome }) => outcome === 'info')) return true;
  const value = last === undefined ? null : writtenBy(last);
  return left.some((next, i) => {
    const isBlocked = left
      .slice(0, i)
      .some(({ process, outcome }) => process === next.process && outcome === 'ok');
    if (isBlocked) return false;
    if (isRead(next) && next.output !== value) return false;
    if (next.f === 'cas' && (next.input as readonly unknown[])[0] !== value) return false;
    return hasOrder(left.toSpliced(i, 1), isRead(next) ? last : next);
  });
}

function effective(operations: readonly Operation[]): readonly Operation[] {
  return operations.filter((op) => op.outcome === 'ok' || (op.outcome === 'info' && !isRead(op)));
}

/** Turns each compare-and-set into a plain write, as the two weaker guarantees see it. */
function unconditional(operations: readonly Operation[]): readonly Operation[] {
  return effective(operations).map((op) =>
    op.f === 'cas' ? { ...op, f: 'write', input: writtenBy(op) } : op,
  );
}

export const isSequential: SessionOracle = (operations) => hasOrder(effective(operations));

/** Gives a write a process of its own, so that it may take any place in the order. */
const unordered = (op: Operation): Operation => ({ ...op, process: 2_000 + op.id });

/** The reads of each process are sequential with the writes in some order. */
export const hasMonotonicReads: SessionOracle = (recorded) => {
  const operations = unconditional(recorded);
  const writes = operations.filter((op) => !isRead(op)).map(unordered);
  return [...new Set(operations.map(({ process }) => process))].every((process) =>
    hasOrder([...operations.filter((op) => isRead(op) && op.process === process), ...writes]),
  );
};

/** Each read alone is sequential with the writes, of which only its own process's are ordered. */
export const readsItsWrites: SessionOracle = (recorded) => {
  const operations = unconditional(recorded);
  return operations.filter(isRead).every((read) => {
    const kept = operations.filter((op) => !isRead(op) || op === read);
    return hasOrder(kept.map((op) => (op.process === read.process ? op : unordered(op))));
  });
};

/** Keeps `core`. The other reads are dropped, and the other writes may happen at any time. */
export function relaxedTo(
  core: readonly Operation[],
  operations: readonly Operation[],
): readonly Operation[] {
  return effective(operations).flatMap((op): readonly Operation[] => {
    if (core.includes(op)) return [op];
    const free = { f: 'write', input: writtenBy(op), outcome: 'info' } as const;
    return isRead(op) ? [] : [{ ...op, ...free, process: 1_000 + op.id }];
  });
}
