/**
 * Root cause analysis: attributes failed checks to defects, since one defect can fail many checks.
 *
 * The detectors run in order. Each proves one kind of defect and repairs the history; checks that
 * pass afterwards are its symptoms. A check that still fails at the end is a separate defect.
 */
import { countWhile } from '../../../src/base/helpers/countWhile';
import type { Operation } from '../../../src/history';
import { rankOf } from '../../check';
import type { Violation } from '../rule';
import type { RuleInput } from '../subject';
import {
  inEachSegment,
  withoutResponses,
  type ProvenDefect,
  type Detector,
  type Proof,
  type Segments,
  type Suspect,
} from './defect';
import { wrongFields } from './fields';
import { findDivergence } from './finalReads';
import { proofOfGaps } from './gaps';
import { findFutureHeaders, findWrongHeaders } from './headers';
import { asProven } from './loss';
import { findLostWrites } from './lostWrites';
import { contentDetectors, deliveryDetectors, gapDetectors } from './streams';
import { ValueProofs } from './valueProofs';
import {
  findFutureReads,
  findIgnoredCompaction,
  findOmissions,
  findStaleReads,
  findWrongValues,
} from './wrongReads';
import { findDoubledWrites, findRejectedWrites, findTornTransactions } from './wrongWrites';

/** A defect, and the failed checks that pass once it is removed from the history. */
export interface RootCause extends Pick<ProvenDefect, 'proof' | 'checks'> {
  readonly symptoms: Suspect[];
}

const modelIds = ['linearizable', 'linearizable-revisions'];
const durableIds = ['durable', 'kubernetes-durable'];
const readIds = ['serializable', 'kubernetes-pages'];
const headerIds = ['revisions-cluster', 'revisions', 'kubernetes-revisions'];
const dataChecks = [...modelIds, ...durableIds, ...readIds, 'kubernetes-guards', ...headerIds];
const revisionChecks = [...headerIds, ...modelIds.toReversed(), ...dataChecks, 'watch-complete'];

/** Strips mod revisions and watch history if most responses lack a header revision. */
function withoutRevisions(input: RuleInput): RuleInput {
  const succeeded = input.operations.filter(({ outcome }) => outcome === 'ok');
  if (succeeded.filter(({ rev }) => rev === undefined).length * 2 <= succeeded.length) return input;
  const { meta, faults, facts, options, isInUse, shapes } = input;
  const operations = input.operations.map((op) => ({ ...op, mod: undefined }));
  return { meta, faults, facts, options, isInUse, shapes, operations, replay: undefined };
}

/** Detects missing header revisions. Must run before the detectors that strip wrong revisions. */
const missingHeaders: Detector = ({ segments, failing }) =>
  [...failing]
    .filter(([{ check }]) => check.id === 'headers')
    .map(([, proof]) => ({ proof, checks: ['headers'], repaired: segments.map(withoutRevisions) }));

const detectors: readonly Detector[] = [
  ...deliveryDetectors,
  inEachSegment([...readIds, ...dataChecks], findFutureReads),
  inEachSegment(dataChecks, findDivergence),
  inEachSegment([...modelIds, 'watch-refused'], findIgnoredCompaction),
  missingHeaders,
  inEachSegment(dataChecks, findTornTransactions),
  inEachSegment([...dataChecks, 'kubernetes-list-watch'], findDoubledWrites),
  inEachSegment([...dataChecks, 'kubernetes-list-watch'], findRejectedWrites),
  inEachSegment([...durableIds, ...dataChecks, 'watch-complete'], findLostWrites),
  inEachSegment([...readIds, ...dataChecks], findOmissions),
  inEachSegment(dataChecks, findStaleReads),
  inEachSegment(revisionChecks, findFutureHeaders),
  inEachSegment(revisionChecks, findWrongHeaders),
  inEachSegment([...readIds, ...dataChecks], findWrongValues),
  ...gapDetectors,
  wrongFields,
  ...contentDetectors,
];

/** How often wrong responses are removed from the history to isolate one defect, at most. */
const REMOVALS_MAX = 12;

export class Investigator {
  readonly causes: RootCause[] = [];
  readonly failing = new Map<Suspect, Proof>();

  constructor(
    private readonly suspects: readonly Suspect[],
    public segments: Segments,
  ) {
    for (const suspect of suspects) this.failing.set(suspect, proofOf(suspect, suspect.violation));
  }

  /** Finds the root causes. In a history without revisions, each failure is its own cause. */
  run(): readonly RootCause[] {
    const { segments } = this;
    const hasRevisions = this.segments.some(({ operations, watches = [] }) => {
      return watches.length > 0 || operations.some(({ rev }) => rev !== undefined);
    });
    for (const detect of hasRevisions ? detectors : []) {
      if (this.failing.size > 0 || this.segments.length > 1)
        for (const defect of detect(this)) this.apply(defect);
    }
    while (this.failing.size > 0) this.promoteNextSuspect();
    return withoutDoubtfulReads(withOneIgnoredRevision(this.causes), segments);
  }

  /** Removes a defect from the history. Failed checks that now pass count as its symptoms. */
  apply(defect: ProvenDefect): RootCause {
    const { proof, checks, repaired } = defect;
    let cause = this.causes.find((other) => isSameCause(other.proof, proof));
    if (cause === undefined)
      this.causes.push((cause = { proof: this.checked(defect), checks, symptoms: [] }));
    this.segments = repaired;
    for (const [suspect, current] of this.failing) {
      // The check that found the defect may keep failing, if the defect occurred more than once.
      const isOwn = checks.includes(suspect.check.id) && isSameCause(current, proof);
      const remaining = suspect.recheck(repaired);
      const next = remaining && proofOf(suspect, remaining);
      const isSame = isOwn && !suspect.minimize && next !== undefined && isSameCause(next, proof);
      if (next === undefined || (isSame && current === proof)) this.close(suspect, cause);
      else this.failing.set(suspect, next);
    }
    return cause;
  }

  /** Checks a proof alone. That of a model needs no check, because it was minimized by checks. */
  private checked({ proof, checks, isShownBy }: ProvenDefect): Proof {
    const rules = this.suspects.filter((one) => !one.minimize && checks.includes(one.check.id));
    const failsRule = (part: RuleInput): boolean => rules.some((rule) => rule.recheck([part]));
    if (isShownBy === undefined && rules.length === 0) return proof;
    const showsDefect = isShownBy ?? failsRule;
    const segment = this.segments.length > 1 ? this.segments.find(showsDefect) : undefined;
    return selfContained(proof, segment ?? this.segmentOf(proof), showsDefect);
  }

  private segmentOf(proof: Proof): RuleInput {
    const { segments } = this;
    return (
      segments.find(({ operations }) => operations.includes(operationOf(proof)!)) ?? segments[0]!
    );
  }

  private close(suspect: Suspect, cause: RootCause): void {
    this.failing.delete(suspect);
    cause.symptoms.push(suspect);
  }

  /** Makes the most specific failing check a root cause, and removes the responses it blames. */
  private promoteNextSuspect(): void {
    const [suspect, current] = [...this.failing].sort(
      ([a, candidate], [b, other]) =>
        Number('minimize' in a) - Number('minimize' in b) ||
        (a.minimize ? 0 : rankOf(candidate.kind.category) - rankOf(other.kind.category)),
    )[0]!;
    const isWhole = suspect.minimize !== undefined && this.segments.length === 1;
    const gaps = isWhole ? proofOfGaps(suspect, this.segments[0]!) : undefined;
    const claim = gaps ?? proofOf(suspect, suspect.minimize?.(this.segments) ?? current);
    const proof = asProven(claim, this.segmentOf(claim));
    this.failing.delete(suspect);
    const removed = new Set<number>();
    let repaired = this.segments;
    let remaining: Violation | undefined = proof;
    for (let count = 0; this.failing.size > 0 && count < REMOVALS_MAX; count++) {
      const culprit = operationOf(remaining);
      if (culprit === undefined || removed.has(culprit.id)) break;
      const ids = new Set([culprit, ...(remaining?.alike ?? [])].map(({ id }) => id));
      for (const id of ids) removed.add(id);
      repaired = repaired.map((part) => withoutResponses(part, ({ id }) => ids.has(id)));
      remaining = suspect.recheck(repaired);
    }
    const sameCulprit = [...this.failing]
      .filter(([, other]) => removed.has(operationOf(other)?.id ?? NaN))
      .map(([other]) => other);
    const cause = this.apply({ proof, checks: [suspect.check.id], repaired });
    cause.symptoms.push(suspect);
    if (remaining === undefined) return;
    // The defect is still in the history, so rechecking cannot reveal its symptoms. Infer them.
    for (const other of this.failing.keys()) {
      const isImplied = impliedFailures[suspect.check.id]?.includes(other.check.id);
      if (sameCulprit.includes(other) || isImplied) this.close(other, cause);
    }
  }
}

/** A store that ignores the revision of a read gets past and future ones wrong by one defect. */
function withOneIgnoredRevision(causes: readonly RootCause[]): readonly RootCause[] {
  const [past, future] = ['snapshots', 'futureRevision'].map((kind) =>
    causes.find(({ proof }) => proof.kind.kind === kind),
  );
  if (past === undefined || future === undefined) return causes;
  past.symptoms.push(...future.symptoms);
  return causes.filter((cause) => cause !== future);
}

/** If a store has wrong revisions, a read that is outdated only by revisions is their symptom. */
function withoutDoubtfulReads(
  causes: readonly RootCause[],
  segments: Segments,
): readonly RootCause[] {
  const ofKinds = (...kinds: readonly string[]): readonly RootCause[] =>
    causes.filter(({ proof }) => kinds.includes(proof.kind.kind));
  const [revisions] = ofKinds('revisionsBack', 'wrongRevisions');
  const reads = ofKinds('stale', 'incomplete');
  if (revisions === undefined || reads.length === 0) return causes;
  if (segments.some((part) => new ValueProofs(part).hasMissedWrite)) return causes;
  revisions.symptoms.push(...reads.flatMap(({ symptoms }) => symptoms));
  return causes.filter((cause) => !reads.includes(cause));
}

function isSameCause({ kind: one }: Proof, { kind: other }: Proof): boolean {
  return one.kind === other.kind && one.cause === other.cause;
}

function proofOf({ check }: Suspect, violation: Violation): Proof {
  return { ...violation, kind: violation.kind ?? check };
}

function operationOf(violation: Violation | undefined): Operation | undefined {
  const culprit = violation?.culprit;
  return culprit !== undefined && 'id' in culprit ? culprit : undefined;
}

/** For each check, the checks that cannot pass while it fails. */
const impliedFailures: Readonly<Record<string, readonly string[]>> = {
  linearizable: ['linearizable-revisions'],
  serializable: modelIds,
  durable: modelIds,
  'revisions-cluster': ['linearizable-revisions'],
};

const ADDITIONS_MAX = 6;
/** Each check reads the events of the whole history, so a long one allows fewer of them. */
const CHECKED_OPERATIONS_MAX = 400_000;
const NEEDS_HISTORY = 'These steps may show the defect only together with the rest of the history.';

/**
 * Checks a counterexample again without the other operations of its history, and adds those that it
 * needs. The events of the watches stay, since a counterexample quotes them in its own lines.
 */
export function selfContained(
  proof: Proof,
  subject: RuleInput,
  showsDefect: (part: RuleInput) => boolean,
): Proof {
  let checksLeft = 1 + CHECKED_OPERATIONS_MAX / (subject.operations.length + 1);
  const shown = [...proof.operations];
  const suffices = (others: readonly Operation[]): boolean => {
    const ids = new Set([...shown, ...others].map(({ id }) => id));
    const operations = subject.operations.filter(({ id }) => ids.has(id));
    return --checksLeft >= 0 && showsDefect({ ...subject, operations });
  };
  const { culprit = shown.at(-1) } = proof;
  const time = (culprit && ('id' in culprit ? culprit.call : culprit.time)) ?? 0;
  let nearest = subject.operations.toSorted(
    (a, b) => Math.abs(a.call - time) - Math.abs(b.call - time),
  );
  while (!suffices([])) {
    if (shown.length - proof.operations.length === ADDITIONS_MAX || !suffices(nearest))
      return { ...proof, lines: [NEEDS_HISTORY, ...(proof.lines ?? [])] };
    // The last operation of the shortest list that suffices is needed.
    const low = countWhile([...nearest.keys()].slice(1), (n) => !suffices(nearest.slice(0, n)));
    shown.push(nearest[low]!);
    nearest = nearest.slice(0, low);
  }
  if (shown.length === proof.operations.length) return proof;
  return { ...proof, operations: shown.sort((a, b) => a.call - b.call) };
}
