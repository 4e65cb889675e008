/** The settings of a real member, with their defaults. */
import type { DriverOptions } from '../../member/driverOptions';
import type { PeerTls } from '../../transport/peerSockets';
import type { ClusterConfig, HostPort } from '../config/clusterConfig';
import type { AutoCompaction } from '../maintenance/autoCompactor';
import type { ClientTls } from '../services';
import type { StateBackend } from './memberState';

export interface MemberConfig {
  readonly cluster: ClusterConfig;
  readonly dataDir: string;
  /** Addresses to listen on for clients; at least one. */
  readonly clientListen: readonly HostPort[];
  /** Client URLs that this member advertises to the cluster, and through it to clients. */
  readonly clientUrls: readonly string[];
  /** Addresses to listen on for peers; at least one. */
  readonly peerListen: readonly HostPort[];
  /** Extra addresses that serve `/metrics` and `/health`. The client port always serves both. */
  readonly metricsListen?: readonly HostPort[];
  /** Whether `/debug/pprof/heap` is served too. Default false. */
  readonly isProfiled?: boolean;
  /** Certificates for clients; needed when they are served with TLS. */
  readonly clientTls?: ClientTls | undefined;
  /** Certificates for connections between members, if any of them uses TLS. */
  readonly peerTls?: PeerTls | undefined;
  /** True to bootstrap a new cluster; false to join a running cluster as an added member. */
  readonly newCluster: boolean;
  /** Maximum state size in bytes. As in etcd, 0 (default) means 2 GiB; negative, no limit. */
  readonly quotaBackendBytes?: number | undefined;
  /** Rejects membership changes that endanger the quorum. Default true, as in etcd. */
  readonly strictReconfigCheck?: boolean | undefined;
  /** Automatic compaction settings. By default, the store is compacted only on request. */
  readonly autoCompaction?: AutoCompaction | undefined;
  /** At startup, verifies the whole state and compares its hash with peers. Default false. */
  readonly initialCorruptCheck?: boolean | undefined;
  /** Interval of the periodic corruption check; 0 (the default) disables it. */
  readonly corruptCheckMs?: number | undefined;
  /** A peer connection counts as healthy after this long. Default 5 s, as in etcd. */
  readonly healthyAfterMs?: number | undefined;
  /** Maximum size of a client request. Default 1.5 MiB, as in etcd. */
  readonly maxRequestBytes: number;
  /** Maximum number of operations in a transaction. Default 128, as in etcd. */
  readonly maxTxnOps: number;
  /** Time between two progress notifications. Default 10 minutes, as in etcd. */
  readonly progressIntervalMs?: number | undefined;
  /** The cost of new password hashes. Default 10. */
  readonly hashCost?: number;
  /** Storage engine for the state. Default lmdb, or memory if lmdb cannot be loaded. */
  readonly backend?: StateBackend;
  readonly driver: Omit<DriverOptions, 'id'>;
}
