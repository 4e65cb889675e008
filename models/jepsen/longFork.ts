/**
 * Jepsen's `long-fork` checker. Each register is written once, so reads must be totally ordered by
 * the writes they saw. In a fork, two reads each see a write that the other missed. Stale reads
 * pass.
 */

import { addTo } from '../../src/base/helpers/lists';
import type { Operation } from '../../src/history';
import type { Partition } from '../checker/decider';
import type { Conflict } from '../checker/conflict';
import type { Model } from '../model';
import { accesses, describeAccesses } from '../objects/multiRegister';
import { criterionModel, type InconclusiveResult } from './criterion';

/** Whether the history fits the long-fork workload: one write per key, and multi-key reads. */
export function isLongForkWorkload(operations: readonly Operation[]): boolean {
  const written = new Set<string>();
  const values = new Set<unknown>();
  let readsSeveral = false;
  for (const operation of operations) {
    const all = accesses({ ...operation, outcome: 'info' });
    const writes = all.filter(({ isRead }) => !isRead);
    if (writes.length === 0) readsSeveral ||= all.length > 1;
    else if (all.length > 1 || written.has(writes[0]!.register)) return false;
    else {
      written.add(writes[0]!.register);
      values.add(writes[0]!.value);
    }
  }
  return readsSeveral && values.size === 1;
}

interface Read {
  readonly at: number;
  /** The registers that the read saw as written. */
  readonly seen: ReadonlySet<string>;
}

function findFork({ operations }: Partition): Conflict | InconclusiveResult | undefined {
  const groups = new Map<string, Read[]>();
  for (const [at, operation] of operations.entries()) {
    const all = accesses(operation);
    if (operation.outcome !== 'ok' || !all.every(({ isRead }) => isRead)) continue;
    const group = all
      .map(({ register }) => register)
      .sort()
      .join(' ');
    const seen = new Set(all.flatMap(({ register, value }) => (value === null ? [] : [register])));
    addTo(groups, group, { at, seen });
  }
  for (const reads of groups.values()) {
    reads.sort((a, b) => a.seen.size - b.seen.size);
    for (const [i, { at, seen }] of reads.entries()) {
      const before = reads[i - 1];
      const missed = [...(before?.seen ?? [])].find((register) => !seen.has(register));
      if (before === undefined || missed === undefined) continue;
      const extra = [...seen].find((register) => !before.seen.has(register))!;
      const other = describeAccesses(operations[before.at]!);
      const why = `it saw the write of ${extra} but not ${missed}, and ${other} saw the opposite`;
      return { culprit: at, involved: [before.at], why };
    }
  }
  return groups.size === 0 ? { reason: 'the registers were never read' } : undefined;
}

export function longFork(): Model<null> {
  return criterionModel({
    name: 'long-fork',
    operations: ['read', 'write'],
    describeOperation: describeAccesses,
    judge: findFork,
  });
}
