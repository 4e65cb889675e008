/** How a user describes clients of any protocol. */
import type { Model } from '../../models';
import type { WrappedMethods } from '../../src/history/wrapClient';
import type { Address } from '../cluster/targets/addresses';
import type { Random } from '../time/random';

export interface ClientsOptions {
  /** Number of concurrent clients. Default 10. */
  readonly clients?: number;
  /** Mean pause between a client's steps. Default 10. */
  readonly pauseMs?: number;
  /** Request timeout, after which the outcome is indeterminate. Default 1,000. */
  readonly timeoutMs?: number;
  /** Number of additional etcd watch clients. Default 0 (`kubernetes` workload: 3). */
  readonly watchers?: number;
  /** The clients are only load, so they are not checked when the test ends. Default false. */
  readonly loadOnly?: boolean;
}

export interface Turn {
  /** Random generator derived from the test's seed. */
  readonly random: Random;
  /** Returns 1, 2, 3, ... across all clients. Histories with unique values are checked fastest. */
  readonly unique: () => number;
  /** Zero-based index of this client. */
  readonly index: number;
}

// A model both takes and returns its state, so only `any` accepts all models, and all clients.
// oxlint-disable-next-line typescript/no-explicit-any
type Untyped = any;

/** The methods of an untyped client take untyped arguments, not unknown ones. */
type MethodsOf<Client> = {
  [Name in keyof Client]: unknown extends Client[Name]
    ? (...args: Untyped[]) => unknown
    : Client[Name];
};

export interface OwnWorkload<Client extends object = Untyped, State = Untyped> {
  /** The model to check, such as `models.kv()` or the weaker `models.sequential()`. */
  readonly model: Model<State>;
  /**
   * Returns a client for one member, with retries turned off. A retried write would look like a bug
   * in the store. After an error or a timeout the client is closed and replaced.
   */
  readonly connect: (member: Address) => Client | Promise<Client>;
  /**
   * For each client method to record, a function from its arguments to `{ f, key, value }`. An
   * error is recorded as an indeterminate outcome, unless it is `Refused`.
   */
  readonly record: WrappedMethods<NoInfer<MethodsOf<Client>>>;
  /** Sends the client's next request; `turn` provides `random`, `unique()` and `index`. */
  readonly step: (client: NoInfer<Client>, turn: Turn) => unknown;
  /**
   * Optionally reads all data from each member at the end, to find lost writes. All members but one
   * may throw `Refused`. It can also run after faults.
   */
  readonly readBack?: (client: NoInfer<Client>) => unknown;
  /** Optionally forgets what the workload knows about the data, after a crash test removed it. */
  readonly reset?: () => void;
  /** Optionally closes a client. */
  readonly close?: (client: NoInfer<Client>) => unknown;
}
