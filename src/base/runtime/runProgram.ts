/**
 * Runs a program to its end, without input. Only a process that is signalled or spoken to while it
 * runs, such as a member or a worker, is started elsewhere.
 */
import { spawn, spawnSync, type SpawnOptions } from 'node:child_process';

import { MIB } from '../helpers/sizes';

export interface ProgramOptions extends Pick<SpawnOptions, 'cwd' | 'env' | 'killSignal' | 'shell'> {
  /** After this time the program gets `killSignal`, by default SIGTERM. Default: no limit. */
  readonly limitMs?: number;
}

type SyncOptions = ProgramOptions & Pick<SpawnOptions, 'stdio'>;

interface AsyncOptions extends ProgramOptions, Pick<SpawnOptions, 'detached'> {
  /** The descriptor that gets both output streams. Default: they are part of the result. */
  readonly outputTo?: number;
}

export interface ProgramResult {
  /** The exit code or the fatal signal; null if the program did not start. */
  readonly exit: number | NodeJS.Signals | null;
  readonly stdout: string;
  readonly stderr: string;
  /** Why the program did not start, or which limit it exceeded. */
  readonly error: NodeJS.ErrnoException | undefined;
}

/** Enough for `ps` with the environment of every process. */
const OUTPUT_MAX = 64 * MIB;

export function runProgramSync(
  command: string,
  argv: readonly string[],
  { limitMs, ...options }: SyncOptions = {},
): ProgramResult {
  const settings = { ...options, timeout: limitMs, maxBuffer: OUTPUT_MAX };
  const { status, signal, stdout, stderr, error } = spawnSync(command, argv, settings);
  // Despite their types, the streams are null if the program did not start.
  return {
    exit: status ?? signal,
    stdout: String(stdout ?? ''),
    stderr: String(stderr ?? ''),
    error,
  };
}

export async function runProgram(
  command: string,
  argv: readonly string[],
  { limitMs, outputTo, ...options }: AsyncOptions = {},
): Promise<ProgramResult> {
  const sink = outputTo ?? 'pipe';
  const child = spawn(command, argv, { ...options, stdio: ['ignore', sink, sink] });
  const output = { stdout: '', stderr: '' };
  let error: Error | undefined;
  const stop = (reason: string): void => {
    error ??= new Error(reason);
    child.kill(options.killSignal);
    // A descendant may have inherited the pipes, and would keep them open.
    for (const stream of child.stdio) stream?.destroy();
  };
  for (const name of ['stdout', 'stderr'] as const) {
    child[name]?.setEncoding('utf8').on('data', (text: string) => {
      const { length } = (output[name] += text);
      if (length > OUTPUT_MAX) stop(`printed ${length} characters; the limit is ${OUTPUT_MAX}`);
    });
  }
  const timer = limitMs && setTimeout(stop, limitMs, `timed out after ${limitMs / 1_000} s`);
  await new Promise((resolve) =>
    child.on('error', (cause) => (error ??= cause)).on('close', resolve),
  );
  clearTimeout(timer);
  const exit = child.pid === undefined ? null : (child.exitCode ?? child.signalCode);
  return { exit, ...output, error };
}

/** Returns the standard output of a program. @throws with its error output if it fails. */
export async function programOutput(
  command: string,
  argv: readonly string[],
  options?: ProgramOptions,
): Promise<string> {
  const { exit, stdout, stderr, error } = await runProgram(command, argv, options);
  if (exit === 0) return stdout;
  if (exit === null) throw error!;
  throw new Error(`Command failed: ${[command, ...argv].join(' ')}\n${stderr}`, { cause: error });
}
