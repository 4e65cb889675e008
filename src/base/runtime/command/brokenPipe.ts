/**
 * Handles an output pipe that closes early, as in `crucible ... | head`.
 *
 * Node ignores SIGPIPE and raises an unhandled write error instead. Here, long work stops quietly
 * as after Ctrl-C, so files are still written and clusters torn down. Short work runs to
 * completion.
 */
import { exitCodes } from './exitCodes';

const controller = new AbortController();

/** Aborted when the standard output or standard error pipe is closed. */
export const outputClosed: AbortSignal = controller.signal;

let isLossTolerated = false;

/** Lets a command whose result goes elsewhere continue if its output cannot be written. */
export function tolerateLostOutput(): void {
  isLossTolerated = true;
}

/** Installs the EPIPE handlers. Call it once, before anything is written. */
export function watchOutput(): void {
  for (const stream of [process.stdout, process.stderr]) {
    stream.on('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EPIPE') controller.abort(error);
      else if (!isLossTolerated) throw error;
    });
  }
  // Set the exit code at the last moment, so that it overrides the command's own.
  process.on('exit', () => {
    if (outputClosed.aborted) process.exitCode = exitCodes.brokenPipe;
  });
}
