/** The input of the rules: a history, plus facts that only the tool that recorded it knows. */

import type { History } from '../../src/history';
import type { FencingOptions } from './fencing';
import type { LeaseRuleOptions } from './leases';
import { replayOf, type Replay } from '../etcd/replay';
import { findMalformed, withoutMalformed, type ResponseShapes } from './responseShape';
import type { WatchRuleOptions } from './watchHistory';

/** Metadata about a run that the recording tool provides in addition to the operations. */
export interface RunMetadata {
  /** Keys of the workload. Default: none, which makes the durability check inconclusive. */
  readonly keys?: readonly string[];
  /** Processes from this number on make the final reads at the end of the run. Default: none. */
  readonly firstFinalProcess?: number;
  /** Number of injected faults. If above 0, only final reads check lease expiry. Default 0. */
  readonly faults?: number;
  /** Milliseconds a key may outlive its lease. Default 10,000. */
  readonly leaseOutliveMsMax?: number;
  /** The newest revision that the final reads saw; watches are checked up to it. */
  readonly readUpTo?: number;
  /** Whether nothing was compacted, so every previous value is available. Default false. */
  readonly hasWholePast?: boolean;
  /** Names of the watches that stayed open long enough to reach `readUpTo`. Default: none. */
  readonly openWatches?: readonly string[];
}

/** Options of individual rules, for callers of the library. */
export interface RulesOptions {
  readonly watch?: WatchRuleOptions;
  readonly lease?: LeaseRuleOptions;
  readonly lock?: FencingOptions;
}

/** A history with the facts and derived data that the rules need. */
export interface RuleInput extends History {
  readonly facts: RunMetadata;
  readonly options: RulesOptions;
  readonly isInUse: boolean;
  readonly replay: Replay | undefined;
  /** The malformed responses; their operations are indeterminate in `operations`. */
  readonly shapes: ResponseShapes;
}

/** Builds the rules' input. Unless `isRecorded`, watches may supply the change history. */
export function ruleInputOf(
  history: History,
  facts: RunMetadata = {},
  options: RulesOptions = {},
  isRecorded = false,
  shapes = findMalformed(history),
): RuleInput {
  const replay = replayOf(history.watch, isRecorded ? [] : (history.watches ?? []));
  const wellFormed = withoutMalformed(history, shapes.malformed);
  return { ...wellFormed, facts, options, isInUse: isLiveCluster(history), replay, shapes };
}

/** Whether the history was recorded on a live cluster, judging by its target. */
export function isLiveCluster({ meta }: { readonly meta?: History['meta'] }): boolean {
  const { target, isOwn } = Object(meta?.['target']) as Readonly<Record<string, unknown>>;
  return target === 'endpoints' && isOwn !== true;
}
