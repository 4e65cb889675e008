/**
 * Models that are no sequential objects but a rule about a whole part of a history, as the
 * checkers that come with Jepsen are. They know of no order of operations, so none is shown.
 */

import type { Operation } from '../../src/history';
import type { Decision, Part } from '../checker/decider';
import { refusal } from '../checker/refusal';
import type { Conflict } from '../checker/refusal';
import type { Model } from '../model';

export interface Criterion {
  readonly name: string;
  readonly operations: readonly string[];
  readonly describeOperation: (operation: Operation) => string;
  /** A conflict, why nothing can be told, or nothing when all is well. */
  readonly judge: (part: Part) => Conflict | Undecided | undefined;
}

export interface Undecided {
  readonly reason: string;
  /** No operation observed this part, so nothing can be wrong with it. */
  readonly isUnseen?: true;
}

export function modelOf({ name, operations, describeOperation, judge }: Criterion): Model<null> {
  return {
    name,
    operations,
    describeOperation,
    init: () => null,
    step: (state) => state,
    // What failed was tried all the same, and some stores do what they say has failed.
    observesFailure: () => true,
    partition: (operation) => operation.key ?? '',
    criterion(part): Decision {
      const found = judge(part);
      if (found === undefined) return { verdict: 'ok', method: name };
      if ('reason' in found) {
        const where = part.key === undefined || part.key === '' ? '' : `key ${part.key}: `;
        return { ...found, verdict: 'unknown', method: name, reason: `${where}${found.reason}` };
      }
      const involved = [...found.involved, found.culprit];
      const conflict = { isMinimal: true, ...found, involved };
      return refusal(name, part, conflict, describeOperation);
    },
  };
}

/** Of a list that may be long. */
export const namedMax = 8;
