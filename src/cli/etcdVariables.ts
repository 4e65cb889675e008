/**
 * Turns etcd's `ETCD_*` variables into its flags, from a shell, a unit file or a manifest.
 *
 * etcd ignores a variable that it does not know, but rejects such a flag. Images and scripts add
 * variables of their own, such as root's password, so only those of a known flag are converted.
 */

/** The flags that tune a member in etcd 3.4 to 3.7. Older versions prefix some of them. */
const tuningFlags: ReadonlySet<string> = new Set(
  `auth-token auth-token-ttl auto-compaction-mode auto-compaction-retention backend-batch-interval
  backend-batch-limit backend-bbolt-freelist-type bcrypt-cost bootstrap-defrag-threshold-megabytes
  compact-hash-check-enabled compact-hash-check-time compaction-batch-limit
  compaction-sleep-interval corrupt-check-time downgrade-check-time election-timeout
  enable-grpc-gateway enable-lease-checkpoint enable-lease-checkpoint-persist enable-pprof
  feature-gates grpc-keepalive-interval grpc-keepalive-min-time grpc-keepalive-timeout
  heartbeat-interval initial-corrupt-check initial-election-tick-advance log-format log-level logger
  max-concurrent-streams max-learners max-request-bytes max-snapshots max-txn-ops max-wals
  memory-mlock metrics pre-vote quota-backend-bytes raft-read-timeout raft-write-timeout
  snapshot-catchup-entries snapshot-count stop-grpc-service-on-defrag strict-reconfig-check
  txn-mode-write-with-shared-buffer unsafe-no-fsync v2-deprecation warning-apply-duration
  warning-unary-request-duration watch-progress-notify-interval`.split(/\s+/),
);

/** A manifest of Kubernetes gives the name and the value on two lines. */
const MANIFEST_ENTRY = /^[ \t-]*name: *["']?([A-Z][A-Z\d_]*)["']?[ \t]*(?:\n\s*value: *)?/gm;
const SPACED_ENTRY = /^[ \t-]*([A-Z][A-Z\d_]*)[ \t]*(?::[ \t]*|=(?:[ \t]+(?![ \t]|\w+=))?)/gm;
/** The sections and directives of a unit file, except for those that hold settings of etcd. */
const DIRECTIVE = /^[ \t]*(?:\[[A-Z]\w+\]|(?!ExecStart=|Environment)[A-Z]+[a-z][A-Za-z]*=.*)$/gm;
const INTRODUCTION = /(?<=^|\s)(?:Environment=|(?:export|env|env:|environment:|-e|--env)(?=\s))/g;

/** Rewrites the usual spellings of variables as `NAME=value`. */
export function withPlainVariables(text: string): string {
  return text
    .replaceAll(/\r\n?/g, '\n')
    .replaceAll(DIRECTIVE, '')
    .replaceAll(MANIFEST_ENTRY, '$1=')
    .replaceAll(INTRODUCTION, '')
    .replaceAll(SPACED_ENTRY, '$1=');
}

/** Whether a text has lines of `ETCD_*` variables, as an environment file has. */
export function hasVariables(text: string): boolean {
  return /^[ \t"']*ETCD_\w+=/m.test(withPlainVariables(text));
}

/** Splits a word such as `NAME=value`. A reference such as `$NAME` has an unknown value. */
export function variableIn(word: string): readonly [name: string, value?: string] | undefined {
  const [, name, value] = /^([A-Z][A-Z\d_]*|EnvironmentFile)=(.*)$/s.exec(word) ?? [];
  if (name !== undefined) return [name, value!];
  return /^\$\{?[A-Z][A-Z\d_]*\}?$/.test(word) ? [word] : undefined;
}

/** Returns the flag that a variable sets; undefined if it is not known to tune a member. */
export function flagOfVariable(name: string): string | undefined {
  const flag = /^ETCD_(.+)$/.exec(name)?.[1]!.toLowerCase().replaceAll('_', '-') ?? '';
  const isKnown = flag === 'config-file' || tuningFlags.has(flag.replace(/^experimental-/, ''));
  return isKnown ? `--${flag}` : undefined;
}
