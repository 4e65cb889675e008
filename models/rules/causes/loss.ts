/** Describes writes lost in a rollback. Final reads miss them if their keys were rewritten. */

import { counted } from '../../../src/base/helpers/words';
import { findingKinds } from '../../findingKinds';
import type { FindingKind } from '../../check';
import { opName } from '../rule';
import type { RuleInput } from '../subject';
import type { Proof } from './defect';
import { attemptsOf } from './observations';
import type { Rollback } from './rollbacks';
import type { KnownChange } from './knownChanges';
import { describeKnownChange, operationsProving } from './messages';
import { ValueProofs } from './valueProofs';

const rolledBack: FindingKind = {
  kind: 'rolledBack',
  category: 'data',
  failureTitle: 'The store rolled back changes that clients had already seen',
  effect: 'Clients have acted on changes that the store no longer has.',
};

/** Returns the finding kind and the number of lost writes; a transaction counts once. */
export function lossOf(changes: readonly KnownChange[]): Pick<Proof, 'kind' | 'counts'> {
  const acknowledged = changes.filter(({ writer }) => writer?.outcome === 'done');
  const lost = new Set(acknowledged.map(({ writer }) => writer!.operation)).size;
  if (lost === 0) return { kind: rolledBack };
  const writes = counted(lost, 'acknowledged write');
  const failureTitle = `${writes} ${lost === 1 ? 'was' : 'were'} lost`;
  return { kind: { ...findingKinds.lost, failureTitle }, counts: { lost } };
}

/** Blames revisions or one read for a write that a rule misses, unless values show it is gone. */
export function asProven(proof: Proof, subject: RuleInput): Proof {
  const { missing, incomplete, stale, wrongRevisions } = findingKinds;
  if (proof.kind.kind !== missing.kind && proof.kind.kind !== incomplete.kind) return proof;
  const values = new ValueProofs(subject);
  const writes = proof.operations
    .filter((one) => one !== proof.culprit)
    .flatMap(attemptsOf)
    .filter(({ outcome }) => outcome !== 'rejected');
  if (writes.length === 0) return proof;
  if (!writes.some((write) => values.isMissed(write))) return { ...proof, kind: wrongRevisions };
  const isKept = proof.kind.kind === missing.kind && !writes.some((one) => values.proofOf(one));
  return isKept ? { ...proof, kind: stale } : proof;
}

export function proofOfRollbacks(rollbacks: readonly Rollback[], subject: RuleInput): Proof {
  const values = new ValueProofs(subject);
  const isGone = ({ writer }: KnownChange): boolean => values.proofOf(writer) !== undefined;
  const isLost = (change: KnownChange): boolean =>
    change.writer?.outcome === 'done' && isGone(change);
  const isBest = rollbacks.some(({ lost }) => lost.some(isLost)) ? isLost : isGone;
  const { evidence, after, to, lost } =
    rollbacks.find((one) => one.lost.some(isBest)) ?? rollbacks[0]!;
  const { change } = evidence;
  const gone = [change, ...lost].find(isBest)?.writer;
  const later = 'reuse' in evidence ? evidence.reuse.writer!.operation : evidence.finalRead;
  const consequence =
    'reuse' in evidence
      ? `${opName(later)} was then assigned revision ${evidence.reuse.rev}`
      : `the final ${later.f} ${gone ? 'is missing that change' : 'has an older revision'}`;
  const byValues = gone ? [gone.operation, ...values.proofOf(gone)!] : [];
  return {
    ...(gone
      ? lossOf(rollbacks.flatMap((one) => one.lost.filter(isGone)))
      : { kind: findingKinds.revisionsBack }),
    message:
      `${describeKnownChange(change)}; ` +
      `the store went back to revision ${to}, and ${consequence}`,
    operations: [...new Set([...operationsProving(change), after, later, ...byValues])],
    culprit: after,
  };
}
