/** Builds a model from a predicate on a whole history partition, as Jepsen's checkers are. */

import type { Operation } from '../../src/history';
import type { Decision, Partition } from '../checker/decider';
import type { Conflict } from '../checker/conflict';
import { failureOf, namesIn, type NameOf } from '../deciders';
import type { Model } from '../model';

export interface Criterion {
  readonly name: string;
  readonly operations: readonly string[];
  readonly describeOperation: (operation: Operation) => string;
  /** Returns a conflict, the reason for an inconclusive result, or undefined for a pass. */
  readonly judge: (part: Partition, name: NameOf) => Conflict | InconclusiveResult | undefined;
}

export interface InconclusiveResult {
  readonly reason: string;
  /** Set if no operation read this part of the history, so no violation could be seen in it. */
  readonly isUnseen?: true;
}

/** The members of a model that has a `criterion` for each key instead of states. */
export const stateless = {
  init: () => null,
  step: (state) => state,
  // Failed operations are kept, because some stores apply writes that they report as failed.
  observesFailure: () => true,
  partition: (operation) => operation.key ?? '',
} satisfies Partial<Model<null>>;

export function criterionModel({ judge, ...members }: Criterion): Model<null> {
  const { name, describeOperation } = members;
  return {
    ...members,
    ...stateless,
    criterion(part): Decision {
      const result = judge(part, namesIn(part, describeOperation));
      if (result === undefined) return { verdict: 'ok', method: name };
      if ('reason' in result) {
        const prefix = part.key === undefined || part.key === '' ? '' : `key ${part.key}: `;
        return { ...result, verdict: 'unknown', method: name, reason: `${prefix}${result.reason}` };
      }
      return failureOf(name, part, { isMinimal: true, ...result }, describeOperation);
    },
  };
}

/** Maximum number of elements that a message lists. */
export const LISTED_ELEMENTS_MAX = 8;
