/**
 * What the runs of a property have reached, all together.
 *
 * Invariant: a property passes only on evidence. What was never answered, a fault that never struck
 * and a state that was never reached are told by name, and fail it.
 */

import { counted } from '../basics/words';
import type { Answer } from './vocabulary';

/** Answers to one operation. */
export interface Answers {
  /** It did what it was asked for. */
  readonly ok: number;
  /** It certainly had no effect, as a comparison that did not hold. */
  readonly refused: number;
  /** An error, or no answer in time: it may or may not have taken effect. */
  readonly unknown: number;
  readonly latestError?: string;
}

/** What the runs of a property have reached. */
export interface Reached {
  readonly runs: number;
  /** By name of the operation. */
  readonly operations: Readonly<Record<string, Answers>>;
  /** How often each fault struck. */
  readonly faults: Readonly<Record<string, number>>;
  /** In how many runs each state was reached: those of `sometimes`, and marks of the store. */
  readonly marks: Readonly<Record<string, number>>;
}

type Counts = { -readonly [Key in keyof Answers]: Answers[Key] };

interface Strikes {
  struck: number;
  failed: number;
  latestError: string;
}

export interface Expected {
  readonly operations: readonly string[];
  /** Faults that the test has turned on by itself. */
  readonly faults: readonly string[];
  readonly marks: readonly string[];
  /** Whether the counts are shown, so that one run with a mark is not enough. */
  readonly isReported: boolean;
}

/** So many tries in vain are no bad luck any more: faults cannot have met all of them. */
const triesMax = 10;
/** In so many runs every fault has been drawn. */
const runsForAllFaults = 300;

export class Evidence {
  runs = 0;
  private isClosed = false;
  /** Whether it was seen that an operation without an answer never gets one by itself. */
  isSelfContained = false;
  private readonly answers: ReadonlyMap<string, Counts>;
  private readonly strikes = new Map<string, Strikes>();
  /** By mark, in how many runs, and the latest of them. */
  private readonly marks = new Map<string, { runs: number; latest: number }>();

  constructor(private readonly expected: Expected) {
    const none = (): Counts => ({ ok: 0, refused: 0, unknown: 0 });
    this.answers = new Map(expected.operations.map((f) => [f, none()]));
    for (const fault of expected.faults) this.strikesOf(fault);
  }

  /** After a failure, plans are tried that are smaller and smaller: they say nothing more. */
  close(): void {
    this.isClosed = true;
  }

  ran(): void {
    if (!this.isClosed) this.runs++;
  }

  answered(f: string, { outcome, error }: Answer): void {
    // A written plan may ask for more than what is drawn.
    const counts = this.answers.get(f);
    if (counts === undefined || this.isClosed) return;
    if (outcome === 'ok') counts.ok++;
    else if (outcome === 'fail') counts.refused++;
    else counts.unknown++;
    if (error !== undefined) counts.latestError = error;
  }

  struck(fault: string): void {
    if (!this.isClosed) this.strikesOf(fault).struck++;
  }

  /** The code of a fault ended with an error, as a failover may. */
  strikeFailed(fault: string, error: string): void {
    const strikes = this.strikesOf(fault);
    strikes.failed++;
    strikes.latestError = error;
  }

  marked(name: string): void {
    const mark = this.marks.get(name) ?? { runs: 0, latest: -1 };
    if (mark.latest === this.runs || this.isClosed) return;
    this.marks.set(name, { runs: mark.runs + 1, latest: this.runs });
  }

  /** Whether a state is still to be looked for. */
  wantsMark(name: string): boolean {
    return this.expected.isReported || !this.marks.has(name);
  }

  /** Names of the operations that were tried often enough, and never did what they should. */
  get hopeless(): readonly string[] {
    return [...this.answers]
      .filter(([, { ok, refused, unknown }]) => ok === 0 && refused + unknown >= triesMax)
      .map(([f]) => f);
  }

  get hasAnswers(): boolean {
    return [...this.answers.values()].some(({ ok }) => ok > 0);
  }

  get reached(): Reached {
    const marks = [...this.expected.marks, ...this.marks.keys()];
    return {
      runs: this.runs,
      operations: Object.fromEntries(this.answers),
      faults: Object.fromEntries([...this.strikes].map(([name, { struck }]) => [name, struck])),
      marks: Object.fromEntries(marks.map((name) => [name, this.marks.get(name)?.runs ?? 0])),
    };
  }

  /** What the runs lack to say anything, as a sentence. */
  get gap(): string | undefined {
    const runs = Math.max(1, this.runs);
    if (!this.hasAnswers) {
      const error = [...this.answers.values()].find((one) => one.latestError !== undefined);
      const why = error === undefined ? '' : `; the latest error: ${error.latestError}`;
      return `the store answered no operation in ${runs} runs${why}`;
    }
    const [f] = this.hopeless;
    if (f !== undefined) {
      const { refused, unknown, latestError } = this.answers.get(f)!;
      const why = latestError === undefined ? '' : `; the latest error: ${latestError}`;
      const times = counted(refused + unknown, 'time');
      return `"${f}" never succeeded, though it was tried ${times}${why}`;
    }
    return this.missingFault ?? this.missingMark;
  }

  private get missingFault(): string | undefined {
    for (const name of this.expected.faults) {
      const { struck = 0, failed = 0, latestError = '' } = this.strikes.get(name) ?? {};
      if (struck === 0 && this.runs >= runsForAllFaults) {
        return `the fault "${name}" never struck in ${this.runs} runs`;
      }
      if (failed >= triesMax && failed === struck) {
        const times = `${failed} of ${counted(struck, 'time')}`;
        return `the fault "${name}" failed ${times}; the latest: ${latestError}`;
      }
    }
    return undefined;
  }

  private get missingMark(): string | undefined {
    const missed = this.expected.marks.filter((name) => !this.marks.has(name));
    if (missed.length === 0) return undefined;
    const names = missed.map((name) => `"${name}"`).join(', ');
    return `never reached in ${this.runs} runs: ${names}. Raise numRuns or the sizes, or look why`;
  }

  private strikesOf(fault: string): Strikes {
    const strikes = this.strikes.get(fault) ?? { struck: 0, failed: 0, latestError: '' };
    this.strikes.set(fault, strikes);
    return strikes;
  }
}

/** The same as lines to read. */
export function reachedText({ runs, operations, faults, marks }: Reached): string {
  const lines = [`${runs} runs reached:`];
  for (const [f, { ok, refused, unknown }] of Object.entries(operations)) {
    lines.push(`  ${f}: ${ok} ok, ${refused} refused, ${unknown} unknown`);
  }
  for (const [name, struck] of Object.entries(faults)) lines.push(`  fault ${name}: ${struck}`);
  for (const [name, times] of Object.entries(marks))
    lines.push(`  "${name}": in ${counted(times, 'run')}`);
  return lines.join('\n');
}
