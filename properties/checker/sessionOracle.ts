/**
 * The session guarantees by their definitions, for one key of a short history. It tries every order
 * of the operations, and shares no code with the checkers.
 */
import type { Operation } from '../../src/history';

export type SessionOracle = (operations: readonly Operation[]) => boolean;

const isRead = ({ f }: Operation): boolean => f === 'read';
const writtenBy = ({ f, input }: Operation): unknown =>
  f === 'cas' ? (input as readonly unknown[])[1] : input;

/** Whether some order explains all reads. `accepts` may limit the write that a read returns. */
function hasOrder(
  left: readonly Operation[],
  accepts: (read: Operation, source: Operation | undefined) => boolean = () => true,
  last?: Operation,
): boolean {
  if (left.every(({ outcome }) => outcome === 'info')) return true;
  const value = last === undefined ? null : writtenBy(last);
  return left.some((next, i) => {
    const isBlocked = left
      .slice(0, i)
      .some(({ process, outcome }) => process === next.process && outcome === 'ok');
    if (isBlocked) return false;
    if (isRead(next) && (next.output !== value || !accepts(next, last))) return false;
    if (next.f === 'cas' && (next.input as readonly unknown[])[0] !== value) return false;
    return hasOrder(left.toSpliced(i, 1), accepts, isRead(next) ? last : next);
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

/** The reads of each process, as a process of their own, are sequential with all writes. */
export const hasMonotonicReads: SessionOracle = (recorded) => {
  const operations = unconditional(recorded);
  const writes = operations.filter((op) => !isRead(op));
  return [...new Set(operations.map(({ process }) => process))].every((process) => {
    const reads = operations.filter((op) => isRead(op) && op.process === process);
    return hasOrder([...writes, ...reads.map((read) => ({ ...read, process: -1 }))]);
  });
};

/** Each read has a source that fits all writes, and each read before its process's last write. */
export const readsItsWrites: SessionOracle = (recorded) => {
  const operations = unconditional(recorded);
  const writes = operations.filter((op) => !isRead(op));
  return operations.filter(isRead).every((read) => {
    const own = operations.filter(({ process, id }) => process === read.process && id < read.id);
    const lastWrite = own.findLastIndex((op) => !isRead(op) && op.outcome === 'ok');
    const earlierReads = own.slice(0, lastWrite + 1).filter(isRead);
    return [undefined, ...writes].some((source) =>
      [read, ...earlierReads].every((other) =>
        hasOrder(
          operations.filter((op) => !isRead(op) || op === read || op === other),
          (reader, from) => reader !== read || from === source,
        ),
      ),
    );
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
