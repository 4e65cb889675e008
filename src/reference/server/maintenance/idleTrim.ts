/**
 * Returns memory to the system after a load: once in each idle period, and never under load.
 *
 * A member is idle when its log barely grows, so lease keep-alives and similar traffic do not count
 * as load. Nor does a burst of writes that is too small to leave garbage behind.
 */
import type { Runtime, Timer } from '../../../base/runtime/runtime';

export interface IdleTrimParts {
  readonly runtime: Runtime;
  /** How long the member must be idle before it releases memory. */
  readonly quietMs: number;
  /** Bytes written to the log since startup; never decreases. */
  readonly bytesWritten: () => number;
  readonly trim: () => void;
}

/** A member that writes at most this much in `quietMs` counts as idle. */
const QUIET_BYTES = 256 * 1024;
/** Memory is released again only after this many bytes were written since the last release. */
const LOAD_BYTES = 4 * 1024 * 1024;

export class IdleTrim {
  private timer: Timer | undefined;
  private bytesAtLastCheck = 0;
  private bytesAtLastTrim = 0;

  constructor(private readonly parts: IdleTrimParts) {
    this.scheduleCheck();
  }

  stop(): void {
    this.timer?.cancel();
  }

  private check(): void {
    const bytesWritten = this.parts.bytesWritten();
    const isQuiet = bytesWritten - this.bytesAtLastCheck <= QUIET_BYTES;
    this.bytesAtLastCheck = bytesWritten;
    if (isQuiet && bytesWritten - this.bytesAtLastTrim >= LOAD_BYTES) {
      this.bytesAtLastTrim = bytesWritten;
      this.parts.trim();
    }
    this.scheduleCheck();
  }

  private scheduleCheck(): void {
    this.timer = this.parts.runtime.after(this.parts.quietMs, () => this.check());
  }
}
