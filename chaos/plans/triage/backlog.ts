/** The failures that wait for the triage, and the order in which it examines them. */
import { rankOf } from '../../../models/check';
import type { Failure } from '../execute/failure';
import type { Origin } from './secondaryFailures';
import { formIn } from './comparison';
import type { Counterexample } from './defects';
import type { StoredDefect } from './stored';

type Waiting = readonly [Counterexample, Origin];

/** A reader needs a few short plans more than many long ones, so this many are shrunk first. */
const WORST_COUNT = 3;

const severityOf = ({ kind }: Failure): number => rankOf(kind.category);

/** Keeps an item in a list until it is disposed of. */
function holding<Item>(list: Item[], item: Item): Disposable {
  list.push(item);
  return { [Symbol.dispose]: () => void list.splice(list.indexOf(item), 1) };
}

export class Backlog {
  /** How many examinations have begun. */
  examinedCount = 0;
  private readonly queue: Waiting[] = [];
  /** The symptoms of the failures that are being examined. */
  private readonly examined: string[] = [];
  /** The cases whose new failures are being shrunk. */
  private readonly shrinking: number[] = [];
  private readonly shrunk: Failure[] = [];

  constructor(private readonly stored: readonly StoredDefect[]) {}

  /** How many different symptoms wait to be examined. */
  get waitingCount(): number {
    return new Set(this.queue.map(([{ failure }]) => failure.symptom)).size;
  }

  /** How many failures are being examined, or wait for that. */
  get openCount(): number {
    return this.examined.length + this.waitingCount;
  }

  get symptoms(): readonly string[] {
    return [...this.examined, ...this.queue.map(([{ failure }]) => failure.symptom)];
  }

  add(...waiting: Waiting): void {
    this.queue.push(waiting);
    this.queue.sort(([a], [b]) => severityOf(a.failure) - severityOf(b.failure));
  }

  /** Takes the most severe failure, except those that a running examination may explain. */
  takeNext(): Waiting | undefined {
    if (this.shrinking.length > 0 && this.examined.length >= WORST_COUNT) return undefined;
    const mustWait = ([found, { caseNumber }]: Waiting): boolean =>
      (this.examined.includes(found.failure.symptom) || this.shrinking.includes(caseNumber)) &&
      !this.stored.some((stored) => formIn(stored, found));
    const at = this.queue.findIndex((waiting) => !mustWait(waiting));
    return at < 0 ? undefined : this.queue.splice(at, 1)[0];
  }

  takeAll(): readonly Waiting[] {
    return this.queue.splice(0);
  }

  beginExamining({ symptom }: Failure): Disposable {
    this.examinedCount += 1;
    return holding(this.examined, symptom);
  }

  /** Whether only a few new failures that are as severe have been shrunk before it. */
  isAmongWorst(failure: Failure): boolean {
    return this.shrunk.filter((one) => severityOf(one) <= severityOf(failure)).length < WORST_COUNT;
  }

  beginShrinking(failure: Failure, { caseNumber }: Origin): Disposable {
    this.shrunk.push(failure);
    return holding(this.shrinking, caseNumber);
  }
}
