/**
 * Shrinks a violation of a session guarantee to accesses of which none can be omitted.
 *
 * An omitted read is dropped. An omitted write stays as a possible source of its value, but loses
 * its session and its condition. So what remains is a violation whatever the others did.
 */

import { Budget } from '../checker/budget';
import { NONE, writesByValue, type Access, type SessionCheck } from './accesses';

export interface MinimalViolation {
  readonly core: readonly Access[];
  /** The omitted writes whose values the core reads. */
  readonly sources: readonly Access[];
  /** False if the work limit ended the shrinking. */
  readonly isMinimal: boolean;
}

/** The work limit, in accesses and search nodes: about a second, plus linear time. */
const WORK_BASE = 400_000;
const WORK_PER_ACCESS = 40;
const SEARCH_NODES_MAX = 20_000;

export function minimize(
  violation: readonly Access[],
  all: readonly Access[],
  check: SessionCheck,
): MinimalViolation {
  const writes = writesByValue(all);
  let core = [...new Set(violation)].sort((a, b) => a.at - b.at);
  let workLeft = WORK_BASE + WORK_PER_ACCESS * core.length;
  let isMinimal = true;
  for (let size = Math.ceil(core.length / 2); workLeft > 0; size = Math.ceil(size / 2)) {
    isMinimal = true;
    // Later accesses are omitted first, which keeps the earliest violation.
    for (let end = core.length; end > 0 && workLeft > 0; end -= size) {
      const rest = core.toSpliced(Math.max(0, end - size), Math.min(size, end));
      const budget = new Budget({ nodesMax: SEARCH_NODES_MAX + 2 * rest.length });
      const result = check([...rest, ...sourcesOf(rest, writes).map(detached)], budget);
      workLeft -= rest.length + budget.nodes;
      if (result === 'unknown') isMinimal = false;
      else if (result !== 'ok') core = rest;
    }
    if (size === 1) break;
  }
  return { core, sources: sourcesOf(core, writes), isMinimal: isMinimal && workLeft > 0 };
}

/** Returns one omitted write for each access of the core that could have read it. */
function sourcesOf(
  core: readonly Access[],
  writes: ReadonlyMap<number, readonly Access[]>,
): readonly Access[] {
  const kept = new Set(core);
  const cursors = new Map<number, number>();
  return core.flatMap(({ reads }) => {
    const candidates = writes.get(reads) ?? [];
    let i = cursors.get(reads) ?? 0;
    while (i < candidates.length && kept.has(candidates[i]!)) i++;
    cursors.set(reads, i + 1);
    return candidates[i] ?? [];
  });
}

function detached(write: Access): Access {
  // No history has a process with a fractional number.
  return { ...write, session: write.at + 0.5, rank: 0, reads: NONE, isCertain: false };
}
