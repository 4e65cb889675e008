/**
 * Recovers the order of the appends to each key from the reads of a list-append history, and finds
 * the anomalies that show within one key. Transactions are identified by their index.
 */

import { shortened } from '../../src/base/helpers/words';
import { formatValue, sameValue, valueKey, type Operation } from '../../src/history';
import { getOrInsert } from '../lookups';
import { ModelError } from '../modelError';

export type MicroOperation = readonly [f: string, key: unknown, value: unknown];

export interface Append {
  readonly by: number;
  readonly element: unknown;
  /** The neighbouring appends of the same transaction to the same key. */
  readonly previous: Append | undefined;
  next: Append | undefined;
  isSeen: boolean;
}

export interface Read {
  readonly by: number;
  readonly elements: readonly unknown[];
  /** The last append of the same transaction to the same key before this read. */
  readonly own: Append | undefined;
  /** How many elements the list had when the transaction began. */
  startLength: number;
}

export interface Anomaly {
  readonly name: string;
  /** The transactions that show it. The first one made the read. */
  readonly involved: readonly number[];
  readonly why: string;
}

const VALUE_CHARACTERS_MAX = 40;

export const shortValue = (value: unknown): string =>
  shortened(formatValue(value), VALUE_CHARACTERS_MAX);
export const isAppend = ([f]: MicroOperation): boolean => f === 'append' || f === ':append';

function isMicroOperation(step: unknown): step is MicroOperation {
  if (!Array.isArray(step) || step.length !== 3) return false;
  const isRead = step[0] === 'r' || step[0] === ':r';
  return isRead ? Array.isArray(step[2] ?? []) : isAppend(step as unknown as MicroOperation);
}

export function isTransaction(value: unknown): value is readonly MicroOperation[] {
  return Array.isArray(value) && value.every(isMicroOperation);
}

/** Returns the steps of a transaction, without the reads that have no result. */
function stepsOf(operation: Operation): readonly MicroOperation[] {
  const { input, output, outcome } = operation;
  if (!isTransaction(input))
    throw new ModelError(operation, 'its value is not a list of [append or r, key, value]');
  if (outcome !== 'ok' || input.every(isAppend)) return input.filter(isAppend);
  const isRequested = (step: MicroOperation, i: number): boolean => {
    const [f, key, value] = input[i]!;
    return (
      step[0] === f && sameValue(step[1], key) && (!isAppend(step) || sameValue(step[2], value))
    );
  };
  if (isTransaction(output) && output.length === input.length && output.every(isRequested))
    return output;
  throw new ModelError(operation, 'its response does not repeat its steps with the lists read');
}

/** The appends and reads of one key. */
export class List {
  readonly appends = new Map<unknown, Append>();
  readonly reads: Read[] = [];
  /** The appends that the longest read shows. `findAnomaly` fills this. */
  readonly order: Append[] = [];
  /** An element that two appends may have added, so that its reads identify no writer. */
  repeated: Append | undefined;
  private last: Append | undefined;

  constructor(
    readonly key: unknown,
    private readonly operations: readonly Operation[],
  ) {}

  add(by: number, step: MicroOperation): void {
    const own = this.last?.by === by ? this.last : undefined;
    if (!isAppend(step)) {
      const elements = (step[2] ?? []) as readonly unknown[];
      this.reads.push({ by, elements, own, startLength: elements.length });
      return;
    }
    this.last = { by, element: step[2], previous: own, next: undefined, isSeen: false };
    if (own !== undefined) own.next = this.last;
    const twin = this.appends.get(valueKey(step[2]));
    if (twin === undefined || this.hasFailed(twin)) this.appends.set(valueKey(step[2]), this.last);
    else if (!this.hasFailed(this.last)) this.repeated = twin;
  }

  findAnomaly(): Anomaly | undefined {
    let longest = this.reads[0];
    for (const read of this.reads) {
      const anomaly = this.compare(read, longest!) ?? this.extendOrder(read) ?? this.check(read);
      if (anomaly !== undefined) return anomaly;
      if (read.elements.length > longest!.elements.length) longest = read;
    }
    return undefined;
  }

  private hasFailed({ by }: Append): boolean {
    return this.operations[by]!.outcome === 'fail';
  }

  private compare(read: Read, longest: Read): Anomaly | undefined {
    const { elements } = read;
    for (let i = 0; i < elements.length && i < this.order.length; i++) {
      const other = longest.elements[i];
      if (elements[i] === other || sameValue(elements[i], other)) continue;
      const rest = `at position ${i + 1}, where another read has ${shortValue(other)}`;
      // A foreign element is the more specific anomaly, so every position is looked up first.
      const causes = elements.flatMap((element) => this.checkWriter(read, element) ?? []);
      return causes[0] ?? this.anomaly('incompatible order', read, elements[i], rest, longest);
    }
    return undefined;
  }

  private checkWriter(read: Read, element: unknown): Anomaly | undefined {
    const append = this.appends.get(valueKey(element));
    if (append === undefined)
      return this.anomaly('unwritten element', read, element, 'although nothing appended it');
    if (!this.hasFailed(append)) return undefined;
    return this.anomaly('aborted read (G1a)', read, element, 'from a failed transaction', append);
  }

  private extendOrder(read: Read): Anomaly | undefined {
    for (let i = this.order.length; i < read.elements.length; i++) {
      const element = read.elements[i];
      const append = this.appends.get(valueKey(element));
      if (append === undefined || this.hasFailed(append)) return this.checkWriter(read, element);
      if (append.isSeen) return this.anomaly('duplicate element', read, element, 'twice', append);
      const before = this.order.at(-1);
      const [first, second] = before?.next ? [before, before.next] : [append.previous, append];
      if (first !== undefined && (first !== before || second !== append)) {
        const pair = `${shortValue(second.element)} directly after ${shortValue(first.element)}`;
        const rest = `at position ${i + 1}, although one transaction appended ${pair}`;
        return this.anomaly('split transaction', read, element, rest, first);
      }
      append.isSeen = true;
      this.order.push(append);
    }
    return undefined;
  }

  /** Checks that a read shows its own transaction's appends so far, after whole other ones. */
  private check(read: Read): Anomaly | undefined {
    for (let { own } = read; own !== undefined; own = own.previous) {
      if (this.order[--read.startLength] === own) continue;
      const why = `its read of key ${shortValue(this.key)} does not end with its own appends`;
      return { name: 'internal inconsistency', involved: [read.by], why };
    }
    const last = this.order[read.startLength - 1];
    if (last?.by === read.by)
      return this.anomaly('future read', read, last.element, 'before appending it');
    if (last?.next === undefined) return undefined;
    const rest = `but not ${shortValue(last.next.element)}, which the same transaction appended`;
    return this.anomaly('intermediate read (G1b)', read, last.element, rest, last);
  }

  private anomaly(
    name: string,
    read: Read,
    element: unknown,
    rest: string,
    other: Read | Append = read,
  ): Anomaly {
    const why = `it read ${shortValue(element)} in key ${shortValue(this.key)} ${rest}`;
    return { name, involved: [...new Set([read.by, other.by])], why };
  }
}

export function listsOf(operations: readonly Operation[]): readonly List[] {
  const lists = new Map<unknown, List>();
  for (const [by, operation] of operations.entries()) {
    for (const step of stepsOf(operation)) {
      getOrInsert(lists, valueKey(step[1]), () => new List(step[1], operations)).add(by, step);
    }
  }
  return [...lists.values()];
}
