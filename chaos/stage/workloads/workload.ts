/** A workload: seeded, endless operations for each client, and the model that checks them. */
import type { OperationRequest, Vocabulary } from '../../../src/etcd/client';
import type { RuleName } from '../../../models';
import type { RecordedCompletion } from '../../../src/history';
import type { Random } from '../../time/random';
import type { Capability } from '../../cluster/targets/target';
import type { WatchingClients, WatchingOptions } from './clients/watchingClients';

/** Produces the operations of one client, one at a time. */
export interface Generator {
  next(): OperationRequest;
  /** Reports an operation's outcome, so that a later cas can use a value that the client saw. */
  observe(request: OperationRequest, completion: RecordedCompletion): void;
}

export interface GeneratorOptions {
  readonly random: Random;
  /** This client's index; together with `clientCount` it makes written values unique. */
  readonly client: number;
  readonly clientCount: number;
  /** Whether other clients use the store, so that no request may harm them. Default false. */
  readonly isShared?: boolean;
  /** Whether old revisions may be compacted. Default: only if the run is the sole client. */
  readonly mayCompact?: boolean;
}

export interface Workload {
  readonly name: string;
  /** The guarantee under test, in plain words. Reports use it as a title. */
  readonly property: string;
  readonly vocabulary: Vocabulary;
  /** Required capabilities. On a target that lacks one, the workload is skipped. */
  readonly needs: readonly Capability[];
  readonly keys: readonly string[];
  /**
   * Name of the model that checks values only. It needs no knowledge of the store's earlier state,
   * so it also works on shared stores. Absent if the check needs revisions.
   */
  readonly model?: string;
  /** Name of the stricter model that also checks revisions; used if no other client writes. */
  readonly revisionModel?: string;
  /** The only ranges by which members may be compared. Default: by hashes, or all their keys. */
  readonly lists?: readonly { readonly key: string; readonly end: string }[];
  /** Whether the clients compact, so that old revisions cannot be read back at the end. */
  readonly compacts?: boolean;
  /** Rules to check in addition to the models and the default rules. */
  readonly rules?: readonly RuleName[];
  /** Names of the rules that replace the default rules, for stores that guarantee less. */
  readonly demands?: readonly RuleName[];
  /** How late a lease may expire once the faults are over. Default: the rule's own limit. */
  readonly leaseOutliveMsMax?: number;
  /** Idle time before the final reads. Default: none. */
  readonly restMs?: number;
  generator(options: GeneratorOptions): Generator;
  /** Starts the watchers that run with the clients. Default: `WatchClients`. */
  watch?(options: WatchingOptions): WatchingClients;
  /** Linearizable reads of everything, for the end of the run. */
  finalReads(): readonly OperationRequest[];
}

/** Returns `count` keys: `k0`, `k1`, and so on. */
export function numberedKeys(count: number): readonly string[] {
  return Array.from({ length: count }, (_, i) => `k${i}`);
}
