/**
 * Handles Ctrl-C. The first one, or a closed output pipe, starts a graceful shutdown (heal, stop,
 * check, report). The second one exits immediately.
 */
import { setMaxListeners } from 'node:events';
import { exitCodes } from './exitCodes';
import { outputClosed } from './brokenPipe';
import { ProgressLine } from './progress';

/** The signals that stop a scheduled job. SIGHUP comes when its terminal or session ends. */
export const stopSignals: readonly NodeJS.Signals[] = ['SIGINT', 'SIGTERM', 'SIGHUP'];

export interface Interrupt extends Disposable {
  readonly signal: AbortSignal;
}

export function onInterrupt(print: (text: string) => void): Interrupt {
  const controller = new AbortController();
  const handle = (signal: NodeJS.Signals): void => {
    if (controller.signal.aborted) process.exit(exitCodes.interrupted);
    print(`${signal}: stopping; results so far will be checked and reported (repeat to exit now)`);
    controller.abort(new Error(`interrupted by ${signal}`));
  };
  const signal = AbortSignal.any([controller.signal, outputClosed]);
  // Every concurrent task listens to this signal, so disable Node's listener leak warning.
  setMaxListeners(0, signal);
  process.on('SIGINT', handle);
  process.on('SIGTERM', handle);
  return {
    signal,
    [Symbol.dispose]: () => {
      process.off('SIGINT', handle);
      process.off('SIGTERM', handle);
    },
  };
}

/** Long work of a command, which shows its progress and which Ctrl-C stops. */
export interface Task extends Interrupt {
  readonly progress: ProgressLine;
  /** Prints a line that stays above the progress. */
  readonly print: (line: string) => void;
}

/** `stopText` replaces the usual response to Ctrl-C. */
export function startTask(stopText?: string): Task {
  const progress = new ProgressLine(process.stderr);
  const print = (line: string): void => progress.line(line);
  const interrupt = onInterrupt((text) => print(stopText ?? text));
  const end = (): void => {
    progress.clear();
    interrupt[Symbol.dispose]();
  };
  return { progress, print, signal: interrupt.signal, [Symbol.dispose]: end };
}
