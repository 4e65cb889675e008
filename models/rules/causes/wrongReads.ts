/** Proves that a read was stale, ignored its revision, or returned an unwritten value. */
import { countWhile } from '../../../src/base/helpers/countWhile';
import { requestedRevisionOf, type Operation } from '../../../src/history';
import type { FindingKind } from '../../check';
import { findingKinds } from '../../findingKinds';
import { highestBefore } from '../../lookups';
import { isList } from '../kubernetes/requests';
import { isLinearizable } from '../revisions';
import { blame, opName, precedes } from '../rule';
import type { RuleInput } from '../subject';
import { SYSTEMATIC_MIN, withoutResponses, type SegmentDefect, type Proof } from './defect';
import { missingFromFinalReads, type FinalReadMiss } from './finalReads';
import { knownChangesOf, type KnownChanges, type MissedChange } from './knownChanges';
import { proofOfMiss, describeKey, operationsProving } from './messages';
import { mayWrite, type ReturnedKey, type ReadView } from './observations';
import { ValueProofs } from './valueProofs';

interface StaleView {
  readonly view: ReadView;
  readonly misses: readonly MissedChange[];
}

/** Finds responses that include a newer change but miss an older one, so match no revision. */
export function findOmissions(subject: RuleInput): SegmentDefect | undefined {
  const known = knownChangesOf(subject);
  const omissions = known.sightings.currentViews.flatMap((view) => {
    const miss = known.omittedIn(view).find(({ change }) => change.knownAt < view.operation.call);
    return miss === undefined ? [] : [{ view, miss }];
  });
  const [first] = omissions;
  if (first === undefined || missingWrite(subject) !== undefined) return undefined;
  // If omissions are frequent, assume the same defect for other responses that only lack keys.
  const onlyLacksKeys = (view: ReadView): boolean => {
    const misses = known.missedUpTo(view, view.state === 'past' ? 0 : (view.operation.rev ?? 0));
    return misses.length > 0 && misses.every(({ shown }) => shown === undefined);
  };
  const similar =
    omissions.length < SYSTEMATIC_MIN ? [] : known.sightings.views.filter(onlyLacksKeys);
  const proof = proofOfMiss(findingKinds.incomplete, first.view, first.miss);
  return defectOfReads(subject, proof, omissions, similar);
}

export function findStaleReads(subject: RuleInput): SegmentDefect | undefined {
  const known = knownChangesOf(subject);
  const stale = known.sightings.currentViews
    .map((view) => ({ view, misses: known.missedBefore(view) }))
    .filter(({ misses }) => misses.length > 0);
  if (stale.length === 0) return undefined;
  const hasOldHeader = ({ operation }: ReadView): boolean =>
    (operation.rev ?? 0) > 0 && operation.rev! < known.floorOf(operation).rev;
  const withCurrentHeader = stale.filter(({ view }) => !hasOldHeader(view)).length;
  const hasSameCause = (view: ReadView): boolean => {
    const { rev = 0 } = view.operation;
    if (hasOldHeader(view))
      return withCurrentHeader < stale.length && matchesRevision(view, rev, known);
    return withCurrentHeader >= SYSTEMATIC_MIN && !mayWrite(view.operation) && mayLag(view, known);
  };
  const lagging = known.sightings.views.filter(
    (view) => view.state !== 'past' && hasSameCause(view),
  );
  return defectOfReads(subject, proofOf(stale, subject), stale, lagging);
}

/** Counts the reads that are proven wrong, and drops them together with the `similar` ones. */
function defectOfReads(
  subject: RuleInput,
  proof: Proof,
  proven: readonly { readonly view: ReadView }[],
  similar: readonly ReadView[],
): SegmentDefect {
  const views = [...proven.map(({ view }) => view), ...similar];
  const reads = new Set(views.map(({ operation }) => operation));
  const repaired = withoutResponses(subject, (op) => reads.has(op));
  return { proof: { ...proof, counts: { reads: proven.length } }, repaired };
}

function matchesRevision(view: ReadView, revision: number, known: KnownChanges): boolean {
  const hasWritten = known.changes
    .at(revision)
    .some((one) => one.writer?.operation === view.operation);
  if (hasWritten || known.corrected.has(view.operation)) return false;
  const existsAtRevision = ({ key, mod }: ReturnedKey): boolean =>
    mod <= revision && !known.wasDeleted(key, mod, revision);
  return view.kvs.every(existsAtRevision) && !known.missedUpTo(view, revision).length;
}

/** Whether the read may be stale, which is assumed of truncated and count-only responses. */
function mayLag(view: ReadView, known: KnownChanges): boolean {
  return view.completeUpTo !== null || !matchesRevision(view, view.operation.rev ?? 0, known);
}

/** Finds an acknowledged write that is missing from all final reads at or after its revision. */
function missingWrite(subject: RuleInput): FinalReadMiss | undefined {
  const values = new ValueProofs(subject);
  return [...missingFromFinalReads(subject).values()].find(({ change, views }) => {
    const isCurrent = views.every(({ operation }) => operation.rev! >= change.rev);
    return change.writer?.outcome === 'done' && isCurrent && values.isMissed(change.writer);
  });
}

function proofOf(stale: readonly StaleView[], subject: RuleInput): Proof {
  const missing = missingWrite(subject);
  if (missing !== undefined) return proofOfMiss(findingKinds.missing, missing.views[0]!, missing);
  const isAcknowledged = ({ view, misses: [miss] }: StaleView): boolean =>
    (miss!.change.writer?.operation.return ?? Infinity) < view.operation.call;
  const { view, misses } = stale.find(isAcknowledged) ?? stale[0]!;
  return proofOfMiss(findingKinds.stale, view, misses[0]!);
}

const futureRevision: FindingKind = {
  kind: 'futureRevision',
  category: 'reads',
  failureTitle: 'The store served a read at a future revision, instead of rejecting it',
  effect: 'A client takes the current state for that of a later revision.',
};

/** Detects reads that were served at a revision which the store had not reached. */
export function findFutureReads(subject: RuleInput): SegmentDefect | undefined {
  const served = subject.operations.filter(({ outcome }) => outcome === 'ok');
  // Some stores repeat the requested revision in the header, so only other responses count.
  const isPast = (one: Operation): boolean => isList(one) && requestedRevisionOf(one) > 0;
  const others = served.filter((one) => one.rev && isLinearizable(one) && !isPast(one));
  let newest = 0;
  const ceilings = others.map(({ rev }) => (newest = Math.max(newest, rev!)));
  const proofs = new Map<Operation, Operation>();
  for (const read of served.filter(isPast)) {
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

/** Reads that return a key at one of its revisions, but with a value that no client wrote. */
export function findWrongValues(subject: RuleInput): SegmentDefect | undefined {
  const known = knownChangesOf(subject);
  const proofs = new Map<Operation, Proof>();
  for (const { operation, kvs } of known.sightings.views) {
    for (const kv of kvs) {
      const { key, value, mod } = kv;
      if (value === undefined || known.sightings.writersOf(key, value).length > 0) continue;
      const [change, other] = known.changes.at(mod, key);
      const isCertain = change?.isConfirmed && change.writer !== undefined && other === undefined;
      if (!isCertain || typeof change.value !== 'string' || change.value === value) continue;
      const actual = describeKey(key, kv);
      const expected = describeKey(key, { value: change.value, mod });
      const message = `${opName(operation)} returned ${actual}, but the store had ${expected}`;
      const violation = blame(message, ...operationsProving(change), operation);
      proofs.set(operation, { ...violation, kind: findingKinds.snapshots, actual, expected });
    }
  }
  const [proof] = proofs.values();
  if (proof === undefined) return undefined;
  const repaired = withoutResponses(subject, (item) => proofs.has(item));
  return { proof: { ...proof, counts: { reads: proofs.size } }, repaired };
}

export function withoutCompactions(input: RuleInput): RuleInput {
  return withoutResponses(input, ({ f, outcome }) => f === 'compact' && outcome === 'ok');
}

/** Finds a successful read below the compact revision, or a repeated compaction up to it. */
export function findIgnoredCompaction(input: RuleInput): SegmentDefect | undefined {
  const succeeded = input.operations.filter(({ outcome }) => outcome === 'ok');
  const compactions = succeeded.filter(({ f }) => f === 'compact');
  const compactionBefore = highestBefore(compactions, (op) => op.return, requestedRevisionOf);
  for (const culprit of succeeded) {
    const requested = requestedRevisionOf(culprit);
    const compaction = compactionBefore(culprit.call);
    if (compaction === undefined || requested <= 0 || !isLinearizable(culprit)) continue;
    const compacted = requestedRevisionOf(compaction);
    if (culprit.f === 'compact' ? requested > compacted : requested >= compacted) continue;
    const proof = {
      kind: findingKinds.compactionIgnored,
      message:
        `${opName(culprit)} succeeded for revision ${requested} after ${opName(compaction)} had ` +
        `compacted the store up to revision ${compacted}`,
      operations: [compaction, culprit],
      culprit,
      actual: 'success',
      expected: 'required revision has been compacted',
    };
    return { proof, repaired: withoutCompactions(input) };
  }
  return undefined;
}
