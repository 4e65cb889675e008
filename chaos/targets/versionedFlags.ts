/** Options whose etcd flags are `--experimental-*` up to 3.5 and were renamed in 3.6. */
export interface VersionedOptions {
  /** Interval of watch progress notifications. Default: etcd's, 10 minutes. */
  readonly progressSeconds?: number | undefined;
  /** Whether leaders checkpoint the remaining TTL of long leases in the log. Default false. */
  readonly leaseCheckpoints?: boolean | undefined;
}

/** Returns an etcd version's flags. If versions are mixed, pass the older: 3.6 takes old names. */
export function versionedFlags(
  version: string,
  { progressSeconds, leaseCheckpoints = false }: VersionedOptions,
): readonly string[] {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  const hasNewNames = major > 3 || minor >= 6;
  const prefix = hasNewNames ? '--' : '--experimental-';
  const checkpointFlag = hasNewNames
    ? '--feature-gates=LeaseCheckpoint=true'
    : '--experimental-enable-lease-checkpoint=true';
  return [
    ...(progressSeconds === undefined
      ? []
      : [`${prefix}watch-progress-notify-interval`, `${progressSeconds}s`]),
    ...(leaseCheckpoints ? [checkpointFlag] : []),
    // etcd 3.4 warns about this flag through zap, and panics if that is not its logger.
    ...(leaseCheckpoints && major === 3 && minor === 4 ? ['--logger=zap'] : []),
  ];
}
