/**
 * Finds the mutants that fail some trial. Most pass, so many are switched on together, and only a
 * group that fails is split. One mutant can hide another, so the counts are lower bounds.
 */
import { ConcurrencyLimiter } from '../../chaos/time/schedule/limiter';

export interface Trial {
  /** The mutants whose places the unchanged build reaches in this trial. */
  readonly reached: ReadonlySet<number>;
  /** Returns how the trial fails with these mutants, unless the unchanged build does so too. */
  readonly run: (mutants: readonly number[]) => Promise<string | undefined>;
}

interface Progress {
  readonly trial: Trial;
  /** The mutants that have yet to run in this trial. */
  readonly pending: Set<number>;
}

/** The first trials fail with the grossest mutants, which would spoil every large group. */
const firstGroupSizes = [3, 8, 16, 32];
const GROUP_SIZE_MAX = 64;
/** How many groups may have their first run at once. The splitting of failed ones goes ahead. */
const LANES = 8;

export class GroupTests {
  /** Each mutant's failure. It recurs with that mutant alone, and not without it. */
  private readonly found = new Map<number, string>();
  /** The mutants of failed groups. Other trials wait for their verdict. */
  private readonly suspects = new Set<number>();
  private readonly splits: Promise<void>[] = [];
  private readonly turns = new ConcurrencyLimiter();

  constructor(private readonly onFound: (mutant: number, failure: string) => void) {}

  async run(
    trials: readonly Trial[],
    mutants: readonly number[],
  ): Promise<ReadonlyMap<number, string>> {
    const all = trials.map((trial) => {
      return { trial, pending: new Set(mutants.filter((one) => trial.reached.has(one))) };
    });
    for (const [at, size] of firstGroupSizes.entries())
      await this.pass(all.slice(at, at + 1), size);
    // A mutant that is a suspect when a trial has its turn gets that trial in a later pass.
    do {
      await this.pass(all, GROUP_SIZE_MAX);
      await Promise.all(this.splits.splice(0));
    } while (all.some(({ pending }) => [...pending].some((one) => !this.found.has(one))));
    return this.found;
  }

  private async pass(all: readonly Progress[], groupSize: number): Promise<void> {
    const isReady = (one: number): boolean => !this.found.has(one) && !this.suspects.has(one);
    let at = 0;
    const lane = async (): Promise<void> => {
      while (at < all.length) {
        const { trial, pending } = all[at]!;
        const group = [...pending].filter(isReady).slice(0, groupSize);
        for (const one of group) pending.delete(one);
        if (group.length === 0) at += 1;
        const failure = await this.failureOf(trial, group);
        if (failure !== undefined) this.splits.push(this.split(trial, group, failure));
      }
    };
    await Promise.all(Array.from({ length: LANES }, lane));
  }

  private async split(trial: Trial, group: readonly number[], failure: string): Promise<void> {
    for (const one of group) this.suspects.add(one);
    if (group.length === 1) return this.confirm(trial, group[0]!, failure);
    const half = Math.ceil(group.length / 2);
    const parts = [group.slice(0, half), group.slice(half)];
    const failures = await Promise.all(parts.map((part) => this.failureOf(trial, part)));
    // A race of the unchanged build would fail both halves, and so on down to every mutant.
    const isShared = failures.every((one) => one === failure);
    const without = isShared ? await this.turns.take(() => trial.run([])) : undefined;
    const halves = parts.map(async (part, i) => {
      const again = failures[i];
      if (again !== undefined && again !== without) return this.split(trial, part, again);
      for (const one of part) this.suspects.delete(one);
    });
    await Promise.all(halves);
  }

  private async confirm(trial: Trial, mutant: number, failure: string): Promise<void> {
    if ((await this.failureOf(trial, [mutant])) === failure) {
      const without = await this.turns.take(() => trial.run([]));
      if (without !== failure && !this.found.has(mutant)) {
        this.found.set(mutant, failure);
        this.onFound(mutant, failure);
      }
    }
    this.suspects.delete(mutant);
  }

  private async failureOf(trial: Trial, group: readonly number[]): Promise<string | undefined> {
    const open = (): readonly number[] => group.filter((one) => !this.found.has(one));
    if (open().length === 0) return undefined;
    return this.turns.take(async () => (open().length === 0 ? undefined : trial.run(open())));
  }
}
