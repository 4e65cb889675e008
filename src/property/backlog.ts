/** A FIFO of events that wait for a pause or partition to end, and then run one at a time. */

export class Backlog {
  private readonly queued: (() => void)[] = [];
  private isDraining = false;

  constructor(
    /** An event after 0 ms follows those that are already scheduled for the current time. */
    private readonly world: { after(ms: number, run: () => void): void },
    private readonly isBlocked: () => boolean,
  ) {}

  /** Whether a new event must be queued instead of run. */
  get mustQueue(): boolean {
    return this.queued.length > 0 || this.isBlocked();
  }

  add(run: () => void): void {
    this.queued.push(run);
  }

  /** Runs the queued events. Call it when the pause or partition ends; it stops at a new one. */
  drain(): void {
    if (this.isDraining || this.queued.length === 0) return;
    this.isDraining = true;
    const step = (): void => {
      this.isDraining = false;
      if (this.isBlocked()) return;
      const run = this.queued.shift();
      if (run === undefined) return;
      this.isDraining = true;
      run();
      this.world.after(0, step);
    };
    this.world.after(0, step);
  }
}
