/** Detects responses with correct data but a wrong header revision. */

import { requestedRevisionOf, type Operation } from '../../../src/history';
import { findingKinds } from '../../findingKinds';
import { isLinearizable } from '../revisions';
import { opName } from '../rule';
import type { RuleInput } from '../subject';
import type { SegmentDefect, Proof } from './defect';
import { knownChangesOf, type KnownChanges } from './knownChanges';
import type { ReturnedKey, ReadView } from './observations';
import { describeKey, operationsProving } from './messages';

/** Minimum number of wrong header revisions to blame the headers rather than the reads. */
const WRONG_HEADERS_MIN = 5;

/** Whether most writes have a wrong header revision, so that no header can be trusted. */
export function hasWrongHeadersThroughout(subject: RuleInput): boolean {
  const { corrected, changes } = knownChangesOf(subject);
  const confirmed = changes.all.filter(({ writer, isConfirmed }) => isConfirmed && writer?.text);
  const writes = new Set(confirmed.map(({ writer }) => writer!.operation));
  return corrected.size >= WRONG_HEADERS_MIN && corrected.size > writes.size / 2;
}

/** Finds writes whose header revision is too high. Ignores writes that swapped revisions. */
export function findFutureHeaders(subject: RuleInput): SegmentDefect | undefined {
  const known = knownChangesOf(subject);
  const realRevisions = new Set(known.corrected.values());
  const tooHigh = [...known.corrected].filter(
    ([{ rev = 0 }, realRevisionOf]) => rev > realRevisionOf && !realRevisions.has(rev),
  );
  const [first] = tooHigh;
  if (first === undefined || hasWrongHeadersThroughout(subject)) return undefined;
  const realRevisionOf = new Map(tooHigh);
  const operations = subject.operations.map((op) =>
    realRevisionOf.has(op) ? { ...op, rev: realRevisionOf.get(op) } : op,
  );
  const proof = { ...checkWriteHeader(first[0], known)!, counts: { responses: tooHigh.length } };
  return { proof, repaired: { ...subject, operations } };
}

export function findWrongHeaders(subject: RuleInput): SegmentDefect | undefined {
  const known = knownChangesOf(subject);
  const proofs = new Map<Operation, Proof>();
  for (const view of known.sightings.views) {
    const proof = known.corrected.has(view.operation) ? undefined : checkReadHeader(view, known);
    if (proof !== undefined) proofs.set(view.operation, proof);
  }
  const olderProofs: Proof[] = [];
  for (const operation of subject.operations) {
    const { rev = 0, f } = operation;
    // Clients ignore the header of a compaction or of a read of a past revision.
    const targetsOldRevision = f === 'compact' || requestedRevisionOf(operation) > 0;
    if (rev === 0 || !isLinearizable(operation)) continue;
    const floor = known.floorOf(operation);
    // Require a preceding operation, or any negative revision would count as a decrease.
    const isOlder = rev < floor.rev && floor.operation !== undefined;
    const proof = isOlder ? staleProof(operation, floor) : checkWriteHeader(operation, known);
    if (proof !== undefined) proofs.set(operation, proof);
    if (isOlder && (!targetsOldRevision || subject.replay)) olderProofs.push(proof!);
  }
  const proof = olderProofs[0] ?? [...proofs.values()].find(({ kind }) => kind !== revisionsBack);
  if (proof === undefined) return undefined;
  const areAllWrong = hasWrongHeadersThroughout(subject);
  const operations = subject.operations.map((op) => {
    if (!areAllWrong && !proofs.has(op)) return op;
    return { ...(areAllWrong ? withoutFence(op) : op), rev: known.corrected.get(op) };
  });
  const counts = { responses: proofs.size };
  return { proof: { ...proof, counts }, repaired: { ...subject, operations } };
}

const { revisionsBack, wrongRevisions } = findingKinds;

function staleProof(operation: Operation, floor: { rev: number; operation?: Operation }): Proof {
  const earlier = floor.operation!;
  return {
    kind: revisionsBack,
    message:
      `the response to ${opName(operation)} carried revision ${operation.rev}, although ` +
      `${opName(earlier)} had already completed at revision ${floor.rev}`,
    operations: [earlier, operation],
    culprit: operation,
    actual: `revision ${operation.rev}`,
    expected: `revision ${floor.rev} or later`,
  };
}

function proofOf(culprit: Operation, why: string, others: readonly Operation[] = []): Proof {
  const actual = `revision ${culprit.rev}`;
  const message = `the response to ${opName(culprit)} carried ${actual}, but ${why}`;
  return { kind: wrongRevisions, message, operations: [...others, culprit], culprit, actual };
}

function checkWriteHeader(operation: Operation, known: KnownChanges): Proof | undefined {
  const realRevision = known.corrected.get(operation);
  if (realRevision !== undefined) {
    const proof = proofOf(operation, `the value that it wrote has revision ${realRevision}`);
    return { ...proof, expected: `revision ${realRevision}` };
  }
  const ceiling = known.ceilingOf(operation);
  if (operation.rev! <= ceiling) return undefined;
  const later = known.changes.between(ceiling, ceiling + 1).flatMap(operationsProving);
  return proofOf(operation, `a later write has revision ${ceiling + 1}`, later);
}

/** Finds a read whose keys match some revision of the store, but not its header revision. */
function checkReadHeader(view: ReadView, known: KnownChanges): Proof | undefined {
  const { operation, kvs, state } = view;
  const { rev = 0 } = operation;
  if (rev === 0 || state === 'past') return undefined;
  const newer = kvs.find(({ mod }) => mod > rev);
  const [miss] = newer || state === 'any' ? [] : known.missedUpTo(view, rev);
  const isReal = ({ key, mod, value }: ReturnedKey): boolean =>
    known.changes.at(mod, key).some((other) => (value ?? other.value) === other.value);
  if ((!newer && !miss) || !kvs.every(isReal) || known.omittedIn(view).length > 0) return undefined;
  if (newer) return proofOf(operation, `it read ${describeKey(newer.key, newer)}`);
  const { change, shown } = miss!;
  const why = `it read ${describeKey(change.key, shown)}, which changed at revision ${change.rev}`;
  return proofOf(operation, why, operationsProving(change));
}

/** Clears the fencing token, which is a header revision and therefore wrong too. */
function withoutFence(operation: Operation): Operation {
  const { f, input, output } = operation;
  if (f === 'guarded') return { ...operation, input: { ...(input as object), fence: 0 } };
  const isLock = f === 'acquire' && typeof output === 'object' && output !== null;
  return isLock ? { ...operation, output: { ...output, fence: 0 } } : operation;
}
