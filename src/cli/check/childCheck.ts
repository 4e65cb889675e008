/**
 * Checks an input in a child process if it may exhaust the heap.
 *
 * V8 aborts a process whose heap is full, and no estimate covers every model and phase of a check.
 * A parent that survives can still give a verdict of `unknown` and say how to raise the limit.
 */

import { fork } from 'node:child_process';
import { readdirSync, statSync } from 'node:fs';
import { extname, join } from 'node:path';
import { sum } from '../../base/helpers/lists';
import { MIB } from '../../base/helpers/sizes';
import { exitCodes, exitCodeOf } from '../../base/runtime/command/exitCodes';
import { heapUse } from '../../base/runtime/heapUse';
import {
  inputName,
  printOutOfMemory,
  type CheckCommandOptions,
  type CheckIo,
  type InputResult,
} from './checkInput';
import type { CheckOutput } from './jsonLine';

export interface ChildTask {
  readonly paths: readonly string[];
  readonly options: CheckCommandOptions;
  readonly stderr: { readonly isTTY: boolean; readonly columns: number };
}

export type ChildMessage =
  | { readonly stderr: string }
  | { readonly verdict: CheckOutput['verdict'] }
  | { readonly result: InputResult };

/** Upper estimates: of the heap per byte of input, of what a search adds, and of gzip's ratio. */
const HEAP_BYTES_PER_BYTE = 50;
const SEARCH_BYTES = 512 * MIB;
const COMPRESSION_RATIO = 30;
/** The heap per byte of input that is usually enough, for the advice after a crash. */
const ADVISED_BYTES_PER_BYTE = 8;
const OUT_OF_MEMORY = /out of memory|Allocation failed|invalid (?:table )?size/i;

/** Returns the approximate size of the text in a file or a run directory. */
function textBytesOf(path: string, depth = 0): number {
  try {
    const stats = path === '-' ? undefined : statSync(path);
    if (stats?.isFile()) return stats.size * (/\.t?gz$/.test(path) ? COMPRESSION_RATIO : 1);
    // The size of a pipe is unknown.
    if (!stats?.isDirectory()) return Infinity;
    const names = readdirSync(path).filter((name) =>
      /^(?:history|jepsen|client-|operations|watch)/.test(name),
    );
    return depth > 1 ? 0 : sum(names.map((name) => textBytesOf(join(path, name), depth + 1)));
  } catch {
    // The check itself reports a file that cannot be read.
    return 0;
  }
}

export function mayExhaustHeap(paths: readonly string[]): boolean {
  // A descriptor from the shell, as in `<(zcat run.gz)`, is not passed on to a child.
  if (paths.some((path) => /^\/(?:dev|proc\/self)\/fd\//.test(path))) return false;
  const bytes = sum(paths.map((path) => textBytesOf(path)));
  return SEARCH_BYTES + HEAP_BYTES_PER_BYTE * bytes > heapUse().limitBytes;
}

function heapAdvice(paths: readonly string[]): string {
  const { limitBytes } = heapUse();
  const bytes = sum(paths.map((path) => textBytesOf(path)).filter(Number.isFinite));
  const neededBytes = Math.max(3 * limitBytes, ADVISED_BYTES_PER_BYTE * bytes);
  const option = `--max-old-space-size=${Math.ceil(neededBytes / MIB / 100) * 100}`;
  const limitMib = Math.round(limitBytes / MIB);
  return `does not fit into a heap of ${limitMib} MiB; raise the limit: NODE_OPTIONS=${option}`;
}

/** Runs `checkInput` in a child process, which prints to this process's standard output. */
export async function checkInChild(
  paths: readonly string[],
  options: CheckCommandOptions,
  io: CheckIo,
): Promise<InputResult> {
  const { isTTY = false, columns = 0 } = process.stderr as Partial<ChildTask['stderr']>;
  const child = fork(join(__dirname, `childCheckMain${extname(__filename)}`), {
    stdio: ['inherit', 'inherit', 'pipe', 'ipc'],
    serialization: 'advanced',
  });
  child.send({ paths, options, stderr: { isTTY, columns } } satisfies ChildTask);
  const received: { result?: InputResult; verdict?: CheckOutput['verdict'] } = {};
  child.on('message', (message: ChildMessage) => {
    if ('stderr' in message) process.stderr.write(message.stderr);
    else Object.assign(received, message);
  });
  let stderr = '';
  child.stderr!.setEncoding('utf8').on('data', (chunk: string) => (stderr += chunk));
  // A terminal sends Ctrl-C to the child as well, where a second one would mean "exit now".
  const forward = (signal: NodeJS.Signals): boolean =>
    (signal === 'SIGINT' && isTTY) || child.kill(signal);
  process.on('SIGINT', forward).on('SIGTERM', forward);
  const [code, signal] = await new Promise<[number | null, string | null]>((resolve, reject) => {
    child.once('error', reject).once('close', (...end) => resolve(end));
  }).finally(() => process.off('SIGINT', forward).off('SIGTERM', forward));
  // The kernel kills a process with SIGKILL when the machine has no memory left.
  if (received.result === undefined && (OUT_OF_MEMORY.test(stderr) || signal === 'SIGKILL')) {
    const advice =
      signal === 'SIGKILL' ? 'was not finished: its process was killed' : heapAdvice(paths);
    if (received.verdict === undefined) {
      return printOutOfMemory(inputName(paths), `the check ${advice}`, options, io);
    }
    io.err(`warning: the page for --html ${advice}\n`);
    return { code: exitCodeOf(received.verdict) };
  }
  process.stderr.write(stderr);
  if (code === exitCodes.brokenPipe) return { code };
  const isInterrupted =
    code === exitCodes.interrupted || signal === 'SIGINT' || signal === 'SIGTERM';
  return received.result ?? { code: isInterrupted ? exitCodes.interrupted : exitCodes.internal };
}
