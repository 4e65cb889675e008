/**
 * Shows progress. A terminal gets a block of lines that is rewritten in place. A log gets a line
 * for each event, and now and then the first line of that block, so that CI sees a sign of life.
 */
import { escapeTerminal, escapeTerminalLines } from '../../helpers/escapes';
import { columnsOf, fitLines, wrap } from '../../helpers/wrap';
import { withoutSecrets } from '../secrets';

export interface ProgressStream {
  readonly isTTY?: boolean;
  readonly columns?: number;
  readonly rows?: number;
  write(text: string): unknown;
}

/** The pause between two status lines of a log doubles from the first of these to the second. */
const logIntervalsMs = { first: 15_000, last: 120_000 };
const REWRITE_INTERVAL_MS = 100;

export class ProgressLine {
  private nextMs = -Infinity;
  private logIntervalMs = logIntervalsMs.first;
  private lastText = '';
  private visibleCount = 0;

  constructor(
    private readonly stream: ProgressStream,
    private readonly nowMs: () => number = () => performance.now(),
  ) {}

  /** Shows the current activity and its `parts`, unless the previous update was too recent. */
  update(text: string, parts: readonly string[] = []): void {
    const now = this.nowMs();
    if (now < this.nextMs) return;
    if (this.stream.isTTY === true) {
      this.nextMs = now + REWRITE_INTERVAL_MS;
      this.rewrite([text, ...parts]);
    } else if (text !== this.lastText) {
      this.nextMs = now + this.logIntervalMs;
      this.logIntervalMs = Math.min(logIntervalsMs.last, 2 * this.logIntervalMs);
      this.lastText = text;
      this.line(text);
    }
  }

  /** Prints a line that progress updates do not overwrite. */
  line(text: string): void {
    this.clear();
    const safe = escapeTerminalLines(withoutSecrets(text));
    this.stream.write(`${fitLines(safe, columnsOf(this.stream))}\n`);
  }

  /** Erases the progress from the terminal. */
  clear(): void {
    if (this.visibleCount === 0) return;
    this.stream.write(this.erasure);
    this.visibleCount = 0;
    this.nextMs = -Infinity;
  }

  private get erasure(): string {
    return `\r\u001b[K${'\u001b[A\u001b[K'.repeat(Math.max(0, this.visibleCount - 1))}`;
  }

  /** The cursor cannot return to a line that has wrapped, or has scrolled off the screen. */
  private rewrite(texts: readonly string[]): void {
    const width = columnsOf(this.stream) - 7;
    const lines = texts.slice(0, this.stream.rows || Infinity).map((text, i) => {
      const [first = '', ...rest] = wrap(escapeTerminal(withoutSecrets(text)), width);
      return (i === 0 ? '' : '  ') + first.slice(0, width) + (rest.length > 0 ? ' ...' : '');
    });
    this.stream.write(this.erasure + lines.join('\n'));
    this.visibleCount = lines.length;
  }
}
