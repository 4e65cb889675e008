/** Holds back the parts of a record that would take the time of the search, until it is over. */
export class RecordPause {
  /** Whether some part is waiting. */
  isOn = false;
  /** Resolves when the first part begins to wait. */
  readonly begun: Promise<void>;
  private readonly ended: Promise<void>;
  private readonly beginMs: number;
  private onBegin!: () => void;
  private onEnd!: () => void;
  private hasEnded = false;

  /** Without `afterSeconds`, no part ever waits. `hasTimeLater` decides about those that did. */
  constructor(
    afterSeconds = Infinity,
    private readonly hasTimeLater: () => boolean,
  ) {
    this.beginMs = performance.now() + afterSeconds * 1_000;
    this.begun = new Promise((resolve) => (this.onBegin = resolve));
    this.ended = new Promise((resolve) => (this.onEnd = resolve));
  }

  /** Resolves once a further part may start, or with false if it may not. */
  readonly hasTime = async (): Promise<boolean> => {
    if (performance.now() < this.beginMs) return true;
    this.isOn = !this.hasEnded;
    this.onBegin();
    await this.ended;
    return this.hasTimeLater();
  };

  end(): void {
    this.hasEnded = true;
    this.isOn = false;
    this.onEnd();
  }
}
