/** Reads files that may be missing or vanish at any time, such as /proc files and member logs. */
import { accessSync, existsSync, readdirSync, readFileSync } from 'node:fs';

export function hasProc(): boolean {
  return existsSync('/proc/self/stat');
}

export function canAccess(path: string, mode: number): boolean {
  try {
    accessSync(path, mode);
    return true;
  } catch {
    return false;
  }
}

/** Returns a file's content; undefined if it cannot be read. */
export function tryReadFile(file: string): string | undefined {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return undefined;
  }
}

/** Lists a directory; empty if it cannot be read. */
export function tryListDirectory(directory: string): readonly string[] {
  try {
    return readdirSync(directory);
  } catch {
    return [];
  }
}

/** Returns the fields of /proc/PID/stat that follow the command name; empty if unreadable. */
export function statOf(pid: number, thread?: string): readonly string[] {
  const stat = tryReadFile(`/proc/${pid}${thread === undefined ? '' : `/task/${thread}`}/stat`);
  // Skip past the command name, which may itself contain spaces and parentheses.
  return stat?.slice(stat.lastIndexOf(')') + 2).split(' ') ?? [];
}
