/** The interface that a model implements so that `revisions.ts` can check it in revision order. */

import type { Operation } from '../../src/history';
import type { Budget } from '../checker/budget';
import type { Conflict } from '../checker/conflict';
import type { Decision, Partition } from '../checker/decider';

/** A key and its new value; undefined when the key is deleted. */
export interface KeyChange {
  readonly key: string;
  readonly value: unknown;
}

/** A key as an operation saw it: its value and mod revision (0 when the key was missing). */
export interface KeyObservation extends KeyChange {
  readonly mod: number;
  /** The revision that was read. Default: the revision of the response. */
  readonly at?: number;
}

/**
 * How an operation relates to the revision in its response:
 * - `change` created it, `observe` read it, and `either` did one of the two.
 * - `stale` read it, possibly after it had been superseded.
 * - `unknown` is indeterminate and may have created some revision.
 * - `none` has no position in revision order.
 * - `unplaced` should have a revision but has none, so checking in revision order is impossible.
 */
export type RevisionRole =
  | 'change'
  | 'observe'
  | 'either'
  | 'stale'
  | 'unknown'
  | 'none'
  | 'unplaced';

/** A mutable store on which operations are replayed in revision order. */
export interface Replica {
  /** Applies the operation; returns a message if its response is impossible here. */
  apply(operation: Operation): string | undefined;
  /** Checks a read of a past revision when the replay reaches that revision, ahead of `apply`. */
  checkPastRead?(operation: Operation): string | undefined;
  /** Returns the changes that the operation would make now, without applying them. */
  changes(operation: Operation): readonly KeyChange[];
  describe(): string;
}

/** A replica on which `GapBacktracking` can search. A result of undefined stands for all keys. */
export interface GapReplica extends Required<Replica> {
  /** Undoes all changes after this revision. */
  rewind(revision: number): void;
  /** Returns the keys that a request reads or changes. */
  keysOf(operation: Operation): readonly string[] | undefined;
  /** For a response that was just rejected: keys whose current state suffices to rule it out. */
  keysAgainst(operation: Operation, isPastRead: boolean): readonly string[] | undefined;
  /** Whether the response leaves only one possible state for the key after the operation. */
  fixes(operation: Operation, key: string): boolean;
  /** Equal for interchangeable writes. `isObserved`: whether a change that it may make was seen. */
  labelOf(operation: Operation, isObserved: boolean): string;
}

export interface RevisionedStore {
  /** Revision before the first change. */
  readonly initialRevision: number;
  createReplica(): Replica;
  createGapReplica?(operations: readonly Operation[]): GapReplica;
  role(operation: Operation): RevisionRole;
  /** Returns the keys that an operation observed, with their values and revisions. */
  observations(operation: Operation): readonly KeyObservation[];
  /** The mod revision of a single-key read; avoids allocating the list of `observations`. */
  readModRevision?(operation: Operation): number | undefined;
  /** Returns all changes that an operation can make, ignoring its conditions. */
  possibleChanges(operation: Operation): readonly KeyChange[];
  /** Returns the changes that a write certainly made; undefined if its response does not say. */
  definiteChanges(operation: Operation): readonly KeyChange[] | undefined;
  /** The value that a conditional write expects in its key, if that is its only condition. */
  found?(operation: Operation): KeyChange | undefined;
  /** For a failed cas: its key and the expected value, which the key therefore did not have. */
  missed?(operation: Operation): KeyChange | undefined;
  /** Whether the operation's changes depend on the state of the store. */
  isConditional(operation: Operation): boolean;
  /** Whether an operation can delete a key; absent unless this is known for all operations. */
  mayDelete?(operation: Operation, key: string): boolean;
  /** Whether keys can be deleted; if so, a missing key does not prove that it was never put. */
  readonly hasDeletes: boolean;
  /** The value of a key before its first change. */
  readonly missingValue: unknown;
  /** Whether the store's earlier contents are known wholly or in part; absent if it began empty. */
  readonly past?: 'whole' | 'partial';
  /** The past revision that an operation reads, if any. */
  pastRevision?(operation: Operation): number | undefined;
  describe(operation: Operation): string;
  /** Returns a violation that replaying in revision order cannot detect, if there is one. */
  extraConflict?(part: Partition): RevisionConflict | undefined;
  /** Runs the general search, as a fallback when the writers of some revisions are uncertain. */
  search(part: Partition, budget: Budget): Decision;
}

/** Operations that conflict in revision order, as indexes into the partition. */
export type RevisionConflict = Conflict & { readonly isDoubled?: true };

export const NONE = -1;
