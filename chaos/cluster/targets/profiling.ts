/** The settings of members that a leak check measures. A live cluster never gets them. */
import type { Environment } from './processes/programEnvironment';

/** How a store is configured: by the flags of the reference store or of etcd, or in its own way. */
export type Dialect = 'reference' | 'etcd' | 'own';

/** A long Raft log would look like a leak until it is full. */
export const SNAPSHOT_COUNT = 32;
/** A paused member must not need a snapshot, after which etcd keeps its log for a while. */
export const CATCH_UP_ENTRIES = 1_200;
/** The check replaces peers often. */
const commonFlags = [`--snapshot-count=${SNAPSHOT_COUNT}`, '--strict-reconfig-check=false'];
/** Not every store that takes etcd's flags has these. */
const optionalSettings = {
  'enable-pprof': 'true',
  'snapshot-catchup-entries': String(CATCH_UP_ENTRIES),
  'bcrypt-cost': '4',
};
/** A token that is not used for this long is dropped, so that logins leave nothing behind. */
export const TOKEN_SECONDS = 3;
/** Go's default rate of samples misses a small leak. Short stacks make its profile cheap. */
export const goProfiling: Environment = { GODEBUG: 'memprofilerate=16384,profstackdepth=16' };

/** Returns what members with these `flags` need to serve a heap profile and keep a short log. */
export function profilingSetup(
  dialect: Dialect,
  flags: readonly string[],
  needsSyncs: boolean,
): { readonly argv: readonly string[]; readonly environment: Environment } {
  if (dialect === 'own') return { argv: [], environment: goProfiling };
  const argv = [...commonFlags];
  const environment = { ...goProfiling };
  const noSyncs = !needsSyncs && dialect === 'etcd' && { 'unsafe-no-fsync': 'true' };
  const briefTokens = dialect === 'etcd' && { 'auth-token-ttl': String(TOKEN_SECONDS) };
  for (const [name, value] of Object.entries({ ...optionalSettings, ...noSyncs, ...briefTokens })) {
    if (dialect === 'reference') argv.push(`--${name}=${value}`);
    // A store ignores a variable that it lacks, but etcd rejects one that is also a flag.
    else if (!flags.some((flag) => flag.includes(name)))
      environment[`ETCD_${name.toUpperCase().replaceAll('-', '_')}`] = value;
  }
  return { argv, environment };
}
