/** Notices each way in which a scheduler or a user asks a night to stop. */
import { outputClosed, tolerateLostOutput } from '../../base/runtime/command/brokenPipe';
import { exitCodes } from '../../base/runtime/command/exitCodes';
import { stopSignals, type Task } from '../../base/runtime/command/interrupt';
import { ProgressLine } from '../../base/runtime/command/progress';

/** One request can arrive twice: for the whole process group, and forwarded by our parent. */
const ECHO_MS = 1_000;
/** As the first process of a container, npx ends all others 500 ms after its shell was killed. */
const PARENT_POLL_MS = 50;

/** npx forwards a signal only to the shell that it runs us in, and that shell just exits. */
function watchNpx(onExit: () => void): NodeJS.Timeout | undefined {
  const { npm_command: command, npm_lifecycle_script: script = '' } = process.env;
  if (command !== 'exec' || !/^\W?crucible\W?$/.test(script)) return undefined;
  const { ppid } = process;
  return setInterval(() => process.ppid !== ppid && onExit(), PARENT_POLL_MS).unref();
}

export function startNightTask(): Task {
  // The log of a cron job is often on the disk that is full.
  tolerateLostOutput();
  const progress = new ProgressLine(process.stderr);
  const controller = new AbortController();
  let stoppedMs = Infinity;
  const stop = (): void => {
    if (controller.signal.aborted) return;
    progress.line('stopping; the night will be reported as inconclusive');
    controller.abort();
    stoppedMs = performance.now();
  };
  const onSignal = (): void => {
    if (performance.now() - stoppedMs > ECHO_MS) process.exit(exitCodes.interrupted);
    stop();
  };
  for (const name of stopSignals) process.on(name, onSignal);
  const timer = watchNpx(stop);
  return {
    progress,
    print: (line) => progress.line(line),
    signal: AbortSignal.any([controller.signal, outputClosed]),
    [Symbol.dispose]: () => {
      progress.clear();
      clearInterval(timer);
      for (const name of stopSignals) process.off(name, onSignal);
    },
  };
}
