/**
 * Finds violations in a set with removals by checking one element at a time.
 *
 * A read may omit an added element only if a removal can have come between, and may show a removed
 * element only if an add can have. This check can find violations but never proves correctness.
 */

import { formatValue } from '../../src/history';
import { NEVER, type Partition } from '../checker/decider';
import type { Conflict } from '../checker/conflict';
import { countWhile } from '../../src/base/helpers/countWhile';
import { deciderOf, type NameOf } from '../deciders';
import { getOrInsert } from '../lookups';
import { registerValue, type RegisterValue } from '../registers/registerValue';
import { describeSetOperation, elementSetOf } from './elements';

/** Maximum number of (read, element) pairs to check. */
const ELEMENT_CHECKS_MAX = 20_000_000;
const NONE = -1;

/** The adds or the removals of one element, in call order. */
class Changes {
  /** At index i, the latest return time of operations 0 to i; NEVER if any is indeterminate. */
  private readonly maxReturns: number[] = [];
  /** At index i, the operation that returned earliest among those from i on. */
  private readonly firstReturners: number[] = [];

  constructor(
    private readonly part: Partition,
    private readonly list: readonly number[],
  ) {
    const { ret } = part;
    for (const i of list) this.maxReturns.push(Math.max(this.maxReturns.at(-1) ?? -1, ret[i]!));
    let first = NONE;
    for (let at = list.length - 1; at >= 0; at--) {
      if (first === NONE || ret[list[at]!]! < ret[first]!) first = list[at]!;
      this.firstReturners[at] = first;
    }
  }

  /** Returns the latest return among the operations called before `time`; -1 if none. */
  endBefore(time: number): number {
    return this.maxReturns[this.countBefore(time) - 1] ?? -1;
  }

  /** Returns an operation that was called after `from` and returned before `until`. */
  between(from: number, until: number): number | undefined {
    if (from === NEVER) return undefined;
    const found = this.firstReturners[this.countBefore(from)];
    return found !== undefined && this.part.ret[found]! < until ? found : undefined;
  }

  private countBefore(time: number): number {
    const { call } = this.part;
    return countWhile(this.list, (i) => call[i]! < time);
  }
}

interface Element {
  readonly name: string;
  readonly adds: Changes;
  readonly removals: Changes;
}

function elementsIn(part: Partition): ReadonlyMap<RegisterValue, Element> {
  const lists = new Map<RegisterValue, Record<'add' | 'remove', number[]>>();
  part.operations.forEach(({ f, input, outcome }, i) => {
    if ((f !== 'add' && f !== 'remove') || outcome === 'fail') return;
    getOrInsert(lists, registerValue(input), () => ({ add: [], remove: [] }))[f].push(i);
  });
  return new Map(
    [...lists].map(([element, { add, remove }]) => {
      const name = formatValue(part.operations[(add[0] ?? remove[0])!]!.input);
      return [element, { name, adds: new Changes(part, add), removals: new Changes(part, remove) }];
    }),
  );
}

/** Finds a read that is wrong about one element. Assumes that operations are in call order. */
function conflictIn(part: Partition, name: NameOf): Conflict | undefined {
  const elements = elementsIn(part);
  const { operations, call, ret } = part;
  const checkElement = (read: number, element: Element, isShown: boolean): Conflict | undefined => {
    const [needed, opposed] = isShown
      ? [element.adds, element.removals]
      : [element.removals, element.adds];
    const earlierWrite = opposed.between(needed.endBefore(ret[read]!), call[read]!);
    if (earlierWrite === undefined) return undefined;
    const evidence = `${name(earlierWrite)} had returned before the read was called`;
    const why = isShown
      ? `it shows ${element.name}, though ${evidence}, and nothing added it since`
      : `${element.name} is missing, though ${evidence}, and nothing removed it since`;
    return { culprit: read, involved: [earlierWrite], why };
  };
  let elementChecks = 0;
  for (let i = 0; i < operations.length; i++) {
    const { f, input, output, outcome } = operations[i]!;
    if (outcome !== 'ok') continue;
    if (f === 'contains' && typeof output === 'boolean') {
      const element = elements.get(registerValue(input));
      const conflict = element && checkElement(i, element, output);
      if (conflict !== undefined) return conflict;
    }
    if (f !== 'read') continue;
    elementChecks += elements.size;
    if (elementChecks > ELEMENT_CHECKS_MAX) return undefined;
    const readElements = elementSetOf(operations[i]!);
    for (const [key, element] of elements) {
      const conflict = checkElement(i, element, readElements.has(key));
      if (conflict !== undefined) return conflict;
    }
  }
  return undefined;
}

export const setRemovals = deciderOf('single elements', describeSetOperation, conflictIn);
