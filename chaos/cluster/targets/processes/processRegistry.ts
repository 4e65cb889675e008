/**
 * Keeps member processes and their resources from outliving the runner.
 *
 * There are four safeguards. A normal exit disposes of the cluster. An exception, `process.exit` or
 * a fatal signal runs the exit handlers here. After SIGKILL, the reaper cleans up. If that is
 * killed too, the next start sweeps a registry file of children, mounts, cgroups and temporary
 * directories. Pids are reused, so a process is killed only if its environment or command line
 * still has its marker (the data directory), which its descendants inherit.
 */
import { randomUUID } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, rmdirSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';

import { removeDirectory } from '../../../../src/base/runtime/removeDirectory';
import { runProgramSync } from '../../../../src/base/runtime/runProgram';
import { startReaper } from './reaper';
import { familyOf, isProcessAlive, signalAll, signalFamily } from './processFamily';
import { allProcesses, canSeeProcesses, commandLine, hasVariable } from './processTable';
import { tryListDirectory, tryReadFile } from '../../../../src/base/runtime/systemFiles';

interface Child {
  readonly pid: number;
  /** A string that marks only this child and its descendants. */
  readonly marker: string;
}

/** What a test process has created on this machine, as stored in its registry file. */
interface Resources {
  readonly children: readonly Child[];
  readonly mounts: readonly string[];
  readonly groups: readonly string[];
  /** Temporary directories to remove. */
  readonly directories: readonly string[];
  /** The markers of the children that are being started, whose pids are not known yet. */
  readonly starting?: readonly string[];
}

interface SweepResult {
  readonly killed: readonly number[];
  /** Whether all mounts, cgroups and directories were removed. */
  readonly isAllRemoved: boolean;
}

const children = new Map<number, Child>();
const mounts = new Set<string>();
const groups = new Set<string>();
const directories = new Set<string>();
const starting = new Set<string>();
/** Name of our registry file. It is unique, as test runners load this module more than once. */
const OWN_FILE = `${process.pid}-${randomUUID()}.json`;
let hasReaper = false;

/** Returns the directory of the registry files, which is per user because of permissions. */
export function registryDirectory(): string {
  return join(tmpdir(), `raft-crucible-${userName()}`);
}

function userName(): string {
  try {
    return userInfo().username;
  } catch {
    // `docker run --user 54321` runs as a user who is not in /etc/passwd.
    return String(process.getuid?.());
  }
}

function registryFiles(): readonly { readonly runnerPid: number; readonly file: string }[] {
  return tryListDirectory(registryDirectory()).flatMap((name) => {
    const pid = /^(\d+)(?:-[\w-]+)?\.json$/.exec(name)?.[1];
    return pid ? [{ runnerPid: Number(pid), file: join(registryDirectory(), name) }] : [];
  });
}

/** The environment variable that marks a member's processes, with its data directory. */
export const MARKER_VARIABLE = 'RAFT_CRUCIBLE_MEMBER';

function isMarked(pid: number, marker: string): boolean {
  if (hasVariable(pid, `${MARKER_VARIABLE}=${marker}`)) return true;
  return commandLine(pid)?.includes(marker) ?? false;
}

function killChild({ pid, marker }: Child): boolean {
  const markedPids = [...new Set([pid, ...familyOf(pid)])].filter((id) => isMarked(id, marker));
  signalAll(markedPids, 'SIGKILL');
  return markedPids.length > 0;
}

function ownResources(): Resources {
  return {
    children: [...children.values()],
    mounts: [...mounts],
    groups: [...groups],
    directories: [...directories],
    starting: [...starting],
  };
}

function saveRegistry(): void {
  const file = join(registryDirectory(), OWN_FILE);
  const resources = ownResources();
  if (Object.values(resources).every((list: readonly unknown[]) => list.length === 0)) {
    rmSync(file, { force: true });
    return;
  }
  mkdirSync(registryDirectory(), { recursive: true, mode: 0o700 });
  // The text is padded to cover the old one, because ext4 flushes a file that was truncated.
  const old = statSync(file, { throwIfNoEntry: false });
  const text = JSON.stringify(resources);
  const padding = ' '.repeat(Math.max(0, (old?.size ?? 0) - Buffer.byteLength(text)));
  writeFileSync(file, text + padding, { mode: 0o600, flag: old ? 'r+' : 'w' });
}

/** Removes an empty cgroup. Returns false if it still exists. */
export function removeGroup(group: string): boolean {
  try {
    rmdirSync(group);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT';
  }
}

function tryRun(program: string, argv: readonly string[]): boolean {
  return runProgramSync(program, argv).exit === 0;
}

function isMounted(path: string): boolean {
  // /proc/self/mounts escapes whitespace and backslashes as octal numbers.
  const octal = (char: string): string => `\\${char.charCodeAt(0).toString(8).padStart(3, '0')}`;
  const escapedPath = path.replace(/[ \t\n\\]/g, octal);
  return tryReadFile('/proc/self/mounts')?.includes(` ${escapedPath} `) ?? false;
}

function removeAll(resources: Resources): SweepResult {
  // A process that is blocked on a frozen disk cannot die until the disk is thawed.
  for (const mount of resources.mounts) {
    if (isMounted(mount)) tryRun('fsfreeze', ['--unfreeze', mount]);
  }
  const unnamed = (resources.starting ?? []).flatMap((marker) =>
    allProcesses()
      .filter(({ pid }) => hasVariable(pid, `${MARKER_VARIABLE}=${marker}`))
      .map(({ pid }) => ({ pid, marker })),
  );
  const killed = [...resources.children, ...unnamed].filter(killChild).map(({ pid }) => pid);
  const stillMounted = resources.mounts.toReversed().filter((mount) => {
    // Fall back to a lazy unmount, which completes once the last user has exited.
    return isMounted(mount) && !tryRun('umount', [mount]) && !tryRun('umount', ['-l', mount]);
  });
  const remainingGroups = resources.groups.filter((group) => !removeGroup(group));
  if (stillMounted.length > 0) return { killed, isAllRemoved: false };
  const remainingDirectories = resources.directories.filter((path) => !removeDirectory(path));
  return { killed, isAllRemoved: remainingGroups.length + remainingDirectories.length === 0 };
}

function removeOwnResources(): void {
  // Kill our own children directly, without verifying their pids, so this needs no /proc or ps.
  for (const pid of children.keys()) signalFamily(pid, 'SIGKILL');
  removeAll(ownResources());
}

/**
 * Handles a fatal signal. If another listener exists (the CLI aborts the run and writes its
 * report), it decides how to exit. Otherwise, kills the children and re-raises the signal.
 */
function onSignal(signal: NodeJS.Signals): void {
  if (process.listenerCount(signal) > 1) return;
  removeOwnResources();
  process.removeListener(signal, onSignal);
  process.kill(process.pid, signal);
}

function installCleanup(): void {
  if (hasReaper) return;
  startReaper(join(__dirname, 'processReaperMain'), [String(process.pid)]);
  hasReaper = true;
  process.on('exit', removeOwnResources);
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, onSignal);
}

/** Registers a child to be killed on exit. `marker` must be in its `MARKER_VARIABLE`. */
export function rememberChild(pid: number, marker: string): void {
  installCleanup();
  children.set(pid, { pid, marker });
  saveRegistry();
}

export function forgetChild(pid: number): void {
  if (children.delete(pid)) saveRegistry();
}

function pathRegistry(paths: Set<string>) {
  const remember = (path: string): void => {
    installCleanup();
    paths.add(path);
    saveRegistry();
  };
  const forget = (path: string): void => {
    if (paths.delete(path)) saveRegistry();
  };
  return [remember, forget] as const;
}

/** A fork takes long enough for the runner to be killed before it learns the pid. */
export const [rememberStart, forgetStart] = pathRegistry(starting);
export const [rememberMount, forgetMount] = pathRegistry(mounts);
export const [rememberGroup, forgetGroup] = pathRegistry(groups);
/** Registers temporary directories that must be removed when the runner exits. */
export const [rememberDirectory, forgetDirectory] = pathRegistry(directories);

function isChild(value: unknown): value is Child {
  const { pid, marker } = (value ?? {}) as Partial<Child>;
  return typeof pid === 'number' && typeof marker === 'string' && marker.length > 8;
}

/** Parses a registry file; undefined if this program did not write it. */
function parse(text: string): Resources | undefined {
  const value = JSON.parse(text) as Partial<Record<keyof Resources, unknown>> | null;
  const isPathList = (list: unknown): list is readonly string[] =>
    Array.isArray(list) && list.every((path) => typeof path === 'string' && path.startsWith('/'));
  const lists = [value?.mounts, value?.groups, value?.directories];
  if (!Array.isArray(value?.children) || !value.children.every(isChild)) return undefined;
  return lists.every(isPathList) ? (value as Resources) : undefined;
}

/** Whether the test process with this pid is alive. Another program may have reused the pid. */
function runnerLives(runnerPid: number): boolean {
  if (runnerPid === process.pid) return true;
  if (!canSeeProcesses()) return isProcessAlive(runnerPid);
  return commandLine(runnerPid)?.includes('node') ?? false;
}

/** Cleans up after a test process, if it is dead. Returns whether everything was removed. */
export function sweepRunner(runnerPid: number): boolean {
  if (runnerLives(runnerPid)) return false;
  const files = registryFiles().filter((entry) => entry.runnerPid === runnerPid);
  return files.map(({ file }) => sweepFile(file)).every(({ isAllRemoved }) => isAllRemoved);
}

function sweepFile(file: string): SweepResult {
  let resources: Resources | undefined;
  try {
    resources = parse(readFileSync(file, 'utf8'));
  } catch {
    // The owner died while writing this file, so none of its pids can be trusted.
  }
  const result = resources ? removeAll(resources) : { killed: [], isAllRemoved: true };
  if (result.isAllRemoved) rmSync(file, { force: true });
  return result;
}

/** Cleans up after this user's dead test processes, and returns the pids that were killed. */
export function sweepLeftovers(): readonly number[] {
  return registryFiles().flatMap(({ runnerPid, file }) =>
    runnerLives(runnerPid) ? [] : sweepFile(file).killed,
  );
}
