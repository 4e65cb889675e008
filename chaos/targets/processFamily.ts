/**
 * The processes of a member: the one that was started, and whatever it started in turn.
 *
 * A store is often started by a script. A signal to the script alone would leave the store running,
 * and a fault would be recorded that never happened; so a member is a family of processes, and it
 * is down when none of them runs. Databases give each of their processes a session of its own, so
 * the family is told by parents as well as by the process group. Where the system does not show
 * other processes (no /proc), the first process stands for all.
 */

import { namesIn, statOf, textIn } from './systemFiles';

interface ProcessState {
  readonly pid: number;
  /** As /proc shows it: R, S, D, T (stopped), Z (ended, but not yet noticed by its parent). */
  readonly state: string;
  readonly parent: number;
  readonly group: number;
}

/** Undefined when there is no such process, or the system does not show it. */
function stateOf(pid: number): ProcessState | undefined {
  const [state, parent, group] = statOf(pid);
  if (state === undefined) return undefined;
  return { pid, state, parent: Number(parent), group: Number(group) };
}

function hasEnded({ state }: ProcessState): boolean {
  return state === 'Z' || state === 'X';
}

/** Whether a process runs or stands still, and has not ended. */
export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ESRCH') return false;
  }
  const found = stateOf(pid);
  return found === undefined || !hasEnded(found);
}

/** The living processes of the family whose first process leads the group, the first one first. */
export function familyOf(first: number): readonly number[] {
  const names = namesIn('/proc').filter((name) => /^\d+$/.test(name));
  if (names.length === 0) return isAlive(first) ? [first] : [];
  const all = names.flatMap((name) => stateOf(Number(name)) ?? []);
  const family = new Set([first, ...all.filter(({ group }) => group === first).map(pidOf)]);
  for (let before = 0; before < family.size;) {
    before = family.size;
    for (const { pid, parent } of all) if (family.has(parent)) family.add(pid);
  }
  return all.filter((one) => family.has(one.pid) && !hasEnded(one)).map(pidOf);
}

function pidOf({ pid }: ProcessState): number {
  return pid;
}

/** Signals all processes. A caller that needs the effect waits for it, so an error shows there. */
export function signalAll(pids: readonly number[], signal: NodeJS.Signals): void {
  for (const pid of pids) {
    try {
      process.kill(pid, signal);
    } catch {
      // It has ended meanwhile, or belongs to another user.
    }
  }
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
    const last = chain.at(-1)!;
    const children = textIn(`/proc/${last}/task/${last}/children`)?.match(/\d+/g) ?? [];
    if (children.length !== 1) break;
    chain.push(Number(children[0]));
  }
  return chain;
}
