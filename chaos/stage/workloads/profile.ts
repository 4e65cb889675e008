/**
 * A profile (`--profile`) says which requests are sent to a store and what is checked.
 *
 * `etcd` is the whole API with all of etcd's guarantees. `kubernetes` is the subset that an
 * apiserver relies on, which allows missing versions, revision gaps and few transaction types.
 */

export interface Profile {
  /** Default workloads of `crucible verify`. */
  readonly workloads: readonly string[];
  /** Whether tests may send any etcd request, not only those that Kubernetes sends. */
  readonly usesFullApi: boolean;
}

export const profiles = {
  etcd: {
    workloads: ['register', 'kv', 'txn', 'compaction', 'coordination'],
    usesFullApi: true,
  },
  kubernetes: { workloads: ['kubernetes'], usesFullApi: false },
} as const satisfies Readonly<Record<string, Profile>>;

export type ProfileName = keyof typeof profiles;

export const profileNames = Object.keys(profiles) as readonly ProfileName[];

/** Skip reason for tests of requests that Kubernetes does not send. */
export const NOT_SENT_BY_KUBERNETES = 'Kubernetes never sends this request (--profile etcd)';
