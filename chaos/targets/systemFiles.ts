/**
 * Files that may be missing or vanish while they are read: those of /proc, which only Linux has and
 * which end with their process, and the logs of members.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';

export function hasProc(): boolean {
  return existsSync('/proc/self/stat');
}

/** Undefined when it cannot be read. */
export function textIn(file: string): string | undefined {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return undefined;
  }
}

/** None when it cannot be read. */
export function namesIn(directory: string): readonly string[] {
  try {
    return readdirSync(directory);
  } catch {
    return [];
  }
}

/** The fields of `stat` of a process or a thread, from the state on; none where it is not shown. */
export function statOf(pid: number, thread?: string): readonly string[] {
  const stat = textIn(`/proc/${pid}${thread === undefined ? '' : `/task/${thread}`}/stat`);
  // What follows the command, which may itself contain spaces and parentheses.
  return stat?.slice(stat.lastIndexOf(')') + 2).split(' ') ?? [];
}
