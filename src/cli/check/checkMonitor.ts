/**
 * Shows the progress of a long check, and lets Ctrl-C stop it with a partial result.
 *
 * Ctrl-C is handled only while worker threads run and the main thread is free to notice it. At any
 * other time it terminates the process immediately, as by default.
 */
import type { CheckProgress } from '../../threads/checkInThreads';
import { onInterrupt, type Interrupt } from '../../base/runtime/command/interrupt';
import type { ProgressLine } from '../../base/runtime/command/progress';

export class CheckMonitor {
  private readonly controller = new AbortController();
  private interrupt: Interrupt | undefined;
  private isFinished = false;

  /** Progress is shown only if `line` is given. */
  constructor(
    private readonly line: ProgressLine | undefined,
    private readonly print: (text: string) => void,
  ) {}

  get signal(): AbortSignal {
    return this.controller.signal;
  }

  begin(): void {
    this.isFinished = false;
  }

  report(file: string, progress: CheckProgress): void {
    this.line?.update(progressText(file, progress));
    // Deferred, so that Ctrl-C is intercepted only if the main thread is free to handle it.
    setImmediate(() => this.listen());
  }

  end(): void {
    this.isFinished = true;
    this.line?.clear();
    this.interrupt?.[Symbol.dispose]();
    this.interrupt = undefined;
  }

  private listen(): void {
    if (this.isFinished || this.interrupt !== undefined) return;
    this.interrupt = onInterrupt((text) => this.print(`${text}\n`));
    const { signal } = this.interrupt;
    signal.addEventListener('abort', () => this.controller.abort(signal.reason));
  }
}

export function progressText(file: string, progress: CheckProgress): string {
  const { key, parts, partsDone, nodes, reached, returns, bytes } = progress;
  const part = key === undefined || key === '' ? '' : `, key ${key}`;
  const partitionsText = parts === 1 ? '' : `${partsDone} of ${parts} partitions done${part}, `;
  const searchText = `${nodes.toLocaleString('en-US')} configurations searched`;
  const memory = `${Math.round(bytes / 1024 / 1024)} MiB`;
  return `${file}: ${partitionsText}${searchText}, at return ${reached} of ${returns}, ${memory}`;
}
