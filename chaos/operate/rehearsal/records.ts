/**
 * Reads etcd's metadata from a database: cluster version, members and whether authentication is on.
 * A restore discards the first two, so they must be read from the snapshot itself.
 */
import { BoltFile, type BoltBucket } from './boltFile';

export interface RecordedMember {
  /** Member id in hex. */
  readonly id: string;
  readonly peerUrls: readonly string[];
  /** The member's name, or its id if the database has no name. */
  readonly name: string;
  readonly isLearner: boolean;
  /**
   * Whether the member is a voter in the Raft configuration, which is authoritative up to etcd 3.5.
   * Stored since 3.5; after a restore it still describes the old cluster.
   */
  readonly isVoter: boolean;
}

export interface EtcdMetadata {
  /** Cluster version, such as `3.5`; undefined if the cluster was only a few seconds old. */
  readonly version: string | undefined;
  readonly members: readonly RecordedMember[];
  readonly hasAuthentication: boolean;
  readonly alarms: readonly ('NOSPACE' | 'CORRUPT')[];
}

/** Reads the metadata of an etcd database. @throws TargetError if the file is not one. */
export function readMetadata(path: string): EtcdMetadata {
  using file = new BoltFile(path);
  const meta = file.bucket('meta');
  const confState = meta?.get('confState')?.toString('utf8');
  // Use the cluster version, unless it is the placeholder 3.0 (some member's version is not yet
  // known). Then fall back to the storage version, which databases have since 3.6.
  const versions = [file.bucket('cluster')?.get('clusterVersion'), meta?.get('storageVersion')]
    .map((stored) => /^\d+\.\d+/.exec(stored?.toString('latin1') ?? '')?.[0])
    .filter((version) => version !== undefined && version !== '3.0');
  return {
    version: versions[0],
    members: membersIn(file.bucket('members') ?? new Map(), confState),
    hasAuthentication: file.bucket('auth')?.get('authEnabled')?.[0] === 1,
    // Each key is a protobuf alarm whose last byte is the alarm type.
    alarms: [...(file.bucket('alarm')?.keys() ?? [])].map((key) =>
      key.endsWith('\x02') ? 'CORRUPT' : 'NOSPACE',
    ),
  };
}

function membersIn(bucket: BoltBucket, confState = ''): readonly RecordedMember[] {
  // Extract the voter ids as text, since they are too large for a JavaScript number.
  const voterIds = /"voters":\[([\d,]+)\]/.exec(confState)?.[1];
  const voters = new Set(voterIds?.split(',').map(BigInt));
  return [...bucket].map(([id, text]) => {
    const stored = JSON.parse(text.toString('utf8')) as {
      name?: string;
      isLearner?: boolean;
      peerURLs?: string[];
    };
    return {
      id,
      peerUrls: stored.peerURLs ?? [],
      name: stored.name === undefined || stored.name === '' ? id : stored.name,
      isLearner: stored.isLearner === true,
      isVoter: voters.has(BigInt(`0x${id}`)),
    };
  });
}
