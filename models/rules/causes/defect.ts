/**
 * Types for root cause analysis: failed checks, and the defects that explain them.
 *
 * A defect has a proof and a repair: the history as it would be without that defect. A repair only
 * changes what the defect touched, so a check that still fails has found something else.
 */

import type { Operation, WatchedChange } from '../../../src/history';
import type { Check, FindingKind } from '../../check';
import { changeOf, Replay } from '../../etcd/replay';
import { indeterminate, type Violation } from '../rule';
import type { RuleInput } from '../subject';
import { mayWrite } from './observations';

/** A history, split into segments at each rollback of the store. */
export type Segments = readonly RuleInput[];

export interface Proof extends Violation {
  readonly kind: FindingKind;
}

/** A failed check, which can be rerun once a defect's effects are removed from the history. */
export interface Suspect {
  readonly check: Check;
  /** The id of its result, of which a check has one for each cause. Default: that of the check. */
  readonly id?: string;
  readonly violation: Violation;
  /** Returns the violation on these segments; undefined if the check no longer fails. */
  recheck(segments: Segments): Violation | undefined;
  /** Like `recheck`, but also shrinks the counterexample, which may take seconds. Models only. */
  minimize?(segments: Segments): Violation | undefined;
}

export interface ProvenDefect {
  readonly proof: Proof;
  /** The ids of the checks that can report the defect, the most direct first. */
  readonly checks: readonly string[];
  readonly repaired: Segments;
  /** Whether a history has the defect. Default: whether one of `checks` fails on it. */
  readonly isShownBy?: (subject: RuleInput) => boolean;
}

interface Investigation {
  /** The history, without the effects of the defects found so far. */
  readonly segments: Segments;
  /** The checks that still fail on `segments`, with their violations. */
  readonly failing: ReadonlyMap<Suspect, Proof>;
}

/** Finds defects of one kind. Each result has the history without it and the earlier defects. */
export type Detector = (investigation: Investigation) => readonly ProvenDefect[];

/** A defect seen this often is systematic: similar, unproven cases are attributed to it too. */
export const SYSTEMATIC_MIN = 3;

export interface SegmentDefect {
  readonly proof: Proof;
  readonly repaired: RuleInput;
}

/**
 * Builds a detector that runs `detect` on each history segment if one of `checks` still fails. It
 * also runs if the store rolled back, since a model check may then have skipped some segments.
 */
export function inEachSegment(
  checks: readonly string[],
  detect: (subject: RuleInput) => SegmentDefect | undefined,
): Detector {
  return ({ segments, failing }) => {
    const isFailing = [...failing.keys()].some(({ check }) => checks.includes(check.id));
    if (!isFailing && segments.length === 1) return [];
    const defects = segments.map(detect);
    const proof = defects.find((result) => result !== undefined)?.proof;
    const repaired = segments.map((result, i) => defects[i]?.repaired ?? result);
    const isShownBy = (part: RuleInput) => detect(part)?.proof.kind.kind === proof?.kind.kind;
    return proof === undefined ? [] : [{ proof, checks, repaired, isShownBy }];
  };
}

/** Makes the matching writes indeterminate and drops the matching reads. */
export function withoutResponses<T extends Pick<RuleInput, 'operations'>>(
  subject: T,
  matches: (operation: Operation) => boolean,
): T {
  const operations = subject.operations.flatMap((operation) => {
    if (!matches(operation)) return [operation];
    return mayWrite(operation) ? [indeterminate(operation)] : [];
  });
  return { ...subject, operations };
}

/** Rewrites and sorts the store's full watch history in both forms: `replay` and `watch`. */
export function mapFullHistory(
  subject: RuleInput,
  change: (changes: readonly WatchedChange[]) => readonly WatchedChange[] = (all) => all,
): RuleInput {
  const { replay, watch } = subject;
  if (replay === undefined) return subject;
  const changes = change(watch ?? replay.events.map(changeOf)).toSorted((a, b) => a.rev - b.rev);
  return { ...subject, replay: new Replay(changes), ...(watch && { watch: changes }) };
}
