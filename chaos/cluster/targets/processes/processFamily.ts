/**
 * A member's process family: the process that was started and all of its descendants.
 *
 * Signalling only a wrapper script would leave the store running, and record a fault that never
 * happened. So a member is down only when its whole family is. Databases start processes in new
 * sessions, so the family is the process group plus all descendants of that group.
 */
import { allProcesses, childrenOf, processEntry, type ProcessEntry } from './processTable';

function hasExited({ state }: ProcessEntry): boolean {
  return /^[ZX]/.test(state);
}

/** Whether a process exists. A negative id stands for a process group, as in kill(2). */
function exists(id: number): boolean {
  try {
    return process.kill(id, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'ESRCH';
  }
}

/** Whether a process exists and is not a zombie. A paused process counts as alive. */
export function isProcessAlive(pid: number): boolean {
  if (!exists(pid)) return false;
  const entry = processEntry(pid);
  return entry === undefined || !hasExited(entry);
}

/**
 * Returns the live processes in the group of `leader` and their descendants. If processes cannot be
 * listed, the leader's pid stands for the whole group as long as the group exists.
 */
export function familyOf(leader: number, listed?: readonly ProcessEntry[]): readonly number[] {
  // Listing all processes is slow, and is needless once the leader and its group are gone.
  if (listed === undefined && !exists(-leader) && !exists(leader)) return [];
  const processes = listed ?? allProcesses();
  if (processes.length === 0) return exists(-leader) ? [leader] : [];
  const family = new Set([leader, ...processes.filter(({ group }) => group === leader).map(pidOf)]);
  for (let previousSize = 0; previousSize < family.size;) {
    previousSize = family.size;
    for (const { pid, parent } of processes) if (family.has(parent)) family.add(pid);
  }
  return processes.filter((entry) => family.has(entry.pid) && !hasExited(entry)).map(pidOf);
}

function pidOf({ pid }: ProcessEntry): number {
  return pid;
}

/** Signals all processes and ignores errors. Callers that need the effect wait for it. */
export function signalAll(pids: readonly number[], signal: NodeJS.Signals): void {
  for (const pid of pids) {
    try {
      process.kill(pid, signal);
    } catch {
      // The process has exited in the meantime, or belongs to another user.
    }
  }
}

/**
 * Signals a process group, which also reaches a child forked a moment ago, and all of its
 * descendants, because some have left the group.
 * @returns the pids of those processes, as they were before the signal.
 */
export function signalFamily(leader: number, signal: NodeJS.Signals): readonly number[] {
  const family = familyOf(leader);
  signalAll([-leader, ...family], signal);
  return family;
}

/** Maximum depth of nested wrapper scripts to follow. */
const CHAIN_MAX = 8;

/** Returns the pids from a wrapper script down to the store, by following only children. */
export function chainFrom(pid: number): readonly number[] {
  const chain = [pid];
  while (chain.length < CHAIN_MAX) {
    const children = childrenOf(chain.at(-1)!);
    if (children.length !== 1) break;
    chain.push(children[0]!);
  }
  return chain;
}
