/** A seeded simulated disk with its own scheduler. Time advances only when the test steps it. */
import fc from 'fast-check';
import { mulberry } from '../../src/base/helpers/mulberry';
import { SimDisk } from '../../src/reference/storage/simulated/simDisk';

/** Seeds for a `TestDisk`. A smaller seed is not a simpler disk, so they are not shrunk. */
export const diskSeeds = fc.noShrink(fc.nat());

/** Returns a generator of integers below `n`, uniform enough for placing faults. */
export function seededRandom(seed: number): (n: number) => number {
  const next = mulberry(seed);
  return (n) => next() % n;
}

export class TestDisk extends SimDisk {
  private readonly queue: { at: number; run: () => void }[];
  private readonly clock: { now: number };

  constructor(seed: number) {
    const queue: { at: number; run: () => void }[] = [];
    const clock = { now: 0 };
    super({
      random: seededRandom(seed),
      schedule: (delayMs, run) => {
        queue.push({ at: clock.now + delayMs, run });
        queue.sort((a, b) => a.at - b.at);
      },
    });
    this.queue = queue;
    this.clock = clock;
  }

  /** Runs the next scheduled disk operation. Returns false if there is none. */
  step(): boolean {
    const next = this.queue.shift();
    if (next === undefined) return false;
    this.clock.now = next.at;
    next.run();
    return true;
  }

  /** Runs disk operations until none is scheduled. */
  settle(): void {
    while (this.step());
  }
}
