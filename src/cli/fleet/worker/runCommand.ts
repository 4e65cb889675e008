/**
 * Runs one `crucible` command in its own process group, so that Ctrl-C reaches only the caller,
 * which stops the command gracefully, and a hanging command can be killed with its children.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { extname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as startTimer } from 'node:timers';
import { setTimeout } from 'node:timers/promises';
import { LIFELINE } from './lifeline';

export interface CommandOptions {
  /** The program and its leading arguments: `node main.js`. */
  readonly program: readonly string[];
  readonly words: readonly string[];
  readonly directory: string;
  readonly secondsMax: number;
  readonly signal: AbortSignal;
  /** Default: ours. */
  readonly environment?: NodeJS.ProcessEnv;
  /** Receives both output streams in full. */
  readonly onOutput?: (chunk: Buffer | string) => void;
}

export interface CommandResult {
  /** Lines of stdout, except those that only report a passing seed. */
  readonly lines: readonly string[];
  readonly code: number | null;
  /** The signal that killed the process, whoever sent it. */
  readonly killedBy: NodeJS.Signals | null;
  /** Why we stopped the command. `time`: it timed out. `stop`: the worker is stopping. */
  readonly stoppedFor?: 'time' | 'stop' | undefined;
  readonly stderr: string;
  readonly seconds: number;
}

/** Time for a run to heal, check and report after SIGINT. After this it is killed. */
const GRACEFUL_STOP_MS = 30_000;
const OUTPUT_WAIT_MS = 5_000;
const STDERR_MAX = 2_000;
const LINES_MAX = 10_000;
/** Matches a passing seed in `crucible simulate --json`, of which there may be a million. */
const PASSING_SEED = /^\{"seed":"[^"]*","verdict":"ok"/;

/** Returns the `node` command line that runs the CLI of the build in `packageRoot`. */
export function crucibleCommand(packageRoot: string, preloaded: readonly string[] = []): string[] {
  const modules = ['endWithWorker', ...preloaded];
  const requireFlags = modules.flatMap((name) => ['--require', preloadPath(packageRoot, name)]);
  return [process.execPath, ...requireFlags, join(packageRoot, 'dist', 'src', 'cli', 'main.js')];
}

/** Returns a preload module's path. Prefers the worker's build: the one under test may lack it. */
function preloadPath(packageRoot: string, name: string): string {
  const isCompiled = extname(__filename) === '.js';
  const directory = isCompiled ? __dirname : join(packageRoot, 'dist/src/cli/fleet/worker');
  return join(directory, `${name}.js`);
}

export async function runCommand(options: CommandOptions): Promise<CommandResult> {
  const { program, words, directory, secondsMax, signal, environment: env, onOutput } = options;
  const startMs = performance.now();
  const stdio = ['ignore', 'pipe', 'pipe'] as ('ignore' | 'pipe')[];
  stdio[LIFELINE] = 'pipe';
  const [file, ...leadingArgs] = program;
  const child = spawn(file!, [...leadingArgs, ...words], {
    cwd: directory,
    env,
    stdio,
    detached: true,
  });
  if (onOutput) for (const stream of [child.stdout!, child.stderr!]) stream.on('data', onOutput);
  const lines: string[] = [];
  const output = createInterface({ input: child.stdout! });
  output.on('line', (line) => {
    if (!PASSING_SEED.test(line) && lines.length < LINES_MAX) lines.push(line);
  });
  let stderr = '';
  child.stderr!.setEncoding('utf8').on('data', (text: string) => {
    stderr = (stderr + text).slice(-STDERR_MAX);
  });
  let stoppedFor: CommandResult['stoppedFor'];
  let timer = startTimer(() => interrupt('time'), secondsMax * 1_000);
  // Stops the command with SIGINT, and kills its whole group if it does not exit.
  const interrupt = (reason: 'time' | 'stop'): void => {
    if (stoppedFor !== undefined) return;
    stoppedFor = reason;
    child.kill('SIGINT');
    clearTimeout(timer);
    timer = startTimer(() => killGroup(child), GRACEFUL_STOP_MS);
  };
  const stop = (): void => interrupt('stop');
  signal.addEventListener('abort', stop, { once: true });
  if (signal.aborted) stop();
  try {
    const [code, killedBy] = await waitForExit(child);
    const seconds = (performance.now() - startMs) / 1_000;
    return { lines, code, killedBy, stderr: stderr.trim(), stoppedFor, seconds };
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', stop);
    // Kill any processes that the command left in its group.
    killGroup(child);
  }
}

/** Waits for the exit and the remaining output, unless a leftover process holds the pipe open. */
async function waitForExit(child: ChildProcess): Promise<[number | null, NodeJS.Signals | null]> {
  const closeEvent = new Promise((resolve) => child.once('close', resolve));
  const exit = (await once(child, 'exit')) as [number | null, NodeJS.Signals | null];
  const timer = new AbortController();
  await Promise.race([closeEvent, setTimeout(OUTPUT_WAIT_MS, undefined, { signal: timer.signal })]);
  timer.abort();
  child.stdout!.destroy();
  child.stderr!.destroy();
  return exit;
}

function killGroup({ pid }: ChildProcess): void {
  try {
    if (pid !== undefined) process.kill(-pid, 'SIGKILL');
  } catch {
    // The whole group has already exited.
  }
}
