/** The options of the clusters that a run starts. */
import type { FileTemplate, Program } from '../transcript';
import type { Capability, StoreAccess } from './target';
import type { VersionPair } from './processes/binaryVersions';
import type { CompanionOptions, RunningCompanions } from './clusterFile/companions';
import type { CustomStoreOptions } from './customStore';
import type { MemberFiles, MemberLocation, MemberSetup } from './memberSetup';
import type { PlacedMember } from './runningMembers';
import type { CertificateAuthority } from './certificates';

/** Options shared by process and container clusters. */
export interface StartedClusterOptions extends CustomStoreOptions {
  /** Short name for reports. */
  readonly target: string;
  /** More flags for every member, e.g. `--snapshot-count 100`. Default none. */
  readonly argvExtra?: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  /** Number of members. Default 3. */
  readonly memberCount?: number;
  /** Directory for logs and process data. Default: a temporary one, removed at the end. */
  readonly directory?: string;
  /** Heartbeat interval. Default 100 ms, as in etcd. */
  readonly heartbeatMs?: number | undefined;
  /** Election timeout. Default 1000 ms, as in etcd. */
  readonly electionMs?: number | undefined;
  /** Enables client and peer TLS, with certificates generated for this run. Default false. */
  readonly tls?: boolean;
  /** How long the members may take to become ready. Default 30 s, and 60 s in containers. */
  readonly readyLimitMs?: number | undefined;
  /** Client credentials. Default: the store has no authentication. */
  readonly access?: Pick<StoreAccess, 'login' | 'rootLogin' | 'tls'> | undefined;
}

/**
 * `shared`: the machine's disk. `own`: a loop disk per member that can be made to fail. `logged`:
 * the machine's disk with an undo log, which needs `fileCalls`. `lying` and `logged-lying` ignore
 * every sync, to test that data loss is detected.
 */
export type DiskKind = 'shared' | 'own' | 'lying' | 'logged' | 'logged-lying';

export interface ProcessClusterOptions extends StartedClusterOptions {
  readonly command: string;
  /** Arguments before etcd's flags, e.g. a script and its subcommand. Default none. */
  readonly argvPrefix?: readonly string[];
  /**
   * Whether to proxy peer links so that they can be cut, which adds a hop through the runner.
   * Default: true if the system can identify the owner of a connection (Linux).
   */
  readonly partitions?: boolean;
  /** The kind of disk that holds the data. Default `shared`: the machine's own disk. */
  readonly disks?: DiskKind | undefined;
  /** Size of each member's own disk. Default 384 MiB. */
  readonly diskBytes?: number | undefined;
  /** How each member is started. Default: `command` with etcd's flags. */
  readonly programOf?: (place: Placement) => MemberProgram;
  /** The flags that tests may draw, in groups of which they take one each. Default none. */
  readonly listedFlags?: readonly (readonly string[])[];
  /** Returns a member's client URL. Default: its client port, without TLS. */
  readonly clientUrlOf?: (place: MemberLocation) => string;
  /** The processes that the members depend on, and the folder of their file. Default none. */
  readonly companions?: Pick<CompanionOptions, 'documents' | 'here'> | undefined;
  /** Hint to add to the error if members report no leader. Default none. */
  readonly leaderHint?: string;
  /** Starts each member only after the previous one responds. Default: all at once. */
  readonly oneByOne?: boolean;
  /** Capability overrides: a string gives the reason why one is missing; undefined enables it. */
  readonly known?: Reasons;
  /** The user that clients authenticate as with a TLS certificate. Default: no certificate. */
  readonly certifiedUser?: string;
  /** The CA that issues the cluster's certificates. Default: a new one. */
  readonly authority?: CertificateAuthority;
  /** Populates a member's data directory before its first start. Default: it starts empty. */
  readonly fillData?: (place: DataLocation) => Promise<void>;
  /** What a cluster shares with the one whose data it gets. Default: a new token and ports. */
  readonly identity?: { readonly token: string; readonly peerPorts: readonly number[] };
  /** Runs the members under libfaketime, if it is installed. Default false. */
  readonly fakeClock?: boolean | undefined;
  /** Starts the members behind a gate on their file system calls. Default false. */
  readonly fileCalls?: boolean | undefined;
  /** Sends peer traffic through proxies that read Raft messages. Default false. */
  readonly messages?: boolean | undefined;
  /** Two versions of the program, which take the same flags. Default: only `command`. */
  readonly versions?: VersionPair;
  /** With two versions, how many members to upgrade during startup. Default half, rounded down. */
  readonly upgraded?: number;
}

/** What the program of a member or helper is built from. */
export interface Placement {
  readonly own: MemberLocation;
  readonly all: readonly MemberLocation[];
  readonly setup: MemberSetup;
  readonly companions: Pick<RunningCompanions, 'variablesFor'> | undefined;
}

/** A member's data directory and its identity in the new cluster. */
export interface DataLocation {
  readonly name: string;
  readonly dataDirectory: string;
  readonly peerUrl: string;
  /** The value of the `--initial-cluster` flag. */
  readonly initialCluster: string;
  readonly token: string;
}

export interface MemberProgram extends Program, Pick<PlacedMember, 'ready' | 'init'> {
  readonly stopSignal?: NodeJS.Signals;
  readonly files?: MemberFiles | undefined;
  /** The same files as they are written in the cluster file, for a script. */
  readonly templates?: readonly FileTemplate[];
  /** The command that `init` runs, for a script. */
  readonly initProgram?: Program | undefined;
}

/** Why a capability is missing; undefined if it is not. A plain string holds on every machine. */
export type MissingReason = string | { readonly onThisMachine: string } | undefined;

/** A capability without a reason is supported. */
export type Reasons = Partial<Record<Capability, MissingReason>>;
