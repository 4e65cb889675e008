/** Types shared by the watch rules. */

import { firstResult } from '../../src/basics/lists';
import type { Operation, WatchEvent, WatchLog, WatchResponse } from '../../src/history';
import type { Replay, ReplayedEvent } from './replay';
import type { FindingKind } from '../check';

export interface WatchRuleOptions {
  /** Whether no revision changes more than one key, as in Kubernetes. Default false. */
  readonly expectUniqueRevisions?: boolean;
  /** Whether nothing was compacted, so every previous value is available. Default false. */
  readonly expectPreviousValues?: boolean;
  /** The newest revision that any client asked to compact. Default: unknown. */
  readonly compactedMax?: number;
  /** The store's changes are known up to this revision; later events are ignored. Default: all. */
  readonly knownUpTo?: number;
  /** The operations of the history, to name the write behind a missed event. Default: none. */
  readonly operations?: readonly Operation[];
}

/** A watch violation, with the event from the store's full history that proves it, if any. */
export interface ReplayMismatch {
  readonly why: string;
  readonly evidence: ReplayedEvent | undefined;
}

/** A violation that proves a different kind of defect than the rule's own. */
export interface ReclassifiedViolation {
  readonly why: string;
  readonly kind: FindingKind;
}

export type WatchCheck = (
  log: WatchLog,
  context: WatchContext,
) => string | ReplayMismatch | ReclassifiedViolation | undefined;

export interface WatchContext {
  readonly replay: Replay | undefined;
  readonly options: WatchRuleOptions;
}

/** Returns the first result that `check` gives for an event of the watch. */
export function findInEvents<Found>(
  log: WatchLog,
  check: (event: WatchEvent, response: WatchResponse) => Found | undefined,
): Found | undefined {
  return firstResult(log.responses, (response) =>
    firstResult(response.events, (event) => check(event, response)),
  );
}
