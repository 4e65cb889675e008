/** Detects reads that were served at a revision which the store had not reached. */

import { countWhile } from '../../../src/basics/countWhile';
import type { Operation, RangeInput } from '../../../src/history';
import type { FindingKind } from '../../check';
import { isLinearizable } from '../revisions';
import { opName, precedes } from '../rule';
import type { RuleInput } from '../subject';
import { withoutResponses, type SegmentDefect } from './defect';

const futureRevision: FindingKind = {
  kind: 'futureRevision',
  category: 'reads',
  failureTitle: 'The store served a read at a future revision, instead of rejecting it',
  effect: 'A client takes the current state for that of a later revision.',
};

function requestedRevisionOf({ f, input }: Operation): number {
  return f.startsWith('range') ? ((Object(input) as RangeInput).revision ?? 0) : 0;
}

export function findFutureReads(subject: RuleInput): SegmentDefect | undefined {
  const served = subject.operations.filter(({ outcome }) => outcome === 'ok');
  // Some stores repeat the requested revision in the header, so only other responses count.
  const others = served.filter(
    (one) => one.rev && isLinearizable(one) && requestedRevisionOf(one) <= 0,
  );
  let newest = 0;
  const ceilings = others.map(({ rev }) => (newest = Math.max(newest, rev!)));
  const proofs = new Map<Operation, Operation>();
  for (const read of served) {
    const at = countWhile(others, (one) => !precedes(read, one));
    if (requestedRevisionOf(read) > (ceilings[at] ?? Infinity)) proofs.set(read, others[at]!);
  }
  const [[read, next] = []] = proofs;
  if (read === undefined || next === undefined) return undefined;
  const message =
    `${opName(read)} was served at revision ${requestedRevisionOf(read)}, although ` +
    `${opName(next)} found the store at revision ${next.rev} afterwards`;
  return {
    proof: { kind: futureRevision, message, operations: [read, next], culprit: read },
    repaired: withoutResponses(subject, (one) => proofs.has(one)),
  };
}
