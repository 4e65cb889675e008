/** Shows progress: one updating line on a terminal, or an occasional new line in a CI log. */
import { escapeTerminal, escapeTerminalLines } from '../../basics/escapes';
import { columnsOf, fitLines, wrap } from '../../basics/wrap';
import { withoutSecrets } from '../secrets';

export interface ProgressStream {
  readonly isTTY?: boolean;
  readonly columns?: number;
  write(text: string): unknown;
}

const LINE_INTERVAL_MS = 5_000;
const REWRITE_INTERVAL_MS = 100;

export class ProgressLine {
  private lastShownMs = -Infinity;
  private lastText = '';
  private isLineVisible = false;

  constructor(
    private readonly stream: ProgressStream,
    private readonly nowMs: () => number = () => performance.now(),
  ) {}

  /** Shows the current activity, unless the previous update was too recent. */
  update(text: string): void {
    const now = this.nowMs();
    const isTerminal = this.stream.isTTY === true;
    const interval = isTerminal ? REWRITE_INTERVAL_MS : LINE_INTERVAL_MS;
    if (now - this.lastShownMs < interval || (!isTerminal && text === this.lastText)) return;
    this.lastText = text;
    this.lastShownMs = now;
    if (!isTerminal) {
      this.write(text);
      return;
    }
    // The line is rewritten in place, so it must not reach the edge of the terminal.
    const [first, ...rest] = wrap(escapeTerminal(withoutSecrets(text)), columnsOf(this.stream) - 5);
    const shown = first!.slice(0, columnsOf(this.stream) - 5) + (rest.length > 0 ? ' ...' : '');
    this.stream.write(`\r\u001b[K${shown}`);
    this.isLineVisible = true;
  }

  /** Prints a line that progress updates do not overwrite. */
  line(text: string): void {
    this.clear();
    this.write(text);
    this.lastShownMs = -Infinity;
  }

  /** Erases the progress line from the terminal. */
  clear(): void {
    if (this.isLineVisible) this.stream.write('\r\u001b[K');
    this.isLineVisible = false;
  }

  private write(text: string): void {
    const safe = escapeTerminalLines(withoutSecrets(text));
    this.stream.write(`${fitLines(safe, columnsOf(this.stream))}\n`);
  }
}
