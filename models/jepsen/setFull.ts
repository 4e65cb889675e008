/**
 * Jepsen's `set-full` checker: every element known to be in the set must appear in the last read.
 *
 * An element is known once its add, or a read that shows it, has returned. Other reads may be
 * stale, unless `linearizable` is set. A failed add may still have taken effect, but an element
 * that no client tried to add is a violation.
 */

import { listed } from '../../src/base/helpers/words';
import { formatValue, isNullish, type Operation } from '../../src/history';
import { NEVER, type Partition } from '../checker/decider';
import type { Conflict } from '../checker/conflict';
import type { Model } from '../model';
import { registerValue, type RegisterValue } from '../registers/registerValue';
import { describeSetOperation, elementSetOf, elementsOf } from '../objects/elements';
import { criterionModel, LISTED_ELEMENTS_MAX, type InconclusiveResult } from './criterion';

export interface SetFullOptions {
  /** Whether stale reads are violations too. Default false. */
  readonly linearizable?: boolean;
}

/** The event from which an element is known to be in the set, and the operation that shows it. */
interface KnownElement {
  since: number;
  by: number;
}

export function setFull(options: SetFullOptions = {}): Model<null> {
  const isStrict = options.linearizable ?? false;
  return criterionModel({
    name: isStrict ? 'set-full-linearizable' : 'set-full',
    operations: ['add', 'read'],
    describeOperation: describeSetOperation,
    judge: (part) => checkSet(part, isStrict),
  });
}

function checkSet(part: Partition, isStrict: boolean): Conflict | InconclusiveResult | undefined {
  const { operations, call, ret } = part;
  const elements = new Map<RegisterValue, KnownElement>();
  const reads: number[] = [];
  for (let i = 0; i < operations.length; i++) {
    const { f, input, outcome } = operations[i]!;
    if (f === 'add') {
      const element = registerValue(input);
      const since = outcome === 'ok' ? ret[i]! : NEVER;
      const known = elements.get(element);
      if (known === undefined || since < known.since) elements.set(element, { since, by: i });
    } else if (outcome === 'ok') {
      reads.push(i);
    }
  }
  if (reads.length === 0) return { reason: 'the set was never read' };
  for (const read of reads) {
    for (const element of elementsOf(operations[read]!)) {
      const known = elements.get(registerValue(element));
      if (known === undefined) {
        const why = `it shows ${formatValue(element)}, which no client tried to add`;
        return { culprit: read, involved: [], why };
      }
      if (ret[read]! < known.since) {
        known.since = ret[read]!;
        known.by = read;
      }
    }
  }
  const lastRead = reads.reduce((a, b) => (call[b]! > call[a]! ? b : a));
  for (const read of isStrict ? reads : [lastRead]) {
    const conflict = missingIn(part, elements, read, read === lastRead);
    if (conflict !== undefined) return conflict;
  }
  if (elementsOf(operations[lastRead]!).length > 0) return undefined;
  return { reason: 'no element was confirmed before the last read, so there was nothing to check' };
}

function missingIn(
  { operations, call }: Partition,
  elements: ReadonlyMap<RegisterValue, KnownElement>,
  read: number,
  isLast: boolean,
): Conflict | undefined {
  const shown = elementSetOf(operations[read]!);
  const names: string[] = [];
  let first: KnownElement | undefined;
  for (const [element, known] of elements) {
    if (known.since > call[read]! || shown.has(element)) continue;
    first ??= known;
    names.push(formatValue(element));
  }
  if (first === undefined) return undefined;
  const { process } = operations[first.by]!;
  const evidence = `${describeSetOperation(operations[first.by]!)} by process ${process}`;
  const subject = isLast ? 'the last read does not show' : 'it does not show';
  const others =
    names.length > 1 ? `; missing elements: ${listed(names, LISTED_ELEMENTS_MAX)}` : '';
  const why = `${subject} ${names[0]}, though ${evidence} had returned before its call${others}`;
  return { culprit: read, involved: [first.by], why };
}

/** Whether the operation fits this model: a read must return a list, a set or nothing. */
export function isSetOperation({ f, outcome, output }: Operation): boolean {
  const isList = Array.isArray(output) || output instanceof Set;
  return f !== 'read' || outcome !== 'ok' || isList || isNullish(output);
}
