/**
 * The processes of a member: the one that was started, and whatever it started in turn.
 *
 * A store is often started by a script. A signal to the script alone would leave the store running,
 * and a fault would be recorded that never happened. A member is therefore a family of processes,
 * and it is down when none of them runs. Databases give each of their processes its own session, so
 * the family consists of the process group and of all descendants of that group.
 */
import { allProcesses, childrenOf, processEntry, type ProcessEntry } from './processTable';

function hasExited({ state }: ProcessEntry): boolean {
  return /^[ZX]/.test(state);
}

/** A negative id stands for a process group, as in kill(2). */
function exists(id: number): boolean {
  try {
    return process.kill(id, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'ESRCH';
  }
}

/** Whether a process is running or stopped. */
export function isAlive(pid: number): boolean {
  if (!exists(pid)) return false;
  const entry = processEntry(pid);
  return entry === undefined || !hasExited(entry);
}

/**
 * The living processes of the family whose group `leader` leads. If the system does not show
 * processes, the leader's id stands for the whole group for as long as the group exists.
 */
export function familyOf(leader: number): readonly number[] {
  const all = allProcesses();
  if (all.length === 0) return exists(-leader) ? [leader] : [];
  const family = new Set([leader, ...all.filter(({ group }) => group === leader).map(pidOf)]);
  for (let before = 0; before < family.size;) {
    before = family.size;
    for (const { pid, parent } of all) if (family.has(parent)) family.add(pid);
  }
  return all.filter((one) => family.has(one.pid) && !hasExited(one)).map(pidOf);
}

function pidOf({ pid }: ProcessEntry): number {
  return pid;
}

/** Signals all processes. A caller that needs the effect waits for it, so an error shows there. */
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
 * Signals the process group, which also reaches a child forked a moment ago, and each process of
 * the family, because some have left the group.
 * @returns the family as it was before the signal.
 */
export function signalFamily(leader: number, signal: NodeJS.Signals): readonly number[] {
  const family = familyOf(leader);
  signalAll([-leader, ...family], signal);
  return family;
}

/** Scripts that call scripts are rarely deeper. */
const chainMax = 8;

/**
 * From a process down to the one that does the work: each started just one other. The memory and
 * the sockets of the last are those of the member.
 */
export function chainFrom(pid: number): readonly number[] {
  const chain = [pid];
  while (chain.length < chainMax) {
    const children = childrenOf(chain.at(-1)!);
    if (children.length !== 1) break;
    chain.push(children[0]!);
  }
  return chain;
}
