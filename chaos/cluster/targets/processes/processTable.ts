/** The processes of this machine: from /proc on Linux, and from `ps` on other systems. */

import { runProgramSync } from '../../../../src/base/runtime/runProgram';
import {
  hasProc,
  tryListDirectory,
  statOf,
  tryReadFile,
} from '../../../../src/base/runtime/systemFiles';

export interface ProcessEntry {
  readonly pid: number;
  /** Process state, starting with R, S, D, T (stopped) or Z (exited but not yet reaped). */
  readonly state: string;
  readonly parent: number;
  readonly group: number;
}

/** BSD's `ps` reads everything after `=` as a header, so each column needs its own `-o`. */
const psColumns = ['pid=', 'ppid=', 'pgid=', 'stat='].flatMap((column) => ['-o', column]);

/** Returns the output of `ps`; empty if it finds no process or is not installed. */
function ps(...argv: readonly string[]): string {
  const { stdout, error } = runProgramSync('ps', argv);
  return error ? '' : stdout;
}

function entriesFromPs(...selection: readonly string[]): readonly ProcessEntry[] {
  const rows = ps(...selection, ...psColumns).matchAll(/^\s*(\d+)\s+(\d+)\s+(\d+)\s+(\S+)/gm);
  return [...rows].map(([, pid, parent, group, state]) => {
    return { pid: Number(pid), state: state!, parent: Number(parent), group: Number(group) };
  });
}

function entryFromProc(pid: number): ProcessEntry | undefined {
  const [state, parent, group] = statOf(pid);
  if (state === undefined) return undefined;
  return { pid, state, parent: Number(parent), group: Number(group) };
}

/** Looks up a process; undefined if it does not exist or processes cannot be listed. */
export function processEntry(pid: number): ProcessEntry | undefined {
  return hasProc() ? entryFromProc(pid) : entriesFromPs('-p', String(pid))[0];
}

/** Lists all processes. The list is empty only if the system does not expose them. */
export function allProcesses(): readonly ProcessEntry[] {
  if (!hasProc()) return entriesFromPs('-A');
  // Every kill lists the processes, and on a test machine most of them are kernel threads.
  const ofKernel = new Set(tryReadFile('/proc/2/comm') === 'kthreadd\n' ? childrenOf(2) : []);
  const pids = tryListDirectory('/proc').map(Number);
  return pids.flatMap((pid) => (pid > 0 && !ofKernel.has(pid) && entryFromProc(pid)) || []);
}

export function canSeeProcesses(): boolean {
  return processEntry(process.pid) !== undefined;
}

export function childrenOf(pid: number): readonly number[] {
  if (!hasProc()) return allProcesses().flatMap((row) => (row.parent === pid ? [row.pid] : []));
  return tryReadFile(`/proc/${pid}/task/${pid}/children`)?.match(/\d+/g)?.map(Number) ?? [];
}

/** Returns a process's command line; undefined if there is no such process. */
export function commandLine(pid: number): string | undefined {
  if (hasProc()) return tryReadFile(`/proc/${pid}/cmdline`)?.replaceAll('\0', ' ');
  return ps('-ww', '-o', 'args=', '-p', String(pid)) || undefined;
}

/** Whether a process was started with the variable `NAME=VALUE`. */
export function hasVariable(pid: number, assignment: string): boolean {
  if (hasProc())
    return tryReadFile(`/proc/${pid}/environ`)?.split('\0').includes(assignment) ?? false;
  // `ps e` appends the variables to the command line, separated by spaces.
  return `${ps('eww', '-o', 'args=', '-p', String(pid)).trim()} `.includes(` ${assignment} `);
}

/** When a process started, in the system's own unit; undefined if there is no such process. */
export function processStart(pid: number): string | undefined {
  if (!hasProc()) return ps('-o', 'lstart=', '-p', String(pid)).trim() || undefined;
  const fields = statOf(pid);
  // Treat a zombie as gone. The start time is field 22 of /proc/PID/stat.
  return fields[0] === 'Z' ? undefined : fields[19];
}
